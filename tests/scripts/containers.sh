#!/bin/sh
# `make containers`: fixed outages of Vault in pods, Consul under podman and kubeadm's etcd. Under the judge of generated outages,
# each must end at full strength, by a certain runbook. Needs root, and the programs of programs.sh in PATH.
#
# ONLY is some cases, such as 'sealed expired'. REFLOAT_BIN is a refloat that is built already.
set -eu
cd "$(dirname "$0")/../.."
target=${CARGO_TARGET_DIR:-target}
mkdir -p "$target/outages"
XDG_CACHE_HOME=$(realpath "$target")/tmp USER=${USER:-$(id -un)}
export XDG_CACHE_HOME USER
result=$(mktemp)
trap 'rm -f "$result"' EXIT

recovers() { # CASE DRILL OUTAGE FILTER [LAB [VERDICT]]; one command of the outage must pass the filter
    case " ${ONLY:-$1} " in *" $1 "*) ;; *) return 0 ;; esac
    "${REFLOAT_BIN:-$target/release/refloat}" --state "$target/outages" --output json \
        drill "runbooks/${2%/*}/tests/${2#*/}.drill.yaml" --outage "${5:-three}: $3" --reduce 0 >"$result" || :
    if [ -s "$result" ] && jq -e ".outages[0] | .full_strength and (.verdict | test(\"${6:-healthy|announced_loss|handed_over}\"))
        and any(.commands[]; $4)" "$result" >/dev/null; then
        jq -r --arg name "$1" '.outages[0] | "\($name): ok, \(.seconds | round) s"' "$result"
    else
        echo "$1: FAILED; expected full strength, and $4. See $target/outages/$1.json" >&2
        cp "$result" "$target/outages/$1.json"
        ended=1
    fi
}

ran() { echo ".followed.runbook == \"$1\""; }

ended=0
recovers sealed vault/pods 'restart leader follower-1 follower-2' "$(ran vault/unseal)"
recovers volume_lost vault/pods 'wipe_data follower-1' "$(ran vault/rejoin)"
recovers quorum_lost vault/pods 'power_off leader follower-1' "$(ran vault/quorum-loss)"
recovers tls_sealed vault/pods 'restart follower-1' "$(ran vault/unseal)" tls
recovers tls_volume_lost vault/pods 'wipe_data follower-1' "$(ran vault/rejoin)" tls
recovers nodes_deleted vault/pods 'power_off vault-1 vault-2; delete_others vault-0' "$(ran vault/quorum-loss)"
recovers hosts_off consul/quorum-loss-podman 'power_off leader follower-1' "$(ran consul/quorum-loss)"
recovers stopped consul/quorum-loss-podman 'stop leader follower-1' "$(ran consul/rejoin-after-leave)"
recovers control_plane_off etcd/kubeadm 'power_off leader follower-1' "$(ran etcd/quorum-loss-restore)"
recovers database_damaged etcd/kubeadm 'damage_data leader' "$(ran etcd/backup-restore)" one lost_by_faults
recovers expired etcd/kubeadm 'bad_setting leader follower-1 follower-2' 'any(.found.causes[]?; .code == "certificate")'
exit "$ended"
