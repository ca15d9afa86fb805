//! Finds the copies that the cluster has gone on without. Started together, they could form a second cluster.
//!
//! The rule needs `since` in the readings. It suits a product that never takes a server back with its old data.

use super::reading::{ClusterReading, ServerReading};

/// Whether a server that it counts has dropped it: in a later configuration, or by a forced quorum.
pub(super) fn is_stale(copy: &ServerReading, cluster: &ClusterReading) -> bool {
    let counts =
        |one: &ServerReading, other: &ServerReading| one.log.servers.iter().any(|member| other.has_id(&member.id));
    // a forced configuration has the index 1; so has that of a cluster that began anew, whose log is shorter
    let is_later =
        |server: &ServerReading| server.since > copy.since || server.since == Some(1) && server.log.index >= copy.since;
    let has_dropped = |server: &ServerReading| {
        server.is_read() && counts(copy, server) && counts(server, server) && !counts(server, copy)
    };
    copy.since.is_some()
        && copy.is_read()
        && cluster.servers.iter().any(|server| has_dropped(server) && is_later(server))
}

/// The newest copy of the side that has gone on, if there is such a side.
pub(super) fn successor<'a>(servers: &[&'a ServerReading], cluster: &ClusterReading) -> Option<&'a ServerReading> {
    servers.iter().find(|server| is_stale(server, cluster))?;
    servers
        .iter()
        .copied()
        .filter(|server| server.is_read() && !is_stale(server, cluster))
        .rev()
        .max_by_key(|server| server.position())
}
