# shellcheck shell=sh
# How the Nomad server of this host runs, as one JSON object: read from its process, else from its service, and from the
# settings that these name. What is not known is left out, and no secret is printed. Argument: the name of its service.
set +e
LC_ALL=C
export LC_ALL
of_unit() { systemctl show -p "$2" "$1" 2>/dev/null | sed "s/^$2=//"; }
words_of() { tr '\0' '\n' 2>/dev/null <"/proc/$1/cmdline"; }
status_of() { awk -v name="$2:" '$1 == name { print $2 }' "/proc/$1/status" 2>/dev/null; }
folder_of() {
  for one in /etc/service /var/service /service /etc/sv; do [ -f "$one/$1/run" ] && echo "$one/$1" && break; done
}
log_of() {
  if [ -n "$(folder_of "$1")" ]; then
    sed -n 's|.*svlogd.* \(/[^ ]*\) *$|\1/current|p' "$(folder_of "$1")/log/run" 2>/dev/null
  fi | grep . || echo "journal:$1.service"
}

from_process() {
  args=$(words_of "$1")
  echo "$args" | sed -n '/^\(.*\/\)\{0,1\}nomad[^/]*$/ { n; p; q; }' | grep -qx agent || return 1
  running=1 folder=$(readlink "/proc/$1/cwd") program=$(readlink "/proc/$1/exe" | sed 's/ (deleted)$//')
  user=$(id -nu "$(status_of "$1" Uid)" 2>/dev/null) || user=$(status_of "$1" Uid)
  main=$1 parent=$(status_of "$1" PPid)
  case $(status_of "$parent" Name) in
    sh | bash | dash | run | *.sh) main=$parent parent=$(status_of "$parent" PPid) ;;
  esac
  unit=$(sed -n 's|.*/\([^/]*\)\.service$|\1|p' "/proc/$1/cgroup" | head -n 1)
  if [ "$(stat -L -c %d:%i "/proc/$1/root")" != "$(stat -c %d:%i /)" ]; then
    [ -d "/proc/$1" ] || return 1
    in_charge='a container' args=
  elif [ "$(status_of "$parent" Name)" = runsv ]; then service=$(basename "$(words_of "$parent" | sed -n 2p)")
  elif [ -n "$unit" ] && of_unit "$unit" MainPID | grep -qx -e "$1" -e "$main"; then service=$unit
  elif [ ! -d "/proc/$1" ]; then return 1
  elif [ "$parent" -le 1 ]; then [ -e "/run/openrc/started/$service" ] || in_charge='no service manager'
  elif [ ! -e "/run/openrc/started/$service" ]; then in_charge=$(status_of "$parent" Name)
  fi
  log=$(readlink "/proc/$1/fd/1")
  [ -f "$log" ] || log=$(log_of "$service")
}

