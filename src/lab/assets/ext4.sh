#!/bin/bash
# The ext4 disks of a lab. Runs in the lab's namespaces. Arguments:
#   make         makes and mounts the disks of all hosts
#   sync         saves all that was written to them
#   crash HOST   drops what a host without power has not synced
set -eu
cd "$REFLOAT_LAB_DIR"

# The kernel frees the loop device with its last mount. A long `commit` leaves much to lose.
attach() { # NAME PATH
    mkdir -p "disk/$1$2"
    mount -t ext4 -o loop,noinit_itable,commit=600 "images/$1${2//\//-}" "disk/$1$2"
}

case $1 in
    make)
        mkdir images
        mount -t tmpfs -o size=100% images images
        while read -r name path size; do
            mkfs.ext4 -q -m 0 -E lazy_itable_init,lazy_journal_init "images/$name${path//\//-}" "$size" >/dev/null
            attach "$name" "$path"
        done <disks.list
        ;;
    sync)
        while read -r name path _; do
            sync -f "disk/$name$path"
        done <disks.list
        ;;
    crash)
        paths=$(awk -v name="$2" '$1 == name { print $2 }' disks.list)
        for path in $paths; do
            # EXT4_IOC_SHUTDOWN, with neither the journal nor the data flushed
            perl -e 'open(F, "<", shift) && ioctl(F, 0x8004587d, $how = pack("L", 2)) or die "$!\n"' "disk/$2$path"
        done
        umount -l "disk/$2"
        for path in $paths; do
            # a new file gets a new loop device: a host that boots now may still hold the old one
            image=images/$2${path//\//-}
            cp --sparse=always "$image" "$image.new"
            mv "$image.new" "$image"
            attach "$2" "$path"
        done
        ;;
esac
