#!/bin/bash
# Runs a command on the disks of a host without power, which it can only read. Runs in a mount namespace of its own.
# Arguments: the lab's folder, the host, the command.
set -eu
cd "$1/disk/$2"
mount --rbind -o ro /usr usr
mount --rbind -o ro "$1/bin" opt/lab/bin
mount -t proc -o ro proc proc
mount -t tmpfs tmp tmp
mount -t tmpfs dev dev
: >dev/null
mount --bind /dev/null dev/null
ln -s /proc/self/fd dev/fd
awk -v name="$2" '$1 == name { print "." $2 }' "$1/disks.list" | xargs -n 1 mount --options-mode=ignore -o remount,bind,ro
exec chroot . "${@:3}"
