# shellcheck shell=sh
# Prints `POSITION SIZE FILE` if a process reads on in a snapshot or a log within 4 seconds, and else nothing.
# Arguments: the process ID, and its data folder.
set +e
process=/proc/$1
folder=$(readlink -f "$2")

reading() {
  for fd in "$process"/fd/*; do
    file=$(readlink "$fd")
    case $file in "${folder:-none}"/*snapshots/* | "${folder:-none}"/*.snap | *.wal) ;; *) continue ;; esac
    # the last digit of its flags is 0 if the file is open only for reading
    position=$(awk '$1 == "pos:" { at = $2 } $1 == "flags:" && $2 ~ /0$/ { print at }' "$process/fdinfo/${fd##*/}")
    [ -z "$position" ] || echo "$position $(stat -Lc %s "$fd") $file"
  done
} 2>/dev/null

first=$(reading)
[ -n "$first" ] || exit 0
for pause in 0.1 0.9 1 1 1; do
  sleep "$pause" 2>/dev/null || sleep 1
  further=$(reading | grep -Fvx -e "$first" | tail -n 1)
  [ -z "$further" ] || break
done
echo "$further"
