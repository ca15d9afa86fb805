# shellcheck shell=sh
# Prints the traits of a server, one on each line:
#   NAME=VALUE        a limit of its process, a property of its unit, or a switch or amount in a .conf file
#   paused            its process is stopped by a signal or a debugger
#   open COUNT        the files that its process has open
#   changed AGE FILE  a file that has changed within a day or since its start, and after its data was made
# Arguments: its process ID or 0, the age of that process or 0, its service, its data folder, and its files and folders.
set +e
export LC_ALL=C
pid=$1 age=$2 service=$3 data=$4
shift 4
exec 2>/dev/null

if [ -r "/proc/$pid/limits" ]; then
  sed -nE 's/^Max (open files|file size|address space|locked memory) +([0-9a-z]+) .*/the limit of \1=\2/p' "/proc/$pid/limits"
  ! grep -q '^State:[[:space:]]*[Tt]' "/proc/$pid/status" || echo paused
  echo "open $(find "/proc/$pid/fd" -mindepth 1 -maxdepth 1 | wc -l)"
fi
if [ -d /run/systemd/system ]; then
  unit=$(systemctl show -p Type,User,LimitNOFILE,MemoryMax,CPUQuotaPerSecUSec,TimeoutStartUSec,WatchdogUSec \
    -p FragmentPath,DropInPaths -- "$service")
  printf '%s\n' "$unit" | sed -n '/^FragmentPath=/d; s/^[A-Za-z]*=/the unit'\''s &/p'
  # shellcheck disable=SC2046  # one word for each file
  set -- "$@" $(printf '%s\n' "$unit" | sed -n 's/^FragmentPath=//p; s/^DropInPaths=//p')
fi
[ $# -gt 0 ] || exit 0

find -L "$@" -maxdepth 2 -type f -name '*.conf' -exec cat {} + |
  sed -nE "s/^ *([a-z_]+) *= *'?(on|off|-?[0-9]+[A-Za-z]{0,3})'? *(#.*)?\$/\1=\2/p
    s/^ *(shared_preload_libraries) *= *'([a-z_0-9, ]*)'.*/\1=\2/p" | head -n 300

now=$(date +%s)
made=$(find -H "$data" -maxdepth 2 -type f -exec stat -c %Y {} + | sort -n | head -n 1)
find -L "$@" -maxdepth 2 -type f -exec stat -L -c '%Z %n' {} + | sort -rn |
  awk -v now="$now" -v made="${made:-0}" -v age="$age" '
    $1 > made + 2 && (now - $1 < 86400 || now - $1 < age) && NR <= 20 { $1 = now - $1; print "changed " $0 }'
