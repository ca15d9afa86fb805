# shellcheck shell=sh
# Lists the copies that runs have kept in and beside a data folder. A second argument asks for the lines with a `*`.
#   now SECONDS
#   noted SECONDS JSON             * the note of the last entry, and when it was written
#   copy SECONDS KIB PATH          KIB is `-` without that argument
# About the copy before it:
#   link PATH                      the target, if it is a link
#   log PATH, etcd PATH            its log
#   state PATH                     its vault.db
#   postgres VERSION
#   index NUMBER                   * the last index of a snapshot
#   holds JSON                     * the note in an archive
#   bare                           * it has only settings, IDs and empty folders
# About the data in use:
#   store KIB SECONDS...           the times at which its folder and the files in it were made or written
#   snapshots NUMBER
set +e
data=${1%/} in_full=${2-}
kib() { if [ -n "$in_full" ]; then du -skxH "$@" | awk '{ sum += $1 } END { print NR ? sum : "-" }'; else echo -; fi; }
is_bare() {
  case $1 in *.tar.gz | *.snap | *.snap.* | *.db | *.db.*) return 1 ;; esac
  [ -d "$1" ] || return 0
  files=$(find -H "$1" ! -type d ! -name '*.conf' ! -name '*.crt' ! -name '*.key' ! -name '*.pem' ! -path "$1/*/state") &&
    [ -z "$files" ]
}
for folder in "$data" "${data%/*}/"; do [ ! -e "$folder" ] || ls "$folder" >/dev/null || exit; done
echo "now $(date +%s)"
for note in "$data.last-entry.json" "$data/refloat.last-entry.json"; do
  [ -z "$in_full" ] || [ ! -f "$note" ] || echo "noted $(stat -c %Y "$note") $(head -c 200 "$note" | tr -d '\n')"
done
set -- "$data"/restore-*.snap "$data"/snapshot-*.db
for kind in before fenced failed old useless replaced undone replay; do
  set -- "$@" "$data.$kind"-* "$data"/*."$kind"-*
done
for copy; do
  [ -e "$copy" ] || continue
  case $copy in *'
'*) continue ;; esac
  printf 'copy %s %s %s\n' "$(stat -c %Z "$copy")" "$(kib "$copy")" "$copy"
  [ ! -L "$copy" ] || printf 'link %s\n' "$(readlink -f "$copy" | head -n 1)"
  for log in "$copy" "$copy/raft"; do
    if [ -f "$log/raft.db" ] || [ -f "$log/wal/wal-meta.db" ]; then printf 'log %s\n' "$log"; fi
  done
  for state in "$copy/vault.db" "$data/vault.db${copy#"$data/raft"}"; do
    [ ! -f "$state" ] || printf 'state %s\n' "$state"
  done
  [ ! -f "$copy/snap/db" ] || printf 'etcd %s\n' "$copy"
  [ ! -f "$copy/global/pg_control" ] || echo "postgres $(head -c 8 "$copy/PG_VERSION" | tr -cd 0-9)"
  [ -n "$in_full" ] || continue
  ! is_bare "$copy" || echo bare
  case $copy in
    *.snap) gzip -dc <"$copy" 2>/dev/null | head -c 4096 | tr -cs '[:alnum:]' ' ' |
      sed -n 's/.* Index \([0-9]*\) .*/index \1\n/p' ;;
    *.tar.gz) printf 'holds %s\n' "$(timeout 20 tar -xzOf - ./refloat-copy.json <"$copy" 2>/dev/null | head -c 4096 | tr -d '\n')" ;;
  esac
done
for store in "$data/raft" "$data/member" "$data"; do [ ! -d "$store" ] || break; done
set -- "$store/"
[ ! -f "$data/vault.db" ] || set -- "$@" "$data/vault.db"
echo "store $(kib "$@") $(stat -Lc '%W %Y' "$store" "$store"/* 2>/dev/null | tr '\n' ' ')"
set --
for snapshot in "$store"/snapshots/*[0-9] "$store"/snap/*.snap; do [ ! -e "$snapshot" ] || set -- "$@" "$snapshot"; done
echo "snapshots $#"
