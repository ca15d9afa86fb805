# shellcheck shell=sh
# How etcd runs on this host, as one JSON object: read from its process, else from its service. `problem` says why
# refloat must leave it alone. Arguments: the service and the data folder, if the inventory names them.
set +e
LC_ALL=C
export LC_ALL
service=$1 data=$2 pid='' user='' run='' folder=/ problem='' contained='' keeper='' program=''
of_unit() { systemctl show -p "$1" "$service" 2>/dev/null | sed "s/^$1=//"; }
words_of() { tr '\0' '\n' 2>/dev/null <"/proc/$1/$2"; }
find_service() {
  for run in "/etc/service/$service/run" "/var/service/$service/run" "/service/$service/run" "/etc/sv/$service/run"; do
    [ ! -f "$run" ] || return 0
  done
  run=
  case $(of_unit LoadState) in loaded | masked) ;; *) return 1 ;; esac
}

# The process of a member, and the service that it belongs to. A proxy is none, nor is what offline.sh starts.
for one in $(grep -lx etcd /proc/[0-9]*/comm 2>/dev/null | tr -cd '0-9\n'); do
  words=$(words_of "$one" cmdline)
  case $words in '' | *grpc-proxy* | *gateway?start* | *unix://refloat:*) continue ;; esac
  above=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$one/status" 2>/dev/null)
  parent=$(words_of "$above" cmdline | tr '\n' ' ')
  group=$(grep -vxFf /proc/1/cgroup "/proc/$one/cgroup" 2>/dev/null)
  case $parent in
    'runsv '*) own=${parent#runsv } && own=${own% } ;;
    *) own=$(echo "$group" | sed -n 's|.*/\([^/]*\)\.service$|\1|p' | head -n 1) ;;
  esac
  [ -z "$1" ] || [ "$own" = "${1%.service}" ] || [ -z "$own" ] || continue
  environment=$(words_of "$one" environ)
  here=$(readlink "/proc/$one/cwd") || continue # it has just ended
  [ -z "$pid" ] || problem='several members run here: name the service of one as etcd_service in the inventory'
  pid=$one arguments=$words variables=$environment service=${own:-$1} folder=$here
  program=$(readlink "/proc/$pid/exe")
  uid=$(sed -n 's/^Uid:[^0-9]*\([0-9]*\).*/\1/p' "/proc/$pid/status" 2>/dev/null)
  user=$(id -nu "$uid" 2>/dev/null || echo "$uid")
  case $own:$group in :*kubepods* | :*docker* | :*libpod*) contained=true ;; esac
  case $above:$parent in
    *containerd-shim* | *conmon*) contained=true ;;
    1:* | *:'runsv '* | *sh\ *etcd*) [ -n "$own" ] || keeper='no service' ;;
    *) keeper=${parent%% *} ;;
  esac
