# shellcheck shell=sh
# Finds how PostgreSQL runs on this host, and then does one thing to it. Run it as root: postgres.sh VERB [ARGUMENT...]
# The verbs are the functions `do_VERB`. CLUSTER, PG_SERVICE and PG_PORT choose among the clusters of the host.
# LAUNCH is how a unit starts PostgreSQL, as postgres/read finds it. Debian's clusters do not need it.
# primary_conninfo is a secret: it stays in variables and pipes, and only the verb `conninfo` prints it.
LC_ALL=C PGCONNECT_TIMEOUT=10 PGAPPNAME=refloat
export LC_ALL PGCONNECT_TIMEOUT PGAPPNAME

fail() { printf '%s\n' "$*" >&2 && exit 1; }
as_owner() { setpriv --reuid "$user" --regid "$group" --init-groups "$@"; }
sql() {
  ! $hung || return 124
  as_owner timeout "${limit:-30}" "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$socket" -p "$port" -d postgres "$@"
}
ready() { as_owner "$bin/pg_isready" -q -t 10 -h "$socket" -p "$port"; }
ask() {
  as_owner env PGPORT="$pgport" "$bin/postgres" -C "$1" -D "$home" -c config_file="$conf" ${forced:+-p "$forced"}
}
setting() { ask "$1" 2>/dev/null || :; }
in_force() { { $running && sql -c "show $1" 2>/dev/null; } || setting "$1"; }
lacks() { for program; do [ -x "$bin/$program" ] || echo "$program"; done; }
control() { printf '%s\n' "$controls" | sed -n "s/^$1: *//p"; }
number() { echo $((0x${1%/*} * 4294967296 + 0x${1#*/})); }
lsn() { printf %X/%08X $(($1 >> 32)) $(($1 & 0xFFFFFFFF)); }
waldump() { as_owner env TZ=UTC "$bin/pg_waldump" -p "$data/pg_wal" "$@" 2>&1; }
addresses() { hostname -I 2>/dev/null | tr -s ' ' '\n' | grep . || :; }
resolved() { timeout 5 getent ahosts "$1" | awk '!seen[$1]++ { print $1 }'; }
in_data() { case $1 in /*) echo "$1" ;; *) echo "$data/$1" ;; esac; }
processes() { grep -lxE "$1" /proc/[0-9]*/comm 2>/dev/null | cut -d/ -f3; }
start_mode() { [ ! -e "$start_conf" ] || sed 's/#.*//; s/[[:space:]]//g; /^$/d' "$start_conf"; }

# The processes of this cluster. postmaster.pid may be stale, or gone with the data.
pids() {
  find /proc/[0-9]*/cwd -maxdepth 0 -lname "$data" 2>/dev/null | cut -d/ -f3 |
    grep -Fx "$(processes 'postgres|postmaster')" || :
}
runs() { [ -n "$(pids)" ]; }

# --- How it runs

# LAUNCH of the unit PG_SERVICE, for a runbook that has not read the servers.
unit_launch() {
  shown=$(systemctl show -p ExecStart -p Environment -- "$unit" 2>/dev/null | tr ' =' '\n')
  after() { printf '%s\n' "$shown" | grep -xE -A 1 -e "$1" | grep '^/' | head -n 1; }
  echo "$unit|$(after path)|$(after '-D|--pgdata|PGDATA')|$(after config_file)"
}

# Sets `conf`, `home` (its -D), `forced` (its -p), `bin` and `unit`, and for a cluster of Debian `start_conf` and `log`.
locate() {
  conf='' start_conf='' log='' replicated='' user='' forced='' pgport=5432 unit=${PG_SERVICE%.service}
  IFS='|' read -r service starter given_home given_conf given_user given_flag given_port unclear <<END
${LAUNCH-$([ -z "$unit" ] || unit_launch)}
END
  case $service in patroni:*) # without bin_dir, Patroni takes the programs from its PATH
    starter=${starter:-$(programs_of "$given_home")} service=${service#*:} && unit=$service ;;
  esac
  case $unit in
    '' | postgresql@*) debian ;;
    postgresql) [ "${given_home:+$service}" = postgresql ] || debian ;; # Red Hat's real unit, or the group of Debian's
  esac
  [ -z "$conf" ] || return 0
  if [ -n "$starter" ] && [ -n "$given_home$given_conf" ] && [ "${unit:-$service}" = "$service" ]; then
    unit=$service bin=${starter%/*} user=$given_user forced=$given_flag pgport=${given_port:-5432}
    home=${given_home:-${given_conf%/*}} conf=${given_conf:-$given_home/postgresql.conf}
    return
  fi
  case $unit in '' | postgresql | postgresql@*) [ ! -d /etc/postgresql ] || return 0 ;; esac
  problem=${unclear:-${unit:+the unit $unit names no programs and folder of PostgreSQL}}
}

programs_of() { sed -n '1s/ ".*//p' "$1/postmaster.opts" 2>/dev/null | grep '^/' || command -v postgres || :; }

# Chooses among the clusters in /etc/postgresql.
debian() {
  best=-1 count=0
  for file in /etc/postgresql/*/*/postgresql.conf; do
    folder=${file%/*} && id=${folder#/etc/postgresql/} && version=${id%/*} name=${id#*/}
    program=/usr/lib/postgresql/$version/bin/postgres
    if [ ! -e "$file" ] || [ ! -x "$program" ]; then continue; fi
    case $unit in postgresql@*) [ "$unit" = "postgresql@$version-$name" ] || continue ;; esac
    count=$((count + 1)) score=0 # a cluster that lets other hosts replicate counts more than the package's `main`
    [ -z "$PG_PORT" ] || [ "$("$program" -C port -D "$folder" 2>/dev/null)" != "$PG_PORT" ] || score=16
    case $name in main) score=$((score + 2)) ;; "$CLUSTER") score=$((score + 8)) ;; esac
    if grep -s '^host[^#]*replication' "$folder/pg_hba.conf" | grep -qvE '127\.0\.0\.1|::1/'; then
      score=$((score + 4)) replicated="$replicated postgresql@$version-$name"
    fi
    ! grep -qsE '^[[:space:]]*auto|was auto' "$folder/start.conf" || score=$((score + 1))
    [ $score != $best ] || problem="it has several clusters: name one with -p cluster, or set pg_service"
    [ $score -le $best ] || best=$score conf=$file chosen=$version-$name problem=''
  done
  if [ $count -gt 1 ]; then # with one cluster, CLUSTER may be any name for the lock
    [ -z "$PG_PORT" ] || [ $best -ge 16 ] || problem="none of its clusters has the port $PG_PORT"
    [ "$CLUSTER" = main ] || [ "$CLUSTER" = "${chosen#*-}" ] || [ $best -ge 16 ] ||
      problem="none of its clusters is called $CLUSTER"
  fi
  [ -n "$conf" ] || return 0
  unit=postgresql@$chosen bin=/usr/lib/postgresql/${chosen%%-*}/bin start_conf=${conf%/*}/start.conf
  home=${conf%/*} log=/var/log/postgresql/postgresql-$chosen.log
}

# Prints the file of settings that Patroni runs with, or would start with. The probe `settings` reads only flags.
patroni() {
  for pid in $(processes 'patroni|python[0-9.]*'); do
    grep -qszE '^([^ ]*/)?patroni(\.py)?$' "/proc/$pid/cmdline" || continue
    (cd "/proc/$pid/cwd" && readlink -m -- "$(tr '\0' '\n' <"/proc/$pid/cmdline" | tail -n 1)") && return
  done
  systemctl -q is-enabled patroni 2>/dev/null || return 0
  file=$(systemctl show -p ExecStart patroni | sed -n 's/.*argv[^;]* \(\/[^ ]*\) ;.*/\1/p')
  for file in "$file" /etc/patroni/config.yml; do [ ! -s "$file" ] || { echo "$file" && return; }; done
}

