//! The way on from a sound snapshot beside a damaged log.
//!
//! With its log a server forgets its votes and the entries that it has acknowledged, so it must not vote among the old
//! members again: it could elect an older copy, or a second leader of one term. So this way is a forced quorum of that
//! server alone, which fences all others.

use super::advice::{FromSnapshot, QuorumWay};
use super::history::{Fit, fit};
use super::host_set::HostSet;
use super::reading::{ClusterReading, LogKind, LogReading, RaftPosition, ServerReading};
use super::view::{View, names};

/// The terms that the new log skips. The lost entries and the unreachable servers may be of terms that no reading shows.
const SKIPPED_TERMS: u64 = 1000;

/// The copy that is left of a damaged one without its log.
fn without_log(copy: &ServerReading) -> Option<ServerReading> {
    if copy.kind() != LogKind::Damaged {
        return None;
    }
    let floor = copy.log.floor.as_ref()?;
    let log = LogReading {
        term: Some(floor.term),
        index: Some(floor.index),
        applied: Some(floor.index),
        terms: vec![RaftPosition { term: floor.term, index: floor.index }],
        servers: floor.servers.clone(),
        ..LogReading::default()
    };
    Some(ServerReading { log, since: copy.since.and(Some(floor.since)), ..copy.clone() }).filter(ServerReading::is_read)
}

impl View<'_> {
    /// The snapshot to start from: that of the only survivor whom a person has left, or else one that beats all copies.
    fn best_snapshot(&self) -> Option<ServerReading> {
        let kept = self.those(|server| !self.is_lost(server));
        let all: Vec<ServerReading> = kept.iter().copied().filter_map(without_log).collect();
        let newest =
            all.iter().rev().max_by_key(|server| (server.position(), server.is_able(), server.log.servers.len()))?;
        let is_best = || {
            self.best.is_none_or(|best| fit(newest, best) == Fit::Newer)
                && all.iter().all(|other| fit(other, newest) != Fit::Forked)
                && !self.is_split()
        };
        if self.cluster.lost.is_some() { kept.len() == 1 } else { is_best() }.then(|| newest.clone())
    }

    /// The cluster in which the best snapshot takes the place of its damaged copy, and the name of that server.
    pub fn rewound(&self) -> Option<(ClusterReading, String)> {
        let is_open = self.cluster.starts_from_snapshot && self.cluster.only.is_none() && self.led.is_empty();
        let start = is_open.then(|| self.best_snapshot())??;
        let servers =
            self.cluster.servers.iter().map(|server| if *server == start { &start } else { server }).cloned().collect();
        Some((ClusterReading { servers, ..self.cluster.clone() }, start.name))
    }

    /// Adds the log that the survivor gives up to the losses of its forced quorum.
    pub fn giving_up_log(&self, survivor: &ServerReading, mut way: QuorumWay) -> QuorumWay {
        let server = survivor.name.clone();
        let index = survivor.log.index.unwrap_or(0);
        // a snapshot has no entries that would show another copy to be a part of it
        way.backup = names(&self.those(|server| server.is_reachable() && server.kind() != LogKind::Empty));
        for hosts in [&mut way.loses, &mut way.gives_up] {
            *hosts = HostSet::of([server.clone()]).union(hosts);
        }
        let others = if way.warning.is_empty() { String::new() } else { format!(", and {}", way.warning) };
        let warning = format!("all writes after the snapshot of {server} at index {index}{others}");
        let terms = self
            .servers
            .iter()
            .filter_map(|server| server.log.term.max(server.log.floor.as_ref().map(|floor| floor.term)));
        let term = terms.max().unwrap_or(0).saturating_add(SKIPPED_TERMS);
        QuorumWay { warning, from_snapshot: Some(FromSnapshot { server, index, term }), ..way }
    }
}
