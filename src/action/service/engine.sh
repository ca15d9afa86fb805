# shellcheck shell=sh disable=SC2034,SC2154
# A container of podman or Docker, as the service `podman:NAME` or `docker:NAME`. Its restart policy says whether it is enabled.
manages() { false; }
owns() { case $1 in podman:* | docker:*) ;; *) false;; esac; }
inspect() { "${1%%:*}" container inspect --format "$2" "${1#*:}" 2>&1; }
state() {
  pid=- type=- user=-
  t=$(inspect "$1" '{{.State.Status}} {{.State.Pid}} {{.HostConfig.RestartPolicy.Name}}') || case $t in
  *[Nn]'o such '*) echo "absent ? - - -"; return;;
  *) printf '%s\n' "$t" >&2; return 1;;
  esac
  read -r t pid e <<EOF
$(printf '%s\n' "$t" | tail -n 1)
EOF
  case $t in running) s=running;; exited|stopped|created|configured|dead) s=stopped;; *) s=changing;; esac
  case $e in always|unless-stopped) e=yes;; *) e=no;; esac
  [ "$pid" != 0 ] || pid=-
  echo "$s $e $pid $t -"
}
boot_levels() { inspect "$1" '{{.HostConfig.RestartPolicy.Name}}' | tail -n 1; }
main_pid() { inspect "$1" '{{.State.Pid}}' | tail -n 1; }
order() {
  case $1 in
  enable) case ${levels-} in always) set -- update --restart=always;; *) set -- update --restart=unless-stopped;; esac;;
  disable) set -- update --restart=no;;
  reload) set -- kill --signal=HUP;;
  esac
  # a file, since the monitor of a container may keep the streams open
  out=$(mktemp); code=0
  timeout "$limit" "${name%%:*}" "$@" "${name#*:}" </dev/null >/dev/null 2>"$out" || code=$?
  said=$([ "$code" = 0 ] || tail -n 1 "$out"); rm -f -- "$out"
  case $1.$code in
  kill.*) return "$code";;
  update.0) ;;
  update.*) echo "the restart policy of $name stays as it is: $said" >&2;; # podman changes it since 5.1
  esac
}
waits=1
log() { echo "\`${1%%:*} logs ${1#*:}\`"; }
