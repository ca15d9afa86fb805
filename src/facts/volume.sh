# shellcheck shell=sh
# Describes the file systems of paths, as lines of fields with tabs between them.
# Arguments: `links` to describe the links in each folder too, or `-`; a user or nothing; the paths.
links=$1 user=$2
shift 2

# place PATH: prints `place`, PATH, PATH without links, and the first link to nothing on the way. Sets `at` to the
# nearest ancestor that exists, and `rest` to the part below it.
place() {
  at=$1 rest='' broken='' hops=0
  until [ -e "$at" ]; do
    if [ -L "$at" ] && [ $((hops += 1)) -le 40 ]; then
      broken=${broken:-$at} to=$(readlink -- "$at")
      case $to in /*) at=$to ;; *) at=${at%/*}/$to ;; esac
    else
      rest=/${at##*/}$rest at=${at%/*}
      at=${at:-/}
    fi
  done
  at=$(readlink -f -- "$at")
  [ -z "$rest" ] || [ ! -d "$at" ] || [ -x "$at" ] || printf 'denied\t%s\n' "$at"
  real=${at%/}$rest
  printf 'place\t%s\t%s\t%s\n' "$1" "${real:-/}" "$broken"
}
room() { stat -f -c 'room	%a	%S	%c	%d	%b	%f' -- "$at"; }

for path; do
  place "$path"
  [ "$links" = links ] || continue
  room
  [ -z "$rest" ] || continue
  stat -c 'owner	%U' -- "$at"
  [ ! -d "$at" ] || { [ -r "$at" ] && [ -x "$at" ]; } || printf 'denied\t%s\n' "$at"
  folder=$at
  find "$folder" -maxdepth 2 -type l 2>/dev/null | head -n 100 | while IFS= read -r link; do
    [ -f "$link" ] || { place "$link" && room; }
  done
  case $user in '' | root | 0) continue ;; esac
  groups=$(id -G -- "$user")
  set -- ! -user "$user" ! -perm -004
  for group in $groups; do set -- "$@" ! \( -group "$group" -perm -040 \); done
  find -L "$folder" -maxdepth 4 -name lost+found -prune -o "$@" -print 2>/dev/null | sed 's/^/foreign	/; q'
done
[ "$links" = links ] || exit 0

sed 's/^/mount	/' /proc/self/mounts
if [ -e /etc/fstab ]; then sed 's/^/fstab	/' /etc/fstab && echo; fi
for unit in /etc/systemd/system/*.mount; do
  if [ -f "$unit" ]; then sed 's/^/unit	/' "$unit" && echo; fi
done
