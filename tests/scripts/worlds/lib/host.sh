#!/bin/bash
# What root does on a host of a lab, around the script of a world: `old_life`, the script, `new_life`.
# The driver puts these texts one behind the other; nothing here is run by itself.
set -eu
PATH=/opt/lab/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

mkdir -p /run/world # a place of the driver's own, for which no disk is needed

# ---- for the scripts of worlds

NUMBER=$(hostname | tr -dc 0-9)
# where it stands how Consul is started
START_FILE=/etc/sv/consul/run
[ ! -d /run/systemd/system ] || START_FILE=/etc/systemd/system/consul.service
# has a folder for the `# program:` of a world
PROGRAMS=/usr/local/lib/refloat-tests
export NUMBER START_FILE PROGRAMS

consul_config() { # LINE...: wins over what the lab has written
    printf '%s\n' "$@" >>/etc/consul.d/90-world.hcl
}

sshd_config() { # LINE...: of two lines the first counts
    printf '%s\n' "$@" | cat - /etc/ssh/sshd_config >/run/sshd_config
    cat /run/sshd_config >/etc/ssh/sshd_config
}

sudoers() { # LINE...
    printf '%s\n' "$@" >>/etc/sudoers
}

# How the driver itself speaks to Consul, where it is not the usual way. refloat does not look there.
consul_variables() { # NAME=VALUE...
    printf 'export %s\n' "$@" >>/run/world/consul.env
}

# ---- for the driver

manage() { # start|stop|restart SERVICE
    if [ -d /run/systemd/system ]; then
        systemctl daemon-reload
        systemctl "$1" "${2/sshd/ssh}"
    else
        sv -w 30 "$1" "$2" >/dev/null
    fi
}

consul_says() {
    # shellcheck disable=SC1091  # a world may write it
    [ ! -e /run/world/consul.env ] || . /run/world/consul.env
    consul-admin "$@" 2>&1
}

until_so() { # SECONDS CONDITION...
    local end=$((SECONDS + $1))
    shift
    until "$@"; do
        if [ $SECONDS -ge "$end" ]; then
            echo "never: $*: $(consul_says operator raft list-peers -stale | tail -n 4)" >&2
            exit 1
        fi
        sleep 0.2
    done
}

# The lab's servers have met before. Whoever they are in this world, they begin anew.
old_life() {
    manage stop consul &
    # it need not say goodbye
    while kill -0 $! 2>/dev/null; do
        pkill -KILL -x consul || sleep 0.1
    done
    wait $!
    find /var/lib/consul -mindepth 1 -delete
}

sshd_answers() {
    local line
    exec 3<>/dev/tcp/127.0.0.1/22 && read -r -t 2 line <&3 && [[ $line == SSH-* ]]
}

new_life() {
    manage restart sshd
    until_so 30 eval '(sshd_answers) 2>/dev/null'
    manage start consul
}

voters() { # HOW-MANY
    [ "$(consul_says operator raft list-peers | grep -c ' true ')" = "$1" ]
}

nobody_leads() {
    consul_says info | grep -q 'leader_addr = $'
}

begin() {
    until_so 60 voters 3
    until_so 10 consul_says kv put world/old before
    consul_says snapshot save /run/world/snapshot
}

has_old_key() {
    [ "$(consul_says kv get world/old)" = before ]
}

takes_new_key() {
    consul_says kv put world/new after >/dev/null
}

runs() {
    if [ -d /run/systemd/system ]; then systemctl is-active --quiet consul; else sv status consul | grep -q ^run; fi
}

# What a recovery changes: the process, the folder of the data, the configuration, whether it starts with the host.
picture() {
    pgrep -x consul || true
    find /opt /srv /var/lib -xdev -maxdepth 3 -path '*consul*' -not -path '/opt/lab*' | sort
    cat /etc/consul.d/*.hcl | cksum
    [ ! -d /run/systemd/system ] || systemctl is-enabled consul || true
}

remember() {
    picture >/run/world/picture
}

unchanged() {
    picture | diff /run/world/picture - >&2
}
