#!/bin/sh
# Prints a digest of this server's keys that were last written up to an index.
#
# Usage: keys.sh INDEX
set -eu
# a large store would take too long, and burden the server
[ "$(du -sk "$RAFT_DIR/snapshots/" | cut -f1)" -le 16384 ] && [ "$(du -sk "$RAFT_DIR/" | cut -f1)" -le 163840 ] || exit 3
keys=$(timeout 3 consul kv get -stale -recurse -detailed -base64)
printf '%s\n' "$keys" | awk -v last="$1" '
    { name = $1; $1 = "" }
    name == "Key" { key = $0 }
    name == "ModifyIndex" { written = $2 }
    name == "Value" && written + 0 <= last + 0 { print key, written, $0 }' | cksum
