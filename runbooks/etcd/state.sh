# shellcheck shell=sh
# What a member says of itself, and what keeps it from working, as one JSON object. ETCDCTL_* say how to ask it.
# Arguments: `true` if its process runs, its data folder, its log (a path or journal:UNIT), then its certificates.
#   works    a majority has confirmed a read; for a learner, it follows a leader
#   denied   the login is missing or wrong; `barred`: it is the certificate
#   corrupt  its last start ended because of its data; `why` has that line, or any other error
set +e
LC_ALL=C
export LC_ALL
running=$1 db=$2/member/snap/db log=$3
shift 3
answers=false works=false denied=false barred=false corrupt=false expired=false why='' status='' members=''
wants_login='user name is empty|user name not found|permission denied|authentication failed|invalid auth token'
has() { printf '%s\n' "$1" | grep -Eq "$2"; }
ask() { etcdctl --dial-timeout 6s --command-timeout 6s "$@" 2>&1; }
# A login needs a leader, so what can be asked without one is.
anonymous() { (unset ETCDCTL_USER ETCDCTL_PASSWORD && ask "$@"); }
number() { printf '%s\n' "$status" | sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p" | grep . || echo 0; }

if [ "$running" = true ]; then
  status=$(anonymous endpoint status -w json)
  if has "$status" "$wants_login"; then
    status=$(ask endpoint status -w json)
    ! has "$status" "$wants_login" || denied=true
  fi
  if has "$status" '"raftTerm"'; then
    answers=true
  elif has "$status" 'x509:|tls: |no such file'; then
    barred=true why=$(printf '%s\n' "$status" | grep -Eo '(x509:|tls: |open /)[^"\\]*' | tail -n 1)
  fi
fi

if [ "$(number leader)" = 0 ]; then
  if [ -z "${ETCDCTL_PASSWORD-}" ] && grep -qs "authEnabled$(printf '\001')" "$db"; then
    openssl x509 -noout -subject -in "${ETCDCTL_CERT-}" 2>/dev/null | grep -Eq 'CN ?= ?root($|[,/])' || denied=true
  fi
elif has "$status" '"isLearner":true'; then
  works=true
elif said=$(anonymous get refloat/canary --keys-only); then
  works=true
elif has "$said" "$wants_login"; then # etcd looks at the user after the majority has answered
  works=true
  said=$(ask get refloat/canary --keys-only) || ! has "$said" "$wants_login" || denied=true
fi
if $works && ! has "$status" '"isLearner":true'; then
  members=$({ anonymous member list || ask member list; } | awk -F ', ' '$2 ~ /started$/ {
    gsub(/,/, "\", \"", $4)
    printf "%s{ \"id\": \"%s\", \"name\": \"%s\", \"urls\": [\"%s\"], \"learner\": %s }", comma, $1, $3, $4, $6
    comma = ", " }')
fi

if ! $answers && ! $barred; then # the error that ended the last start, unless its cause is judged anew
  why=$(case $log in
    journal:*) journalctl -o cat -n 500 -u "${log#journal:}" ;;
    *) tail -n 500 "$log" ;;
  esac 2>/dev/null | awk '
    /etcd Version: |"msg":"Running: "|ready to serve client/ { error = "" }
    error == "" && /"level":"(fatal|panic)"| C [|] |^panic: |^fatal error: / { error = $0 }
    END {
      sub(/,"stacktrace".*/, "", error); sub(/.*"msg":"/, "", error); sub(/","error":"/, ": ", error)
      sub(/.* C [|] /, "", error); sub(/"[}]?$/, "", error)
      if (error !~ /no space left|already been bootstrapped|not a directory/) print error
    }')
  ! has "$why" 'crc mismatch|invalid database|checksum error|find database snapshot|freepages|invalid page|already freed|tocommit' ||
    corrupt=true
fi
for certificate in "$@"; do
  if end=$(openssl x509 -noout -enddate -in "$certificate" 2>/dev/null) &&
    ! openssl x509 -noout -checkend 0 -in "$certificate" >/dev/null 2>&1; then
    expired=true why="$certificate expired on ${end#*=}"
  fi
done

cat <<END
{ "answers": $answers, "works": $works, "denied": $denied, "barred": $barred, "corrupt": $corrupt, "expired": $expired,
  "leads": $($works && [ "$(number leader)" = "$(number member_id)" ] && echo true || echo false),
  "revision": $(number revision), "db_size": $(number dbSize), "members": [$members],
  "alarms": [$(printf '%s\n' "$status" | grep -Eo 'alarm:[A-Z]+' | sed 's/alarm:\(.*\)/"\1"/' | paste -sd, -)],
  "why": "$(printf %s "$why" | tr -c ' -~' ' ' | cut -c 1-300 | sed 's/[\\"]/\\&/g')" }
END
