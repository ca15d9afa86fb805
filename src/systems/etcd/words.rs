//! The tables and summaries of etcd.

use super::model::EtcdServer;
use crate::raft::summaries::writes_of;
use crate::words::{or, table};
use refloat_quorum::HostSet;

/// The settings of the servers, as a table.
pub fn overview(servers: &[EtcdServer]) -> String {
    let rows = servers.iter().map(|EtcdServer { own, subject, reading, .. }| {
        let state = own
            .settings
            .version
            .as_ref()
            .map(|version| format!("{version} {}", if subject.running { "runs" } else { "is stopped" }));
        let state = own.problem.as_ref().map(ToString::to_string).or(state).unwrap_or("no answer".into());
        let url = or(own.client.url.as_ref(), "");
        [&reading.name, &own.name, &own.service, &subject.user, &own.data_dir, &own.peer_url, &url, &state]
            .map(Clone::clone)
    });
    table(["host", "member", "service", "user", "data", "peers", "clients", "etcd"], rows)
}

/// The loss of replacing members of etcd. Unless it `is_shown`, a member has only been dropped.
pub fn replacement(at_risk: &HostSet, is_shown: bool) -> String {
    let doubt = if is_shown { "" } else { ", if somebody has used force-new-cluster" };
    if at_risk.is_empty() { String::new() } else { writes_of(at_risk) + doubt }
}