done
if [ -z "$service" ]; then
  for service in etcd $(grep -ls '^ExecStart=[^ ]*/etcd\( \|$\)' /etc/systemd/system/*.service \
    /usr/lib/systemd/system/*.service | sed 's|.*/||; s/\.service$//') etcd; do
    ! find_service || break
  done
fi
find_service || problem=${problem:-"it has no service $service of systemd or runit: install etcd, or set etcd_service"}

# The settings as NAME=VALUE, by the names of the flags. A flag counts more than a variable, and a file alone.
settings=$(if [ -n "$pid" ] && [ -n "$variables" ]; then
  printf '%s\n' "$variables" | sed -n 's/^ETCD_/variable &/p'
  printf '%s\n' "$arguments" | sed '1d; s/^/argument /'
elif [ -n "$run" ]; then
  echo "script $run"
else
  echo "variables $(of_unit Environment)"
  of_unit EnvironmentFiles | sed 's/ (ignore_errors=[a-z]*)$//; s/^/file /'
  echo "user $(of_unit User)"
  echo "folder $(of_unit WorkingDirectory)"
  of_unit ExecStart | sed 's/.*argv\[\]=//; s/ ; .*//; s/^/command /'
fi | awk -v host="$(uname -n)" -v folder="$folder" -v q="'" '
function trim(text) { sub(/^[ \t]+/, "", text); sub(/[ \t\r]+$/, "", text); return text }
function unquoted(text) { return text ~ "^(\".*\"|" q ".*" q ")$" ? substr(text, 2, length(text) - 2) : text }
function assign(text,   at) { at = index(text, "="); env[substr(text, 1, at - 1)] = substr(text, at + 1) }
# Splits a line into word[1..n] as a shell does. What only a shell can work out becomes "$?".
function words(text, expand,   n, c, quote, open, name, other, value) {
  n = 0
  while (text != "") {
    c = substr(text, 1, 1); text = substr(text, 2)
    if (quote == "" && c ~ /[ \t\r;]/) { open = 0; continue }
    if (quote == "" && c == "#" && !open) break
    if (expand && quote != q && c == "$" && match(text, /^([A-Za-z_][A-Za-z_0-9]*|[{][^}]*[}]|[(][^)]*[)])/)) {
      name = substr(text, 1, RLENGTH); text = substr(text, RLENGTH + 1); other = ""
      gsub(/[{}]/, "", name)
      if (match(name, /^[A-Za-z_0-9]+:?[-=]/)) { other = substr(name, RLENGTH + 1); sub(/:?[-=].*/, "", name) }
      value = name == "(hostname)" ? host : name ~ /[^A-Za-z_0-9]/ ? "$?" : env[name] != "" ? env[name] : other
      if (quote == "" && value ~ /[ \t]/ && value !~ /[$]/) { text = value text; continue }
      c = value
    } else if (c == "\\" && quote != q) { c = substr(text, 1, 1); text = substr(text, 2) }
    else if (c == quote) { quote = ""; c = "" }
    else if (quote == "" && (c == "\"" || c == q)) { quote = c; c = "" }
    else if (expand && quote != q && c == "`") c = "$?"
    if (!open) word[++n] = ""
    open = 1; word[n] = word[n] c
  }
  return n
}
function lines(file, all,   n, text, more) {
  while ((getline text < file) > 0) {
    sub(/\r$/, "", text)
    if (more) all[n] = all[n] text; else all[++n] = text
    more = all[n] !~ /^[ \t]*#/ && sub(/\\$/, "", all[n])
  }
  close(file)
  return n
}
function script(file,   all, n, i) {
  if (seen[file]++) return
  n = lines(file, all)
  for (i = 1; i <= n; i++) command(all[i])
}
function is_script(file,   text) {
  if (file !~ /^\// || system("test -f " q file q)) return 0
  file = "head -c 2 " q file q; file | getline text; close(file)
  return text == "#!"
}
function command(text,   n, i, w, starts, list, file, value) {
  n = words(text, 1)
  for (i = 1; i <= n; i++) w[i] = word[i]
  for (i = 1; i <= n; i++) {
    starts = i == 1 || starts || w[i - 1] == "exec"
    if (w[i] ~ /^[A-Za-z_][A-Za-z_0-9]*=/) assign(w[i])
    else if (w[i] == "." || w[i] == "source") script(w[++i] ~ /^\// ? w[i] : base "/" w[i])
    else if (w[i] == "cd") folder = w[++i]
    else if (!starts) continue
    else if (w[i] ~ /(^|\/)(docker|podman|nerdctl|ctr|rkt)$/) set["contained"] = "true"
    else if (w[i] ~ /^-[uU]$|(^|\/)(setuidgid|gosu|su-exec)$/) { set["user"] = w[++i]; sub(/:.*/, "", set["user"]) }
    else if (w[i] == "-e" || w[i] ~ /(^|\/)envdir$/) {
      list = "find " q (w[++i] ~ /^\// ? w[i] : base "/" w[i]) q "/ -type f 2>/dev/null"
      while ((list | getline file) > 0) {
        value = ""; getline value < file; close(file); sub(/.*\//, "", file); env[file] = trim(value)
      }
    } else if (is_script(w[i]) && w[i] ~ /etcd[^\/]*$/) {
      script(w[i])
      while (i < n) argument[++count] = w[++i]
    } else if (w[i] ~ /(^|\/)etcd$/) {
      set["program"] = w[i]; count = 0
      while (i < n) argument[++count] = w[++i]
    } else if (w[i] !~ /^-|(^|\/)(exec|env|chpst|nice|ionice|sh|bash)$|^[0-9]+$/) starts = 0
  }
}
function yaml(file,   all, n, i, key, value, section, at) {
  n = lines(file, all)
  if (!n) set["unread"] = file
  if (all[1] ~ /^[ \t]*[{]/) { # JSON: one key on each line
    for (i = 1; i <= n; i++) value = value all[i]
    gsub(/[ \t]*"[ \t]*:[ \t]*/, "\": ", value); gsub(/[{]/, "\n", value); gsub(/[}]/, "\nend:", value)
    gsub(/,[ \t]*"/, "\n\"", value)
    n = split(value, all, "\n"); at = 1
  }
  for (i = 1; i <= n; i++) {
    value = all[i]; sub(/(^|[ \t])#.*/, "", value); value = trim(value)
    if (match(value, /^[^ :]+:([ \t]|$)/)) {
      key = value; sub(/:.*/, "", key); key = unquoted(key); value = trim(substr(value, RLENGTH + 1))
      if (key ~ /-transport-security$/) section = key
      else if (at ? key == "end" : all[i] !~ /^[ \t]/) section = ""
      if (section ~ /^peer/) key = "peer-" key
      set[key] = value ~ /^[>|]-?$/ ? "" : unquoted(value)
    } else if (value != "" && key != "") set[key] = set[key] value
  }
}
{ kind = $1; rest = substr($0, length(kind) + 2) }
kind == "variable" { assign(rest) }
kind == "argument" { argument[++count] = rest }
kind == "variables" { n = words(rest, 0); for (i = 1; i <= n; i++) assign(word[i]) }
kind == "file" && rest != "" {
  n = lines(rest, all)
  for (i = 1; i <= n; i++) if (all[i] ~ /^[ \t]*[A-Za-z_][A-Za-z_0-9]*[ \t]*=/) {
    at = index(all[i], "="); env[trim(substr(all[i], 1, at - 1))] = unquoted(trim(substr(all[i], at + 1)))
  }
}
kind == "user" { set["user"] = rest }
kind == "folder" && rest ~ /\// { folder = substr(rest, index(rest, "/")) }
kind == "command" { command(rest) }
kind == "script" { base = rest; sub(/\/run$/, "", base); folder = base; script(rest) }
END {
  for (name in env) if (name ~ /^ETCD_/ && env[name] != "") {
    key = tolower(substr(name, 6)); gsub(/_/, "-", key); flag[key] = env[name]
  }
  for (i = 1; i <= count; i++) if (sub(/^--?/, "", argument[i])) {
    key = argument[i]; sub(/=.*/, "", key)
    if (key != argument[i]) flag[key] = unquoted(substr(argument[i], length(key) + 2))
    else flag[key] = i < count && argument[i + 1] !~ /^-/ ? argument[++i] : "true"
  }
  if ("config-file" in flag) yaml((flag["config-file"] ~ /^\// ? "" : folder "/") flag["config-file"])
  else for (key in flag) set[key] = flag[key]
  if (set["name"] == "") set["name"] = "default"
  if (set["data-dir"] == "") set["data-dir"] = set["name"] ".etcd"
  sub(/\/$/, "", folder)
  for (key in set) if (set[key] != "") {
    if (key ~ /-(dir|file)$/) { sub(/\/+$/, "", set[key]); if (set[key] !~ /^\//) set[key] = folder "/" set[key] }
    if (key ~ /-urls$/) gsub(/[ \t]/, "", set[key])
    print key "=" set[key]
  }
}')
get() { printf '%s\n' "$settings" | sed -n "s/^$1=//p" | grep . || printf '%s' "${2-}"; }

[ -x "${program:-}" ] || program=$(command -v "$(get program etcd)")
[ -z "$program" ] || PATH=${program%/*}:$PATH
data=${data:-$(get data-dir)}
manifest=$(grep -ls '^[ -]*\(name\|component\): *etcd' /etc/kubernetes/manifests/* \
  /var/lib/rancher/rke2/agent/pod-manifests/* | head -n 1)
if [ -n "$manifest" ]; then
  problem="the kubelet runs it as a static pod, from $manifest"
elif [ -n "${contained:-$(get contained)}" ]; then
  problem='it runs in a container, or in a pod of a kubelet'
elif [ -n "$keeper" ]; then
  problem="$keeper is in charge of its process $pid, and not systemd or runit"
elif [ -n "$problem" ]; then
  :
elif [ "$(get force-new-cluster)" = true ]; then
  problem='its settings have force-new-cluster, which splits a cluster at the next start: take that out'
elif [ -z "$pid" ] && [ -z "$(get program)" ]; then
  problem="its service $service is masked, or does not show how it starts etcd: start it, and try again"
elif [ -z "$program" ] || ! command -v etcdctl >/dev/null; then
  problem='etcd or etcdctl is not installed'
elif [ -n "$(get unread)" ]; then
  problem="$(get unread) cannot be read"
elif { echo "$data" && printf '%s\n' "$settings" | grep -E '^(name|wal-dir|.*-urls|.*-file)='; } | grep -qF '$?'; then
  problem="its service $service works out its settings when it starts: start it, and try again"
fi

# Where a client on this host gets in. A certificate is made for the address that the member advertises.
advertised=$(get advertise-client-urls http://localhost:2379)
listens=$(get listen-client-urls http://localhost:2379 | tr , '\n')
url=$(echo "$listens" | grep '^http:' | sed 's|//0\.0\.0\.0:|//127.0.0.1:|; s|//\[::\]:|//[::1]:|' | head -n 1)
if [ -z "$url" ]; then
  case $listens in
    *"${advertised%%,*}"* | *//0.0.0.0:* | *//\[::\]:*) url=${advertised%%,*} ;;
    *) url=$(echo "$listens" | head -n 1) ;;
  esac
fi
cert='' key=''
if [ -n "$(get trusted-ca-file)" ] || [ "$(get client-cert-auth)" = true ]; then
  cert=$(get cert-file) key=$(get key-file)
  if openssl x509 -noout -purpose -in "$cert" 2>/dev/null | grep -q '^SSL client : No'; then
    cert=$(get peer-client-cert-file "$(get peer-cert-file)") key=$(get peer-client-key-file "$(get peer-key-file)")
  fi
fi
log=journal:$service
[ -z "$run" ] || log=$(sed -n 's|.*svlogd.* \(/[^ ]*\) *$|\1/current|p' "${run%/run}/log/run" 2>/dev/null)

text() { sed 's/[\\"]/\\&/g; s/.*/"&"/' | paste -sd, -; }
say() { printf '"%s": %s,\n' "$1" "$(if [ -n "$2" ]; then printf '%s\n' "$2" | text; else echo null; fi)"; }
echo '{'
say problem "$problem"
say service "$service"
say user "${user:-$(get user "$(stat -L -c %U "$data" 2>/dev/null || echo root)")}"
say version "$([ -n "$problem" ] || "$program" --version | sed -n 's/^etcd Version: //p')"
say path "$PATH"
say log "$log"
say name "$(get name)"
say data_dir "$data"
say wal_dir "$(get wal-dir)"
say peer_url "$(get initial-advertise-peer-urls http://localhost:2380)"
say client_url "$url"
say advertised "$advertised"
say server_cert "$(get cert-file)"
say peer_cert "$(get peer-cert-file)"
say cert "$cert"
say key "$key"
echo "\"quota\": $(get quota-backend-bytes 0 | sed 's/^0$/2147483648/; s/.*[^-0-9].*/-1/'),"
echo "\"addresses\": [$({ hostname -I || ip -o addr | sed 's|.*inet6* \([^/]*\).*|\1|'; } 2>/dev/null |
  tr ' ' '\n' | grep . | text)],"
say peer_flags "$(printf '%s\n' "$settings" | sed 's/^/--/' | grep -E \
  -e '^--peer-((client-)?(cert|key)-file|trusted-ca-file|client-cert-auth|auto-tls|cert-allowed-(cn|hostname))=[^[]' \
  -e '^--(experimental-)?peer-skip-client-san-verification=' \
  -e '^--(listen-peer-urls|heartbeat-interval|election-timeout|quota-backend-bytes|max-request-bytes)=' |
  paste -sd'|' -)"
echo "\"running\": $([ -n "$pid" ] && echo true || echo false) }"
