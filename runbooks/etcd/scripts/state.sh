# shellcheck shell=sh
# What a member says of itself, as one JSON object. ETCDCTL_* say how to ask it.
# Arguments: `true` if its process runs, and the URLs at which it listens for peers.
#   works    a majority has confirmed a read; for a learner, it follows a leader. `serves` says how that read ended
#   frozen   it answers neither clients nor peers
#   denied   the login is missing or wrong; `barred`: it is the certificate, and `why` has the error
#   closed   it does not tell its status without a login, so `leader`, `revision`, `db_size` and `alarms` are not known
set +e
LC_ALL=C
export LC_ALL
answers=false works=false denied=false barred=false closed=false frozen=false learner=false
why='' status='' members='' serves=''
wants_login='user name is empty|user name not found|permission denied|authentication failed|invalid auth token'
has() { printf '%s\n' "$1" | grep -Eq "$2"; }
ask() { etcdctl --dial-timeout 6s --command-timeout 6s "$@" 2>&1; }
# A login needs a leader, so what can be asked without one is.
anonymous() { (unset ETCDCTL_USER ETCDCTL_PASSWORD && ask "$@"); }
number() { printf '%s\n' "$status" | sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p" | grep . || echo 0; }

if [ "$1" = true ]; then
  status=$(anonymous endpoint status -w json)
  if has "$status" '"raftTerm"'; then
    answers=true
  elif has "$status" "$wants_login"; then # since 3.5.28
    answers=true closed=true
  elif has "$status" 'x509:|tls: |no such file'; then
    barred=true why=$(printf '%s\n' "$status" | grep -Eo '(x509:|tls: |open /)[^"\\]*' | tail -n 1)
  elif peer=${2%%,*} && [ -n "$peer" ]; then # a port with TLS answers this too, by closing
    # shellcheck disable=SC2016 # they are that shell's own
    sent=$(timeout 3 bash -c 'exec 3<>"/dev/tcp/${1%:*}/${1##*:}" && printf "GET /version HTTP/1.0\r\n\r\n" >&3 &&
      echo sent && read -r <&3' peer "$(echo "${peer#*//}" | tr -d '[]/')" 2>/dev/null)
    case $?:$sent in 124:sent | 143:sent) frozen=true ;; esac
  fi
fi

if ! $closed && [ "$(number leader)" = 0 ]; then
  :
elif has "$status" '"isLearner":true'; then
  works=true learner=true
elif said=$(anonymous get refloat/canary --keys-only); then
  works=true
elif has "$said" 'not supported for learner'; then # it takes no login, and answers only once it has followed a leader
  works=true learner=true
elif has "$said" "$wants_login"; then # etcd looks at the user after the majority has answered
  works=true
  said=$(ask get refloat/canary --keys-only) || ! has "$said" "$wants_login" || denied=true
elif has "$said" 'deadline|timed out'; then
  serves=hung
else
  serves=refused
fi
! $works || serves=ok
if $closed && $works && ! $learner; then
  status=$(ask endpoint status -w json)
  ! has "$status" "$wants_login" || denied=true
  ! has "$status" '"raftTerm"' || closed=false
fi
if $works && ! $learner; then
  members=$({ anonymous member list || ask member list; } | awk -F ', ' '$2 ~ /started$/ {
    gsub(/,/, "\", \"", $4)
    printf "%s{ \"id\": \"%s\", \"name\": \"%s\", \"urls\": [\"%s\"], \"learner\": %s }", comma, $1, $3, $4, $6
    comma = ", " }')
fi

cat <<END
{ "answers": $answers, "works": $works, "denied": $denied, "barred": $barred, "closed": $closed,
  "frozen": $frozen, "leader": "$(printf '%x\n' "$(number leader)" | grep -vx 0)", "serves": "$serves",
  "revision": $(number revision), "db_size": $(number dbSize), "members": [$members],
  "alarms": [$(printf '%s\n' "$status" | grep -Eo 'alarm:[A-Z]+' | sed 's/alarm:\(.*\)/"\1"/' | paste -sd, -)],
  "why": "$(printf %s "$why" | tr -c ' -~' ' ' | cut -c 1-300 | sed 's/[\\"]/\\&/g')" }
END
