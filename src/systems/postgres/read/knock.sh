# shellcheck shell=sh
# Prints the best exit code of pg_isready, whose arguments begin with `-h HOST,...`. It tries these hosts at once, and
# those in AWAY only briefly.
hosts=$2 && shift 2
for host in $(echo "$hosts" | tr , ' '); do
  case " ${AWAY-} " in *" $host "*) seconds=0.5 ;; *) seconds=60 ;; esac
  { as_owner timeout "$seconds" "$PG_BIN/pg_isready" -q -t 3 -d replication=true -h "$host" "$@"; echo "exit=$?"; } &
done 2>/dev/null | grep -m 1 -x 'exit=[01]' || echo exit=2