# A start script or a unit as text: first what sets variables, then the command.
script_text() {
  sed -n 's/^[[:space:]]*\(\[[^]]*\][ &|]*\)\{0,1\}\(\.\|source\) \(\/[^ ;]*\).*/\3/p' "$1" | xargs cat 2>/dev/null
  cat "$1"
}
from_service() {
  service=$1 folder=$(folder_of "$1")
  if [ -n "$folder" ]; then
    text=$(script_text "$folder/run")
  elif start=$(of_unit "$1" ExecStart | sed 's/.*argv\[\]=//; s/ ; .*//' | grep .); then
    user=$(of_unit "$1" User) folder=$(of_unit "$1" WorkingDirectory | tr -d '!')
    text=$(
      of_unit "$1" Environment | xargs -n 1 2>/dev/null
      of_unit "$1" EnvironmentFiles | sed 's/ (ignore_errors.*//' | xargs cat 2>/dev/null
      printf '\n%s\n' "$start"
      [ "$(head -c 2 "${start%% *}" 2>/dev/null)" != '#!' ] || script_text "${start%% *}"
    )
  else
    return 1
  fi
  args=$(printf '%s\n' "$text" | tr -d "\r\"'" | awk '
    function filled(text,   done, name) {
      while (match(text, /[$]([{][A-Za-z0-9_]+[}]|[A-Za-z0-9_]+)/)) {
        name = substr(text, RSTART, RLENGTH); gsub(/[${}]/, "", name)
        done = done substr(text, 1, RSTART - 1) (name in value ? value[name] : "")
        text = substr(text, RSTART + RLENGTH)
      }
      return done text
    }
    { while (sub(/\\$/, "") && (getline more) > 0) $0 = $0 more; sub(/^[ \t]*(export[ \t]+)?/, "") }
    /^#/ { next }
    /^[A-Za-z0-9_]+=/ { value[substr($0, 1, index($0, "=") - 1)] = filled(substr($0, index($0, "=") + 1)); next }
    filled($0) ~ /nomad[^ ]* +agent( |$)/ { command = filled($0) }
    END { gsub(/[ \t]+/, "\n", command); print command }')
  [ -n "$args" ] || return 1
  program=$(echo "$args" | sed '/^agent$/,$d' | tail -n 1) log=$(log_of "$1")
  user=${user:-$(echo "$args" | sed -n '/^agent$/q; /^\(-u\|.*setuidgid\)$/ { n; s/:.*//p; }')} user=${user:-root}
  if echo "$args" | grep -Eqx '(.*/)?(docker|podman|nerdctl)'; then in_charge='a container' args=; fi
}

# Prints what the flags in `args` and their files come to. Without an argument, it fails if that is no server.
describe() {
  files=$(echo "$args" | awk '/^--?config$/ { getline; print } sub(/^--?config=/, "")' | while IFS= read -r one; do
    case $one in /*) ;; *) one=$folder/$one ;; esac
    [ -d "$one" ] || echo "$one"
    for file in "$one"/*; do
      case $file in *.hcl | *.json) echo "$file" ;; esac
    done
  done)
  program=$(command -v "${program:-nomad}" || command -v nomad)
  ips=$(ip -o addr show scope global 2>/dev/null | awk '{ sub(/\/.*/, "", $4); print $2, $4 }' | grep . ||
    hostname -I 2>/dev/null | xargs -n 1 echo any)
  volumes=$({ awk '$1 !~ /^#/ { print $2 }' /etc/fstab; sed -n 's/^Where *= *//p' /etc/systemd/system/*.mount; } \
    2>/dev/null | tr -d '\r' | sed -n 's|^\(/.*[^/]\)/*$|\1|p')
  export args files volumes ips running service user folder program log in_charge
  awk -v anyway="$1" -v hostname="$(cat /proc/sys/kernel/hostname)" '
# HCL and JSON go to `set`, by path: "ports.rpc". The last value counts, but Nomad ignores false and "".
function path() { return at[depth] (at[depth] != "" && key != "" ? "." : "") key }
function word(text) {
  if (equals && text != "false" && text != "") set[path()] = text
  if (equals) { key = ""; equals = 0 } else if (key == "" && !is_list[depth]) key = text
}
function read(file,   rest, token, n, comment, last_line) {
  depth = equals = 0; key = ""
  while ((getline rest < file) > 0) {
    sub(/^\357\273\277/, "", rest)
    if (last_line != "") { gsub(/[ \t\r]/, "", rest); if (rest == last_line) last_line = ""; continue }
    for (; rest != ""; rest = substr(rest, n + 1)) {
      if (comment) { if (!(n = index(rest, "*/"))) break; n++; comment = 0; continue }
      if (rest ~ /^(#|\/\/)/) break
      if (rest ~ /^\/[*]/) { comment = 1; n = 2; continue }
      if (sub(/^<<-?/, "", rest)) { gsub(/[ \t\r]/, "", rest); last_line = rest; word(""); break }
      n = match(rest, /^("([^"\\]|\\.)*"|[^][ \t\r,"{}=:#]+)/) ? RLENGTH : 1
      token = substr(rest, 1, n)
      if (token ~ /^[{[]/) { at[depth + 1] = path(); is_list[++depth] = token == "["; key = ""; equals = 0 }
      else if (token == "}" || token == "]") { if (depth) depth--; key = ""; equals = 0 }
      else if (token == "=" || token == ":") equals = 1
      else if (token !~ /^[ \t\r,]/) { gsub(/["\\]/, "", token); word(token) }
    }
  }
  close(file)
}
function flags(   n, all, i, name, value) {
  n = split("data-dir data_dir bind bind_addr node name region region server server.enabled acl-enabled acl.enabled " \
    "bootstrap-expect server.bootstrap_expect", all, " ")
  for (i = 1; i < n; i += 2) setting[all[i]] = all[i + 1]
  n = split(ENVIRON["args"], all, "\n")
  for (i = 1; i <= n; i++) {
    name = value = all[i]
    if (!sub(/^--?/, "", name)) continue
    if (sub(/=.*/, "", name)) sub(/^[^=]*=/, "", value); else value = setting[name] ~ /enabled/ ? "true" : all[i + 1]
    if (setting[name] != "") set[setting[name]] = value
  }
}
function first(a, b, c) { return a != "" ? a : b != "" ? b : c }
function is_on(name) { return set[name] == "true" || set[name] == "1" }
function absolute(file) { return file ~ /^[^\/]/ ? ENVIRON["folder"] "/" file : file }
function output(command,   text) { command | getline text; close(command); return text }
function port_of(place) { return match(place, /^[^:]*:[0-9]+$|[]]:[0-9]+$/) && sub(/.*:/, "", place) ? place : "" }
function host_of(place) { if (port_of(place) != "") sub(/:[0-9]+$/, "", place); gsub(/[][]/, "", place); return place }
function joined(host, port) { return host == "" ? "" : (host ~ /:/ ? "[" host "]" : host) ":" port }
# The IP address that a setting means, or "" if only Nomad can work it out.
function ip_of(text,   all) {
  if (match(text, /^[{][{] *GetInterfaceIP +[^ }]+ *[}][}]/)) { split(text, all, /[ {}`]+/); return device[all[3]] }
  if (text ~ /^ *[{][{]/) return ""
  split(text, all, " "); text = host_of(all[1])
  if (text !~ /^[A-Za-z0-9][-A-Za-z0-9._]*$/ || text !~ /[A-Za-z]/) return text
  split(output("getent ahostsv4 " text), all, " ")
  return all[1]
}
function say(name, value) {
  if (value == "") return
  gsub(/[\\"]/, "\\\\&", value)
  printf ", \"%s\": \"%s\"", name, value
}
function so(name, is) { printf ", \"%s\": %s", name, is ? "true" : "false" }
BEGIN {
  n = split(ENVIRON["files"], all, "\n")
  for (i = 1; i <= n; i++) read(all[i])
  flags()
  data = first(set["server.data_dir"], set["data_dir"] == "" ? "" : set["data_dir"] "/server")
  if (!is_on("server.enabled")) data = ""
  if (data == "" && anyway == "") exit 1
  data = absolute(data); gsub(/\/+/, "/", data); sub(/\/$/, "", data)

  printf "{ \"running\": %s", ENVIRON["running"] ? "true" : "false"
  split("service user program log in_charge", all, " ")
  for (i in all) say(all[i], ENVIRON[all[i]])
  if (data == "") { print " }"; exit }
  region = first(set["region"], "global"); name = first(set["name"], hostname) "." region
  getline id < (data "/node-id"); gsub(/[ \r]/, "", id)
  say("data_dir", data); say("region", region); say("node_id", tolower(id))
  so("acls", is_on("acl.enabled")); so("bootstraps", set["server.bootstrap_expect"] == "1")
  while ((getline < "/proc/self/mounts") > 0) is_mounted[$2] = 1
  real = first(data ~ /^[-A-Za-z0-9_.\/]+$/ ? output("readlink -m " data " 2>/dev/null") : "", data)
  split(ENVIRON["volumes"], all, "\n")
  for (i in all) if (index(real "/", all[i] "/") == 1 && !is_mounted[all[i]]) unmounted = all[i]
  say("unmounted", unmounted)

  # gossip notes where each server was last seen, also this one
  while ((getline < (data "/serf/snapshot")) > 0)
    if ($1 == "alive:" && $2 ~ "[.]" region "$" && $0 !~ /["\\]/) seen[$2] = host_of($3)
  for (one in seen) known = known (known == "" ? "" : ", ") "{ \"name\": \"" one "\", \"ip\": \"" seen[one] "\" }"
  printf ", \"known\": [%s]", known
  device["lo"] = "127.0.0.1"
  for (i = n = split(ENVIRON["ips"], all, "\n"); i > 0; i--) {
    split(all[i], pair, " "); is_own[pair[2]] = 1; device[pair[1]] = pair[2]
    if (pair[2] !~ /:/) { only = pair[2]; ipv4++ }
  }
  # Raft uses the address that is advertised for gossip, with the port that is advertised for RPC
  ip = ip_of(first(set["advertise.serf"], set["addresses.serf"], set["bind_addr"]))
  if (ip ~ /^(0[.]0[.]0[.]0|::)?$/) ip = is_own[seen[name]] ? seen[name] : ipv4 == 1 ? only : ""
  say("ip", ip)
  say("rpc_port", first(port_of(set["advertise.rpc"]), set["ports.rpc"], 4647))
  say("serf_port", first(port_of(set["advertise.serf"]), set["ports.serf"], 4648))

  api = first(ip_of(first(set["addresses.http"], set["bind_addr"], "0.0.0.0")), ip, "127.0.0.1")
  api = api == "0.0.0.0" ? "127.0.0.1" : api == "::" ? "::1" : api
  say("addr", (is_on("tls.http") ? "https://" : "http://") joined(api, first(set["ports.http"], 4646)))
  if (is_on("tls.http") || is_on("tls.rpc")) {
    say("ca", absolute(set["tls.ca_file"])); say("key", absolute(set["tls.key_file"]))
    say("cert", cert = absolute(set["tls.cert_file"]))
    if (is_on("tls.verify_server_hostname")) say("tls_name", "server." region ".nomad")
    else if (cert ~ /^[-A-Za-z0-9_.\/]+$/) {
      one = output("openssl x509 -noout -text -in " cert " 2>/dev/null | grep -o DNS:[^,]* | cut -c 5-")
      sub(/^[*]/, "server", one); say("tls_name", one)
    }
  }
  print " }"
}'
}

# A host may also run a Nomad client, so the first agent counts that is a server.
service=$1 running='' user='' folder='' program='' log='' in_charge='' args=''
pids=$(grep -l '^nomad' /proc/[0-9]*/comm 2>/dev/null | tr -cd '0-9\n')
for pid in $pids; do (from_process "$pid" && describe) && exit; done
for pid in $pids; do (from_process "$pid" && [ -n "$in_charge" ] && [ -z "$args" ] && describe anyway) && exit; done
(from_service "$1" && describe "$in_charge") && exit
for file in /etc/systemd/system/*.service /usr/lib/systemd/system/*nomad*.service /etc/service/*/run /etc/sv/*/run; do
  grep -qs nomad "$file" || continue
  (from_service "$(basename "${file%/run}" .service)" && describe "$in_charge") && exit
done
args=-config=/etc/nomad.d      # as in the packages
describe anyway
