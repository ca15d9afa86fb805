//! The tables and summaries of Vault.

use super::server::{VaultServer, VaultServers};
use crate::trouble::FailedReply;
use crate::words::{or, table};
use refloat_quorum::{Advice, ProcessState, QuorumHealth};

/// The settings of the servers, as a table.
pub fn overview(servers: &[VaultServer]) -> String {
    let rows = servers.iter().map(|server| {
        let [version, id] = [&server.own.seal_status.version, &server.node_id].map(|value| or(value.as_ref(), "?"));
        [
            &server.name,
            &version,
            &server.own.seal,
            &server.service,
            &server.data_dir,
            &server.own.http_addr,
            &server.rpc_address,
            &id,
        ]
        .map(String::clone)
    });
    let unread = servers
        .iter()
        .filter_map(|server| Some(format!("{} not read: {}\n", server.name, server.own.unread.as_ref()?)));
    table(["server", "Vault", "seal", "service", "data", "API", "Raft", "node ID"], rows) + &unread.collect::<String>()
}

pub fn summary(servers: &VaultServers, advice: &Advice) -> String {
    match advice.state {
        QuorumHealth::Outage if servers.iter().any(|server| server.own.waits) => "Vault waits for Consul.".to_owned(),
        QuorumHealth::Outage if advice.leader.is_none() && servers.iter().any(VaultServer::migrates_seal) => {
            "Vault waits for a seal migration.".to_owned()
        }
        QuorumHealth::Outage if servers.iter().all(|server| server.own.storage_error.is_some()) => {
            "Vault cannot read its storage.".to_owned()
        }
        QuorumHealth::Outage if servers.iter().any(VaultServer::lacks_token) => {
            "Consul refuses Vault's token.".to_owned()
        }
        QuorumHealth::Outage if advice.leader.is_none() && servers.iter().any(VaultServer::wants_lock) => {
            "Vault waits for its lock in Consul.".to_owned()
        }
        QuorumHealth::Outage
            if servers
                .iter()
                .all(|server| server.profile.trouble.reply == Some(FailedReply::Error) && !server.own.unsealed) =>
        {
            "Vault answers with errors on every server.".to_owned()
        }
        QuorumHealth::Outage if servers.iter().all(|server| server.state == ProcessState::Stopped) => {
            "Vault is sealed or stopped on every server.".to_owned()
        }
        _ => advice.summary.clone(),
    }
}
