#!/bin/sh
# Checks src/quorum against its model, in a copy of the workspace.
#
# Usage: quorums.sh [red]
#
#   red   plants mistakes; ONLY names one
#
# Without an argument it checks PIECES, each SERVERS:FAULTS:COMPLICATIONS. REFLOAT_ALL_GUARDS=1 tries every choice of a person.
set -eu
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
project=$PWD
mkdir -p "${CARGO_TARGET_DIR:=target}/quorums"
CARGO_TARGET_DIR=$(realpath "$CARGO_TARGET_DIR/quorums")
export CARGO_TARGET_DIR
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP

cp -R Cargo.toml Cargo.lock build.rs benches src tests "$work"
cd "$work"

model() { # ARGUMENTS of cargo test
    CARGO_PROFILE_RELEASE_OPT_LEVEL=3 cargo test -q --locked -p refloat-quorum --test quorum "$@"
}

total() { # TITLE
    awk -v title="$1" '{ clusters += $3; states += $5 } END { print title ": " clusters " clusters, " states " states" }'
}

if [ "${1-}" != red ]; then
    model --release --no-run
    for piece in ${PIECES:-1:1:1 2:2:2 3:3:3 4:1:0 5:0:0}; do
        export REFLOAT_PIECE="$piece"
        model --release -- --ignored >result 2>&1 || { cat result >&2; exit 1; }
        # each thread has a line
        grep -o 'quorums: .*' result | tee -a counts | total "quorums $piece"
    done
    total 'quorums in all' <counts
    exit
fi

goes_red() { # MISTAKE FILE SED
    [ "${ONLY:-$1}" = "$1" ] || return 0
    sed "$3" "$project/src/quorum/$2" >"src/quorum/$2"
    if cmp -s "$project/src/quorum/$2" "src/quorum/$2"; then
        echo "src/quorum/$2 has changed, so this no longer applies: $3" >&2
        exit 2
    fi
    for check in on_small_clusters with_each_refusal on_sampled_clusters; do
        model "advice_holds_$check" >result 2>&1 || break
    done
    if rule=$(grep -m 1 '^broken: ' result); then
        echo "$1: $rule"
    else
        cat result >&2
        echo "$1: the model has not gone red" >&2
        ended=1
    fi
    cp "$project/src/quorum/$2" "src/quorum/$2"
}

model advice_holds
ended=0
goes_red half-is-a-majority reading.rs 's|voters / 2 + 1|voters.div_ceil(2)|'
goes_red empty-never-votes election.rs 's/!voter.is_read() || \(voter.position() <= \)/voter.is_read() \&\& \1/'
goes_red all-start-at-once starting.rs 's/if !can_wait && is_safe(/if true || is_safe(/'
goes_red unknown-is-empty history.rs 's/_ => return Fit::Unknown/_ => return Fit::Covered/'
goes_red later-term-has-all history.rs 's/ || own.index >= ours.index//'
goes_red marks-are-ignored history.rs 's/if differ(copy, kept) || /if /'
goes_red no-backup-of-stale starting.rs 's/fit >= Fit::Stale/fit > Fit::Stale/'
goes_red outsiders-are-servers view.rs 's/|server| server.role != ServerRole::Outsider/|_| true/'
goes_red observers-are-fenced forcing.rs 's/\(!survivors.contains(&server)\) && !self.is_observer(server)/\1/'
goes_red fence-says-nothing forcing.rs 's/!ours.contains(&leader) => true/!ours.contains(\&leader) => false/'
goes_red terms-are-ignored history.rs 's/ || is_outgrown || / || /'
goes_red notes-are-ignored forcing.rs 's/!self.rolled_back().is_empty() || //'
goes_red moved-get-snapshots election.rs 's/stayed && !needs_snapshot/stayed/'
goes_red index-before-term view.rs 's/(is_leader(server), server.position(),/(is_leader(server), server.log.index, server.position(),/'
goes_red oldest-copy-counts view.rs 's/(is_leader(server), server.position(),/(is_leader(server), std::cmp::Reverse(server.position()),/'
goes_red silent-never-votes forcing.rs 's/ || self.servers.iter().any(|server| self.is_alive(server));/;/'
goes_red newer-is-not-given-up starting.rs 's/fit >= Fit::Unknown/fit >= Fit::Unknown \&\& fit != Fit::Newer/'
goes_red older-must-be-more forcing.rs 's/.count() >= majority(survivors.len())/.count() > majority(survivors.len())/'
goes_red links-are-one-way reading.rs 's/!self.misses(other) && !other.misses(self)/!self.misses(other)/'
goes_red non-voters-count view.rs 's/self.members.iter().filter(|member| member.voter).count()/self.members.len()/'
goes_red fence-ignores-terms forcing.rs 's/own > kept || own.index > kept.index/own.index > kept.index/'
goes_red leads-is-inverted lib.rs 's/leads: view.commits()/leads: !view.commits()/'
goes_red groups-are-blank lib.rs 's/are: view.groups(&ways, kept)/are: ServerGroups::default()/'
goes_red newest-is-blank lib.rs 's/newest: .*/newest: None,/'
goes_red members-are-blank lib.rs 's/members: kept.members.to_vec()/members: Vec::new()/'
goes_red refusal-is-blank lib.rs 's/force: force.way,/force: QuorumWay { refused: None, ..force.way },/'
exit "$ended"
