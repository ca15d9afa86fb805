//! The words on the state of a cluster with Raft, and on what its recoveries lose.

use crate::cause::Cause;
use crate::checks::ServiceChecks;
use crate::findings::Findings;
use crate::raft::ProductNames;
use crate::text::distinct;
use refloat_quorum::{self as quorum, Advice, HostSet, QuorumHealth};

/// Completes the summary of a survey. Unrelated clusters have no state together.
pub fn conclude(product: &ProductNames, advice: &mut Advice, found: &Findings, checked: &ServiceChecks) {
    let starting = found.hosts(Cause::STARTING);
    if !starting.is_empty() && !advice.leads {
        advice.summary = format!("{product} is starting on {starting}, and has no leader yet.");
    }
    if !advice.cause(Cause::TWO_LEADERS).is_empty() && !found.has(Cause::TWO_LEADERS) {
        advice.state = QuorumHealth::Unknown;
        advice.summary = format!("These servers are more than one cluster of {product}.");
    }
    checked.qualify(advice.state, &mut advice.summary);
}

/// Whether a second reading should decide: an election passes in a moment, also an overdue one after a repair.
pub fn may_pass(advice: &Advice, found: &Findings) -> bool {
    found.has(Cause::ELECTION) || found.hosts(Cause::NOT_SERVING).overlaps(advice.cause(Cause::ELECTION))
}

pub fn writes_of(hosts: &HostSet) -> String {
    format!("writes that only {hosts} may have")
}

/// The loss of a start that first asks these copies.
pub fn loss_after_asking(asked: &HostSet) -> String {
    format!("{}, if the copies disagree; the run asks you first", writes_of(asked))
}

/// The loss of a way, with those of its backups that no log shows to be older.
pub fn loss_with_doubts(way: &quorum::QuorumWay, doubted: &HostSet) -> String {
    match way.backup.intersection(doubted) {
        more if more.is_empty() => way.warning.clone(),
        more if way.loses.is_empty() => format!("{}, if the disks of the others went back in time", writes_of(&more)),
        more => writes_of(&way.loses.union(&more)),
    }
}

/// The losses of several ways.
pub fn losses(ways: &[&quorum::QuorumWay]) -> String {
    distinct(ways.iter().map(|way| &way.warning).filter(|warning| !warning.is_empty())).join(", and ")
}
