#!/bin/bash
# `make pods`: outages of Consul in the pods of a real Kubernetes, one after the other in one lab. Each ends at full strength,
# by what `diagnose` recommends. Needs root, and the programs of programs.sh in PATH.
#
# Usage: pods.sh [OUTAGE...]; REFLOAT_BIN is a refloat that is built already, LAB the folder of a lab that runs.
# shellcheck disable=SC2317  # the outages and the conditions are called by name
set -euo pipefail
cd "$(dirname "$0")/../.."
refloat=$(realpath "${REFLOAT_BIN:-${CARGO_TARGET_DIR:-target}/release/refloat}")
work=$(mktemp -d)
trap '[ -n "${LAB-}" ] || lab down >/dev/null; rm -rf "$work"' EXIT
said=$work/said one=consul-server-1 two=consul-server-2 three=consul-server-3

lab() { "$refloat" lab --dir "${LAB:-$work/lab}" "$@"; }
kube() { lab run -- kubectl --namespace consul "$@"; }
in_pod() { kube exec "$1" -c consul -- timeout 30 env "CONSUL_HTTP_TOKEN=${CONSUL_HTTP_TOKEN-}" "${@:2}"; }
on_node() { lab break run "$@" >/dev/null; }
verb() { lab run -- env ${as:+"KUBECONFIG=$as"} "$refloat" --state "$work/state" "$@" </dev/null; }

fail() {
    tail -n 40 "$said"
    [ ! -s "$work/followed" ] || { echo 'It followed:' && cat "$work/followed" && diagnose && cat "$said"; }
    kube get pods -o wide
    echo "FAILED: $*"
    exit 1
}

await() { # COMMAND...
    local end=$((SECONDS + 360))
    until "$@" >"$said" 2>&1; do
        [ $SECONDS -lt $end ] || fail "never: $*"
        sleep 2
    done
}

says() { grep -qF -- "$1" "$said" || fail "expected: $1"; }
lacks() { ! grep -qF -- "$1" "$said" || fail "did not expect: $1"; }
diagnose() { verb diagnose -i consul/pods >"$said" 2>&1 || :; }
diagnosis_says() { verb diagnose -i consul/pods 2>&1 | tee "$work/last" || :; grep -qF -- "$1" "$work/last"; }

confirmed() { # EXIT RUNBOOK ARGUMENT...
    local wanted=$1 code=0 word=yes digest
    shift
    case $1 in *quorum-loss | *restore) word=dc1 ;; esac
    verb hosts -i consul/pods --ping >/dev/null 2>&1 || :
    digest=$(verb plan "$@" -i consul/pods --output json 2>/dev/null | jq -r .plan)
    verb run "$@" -i consul/pods --confirm "$word@$digest" >"$said" 2>&1 || code=$?
    [[ " $wanted " == *" $code "* ]] || fail "$1 ended with $code, not $wanted"
}

# Old pods may take writes before their duty, which then asks.
finish_duty() { # RUN
    verb duty "$1" --yes >"$work/duty" 2>&1 || verb duty "$1" --yes --confirm "$(grep -om 1 'yes@[0-9a-f]*' "$work/duty")"
}

