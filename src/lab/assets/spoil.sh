#!/bin/bash
# Spoils data of a host, or repairs it. Runs in the lab's namespaces, where the disks are mounted.
# Arguments: host, path, the name of the fault. Prints `none` if the host's disks do not have the path.
set -eu
cd "$REFLOAT_LAB_DIR"
host=$1 disk=$(realpath "disk/$1")
# `..` and absolute links lead to the files of this machine
if ! path=$(realpath -eq "$disk/$2") || [[ $path != "$disk"/* ]]; then
    echo none
    exit
fi
inner=${path#"$disk"} volume=${path%/*}/.${path##*/}.volume
owner=owner.$host${inner//\//-}

# A function, because Bash 5.2 reads `1<>` inside `$(…)` as `0<>`.
overwrite() { yes damaged | LC_ALL=C head -c "$1" 1<>"$2"; }

# Changes bytes of the file that was written last. The Perl code gets its content in $_, and calls put(OFFSET, BYTES).
patch_newest() { # CODE
    local file
    file=$(find "$path" -type f -size +0 -printf '%T@ %p\n' | sort -n | tail -n 1)
    # shellcheck disable=SC2016  # for Perl
    [ -z "$file" ] || perl -e 'open(F, "+<", shift) or die "$!\n"; undef $/; $_ = <F>;
        sub put { sysseek(F, $_[0], 0); syswrite(F, $_[1]) }' -e "$1" "${file#* }"
}

# Runs `mount` or `umount` on the host, if it has power.
on_host() {
    local init
    read -r init 2>/dev/null <"run/$host/init.pid" || return 0
    nsenter -t "$init" -m -p "$@"
}

# Edits the host's fstab in place, which works on a full disk too.
fstab() { # LINE
    local others
    [ ! -L "$disk/etc/fstab" ] || return 1
    others=$(awk -v path="$inner" '$2 != path' "$disk/etc/fstab" 2>/dev/null) || :
    printf '%s\n%s\n' "$others" "$1" | sed '/^$/d' >"$disk/etc/fstab"
}

# shellcheck disable=SC2016  # for Perl
case $3 in
    wipe-data)
        if [ -d "$path" ]; then
            # a recovery may still make and remove files there
            find "$path" -ignore_readdir_race -mindepth 1 \( ! -type d -o -empty \) -delete
        else
            rm "$path"
        fi
        ;;
    damage-data)
        find "$path" -type f -size +0 -printf '%s %p\0' | while read -r -d '' size file; do
            # on a full disk, this ends at the first hole of a sparse file
            said=$(overwrite $((size < 65536 ? size : 65536)) "$file" 2>&1) || [[ $said == *'No space'* ]]
        done
        ;;
    # logs are often filled with zeros in advance, so both faults look for the other bytes
    tear-data) patch_newest '/.*[^\0]/s; $n = $+[0] < 600 ? $+[0] >> 1 : 300; put($+[0] - $n, "\0" x $n)' ;;
    flip-data)
        patch_newest '$step = 1 + int(tr/\0//c / 9);
            while (/[^\0]/g) { put(pos() - 1, $& ^ "\x10") unless ++$seen % $step }'
        ;;
    unmount)
        [ ! -e "$volume" ] || exit 0
        mv "$path" "$volume"
        mkdir "$path"
        chown --reference="$volume" "$path"
        chmod --reference="$volume" "$path"
        fstab "/dev/disk/by-label/data $inner ext4 nofail 0 2"
        ;;
    mount)
        [ -e "$volume" ] || exit 0
        rm -rf "$path"
        mv "$volume" "$path"
        fstab ''
        ;;
    read-only)
        ! grep -qxsF "$host $inner" read-only.list || exit 0
        echo "$host $inner" >>read-only.list
        on_host mount --bind -o ro "$inner" "$inner"
        ;;
    writable)
        grep -qxsF "$host $inner" read-only.list || exit 0
        flock . sh -c 'grep -vxF "$0" read-only.list >read-only.new; mv read-only.new read-only.list' "$host $inner"
        # the first is for processes that are in the folder; another fault may have replaced the folder, and so the mount
        if on_host mountpoint -q "$inner"; then
            on_host mount --options-mode=ignore -o remount,bind,rw "$inner"
            on_host umount -l "$inner"
        fi
        ;;
    change-owner)
        [ -e "$owner" ] || stat -c %u:%g "$path" >"$owner"
        chown -hR 0:0 "$path"
        ;;
    crowd-disk)
        [ "$REFLOAT_LAB_DISKS" != real ] || { echo "this lab shares a disk with the machine" >&2 && exit 1; }
        read -r used free mount < <(df -k --output=used,avail,target "$path" | tail -n 1)
        more=$(((used + free) * 7 / 10 - used))
        [ "$more" -le 0 ] || fallocate -l "${more}K" "$(mktemp -p "$mount" .other-data.XXXX)"
        ;;
    restore-owner) [ ! -e "$owner" ] || chown -hR "$(cat "$owner")" "$path" ;;
esac
