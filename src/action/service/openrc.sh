# shellcheck shell=sh disable=SC2034,SC2154
manages() { [ -e /run/openrc/softlevel ]; }
boot_levels() { for l in /etc/runlevels/*/"$1"; do [ ! -e "$l" ] || { l=${l%/*}; echo "${l##*/}"; }; done; }
boot_folders() { echo /etc/runlevels/*; }
is_gone() { case $(kill -0 "$1" 2>&1) in *'o such process'*) return 0;; *) return 1;; esac; }
main_pid() {
  o=/run/openrc/options/$1
  pid=$(cat "$o/child_pid" || cat "$(cat "$o/pidfile")") || pid=
  echo "${pid%%[!0-9]*}"
}
# OpenRC remembers what it has started, and may not notice that the process has ended since
state() {
  pid=- type=- user=-
  rc-service -e "$1" || { echo "absent ? - - -"; return; }
  if [ -n "$(boot_levels "$1")" ]; then e=yes; else e=no; fi
  code=0; t=$(rc-service -C "$1" status 2>&1) || code=$?
  case $code in
  0) s=running t=started;;
  1|2|3) s=stopped t=stopped;;
  4) s=changing t=stopping;;
  8) s=changing t=starting;;
  16) s=changing t=inactive;;
  32|64) s=stopped t=crashed;;
  *) printf '%s\n' "$t" >&2; return 1;;
  esac
  if [ $s = running ]; then
    pid=$(main_pid "$1" 2>/dev/null); pid=${pid:--}
    if is_gone "$pid"; then
      # supervise-daemon starts it again
      if [ -e "/run/openrc/options/$1/child_pid" ]; then s=changing pid=-; else s=stopped t=crashed pid=-; fi
    fi
  fi
  echo "$s $e $pid $t -"
}
order() {
  case $1 in
  enable) for l in ${levels:-default}; do rc-update add "$name" "$l" >/dev/null; done; return;;
  disable) for l in $(boot_levels "$name"); do rc-update del "$name" "$l" >/dev/null; done; return;;
  start|restart) [ "$active" != crashed ] || rc-service -C "$name" zap >/dev/null 2>&1 || :;;
  esac
  # a file, since a daemon may keep its standard error open
  out=$(mktemp); code=0
  timeout "$limit" rc-service -C "$name" "$1" </dev/null >/dev/null 2>"$out" || code=$?
  said=$(sed -n 's/^ *\* *//; /^$/d; /^WARNING:/d; p; q' "$out"); rm -f -- "$out"
  [ "$1" != reload ] || return "$code" # its state does not tell
}
log() { [ ! -e /var/log/messages ] || echo /var/log/messages; }