# Prints the program that is in charge of PostgreSQL, if that is not its own unit.
manager() {
  [ -z "$patroni" ] || { echo Patroni && return; }
  [ ! -e "$data/patroni.dynamic.json" ] || { echo "Patroni (it wrote $data/patroni.dynamic.json)" && return; }
  [ -z "$(processes repmgrd)" ] || { echo repmgrd && return; }
  ! grep -qsE '^REPMGRD_ENABLED=.?yes' /etc/default/repmgrd || { echo repmgrd && return; }
  [ -z "$(processes pg_autoctl)" ] || { echo pg_autoctl && return; }
  [ ! -e "$data/postgresql-auto-failover.conf" ] || { echo pg_autoctl && return; }
  [ ! -e "$data/recovery.signal" ] || [ -e "$data/standby.signal" ] || { echo "a restore (recovery.signal)" && return; }
  pid=$(if [ -n "$conf" ]; then pids; else processes 'postgres|postmaster'; fi | head -n 1)
  [ -n "$pid" ] || return 0
  case $(grep -E '^0::|name=systemd' "/proc/$pid/cgroup" 2>/dev/null | head -n 1) in
    */"$unit.service" | */ssh*.service | */cron.service) ;;
    */pacemaker.service) echo Pacemaker ;;
    *.service) echo "the unit $(grep -o '[^/]*\.service$' "/proc/$pid/cgroup" | head -n 1) (see pg_service)" ;;
    *docker* | *libpod* | *kubepods*) [ "$(readlink "/proc/$pid/ns/pid")" = "$(readlink /proc/$$/ns/pid)" ] ||
      echo "a container" ;;
  esac
}

# Sets `user`, `data`, `port` and `socket`. `sound` is empty if PostgreSQL cannot read its settings.
discover() {
  problem='' entry='' data=/nonexistent hung=false
  locate
  [ -n "$conf" ] && [ -z "$problem" ] || return 0
  data=$("$bin/postgres" -C data_directory -D "$home" -c config_file="$conf" 2>/dev/null) ||
    data=$([ -z "$start_conf" ] || pg_conftool -s "$conf" show data_directory 2>/dev/null) || :
  data=${data:-$home}
  [ "${user:-root}" != root ] || user=$(stat -Lc %U "$data" 2>/dev/null) || user=root
  case $user in root | UNKNOWN) user=postgres ;; esac
  group=$(id -g "$user") HOME=$(getent passwd "$user" | cut -d: -f6)
  sound=$(setting data_directory) && data=$(readlink -m "${sound:-$data}") auto=$data/postgresql.auto.conf
  port='' socket=''
  if runs && [ -s "$data/postmaster.pid" ]; then
    port=$(sed -n 4p "$data/postmaster.pid") socket=$(sed -n 5p "$data/postmaster.pid")
  fi
  port=${port:-$(setting port)} && port=${port:-${PG_PORT:-5432}}
  socket=${socket:-$(setting unix_socket_directories | cut -d, -f1)} && socket=${socket:-localhost}
}

# Only the place of the mistake is told, since its line may have a password.
unsound() {
  echo "PostgreSQL cannot read its settings: $(ask port 2>&1 |
    grep -oE '(in file|configuration file) "[^"]*"( line [0-9]+|: [A-Za-z/ ]+$)?' | head -n 1)"
}

# Sets `controls`. Where that fails, it sets `damage` if the file is corrupt, and else `unread`.
read_control() {
  damage='' unread='' status=0
  controls=$(as_owner "$bin/pg_controldata" "$data" 2>&1) || status=$?
  said=$(printf '%s\n' "$controls" | grep -iE -m 1 'warning:|error:') || :
  [ $status != 0 ] || [ -n "$said" ] || return 0
  made_by=$(grep -sxE '[0-9]+' "$data/PG_VERSION") || :
  case $said in
    *CRC* | *'byte order'* | *'segment size'* | *'": read '*' of '* | *'pg_control" for reading: No such file'*)
      if [ -z "$made_by" ] || "$bin/pg_controldata" -V | grep -qE "\) $made_by([^0-9]|\$)"; then
        damage=$said
      else
        unread="the data is of PostgreSQL $made_by, and $bin has another version"
      fi
      ;;
    *) unread=${said:-pg_controldata ended with the code $status: $(echo "$controls" | head -n 1)} ;;
  esac
}

