#!/bin/bash
# Moves a host to another address. Runs in the lab's namespaces. Arguments: host, old address, new address.
set -eu
cd "$REFLOAT_LAB_DIR"
name=$1 old=$2 new=$3

# Edits a file of a host in place, which works on a full disk too. Follows no link to the files of this machine.
edit() { # HOST PATH SCRIPT
    local file=disk/$1$2 text
    [ -f "$file" ] && [ "$(realpath "$file")" = "$(realpath "disk/$1")$2" ] || return 0
    text=$(sed "$3" "$file")
    printf '%s\n' "$text" 1<>"$file"
    truncate -s $((${#text} + 1)) "$file"
}

# Gives commands to `ip` on a host, if it has power.
network() { # HOST COMMAND...
    local init
    read -r init 2>/dev/null <"run/$1/init.pid" || return 0
    printf '%s\n' "${@:2}" | nsenter -n -t "$init" ip -batch -
}

while read -r host _; do
    edit "$host" /etc/hosts "s/^${old//./\\.} /$new /"
done <hosts.list
# the lines that the kit names
while IFS=$'\t' read -r path start; do
    # shellcheck disable=SC2001  # a class of characters
    start=$(sed 's,[][\\/.*^$],\\&,g' <<<"$start")
    edit "$name" "$path" "/^[[:space:]]*$start/s/\\b${old//./\\.}\\b/$new/g"
done <moves.list
# a partition separates hosts, not addresses
[ ! -e walls.list ] || while read -r host address; do
    [ "$address" != "$new" ] ||
        network "$host" "route replace unreachable $new/32" "route flush type unreachable exact $old/32"
done <walls.list
network "$name" "address flush dev eth0 to $old/32" "address replace $new/16 dev eth0" \
    "route replace default via $REFLOAT_LAB_GATEWAY"
# the address may have belonged to another card
ip neighbour flush to "$new"
while read -r host _; do
    network "$host" "neighbour flush to $new"
done <hosts.list
