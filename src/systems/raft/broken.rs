//! Corrupt files beside Raft. A start sets aside those that the product makes anew, and writes a lost ID back.

use serde::Serialize;

use super::{RaftServers, those};
use crate::cause::Cause;
use refloat_quorum::{self as quorum, Advice, HostSet};

/// The start that follows once the files are aside.
#[derive(Clone, Default, Serialize)]
pub struct BrokenFileRepair {
    /// The servers to start. Empty unless one of them has such a file.
    pub hosts: HostSet,
    /// The servers with such a file, and the files.
    pub broken: HostSet,
    pub files: Vec<String>,
    /// The servers that get their ID back from Raft.
    pub without_id: HostSet,
    pub loses: String,
    pub at_risk: HostSet,
}

impl BrokenFileRepair {
    pub fn of<D>(servers: &RaftServers<D>, without_id: &HostSet, mut cluster: quorum::ClusterReading) -> Self {
        let broken = those(servers, |server| !server.broken_files.is_empty() && server.has_obstacle(Cause::CRASH))
            .union(without_id);
        if broken.is_empty() {
            return Self::default();
        }
        for reading in cluster.servers.iter_mut().filter(|reading| broken.contains(&reading.name)) {
            reading.obstacle = None;
        }
        let Advice { start, join, are, at_risk, .. } = quorum::advise(&cluster);
        let hosts = start.hosts.union(&join.hosts.intersection(&broken).intersection(&are.read));
        let broken = broken.intersection(&hosts);
        let files = servers.iter().filter(|server| server.is_in(&broken)).flat_map(|server| &server.broken_files);
        Self {
            hosts: servers.reachable().intersection(&hosts).only_if(!broken.is_empty()),
            files: crate::text::distinct(files),
            loses: crate::raft::summaries::losses(&[&start, &join]),
            at_risk: at_risk["start"].union(&at_risk["join"]),
            without_id: without_id.intersection(&broken),
            broken,
        }
    }
}