# Sets `role` by the files: primary, standby, fenced (it was a primary), blank, damaged or unknown.
classify() {
  read_control
  if [ ! -e "$data/base" ] && [ ! -e "$data/global" ]; then
    role=blank damage='' unread=''
    # the settings may name another folder
    [ -n "$sound" ] || [ ! -e "$conf" ] || [ "$data" != "${conf%/*}" ] || role=unknown unread=$(unsound)
  elif [ -n "$unread" ]; then
    role=unknown
  elif [ -n "$damage" ] || [ -e "$data.rewinding" ]; then
    role=damaged
  elif [ -e "$data/standby.signal" ]; then
    case $(control 'Database cluster state') in
      *'archive recovery' | *'in recovery') role=standby ;;
      *) if [ -e "$data/backup_label" ] || runs; then role=standby; else role=fenced; fi ;;
    esac
  elif runs; then
    role=primary
  elif [ -e "$data/backup_label" ]; then
    role=damaged
  elif [ "$(start_mode)" = disabled ]; then
    role=fenced
  else
    role=primary
  fi
  case $(! runs || limit=10 sql -c 'select pg_is_in_recovery()' 2>&1 || echo "exit $?") in
    t) role=standby ;;
    f) role=primary ;;
    *'exit 124' | *'timeout expired'*) [ "$verb" != read ] || hung=true ;; # a reading waits only once
  esac
}

# Dumps WAL. Sets `found` to its last record and last commit, `found_time` to the time of that, and `said` to an error.
scan() {
  dump=$({ waldump "$@" || echo "exit $?"; } | awk '
    function lsn(line) { return match(line, /lsn: [0-9A-F\/]+/) ? substr(line, RSTART + 5, RLENGTH - 5) : "0/0" }
    /^rmgr: / { last = $0; if ($2 == "Transaction") commit = $0 }
    /^exit / { code = $2 }
    match($0, /pg_waldump: (error|fatal): .*/) { error = substr($0, RSTART) }
    END {
      print last == "" ? "" : lsn(last) " " lsn(commit)
      print match(commit, /[0-9]+-[0-9-]+ [0-9:]+/) ? substr(commit, RSTART, RLENGTH) : ""
      if (code > 1 || code && error == "") error = "pg_waldump ended with the code " code
      print error
    }')
  found=$(echo "$dump" | sed -n 1p) found_time=$(echo "$dump" | sed -n 2p) said=$(echo "$dump" | sed -n 3p)
}

# Sets `timeline`, and where the `last` record, the last `commit` and the `oldest` segment begin. Only the files tell:
# a standby that was restarted reports less than it has. Segments that wait for reuse have no valid record.
# Without a `timeline`, it sets `damage` or `unread`.
read_wal() {
  size=$(control 'Bytes per WAL segment') timeline='' end='' tries=3
  files=$(find "$data/pg_wal/" -maxdepth 1 -printf '%f\n' 2>&1) || { unread=$(echo "$files" | tail -n 1) && return; }
  segments=$(echo "$files" | grep -xE '[0-9A-F]{24}' | sort -r)
  [ -n "$segments" ] || { unread="$data/pg_wal has no WAL" && return; }
  begin() { set -- "${1#????????}" && echo $((0x${1%????????} * 4294967296 + 0x${1#????????} * size)); }
  for segment in $segments; do
    [ "${end%????????????????}" = "${segment%????????????????}" ] || { [ -z "$timeline" ] || return 0; end=$segment; }
    scan "$segment" "$end"
    # It also fails where the WAL ends, or a segment was removed meanwhile. After any other failure, more may follow.
    case $said in
      '' | *'error in WAL record'* | *'valid record'* | *'segment size'* | *': read '*' of '* | *'No such file'*) ;;
      *'could not find file'*) ;;
      *) [ -n "$timeline" ] || unread=$said && return ;;
    esac
    [ -n "$found" ] || continue
    [ -z "$timeline" ] || [ "$(number "${found% *}")" -ge "$last" ] || return 0 # a gap
    timeline=$((0x${segment%????????????????})) last=$(number "${found% *}") commit=$(number "${found#* }")
    oldest=$(begin "$(echo "$segments" | sort -k 1.9 | head -n 1)") committed=$found_time
    [ "$commit" = 0 ] || return 0
    commit=$(($(begin "$segment") - 1)) tries=$((tries - 1)) # at the latest. With an archive, a stop begins a segment
    [ $tries != 0 ] || return 0
  done
  [ -n "$timeline" ] || damage="its WAL has no valid record"
}

# Damage in WAL that the server no longer needs hides the records after it. The last checkpoint, and the position of a
# server that runs, show that there are some.
read_past_damage() {
  redo=$(number "$(control "Latest checkpoint's REDO location")")
  if [ "$redo" -gt "$last" ] && scan -t "$timeline" -s "$(lsn "$redo")" && [ -n "$found" ]; then
    last=$(number "${found% *}") commit=$(number "${found#* }") committed=$found_time
    [ "$commit" != 0 ] || commit=$((redo - 1))
  fi
  [ "${reached:-0}" -gt "$last" ] || return 0
  scan -t "$timeline" -s "$(lsn "$last")" -e "$(lsn "$reached")"
  case $said in *'error in WAL record'*) last=$((reached - 1)) commit=$((reached - 1)) committed='' ;; esac
}

# Prints up to where a standby needs WAL before it can open or be promoted, if it lacks some of that.
needs_wal() {
  needed=$(number "$(control 'Minimum recovery ending location')")
  [ "$needed" -gt "$last" ] || return 0
  scan -t "$timeline" -s "$(lsn "$last")" -e "$(lsn "$needed")"
  [ -z "$said" ] || echo "$needed"
}

# Whether a standby's WAL is no longer what it has replayed: no record begins where it has got to, or a later commit
# stands before that. A primary that went back in time does this, since it streams each segment from its start.
overwritten() {
  replay="select pg_last_wal_replay_lsn() - '0/0',
    to_char(pg_last_xact_replay_timestamp() at time zone 'UTC', 'YYYYMMDDHH24MISSUS')"
  replayed=$(limit=10 sql -c "$replay") && place=${replayed%|*} applied=${replayed#*|} || return 1
  if [ $((place % $(control 'WAL block size'))) = 0 ] || [ "$(do_mark "$place" "$timeline")" != none ]; then
    written=$(waldump -r Transaction -t "$timeline" -s "$(lsn $(((place - 1) / size * size)))" -e "$(lsn "$place")" |
      grep -E 'desc: (COMMIT|ABORT)' | tail -n 1 | grep -oE '[0-9-]{10} [0-9:.]{15}' | tr -cd 0-9)
    [ -n "$applied" ] && awk "BEGIN { exit !(\"$written\" > \"$applied\") }" || return 1
  fi
  [ "$(limit=10 sql -c "$replay")" = "$replayed" ] # it has not moved meanwhile
}

# --- primary_conninfo, as lines of KEY=VALUE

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
upstream() { hosts=$(key hostaddr) && echo "${hosts:-$(key host)}" | tr , '\n'; }
listens() { as_owner "$bin/pg_isready" -q -t 3 -h "$1" -p "$2" -U "$(key user)" -d replication=true || [ $? = 1 ]; }

# Runs a client with `info`, and with the password in its environment. Arguments: program, option, more of conninfo.
client() (
  program=$1 target="$2=$(without 'password|sslpassword' | joined) $3" PGPASSWORD=$(key password)
  [ -z "$entry" ] || PGPASSWORD=$(printf '%s\n' "${entry#*:*:}" | sed -E 's/\\(.)/\1/g')
  export PGPASSWORD
  shift 3
  as_owner "$bin/$program" "$target" "$@"
)

logs_in() { said=$(client psql --dbname 'dbname=replication replication=true' -XAtw -c IDENTIFY_SYSTEM 2>&1); }

# Sets `entry` to DATABASE:USER:PASSWORD, if the password file has that only for the host of the old primary_conninfo.
borrow() {
  passfile=$(key passfile) && passfile=${passfile:-$HOME/.pgpass}
  entry=$(as_owner cat "$passfile" 2>/dev/null | tr -d '\r' | OLD=$1 ROLE=$(key user) awk -F: '
    $1 == ENVIRON["OLD"] && ($3 == "*" || $3 == "replication") && ($4 == "*" || $4 == ENVIRON["ROLE"])' |
    head -n 1 | cut -d: -f3-)
  [ -n "$entry" ] && [ -z "$(key password)" ]
}

# Tries the password that a person gave, and keeps it if it works.
given_password() {
  [ -n "${REPL_PASSWORD:-}" ] || return 1
  entry='' info=$(without password && printf 'password=%s\n' "$REPL_PASSWORD")
  logs_in && before=$(info=$before && without password && printf 'password=%s\n' "$REPL_PASSWORD")
}

# The names of the primary that this host can use, best first: the one that it has, then those most like that.
ways() {
  own="127.0.0.1 127.0.1.1 ::1 $(addresses | paste -s -d ' ' -)" old=$(upstream | head -n 1)
  for way in $(upstream) $PRIMARY; do
    for address in $(resolved "$way"); do
      case " $own " in *" $address "*) [ "$port" != "$PRIMARY_PORT" ] || continue ;; esac
      case " $PRIMARY " in *" $address "*) ;; " $way "*) ;; *) continue ;; esac
      echo "$way" && break
    done
  done | OLD=$old awk '
    function numeric(name) { return name ~ /^[0-9.]+$|:/ }
    !seen[$0]++ {
      for (same = 0; same < length($0) && substr($0, 1, same + 1) == substr(ENVIRON["OLD"], 1, same + 1);) same++
      print same + 100 * (numeric($0) == numeric(ENVIRON["OLD"] == "" ? "0" : ENVIRON["OLD"])), NR, $0
    }' | sort -k 1,1nr -k 2,2n | cut -d' ' -f3
}

