#!/bin/bash
# nothing can be executed in `/tmp`, `/var/tmp` and `/dev/shm`
# who: hosts hardened after CIS
# lab: systemd
mount --bind /var/tmp /var/tmp
for folder in /tmp /var/tmp /dev/shm; do
    mountpoint -q $folder || mount --bind $folder $folder
    mount -o remount,bind,noexec,nosuid,nodev $folder
done
