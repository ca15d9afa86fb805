#!/bin/sh
# Installs the programs that some tiers of tests need and that Debian 12 lacks, and prints the variables that name them.
# PATH gets the newer version of etcd and of Vault; OLDER_PROGRAMS has the folders of the older ones.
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

debian() { # FOLDER PROGRAM RELEASE PACKAGE...: unpacks the programs of these packages, and installs no service
    folder=$programs/$1 program=$2 release=$3
    shift 3
    [ ! -x "$folder/bin/$program" ] || return 0
    work=$(mktemp -d)
    mkdir -p "$work/lists/partial" "$folder"
    # shellcheck disable=SC2016  # apt fills it in
    mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -v security | head -n 1)
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $release main" >"$work/sources.list"
    for command in update "download $*"; do
        # shellcheck disable=SC2086  # a verb and its packages
        env -C "$work" apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null \
            -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o APT::Sandbox::User= -o Acquire::Retries=3 $command
    done
    for package in "$work"/*.deb; do dpkg -x "$package" "$work/root"; done
    mv "$work/root/usr/bin" "$folder/"
    rm -r "$work"
}

crate() { # FOLDER CRATE ARGUMENT...
    folder=$programs/$1
    shift
    CARGO_PROFILE_DEV_DEBUG=0 cargo install -q --debug --locked --root "$folder" "$@"
}

{
    mkdir -p $programs /var/empty
    conda kubernetes kube-apiserver kubernetes-server kubernetes-client
    debian etcd-3.4 etcd bookworm etcd-server etcd-client
    debian etcd-3.5 etcd trixie etcd-server etcd-client
    conda nomad nomad nomad=1.11
    conda vault-1.21 vault vault=1.21
    conda vault-2.0 vault vault=2.0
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
export PATH="$programs/etcd-3.5/bin:$programs/nomad/bin:$programs/vault-2.0/bin:$programs/kubernetes/bin:\$PATH"
export OLDER_PROGRAMS=$programs/etcd-3.4/bin:$programs/vault-1.21/bin
export OPENSSH=$programs/openssh/bin UUTILS=$programs/uutils/bin
export SUDO_RS_OLD=$programs/sudo-rs-0.2.8/bin/sudo SUDO_RS=$programs/sudo-rs-0.2.15/bin/sudo
END