# Sets `info` to this host's primary_conninfo with the host and port of the primary, whose names are in PRIMARY. A host
# that has none takes DONOR. Sets `address`, `reaches`, and `refusal` if it cannot log in.
route() {
  info=$(pairs "$(setting primary_conninfo)")
  if [ -z "$info" ]; then
    info=$(pairs "${DONOR:-user=${REPL_USER:-postgres}}")
    info=$(without application_name && echo "application_name=${STANDBY_NAME:-}")
  fi
  before=$info former=$(key host) all=$(ways) reaches=false
  address=$(echo "$all" | head -n 1) && address=${address:-${PRIMARY%% *}}
  refusal="nothing answers at $address, port $PRIMARY_PORT"
  aim() { info=$before && info=$(without 'host|hostaddr|port' && printf 'host=%s\nport=%s\n' "$1" "$PRIMARY_PORT"); }
  for way in $all; do
    listens "$way" "$PRIMARY_PORT" || continue
    aim "$way"
    if logs_in || { borrow "$former" && logs_in; } || given_password; then
      address=$way reaches=true refusal=''
      # a list of hosts that has the primary finds it by itself
      info=$before
      { [ -n "$(key target_session_attrs)" ] && upstream | grep -qFx "$way"; } || aim "$way"
      return
    fi
    entry=''
    $reaches || address=$way reaches=true refusal=$(echo "$said" | sed -n '1s/^psql: error: //p')
  done
  aim "$address"
}

# Prints the login with which pg_rewind may read the primary's files, if there is one.
rewinder() {
  for login in dbname=postgres 'dbname=postgres user=postgres'; do
    may=$(client psql --dbname "$login" -XAtw 2>/dev/null \
      -c "select has_function_privilege('pg_ls_dir(text, bool, bool)', 'execute')") || :
    [ "$may" != t ] || { echo "$login" && return; }
    info=$(without password) entry=''
  done
}

# --- Changes

