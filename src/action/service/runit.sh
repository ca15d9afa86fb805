# shellcheck shell=sh disable=SC2034,SC2154
manages() { command -v sv >/dev/null 2>&1; }
folder() {
  for d in "${SVDIR:-/etc/service}" /service /var/service; do
    if [ -d "$d/$1" ]; then echo "$d/$1"; return 0; fi
  done
  d=$(supervised "$1") && echo "${d%:*}"
}
# `sv status` prints `run: NAME: (pid N) Ns` or `down: NAME: Ns, want up`; a file `down` in the service's folder means "not at
# boot". In the pause before a restart it says `down: …, want up` or `run` of a process that is a second old: whoever asks
# until the answer has held tells both apart
state() {
  pid=- type=- user=-
  d=$(folder "$1") || { echo "absent ? - - -"; return; }
  if [ -e "$d/down" ]; then e=no; else e=yes; fi
  t=$(sv status "$d" 2>&1) || :
  case $t in
  *'ccess denied'*|*'ermission denied'*) echo "$(id -un) cannot read its state; add sudo: true" >&2; return 1;;
  *'unable to open supervise'*|*'runsv not running'*) s=stopped t=-;;
  run:*'want down'*) s=changing;;
  run:*) s=running; pid=${t#*(pid }; pid=${pid%%)*};;
  down:*'want up'*) s=changing;;
  down:*) s=stopped;;
  finish:*) s=changing;;
  *) printf '%s\n' "$t" >&2; return 1;;
  esac
  echo "$s $e $pid ${t%%:*} -"
}
order() {
  at=$(folder "$name")
  case $1 in
  start) sv -w 7 start "$at" >/dev/null || :;;
  stop|restart) sv -w 30 "$1" "$at" >/dev/null || :;;
  reload) said=$(sv hup "$at" 2>&1);;
  enable) rm -f -- "$at/down";;
  disable) : >"$at/down";;
  esac
}
begin_stop() { sv down "$(folder "$name")"; }
# runsv has answered, and does not want it up. Where none runs, the next one may start it
stays_down() { [ "$active" = down ]; }
boot_folders() { folder "$name"; }
main_pid() { cat "$(folder "$1")/supervise/pid"; }
# `sv kill` needs no right to signal the process, but reaches none of its children
kill_service() {
  sv down "$(folder "$name")" >/dev/null 2>&1 || return 1
  kill_remaining
  sv kill "$(folder "$name")" >/dev/null 2>&1 || :
}
# it looks only every five seconds whether there is a new service, and loses a start that comes in the pause after an exit
most=50 waits=1
again() { order start 2>/dev/null; }