# Does what a diagnosis says. Fails unless it says `healthy`, and nothing is left to do.
follow_once() {
    local found run words
    found=$(verb diagnose -i consul/pods --output json 2>/dev/null) || :
    run=$(jq -r '.duties[0].run // empty' <<<"$found")
    mapfile -t words < <(jq -r '.recommended[0] // empty | .runbook, (.params | to_entries[] | "--param=\(.key)=\(.value)")' <<<"$found")
    echo "${words[*]}" >>"$work/followed"
    [ -z "$run" ] || { finish_duty "$run" && return 1; }
    [ ${#words[@]} = 0 ] || (said=$work/run confirmed 0 "${words[@]}")
    [ -z "$run" ] && [ "$(jq -r .state <<<"$found")" = healthy ]
}

keys=0
write() { in_pod "$1" consul kv put "app/$((keys + 1))" kept >/dev/null && keys=$((keys + 1)); }
has_all_keys() { [ "$(in_pod "$1" consul kv get -stale -keys app/ | grep -c .)" = $keys ]; }
all_vote() { [ "$(in_pod $one consul operator raft list-peers | grep -c ' true ')" = 3 ]; }
is_leaderless() { in_pod "$1" consul info | grep -qx '.leader_addr = '; }
crashes() { kube get pod "$1" | grep -q 'CrashLoopBackOff\|Error'; }
make_anew() { kube delete pod "$@" --force --grace-period=0 >/dev/null 2>&1; }
# No server leaves: it is halted first.
halt() { for pod; do lab break pause "$pod" consul >/dev/null; done; }
lose_volumes() {
    halt "$@"
    for pod; do on_node "$pod" 'find /var/lib/consul -mindepth 1 -delete'; done
    make_anew "$@"
    for pod; do await in_pod "$pod" consul members; done
}
edit_settings() { kube get configmap consul-server-config -o json | jq "$@" | kube replace -f - >/dev/null; }

healthy() {
    verb diagnose --context lab >"$said" 2>&1 || :
    says 'healthy: Consul has a leader, and 3 of 3 servers vote'
    verb check consul/kubernetes-quorum-loss -i consul/pods >"$said" 2>&1 || fail 'the nightly check is not ready'
    says 'absent: nothing to recover'
    [ -z "$(kube get pods -o 'jsonpath={.items[*].spec.ephemeralContainers}')" ] || fail 'reading has changed a pod that runs'
}

missing_rights() {
    kube create role reader --verb=get,list,create --resource=pods,pods/exec,pods/log,statefulsets >/dev/null
    kube create rolebinding reader --role=reader --user=reader >/dev/null
    kube config view --raw -o json | jq '.users[0].user.as = "reader"' >"$work/reader"
    ! as=$work/reader verb check consul/kubernetes-quorum-loss -i consul/pods >"$said" 2>&1 || fail 'the check is ready'
    # shellcheck disable=SC2016
    says '`patch` on `pods` and `update` on `pods/ephemeralcontainers`'
    says 'the claims cannot be listed'
}

stop_undone() {
    cat >"$work/stop.yaml" <<END
runbook: test/stop
risk: reversible
steps: [ { id: stop, hosts: $three, service: { name: "pod:consul", state: stopped } } ]
END
    verb run "$work/stop.yaml" -i consul/pods --yes >"$said" 2>&1 || fail 'the container is not stopped'
    ! in_pod $three true 2>/dev/null || fail 'the container still runs'
    verb undo @1 --yes >"$said" 2>&1 || fail 'the stop is not undone'
    in_pod $three true || fail 'the container does not run'
    no_force=yes
}

nodes_off() {
    for node in $two $three; do lab break power-off "$node" >/dev/null; done
    await is_leaderless $one
    await diagnosis_says "refloat run consul/kubernetes-quorum-loss -i consul/pods -p lost=$two,$three"
    confirmed 0 consul/kubernetes-quorum-loss -p "lost=$two,$three" -p canary_key=app/1
    says 'canary = found'
    write $one
    for node in $two $three; do lab break power-on "$node" >/dev/null; done
}

# The leader takes the backup of a forced quorum, and then the snapshot that this restore has saved.
restored() {
    local found words=(consul/snapshot-restore -p data_is_useless=true)
    volumes_lost
    await follow_once
    found=$(verb copies -i consul/pods --output json | jq -r "[.services[0].copies[] | select(.host == \"$one\")][-1].path")
    confirmed 0 "${words[@]}" -p "snapshot_host=$one" -p "snapshot=$found"
    ! has_all_keys $one || fail 'the write since the backup is still there'
    found=$(verb copies -i consul/pods --output json | jq -c '[.services[0].copies[] | select(.path | endswith(".snap"))][-1]')
    confirmed 0 "${words[@]}" -p "snapshot_host=$(jq -r .host <<<"$found")" -p "snapshot=$(jq -r .path <<<"$found")"
}

# The lost pods come back with empty volumes, and join by themselves.
claims_replaced() {
    halt $two $three
    for node in $two $three; do on_node "$node" 'find /var/lib/consul -mindepth 1 -delete && sync'; done
    nodes_off
    await all_vote
    finish_duty @1
    all_vote || fail 'the duty has fenced a new pod'
    diagnose
    says 'healthy: '
}

volumes_lost() {
    lose_volumes $two $three
    await is_leaderless $one
    await diagnosis_says 'refloat run consul/kubernetes-quorum-loss'
    confirmed 0 consul/kubernetes-quorum-loss -p "lost=$two,$three"
    write $one
    # a fence holds when its node boots, and when its pod is made anew
    lab break reboot $two >/dev/null
    make_anew $three
    await in_pod $three consul members
    kube get pod $two -o 'jsonpath={.status.containerStatuses[0].state}' >"$said"
    lacks running
}

# The two pods with the newest data cannot start, and the third would not start again.
bad_setting() {
    lab break cut-link $one >/dev/null
    await write $two
    edit_settings '.data["server.json"] |= sub("disable_update_check"; "disable_updates_check")'
    halt $two $three
    make_anew $two $three
    for pod in $two $three; do await crashes "$pod"; done
    lab break mend-link $one >/dev/null
    lab break run $one 'sv restart containerd' >/dev/null
    await is_leaderless $one
    await diagnosis_says 'invalid config key disable_updates_check'
    lacks quorum-loss
    confirmed 4 consul/kubernetes-quorum-loss -p "lost=$two,$three"
    await in_pod $one grep -q updates_check /consul/config/server.json
    confirmed 4 consul/kubernetes-quorum-loss -p "lost=$two,$three" -p discard_data=true
    says 'would not start again'
    edit_settings '.data["server.json"] |= sub("disable_updates_check"; "disable_update_check")'
    make_anew $two $three
}

only_copy_crashes() {
    lose_volumes $two $three
    on_node $one 'chmod 0 /var/lib/consul/node-id && pkill -KILL -x consul'
    await crashes $one
    await diagnosis_says 'node-id: permission denied'
    lacks 'restore a backup'
    on_node $one 'chmod 600 /var/lib/consul/node-id'
}

scaled_down() {
    halt $two $three
    kube scale statefulset consul-server --replicas=1 >/dev/null
    make_anew $two $three
    await is_leaderless $one
    await diagnosis_says 'scale statefulset consul-server --replicas=3'
    lacks quorum-loss
    confirmed 4 consul/kubernetes-quorum-loss -p lost=
    says 'Scale it up'
    kube scale statefulset consul-server --replicas=3 >/dev/null
    no_force=yes
}

cordoned() {
    kube cordon $two $three >/dev/null
    halt $two $three
    make_anew $two $three
    await is_leaderless $one
    await diagnosis_says 'kubectl describe pod'
    lacks quorum-loss
    kube uncordon $two $three >/dev/null
    no_force=yes
}

node_deleted() {
    lab break power-off $three >/dev/null
    kube delete node $three >/dev/null
    make_anew $three
    await diagnosis_says "$three has no node: 0/2 nodes are available"
    lacks 'answers on'
    lab break power-on $three >/dev/null
    no_force=yes
}

# The chart is removed, and installed over the old claims.
reinstalled() {
    kube get statefulset consul-server -o json | jq 'del(.status, .metadata.uid, .metadata.resourceVersion)' >"$work/set"
    kube delete statefulset consul-server --cascade=foreground >/dev/null
    kube create -f "$work/set" >/dev/null
}

out_of_memory() {
    kube set resources statefulset consul-server --limits=memory=16Mi >/dev/null
    await diagnosis_says 'Raise its memory limit'
    says 16Mi
    lacks quorum-loss
    kube rollout undo statefulset consul-server >/dev/null
    make_anew $three
    no_force=yes
}

shell_only() {
    local image='/var/lib/containerd/*.overlayfs/snapshots/1/fs'
    on_node $one "cd $image && mv bin/nc usr/local/bin/curl etc/"
    make_anew $one
    await in_pod $one /bin/sh -c '! command -v curl && ! command -v nc && consul kv get app/1'
    await diagnosis_says 'healthy: '
    on_node $one "cd $image && mv etc/nc bin/ && mv etc/curl usr/local/bin/"
    make_anew $one
    no_force=yes
}

all_made_anew() {
    halt $one $two $three
    make_anew $one $two $three
    no_force=yes
}

rollout() {
    kube rollout restart statefulset consul-server >/dev/null
    diagnose
    lacks quorum-loss
    kube rollout status statefulset consul-server --timeout=5m >"$said" || fail 'the rollout does not end'
    no_force=yes
}

# A new cluster with TLS only and with ACLs loses two nodes. It stays so, and therefore comes last.
secure() {
    on_node $one 'cd /var/tmp && consul tls ca create && consul tls cert create -server'
    local file files=()
    for file in ca:consul-agent-ca cert:dc1-server-consul-0 key:dc1-server-consul-0-key; do
        files+=(--arg "${file%:*}" "$(lab ssh $one -- sudo cat "/var/tmp/${file#*:}.pem")")
    done
    export CONSUL_HTTP_TOKEN=11111111-2222-3333-4444-555555555555
    # shellcheck disable=SC2016  # for jq
    edit_settings "${files[@]}" '.data += { "ca.pem": $ca, "cert.pem": $cert, "key.pem": $key, "secure.json": ({
        ca_file: "/consul/config/ca.pem", cert_file: "/consul/config/cert.pem", key_file: "/consul/config/key.pem",
        verify_outgoing: true, verify_incoming_rpc: true, verify_server_hostname: true, ports: { http: -1, https: 8501 },
        acl: { enabled: true, default_policy: "deny", down_policy: "extend-cache", tokens: { master: env.CONSUL_HTTP_TOKEN } }
    } | tojson) }'
    kube set env statefulset consul-server CONSUL_HTTP_ADDR=https://localhost:8501 CONSUL_CACERT=/consul/config/ca.pem >/dev/null
    kube scale statefulset consul-server --replicas=0 >/dev/null
    kube wait --for=delete pod --all --timeout=2m >/dev/null
    for node in $one $two $three; do on_node "$node" 'find /var/lib/consul -mindepth 1 -delete'; done
    kube scale statefulset consul-server --replicas=3 >/dev/null
    keys=0
    await write $one
    await diagnosis_says 'healthy: '
    nodes_off
}

[ $# != 0 ] || set -- healthy missing_rights stop_undone nodes_off volumes_lost bad_setting only_copy_crashes scaled_down \
    claims_replaced node_deleted reinstalled out_of_memory shell_only cordoned all_made_anew rollout restored secure
[ -n "${LAB-}" ] || lab up 3 --kit consul-pods >/dev/null
await in_pod $one consul kv delete -recurse app/
for outage; do
    began=$SECONDS no_force=
    : >"$work/followed"
    await write $one
    "$outage"
    await follow_once
    for pod in $one $two $three; do await has_all_keys "$pod"; done
    [ -z "$no_force" ] || ! grep quorum-loss "$work/followed" >"$said" || fail 'a quorum was forced'
    printf '%-20s ok  %4d s\n' "$outage" $((SECONDS - began))
done
