//! The hints of Vault about its servers.

use serde::Deserialize;

use super::inputs::{VaultParams, VaultVars};
use super::server::VaultServer;
use super::{Vault, seal, settings};
use crate::host::{HttpAnswer, InspectedHost, ask_if};
use crate::members::KnownMember;
use crate::raft::census::HintSources;
use crate::raft::finder::{MemberFinder, ServerAccount, configuration};
use crate::settings::{SettingKind, SettingSources};

impl HintSources for Vault {
    const JOIN_LIST: &'static str = "retry_join";

    fn sources(vars: &VaultVars) -> SettingSources {
        settings::sources(vars).with(SettingKind::Lists, "joins", &["storage.raft.retry_join.leader_api_addr"])
    }

    fn given(vars: &VaultVars) -> Option<usize> {
        vars.vault_expected_servers
    }
}

/// An entry of a service in Consul's catalog.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Listed {
    node: String,
    address: String,
    #[serde(default)]
    service_address: String,
}

/// The servers that have registered in the Consul that keeps their data. With ACLs, it may list none.
async fn in_catalog(
    host: &InspectedHost<'_>,
    server: &VaultServer,
) -> Option<impl Iterator<Item = KnownMember> + use<>> {
    let service = server.own.consul.as_ref()?.service.as_deref().unwrap_or("vault");
    let client = server.consul(&host.within(2))?;
    let path = format!("/v1/catalog/service/{service}?stale");
    let all: Vec<Listed> = client.get("consul", &path).await.and_then(HttpAnswer::json).ok()?;
    // several servers may use one agent, whose node then has no name of theirs
    let member = |listed: Listed| match listed.service_address {
        own if own.is_empty() || own == listed.address => {
            KnownMember { id: None, name: Some(listed.node), address: listed.address }
        }
        own => KnownMember { id: None, name: None, address: own },
    };
    Some(all.into_iter().map(member))
}

impl MemberFinder for Vault {
    async fn tell(own: &(InspectedHost<'_>, VaultVars), _: &VaultParams) -> Option<ServerAccount> {
        let server = settings::read(std::slice::from_ref(own), true).await.all.pop()?;
        // an ID is often the name of the host
        let members = server
            .raft()
            .into_iter()
            .flat_map(configuration)
            .map(|member| KnownMember { name: member.id.clone(), ..member });
        let mut members = members.collect::<Vec<_>>();
        let sources = settings::sources(&own.1);
        members.extend(in_catalog(&own.0, &server).await.into_iter().flatten());
        let seal =
            ask_if(server.own.seal == "transit", seal::address(&own.0, &sources, &server.own.settings.launch)).await;
        let uses = seal.flatten().into_iter().collect();
        let data = server.own.config.data_dir;
        Some(ServerAccount {
            members,
            id: server.node_id,
            address: server.rpc_address,
            data,
            uses,
            ..ServerAccount::default()
        })
    }
}
