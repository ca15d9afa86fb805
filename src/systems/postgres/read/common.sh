# shellcheck shell=sh
# The start of each script in this folder. They print lines of KEY=VALUE, and never a password.
set +e
export LC_ALL=C PGCONNECT_TIMEOUT="${CONNECT_SECONDS:-10}" PGAPPNAME=refloat
tag() { sed "/^\$/d; s|^|$1=|"; }
owner() { group=$(id -g "$PG_OWNER") || exit; HOME=$(getent passwd "$PG_OWNER" | cut -d: -f6); }
as_owner() { setpriv --reuid "$PG_OWNER" --regid "$group" --init-groups "$@"; }
named() { grep -lsxE "$1" /proc/[0-9]*/comm | cut -d/ -f3; }
process() {
  [ -z "$1" ] || { echo "pid=$1" && grep -sE -m 1 '^0::|name=systemd' "/proc/$1/cgroup" | tag cgroup; }
  [ -z "$1" ] || [ "$(readlink "/proc/$1/ns/pid")" = "$(readlink /proc/$$/ns/pid)" ] || echo namespace=other
}
[ -z "$PG_DATA" ] || owner
