# shellcheck shell=sh
# Describes a backup of etcd, or a copy of `member` that a run has kept, as one JSON object. It reads all of it.
# Arguments: its path; `true` if a file has no checksum; the members' peer addresses, with blanks between them.
#   error     why it cannot be restored, or null
#   is_copy   whether it is a folder. `wal` is the folder of its WAL, if that was kept apart
#   is_ours   whether it names one of the members
#   index     the last index that a file has applied, or null
set +e
LC_ALL=C
export LC_ALL
path=${1%/} is_copy=false is_ours=false index='' bytes=0 age=0 wal=''

end() { # ERROR
  [ -z "${1-}" ] && error=null || error=\"$1\"
  printf '{ "error": %s, "is_copy": %s, "is_ours": %s, "index": %s, "bytes": %s, "age_seconds": %s, "wal": "%s" }\n' \
    "$error" $is_copy $is_ours "${index:-null}" "$bytes" "$age" "$(printf %s "$wal" | sed 's/["\\]/\\&/g')"
  exit 0
}
hex() { od -An -v -tx1 "$@" | tr -d ' \n'; }

[ -f "$path" ] || [ -d "$path" ] || end 'is missing'
[ -r "$path" ] || end 'cannot be read'
db=$path age=$(($(date +%s) - $(stat -Lc %Y "$path")))
if [ -d "$path" ]; then
  is_copy=true db=$path/snap/db age=$(($(date +%s) - $(stat -Lc %Z "$path")))
  [ -d "$path/wal" ] || wal=${WAL:+$WAL.${path##*/member.}}
  [ -f "$db" ] || end 'has no snap/db: name the copy of the folder member, whose name begins with member'
  [ -d "${wal:-$path/wal}" ] || end 'has no WAL'
fi
bytes=$(stat -Lc %s "$db")
[ "$(hex -j 16 -N 4 "$db" 2>/dev/null)" = edda0ced ] || end 'is damaged, or is no database of etcd'

if [ $is_copy = false ]; then
  if [ "$2" != true ]; then
    [ $((bytes % 512)) = 32 ] || end 'has no checksum: it is cut short, or is a member/snap/db, which needs skip_hash_check'
    [ "$(head -c $((bytes - 32)) "$db" | sha256sum | cut -c 1-64)" = "$(tail -c 32 "$db" | hex)" ] || end 'is damaged'
  fi
  # freed pages have earlier values, so the highest counts
  index=$(grep -abo consistent_index "$db" 2>/dev/null | head -n 1000 | while IFS=: read -r at _; do
    value=$(hex -j $((at + 16)) -N 8 "$db")
    case $value in 0000????????????) echo $((0x$value)) ;; esac
  done | sort -n | tail -n 1)
fi
# The grep of BusyBox ends a line at a NUL.
! tr '\0' '\n' <"$db" | grep -F '"peerURLs"' | grep -qF "$(echo "$3" | tr -s ' ' '\n' | sed -n 's|.\+|//&"|p')" || is_ours=true
end
