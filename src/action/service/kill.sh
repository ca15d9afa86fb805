# shellcheck shell=sh disable=SC2154
# `kill_after`: stops a service, and kills what is left of it. In front of change.sh, which calls `stop_or_kill`.
millis() { read -r up _ </proc/uptime; echo $((${up%.*} * 1000 + 1${up#*.}0 - 1000)); }
# born PID: prints when a process started, unless it has ended. That tells it from a later one with the same pid
born() {
  stat=$(cat "/proc/$1/stat" 2>/dev/null) || return 0
  # shellcheck disable=SC2086 # a letter and numbers
  set -- ${stat##*) }
  [ "${1:-Z}" = Z ] || echo "${20}"
}
# detached PID PARENT: whether it is its parent's program in a session of its own. Such a helper keeps work alive
detached() {
  # shellcheck disable=SC3013
  [ "/proc/$1/exe" -ef "/proc/$2/exe" ] && grep -qs "^NSsid:.*[[:space:]]$1\$" "/proc/$1/status"
}
# family PID: prints PID.BORN of a process and of all below it, except for those that are detached
family() {
  case $1 in ''|1|*[!0-9]*) return 0;; esac
  echo "$1.$(born "$1")"
  children=$(grep -ls "^PPid:[[:space:]]*$1\$" /proc/[0-9]*/status) || :
  for child in $children; do child=${child#/proc/}; detached "${child%/status}" "$1" || family "${child%/status}"; done
}
# prints the pids of those in `noted` that still run
remaining() {
  for one in $noted; do
    [ -z "${one#*.}" ] || [ "$(born "${one%.*}")" != "${one#*.}" ] || echo "${one%.*}"
  done
}
kill_remaining() {
  for one in $(for top in $(remaining); do family "$top"; done); do kill -KILL "${one%.*}" 2>/dev/null || :; done
}
# stop_or_kill MILLISECONDS
stop_or_kill() {
  # noted first: a child that outlives the main process cannot be found afterwards
  noted=$(family "$(main_pid "$name" 2>/dev/null)")
  due=$(($(millis) + $1))
  begin_stop >/dev/null 2>&1 &
  stopping=$!
  while look; [ "$run" != stopped ] || [ -n "$(remaining)" ]; do
    if [ "$(millis)" -ge "$due" ]; then
      ! kill_service || echo "service $name did not stop within \`kill_after\`; sending SIGKILL" >&2
      nap 0.03 # an order that finds it still there may poll slowly
      break
    fi
    if [ "$((due - $(millis)))" -lt 200 ]; then nap 0.05; else nap; fi
  done
  wait "$stopping" || :
  # a manager may have given up before the kill; and this order sets `said`
  order stop
  clear_failure
  due=$(($(millis) + 5000))
  while [ -n "$(remaining)" ]; do
    [ "$(millis)" -lt "$due" ] || { echo "processes of service $name survive SIGKILL: $(remaining | tr '\n' ' ')" >&2; exit 5; }
    nap
  done
}
