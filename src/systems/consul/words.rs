//! The tables and summaries of Consul.

use super::model::{ConsulLogStore, ConsulServer};
use crate::words::{or, some_of, table};

/// The settings of the servers, as a table.
pub fn overview(servers: &[ConsulServer]) -> String {
    let files = servers.iter().map(|server @ ConsulServer { own, .. }| {
        let store = match own.store {
            Some(ConsulLogStore::Bolt) => "raft.db",
            Some(ConsulLogStore::Wal) => "raft/wal",
            None => "none",
        };
        [
            server.name.clone(),
            or(own.version.as_ref(), "?"),
            or(own.datacenter.as_ref(), "?"),
            server.user.clone(),
            server.data_dir.clone(),
            store.to_owned(),
            or(server.service_log.as_ref(), ""),
            or(own.log_level.as_ref(), "info"),
        ]
    });
    let ports = servers.iter().map(|server @ ConsulServer { own, .. }| {
        let acls = if own.acls == Some(true) { "on" } else { "off" };
        let leaves = if own.stop_leaves { "yes" } else { "no" };
        [&server.name, &own.http_addr, acls, &server.rpc_address, &own.serf_address, &server.service, leaves]
            .map(str::to_owned)
    });
    let mut parts = vec![
        table(["server", "Consul", "datacenter", "runs as", "data", "Raft log", "its log", "level"], files),
        table(["server", "API", "ACLs", "server RPC", "gossip", "service", "a stop is a leave"], ports),
    ];
    for server in servers {
        parts.extend(
            server.settings_error.iter().map(|why| format!("Not all settings of {} could be read: {why}", server.name)),
        );
    }
    parts.join("\n")
}

/// The work of a Consul agent with these services.
pub fn services(names: &[String]) -> Option<String> {
    (!names.is_empty()).then(|| format!("the health checks of {}, so that clients no longer find them", some_of(names)))
}
