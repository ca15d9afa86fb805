# shellcheck shell=sh
# Runs patronictl with the variables of Patroni's unit. Arguments: `list`, `restart`, `reinit` or `failover`, the
# program, the scope, and the member.
verb=$1 ctl=$2 scope=$3 member=$4

# The logins for the API and the store may be only there. They stay in the environment, and so on this host.
pid=$(systemctl show -p MainPID --value -- "${PG_UNIT:?}") || :
eval "$(sed -zn "/^PATRONI_[A-Za-z0-9_]*=/ { s/'/'\\\\''/g; s/=/='/; s/.*/export &';/p }" "/proc/$pid/environ" 2>/dev/null | tr -d '\0')"

failover() { "$ctl" failover "$scope" --candidate "$member" --force "$@" 2>&1; }
citus_group() {
  "$ctl" list --format tsv "$scope" | MEMBER=$member awk -F '\t' '
    NR == 1 { for (n = 1; n <= NF; n++) column[$n] = n }
    NR > 1 && $column["Member"] == ENVIRON["MEMBER"] { print $column["Group"] }'
}

# It also exits with 0 if Patroni refuses.
case $verb in
  list) exec "$ctl" list --format json "$scope" ;;
  restart | reinit) said=$("$ctl" "$verb" "$scope" "$member" --force 2>&1) || : ;;
  failover)
    said=$(failover) || :
    case $said in *'Citus clusters the --group'*) said=$(failover --group "$(citus_group)") || : ;; esac
    ;;
esac
case $said in
  *Success:* | *Successfully* | *'status unknown'*) ;;
  *) printf '%s\n' "$said" | grep -v '^[+|]' >&2; exit 1 ;;
esac

# plain sh: it must run on a host without bash, and judges the output of its pipes itself