# Sets NAME to VALUE in postgresql.auto.conf, or takes it out. Unlike ALTER SYSTEM, it works on a stopped server.
put() {
  text=$(
    as_owner grep -sviE "^[[:space:]]*$1[[:space:]=]" "$auto" || :
    [ $# = 1 ] || printf "%s = '%s'\n" "$1" "$(printf '%s\n' "$2" | sed "s/[\\\\']/&&/g")"
  )
  # shellcheck disable=SC2016 # they are that shell's own
  printf '%s\n' "$text" | as_owner sh -c 'umask 077; text=$(cat)
    if printf "%s\n" "$text" 2>/dev/null >"$1.new"; then
      [ ! -e "$1" ] || chmod --reference="$1" "$1.new"
      sync "$1.new" && mv "$1.new" "$1" && sync "${1%/*}"
    else # a full disk still has the block of the old file
      rm -f "$1.new"
      printf "%s\n" "$text" 1<>"$1" && truncate -s $((${#text} + 1)) "$1" && sync "$1"
    fi' put "$auto"
}
reload() { ! runs || as_owner "$bin/pg_ctl" -s -D "$data" reload; }
signal() { as_owner touch "$data/standby.signal" && sync "$data/standby.signal" "$data"; }
at_boot() { systemctl -q "$1" -- "$unit" && sync -f /etc/systemd/system; }
edit_start_conf() {
  text=$(sed -E "$1" "$start_conf" 2>/dev/null) || text=$(echo auto | sed -E "$1")
  printf '%s\n' "$text" | dd of="$start_conf" oflag=nofollow conv=fsync status=none && sync "${start_conf%/*}"
}

# Makes an empty folder beside FOLDER, and prints its name.
beside() {
  made=$1.before-$RUN
  while [ -e "$made" ]; do made=$made+; done
  install -d -m 700 -o "$user" -g "$group" "$made" && echo "$made"
}
# Moves the content of a folder, which may be a mount point. Between two disks, mv would delete before the copy is safe.
move_all() {
  if [ "$(stat -Lc %m "$1/")" = "$(stat -Lc %m "$2/")" ]; then
    find "$1/" -mindepth 1 -maxdepth 1 -exec mv -t "$2" {} +
  else
    find "$1/" -mindepth 1 -maxdepth 1 -exec cp -a -t "$2" {} + && sync -f "$2" && find "$1/" -mindepth 1 -delete
  fi || fail "$1 cannot be moved to $2."
  sync -f "$1/"
}
copy_settings() {
  as_owner find "$1/" -mindepth 1 -maxdepth 1 \( -name '*.conf' -o -name conf.d -o -name '*.crt' -o -name '*.key' \
    -o -name '*.pem' \) -exec cp -a --remove-destination -t "$2" {} +
  sync -f "$2"
}
# The primary's settings came with its files. This host gets its own back from FOLDER.
own_settings() {
  for name in primary_conninfo primary_slot_name recovery_min_apply_delay; do put $name; done
  [ -z "$sound" ] || copy_settings "$1" "$data"
}

# --- Verbs that read

# JSON, without what is false or empty. postgres/read says what the fields mean.
quoted() { printf '%s\n' "$1" | tr -cd '\n -~' | sed 's/[\\"]/\\&/g; /^$/d; s/.*/"&"/' | paste -s -d , -; }
text() { [ -z "$2" ] || printf '"%s": %s, ' "$1" "$(quoted "$2")"; }
list() { [ -z "$2" ] || printf '"%s": [%s], ' "$1" "$(quoted "$2")"; }
plain() { [ -z "$2" ] || printf '"%s": %s, ' "$1" "$2"; }
flag() { if (shift && "$@") >/dev/null 2>&1; then plain "$1" true; fi; }

do_read() {
  role=absent patroni=$(patroni)
  printf '{ '
  text manager "$(manager)" && text patroni "$patroni"
  list addresses "$(addresses && hostname && { timeout 5 hostname -f 2>/dev/null || :; })"
  if [ -n "$conf" ] && [ -z "$problem" ]; then
    missing=$(lacks postgres pg_ctl psql pg_isready pg_controldata pg_waldump | paste -s -d ' ' -)
    [ -z "$missing" ] || problem="$bin lacks $missing: install that"
    case $missing in *pg_waldump) problem="$problem. Red Hat has pg_waldump in postgresql-contrib" ;; esac
    command -v setpriv >/dev/null || problem="it lacks setpriv: install util-linux"
  fi
  if [ -n "$conf" ] && [ -z "$problem" ]; then
    classify
    case $role in blank | damaged | unknown) ;; *) read_copy ;; esac
    [ "$role" != damaged ] || text damage "${damage:-a copy or a rewind was interrupted}"
    [ "$role" != unknown ] || text unread "$unread"
    [ "$role" != unknown ] || ! runs || problem=$unread
    read_server
  elif [ -z "$problem" ] && [ -n "$(processes 'postgres|postmaster')" ]; then
    problem="PostgreSQL runs, but as no cluster in /etc/postgresql, and by no known unit: set pg_service"
  fi
  text problem "$problem"
  printf '"role": "%s" }\n' $role
}

read_copy() {
  timeline='' reached=''
  ! runs || reached=$(limit=10 sql 2>/dev/null -c "select case when pg_is_in_recovery() then pg_last_wal_replay_lsn()
    else pg_current_wal_flush_lsn() end - '0/0'") || :
  [ -n "$damage$unread" ] || read_wal
  if [ -z "$timeline" ]; then
    if runs; then problem=${unread:-$damage}; elif [ -n "$unread" ]; then role=unknown; else role=damaged; fi
    return
  fi
  read_past_damage
  if [ "$role" = standby ]; then
    if [ -n "$reached" ]; then flag overwritten overwritten; else plain needs_wal "$(needs_wal)"; fi
  fi
  [ -n "$sound" ] || problem=$(unsound)
  text system "$(control 'Database system identifier')"
  plain timeline $timeline && plain last_record "$last" && plain last_commit "$commit" && plain oldest "$oldest"
  text committed "$committed" && text mark "$(do_mark "$last" $timeline)"
  [ -z "$committed" ] || text commit_mark "$(do_mark "$commit" $timeline)"
  plain forks "[$(grep -s '^[0-9]' "$data/pg_wal/$(printf %08X $timeline).history" | while read -r parent at _; do
    echo "{ \"timeline\": $parent, \"at\": $(number "$at") }"
  done | paste -s -d , -)]"
  flag rewindable [ "$(control 'wal_log_hints setting')$(control 'Data page checksum version')" != off0 ]
}

