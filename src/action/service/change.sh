# shellcheck shell=sh disable=SC2154
# What `service` does on a host, behind manager.sh, `limit`, the seconds that there are, and `give_up`, those for a service that
# keeps ending. Its arguments are the name, the
# manager, the wish, whether it is to be enabled, how many seconds a service may take that does not stay, `begun` where a
# start is over when the main process runs, `kill_after` in milliseconds, and the word for its mask, or `-`.
name=$1 wanted=$3 enabled=$4 patience=$(($5 * factor)) begun=${6-} kill_after=${7-} mask=${8-} said=
manager "$2" "$name"
s=$(state "$name"); before=$s
case $s in absent*) echo "service $name is not known to $m" >&2; exit 3;; esac
can_mask "$mask"
if [ -n "${checks_start-}" ]; then
  why=$(obstacle "$s")
  [ -z "$why" ] || { echo "service $name keeps running, since it would not start again: $why" >&2; exit 5; }
fi
# to be put back when it is undone
[ -z "$refloat_kept" ] || [ -e "$refloat_kept" ] || { echo "$s"; boot_levels "$name"; } >"$refloat_kept"
nap() { sleep "${1:-0.2}" 2>/dev/null || sleep 1; }
uptime() { cut -d. -f1 /proc/uptime; }
look() {
  s=$(state "$name") || s='unknown ? - - -'
  read -r run _ main active sub has_mask <<EOF
$s
EOF
}
# whether the service is WORD, or on its way as far as is wanted
is() {
  case $run in
  "$1") return 0;;
  changing) [ "$begun.$1.$active" = begun.running.activating ] && [ "$main" != - ];;
  *) return 1;;
  esac
}
# whether the manager starts it again by itself, after a pause
pauses() { case $sub in auto-restart*) return 0;; *) return 1;; esac; }
# whether it is worth waiting: a start that is under way has all the time that there is, as its unit has a limit of its own
in_time() {
  t=$(($(uptime) - since))
  [ "$t" -ge "$patience" ] || return 0
  ! pauses && [ "$active.$late" = activating. ] && [ "$t" -lt "$limit" ]
}
# whether a service that was to start has kept ending for `give_up` seconds. runit shows an end only by its pause
keeps_ending() {
  [ "$wanted" = started ] && [ -n "${give_up-}" ] || return 1
  case $ended.$run.$active in 0.changing.down|0.changing.finish|[1-9]*) ;; *) pauses && [ -z "$paused" ] || return 1;; esac
  [ $(($(uptime) - ${first_end:=$(uptime)})) -ge $((give_up * factor)) ] && { pauses || [ "$active" != activating ]; }
}
# held WORD: whether it is so in six looks in a row, with the same pid, or the manager vouches for a stop.
# It ends early when the state is the other one and
# stays so, for a manager that is at it says so. Each start that systemd is asked for uses up its limit of them, so only
# `again` repeats the order. A manager that does not answer once, as while it starts itself again, may answer the next time
held() {
  k=0 idle=0 ended=0 pid='' late=''
  case $said in *timeout*) late=1;; esac
  [ -z "$waits" ] || since=$(uptime)
  while :; do
    look; now=none
    [ "$1.$run" != stopped.stopped ] || ! stays_down || return 0
    if is "$1"; then idle=0; [ "$wanted.$main" = "restarted.$old" ] || now=$main
    else
      case $run in changing) idle=0;; *) idle=$((idle+1));; esac
      case $1.$run in running.stopped|running.changing) again;; esac
      [ "$1" != running ] || watch_end
    fi
    if [ "$now" = "$pid" ]; then k=$((k+1)); else case $pid in ''|-|none) ;; *) ended=$((ended+1));; esac; k=1 pid=$now; fi
    [ "$now" = none ] || [ "$k" -le 5 ] || return 0
    [ "$idle" -le "$most" ] || return 1
    [ "$now" != none ] || { in_time && ! keeps_ending; } || return 1
    nap 0.2
  done
}
# a loss of power must not undo a change of what starts at boot
sync_boot() {
  for d in $(boot_folders); do [ ! -d "$d" ] || sync -- "$d" 2>/dev/null || sync; done
}
# a mask is in the way of all else, so it goes first and comes last. It hides whether the service is enabled
if [ "$mask" = - ] && look && [ -n "$has_mask" ]; then
  set_mask -; sync_boot
  s=$(state "$name")
  [ -z "$refloat_kept" ] || echo "$s $has_mask" >"$refloat_kept"
fi
# a service that must stay down is disabled before it is stopped, one that must stay up is enabled before it is started
case $enabled.$s in
yes.*' yes '*|no.*' no '*) ;;
yes.*) order enable; sync_boot;;
no.*) order disable; sync_boot;;
esac
look; since=$(uptime) old=$main first_end='' paused=''
! pauses || paused=1
case $wanted in
started) word=running; is running || pauses || order start;;
stopped)
  word=stopped
  case $run.$kill_after in stopped.*) ;; *.) order stop;; *) stop_or_kill "$kill_after";; esac;;
restarted) word=running; order restart;;
as-before) word=; order start;; # it was between the two: wished for, and not for long
reloaded)
  word=running
  case $s in running*) ;; *) echo "service $name is not running" >&2; exit 4;; esac
  order reload || { echo "service $name cannot be reloaded${said:+: $said}" >&2; exit 4; };;
-) word=;;
esac
[ "$old" != - ] || old=none # it has no process to be told by
rc=0
[ -z "$word" ] || held "$word" || rc=5
case $rc.$mask in 0.masked*) look; [ "$has_mask" = "$mask" ] || { set_mask "$mask"; sync_boot; };; esac
echo "$before"; state "$name" || :
[ "$rc" = 0 ] || {
  what=$run; [ "$sub" = - ] || what="$active ($sub)"
  why="has not been $wanted for a second within $(($(uptime) - since))s; it is: $what"
  [ "$idle" -le "$most" ] || why="stays $run"
  [ "$word" != running ] || count_ends
  case $word.$ended in
  running.0|stopped.*) ;;
  running.1) why="$why; it ended by itself";;
  *) why="$why; it ended $ended times by itself";;
  esac
  log=
  [ "$word" != running ] || { explain; log=$(log "$name"); }
  [ "$(id -u)" = 0 ] || why="$why; this was tried as $(id -un), without sudo: true"
  echo "service $name $why${log:+; $log may say why}${said:+; $said}" >&2; exit "$rc"
}
