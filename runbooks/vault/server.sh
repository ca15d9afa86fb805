# shellcheck shell=sh
# What a Vault server is on this host, as one JSON object: read from its process, else from its service, and from the
# settings and variables that these name. What is not known is left out. It reads only, and needs sh and awk.
# Arguments: the name of its service; the address of the host, for one that the settings work out; `token` to print
# only the token of its transit seal, which is otherwise never printed.
set +e
LC_ALL=C
export LC_ALL
service=$1 pid='' folder=/ manager='' run='' age='' log=''
of_unit() { systemctl show -p "$1" "$service" 2>/dev/null | sed "s/^$1=//"; }
lines_of() { tr '\0' '\n' 2>/dev/null <"/proc/$1/$2"; }
is_server() { lines_of "$1" cmdline | sed -n '/^\(.*\/\)\{0,1\}vault[^/]*$/ { n; p; q; }' | grep -qx server; }
find_service() {
  if [ -d /run/systemd/system ] && [ "$(of_unit LoadState)" = loaded ]; then
    case $(of_unit ExecStart) in *' agent '* | *' proxy '*) return 1 ;; esac
    manager=systemd && return
  fi
  for run in "/etc/service/$service/run" "/service/$service/run" "/var/service/$service/run" "/etc/sv/$service/run"; do
    [ ! -f "$run" ] || { manager=runit && return; }
  done
  run=/etc/conf.d/$service
  [ -f "/etc/init.d/$service" ] && manager=init
}
# The variables that a file of a shell or of systemd sets.
assigned() { tr -d '\r' 2>/dev/null <"$1" | sed -n 's/^[[:space:]]*\(export  *\)\{0,1\}\([A-Za-z_0-9]*\) *= */\2=/p' |
  sed -e 's/="\([^"]*\)".*/=\1/; t' -e "s/='\\([^']*\\)'.*/=\\1/; t" -e 's/  *#.*//; s/ *$//'; }

# its service: the one that is named, else one that starts a server
if ! find_service; then
  other=$(grep -lE '^[^#]*vault[^/ ]* +server' /etc/systemd/system/*.service /usr/lib/systemd/system/*.service \
    /etc/service/*/run 2>/dev/null | sed 's|/run$||; s|\.service$||; s|.*/||; q')
  service=${other:-$service}
  find_service
fi

# its process: that of the service, else any. One that another service runs is another Vault, such as that of the seal.
unit_of() {
  own=$(sed -n 's|.*/\([^/]*\)\.service$|\1|p' "/proc/$1/cgroup" | sed 1q)
  [ -n "$own" ] && systemctl show -p MainPID "$own" 2>/dev/null | grep -qx "MainPID=$1"
}
is_foreign() {
  [ -n "$manager" ] && [ "$1" != "$main" ] &&
    { { unit_of "$1" && [ "$own" != "$service" ]; } || grep -qsx "$1" /etc/service/*/supervise/pid; }
}
main=$(of_unit MainPID; cat "${run%/run}/supervise/pid" 2>/dev/null)
for one in $main $(grep -l '^vault' /proc/[0-9]*/comm 2>/dev/null | tr -cd '0-9\n'); do
  if [ "$one" != 0 ] && is_server "$one" && ! is_foreign "$one"; then pid=$one && break; fi
done

if [ -n "$pid" ]; then
  args=$(lines_of "$pid" cmdline)
  variables=$(lines_of "$pid" environ)
  folder=$(readlink "/proc/$pid/cwd")
  user=$(sed -n 's/^Uid:[^0-9]*\([0-9]*\).*/\1/p' "/proc/$pid/status")
  user=$(id -nu "$user" 2>/dev/null || echo "$user")
  age=$(cat /proc/uptime "/proc/$pid/stat" | awk 'NR == 1 { up = $1 } NR == 2 { printf "%d", up - $22 / 100 }')
  if unit_of "$pid"; then
    service=$own manager=systemd
  elif [ "$manager" != init ] && [ "$manager:$own" != "systemd:$service" ] && [ "$main" != "$pid" ]; then
    manager=                   # it was started by hand, so no service stops it
  fi
  [ "$(readlink "/proc/$pid/ns/pid")" = "$(readlink /proc/self/ns/pid)" ] || foreign='a container'
  [ -n "$manager" ] || case $(cat "/proc/$pid/cgroup") in *kubepods*) foreign='a kubelet' ;; */nomad*) foreign=Nomad ;; esac
