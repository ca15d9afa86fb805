# shellcheck shell=sh
# Describes a snapshot of Consul, Nomad or Vault, or a copy that a run has kept, as one JSON object. It reads all of it.
# Arguments: its path, and the addresses and IDs of the servers, with blanks between them.
#   error        why it cannot be restored, or null
#   is_copy      whether it is a kept copy: a folder, or the archive of one
#   is_vault     whether it is of Vault
#   is_ours      whether it names one of the servers
#   meta         the meta.json of a snapshot
#   index        its last index, if a snapshot or a note tells it
#   log, state   for a folder: the Raft log, and Vault's database
set +e
LC_ALL=C
export LC_ALL
path=${1%/} names=$2
is_copy=false is_vault=false is_ours=false meta={} index='' log='' state='' bytes=0 age=0

quoted() { printf '"%s"' "$(printf %s "$1" | sed 's/["\\]/\\&/g')"; }
end() { # ERROR
  [ -z "${1-}" ] && error=null || error=$(quoted "$1")
  printf '{ "error": %s, "is_copy": %s, "is_vault": %s, "is_ours": %s, "meta": %s, "index": %s, ' \
    "$error" $is_copy $is_vault $is_ours "$meta" "${index:-null}"
  printf '"log": %s, "state": %s, "bytes": %s, "age_seconds": %s }\n' "$(quoted "$log")" "$(quoted "$state")" "$bytes" "$age"
  exit 0
}
number() { tr -d ' \n' | sed -n 's/.*"'"$1"'":\([0-9][0-9]*\).*/\1/p'; }
part() { tar -xzOf - "$1" <"$path" 2>/dev/null; }
# The grep of BusyBox ends a line at a NUL.
has_name() { tr '\0' '\n' | grep -qF "$(echo "$names" | tr -s ' ' '\n' | grep .)"; }

for program in tar gzip sha256sum; do command -v $program >/dev/null || end "cannot be checked without $program"; done
[ -f "$path" ] || [ -d "$path" ] || end 'is missing'
[ -r "$path" ] || end 'cannot be read'
age=$(($(date +%s) - $(stat -Lc %Y "$path")))
case ${path##*/} in vault.db.*-*) path=${path%/*}/raft.${path##*/vault.db.} ;; esac

if [ -d "$path" ]; then
  is_copy=true log=$path/raft state=$path/vault.db
  [ -d "$log" ] || log=$path state=${path%/*}/vault.db.${path##*/raft.}
  [ -f "$log/raft.db" ] || [ -d "$log/wal" ] || end 'has no Raft log'
  [ -f "$state" ] && is_vault=true || state=''
  bytes=$(($(du -skcH "$log" ${state:+"$state"} | tail -n 1 | cut -f 1) * 1024))
  age=$(($(date +%s) - $(stat -Lc %Z "$path")))
  ! find "$log/" ${state:+"$state"} -type f -exec cat {} + 2>/dev/null | has_name || is_ours=true
  end
fi

gzip -t <"$path" 2>/dev/null && files=$(tar -tzf - <"$path" 2>/dev/null) || end 'is damaged, or is no snapshot'
has() { echo "$files" | grep -qx "$1"; }
if has '\./raft/\(raft\.db\|wal/\)'; then
  is_copy=true bytes=$(gzip -dc <"$path" | wc -c) index=$(part ./refloat-copy.json | number index)
  ! has '\./vault\.db' || is_vault=true
  ! gzip -dc <"$path" 2>/dev/null | has_name || is_ours=true
  end
fi

sums=$(part SHA256SUMS) || end 'is no snapshot, and no copy of Raft data'
for name in meta.json state.bin; do
  echo "$sums" | grep -qx "$(part $name | sha256sum | cut -c 1-64)  *$name" || end 'is damaged'
done
meta=$(part meta.json)
index=$(echo "$meta" | number Index) bytes=$(echo "$meta" | number Size)
! has SHA256SUMS.sealed || is_vault=true
for name in $names; do case $meta in *\""$name"\"*) is_ours=true ;; esac; done
# the ID ends with the milliseconds of its making
made=$(echo "$meta" | tr -d ' \n' | sed -n 's/.*"ID":"[0-9]*-[0-9]*-\([0-9]\{10\}\)[0-9]\{3\}".*/\1/p')
[ -z "$made" ] || age=$(($(date +%s) - made))
end
