# shellcheck shell=sh disable=SC2034,SC2154,SC2317
# Finds the service manager of this machine. Each has a file beside this one, which is a function here, and `managers` has
# their names. Such a file defines:
#   manages       whether it manages the services of this machine
#   state NAME    prints `running|stopped|changing|absent`, whether it starts at boot as `yes|no|?`, the pid or `-`, and the
#                 manager's own words for its state and substate, or `-`; then the word for its mask, if it has one.
#                 It leaves `pid`, and `type` and `user` where the
#                 manager knows them
#   order WORD    start, stop, restart, reload, enable or disable the service `name`. What is so already is no error. `said`
#                 is what the manager answered, `limit` how many seconds there are
# and what differs from this:
common() {
  most=10       # after so many looks without a change, the manager leaves the service as it is
  waits=        # whether an order waits for the service by itself, which does not count as time
  again() { :; }       # gives the order to start once more, where it may be lost
  stays_down() { false; } # whether it vouches that nothing starts the service again, which it has just called stopped
  begin_stop() { order stop; } # gives the order to stop, if possible without waiting
  watch_end() { :; }   # sets `late` when the manager ended a service that was not ready in time
  count_ends() { :; }  # raises `ended`, where the manager has seen a service end between two looks
  explain() { :; }     # adds to `why`, where a service does not run
  log() { :; }         # prints where the log of a service is
  boot_levels() { :; } # prints what `order enable` needs in `levels`, to enable a service as it was
  boot_folders() { :; } # prints the folders that say whether the service `name` starts at boot
  main_pid() { :; }    # prints the main process of a service, also while it stops, unless the manager tracks all processes
  kill_service() { kill_remaining; } # kills the service `name`; fails instead if the manager would start it again
  masks=        # whether it can mask a service; then it defines `set_mask WORD`, with `masked`, a word of `state`, or `-`
  clear_failure() { :; }             # makes the manager forget that the service `name` was killed
}
# is_usual SERVICE: whether it lies where the manager of this machine keeps its services
is_usual() {
  [ -d /run/systemd/system ] || { [ -d "/etc/service/$1" ] || [ -e "/etc/init.d/$1" ]; return; }
  for d in /etc /run /usr/local/lib /usr/lib /lib; do [ ! -e "$d/systemd/system/${1%.service}.service" ] || return 0; done
  return 1
}
# manager NAME SERVICE: the one of `supervisors` that `owns` the service, or else any runit that has an unusual one, or
# else the one that the inventory names, or else the first that manages this machine
manager() {
  for m in $supervisors; do common; "$m"; ! owns "$2" || { m=${2%%:*}; return 0; }; done
  if ! is_usual "$2" && own=$(supervised "$2"); then
    # a product suite keeps its `sv` beside its runsvdir
    own=$(readlink "/proc/${own##*:}/exe") && PATH=$PATH:${own%/*}
    set -- runit
  fi
  for m in $managers; do
    common; "$m"
    if [ -n "${1:-}" ]; then [ "$1" != "$m" ] || return 0
    elif manages; then return 0
    fi
  done
  echo "found no service manager ($managers); set connect.service_manager in the inventory" >&2; exit 1
}
# can_mask WORD: ends if a mask is wanted that the manager does not have
can_mask() {
  [ "$1.$masks" != masked. ] || { echo "$m cannot mask a service; write state: stopped and enabled: false" >&2; exit 6; }
}
# what else is known of the service whose state was just read: its type, its user, and the command line of its main process
facts() {
  if [ "$pid" != - ]; then
    while read -r k _ v _; do
      [ "$k" != Uid: ] || { user=$(getent passwd "$v") && user=${user%%:*} || user=$v; }
    done <"/proc/$pid/status" || :
  fi 2>/dev/null
  echo "$type $user"
  [ "$pid" = - ] || cat "/proc/$pid/cmdline" 2>/dev/null || :
}
