#!/bin/bash
# PID 1 of a lab: sets up its bridge and the disks of its hosts. When it dies, the kernel removes the whole lab.
# Disks are mounted here and not in the hosts, so that they survive a host's power-off.
# Files: hosts.list (NAME ADDRESS), disks.list (NAME PATH SIZE), owners.NAME (UID:GID PATH), mounts.list (PROGRAM FILE),
# seed/ and seed.NAME/.
set -eu
cd "$REFLOAT_LAB_DIR"
mount --make-rprivate /
ip link set lo up
# A fixed address: otherwise the bridge takes that of a host's card, and another one when that host is powered off. Then
# the hosts send to the old address for seconds.
ip link add br0 address 02:00:00:00:00:01 type bridge
ip addr add "$REFLOAT_LAB_BRIDGE" dev br0
ip link set br0 up
while read -r program file; do
    mount --bind "$file" "bin/$program"
done <mounts.list
if [ "$REFLOAT_LAB_DISKS" = ext4 ]; then
    bash script/ext4.sh make
else
    while read -r name path size; do
        mkdir -p "disk/$name$path"
        [ "$REFLOAT_LAB_DISKS" = real ] || mount -t tmpfs -o "mode=755,size=$size" lab "disk/$name$path"
    done <disks.list
fi
while read -r name _; do
    cp -a --no-preserve=ownership seed/. "seed.$name/." "disk/$name/"
    for item in alternatives ld.so.cache ld.so.conf ld.so.conf.d localtime login.defs; do
        [ ! -e "/etc/$item" ] || cp -a --no-preserve=ownership "/etc/$item" "disk/$name/etc/"
    done
    while read -r owner path; do
        chown -hR "$owner" "disk/$name$path"
    done <"owners.$name"
done <hosts.list
echo up >state
# `wait` reaps orphans of the hosts, which become children of this process.
sleep infinity &
wait
