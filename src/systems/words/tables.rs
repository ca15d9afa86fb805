//! The settings of the servers, as tables.

use crate::{consul, etcd, nomad, vault};

/// Lines with columns that are as wide as their widest cell.
fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<[String; N]> = std::iter::once(head.map(Into::into)).chain(rows).collect();
    let width = |n: usize| rows.iter().map(|row| row[n].chars().count()).max().unwrap_or(0);
    let cells = |row: &[String; N]| (0..N).map(|n| format!("{:1$}", row[n], width(n))).collect::<Vec<_>>().join("  ");
    rows.iter().map(|row| cells(row).trim_end().to_owned() + "\n").collect()
}

fn or(text: Option<&String>, other: &str) -> String {
    text.map_or(other, String::as_str).to_owned()
}

pub fn consul(servers: &[consul::Server]) -> String {
    let files = servers.iter().map(|it @ consul::Server { own, .. }| {
        let store = match own.store {
            Some(consul::model::Store::Bolt) => "raft.db",
            Some(consul::model::Store::Wal) => "raft/wal",
            None => "none",
        };
        [
            it.name.clone(),
            or(own.version.as_ref(), "?"),
            or(own.datacenter.as_ref(), "?"),
            it.user.clone(),
            it.data_dir.clone(),
            store.to_owned(),
            or(it.service_log.as_ref(), ""),
            or(own.log_level.as_ref(), "info"),
        ]
    });
    let ports = servers.iter().map(|it @ consul::Server { own, .. }| {
        let acls = if own.acls == Some(true) { "on" } else { "off" };
        let leaves = if own.stop_leaves { "yes" } else { "no" };
        [&it.name, &own.http_addr, acls, &it.rpc_address, &own.serf_address, &it.service, leaves].map(str::to_owned)
    });
    let mut parts = vec![
        table(["server", "Consul", "datacenter", "runs as", "data", "Raft log", "its log", "level"], files),
        table(["server", "API", "ACLs", "server RPC", "gossip", "service", "a stop is a leave"], ports),
    ];
    for it in servers {
        parts.extend(
            it.settings_error.iter().map(|why| format!("Not all settings of {} could be read: {why}", it.name)),
        );
    }
    parts.join("\n")
}

pub fn nomad(servers: &[nomad::model::Server]) -> String {
    let rows = servers.iter().filter(|it| it.own.is_server).map(|it| {
        let api = or(it.own.env["NOMAD_ADDR"].as_ref(), "");
        [&it.name, &it.service, &it.user, &it.rpc_address, &api, &it.data_dir].map(Clone::clone)
    });
    let unread = servers.iter().filter_map(|it| {
        Some(format!("The settings of {} cannot all be read: {}. ", it.name, it.settings_error.as_ref()?))
    });
    table(["server", "service", "user", "Raft", "API", "data"], rows) + &unread.collect::<String>()
}

pub fn vault(servers: &[vault::server::Server]) -> String {
    let rows = servers.iter().map(|it| {
        let [version, id] = [&it.own.seal_status.version, &it.node_id].map(|it| or(it.as_ref(), "?"));
        [&it.name, &version, &it.own.seal, &it.service, &it.data_dir, &it.own.http_addr, &it.rpc_address, &id]
            .map(String::clone)
    });
    let unread = servers.iter().filter_map(|it| Some(format!("{} not read: {}\n", it.name, it.own.unread.as_ref()?)));
    table(["server", "Vault", "seal", "service", "data", "API", "Raft", "node ID"], rows) + &unread.collect::<String>()
}

pub fn etcd(servers: &[etcd::model::Server]) -> String {
    let rows = servers.iter().map(|etcd::model::Server { own, subject, reading, .. }| {
        let state = own
            .settings
            .version
            .as_ref()
            .map(|it| format!("{it} {}", if subject.running { "runs" } else { "is stopped" }));
        let state = own.problem.as_ref().map(ToString::to_string).or(state).unwrap_or("no answer".into());
        let url = or(own.client.url.as_ref(), "");
        [&reading.name, &own.name, &own.service, &subject.user, &own.data_dir, &own.peer_url, &url, &state]
            .map(Clone::clone)
    });
    table(["host", "member", "service", "user", "data", "peers", "clients", "etcd"], rows)
}
