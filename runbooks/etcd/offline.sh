# shellcheck shell=sh
# Makes data for a member while its service is stopped. It works in a folder of its own, and never touches `member`.
#   clone                          copies the member's files to DATA/refloat-RUN
#   replay TAIL INDEX              applies the WAL of that copy up to INDEX, and leaves DATA/snapshot-RUN.db
#   restore FLAG…                  makes DATA/member.new-RUN from DATA/snapshot-RUN.db
#   join FLAG…                     makes DATA/member.new-RUN by joining a cluster
# Variables: DATA, WAL (if it lies elsewhere), RUN, OWNER, and for the last two MEMBERS: a word NAME=URL,… for each.
# BUMP is added to the revision of a restore. FLAGS has more flags for a join, with | between them.
umask 077
task=$1 work=$DATA/refloat-$RUN snapshot=$DATA/snapshot-$RUN.db
shift

# Runs etcd where no client finds it, until it has applied all that is committed, or its files
# stand still for PATIENCE seconds.
run_etcd() {
  cd "$work" || exit
  : >log
  env -i PATH="$PATH" etcd --data-dir "$work" --listen-client-urls unix://refloat:1 --enable-grpc-gateway=false "$@" \
    >>log 2>&1 &
  pid=$!
  trap 'kill "$pid" 2>/dev/null' EXIT
  trap 'exit 1' HUP INT TERM
  idle=0 files=''
  until grep -q 'serving .*client \(traffic\|requests\)' log; do
    before=$files files=$(stat -c '%s %Y' member/*/* 2>/dev/null || true)
    if [ "$files" = "$before" ]; then idle=$((idle + 1)); else idle=0; fi
    if ! kill -0 "$pid" 2>/dev/null || [ $idle -gt "$PATIENCE" ]; then
      tail -n 5 log | cut -c 1-400 >&2
      exit 1
    fi
    sleep 1
  done
  kill "$pid"
  wait "$pid" || true
  trap - EXIT
}

# These print bytes as numbers. An ID has 64 bits, so it may be negative here.
varint() {
  n=$1
  while [ $((n >> 7)) != 0 ]; do printf '%s ' $((n & 127 | 128)) && n=$((n >> 7 & 0x1ffffffffffffff)); done
  echo "$n"
}
# shellcheck disable=SC2086 # a list of bytes
sized() { set -- $1 && echo "$# $*"; }

# Prints a record of the WAL, and carries its CRC-32C on in `crc`. Arguments: the type, and under 100 bytes of data.
record() {
  crc=$((crc ^ 0xffffffff))
  for byte in $2; do
    crc=$((crc ^ byte))
    for _ in 1 2 3 4 5 6 7 8; do crc=$((crc >> 1 ^ (crc & 1) * 0x82f63b78)); done
  done
  crc=$((crc ^ 0xffffffff))
  bytes=$(sized "8 $1 16 $(varint $crc) 26 $(sized "$2")")
  size=${bytes%% *}
  pad=$((-size & 7))
  for byte in $size 0 0 0 0 0 0 $((pad ? 128 + pad : 0)) ${bytes#* }; do printf %b "\\0$(printf %o "$byte")"; done
  head -c $pad /dev/zero
}

initial_cluster() {
  printf '%s\n' "$MEMBERS" | tr ' ' '\n' |
    awk '{ name = $0; sub(/=.*/, "=", name); gsub(/,/, "," name); print }' | paste -sd, -
}

hand_over() {
  chown -R "$OWNER:$(id -g "$OWNER")" "$work/member"
  rm -rf "$DATA/member.new-$RUN" ${WAL:+"$WAL.new-$RUN"}
  if [ -n "${WAL-}" ]; then
    [ -d "${WAL%/*}/" ] || install -d -o "$OWNER" -m 700 "${WAL%/*}"
    mv "$work/member/wal" "$WAL.new-$RUN"
  fi
  mv "$work/member" "$DATA/member.new-$RUN"
  rm -rf "$work"
}

case $task in
  clone)
    rm -rf "$work"
    mkdir -p "$work/member/wal"
    cp -R "$DATA/member/snap/." "$work/member/snap"
    cp "${WAL:-$DATA/member/wal}"/*.wal "$work/member/wal/"
    ;;
  replay)
    # --force-new-cluster drops what the WAL does not call committed, though a client may have heard that it is safe,
    # and fails for a learner. So two records are added: one promotes this member, and one commits everything.
    read -r file offset crc term id <<END
$1
END
    promotion=$(printf '{"id":%u,"isPromote":true}' "0x$id" | od -A n -v -t u1)
    id=$((0x0${id%?} << 4 | 0x${id#"${id%?}"})) term=$(varint "$term") index=$(varint $(($2 + 1)))
    record 2 "8 1 16 $term 24 $index 34 $(sized "8 0 16 0 24 $(varint $id) 34 $(sized "$promotion")")" >"$work/record"
    record 3 "8 $term 16 0 24 $index" >>"$work/record"
    dd if="$work/record" of="$work/member/wal/$file" bs=8 seek=$((offset / 8)) 2>/dev/null
    run_etcd --force-new-cluster --quota-backend-bytes=-1 --listen-peer-urls unix://refloat:2 \
      --advertise-client-urls unix://refloat:1
    if grep 'discarding.* uncommitted WAL' log >&2; then exit 1; fi
    mv member/snap/db "$snapshot"
    rm -rf "$work"
    ;;
  restore)
    rm -rf "$work"
    tool=$(command -v etcdutl || echo etcdctl)
    env -i PATH="$PATH" ETCDCTL_API=3 "$tool" snapshot restore "$snapshot" --data-dir "$work" \
      --initial-cluster "$(initial_cluster)" --initial-cluster-token "$RUN" \
      ${BUMP:+--bump-revision "$BUMP" --mark-compacted} "$@"
    hand_over
    ;;
  join)
    rm -rf "$work"
    mkdir "$work"
    set -f
    IFS='|'
    # shellcheck disable=SC2086 # split at the bars
    run_etcd --initial-cluster-state existing --initial-cluster "$(initial_cluster)" "$@" $FLAGS
    hand_over
    ;;
esac
