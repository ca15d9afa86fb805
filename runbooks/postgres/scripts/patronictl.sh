# shellcheck shell=sh
# Has Patroni restart or promote a member. Arguments: `restart` or `failover`, the program, the scope, and the member.
verb=$1 ctl=$2 scope=$3 member=$4

# The login of the API may be only in the environment of Patroni.
pid=$(systemctl show -p MainPID --value -- "${PG_UNIT:?}") || :
eval "$(sed -zn "/^PATRONI_[A-Za-z0-9_]*=/ { s/'/'\\\\''/g; s/=/='/; s/.*/export &';/p }" "/proc/$pid/environ" 2>/dev/null | tr -d '\0')"

# It also exits with 0 if Patroni refuses.
case $verb in
  restart) said=$("$ctl" restart "$scope" "$member" --force 2>&1) || : ;;
  failover) said=$("$ctl" failover "$scope" --candidate "$member" --force 2>&1) || : ;;
esac
case $said in
  *Success:* | *Successfully* | *'status unknown'*) ;;
  *) printf '%s\n' "$said" | grep -v '^[+|]' >&2; exit 1 ;;
esac
