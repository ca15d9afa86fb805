#!/bin/sh
# Installs the programs that some tiers of tests need and that Debian 12 lacks, and prints the variables that name them.
# Needs root, and micromamba for those of conda-forge.
#
# Usage: eval "$(sh programs.sh)"
set -eu
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
# lab hosts see /usr only
programs=/usr/local/lib/refloat-tests

conda() { # FOLDER PROGRAM PACKAGE...
    folder=$programs/$1 program=$2
    shift 2
    [ -x "$folder/bin/$program" ] || micromamba create -qy -p "$folder" -c conda-forge "$@"
}

crate() { # FOLDER CRATE ARGUMENT...
    folder=$programs/$1
    shift
    CARGO_PROFILE_DEV_DEBUG=0 cargo install -q --debug --locked --root "$folder" "$@"
}

{
    mkdir -p $programs /var/empty
    conda kubernetes kube-apiserver kubernetes-server kubernetes-client etcd
    # an sshd that bans
    conda openssh sshd 'openssh>=10.1'
    # the programs of uutils that copy and change files
    uutils='cp mv ln stat chmod chown'
    crate uutils coreutils@0.12.0 --bin coreutils --no-default-features --features "$uutils"
    for name in $uutils; do ln -sf coreutils "$programs/uutils/bin/$name"; done
    # from before and after `sudo -n` stopped counting as a failed login
    for version in 0.2.8 0.2.15; do
        crate sudo-rs-$version sudo-rs@$version --bin sudo
    done
} >&2

cat <<END
export PATH="$programs/kubernetes/bin:\$PATH" OPENSSH=$programs/openssh/bin UUTILS=$programs/uutils/bin
export SUDO_RS_OLD=$programs/sudo-rs-0.2.8/bin/sudo SUDO_RS=$programs/sudo-rs-0.2.15/bin/sudo
END
