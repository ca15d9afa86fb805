# shellcheck shell=sh
# Prints `unbound=ADDRESS` for each of these names that is an address of this host, and on which nothing listens at the
# server's port. Without iproute2 it prints nothing.
listening=$(ss -ltnH "sport = :$PG_PORT" | awk '{ sub(/:[0-9]*$/, "", $4); gsub(/[][]/, "", $4); print $4 }' | grep .) || exit 0
! printf '%s\n' "$listening" | grep -qxE '\*|0\.0\.0\.0|::' || exit 0
own=$(ip -o address | awk '{ sub(/\/.*/, "", $4); print $4 }')
for name; do timeout "${LOOKUP_SECONDS:-5}" getent ahosts "$name" | cut -d' ' -f1; done | sort -u |
  grep -Fx -e "$own" | grep -Fvx -e "$listening" | tag unbound