read_server() {
  text unit "$unit" && text user "$user" && text data "$data" && plain port "$port"
  # a primary that stops waits a minute for a standby that is cut off
  state=$(systemctl show -p ActiveState -- "$unit" 2>/dev/null || :) running=false
  case $state in *=deactivating*) ;; *) ! runs || running=true ;; esac
  flag running $running
  list other_units "$(echo "$replicated" | tr ' ' '\n' | grep -vFx -e "$unit" -e '')"
  flag disabled [ "$(start_mode)" = disabled ]
  list lacks "$(lacks pg_basebackup pg_rewind)"
  text log "$log"
  [ "$(setting ssl)" != on ] || text certificate "$(in_data "$(setting ssl_cert_file)")"
  [ "$(setting logging_collector)" != on ] || text log_folder "$(in_data "$(setting log_directory)")"

  info=$(pairs "$(setting primary_conninfo)")
  name=$(key application_name) && name=${name:-$(setting cluster_name)}
  [ -z "$info" ] || text standby_name "$(echo "${name:-walreceiver}" | tr '[:upper:]' '[:lower:]')"
  text slot "$(setting primary_slot_name)"
  in_force listen_addresses | tr -s ', ' '\n' | grep -qvxE 'localhost|127\..*|::1|' || plain local_only true
  if [ "$role" != primary ]; then
    plain apply_delay "$(setting recovery_min_apply_delay)"
    case $(upstream) in *[[:space:]]*) plain has_host_list true ;; esac
    flag has_archive [ -n "$(setting restore_command)" ]
    list upstream "$(for host in $(upstream); do echo "$host" && resolved "$host"; done | uniq)"
    [ -z "$(upstream)" ] || flag upstream_answers listens "$(upstream | paste -s -d , -)" "$(key port)"
  fi

  names=$(setting synchronous_standby_names)
  [ -n "$names" ] || { names=$(setting refloat.synchronous_standby_names) && flag released [ -n "$names" ]; }
  if [ -n "$names" ]; then
    needed=$(echo "$names" | sed -nE 's/^[^("0-9]*([0-9]+) *\(.*/\1/p') && plain needed "${needed:-1}"
    list sync_names "$(echo "$names" | sed -E 's/^[^("]*\((.*)\) *$/\1/' | tr ',[:upper:]' '\n[:lower:]' |
      sed -E 's/^ *"?//; s/"? *$//')"
  fi

  if $running && live=$(limit=15 read_live 2>&1 || fail "exit $?" 2>&1); then
    printf '%s, ' "$(echo "$live" | tail -n 1)"
    case $live in *'"paused": true'*) list too_low "$(too_low)" ;; esac
    return
  elif $running; then
    case $live in
      *'exit 124' | *'timeout expired'*) plain hung true ;;
      *'too many clients'*) plain crowded true ;;
      *) flag denied ready ;;
    esac
    text why "$(echo "$live" | sed -n '1s/.*failed: //p')"
  fi
  [ "$role" = primary ] || list too_low "$(hung=true && too_low)"
  flag read_only [ "$(setting default_transaction_read_only)" = on ]
  if ! $running; then
    list idle_slots "$(ls "$data/pg_replslot" 2>/dev/null)"
    text unarchived "$(find "$data/pg_wal/archive_status" -name '*.ready' -printf '%f\n' 2>/dev/null | sort |
      sed -n '1h; 3{x; s/.ready//p}')" # a stop leaves one or two
  fi
}

# A busy server also waits for its disk, so `stalled` needs 3 s without a flush.
read_live() {
  sql <<'SQL'
select case when pg_is_in_recovery() then 'pg_last_wal_receive_lsn' else 'pg_current_wal_flush_lsn' end as flush,
  $$exists (select from pg_stat_activity where lower(wait_event) in ('walwrite', 'walsync')
  or backend_type = 'walreceiver' and wait_event is null
  and (select status from pg_stat_wal_receiver) = 'streaming')$$ as writing \gset
select coalesce(case when :writing then :flush() end, '0/0') as flushed \gset
select case when :'flushed' = '0/0' then false
  when (select :flush() > :'flushed' from pg_sleep(0.1)) then false
  else (select :flush() = :'flushed' from pg_sleep(3)) end as still \gset
select trim(jsonb_build_object('answers', true,
  'stalled', :'still' and :writing,
  'crowded', (select count(*) from pg_stat_activity where backend_type = 'client backend') > (
    select sum(setting::int * case name when 'max_connections' then 1 else -1 end) from pg_settings
    where name in ('max_connections', 'superuser_reserved_connections', 'reserved_connections')),
  'ids_left', (select 2147483647 - max(greatest(age(datfrozenxid), mxid_age(datminmxid))) from pg_database),
  'old_holders', array(select 'the slot ' || slot_name from pg_replication_slots
    where greatest(age(xmin), age(catalog_xmin)) > 1e9
    union select 'the prepared transaction ' || gid from pg_prepared_xacts where age(transaction) > 1e9
    union select 'the process ' || pid from pg_stat_activity where age(backend_xid) > 1e9),
  'unarchived', (select left(min(name), -6) from pg_ls_archive_statusdir(), pg_stat_archiver
    where name like '%.ready' and current_setting('archive_mode') <> 'off' and (name = last_failed_wal || '.ready'
    or greatest(modification, last_archived_time) < now() - interval '1 min')),
  'streaming', exists (select from pg_stat_wal_receiver where status = 'streaming'),
  'holds_back', exists (select from pg_stat_activity where wait_event = 'RecoveryApplyDelay'),
  'paused', case when pg_is_in_recovery() then pg_is_wal_replay_paused() end,
  'blocked', exists (select from pg_stat_activity, pg_settings where backend_type = 'startup'
    and (wait_event like 'RecoveryConflict%' or wait_event_type in ('Lock', 'BufferPin'))
    and name = 'max_standby_streaming_delay' and setting::bigint not between 0 and 30000),
  'replayed', case when pg_is_in_recovery() then pg_last_wal_replay_lsn() - '0/0' end,
  'senders', array(select lower(application_name) from pg_stat_replication where state in ('streaming', 'catchup')),
  'overtaken_by', array(select lower(application_name) from pg_stat_replication
    where case when not pg_is_in_recovery() then replay_lsn > pg_current_wal_insert_lsn() end),
  'commits_wait', exists (select from pg_stat_activity where wait_event = 'SyncRep' and now() - query_start > '5s'),
  'local_commits', current_setting('synchronous_commit') in ('local', 'off'),
  'read_only', current_setting('default_transaction_read_only')::bool,
  'slots_in_use', exists (select from pg_replication_slots where slot_type = 'physical' and not temporary),
  'idle_slots', array(select slot_name from pg_replication_slots where not active),
  'idle_logical', array(select slot_name from pg_replication_slots where slot_type = 'logical' and not active),
  'tablespaces', array(select pg_tablespace_location(oid) from pg_tablespace where spcname !~ '^pg_'),
  'repl_user', (select rolname from pg_roles where rolreplication and rolcanlogin order by rolsuper, oid limit 1)
)::text, '{}')
SQL
}