fi
if [ -n "$pid" ] && ! is_server "$pid"; then # it has ended meanwhile, as one does that crashes at each start
  pid='' age='' foreign='' manager=''
  find_service
fi

# its service, where nothing runs: how it would be started
if [ -z "$pid" ] && [ "$manager" = systemd ]; then
  args=$(of_unit ExecStart | sed 's/.*argv\[\]=//; s/ ; .*//')
  variables=$(of_unit Environment | xargs printf '%s\n' &&
    of_unit EnvironmentFiles | sed 's/ (ignore_errors.*//' | while IFS= read -r one; do assigned "$one"; done)
  user=$(of_unit User) folder=$(of_unit WorkingDirectory | tr -d '!')
  user=${user:-root}
  run=${args%% *}              # a script may start Vault
  [ "$(head -c 2 "$run" 2>/dev/null)" = '#!' ] || run=
fi
if [ -z "$pid" ] && [ -f "$run" ]; then
  script=$(tr -d '\r' <"$run" | sed -e '/^ *#/d' -e ':a' -e '/\\$/N; s/\\\n//; ta')
  args=$(echo "$script" | grep -E '[ "]server( |$)' | tail -n 1 | sed 's/^[a-z_]*=//')
  one=$(expr " $args" : '.* -u  *\([^ :]*\)') && user=$one
  [ "$manager" != runit ] || folder=${run%/run}
  variables=$(echo "${variables-}"
    assigned "$run"
    echo "$script" | tr ';&' '[\n*]' | sed -n 's/^ *\(\.\|source\)  *\([^ ]*\).*/\2/p' |
      while IFS= read -r one; do assigned "$one"; done
    for one in $(expr " $args" : '.* -e  *\([^ ]*\)'); do
      (cd "$folder" && cd "$one" && for name in *; do echo "$name=$(sed 1q "$name")"; done)
    done
    echo "$args" | tr -s ' ' '\n' | tr -d "\"'" | grep '^[A-Z_]*=')
fi
[ -n "$pid" ] || case " $args" in *[\ /]docker\ * | *[\ /]podman\ * | *[\ /]nerdctl\ *) foreign='a container' ;; esac

# A service manager fills in variables, and splits words.
export variables
[ -n "$pid" ] || args=$(echo "$args" | awk '
  BEGIN { n = split(ENVIRON["variables"], all, "\n"); for (i = 1; i <= n; i++) if ((at = index(all[i], "="))) is[substr(all[i], 1, at - 1)] = substr(all[i], at + 1) }
  { while (match($0, /[$][{]?[A-Za-z_0-9]+[}]?/)) {
      name = substr($0, RSTART, RLENGTH); gsub(/[${}]/, "", name)
      printf "%s%s", substr($0, 1, RSTART - 1), is[name]; $0 = substr($0, RSTART + RLENGTH)
    }
    print }' | tr -d "\"'" | tr -s ' ' '\n')

case $manager in
  systemd) log=journal:$service.service ;;
  runit) log=$(sed -n 's|.*svlogd.* \(/[^ ]*\) *$|\1/current|p' "${run%/run}/log/run" 2>/dev/null) ;;
esac
if [ -n "$pid" ] && out=$(readlink "/proc/$pid/fd/2") && [ -f "$out" ]; then log=$out; fi

