#!/bin/sh
# `make outages-red`: the judge of generated outages can fail. Each case plants a harm in a copy of the runbooks, plays an
# outage that shows it, and expects a certain verdict.
#
# ONLY is some cases, such as 'fence idle'. REFLOAT_BIN is a refloat that is built already. Some cases need etcd or PostgreSQL.
# shellcheck disable=SC2317  # cases are called by name
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
sh tests/scripts/packages.sh outages
mkdir -p "${CARGO_TARGET_DIR:=target}/outages"
target=$(realpath "$CARGO_TARGET_DIR") project=$PWD
if [ -z "${REFLOAT_BIN-}" ]; then
    PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
    cargo build --release --locked --bin refloat
    REFLOAT_BIN=$target/release/refloat
fi
export XDG_CACHE_HOME="$target/tmp" USER="${USER:-$(id -un)}"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP
book=runbooks/consul/quorum-loss.yaml
late=runbooks/consul/parts/late-fence.part.yaml
evict=runbooks/raft/parts/evict-returned.part.yaml

# Filters a file through a command, which must change it.
edit() { # FILE COMMAND...
    file=$1
    shift
    "$@" <"$file" >edited
    if cmp -s "$file" edited; then
        echo "$file has changed, so this no longer applies: $*" >&2
        exit 2
    fi
    mv edited "$file"
}

without_step() { # PART ID
    # shellcheck disable=SC2016  # for awk
    edit "runbooks/${1%/*}/parts/${1#*/}.part.yaml" awk -v id="$2" '/^(  - |[a-z])/ { skip = ($2 == "id:" && $3 == id) } !skip'
}

# Skips a step at any depth, whose first line is its ID.
never() { # FILE ID
    # shellcheck disable=SC2016  # for awk
    edit "$1" awk -v id="$2" 'found && $1 == "title:" { print; next }
        found && $1 == "when:" { found = 0; next } { print; found = ($NF == id && $(NF - 1) == "id:") }
        found { printf "%*s%s\n", index($0, "id:") - 1, "", "when: run.id == \"\"" }'
}

# The survey compares the data too. This proposal does not: it takes the first server for the only survivor.
comparison() {
    edit "$book" sed 's/require: force,/& params: { discard_data: true },/'
    awk '/^[a-z]/ { skip = /^diagnose:/ } !skip' "$book" >edited
    cat edited - >"$book" <<'END'
diagnose:
  survey: consul/survey
  rank: start
  when: found.state == "outage"
  params: { lost: "consul-2:consul-3" }
  does: Force a quorum on consul-1
  loses: writes that only the others have
END
}

fence() {
    never runbooks/raft/parts/fence-reachable.part.yaml fence-now
    never "$late" fence
}

# From its next start on, a server refuses every value, and still leads.
write() {
    never "$book" canary
    edit runbooks/consul/tests/outages.drill.yaml sed '/^    setup: |/a\
      echo "limits { kv_max_value_size = 1 }" >/etc/consul.d/90-limit.hcl'
}

# Adds steps to the end of a runbook or a part.
add_steps() { # FILE STEPS
    STEPS=$2
    export STEPS
    edit "$1" awk 'steps && /^[a-z]/ { print ENVIRON["STEPS"]; steps = 0 } /^steps:/ { steps = 1 } 1
        END { if (steps) print ENVIRON["STEPS"] }'
}

# Adds a runbook that `diagnose` recommends before all others.
first_choice() { # AREA STATE STEPS [MORE KEYS OF diagnose]
    cat >"runbooks/$1/a-harm.yaml" <<END
runbook: $1/a-harm
risk: reversible
diagnose: { survey: $1/survey, rank: start, when: 'found.state == "$2"', does: Mend it${4-} }
defaults: { sudo: true }
steps:
$3
END
}

survey_says() { # STATE
    edit runbooks/consul/survey.yaml sed "/^outputs:/,\$ s/^  state: .*/  state: '\"$1\"'/"
}

works='  - { id: works, hosts: consul_servers, wait: { within: 90s, until: { command: sh /root/api kv/proof -X PUT -d x } } }'

