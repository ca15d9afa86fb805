# shellcheck shell=sh
# Makes data for a member while its service is stopped. It works in a folder of its own, and never touches `member`.
#   clone FOLDER                   copies the member's files there
#   replay FOLDER FILE AT BASE64   adds records to the WAL of that copy, applies it all, and leaves FOLDER/snapshot.db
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
    work=$1
    rm -rf "$work"
    mkdir "$work"
    mkdir -p "$work/member/wal"
    cp -R "$DATA/member/snap/." "$work/member/snap"
    cp "${WAL:-$DATA/member/wal}"/*.wal "$work/member/wal/"
    ;;
  replay)
    # --force-new-cluster drops what the WAL does not call committed, though a client may have heard that it is safe,
    # and fails for a learner. The records of `takeover` promote this member, and commit everything.
    work=$1
    printf '%s\n' "$4" | base64 -d >"$work/records"
    dd if="$work/records" of="$work/member/wal/$2" bs=8 seek=$(($3 / 8)) 2>/dev/null
    run_etcd --force-new-cluster --quota-backend-bytes=-1 --listen-peer-urls unix://refloat:2 \
      --advertise-client-urls unix://refloat:1
    if grep 'discarding.* uncommitted WAL' log >&2; then exit 1; fi
    mv member/snap/db snapshot.db
    rm -rf member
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
