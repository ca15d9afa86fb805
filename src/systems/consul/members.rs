//! The hints of Consul about its servers.

use serde_json::{Value as Json, json};

use super::model::{self, Params, Vars, Way};
use super::{Consul, config, settings};
use crate::host::{Host, Response, ask_if};
use crate::members::Member;
use crate::raft::census::Hinting;
use crate::raft::finder::{Finder, Told, configuration};
use crate::raft::hints::Standing;

impl Hinting for Consul {
    const JOIN_LIST: &'static str = "retry_join";

    fn sources(vars: &Vars) -> Json {
        let mut probe = config::sources(vars.consul_service.as_deref());
        probe["switches"] = json!({ "server": ["-server", "server"] });
        probe["keys"] = json!({ "size": ["-bootstrap-expect", "bootstrap_expect"] });
        probe["lists"] = json!({ "joins": ["-retry-join", "retry_join", "-join", "start_join"] });
        probe
    }

    fn given(vars: &Vars) -> Option<usize> {
        vars.consul_expected_servers
    }

    async fn gossip(client: &Host<'_>) -> Vec<(Member, Standing)> {
        let all = client.within(2).get("consul", "/v1/agent/members").await.and_then(Response::json::<Vec<_>>);
        let peer = |model::Member { name, addr, status, mut tags }| {
            let standing = match (tags.get("role")?.as_str(), status) {
                ("consul", 2 | 3) => Standing::Left,
                ("consul", _) => Standing::Present,
                _ => Standing::Foreign,
            };
            Some((Member { id: tags.remove("id"), name, address: addr? }, standing))
        };
        all.into_iter().flatten().filter_map(peer).collect()
    }
}

impl Finder for Consul {
    async fn tell(own: &(Host<'_>, Vars), params: &Params) -> Option<Told> {
        let mut all = settings::read(std::slice::from_ref(own), params, Some(Way::Settings), None).await;
        let it = all.pop().filter(|it| it.outsider.is_none())?;
        let (client, log) = (it.client(&own.0, params), own.0.fact(json!({ "raft_log": it.raft_dir })));
        let (log, gossip) = tokio::join!(log, ask_if(!it.mute, Self::gossip(&client)));
        let snapshot = Some((format!("{}/serf/local.snapshot", it.data_dir), String::new()));
        let (members, gossip) = (configuration(&log), gossip.unwrap_or_default());
        Some(Told { id: it.node_id, address: it.rpc_address, members, gossip, snapshot })
    }
}
