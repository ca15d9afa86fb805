# shellcheck shell=sh
# Exits with 1 if VAULT_TOKEN is shown to be unable to remove Raft peers. One without the policy `default` cannot ask.
# Arguments: the program, and the value for the header X-Forwarded-For or nothing.
unset VAULT_NAMESPACE VAULT_WRAP_TTL VAULT_FORMAT BAO_TOKEN
if has=$("$1" token capabilities ${2:+"-header=X-Forwarded-For=$2"} sys/storage/raft/remove-peer 2>&1); then
  case $has in *root | *update*) ;; *) exit 1 ;; esac
else
  case $has in *'invalid token'*) exit 1 ;; esac
fi
