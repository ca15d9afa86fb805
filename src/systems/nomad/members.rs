//! The hints of Nomad about its servers. Its gossip and its join lists also have those of other regions.

use serde_json::{Value as Json, json};

use super::model::{Params, Vars};
use super::{Nomad, client, settings};
use crate::host::{Host, Response, ask_if, typed};
use crate::members::Member;
use crate::raft::census::Hinting;
use crate::raft::finder::{Finder, Told, configuration};
use crate::raft::hints::Standing;

impl Hinting for Nomad {
    const JOIN_LIST: &'static str = "retry_join";

    fn sources(vars: &Vars) -> Json {
        json!({
            "service": vars.nomad_service.as_deref().unwrap_or("nomad"), "program": "nomad agent", "prefer": "server",
            "files": ["-config"], "switches": { "server": ["-server", "server.enabled"] },
            "keys": { "size": ["-bootstrap-expect", "server.bootstrap_expect"] },
            "lists": { "joins": ["-retry-join", "server.server_join.retry_join", "server.retry_join",
                "-join", "server.server_join.start_join", "server.start_join"] },
        })
    }

    fn given(vars: &Vars) -> Option<usize> {
        vars.nomad_expected_servers
    }

    async fn gossip(client: &Host<'_>) -> Vec<(Member, Standing)> {
        let all: Json =
            client.within(2).get("nomad", "/v1/agent/members").await.and_then(Response::json).unwrap_or_default();
        let peer = |it: &Json| {
            let name = it["Name"].as_str()?.strip_suffix(&format!(".{}", all["ServerRegion"].as_str()?));
            let standing = match it["Status"].as_str()? {
                _ if name.is_none() => Standing::Foreign,
                "leaving" | "left" => Standing::Left,
                _ => Standing::Present,
            };
            let [id, name, address] =
                [it["Tags"]["id"].as_str(), name, it["Addr"].as_str()].map(|it| it.map(String::from));
            Some((Member { id, name, address: address? }, standing))
        };
        all["Members"].as_array().into_iter().flatten().filter_map(peer).collect()
    }
}

impl Finder for Nomad {
    async fn tell(own: &(Host<'_>, Vars), params: &Params) -> Option<Told> {
        let (mut all, region) = settings::read(std::slice::from_ref(own), None).await;
        let it = all.pop().filter(|it| !it.is_client)?;
        let gossip = ask_if(it.running, Self::gossip(&client(&own.0, &it, params))).await.unwrap_or_default();
        let snapshot =
            Some((format!("{}/serf/snapshot", it.data_dir), format!(".{}", region.as_deref().unwrap_or("global"))));
        let members = configuration(&typed(it.raft_log).unwrap_or_default());
        Some(Told { id: it.reading.id, address: it.rpc_address, members, gossip, snapshot })
    }
}