# The settings that a standby has lower than its primary, with the primary's values. They pause its replay.
too_low() {
  for pair in max_connections max_worker_processes max_wal_senders max_prepared_xacts:max_prepared_transactions \
    max_locks_per_xact:max_locks_per_transaction; do
    wanted=$(control "${pair%:*} setting") own=$(in_force "${pair#*:}")
    [ "${own:-${wanted:-0}}" -ge "${wanted:-0}" ] || echo "${pair#*:} = $wanted"
  done
}

# A checksum of the header and the time of the record at POSITION on TIMELINE, `none` if none begins there, or else
# `unread:` and the error. The segment in which a timeline ends may be left only under a later one.
do_mark() {
  at=$(lsn "$1")
  for line in "$2" $(find "$data/pg_wal/" -maxdepth 1 -name '*.history' -printf '0x%f\n' | cut -d. -f1 | sort); do
    [ $((line)) -ge "$2" ] || continue
    said=$(waldump -t $((line)) -s "$at" -n 1) || :
    case $said in *'could not find file'*) ;; *) break ;; esac
  done
  case $said in
    *"lsn: $at,"*) echo "$said" | grep -oE '^rmgr: .*, prev [0-9A-F/]+|[0-9:.]+ UTC' | cksum | cut -d' ' -f1 ;;
    *'first record is after'*) echo none ;;
    *) echo "unread: $(echo "$said" | tail -n 1)" ;;
  esac
}

# Whether it runs as a primary.
do_leads() { if [ -n "$conf" ] && runs && classify && [ "$role" = primary ]; then echo true; else echo false; fi; }

# Whether and how this host gets to the primary.
do_route() {
  route
  printf '{ '
  text refusal "$refusal"
  [ -n "$refusal" ] || flag may_rewind [ -n "$(rewinder)" ]
  printf '"address": "%s", "reaches": %s }\n' "$address" $reaches
}

# Whether a client on this host gets an answer from another server. Arguments: its addresses, its port, and a role.
do_knock() { info=user=$3 && if listens "$1" "$2"; then echo true; else echo false; fi; }

do_conninfo() { setting primary_conninfo; }
do_size() { limit=100 && sql -c 'select sum(pg_database_size(oid))::bigint from pg_database'; }

# --- Verbs that change

# Keeps it from starting as a primary, also at a boot, and stops it. Disabling Debian's units would not do that.
do_fence() {
  fenced=false # one of the two holds, and a failed disk may be read-only
  if [ -d "$data/global" ] && signal; then fenced=true; fi
  if [ -z "$start_conf" ]; then
    ! at_boot disable || fenced=true
  else
    [ "$(start_mode)" = disabled ] ||
      edit_start_conf 's/^[[:space:]]*(auto|manual)[^#]*/disabled # fenced by refloat, was \1/' || :
    [ "$(start_mode)" != disabled ] || fenced=true
  fi
  $fenced || fail "No fence can be written here. Cut the power of this host, and run again."
  timeout 30 systemctl stop -- "$unit" || :
  for mode in fast immediate; do ! runs || as_owner "$bin/pg_ctl" -s -D "$data" -m $mode -t 30 stop || :; done
  ! runs || fail "PostgreSQL does not stop: end the processes $(pids | paste -s -)"
}

# Ends the fence. The server can then start, as a standby.
do_unfence() {
  signal
  if [ -z "$start_conf" ]; then
    at_boot enable
  elif [ "$(start_mode)" = disabled ]; then
    edit_start_conf 's/^disabled # fenced by refloat, was //; s/^[[:space:]]*disabled/auto/'
    systemctl daemon-reload
  fi
}

# Makes those of SLOTS that are missing, or whose WAL is gone.
do_slots() {
  for slot in $1; do
    sql -v slot="$slot" >/dev/null <<'SQL'
select pg_drop_replication_slot(slot_name) from pg_replication_slots
  where slot_name = :'slot' and slot_type = 'physical' and not active and wal_status = 'lost';
select pg_create_physical_replication_slot(:'slot', true)
  where not exists (select from pg_replication_slots where slot_name = :'slot');
SQL
  done
}

# A run waits for a lost host until its step times out. So the verbs that wait do so in short rounds, and print whether
# they are done. This repeats a command for one round.
round() {
  deadline=$(($(date +%s) + 45))
  until "$@"; do
    runs || fail "PostgreSQL does not run. \`refloat diagnose\` has its last error."
    [ "$(date +%s)" -lt $deadline ] || { must_answer && return 1; }
    sleep 1
  done
}
# A server in recovery rejects clients, which is an answer. One that gives none will not get further in another round.
must_answer() { ready || [ $? != 2 ] || fail "PostgreSQL runs and does not answer. See \`refloat diagnose\`."; }
started() { ready || [ "$(setting hot_standby)" = off ]; }
promoted() { [ "$(sql -c 'select pg_is_in_recovery()' 2>/dev/null)" = f ]; }

# Argument: the slots of the other standbys. They come first, so that no checkpoint removes WAL that these need.
do_promote() {
  if [ -e "$data/standby.signal" ] && [ ! -e "$data/promote" ]; then
    round started || { echo false && return; }
    ! ready || do_slots "$1"
    as_owner "$bin/pg_ctl" -s -D "$data" -W promote || promoted
  fi
  if round promoted; then do_slots "$1" && echo true; else echo false; fi
}

# Points this standby at the primary, and prints what `route` does. Argument: the slot for one that has none.
do_follow() {
  do_route
  classify
  if [ "$role" = fenced ] && [ -n "$(ls "$data/pg_replslot")" ]; then # nobody reads them, so they would fill the disk
    move_all "$data/pg_replslot" "$(beside "$data")"
  fi
  [ "$(pairs "$(setting primary_conninfo)" | sort)" = "$(printf '%s\n' "$info" | sort)" ] ||
    put primary_conninfo "$(printf '%s\n' "$info" | joined)"
  [ -z "$entry" ] || printf '\n%s:%s:%s\n' "$address" "$PRIMARY_PORT" "$entry" |
    as_owner dd of="$passfile" oflag=append conv=notrunc,fsync status=none
  [ -z "${1:-}" ] || [ -n "$(setting primary_slot_name)" ] || put primary_slot_name "$1"
  do_require # a release may have come with the primary's files
  reload
}

