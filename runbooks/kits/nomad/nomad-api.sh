#!/bin/sh
# Asks the Nomad on this host with all that it needs. `nomad-api cli ARGUMENTS` runs `nomad`. `nomad-api PATH OPTIONS` runs
# curl on a path below /v1, which takes a tenth of the CPU time.
set -a
# shellcheck source=/dev/null
. /etc/nomad-api
path=$1
shift
[ "$path" != cli ] || exec nomad "$@"
[ -z "$NOMAD_CACERT" ] || set -- "$@" --cacert "$NOMAD_CACERT" --cert "$NOMAD_CLIENT_CERT" --key "$NOMAD_CLIENT_KEY"
exec curl -fsS -m 20 -H @- "$@" "$NOMAD_ADDR/v1/$path" <<END
X-Nomad-Token: $NOMAD_TOKEN
END
