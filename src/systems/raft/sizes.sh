# shellcheck shell=sh
# Prints the KiB that a safety copy of the data folder $1 has, then those of its Raft folder and of each finished snapshot, and
# the mount points of $1 and of the folder $2, or why that takes no copy.
# A folder that is partly unreadable still has a size.
kib() { du -skL "$@" 2>/dev/null | awk '{ sum += $1 } END { print sum + 0 }'; }
data=$1 other=$2
set -- /dev/null
for file in "$data"/*; do
  case ${file##*/} in
    refloat.* | lost+found | *.fenced-* | *.failed-* | *.old-* | *.useless-* | *.replaced-* | *.undone-*) ;;
    *) set -- "$@" "$file" ;;
  esac
done
kib "$@"
echo "raft $(kib "$data/raft")"
for snapshot in "$data"/raft/snapshots/*[0-9]; do
  [ ! -f "$snapshot/meta.json" ] || echo "snapshot $(kib "$snapshot")"
done
for folder in "$data" "$other"; do
  df -P "$folder/" 2>/dev/null | sed -n '2s/.*% */mount /p'
done
case $(readlink -f "$other") in "$(readlink -f "$data")"/*) echo "unfit lies in the data folder" ;; esac
[ -d "$other" ] || echo "unfit is not a folder"
[ -w "$other" ] || echo "unfit is not writable"
