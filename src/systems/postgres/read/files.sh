# shellcheck shell=sh
# Prints the settings, the files, the process and pg_control of one cluster.
bin=${PG_BIN:-$(dirname "$(sed -n '1s/ ".*//p' "$PG_HOME/postmaster.opts" | grep '^/' || command -v postgres)")}
ask() { as_owner "$bin/postgres" -C "$1" -D "$PG_HOME" -c config_file="$PG_CONF" ${FORCED:+-p "$FORCED"}; }
for it in postgres pg_ctl psql pg_isready pg_controldata pg_waldump; do [ -x "$bin/$it" ] || echo "needs=$it"; done
for it in pg_basebackup pg_rewind; do [ -x "$bin/$it" ] || echo "lacks=$it"; done
command -v setpriv >/dev/null || { echo "it lacks setpriv: install util-linux" >&2 && exit 1; }
exec 3>&2 2>/dev/null # an error quotes its line of the settings, which may have a password
data=$("$bin/postgres" -C data_directory -D "$PG_HOME" -c config_file="$PG_CONF") ||
  data=$([ -z "$PG_START_CONF" ] || pg_conftool -s "$PG_CONF" show data_directory)
[ "${PG_OWNER:-root}" != root ] || PG_OWNER=$(stat -Lc %U "${data:-$PG_HOME}")
case $PG_OWNER in '' | root | UNKNOWN) PG_OWNER=postgres ;; esac
owner 2>&3
sound=$(ask data_directory) || echo "unsound=$(ask port 2>&1 |
  grep -oE '(in file|configuration file) "[^"]*"( line [0-9]+|: [A-Za-z/ ]+$)?' | head -n 1)"
data=$(readlink -m "${sound:-${data:-$PG_HOME}}")
printf '%s\n' "bin=$bin" "user=$PG_OWNER" "data=$data" "now=$(date +%s)"
# Each question starts the program. A setting that is off or empty by default needs none, unless a file may have it.
keys=$(grep -ah . "$PG_CONF" "${PG_CONF%/*}"/conf.d/*.conf "$data/postgresql.auto.conf" | awk '
  /^include_dir = .conf\.d.([ \t]|$)/ && !usual++ { next }
  match($1, /^[A-Za-z_.]+/) { printf " %s ", tolower(substr($1, 1, RLENGTH)) }')
may_have() { case $keys in '' | *" include"* | *" $1 "*) ;; *) false ;; esac; }
for name in $SETTINGS; do
  case $name in
    port | unix_socket_directories | listen_addresses | max_*) ;;
    ssl_cert_file) may_have ssl ;;
    log_directory) may_have logging_collector ;;
    *) may_have "$name" ;;
  esac || continue
  printf '%s=' "$name" && ask "$name" || echo
done
! may_have restore_command || [ -z "$(ask restore_command)" ] || echo restore_command=set
for it in /base /global /standby.signal /recovery.signal /backup_label .rewinding /patroni.dynamic.json \
  /postgresql-auto-failover.conf; do [ ! -e "$data$it" ] || echo "has=${it#/}"; done
[ ! -x "$PG_BIN/repmgr" ] || echo has=repmgr
! grep -qsE '"pause": *true' "$data/patroni.dynamic.json" || echo patroni=paused
[ ! -e "$data/patroni.dynamic.json" ] || stat -Lc written=%Y "$PG_CONF"
hba=${PG_CONF%/*}/pg_hba.conf && { [ -e "$hba" ] || hba=$(ask hba_file); }
awk '$1 ~ /^host/ && $2 ~ /(^|,)replication(,|$)/ && $5 != "reject" && $6 != "reject" {
  print "hba=" $4 ($5 ~ /^[0-9.]+$|:/ ? "/" $5 : "") }' "${hba:-/dev/null}"
[ ! -e "$PG_CONF" ] || echo has=settings
find "$data/pg_replslot" -mindepth 1 -maxdepth 1 -printf 'slot=%f\n' | sort
find "$data/pg_wal/archive_status" -name '*.ready' -printf 'ready=%f\n' | sort | head -n 3
for it in "$data".unarchived-*; do [ ! -d "$it" ] || echo "kept_wal=$it"; done
# postmaster.pid may be stale, or gone with the data
inside=$(find /proc/[0-9]*/cwd -maxdepth 0 -lname "$data" | cut -d/ -f3)
process "$(echo "$inside" | grep -Fxm1 "$(named 'postgres|postmaster')")"
echo "$inside" | sed 's|.*|/proc/&/cmdline|' | xargs grep -lazE '^postgres: (.*: )?startup( |$)' |
  cut -d/ -f3 | tag startup
sed -n '3s/^/started=/p; 4s/^/open_port=/p; 5s/^/open_socket=/p; 8s/^\([a-z]*\).*/status=\1/p' "$data/postmaster.pid"
systemctl show -p ActiveState -- "$PG_UNIT"
{ as_owner "$bin/pg_controldata" "$data" 2>&1 || echo "error: pg_controldata ended with the code $?"; } |
  sed -E '/nonce/d; s/.*(warning|error):/control_error: &/I; s/: */=/'
grep -xE '[0-9]+' "$data/PG_VERSION" | tag made_by
"$bin/pg_controldata" -V | sed -E 's/[^)]*\) ([0-9]+).*/version=\1/'