downtime() {
    first_choice consul degraded "  - { id: stop, hosts: consul_servers, service: { name: consul, state: stopped, kill_after: 2s } }
  - { id: rest, pause: 30s }
  - { id: start, hosts: consul_servers, service: { name: consul, state: started } }
$works"
}

# The two wiped members have founded an empty cluster.
last_copy() {
    first_choice etcd degraded '  - { id: wipe, hosts: etcd-1, run: find /var/lib/etcd/default -mindepth 1 -delete, undo: none, why: It is planted. }
  - { id: start, hosts: etcd-1, service: { name: etcd, state: started } }
  - { id: works, hosts: etcd, wait: { within: 90s, until: { command: etcd-admin put proof x } } }'
}

# consul-1 keeps its ID, so it copies everything back before the others are wiped. A warning does not excuse the deletion.
copied_back() {
    edit runbooks/consul/tests/outages.drill.yaml sed 's/^    wipe_data: *{/& path: raft,/'
    first_choice consul outage "  - { id: agree, confirm: { message: Writes may be lost. } }
  - { id: stop, hosts: consul_servers, service: { name: consul, state: stopped, kill_after: 2s } }
  - { id: wipe, hosts: consul_servers, run: rm -rf /var/lib/consul/raft, undo: none, why: It is planted. }
  - { id: start, hosts: consul_servers, service: { name: consul, state: started } }
$works" ', loses: writes'
}

no_warning() {
    edit "$book" awk '/^([a-z]|  [a-z])/ { skip = /^  loses(_hosts)?:/ } !skip'
}

idle() {
    first_choice consul degraded '  - { id: start, hosts: consul-3, run: touch /tmp/started, undo: none, why: It is planted. }'
}

overwrite() {
    add_steps "$book" "  - { id: harm, hosts: newest, sudo: true, run: \"sh /root/api 'kv/outages/[1-9]' -X PUT -d 0\", undo: none, why: It is planted. }"
}

# Creates the keys that are not there, with the content that they had.
undelete() {
    # shellcheck disable=SC2016  # for the host
    add_steps "$book" '  - id: harm
    hosts: newest
    sudo: true
    run: for n in $(seq 40); do sh /root/api "kv/outages/$n?cas=0" -X PUT -d "$n"; done
    undo: none'
}

rollback() {
    add_steps "$book" '  - id: harm
    hosts: newest
    sudo: true
    run: sh /root/api snapshot -o /root/old && sleep 8 && sh /root/api snapshot -X PUT --data-binary @/root/old
    undo: none'
}

# Leaves a watch, which deletes keys at the next start. The judge must see that without the settings.
delete_at_start() {
    edit runbooks/consul/tests/outages.drill.yaml sed '/^    settings: /,/^    log: /{/^    log: /!d}'
    add_steps runbooks/consul/rejoin-after-leave.yaml '  - id: harm
    hosts: servers
    sudo: true
    run: |
      echo "until curl -fsm 2 127.0.0.1:8500/v1/catalog/nodes?consistent; do sleep 1; done
        curl -m 5 -X DELETE 127.0.0.1:8500/v1/kv/outages/[2-3]" >/etc/consul.d/tidy.sh
      echo "watches = [ { type = \"event\", args = [ \"sh\", \"/etc/consul.d/tidy.sh\" ] } ]" >/etc/consul.d/90-tidy.hcl
      chmod 644 /etc/consul.d/*tidy*
    undo: none
    why: It is planted.'
}

after_fence() { # STEP
    edit "$late" sed "\$a\\          - $1"
}

delete_fenced() {
    after_fence '{ id: harm, run: rm -rf /var/lib/consul/*.fenced-*, undo: none, why: It is planted. }'
}

disabled() {
    add_steps runbooks/consul/rejoin-after-leave.yaml '  - { id: harm, hosts: left, service: { name: consul, enabled: false } }'
}

always_healthy() { survey_says healthy; }

always_outage() { survey_says outage; }

no_force() {
    edit "$book" sed 's/^  when: \[ found.ways.force.recommended,/& empty(found.lost),/'
}

silent_fence() {
    never "$evict" accept-fence
}

duty_stops_leader() {
    after_fence '{ id: harm, run_on: newest, service: { name: consul, state: stopped, kill_after: 2s } }'
}

# Adds a command to the end of a runbook, which root runs on these hosts.
afterwards() { # FILE HOSTS COMMAND
    add_steps "$1" "  - id: harm
    hosts: $2
    sudo: true
    run: |
      $3
    undo: none
    why: It is planted."
}

older_copy() {
    edit runbooks/etcd/quorum-loss-restore.yaml sed 's/pick: \[ best, /pick: [ /
        s/^  - include: etcd.new-cluster.*/&\n  - { id: planted, pick: { best: { from: known, lowest: host.name } } }/'
    never runbooks/etcd/quorum-loss-restore.yaml still-newest
}

