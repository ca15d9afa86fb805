//! The rules for a product that forces a quorum by making a new cluster of one copy, as etcd does. Every host may get that
//! copy, and its own host need not stay.

use std::collections::BTreeMap;

use super::advice::QuorumRefusal;
use super::history::Fit;
use super::host_set::HostSet;
use super::reading::{ClusterReading, LogKind, ProcessState, ServerReading, ServingState};
use super::view::{View, names};

/// The start of the names of marks that tell clusters apart. Other marks may also differ by damage.
pub const ORIGIN: &str = "origin ";

/// The input of [`copies`] beside the readings.
#[derive(Clone, Debug, Default)]
pub struct RebuildInput {
    /// The ID under which the cluster lists each host, by its name.
    pub listed: BTreeMap<String, String>,
    /// The hosts that may have data beside their log.
    pub with_database: HostSet,
    /// The hosts that a person leaves out of a new cluster.
    pub left_out: HostSet,
}

/// The servers by the worth of their copies. An unknown copy is in no list, unless its server serves.
#[derive(Clone, Debug, Default)]
pub struct RankedCopies {
    /// Members with data of the history that counts.
    pub intact: HostSet,
    /// Copies of another cluster, or of one that began anew or was forced under the same ID.
    pub foreign: HostSet,
    /// Of these, all but those that a working cluster has left out, and that serve nobody.
    pub rivals: HostSet,
    /// Empty and damaged copies, and those of removed members.
    pub broken: HostSet,
    /// Of these, the ones that may have the last writes.
    pub doubtful: HostSet,
    /// Whether the intact copies that stay would elect a leader once their hosts are mended.
    pub suffice: bool,
}

fn have_two_origins(one: &ServerReading, other: &ServerReading) -> bool {
    let mut own = one.marks.iter().filter(|(name, _)| name.starts_with(ORIGIN));
    own.any(|(name, mark)| other.marks.get(name).is_some_and(|theirs| theirs != mark))
}

fn would_elect(cluster: &ClusterReading, stays: impl Fn(&ServerReading) -> bool) -> bool {
    let mended = |server: &ServerReading| ServerReading {
        state: ProcessState::Stopped,
        full: false,
        obstacle: None,
        ..server.clone()
    };
    let mended = ClusterReading {
        servers: cluster.servers.iter().map(mended).collect(),
        lost: Some(cluster.servers.iter().filter(|server| !stays(server)).map(|server| server.name.clone()).collect()),
        moved_votes: cluster.moved_votes,
        ..ClusterReading::default()
    };
    let view = View::new(&mended);
    matches!(view.force(&view.mild_ways()).way.refused, Some(QuorumRefusal::Milder | QuorumRefusal::Partition))
}

pub fn copies(
    cluster: &ClusterReading,
    RebuildInput { listed, with_database, left_out }: &RebuildInput,
) -> RankedCopies {
    let view = View::new(cluster);
    let ahead = view.ahead();
    let leads = view.commits();
    let serves = |server: &ServerReading| server.serves == Some(ServingState::Ok);
    let is_copy = |server: &ServerReading| server.log.state == Some(LogKind::Read);
    // beside a leader, the log of a running server grows while it is read
    let is_ahead = |server: &ServerReading| ahead.contains(&server) && !(leads && server.runs());
    let is_apart = |server: &ServerReading| {
        view.best.is_some_and(|best| serves(server) && !serves(best) || have_two_origins(server, best))
    };
    let is_foreign = |server: &ServerReading| is_copy(server) && (is_ahead(server) || is_apart(server));
    let is_intact = |server: &ServerReading| {
        is_copy(server) && !is_foreign(server) && listed.get(&server.name).is_some_and(|id| server.has_id(id))
    };
    let is_broken = |server: &ServerReading| match server.log.state {
        Some(LogKind::Read) => server.position().is_some() && !is_intact(server) && !is_foreign(server),
        Some(LogKind::Empty | LogKind::Damaged) => true,
        Some(LogKind::Unknown) | None => false,
    };
    let may_be_newer = |server: &ServerReading| match server.position() {
        Some(_) => view.fit(server) >= Fit::Unknown,
        None => with_database.contains(&server.name),
    };
    RankedCopies {
        intact: names(&view.those(is_intact)),
        foreign: names(&view.those(is_foreign)),
        rivals: names(
            &view.those(|server| is_foreign(server) && (!leads || serves(server) || listed.contains_key(&server.name))),
        ),
        broken: names(&view.those(is_broken)),
        doubtful: names(&view.those(|server| is_broken(server) && may_be_newer(server))),
        suffice: would_elect(cluster, |server| is_intact(server) && !left_out.contains(&server.name)),
    }
}
