# shellcheck shell=sh
# What lies in Vault's data folder, as one JSON object. RAFT_STATE is its vault.db, and RAFT_DIR its folder `raft`.
LC_ALL=C
export LC_ALL
data=${RAFT_DIR%/*} has_data=false pending=false broken=false
if [ -s "$RAFT_STATE" ] || [ -s "$RAFT_DIR/raft.db" ] || [ -e "$RAFT_DIR/wal" ]; then has_data=true; fi
[ ! -e "$RAFT_DIR/peers.json" ] || pending=true
id=$(head -c 200 "$data/node-id" 2>/dev/null) || id=
case $id in *[!0-9A-Za-z:._-]*) id='' broken=true ;; esac
owner=$(stat -c %U "$RAFT_STATE" 2>/dev/null) || owner=

# a volume that should hold the folder, and is not mounted
real=$(readlink -m "$data" 2>/dev/null) || real=$data
volume=$({ awk '$1 !~ /^#/ { print $2 }' /etc/fstab || :; sed -n 's/^Where *= *//p' /etc/systemd/system/*.mount; } 2>/dev/null |
  tr -d '\r' | while read -r point; do
    point=${point%/}
    case $real/ in "${point:-none}"/*) grep -qF " $point " /proc/mounts || echo "$point" ;; esac
  done | tr -d '\\"' | sed 1q) || volume=

printf '{ "has_data": %s, "pending": %s, "broken_id": %s%s%s%s }\n' "$has_data" "$pending" "$broken" \
  "${id:+, \"node_id\": \"$id\"}" "${owner:+, \"owner\": \"$owner\"}" "${volume:+, \"unmounted\": \"$volume\"}"
