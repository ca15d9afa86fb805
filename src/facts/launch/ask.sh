# shellcheck shell=sh
# Answers questions of three arguments each: a kind and two texts. The first line is a mark that no file holds.
# Each answer and each of its parts begins with that mark and a name. A part `NAME!` says that NAME was not read.
set +e
export LC_ALL=C
exec 2>/dev/null
read -r mark </proc/sys/kernel/random/uuid || mark=refloat-$$
echo "$mark"
part() { printf '%s%s\n' "$mark" "$1"; }
say() { part "$1" && printf %s "$2"; }
output() {
  part "$1"
  (shift && "$@") || part "$1!"
}
# A file that is missing gives no part. One behind a closed folder is not missing.
file() {
  if [ -f "$2" ]; then output "$1" head -c 1048577 "$2" && return; fi
  [ ! -e "$2" ] || part other
  above=$2
  while [ -n "$above" ] && [ ! -e "$above" ]; do above=${above%/*}; done
  [ ! -d "${above:-/}" ] || [ -x "${above:-/}" ] || part "$1!"
}
place() {
  output cgroup cat "$1/cgroup"
  output mnt readlink "$1/ns/mnt"
  output pidns readlink "$1/ns/pid"
  output root stat -L -c %d:%i "$1/root/"
}

# Only engines that were used here: podman would create its folders. Its package alone makes storage/tmp at each boot.
engines() {
  if [ -e /var/lib/containers/storage ] && command -v podman >/dev/null; then
    [ "$(ls /var/lib/containers/storage)" = tmp ] && [ ! -e /etc/containers/storage.conf ] || echo podman
  fi
  [ ! -S /var/run/docker.sock ] || ! command -v docker >/dev/null || echo docker
}

inspect() {
  ids=$(timeout 20 "$1" ps -aq) || return
  # shellcheck disable=SC2086 # one word each
  [ -z "$ids" ] || timeout 20 "$1" container inspect $ids
}

containers() {
  for engine in $(engines); do output "$engine" inspect "$engine"; done
  [ ! -d /etc/kubernetes/manifests ] || [ -r /etc/kubernetes/manifests ] || part 'the kubelet!'
  for at in /etc/kubernetes/manifests/* /etc/kubernetes/stopped-by-refloat/*; do [ ! -f "$at" ] || file "$at" "$at"; done
}

host() {
  output hostname uname -n
  output uptime cat /proc/uptime
  place /proc/$$
  if [ -n "$(engines)" ] || [ -d /etc/kubernetes/manifests ]; then part engines; fi
  part stat && printf '%s\n' /proc/[0-9]*/stat | xargs cat
  part exe && printf '%s\n' /proc/[0-9]*/exe | QUOTING_STYLE=literal xargs ls -ln
}

process() {
  at=/proc/$1
  output user stat -c '%u %U' "$at"
  output environ cat "$at/environ"
  output cwd readlink "$at/cwd"
  output chroot readlink "$at/root"
  place "$at"
  if exe=$(readlink "$at/exe") && [ -x "${exe% (deleted)}" ]; then say program "${exe% (deleted)}"; fi
  for fd in 1 2; do [ ! -f "$at/fd/$fd" ] || output "fd$fd" readlink "$at/fd/$fd"; done
  output cmdline cat "$at/cmdline" # last, since it is empty once the process has ended
}

service() {
  if [ -d /run/systemd/system ]; then
    output unit systemctl show -p Id,LoadState,UnitFileState,MainPID,Type,User,WorkingDirectory,KillSignal \
      -p Environment,EnvironmentFiles,ExecStart,ExecStop,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths -- "$1.service"
    output text systemctl cat -- "$1.service"
  fi
  for at in /etc/service /var/service /service /run/runit/service /run/service /etc/services.d any /etc/sv; do
    if [ "$at" = any ]; then
      at=$(supervised "$1") || continue
      at=${at%/*}
    fi
    [ -d "$at/$1" ] || continue
    say folder "$at/$1"
    file run "$at/$1/run"
    file logger "$at/$1/log/run"
    file pid "$at/$1/supervise/pid"
    output user stat -c '%u %U' "$at/$1/supervise/pid" # runsv writes this file anew with each change
    [ ! -e "$at/$1/down" ] || part down
    break
  done
  [ "$(head -c 2 "/etc/init.d/$1")" != '#!' ] || file init "/etc/init.d/$1"
  [ ! -f "/etc/init.d/$1" ] || [ -r "/etc/init.d/$1" ] || part 'init!'
  [ ! -e "/run/openrc/started/$1" ] || part started
  for at in /etc/runlevels/*/"$1" /etc/rc[2-5].d/S??"$1"; do [ ! -e "$at" ] || part boots; done
}

# The lines of all services that hold a text.
mentions() {
  part lines
  for at in /etc/systemd/system/*.service /etc/systemd/system/*.service.d/*.conf /etc/systemd/system/*.wants/*@*.service \
    /run/systemd/system/*.service /usr/local/lib/systemd/system/*.service /usr/lib/systemd/system/*.service \
    /lib/systemd/system/*.service /etc/service/*/run /var/service/*/run /service/*/run /run/service/*/run /etc/sv/*/run \
    /etc/init.d/*; do
    [ ! -f "$at" ] || printf '%s\0' "$at"
  done | xargs -0 grep -HF -e "$1" /dev/null
  runsvdirs | while IFS= read -r tree; do grep -HF -e "$1" "${tree%:*}"/*/run; done
}

# A program by its path, or by its name and some folders to search first.
program() {
  at=$(PATH=${2:+$2:}$PATH command -v -- "$1") && [ -f "$at" ] && [ -x "$at" ] || return
  say path "$at"
  output real readlink -f "$at"
  [ "$(head -c 2 "$at" | tr -d '\0')" != '#!' ] || file script "$at"
}

variables() {
  if [ ! -r "$1" ] || [ ! -x "$1" ]; then part 'folder!'; fi
  for at in "$1"/*; do file "=${at##*/}" "$at"; done
}

# Follows the links of a path below a root, where the kernel would take absolute ones from the root of this shell.
inside() {
  [ -d "$2/" ] || { part 'real!' && return; }
  real='' rest=${1#/}/ links=0
  while [ -n "$rest" ]; do
    name=${rest%%/*}
    case $name in
      '' | .) ;;
      ..) real=${real%/*} ;;
      *)
        if [ -L "$2$real/$name" ]; then
          if [ $((links += 1)) -gt 40 ] || ! to=$(readlink "$2$real/$name"); then part 'real!' && return; fi
          case $to in /*) real= ;; esac
          rest=/$to/${rest#*/}
        elif [ -e "$2$real/$name" ]; then real=$real/$name
        else break
        fi
        ;;
    esac
    rest=${rest#*/}
  done
  say real "$real"
  say rest "$rest"
  output theirs stat -c %d:%i "$2${real:-/}"
  output ours stat -L -c %d:%i "${real:-/}"
}

while [ $# -ge 3 ]; do
  part ''
  case $1 in
    host) host ;;
    process) process "$2" ;;
    service) service "$2" ;;
    containers) containers ;;
    mentions) mentions "$2" ;;
    program) program "$2" "$3" ;;
    variables) variables "$2" ;;
    inside) inside "$2" "$3" ;;
    file) file text "$2" ;;
  esac
  shift 3
done
part ''
