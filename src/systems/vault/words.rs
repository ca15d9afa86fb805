//! The tables and summaries of Vault.

use super::server::{VaultServer, VaultServers};
use crate::trouble::FailedReply;
use crate::words::{or, table};
use refloat_quorum::{Advice, ProcessState, QuorumHealth};

/// The settings of the servers, as a table.
pub fn overview(servers: &[VaultServer]) -> String {
    let rows = servers.iter().map(|it| {
        let [version, id] = [&it.own.seal_status.version, &it.node_id].map(|it| or(it.as_ref(), "?"));
        [&it.name, &version, &it.own.seal, &it.service, &it.data_dir, &it.own.http_addr, &it.rpc_address, &id]
            .map(String::clone)
    });
    let unread = servers.iter().filter_map(|it| Some(format!("{} not read: {}\n", it.name, it.own.unread.as_ref()?)));
    table(["server", "Vault", "seal", "service", "data", "API", "Raft", "node ID"], rows) + &unread.collect::<String>()
}

pub fn summary(servers: &VaultServers, advice: &Advice) -> String {
    match advice.state {
        QuorumHealth::Outage if servers.iter().any(|it| it.own.waits) => "Vault waits for Consul.".to_owned(),
        QuorumHealth::Outage if servers.iter().any(VaultServer::lacks_token) => {
            "Consul refuses Vault's token.".to_owned()
        }
        QuorumHealth::Outage if advice.leader.is_none() && servers.iter().any(VaultServer::wants_lock) => {
            "Vault waits for its lock in Consul.".to_owned()
        }
        QuorumHealth::Outage
            if servers.iter().all(|it| it.profile.trouble.reply == Some(FailedReply::Error) && !it.own.unsealed) =>
        {
            "Vault answers with errors on every server.".to_owned()
        }
        QuorumHealth::Outage if servers.iter().all(|it| it.state == ProcessState::Stopped) => {
            "Vault is sealed or stopped on every server.".to_owned()
        }
        _ => advice.summary.clone(),
    }
}
