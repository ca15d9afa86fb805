# shellcheck shell=sh
# What the roles of ETCDCTL_USER allow: `root`, `write` for refloat's test keys, or `less`. It fails unless
# authentication is on and etcd tells. Each user may read their own roles.
LC_ALL=C
export LC_ALL
ask() { etcdctl --dial-timeout 6s --command-timeout 6s "$@"; }
! (unset ETCDCTL_USER ETCDCTL_PASSWORD && ask get refloat/canary --keys-only) >/dev/null 2>&1 || exit 1
user=$(ask user get "${ETCDCTL_USER%%:*}") || exit 1
roles=$(printf '%s\n' "$user" | sed -n 's/^Roles://p')
case "$roles " in *' root '*) echo root && exit ;; esac
set -f
ranges=$(for role in $roles; do ask role get "$role" -w fields || exit 1; done) || exit 1
# Any right to write among these keys counts, since several may add up.
printf '%s\n' "$ranges" | awk -F '"' '
  $2 == "PermType" { writes = $0 ~ /WRITE/ }
  $2 == "Key" { key = $4 == "\\x00" ? "" : $4 }
  $2 == "RangeEnd" {
    is_open = $4 == "\\x00"
    if (writes && key < "refloat/canary0" && (is_open || ($4 == "" ? key : $4) > "refloat/canary/")) found = 1
  }
  END { print found ? "write" : "less" }'
