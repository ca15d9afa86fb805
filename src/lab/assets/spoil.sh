#!/bin/bash
# Wipes or damages data of a host. Runs in the lab's namespaces, where the disks are mounted.
# Arguments: host, path, `wipe` or `damage`. Prints `none` if the host's disks do not have the path.
set -eu
# A function, because Bash 5.2 reads `1<>` inside `$(…)` as `0<>`.
spoil() { yes damaged | LC_ALL=C head -c "$1" 1<>"$2"; }
disk=$(realpath "$REFLOAT_LAB_DIR/disk/$1")
# `..` and absolute links lead to the files of this machine
if ! path=$(realpath -eq "$disk/$2") || [[ $path != "$disk"/* ]]; then
    echo none
elif [ "$3" = damage ]; then
    find "$path" -type f -size +0 -printf '%s %p\0' | while read -r -d '' size file; do
        # on a full disk, this ends at the first hole of a sparse file
        said=$(spoil $((size < 65536 ? size : 65536)) "$file" 2>&1) || [[ $said == *'No space'* ]]
    done
elif [ -d "$path" ]; then
    find "$path" -mindepth 1 -delete
else
    rm "$path"
fi
