# shellcheck shell=sh
# Lists the copies that runs have kept in and beside a data folder:
#   now SECONDS
#   noted SECONDS JSON             the note of the last entry, and when it was written
#   copy SECONDS KIB PATH          KIB is `-` unless a second argument asks for sizes
#   log PATH, etcd PATH            the log of the copy before it, on the same request
#   index NUMBER                   the last index of a snapshot, on the same request
set +e
data=${1%/} in_full=${2-}
for folder in "$data" "${data%/*}/"; do [ ! -e "$folder" ] || ls "$folder" >/dev/null || exit; done
echo "now $(date +%s)"
for note in "$data.last-entry.json" "$data/refloat.last-entry.json"; do
  [ -z "$in_full" ] || [ ! -f "$note" ] || echo "noted $(stat -c %Y "$note") $(head -c 200 "$note" | tr -d '\n')"
done
for kind in before fenced failed old useless replaced undone replay; do
  for copy in "$data.$kind"-* "$data"/*."$kind"-*; do
    if [ ! -e "$copy" ] || [ -L "$copy" ]; then continue; fi
    case $copy in *'
'*) continue ;; esac
    kib=
    [ -z "$in_full" ] || kib=$(du -skx "$copy" | cut -f 1)
    printf 'copy %s %s %s\n' "$(stat -c %Z "$copy")" "${kib:--}" "$copy"
    [ -n "$in_full" ] || continue
    for log in "$copy" "$copy/raft"; do
      if [ -f "$log/raft.db" ] || [ -f "$log/wal/wal-meta.db" ]; then printf 'log %s\n' "$log"; fi
    done
    [ ! -d "$copy/wal" ] || [ ! -f "$copy/snap/db" ] || printf 'etcd %s\n' "$copy"
    case $copy in *.snap) gzip -dc <"$copy" 2>/dev/null | head -c 4096 | tr -cs '[:alnum:]' ' ' |
      sed -n 's/.* Index \([0-9]*\) .*/index \1\n/p' ;; esac
  done
done
exit 0
