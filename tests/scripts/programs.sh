#!/bin/sh
# Installs the programs that some tiers of tests need and that Debian 12 lacks, and prints the variables that name them.
# PATH gets the newer version of etcd and of Vault; OLDER_PROGRAMS has the folders of the older ones.
# Needs root, and micromamba for those of conda-forge.
#
# Usage: eval "$(sh programs.sh [NAME...])"; without a name, it installs all that the tests need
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

pypi() { # FOLDER PROGRAM REQUIREMENT...
    folder=$programs/$1 program=$2
    shift 2
    [ ! -x "$folder/bin/$program" ] || return 0
    /usr/bin/python3 -m venv "$folder"
    "$folder/bin/pip" install -q --disable-pip-version-check "$@"
}

crate() { # FOLDER CRATE ARGUMENT...
    folder=$programs/$1
    shift
    CARGO_PROFILE_DEV_DEBUG=0 cargo install -q --debug --locked --root "$folder" "$@"
}

uutils() { # FOLDER PROGRAM...
    kind=$1
    shift
    crate "$kind" coreutils@0.12.0 --bin coreutils --no-default-features --features "$*"
    for name; do ln -sf coreutils "$programs/$kind/bin/$name"; done
}

obtain() { # NAME
    case $1 in
        kubernetes) conda kubernetes kubelet kubernetes-server kubernetes-node kubernetes-client ;;
        etcd-3.4) debian "$1" etcd bookworm etcd-server etcd-client ;;
        etcd-3.5) debian "$1" etcd trixie etcd-server etcd-client ;;
        nomad) conda nomad nomad nomad=1.11 ;;
        patroni-4.1) pypi "$1" patroni 'patroni[etcd3]==4.1.6' psycopg2-binary==2.9.13 ;;
        postgresql-18) conda "$1" postgres postgresql=18 ;;
        terraform) conda terraform terraform terraform ;;
        vault-*) conda "$1" vault "vault=${1#vault-}" ;;
        # an sshd that bans
        openssh) conda openssh sshd 'openssh>=10.1' ;;
        # the programs that copy and change files
        uutils) uutils "$1" cp mv ln stat chmod chown ;;
        # all that refloat and its runbooks start on a host
        uutils-host)
            uutils "$1" base64 basename cat chgrp chmod chown cksum cp cut date dd df dirname du env head id install ln ls \
                mkdir mktemp mv od readlink realpath rm rmdir seq sha256sum sleep sort stat sync tail tee timeout touch tr \
                uname uniq wc
            ;;
        sudo-rs-*) crate "$1" "sudo-rs@${1#sudo-rs-}" --bin sudo ;;
    esac >&2
}

mkdir -p $programs /var/empty
# sudo-rs from before and after `sudo -n` stopped counting as a failed login
[ $# != 0 ] || set -- kubernetes etcd-3.4 etcd-3.5 nomad postgresql-18 vault-1.21 vault-2.0 openssh uutils \
    sudo-rs-0.2.8 sudo-rs-0.2.15 terraform patroni-4.1
for each; do obtain "$each"; done

cat <<END
export PATH="$programs/etcd-3.5/bin:$programs/nomad/bin:$programs/vault-2.0/bin:$programs/kubernetes/bin:$programs/terraform/bin:\$PATH"
export OLDER_PROGRAMS=$programs/etcd-3.4/bin:$programs/vault-1.21/bin
export PATRONI_4=$programs/patroni-4.1/bin
export OPENSSH=$programs/openssh/bin UUTILS=$programs/uutils/bin
export SUDO_RS_OLD=$programs/sudo-rs-0.2.8/bin/sudo SUDO_RS=$programs/sudo-rs-0.2.15/bin/sudo
END
