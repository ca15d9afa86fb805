//! The hints of Consul about its servers.

use super::inputs::{ConsulParams, ConsulVars};
use super::model::SerfMember;
use super::settings::ConsulChecks;
use super::{Consul, config, settings};
use crate::host::{HttpAnswer, InspectedHost, ask_if};
use crate::members::KnownMember;
use crate::raft::census::HintSources;
use crate::raft::finder::{MemberFinder, ServerAccount, configuration};
use crate::raft::hints::GossipStanding;
use crate::settings::{SettingKind, SettingSources};

impl HintSources for Consul {
    const JOIN_LIST: &'static str = "retry_join";

    fn sources(vars: &ConsulVars) -> SettingSources {
        config::sources(vars.consul_service.as_deref())
            .with(SettingKind::Keys, "size", &["-bootstrap-expect", "bootstrap_expect"])
            .with(SettingKind::Lists, "joins", &["-retry-join", "retry_join", "-join", "start_join"])
    }

    fn given(vars: &ConsulVars) -> Option<usize> {
        vars.consul_expected_servers
    }

    async fn gossip(client: &InspectedHost<'_>) -> Vec<(KnownMember, GossipStanding)> {
        let all = client.within(2).get("consul", "/v1/agent/members").await.and_then(HttpAnswer::json::<Vec<_>>);
        let peer = |SerfMember { name, addr, status, mut tags }| {
            let standing = match (tags.get("role")?.as_str(), status) {
                ("consul", 2 | 3) => GossipStanding::Left,
                ("consul", _) => GossipStanding::Present,
                _ => GossipStanding::Foreign,
            };
            Some((KnownMember { id: tags.remove("id"), name, address: addr? }, standing))
        };
        all.into_iter().flatten().filter_map(peer).collect()
    }
}

impl MemberFinder for Consul {
    async fn tell(own: &(InspectedHost<'_>, ConsulVars), params: &ConsulParams) -> Option<ServerAccount> {
        let mut all = settings::read(std::slice::from_ref(own), params, ConsulChecks::FOR_READS, None).await;
        let server = all.pop().filter(|server| server.own.outsider.is_none())?;
        let client = server.client(&own.0, params);
        let log = own.0.fact(server.log_at());
        let (log, gossip) = tokio::join!(log, ask_if(!server.own.mute, Self::gossip(&client)));
        let snapshot = Some((format!("{}/serf/local.snapshot", server.data_dir), String::new()));
        let members = configuration(&log);
        let gossip = gossip.unwrap_or_default();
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

    async fn servers_of(own: &(InspectedHost<'_>, ConsulVars), params: &ConsulParams) -> Vec<KnownMember> {
        let all = settings::read(std::slice::from_ref(own), params, ConsulChecks::FOR_READS, None).await;
        let Some(server) = all.first().filter(|server| server.running && !server.own.mute) else { return Vec::new() };
        let gossip = Self::gossip(&server.client(&own.0, params)).await.into_iter();
        gossip.filter(|(_, standing)| *standing == GossipStanding::Present).map(|(member, _)| member).collect()
    }
}
