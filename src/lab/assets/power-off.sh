#!/bin/bash
# Powers a host off, and waits until its processes have ended. Runs in the lab's namespaces.
set -eu
cd "$REFLOAT_LAB_DIR"
read -r machine <"run/$1/machine.pid"
kill -TERM "$machine"
timeout 20 tail -s 0.02 --pid="$machine" -f /dev/null
[ "$REFLOAT_LAB_DISKS" != ext4 ] || bash script/ext4.sh crash "$1"