# its settings, in the order in which Vault reads them
files=$(echo "$args" | awk '
  /^--?config$/ { getline; print; n++ }
  sub(/^--?config=/, "") { print; n++ }
  END { if (!n) print "/etc/vault.hcl\n/etc/vault.d" }' | while IFS= read -r one; do
  case $one in /*) ;; *) one=$folder/$one ;; esac
  [ -d "$one" ] || echo "$one"
  for file in "$one"/*; do
    case $file in *.hcl | *.json) echo "$file" ;; esac
  done
done)

export files
guessed=1
case $args in *-config*) guessed= ;; esac
exec awk -v pid="$pid" -v age="$age" -v service="$service" -v manager="$manager" -v foreign="${foreign-}" -v user="${user-}" \
  -v log_to="$log" -v folder="${folder%/}" -v here="$2" -v only="${3-}" -v guessed="$guessed" '
# HCL writes `listener "tcp" {`, and JSON `"listener": { "tcp": {`, also in lists. Both give the path `listener.tcp`.
# `set` has what is set by its path, and `nth` the same for each block of that path.
function path() { return at[depth] == "" || key == "" ? at[depth] key : at[depth] "." key }
function open(list) {
  at[depth + 1] = path(); is_list[++depth] = list; key = ""; equals = 0
  if (!list) blocks[at[depth]]++
}
function word(text) {
  if (equals) { set[path()] = nth[at[depth], blocks[at[depth]], key] = text; key = ""; equals = 0 }
  else if (!is_list[depth]) key = key == "" ? text : key "." text
}
# The text in quotes with which `rest` begins.
function quoted(   text, i, c) {
  for (i = 2; (c = substr(rest, i, 1)) != "\"" && c != ""; i++) text = text (c == "\\" ? substr(rest, ++i, 1) : c)
  rest = substr(rest, i + 1)
  return text
}
function line(text,   end) {
  if (until != "") {
    gsub(/[ \t\r]/, "", text)
    if (text == until) { until = ""; word("") }
    return
  }
  sub(/^\357\273\277/, "", text)
  for (rest = text; rest != "";) {
    if (comment) {
      if (!(end = index(rest, "*/"))) return
      rest = substr(rest, end + 2); comment = 0
    } else if (match(rest, /^[ \t\r,]+/)) rest = substr(rest, RLENGTH + 1)
    else if (rest ~ /^(#|\/\/)/) return
    else if (rest ~ /^\/[*]/) { comment = 1; rest = substr(rest, 3) }
    else if (match(rest, /^<<-?/)) { until = substr(rest, RLENGTH + 1); sub(/[ \t\r]+$/, "", until); return }
    else if (rest ~ /^"/) word(quoted())
    else if (match(rest, /^[^][ \t\r,"{}=:#]+/)) { end = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1); word(end) }
    else {
      end = substr(rest, 1, 1); rest = substr(rest, 2)
      if (end == "{" || end == "[") open(end == "[")
      else if (end == "}" || end == "]") { if (depth) depth--; key = ""; equals = 0 }
      else equals = 1
    }
  }
}
function first(a, b, c, d) { return a != "" ? a : b != "" ? b : c != "" ? c : d }
function yes(text) { return tolower(text) ~ /^(1|t|true)$/ }
function absolute(file) { sub(/^[.]\//, "", file); return file ~ /^[^\/]/ ? folder "/" file : file }
function content(file,   text) { getline text < file; close(file); sub(/\r$/, "", text); return text }
function say(name, value) {
  if (value == "") return
  gsub(/\\/, "&&", value); gsub(/"/, "\\\"", value); gsub(/[\001-\037]/, " ", value)
  printf ",\n  \"%s\": \"%s\"", name, value
}
function port_of(address, usual) { sub(/\/$/, "", address); return match(address, /:[0-9]+$/) ? substr(address, RSTART + 1) : usual }
function host_of(address) { sub(/^[a-z]+:\/\//, "", address); sub(/\/$/, "", address); sub(/:[0-9]+$/, "", address); return address }
function listener(name) { return nth["listener.tcp", chosen, name] }
function joining(name) { return absolute(set[raft ".retry_join." name]) }
function transit(name) { return set["seal.transit." name] }
# A setting of the seal may name a variable or a file.
function given(text) { return sub(/^env:\/\//, "", text) ? env[text] : sub(/^file:\/\//, "", text) ? content(absolute(text)) : text }
BEGIN {
  n = split(ENVIRON["variables"], all, "\n")
  for (i = 1; i <= n; i++) if ((j = index(all[i], "="))) env[substr(all[i], 1, j - 1)] = substr(all[i], j + 1)
  n = split(ENVIRON["files"], all, "\n")
  for (i = 1; i <= n; i++) {
    depth = comment = equals = 0; key = until = ""
    while ((getline text < all[i]) > 0) line(text)
    close(all[i])
  }
  token = given(first(transit("token"), env["VAULT_TRANSIT_SEAL_TOKEN"], env["VAULT_TOKEN"]))
  if (only == "token") { print token; exit }
  for (name in blocks) {
    if (split(name, all, ".") != 2) continue
    if (all[1] == "storage" || all[1] == "backend") { storage = all[2]; raft = name }
    if (all[1] == "seal" && !yes(set[name ".disabled"])) seal = all[2]
  }
  if (guessed && storage != "raft") storage = ""   # the sample that comes with the package
  seal = first(env["VAULT_SEAL_TYPE"], seal, storage == "" ? "" : "shamir")
  printf "{ \"running\": %s, \"age\": %d", pid == "" ? "false" : "true", age
  say("service", service); say("manager", manager); say("foreign", foreign); say("user", user); say("log", log_to)
  say("storage", storage); say("seal", seal)
  data = absolute(first(env["VAULT_RAFT_PATH"], set[raft ".path"]))
  sub(/\/+$/, "", data)
  if (storage == "raft") {
    say("data_dir", data)
    say("node_id", first(env["VAULT_RAFT_NODE_ID"], set[raft ".node_id"]))
  }

  # the listener that asks least of a client, and the one for other hosts
  for (i = blocks["listener.tcp"]; i > 0; i--) {
    chosen = i
    cost = yes(listener("tls_require_and_verify_client_cert")) + 2 * (listener("role") == "metrics_only") + \
      2 * (listener("proxy_protocol_behavior") == "use_always")
    if (!best || cost <= least) { best = i; least = cost }
    if (listener("role") != "metrics_only" && listener("address") !~ /^(127[.]|localhost|[[]::1[]]|$)/) outer = i
    if (yes(listener("tls_require_and_verify_client_cert"))) mutual = i
  }
  if ((chosen = best)) {
    address = first(listener("address"), "127.0.0.1:8200")
    port = port_of(address, 8200); address = host_of(address)
    address = address ~ /[{][{]/ ? (here ~ /:/ ? "[" here "]" : here) : address ~ /^(0[.]0[.]0[.]0|[[]::[]])?$/ ? "127.0.0.1" : address
    say("http_addr", (yes(listener("tls_disable")) ? "http://" : "https://") address ":" port)
    chosen = outer ? outer : best
    say("api_port", port_of(listener("address"), 8200))
    if (!yes(listener("tls_disable"))) say("certificate", absolute(listener("tls_cert_file")))
    if ((chosen = mutual)) {
      say("cert", first(joining("leader_client_cert_file"), absolute(listener("tls_cert_file"))))
      say("key", first(joining("leader_client_key_file"), absolute(listener("tls_key_file"))))
    }
  }
  address = first(env["VAULT_API_ADDR"], env["VAULT_REDIRECT_ADDR"], set[raft ".api_addr"], set["api_addr"])
  if (address !~ /[{][{]|[$]/) say("api_addr", address)
  address = first(env["VAULT_CLUSTER_ADDR"], set[raft ".cluster_addr"], set["cluster_addr"])
  if (address != "") say("rpc_port", port_of(address, 443))
  if (address !~ /[{][{]|[$]/) say("address", host_of(address))   # else Vault works it out itself

  if (seal == "transit") {
    address = given(first(transit("address"), env["VAULT_TRANSIT_SEAL_ADDR"], env["VAULT_ADDR"], "https://127.0.0.1:8200"))
    say("seal_addr", address); say("seal_port", host_of(address) ":" port_of(address, address ~ /^http:/ ? 80 : 443))
    mount = first(env["VAULT_TRANSIT_SEAL_MOUNT_PATH"], transit("mount_path"))
    gsub(/^\/|\/$/, "", mount)
    say("seal_mount", mount); say("seal_token", token == "" ? "missing" : "")
    say("seal_namespace", first(env["VAULT_NAMESPACE"], transit("namespace")))
    say("seal_ca", absolute(first(transit("tls_ca_cert"), env["VAULT_CACERT"])))
    say("seal_cert", absolute(first(transit("tls_client_cert"), env["VAULT_CLIENT_CERT"])))
    say("seal_key", absolute(first(transit("tls_client_key"), env["VAULT_CLIENT_KEY"])))
    say("seal_server_name", first(transit("tls_server_name"), env["VAULT_TLS_SERVER_NAME"]))
    say("seal_skip_verify", first(transit("tls_skip_verify"), env["VAULT_SKIP_VERIFY"]))
  }
  print "\n}"
}'
