# shellcheck shell=sh
# Prints `true` if a thread of a process waits for its disk for 5 seconds, and else `false`. Such a thread cannot be
# interrupted, or stays in one call on a file of the folder. Arguments: the process ID, and the folder.
set +e
process=/proc/$1
folder=$(readlink -f "$2")

# The number of its switches tells a long call from many equal ones. A halted process (T) waits for no disk.
waiting() {
  cat "$process"/task/*/status |
    awk '/^State:/ { state = $2 } /^Pid:/ { id = $2 } /^voluntary_ctxt/ && state ~ /[Dt]/ { print id, $2 }'
  for thread in "$process"/task/*; do
    read -r _ file _ <"$thread/syscall" || continue
    case $file in 0x? | 0x?? | 0x??? | 0x????) ;; *) continue ;; esac
    case $(readlink "$process/fd/$((file))") in "${folder:-none}"/*) ;; *) continue ;; esac
    awk '$1 == "State:" && $2 == "T" { exit } /^voluntary_ctxt/ { print FILENAME, $2 }' "$thread/status"
  done
} 2>/dev/null

same=$(waiting)
for pause in 0.1 0.9 2 2; do
  [ -n "$same" ] || break
  sleep "$pause" 2>/dev/null || sleep 1
  same=$(waiting | grep -Fx -e "$same")
done
if [ -n "$same" ]; then echo true; else echo false; fi
