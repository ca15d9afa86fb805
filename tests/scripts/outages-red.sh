#!/bin/sh
# `make outages-red`: the judge of generated outages can fail. Each case takes a safeguard out of a copy of
# consul/quorum-loss, plays an outage that needs it, and expects a certain verdict.
#
# ONLY is one case, REFLOAT_BIN a refloat that is built already.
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

# The survey compares the data too. This proposal does not: it takes the first server for the only survivor.
comparison() {
    without_step raft/may-force keeps-newest
    edit runbooks/raft/parts/fence-now.part.yaml sed 's/, keeps-newest//'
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
    edit runbooks/consul/parts/fence.part.yaml sed '/include: raft.fence-now/d'
    without_step consul/fence fence
}

# From its next start on, consul-1 refuses every value, and still leads.
write() {
    without_step consul/survivors-work canary
    # shellcheck disable=SC2016  # for the hosts
    edit runbooks/consul/tests/outages.drill.yaml sed '/^    setup: |/a\
      [ $HOSTNAME != consul-1 ] || echo "limits { kv_max_value_size = 1 }" >/etc/consul.d/90-limit.hcl'
}

goes_red() { # CASE VERDICT REASON OUTAGE
    [ "${ONLY:-$1}" = "$1" ] || return 0
    mkdir "$work/$1"
    cd "$work/$1"
    cp -R "$project/runbooks" "$project/templates" .
    "$1"
    "$REFLOAT_BIN" validate "$book" >/dev/null
    "$REFLOAT_BIN" --state "$target/outages" --output json drill consul/outages --outage "$4" --reduce 0 >result || :
    if jq -e --arg verdict "$2" --arg why "$3" '.outages[0] | .verdict == $verdict and (.why | contains($why))' result >/dev/null &&
        [ -s result ]; then
        echo "without the $1: $2, as expected"
    else
        echo "without the $1: expected $2 ($3)" >&2
        ended=1
    fi
}

ended=0
goes_red comparison harm 'a reachable intact disk had' 'three: partition consul-1; partition consul-2'
goes_red fence harm 'two sides take writes' 'three: power_off consul-2 consul-3; partition consul-1'
goes_red write false 'ended recovered' 'three: power_off consul-2 consul-3'
exit "$ended"
