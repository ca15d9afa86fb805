# shellcheck shell=sh
# Prints the names of this host, Debian's clusters on it, and the programs that may be in charge of PostgreSQL.
{ hostname -I | tr ' ' '\n'; hostname; timeout "${LOOKUP_SECONDS:-5}" hostname -f; } 2>/dev/null | tag address
OWN=$(uname -n) awk 'function stem(name) { sub(/\..*/, "", name); gsub(/[0-9]+/, "#", name); return name }
  { sub(/#.*/, ""); for (n = NF; n > 1; n--) if (stem($n) == stem(ENVIRON["OWN"])) { print "sibling=" $n, $1; next } }
' /etc/hosts 2>/dev/null
[ ! -d /etc/postgresql ] || echo debian=yes
for folder in /etc/postgresql/*/*; do
  id=${folder#/etc/postgresql/} && program=/usr/lib/postgresql/${id%/*}/bin/postgres
  if [ -e "$folder/postgresql.conf" ] && [ -x "$program" ]; then echo "cluster=$id"; else continue; fi
  [ -z "$PG_PORT" ] || "$program" -C port -D "$folder" | tag "$id port"
  grep -s '^host[^#]*replication' "$folder/pg_hba.conf" | grep -qvE '127\.0\.0\.1|::1/' && echo "replicated=$id"
  grep -sv '^#' "$folder/start.conf" | tag "$id start"
done
grep -hsxE 'repmgrd|pg_autoctl' /proc/[0-9]*/comm | tag program
grep -qsE '^REPMGRD_ENABLED=.?yes' /etc/default/repmgrd && echo program=repmgrd
process "$(named 'postgres|postmaster' | head -n 1)"
ctl_beside() { [ ! -x "${1%/*}/patronictl" ] || echo "patronictl=${1%/*}/patronictl"; }
for pid in $(named 'patroni|python[0-9.]*'); do
  program=$(grep -szEm 1 '^([^ ]*/)?patroni(\.py)?$' "/proc/$pid/cmdline" | tr -d '\0')
  [ -n "$program" ] || continue
  printf '%s\n' program=patroni "now=$(date +%s)"
  ctl_beside "$program"
  (cd "/proc/$pid/cwd" && readlink -m -- "$(tr '\0' '\n' <"/proc/$pid/cmdline" | tail -n 1)") | tag patroni
done
state=$(systemctl is-enabled patroni 2>/dev/null)
case $state in '' | not-found) exit 0 ;; esac
start=$(systemctl show -p ExecStart patroni)
ctl_beside "$(echo "$start" | sed -n 's/.*{ path=\([^ ]*\) .*/\1/p')"
for file in "$(echo "$start" | sed -n 's/.*argv[^;]* \(\/[^ ]*\) ;.*/\1/p')" /etc/patroni/config.yml; do
  [ -s "$file" ] || continue
  # a unit that is not enabled counts if Patroni has run the data of its settings
  data=$(sed -n 's/^ *data_dir: *["'\'']\{0,1\}\([^"'\'' ]*\).*/\1/p' "$file")
  case $state in disabled | masked*) [ -e "$data/patroni.dynamic.json" ] || continue ;; esac
  echo "patroni=$file"
done
