#!/bin/bash
# Fills a disk of a host, or frees it. Runs in the lab's namespaces, where the disks are mounted.
# To fill it, a tmpfs shrinks to the size of its content, so no file on it changes.
# Arguments: host, mount point, `full` or `free`.
set -eu
cd "$REFLOAT_LAB_DIR"
[ "$REFLOAT_LAB_DISKS" != real ] || { echo "this lab shares a disk with the machine" >&2 && exit 1; }
# --options-mode=ignore: otherwise mount adds options with user IDs that a user namespace does not know
disk=disk/$1${2%/}
size=$(awk -v host="$1" -v path="$2" '$1 == host && $2 == path { print $3 }' disks.list)
if [ "$REFLOAT_LAB_DISKS" = ext4 ]; then
    rm -f "$disk/.refloat-filler"
    [ "$3" = full ] || exit 0
    # both end with "no space"
    fallocate -l "${size%m}M" "$disk/.refloat-filler" 2>/dev/null || :
    cat /dev/zero >>"$disk/.refloat-filler" 2>/dev/null || :
    exit
fi
if [ "$3" = free ]; then
    mount --options-mode=ignore -o "remount,size=$size" "$disk"
    rm -f "$disk/.refloat-filler"
    exit
fi
# a size of 0 means no limit at all
[ "$(df --output=used -k "$disk" | tail -n 1)" -gt 0 ] || printf full >"$disk/.refloat-filler"
for _ in 1 2 3 4 5 6 7 8 9 10; do
    used=$(df --output=used -k "$disk" | tail -n 1)
    # fails if more was written meanwhile
    ! said=$(mount --options-mode=ignore -o "remount,size=$((used))k" "$disk" 2>&1) || exit 0
done
echo "$said" >&2
exit 1