# Sets `now` to how far it has replayed. A delayed standby connects only when it has applied what it has.
follows() {
  now=$(sql -v position="$1" 2>/dev/null <<'SQL'
select case when exists (select from pg_stat_activity where wait_event = 'RecoveryApplyDelay')
  or exists (select from pg_stat_wal_receiver where status = 'streaming')
  and pg_last_wal_replay_lsn() - '0/0' > :position then 'follows' else pg_last_wal_replay_lsn()::text end
SQL
  ) || now=$(pids | sed 's|.*|/proc/&/cmdline|' | xargs -r grep -ahos 'recovering [0-9A-F]*') || :
  [ "$now" = follows ]
}

# Waits until it streams and has replayed the record at POSITION. A round without progress fails.
do_catch_up() {
  ! follows "$1" || { echo true && return; }
  was=$now
  ! round follows "$1" || { echo true && return; }
  [ "$now" != "$was" ] ||
    fail "It does not follow the primary: see \`refloat diagnose\`, or postgres/rejoin, if need be with new_copy=true."
  echo false
}

# Commits a row and reads it back. The client has the time limit, since a commit that waits for a standby has none.
do_commit() {
  round ready || { echo false && return; }
  said=$(sql -c "create temporary table refloat as select true" -c 'table refloat') || [ $? != 124 ] ||
    fail "A commit waits for a synchronous standby. Bring one back, or run postgres/synchronous."
  [ "$said" = t ] || fail "The primary takes no writes."
  echo true
}

do_checkpoint() { if sql -c checkpoint; then echo true; else [ $? = 124 ] && must_answer && echo false; fi; }

# Prints whether it worked. Argument: `true` to keep a copy of all data, since pg_rewind overwrites it.
do_rewind() {
  route
  login=$(rewinder) kept=$(beside "$data")
  if [ "$1" = true ]; then as_owner cp -aL --reflink=auto "$data/." "$kept"; else copy_settings "$data" "$kept"; fi
  case $login in *user=*) info=$(without password) entry='' ;; esac
  sync -f "$kept"
  touch "$data.rewinding" && sync "$data.rewinding" "${data%/*}/"
  classify
  case $(control 'Database cluster state') in
    'shut down'*) ;;
    *) # pg_rewind would finish the crash recovery too, but let it remove the WAL that it needs
      rm -f "$data/standby.signal"
      as_owner "$bin/postgres" --single -D "$data" -c config_file="$conf" -c wal_keep_size=1TB template1 >&2 || :
      ;;
  esac
  if client pg_rewind --source-server "$login" -D "$data" --no-ensure-shutdown >&2 && [ -e "$data/backup_label" ]; then
    own_settings "$kept"
    signal
    rm "$data.rewinding" && sync "${data%/*}/"
    echo true
  else
    [ -z "$sound" ] || copy_settings "$kept" "$data"
    echo false
  fi
}

# The folders that a new copy fills, besides that of the data. TABLESPACES has those of the primary.
elsewhere() {
  {
    for link in "$data/pg_wal" "$data"/pg_tblspc/*; do [ ! -L "$link" ] || readlink -m "$link"; done
    echo "${TABLESPACES:-}" | tr '|' '\n' | grep '^/' | xargs -r -d '\n' readlink -m
  } | sort -u | while read -r folder; do [ ! -d "$folder" ] || echo "$folder"; done
}

# Sets the data aside, with WAL and tablespaces that lie elsewhere, and copies the primary's.
do_copy() {
  route
  [ -z "$refusal" ] || fail "$refusal"
  [ -d "$data" ] || install -d -o "$user" -g "$group" "$data"
  chown "$user:$group" "$data" && chmod u=rwx,g-w,o= "$data"
  folders=$(elsewhere) waldir=''
  [ ! -L "$data/pg_wal" ] || waldir=$(readlink -m "$data/pg_wal")
  printf '%s\n' "$data" "$folders" | while read -r folder; do
    [ -n "$folder" ] || continue
    [ "$(find "$folder/" -maxdepth 1 -name 'PG_[0-9]*' | wc -l)" -le 1 ] ||
      fail "$folder also has a tablespace of another version. Move that away."
    mountpoint -q "$folder" || continue
    [ "$(du -skx "$folder" | cut -f1)" -lt "$(df -Pk "${folder%/*}/" | awk 'NR == 2 { print $4 }')" ] ||
      fail "There is no room beside $folder for what it has. Move that to another disk."
  done
  kept=$(beside "$data")
  echo "$folders" | while read -r folder; do
    [ -n "$folder" ] || continue
    moved=$(beside "$folder")
    move_all "$folder" "$moved"
    for link in "$data/pg_wal" "$data"/pg_tblspc/*; do
      [ "$(readlink -m "$link")" != "$folder" ] || ln -sfn "$moved" "$link"
    done
  done
  move_all "$data" "$kept"
  if ! client pg_basebackup --dbname '' -D "$data" -w -c fast ${waldir:+--waldir "$waldir"}; then
    [ -z "$sound" ] || copy_settings "$kept" "$data"
    [ -z "$waldir" ] || ln -sfn "$waldir" "$data/pg_wal" # for the next try
    fail "The copy failed. The old data is in $kept."
  fi
  own_settings "$kept"
  signal
  rm -f "$data.rewinding" && sync "${data%/*}/"
  rmdir --ignore-fail-on-non-empty "$kept"
}

# Lets commits go on without standbys, and keeps the setting for `require`.
do_release() {
  names=$(setting synchronous_standby_names)
  [ -z "$names" ] || { put refloat.synchronous_standby_names "$names" && put synchronous_standby_names ''; }
  reload
}

do_require() {
  names=$(setting refloat.synchronous_standby_names)
  [ -n "$names" ] || return 0
  put synchronous_standby_names
  [ "$(setting synchronous_standby_names)" = "$names" ] || put synchronous_standby_names "$names"
  put refloat.synchronous_standby_names
  reload
}

verb=$1
shift
discover
[ "$verb" = read ] || [ -z "$problem" ] || fail "$problem"
"do_$verb" "$@"
