#!/bin/sh
# Stands in for ssh under `refloat lab run`. A host of the lab gets the lab's ssh_config, unless the caller names one.
here=${0%/*}
rest=$PATH:
ssh=$(PATH=${rest##*"$here:"} && command -v ssh) || {
    echo "ssh: not in PATH" >&2
    exit 127
}

is_of_lab() {
    while getopts :B:b:c:D:E:e:F:I:i:J:L:l:m:O:o:P:p:Q:R:S:W:w: option; do
        [ "$option" != F ] || return 1
    done
    shift $((OPTIND - 1))
    [ $# -gt 0 ] || return 1
    while read -r key name address; do
        case "$key ${1##*@}" in "Host $name" | "Host $address") return 0 ;; esac
    done <"$here/../ssh_config"
    return 1
}

if is_of_lab "$@"; then set -- -F "$here/../ssh_config" "$@"; fi
exec "$ssh" "$@"