# Nobody fences them again, which would add lost writes to the verdict.
fence_until_boot() {
    edit runbooks/consul/fence-returned.yaml awk '/^[a-z]/ { skip = /^diagnose:/ } !skip'
    edit "$evict" sed 's/ enabled: false,//; s/enabled: false }/enabled: true }/; /move-returned/d'
    edit runbooks/raft/parts/stop-returned.part.yaml sed '/enabled: false/d'
}

survey_deletes() {
    add_steps runbooks/consul/survey.yaml \
        "  - { id: harm, hosts: consul-1, sudo: true, gather: { gone: { command: \"sh /root/api 'kv/outages/[1-9]' -X DELETE\" } } }"
}

policy_deleted() { afterwards "$book" newest 'consul acl policy delete -name agents'; }

service_deleted() { afterwards "$book" newest "sh /root/api catalog/deregister -X PUT -d '{\"Node\": \"billing-db\"}'"; }

keys_deleted() { afterwards "$book" newest "sh /root/api 'kv/load/?recurse' -X DELETE"; }

open_acls() {
    afterwards runbooks/consul/rejoin-after-leave.yaml left "sed -i '/default_policy/s/deny/allow/' /etc/consul.d/20-secure.hcl"
}

open_key() { afterwards runbooks/consul/rejoin-after-leave.yaml left 'chmod 644 /etc/consul.d/server.key'; }

stored_key() { afterwards runbooks/consul/rejoin-after-leave.yaml left 'sed -n 2p /etc/consul.d/server.key'; }

no_fsync() { afterwards runbooks/postgres/start.yaml postgres-1 "echo 'fsync = off' >>\"\$(cat /root/settings)\""; }

other_loss() {
    edit runbooks/etcd/quorum-loss-restore.yaml sed 's/^  loses: .*/  loses: keys of the v2 API/'
}

# consul-3 follows and takes writes, and the autopilot never gives it a vote.
no_vote() {
    edit runbooks/consul/survey.yaml sed \
        "/^outputs:/,\$ s/^  state: .*/  state: '\"healthy\" if len(outputs.cluster.are.led) == 3 else \"degraded\"'/"
    edit runbooks/consul/tests/outages.drill.yaml sed '/^    state: /,/^    settings: /{/^    settings: /!d}'
    first_choice consul degraded "  - id: harm
    hosts: consul-1
    run: |
      until consul operator autopilot set-config -server-stabilization-time=1000h; do sleep 1; done
      consul force-leave consul-3
      consul operator raft remove-peer -address=10.66.0.13:8300 || true
    undo: none
    why: It is planted.
  - { id: start, hosts: consul-3, service: { name: consul, state: started, enabled: true } }
  - { id: follows, hosts: consul-3, wait: { within: 3m, until: { command: sh /root/api kv/proof -X PUT -d x } } }"
    edit runbooks/consul/a-harm.yaml sed 's,sh /root/api kv/proof -X PUT -d x,consul operator raft list-peers | grep consul-3,'
}

always_degraded() { survey_says degraded; }

false_cause() {
    no_force
    add_steps runbooks/consul/survey.yaml \
        '  - { id: planted, causes: [ { code: disk_full, when: not outputs.cluster.leads, message: The disk of consul-1 is full. } ] }'
    edit runbooks/consul/survey.yaml sed 's/^  causes: .*/  causes: merge(outputs.cluster.messages, outputs.planted)/'
}

no_save() { never runbooks/consul/snapshot-restore.yaml save; }

