#!/bin/bash
# Powers hosts on, and waits until each starts its init. Runs in the lab's namespaces.
set -eu
cd "$REFLOAT_LAB_DIR"
for name in "$@"; do
    mkdir -p "run/$name"
    rm -f "run/$name"/*
    setsid bash script/machine.sh "$name" </dev/null 2>"run/$name/log" &
done | cat
for name in "$@"; do
    if [ ! -e "run/$name/init.pid" ]; then
        echo "$name did not start: $(tail -n 3 "run/$name/log")" >&2
        exit 1
    fi
done
