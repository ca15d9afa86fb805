//! The hints of Nomad about its servers. Its gossip and its join lists also have those of other regions.

use serde::Deserialize;

use super::inputs::{NomadParams, NomadVars};
use super::model::NomadRegion;
use super::recovery::client;
use super::settings::LogsToRead;
use super::{Nomad, settings};
use crate::host::{HttpAnswer, InspectedHost, ask_if};
use crate::members::KnownMember;
use crate::raft::census::HintSources;
use crate::raft::finder::{MemberFinder, ServerAccount, configuration};
use crate::raft::hints::{self, GossipStanding};
use crate::settings::{DeclaredSettings, SettingKind, SettingSources};

/// The answer of `/v1/agent/members`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Gossip {
    server_region: String,
    members: Vec<Peer>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Peer {
    name: String,
    addr: Option<String>,
    status: Option<String>,
    tags: std::collections::HashMap<String, String>,
}

/// The servers in the settings of a client.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Known {
    servers: Vec<String>,
}

impl DeclaredSettings for Known {}

impl HintSources for Nomad {
    const JOIN_LIST: &'static str = "retry_join";

    fn sources(vars: &NomadVars) -> SettingSources {
        let joins = [
            "-retry-join",
            "server.server_join.retry_join",
            "server.retry_join",
            "-join",
            "server.server_join.start_join",
            "server.start_join",
        ];
        settings::sources(vars)
            .with(SettingKind::Switches, "server", &["-server", "server.enabled"])
            .with(SettingKind::Keys, "size", &["-bootstrap-expect", "server.bootstrap_expect"])
            .with(SettingKind::Lists, "joins", &joins)
    }

    fn given(vars: &NomadVars) -> Option<usize> {
        vars.nomad_expected_servers
    }

    async fn gossip(client: &InspectedHost<'_>) -> Vec<(KnownMember, GossipStanding)> {
        let answer = client.within(2).get("nomad", "/v1/agent/members").await.and_then(HttpAnswer::json);
        let Ok(Gossip { server_region, members }) = answer else { return Vec::new() };
        let member = |mut peer: Peer| {
            let name = peer.name.strip_suffix(&format!(".{server_region}")).map(str::to_owned);
            let standing = match peer.status?.as_str() {
                _ if name.is_none() => GossipStanding::Foreign,
                "leaving" | "left" => GossipStanding::Left,
                _ => GossipStanding::Present,
            };
            Some((KnownMember { id: peer.tags.remove("id"), name, address: peer.addr? }, standing))
        };
        members.into_iter().filter_map(member).collect()
    }
}

impl MemberFinder for Nomad {
    async fn tell(own: &(InspectedHost<'_>, NomadVars), params: &NomadParams) -> Option<ServerAccount> {
        let NomadRegion { name: region, mut servers } =
            settings::read(std::slice::from_ref(own), None, LogsToRead::All).await;
        let server = servers.all.pop().filter(|server| !server.own.is_client)?;
        let gossip = ask_if(server.running, Self::gossip(&client(&own.0, &server, params))).await.unwrap_or_default();
        let snapshot =
            Some((format!("{}/serf/snapshot", server.data_dir), format!(".{}", region.as_deref().unwrap_or("global"))));
        let members = configuration(&server.disk);
        let data = Some(server.data_dir);
        Some(ServerAccount {
            id: server.node_id,
            address: server.rpc_address,
            members,
            gossip,
            snapshot,
            data,
            ..ServerAccount::default()
        })
    }

    async fn servers_of((host, vars): &(InspectedHost<'_>, NomadVars), _: &NomadParams) -> Vec<KnownMember> {
        let places = ["-servers", "client.servers", "client.server_join.retry_join"];
        let sources = Self::sources(vars).with(SettingKind::Lists, "servers", &places);
        hints::joins(&host.settings::<Known>(&sources).await.1.servers)
    }
}