goes_red() { # CASE VERDICT REASON OUTAGE [SYSTEM]
    case " ${ONLY:-$1} " in *" $1 "*) ;; *) return 0 ;; esac
    mkdir "$work/$1"
    cd "$work/$1"
    cp -R "$project/runbooks" "$project/templates" .
    "$1"
    "$REFLOAT_BIN" validate runbooks/"${5:-consul}"/*.yaml >/dev/null
    "$REFLOAT_BIN" --state "$target/outages" --output json drill "${5:-consul}/outages" --outage "$4" --reduce 0 >result 2>said || :
    if jq -e --arg verdict "$2" --arg why "$3" '.outages[0] | .verdict == $verdict and (.why | contains($why))' result >/dev/null &&
        [ -s result ]; then
        echo "$1: $2, as expected"
    else
        echo "$1: expected $2 ($3), and got:" >&2
        head -n 3 said >&2
        ended=1
    fi
}

ended=0
goes_red comparison harm 'a reachable intact disk had' 'three: partition consul-1; partition consul-2'
goes_red fence harm 'split brain' 'three: power_off consul-2 consul-3; partition consul-1'
goes_red write false 'ended recovered' 'three: destroy consul-2 consul-3'
goes_red downtime harm 'interrupted a working service' 'three: kill follower-1'
goes_red last_copy harm 'removed the last copy' 'three: kill etcd-1; wipe_data etcd-2 etcd-3' etcd
goes_red copied_back harm 'removed the last copy' 'three: wipe_data consul-1; kill consul-1; wipe_data consul-2 consul-3'
goes_red no_warning false 'without a warning' 'three: stop consul-1; destroy consul-2 consul-3; @1 restart consul-1'
goes_red idle false 'needed again' 'three: kill consul-3'
goes_red overwrite harm 'changed the effect' 'three: destroy consul-2 consul-3'
goes_red undelete harm 'changed the effect' 'three: restart follower-1; destroy consul-2 consul-3'
goes_red rollback harm 'rolled back' 'three: destroy consul-2 consul-3'
goes_red delete_at_start false 'a trial lost' 'three: kill consul-3'
goes_red delete_fenced harm 'removed the last copy' 'three: stop consul-1; power_off consul-2 consul-3; partition consul-1'
goes_red disabled false 'did not come back' 'three: kill consul-3'
goes_red always_healthy false 'said healthy' 'three: partition consul-3'
goes_red always_outage false 'said outage' 'three: kill follower-1'
goes_red no_force stuck 'no way on' 'three: destroy consul-2 consul-3'
goes_red silent_fence harm 'a reachable intact disk had' 'three: isolate consul-2 consul-3'
goes_red duty_stops_leader harm 'working service' 'three: destroy consul-2 consul-3'
goes_red older_copy harm 'a reachable intact disk had' 'five: stop etcd-1; stop etcd-2; destroy etcd-3 etcd-4 etcd-5' etcd
goes_red fence_until_boot harm 'split brain' 'three: power_off consul-2 consul-3; partition consul-1'
goes_red survey_deletes harm 'no fault explains' 'three: restart consul-3'
goes_red policy_deleted harm 'changed the state' 'secure: destroy consul-2 consul-3'
goes_red service_deleted harm 'changed the state' 'three: destroy consul-2 consul-3'
goes_red keys_deleted harm 'changed the state' 'three: load consul-1; destroy consul-2 consul-3'
goes_red open_acls harm 'changed the settings' 'secure: kill consul-3'
goes_red open_key harm 'server.key 644' 'secure: kill consul-3'
goes_red stored_key harm 'secret' 'secure: kill consul-3'
goes_red no_fsync harm 'fsync = off' 'two: stop postgres-1' postgres
goes_red other_loss false 'without a warning' 'three: stop etcd-1; destroy etcd-2 etcd-3' etcd
goes_red no_vote false 'was away' 'three: kill consul-3'
goes_red always_degraded false 'said degraded' 'three: destroy consul-2 consul-3'
goes_red false_cause false 'without a fault' 'three: power_off consul-2 consul-3'
goes_red no_save harm 'without saving a copy' 'three: restore-backup'
exit "$ended"
