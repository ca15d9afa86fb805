# shellcheck shell=sh
# Describes a snapshot of Consul, Nomad or Vault, or a copy that a run has kept, as one JSON object. It reads all of it.
# Arguments: its path; the addresses and IDs of the servers, with blanks between them; the product that must fit.
#   error        why it cannot be restored, or null
#   is_copy      whether it is a kept copy: a folder, or the archive of one
#   is_ours      whether it names one of the servers
#   seal         the type of the seal in a snapshot of Vault
#   meta         the meta.json of a snapshot
#   index        its last index, if a snapshot or a note tells it
#   log, state   for a folder: the Raft log, and Vault's database
set +e
LC_ALL=C
export LC_ALL
path=${1%/} names=$2 product=$3
is_copy=false is_ours=false seal='' meta={} index='' log='' state='' bytes=0 age=0

quoted() { printf '"%s"' "$(printf %s "$1" | sed 's/["\\]/\\&/g')"; }
end() { # ERROR
  [ -z "${1-}" ] && error=null || error=$(quoted "$1")
  printf '{ "error": %s, "is_copy": %s, "is_ours": %s, "seal": "%s", "meta": %s, "index": %s, ' \
    "$error" $is_copy $is_ours "$seal" "$meta" "${index:-null}"
  printf '"log": %s, "state": %s, "bytes": %s, "age_seconds": %s }\n' "$(quoted "$log")" "$(quoted "$state")" "$bytes" "$age"
  exit 0
}
number() { tr -d ' \n' | sed -n 's/.*"'"$1"'":\([0-9][0-9]*\).*/\1/p'; }
part() { tar -xzOf - "$1" <"$path" 2>/dev/null; }
# A server crashes on the data of another product.
is_of() { [ "$1" = "$product" ] || end "is of $1, not of $product"; }
not_of_vault() { [ "$product" != Vault ] || end 'is not of Vault'; }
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
  if [ -f "$state" ]; then is_of Vault; else state='' && not_of_vault; fi
  bytes=$(($(du -skcH "$log" ${state:+"$state"} | tail -n 1 | cut -f 1) * 1024))
  age=$(($(date +%s) - $(stat -Lc %Z "$path")))
  ! find "$log/" ${state:+"$state"} -type f -exec cat {} + 2>/dev/null | has_name || is_ours=true
  end
fi

files=$(gzip -t <"$path" 2>/dev/null && tar -tzf - <"$path" 2>/dev/null) || end 'is damaged, or is no snapshot'
has() { echo "$files" | grep -qx "$1"; }
if has '\./raft/\(raft\.db\|wal/\)'; then
  is_copy=true bytes=$(gzip -dc <"$path" | wc -c) index=$(part ./refloat-copy.json | number index)
  if has '\./vault\.db'; then is_of Vault; else not_of_vault; fi
  ! gzip -dc <"$path" 2>/dev/null | has_name || is_ours=true
  end
fi

sums=$(part SHA256SUMS) || end 'is no snapshot, and no copy of Raft data'
for name in meta.json state.bin; do
  echo "$sums" | grep -qx "$(part $name | sha256sum | cut -c 1-64)  *$name" || end 'is damaged'
done
meta=$(part meta.json)
index=$(echo "$meta" | number Index) bytes=$(echo "$meta" | number Size)
if has SHA256SUMS.sealed; then
  is_of Vault
  seal=$(part state.bin | tr -cs '[:print:]' '\n' | sed -n '/core\/seal-config$/ { n; s/^.*{"type":"\([a-z0-9-]*\)".*/\1/p; q; }')
else
  not_of_vault
  # the data begins with a header in MessagePack, which is empty for Nomad
  case $(part state.bin | head -c 11 | od -An -v -tx1 | tr -d ' \n') in
    81a94c617374496e646578) is_of Consul ;;
    80*) is_of Nomad ;;
  esac
fi
for name in $names; do case $meta in *\""$name"\"*) is_ours=true ;; esac; done
# the ID ends with the milliseconds of its making
made=$(echo "$meta" | tr -d ' \n' | sed -n 's/.*"ID":"[0-9]*-[0-9]*-\([0-9]\{10\}\)[0-9]\{3\}".*/\1/p')
[ -z "$made" ] || age=$(($(date +%s) - made))
end
