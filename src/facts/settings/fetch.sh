# shellcheck shell=sh
# Prints the name and addresses of the host, and files as a process sees them.
# Arguments: the root of that process or nothing; then absolute paths of files and folders.
# A record is KIND, PATH and BODY, each ended by a NUL. The body of a file is base64, with `!` if reading failed.
LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
export LC_ALL
root=$1 files=0 bytes=0
shift
say() { printf '%s\000%s\000%s\000' "$1" "${2-}" "${3-}"; }

# Sets `real` to the path without links, or fails with `why`. The kernel would follow an absolute link out of the root.
resolve() {
  todo=${1#/}/ via='' real='' links=0
  while [ -n "$via$todo" ]; do
    if [ -n "$via" ]; then
      part=${via%%/*} via=${via#*/} why=broken
    else
      part=${todo%%/*} todo=${todo#*/} why=missing
    fi
    case $part in '' | .) continue ;; ..) real=${real%/*} && continue ;; esac
    [ -d "$root$real/" ] || return 1
    [ -x "$root$real/" ] || { why=denied && return 1; }
    if [ -L "$root$real/$part" ]; then
      links=$((links + 1)) why=broken
      [ "$links" -le 40 ] || return 1
      to=$(readlink "$root$real/$part") || return 1
      case $to in /*) real= ;; esac
      via=$to/$via
    else
      real=$real/$part
      [ -e "$root$real" ] || return 1
    fi
  done
}

# Prints the file at `real` under the name $1. A pipe or device may never end.
send() {
  files=$((files + 1))
  [ "$files" -le 256 ] || { say many "$1" && exit; }
  [ -f "$root$real" ] || { say special "$1" && return; }
  [ -r "$root$real" ] || { say denied "$1" && return; }
  size=$(stat -c %s "$root$real" 2>/dev/null) || { say failed "$1" && return; }
  [ "$size" -le 4194304 ] || { say large "$1" && return; }
  bytes=$((bytes + size))
  [ "$bytes" -le 8388608 ] || { say many "$1" && exit; }
  printf 'file\000%s\000' "$1"
  base64 "$root$real" 2>/dev/null || printf '!'
  printf '\000'
}

say hostname '' "$(uname -n)"
if said=$(ip -o addr 2>/dev/null); then
  say ip '' "$said"
elif said=$(hostname -I 2>/dev/null); then
  say addresses '' "$said"
elif said=$(grep -B 1 '/32 host LOCAL' /proc/net/fib_trie 2>/dev/null); then
  say addresses '' "$said $(cat /proc/net/if_inet6 2>/dev/null)"
else
  say no-addresses
fi

[ $# = 0 ] || [ -d "$root/" ] || { say no-root "$root" && exit; }
for place; do
  resolve "$place" || { say "$why" "$place" && continue; }
  folder=$root$real
  [ -d "$folder/" ] || { send "$place" && continue; }
  say folder "$place"
  if [ ! -r "$folder/" ] || [ ! -x "$folder/" ]; then say denied "$place" && continue; fi
  for file in "$folder"/.* "$folder"/*; do
    name=${place%/}/${file##*/}
    case ${file##*/} in .\#*) continue ;; *.hcl | *.json) ;; *) continue ;; esac # `.#NAME` is the lock of an editor
    resolve "$name" || { say "$why" "$name" && continue; }
    [ -d "$root$real/" ] || send "$name"
  done
done
