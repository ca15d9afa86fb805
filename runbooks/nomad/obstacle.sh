# shellcheck shell=sh
# What keeps Nomad from working on this host, as one JSON object: a `cause`, and the line that says `why`. Both are empty
# if nothing does. `disk_full` may come on top. Arguments: its log (a path or journal:UNIT), then its certificates.
set +e
LC_ALL=C
export LC_ALL
log=$1
shift

folder=$RAFT_DIR
while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done
free=$(df -Pk "$folder" | awk 'NR == 2 { print $4 }')
inodes=$(df -Pi "$folder" 2>/dev/null | awk 'NR == 2 && $2 + 0 > 0 { print $4 }')
if [ "${free:-1024}" -lt 1024 ] || [ "${inodes:-10}" -lt 10 ]; then full=true; else full=false; fi

say() {
  why=$(printf %s "$2" | tr -c ' -~' ' ' | cut -c 1-300 | sed 's/[\\"]/\\&/g')
  printf '{ "cause": "%s", "why": "%s", "disk_full": %s }\n' "$1" "$why" $full
  exit 0
}

# the last error that ended Nomad, unless it has started since
crash=$(case $log in
  journal:*) journalctl -o cat -n 2000 -u "${log#journal:}" ;;
  *) tail -n 2000 "$log" ;;
esac 2>/dev/null | awk '
  /Nomad agent started!/ { crash = "" }
  /==> (Error|Failed)|^([^ ]* )?(panic|fatal error): / { crash = $0 }
  END { sub(/.*==> (Error starting agent: )?(server setup failed: )?/, "", crash); print crash }')

db=$RAFT_DIR/raft.db
if [ -s "$db" ] && [ ! -e "$RAFT_DIR/wal" ] && od -N 1 "$db" >/dev/null; then
  # BoltDB needs one of its two meta pages; where the second is depends on the size of a page
  for at in 16 4112 16400 65552; do od -A n -t x4 -j $at -N 4 "$db" 2>/dev/null; done | grep -q ed0cdaed ||
    say damaged 'raft.db is not a database'
fi
broken='checksum error|file size too small|failed to get (last )?log|any existing snapshots|log not found|msgpack decode'
broken="$broken|invalid (page|freelist)|already freed"
if [ -s "$db" ] && echo "$crash" | grep -Eq "$broken"; then say damaged "$crash"; fi
[ $full = false ] || say disk_full "no space is left for $folder"
for certificate in "$@"; do
  if end=$(openssl x509 -noout -enddate -in "$certificate" 2>/dev/null) &&
    ! openssl x509 -noout -checkend 0 -in "$certificate" >/dev/null 2>&1; then
    say certificate_expired "$certificate expired on ${end#*=}"
  fi
done
[ ! -e "$RAFT_DIR/peers.json" ] || say interrupted "${crash:-raft/peers.json waits to be read}"
if echo "$crash" | grep -Eq "^\$|no space left|peers.json|invalid database|$broken"; then say '' ''; fi # its cause is gone
say crash "$crash"
