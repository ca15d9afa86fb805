#!/bin/bash
# `cp`, `stat`, `dd` and the other core programs are those of uutils
# who: Ubuntu from 25.10 on
# lab: systemd
# program: uutils-host
for link in "$PROGRAMS"/uutils-host/bin/*; do
    [ -L "$link" ] || continue
    mount --bind "$link" "/usr/bin/${link##*/}"
done
stat --version | grep -q uutils
