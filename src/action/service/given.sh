# shellcheck shell=sh disable=SC2034,SC2154
# A service whose commands the inventory gives. Each is in a variable such as `to_start`.
owns() { true; }
# is_server PID SERVICE: prints the pid, unless it is of another program, such as the supervisor. A stop may kill it
is_server() {
  program=$(cat "/proc/$1/comm")
  case "$2 $to_runs" in *"$program"*) echo "$1"; return;; esac
  echo "the command \"pid\" of the inventory prints $1, a process of $program, which \"runs\" does not name" >&2; return 1
}
main_pid() {
  # a missing pidfile is an answer, and a missing program is none
  found=$(sh -c "$to_pid" </dev/null) || [ $? -lt 126 ] || {
    echo 'the command "pid" of the inventory cannot be run' >&2; return 1
  }
  case $found in
  '' | 0) ;;
  *[!0-9]*) printf 'the command "pid" of the inventory prints no number: %s\n' "$found" >&2; return 1;;
  *) [ ! -d "/proc/$found" ] || is_server "$found" "$1";; # a pidfile outlives its process
  esac
}
state() {
  type=- user=-
  pid=$(main_pid "$1") || return 1
  if sh -c "$to_enabled" </dev/null >/dev/null 2>&1; then e=yes; else e=no; fi
  if [ -n "$pid" ]; then echo "running $e $pid - -"; else pid=-; echo "stopped $e - - -"; fi
}
order() {
  case $1 in
  restart) order stop; held stopped || :; order start; return;;
  reload) kill -HUP "$(main_pid "$name")"; return;;
  start) command=$to_start;;
  stop) command=$to_stop;;
  enable) command=$to_enable;;
  disable) command=$to_disable;;
  esac
  # a file, since a daemon may keep its output open
  out=$(mktemp); code=0
  timeout --foreground "$limit" sh -c "$command" </dev/null >"$out" 2>&1 || code=$?
  said=$(sed '/^$/d; q' "$out"); rm -f -- "$out"
  case $1.$code in
  *able.0) sync;;
  *.0) ;;
  stop.*) said="the command \"stop\" of the inventory has failed${said:+: $said}";;
  *) echo "the command \"$1\" of the inventory has failed for the service $name${said:+: $said}" >&2; exit 5;;
  esac
}
most=150 # a stop may return long before the process ends
