# shellcheck shell=sh
# Prints what the supervisor knows of a service as lines of KEY=VALUE, then an empty line, then the end of its log.
# Arguments: the service, its log (a file, a folder, journal:UNIT or nothing), and the seconds to wait first.
name=$1 log=$2 kind=
export LC_ALL=C
[ "$3" = 0 ] || sleep "$3"

case $name in
  podman:* | docker:*)
    engine=${name%%:*} name=${name#*:}
    "$engine" container inspect --format 'Running={{.State.Running}} NRestarts={{.RestartCount}} ExitCode={{.State.ExitCode}}
Memory={{.HostConfig.Memory}} OOMKilled={{.State.OOMKilled}} StartedAt={{json .State.StartedAt}} FinishedAt={{json .State.FinishedAt}}' "$name" |
      tr -d '"' | tr ' ' '\n' | grep '='
    "$engine" logs --timestamps --tail 1 "$name" 2>&1 | sed -n '$s/^\([0-9][^ ]*\).*/written=\1/p'
    read -r up _ </proc/uptime
    date "+kind=container%nuptime=$up%nnow=%s.%N%nzone=%z%n"
    "$engine" logs --tail 1000 "$name" 2>&1 | tail -c 500000
    exit
    ;;
  kubelet:*) # it keeps no status on the host
    kind=init pod=${name#*:}
    echo status=3
    for f in /var/log/pods/*_"${pod%.*}"-*_*/*/*.log; do
      # shellcheck disable=SC3013  # dash and BusyBox have -nt
      if [ -f "$f" ] && { [ -z "$log" ] || [ "$f" -nt "$log" ]; }; then log=$f; fi
    done
    : "${log:=/var/log/pods/$pod.log}"
    ;;
esac
if [ -z "$kind" ] && [ -d /run/systemd/system ]; then
  t=TimestampMonotonic
  unit=$(systemctl show -p Id,LoadState,ActiveState,SubState,Result,NRestarts,InvocationID,ExecMainCode,ExecMainStatus \
    -p MemoryMax,MemoryLimit,LimitAS,StartLimitBurst,StartLimitIntervalUSec \
    -p "ExecMainStart$t,ExecMainExit$t,ActiveExit$t,InactiveEnter$t" -- "$name")
  case $unit in
    *LoadState=not-found*) ;;
    *)
      kind=systemd
      printf '%s\n' "$unit"
      # systemctl shows no name for the file that takes a unit's output
      [ -n "$log" ] || log=$(systemctl cat -- "$name" 2>/dev/null | sed -n 's|^StandardOutput=[a-z]*:/|/|p' | tail -n 1)
      : "${log:=journal:$name}"
      ;;
  esac
fi
own=$([ -n "$kind" ] || supervised "$name") || :
for d in "${SVDIR:-/etc/service}" /service /var/service /run/runit/service ${own:+"${own%/*}"} /etc/sv; do
  if [ -n "$kind" ] || [ ! -d "$d/$name" ]; then continue; fi
  kind=runit d=$d/$name
  if [ -e "$d/supervise" ]; then
    [ -x "$d/supervise" ] || { echo "$d/supervise: permission denied" >&2; exit 1; }
    if [ -e "$d/supervise/status" ]; then
      bytes=$(od -A n -v -t u1 -N 64 "$d/supervise/status")
      # shellcheck disable=SC2086  # the numbers go on one line
      echo status= $bytes
      echo "supervised=$(stat -c %Y "$d/supervise/lock")"
      stat -c ordered=%Y "$d/supervise/control" 2>/dev/null || :
      sed -n 's|^[^#]*chpst.* -m *\([0-9][0-9]*\) .*|chpst=\1|p' "$d/run" 2>/dev/null || :
    fi
  fi
  [ -n "$log" ] || log=$(sed -n 's|^[^#]*svlogd.* \([^ -][^ ]*\) *$|\1/current|p' "$d/log/run" 2>/dev/null | tail -n 1)
  [ -n "$log" ] || log=$(sed -n 's|^[^#]*exec .*>> *\(/[^ ]*\).*|\1|p' "$d/run" 2>/dev/null | tail -n 1)
  case $log in '' | /* | journal:*) ;; *) log=$d/log/$log ;; esac
done
if [ -z "$kind" ] && [ -x "/etc/init.d/$name" ]; then
  kind=init code=0
  "/etc/init.d/$name" status >/dev/null 2>&1 </dev/null || code=$?
  echo "status=$code"
  [ -n "$log" ] || [ ! -e "/var/log/$name.log" ] || log=/var/log/$name.log
fi
read -r up _ </proc/uptime
printf 'kind=%s\nuptime=%s\nlog=%s\n' "$kind" "$up" "$log"
date '+now=%s.%N%nzone=%z'
[ -n "$kind" ] || exit 0

unread() {
  printf 'unread=%s\n' "$1"
  exit 0
}
case $log in
  '') unread "the log of $name is not known; name it with \`log\`" ;;
  journal:*)
    echo
    set -- --no-pager -a -o json -n 1500 -u "${log#journal:}"
    # systemd before 236 prints all fields, which are most of the bytes
    { journalctl --output-fields=MESSAGE,_PID,_SYSTEMD_INVOCATION_ID,COREDUMP_UNIT "$@" 2>&1 || journalctl "$@" 2>&1; } |
      grep -v 'option.*output-fields' | tail -c 4000000
    exit 0
    ;;
esac
d=$log
while [ ! -e "$d" ] && [ ! -L "$d" ]; do d=$(dirname -- "$d"); done
[ -e "$d" ] || unread "$d is a link to nothing"
[ ! -d "$d" ] || [ -x "$d" ] || unread "$d: permission denied"
[ "$d" = "$log" ] || exit 0

# The newest file of a folder counts. svlogd sets `current` aside when it is full, and after a power cut.
set -- "$log"
if [ -d "$log" ]; then
  [ -r "$log" ] || unread "$log: permission denied"
  set --
  for f in "$log"/*; do
    # shellcheck disable=SC3013  # dash and BusyBox have -nt
    if [ -f "$f" ] && [ -s "$f" ] && { [ $# = 0 ] || [ "$f" -nt "$1" ]; }; then set -- "$f"; fi
  done
elif [ "${log##*/}" = current ]; then
  for f in "${log%/*}"/@*.[su]; do [ ! -f "$f" ] || set -- "$f" "$log"; done
fi
for f; do
  [ -f "$f" ] || unread "$f is not a regular file"
  [ -r "$f" ] || unread "$f: permission denied"
  [ ! -s "$f" ] || stat -L -c 'written=%y' -- "$f"
done
echo
for f; do tail -c 500000 -- "$f"; done
