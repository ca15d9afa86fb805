# shellcheck shell=sh
# Logs in at the primary with primary_conninfo, which is a secret. Only the verb `follow` changes anything.
export LC_ALL=C PGCONNECT_TIMEOUT=10 PGAPPNAME=refloat PGPASSWORD=''
group=$(id -g "${PG_OWNER:?}") HOME=$(getent passwd "$PG_OWNER" | cut -d: -f6) entry=''
as_owner() { setpriv --reuid "$PG_OWNER" --regid "$group" --init-groups "$@"; }
pairs() {
  INFO=$1 awk '
    function hex(s, at) { return index("0123456789abcdef", tolower(substr(s, at, 1))) - 1 }
    function decoded(s, out) {
      for (out = ""; match(s, /%../); s = substr(s, RSTART + 3))
        out = out substr(s, 1, RSTART - 1) sprintf("%c", 16 * hex(s, RSTART + 1) + hex(s, RSTART + 2))
      return out s
    }
    BEGIN {
      s = ENVIRON["INFO"]
      if (sub(/^postgres(ql)?:\/\//, "", s)) {
        if (match(s, /^[^@\/]*@/)) {
          who = substr(s, 1, RLENGTH - 1); s = substr(s, RLENGTH + 1); at = index(who ":", ":")
          print "user=" decoded(substr(who, 1, at - 1))
          if (at < length(who)) print "password=" decoded(substr(who, at + 1))
        }
        options = index(s, "?") ? split(substr(s, index(s, "?") + 1), option, "&") : 0
        sub(/[\/?].*/, "", s)
        for (i = 1; i <= split(s, place, ","); i++) {
          at = match(place[i], /:[0-9]+$/) ? RSTART : length(place[i]) + 1
          hosts = hosts "," substr(place[i], 1, at - 1); ports = ports "," substr(place[i], at + 1)
        }
        gsub(/\[|\]/, "", hosts)
        print "host=" substr(hosts, 2); print "port=" substr(ports, 2)
        for (i = 1; i <= options; i++) print decoded(option[i])
      } else while (match(s, /^[ \t]*[a-z_]+[ \t]*=[ \t]*/)) {
        pair = substr(s, 1, RLENGTH); s = substr(s, RLENGTH + 1); gsub(/[ \t]/, "", pair)
        quoted = substr(s, 1, 1) == "\047"
        for (i = 1 + quoted; (c = substr(s, i, 1)) != "" && (quoted ? c != "\047" : c !~ /[ \t]/); i++)
          pair = pair (c == "\\" ? substr(s, ++i, 1) : c)
        print pair; s = substr(s, i + 1)
      }
    }'
}
joined() { sed -E "s/[\\\\']/\\\\&/g; /[[:space:]\\\\]|^[a-z_]+=\$/ s/=(.*)/='\1'/" | paste -s -d ' ' -; }
key() { printf '%s\n' "$info" | sed -n "s/^$1=//p" | tail -n 1; }
without() { printf '%s\n' "$info" | grep -vE "^($1)=|^\$" || :; }
upstream() { hosts=$(key hostaddr) && echo "${hosts:-$(key host)}"; }
listens() { as_owner "$PG_BIN/pg_isready" -q -t 3 -h "$1" -p "$2" -U "$(key user)" -d replication=true || [ $? = 1 ]; }
public() { without 'password|sslpassword' | joined; }
password() { if [ -z "$entry" ]; then key password; else printf '%s\n' "${entry#*:*:}" | sed -E 's/\\(.)/\1/g'; fi; }
sql() { PGPASSWORD=$(password) as_owner "$PG_BIN/psql" -XAtw -d "$(public) $1" -c "$2" 2>&1; }
logs_in() { said=$(sql 'dbname=replication replication=true' IDENTIFY_SYSTEM); }
aim() { info=$before && info=$(without 'host|hostaddr|port' && printf 'host=%s\nport=%s\n' "$1" "$port"); }
borrow() { # sets `entry` to DATABASE:USER:PASSWORD, if the password file has that for the former primary
  passfile=$(key passfile) && passfile=${passfile:-$HOME/.pgpass}
  entry=$(as_owner cat "$passfile" 2>/dev/null | tr -d '\r' | OLD=$former ROLE=$(key user) awk -F: '$1 == ENVIRON["OLD"] &&
    ($3 == "*" || $3 == "replication") && ($4 == "*" || $4 == ENVIRON["ROLE"]) { print; exit }' | cut -d: -f3-)
  [ -n "$entry" ] && [ -z "$(key password)" ] && logs_in
}
with_given() { without password && printf 'password=%s\n' "$REPL_PASSWORD"; }
given() { [ -n "$REPL_PASSWORD" ] && info=$(with_given) && logs_in && info=$before && before=$(with_given); }
route() { # aims `info` at the first name that works. PRIMARY has the port, a name to fall back on, and those to try
  [ -n "$info" ] || info=$(pairs "${DONOR:-user=${REPL_USER:-postgres}}" | sed /^application_name=/d &&
    echo "application_name=$STANDBY_NAME")
  before=$info former=$(key host) reaches=false port=${PRIMARY%% *} address=$(echo "${PRIMARY:?}" | cut -d' ' -f2)
  refusal="nothing answers at $address, port $port"
  for way in $(echo "$PRIMARY" | cut -d' ' -f3-); do
    if listens "$way" "$port"; then aim "$way"; else continue; fi
    if logs_in || borrow || { entry='' && given; }; then # a list of hosts that has the primary finds it by itself
      address=$way reaches=true refusal='' info=$before
      { [ -n "$(key target_session_attrs)" ] && upstream | tr , '\n' | grep -qFx "$way"; } || aim "$way" && return
    fi
    $reaches || address=$way reaches=true refusal=$(echo "${said:-psql has failed}" | sed 's/^psql: error: //; q')
  done
  aim "$address"
}
append() { (umask 077 && as_owner dd of="$1" oflag=append conv=notrunc,fsync status=none); }

own=$(as_owner "$PG_BIN/postgres" -C primary_conninfo -D "$PG_HOME" -c config_file="$PG_CONF" 2>/dev/null) || :
info=$(pairs "$own")
case $1 in try | secret | follow) route ;; esac
case $1 in
  conninfo) printf '%s\n' "$own" ;;
  name | upstream)
    [ -z "$info" ] || echo "name=$(key application_name)"
    if [ "$1" = upstream ] && all=$(upstream) && [ -n "$all" ]; then echo "hosts=$all"; else exit 0; fi
    for it in $(echo "$all" | tr , ' '); do echo "$it"; timeout 5 getent ahosts "$it" || :; done |
      sed 's/ .*//; s/^/upstream=/'
    ! listens "$all" "$(key port)" || echo answers=yes ;;
  try)
    printf '%s\n' "reaches=$reaches" "refusal=$refusal"
    [ -n "$refusal" ] || for login in dbname=postgres 'dbname=postgres user=postgres'; do
      ! sql "$login" "select has_function_privilege('pg_ls_dir(text, bool, bool)', 'execute')" | grep -qx t ||
        { echo "rewinder=$login" && break; }
      info=$(without password) entry=''
    done ;;
  secret) [ -z "$refusal" ] && printf '%s\n%s\n' "$(public)" "$(password)" | base64 -w 0 ;;
  follow) # the last line of a setting counts. Prints whether it can log in
    [ "$(pairs "$own" | sort)" = "$(printf '%s\n' "$info" | sort)" ] || printf '%s\n' "$info" | joined |
      sed "s/[\\\\']/&&/g; s/.*/\\nprimary_conninfo = '&'/" | append "${PG_DATA:?}/postgresql.auto.conf"
    [ -z "$entry" ] || printf '\n%s:%s:%s\n' "$address" "$port" "$entry" | append "$passfile"
    if [ -z "$refusal" ]; then echo true; else echo false; fi ;;
esac
