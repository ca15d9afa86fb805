#!/bin/sh
# Finds the Debian packages that the demo or the tests need and this machine has not. Root gets them installed; an
# ordinary user is told the one line to type. What is there already is judged by the program, not by the package.
#
# Usage: packages.sh build|demo|outages|kubernetes|test|gate|nightly|lint|picture|bench|install
#
# `nightly` includes `gate`, which includes `test`.
set -eu
what=$1
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
missing=

needs() { # PACKAGE PROGRAM...
    package=$1
    shift
    case "$missing " in *" $package "*) return ;; esac
    for program in "$@"; do
        case $program in
            /*) [ -e "$program" ] && continue ;;
            *) command -v "$program" >/dev/null && continue ;;
        esac
        missing="$missing $package"
        return
    done
}

am_root() {
    [ "$(id -u)" = 0 ]
}

if [ -z "${REFLOAT_BIN-}" ]; then
    needs gcc cc
    needs libc6-dev /usr/include/stdio.h
fi
case $what in
    demo | outages | test | gate | nightly | picture | bench)
        needs openssh-client ssh ssh-keygen
        needs openssh-server sshd
        needs runit runsvdir sv svlogd
        needs util-linux unshare nsenter setsid setpriv
        needs mount mount
        needs iproute2 ip
        needs procps pgrep
        needs mawk awk
        needs bash bash
        if am_root; then needs sudo sudo; fi
        ;;
esac
case $what in
    test | gate | nightly)
        needs busybox-static busybox
        needs netcat-openbsd nc.openbsd
        needs strace strace
        needs git git
        needs python3 python3
        needs curl curl
        ;;
esac
# An ordinary user's `make test` skips the tests that need these, and names them.
if [ "$what" = gate ] || [ "$what" = nightly ] || { [ "$what" = test ] && am_root; }; then
    needs acl setfacl
    needs attr setfattr
    needs mksh mksh
    needs zsh zsh
    needs fish fish
    needs tcsh tcsh
    needs perl-base perl
    needs mariadb-client-core my_print_defaults
    needs ansible-core /usr/bin/ansible-inventory
    needs python3-aiosmtpd /usr/lib/python3/dist-packages/aiosmtpd
    needs postgresql /usr/lib/postgresql/*/bin/initdb
    needs pgbouncer pgbouncer
    needs nginx-light nginx
    needs openssl openssl
    needs tmux tmux
    needs systemd systemctl journalctl
fi
case $what in
    gate | nightly)
        needs make make
        needs chromium chromium
        needs prometheus-alertmanager prometheus-alertmanager amtool
        needs jq jq
        ;;
esac
case $what in
    lint | gate | nightly)
        needs shellcheck shellcheck
        needs nodejs node
        needs npm npm
        ;;
esac
case $what in
    lint | gate | nightly | picture | bench)
        needs python3 python3
        python3 -c 'import ensurepip' 2>/dev/null || missing="$missing python3-venv"
        ;;
esac
case $what in
    outages | nightly)
        needs curl curl
        needs jq jq
        needs nftables nft
        needs e2fsprogs mkfs.ext4
        needs strace strace
        ;;
esac
if [ "$what" = nightly ]; then
    needs libpam0g-dev /usr/include/security/pam_appl.h
    needs haproxy haproxy
    needs socat socat
    needs prometheus prometheus promtool
    needs prometheus-node-exporter prometheus-node-exporter
    needs patroni patroni patronictl
    needs python3-venv /usr/lib/python3*/ensurepip
    needs postgresql-15-repmgr /usr/lib/postgresql/15/bin/repmgr
    needs python3-etcd /usr/lib/python3/dist-packages/etcd
    if am_root; then needs opendoas doas; fi
fi
if [ "$what" = bench ]; then
    needs valgrind valgrind
    needs pdsh pdsh
    needs curl curl
    needs postgresql /usr/lib/postgresql/*/bin/initdb
fi
if [ "$what" = picture ]; then needs tmux tmux; fi
if [ "$what" = install ] || { [ "$what" = nightly ] && am_root; }; then
    needs git git
    needs openssh-client ssh-agent ssh-add
    needs openssh-server sshd
    needs util-linux unshare
    needs mount mount
    needs iproute2 ip
    needs busybox-static busybox
    needs debootstrap debootstrap
    needs dpkg-dev dpkg-shlibdeps
    needs xz-utils xz
    needs podman podman
    # crun wants what the cgroups of many machines are not yet
    needs runc runc
fi
if [ "$what" = kubernetes ] || { [ "$what" = nightly ] && am_root; }; then
    needs containerd containerd ctr
    needs runc runc
    needs containernetworking-plugins /usr/lib/cni/bridge
    needs dnsmasq-base dnsmasq
    needs busybox-static busybox
    needs dumb-init dumb-init
    needs netcat-openbsd nc.openbsd
    needs jq jq
fi

if [ -n "$missing" ]; then
    missing=${missing# }
    if ! command -v apt-get >/dev/null; then
        echo "Missing here, by the names that Debian gives them: $missing" >&2
        exit 1
    fi
    if ! am_root; then
        {
            echo "Packages are missing. Please type, and then start this again:"
            echo "    sudo apt-get install --no-install-recommends $missing"
            case " $missing " in
                *" openssh-server "*)
                    echo "(The package openssh-server starts an sshd of this machine; this needs the program only, so"
                    echo "\`sudo systemctl disable --now ssh\` is fine.)"
                    ;;
            esac
        } >&2
        exit 1
    fi
    echo "Installing what is missing: $missing"
    # No service is started for this: dpkg asks policy-rc.d, and 101 means no.
    policy=/usr/sbin/policy-rc.d
    if [ ! -e $policy ]; then
        trap 'rm -f $policy' EXIT
        trap 'exit 130' INT TERM HUP
        printf '#!/bin/sh\nexit 101\n' >$policy
        chmod 755 $policy
    fi
    log=$(mktemp)
    # A source that does not answer may be one that is not needed: the installation decides.
    # shellcheck disable=SC2086  # one word per package
    if ! {
        apt-get -o Acquire::Retries=3 update || true
        DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=180 -o Acquire::Retries=3 \
            install -y --no-install-recommends $missing
    } >"$log" 2>&1 </dev/null; then
        tail -n 30 "$log" >&2
        rm -f "$log"
        echo "The installation failed." >&2
        exit 1
    fi
    rm -f "$log"
    for package in $missing; do
        case $package in
            openssh-server) units='ssh.service ssh.socket' ;;
            nginx-light) units=nginx ;;
            postgresql | patroni | pgbouncer | haproxy | prometheus | prometheus-*) units=$package ;;
            *) continue ;;
        esac
        # shellcheck disable=SC2086  # one word per unit
        if [ -d /run/systemd/system ] && systemctl disable $units >/dev/null 2>&1; then
            echo "The service of $package stays off: \`systemctl enable --now ${units%% *}\` turns it on."
        fi
    done
fi

if [ -z "${REFLOAT_BIN-}" ] && ! command -v cargo >/dev/null && [ ! -x "${CARGO_HOME:-$HOME/.cargo}/bin/cargo" ]; then
    echo "Rust is missing: 1.95 or newer, for example from https://rustup.rs" >&2
    exit 1
fi
