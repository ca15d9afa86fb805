//! Asks Consul whether a token may do what a recovery does. The request changes nothing.

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::inputs::ConsulParams;
use super::model::{ConsulServer, ConsulTokenKind};
use crate::host::{HttpAnswer, HttpQuestion, InspectedHost};
use crate::text::distinct;

/// The most rights that Consul decides on in one request.
const BATCH: usize = 64;

/// The work for which a way needs the token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TokenUse {
    /// It reads or changes the members of Raft.
    Raft,
    /// It ends with `consul/proof`.
    Proof,
    /// It writes this key.
    Key(&'static str),
    /// It runs `consul join` on the servers, with the token for recovery if there is one.
    Join,
    /// It takes earlier nodes out of the catalog: those of `agents`, or else those of the servers.
    Deregister,
}

/// A right, as the API names it.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Right {
    resource: &'static str,
    access: &'static str,
    segment: String,
}

impl Right {
    fn to(resource: &'static str, access: &'static str, segment: &str) -> Self {
        Self { resource, access, segment: segment.to_owned() }
    }

    fn name(&self) -> String {
        let Self { resource, access, segment } = self;
        if segment.is_empty() { format!("{resource}:{access}") } else { format!("{resource}:{access} on {segment}") }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Decision {
    allow: bool,
}

fn rights(work: TokenUse, all: &[ConsulServer], params: &ConsulParams) -> Vec<Right> {
    let servers = all.iter().filter(|server| server.is_up && server.own.outsider.is_none());
    match work {
        TokenUse::Raft => vec![Right::to("operator", "write", "")],
        TokenUse::Proof => servers
            .map(|server| Right::to("key", "write", &format!("refloat/canary/{}", server.name)))
            .chain(params.canary_key.iter().map(|key| Right::to("key", "read", key.trim_start_matches('/'))))
            .collect(),
        TokenUse::Key(key) => vec![Right::to("key", "write", key)],
        TokenUse::Join if params.recovery_token.is_some() => Vec::new(),
        TokenUse::Join => servers.map(|server| Right::to("agent", "write", &server.own.node_name)).collect(),
        TokenUse::Deregister => {
            let agents = if params.agents.is_empty() {
                servers.collect::<Vec<_>>()
            } else {
                all.iter().filter(|agent| agent.is_in(&params.agents)).collect()
            };
            let of_node = |name| [Right::to("agent", "read", name), Right::to("node", "write", name)];
            agents.into_iter().map(|agent| agent.own.node_name.as_str()).flat_map(of_node).collect()
        }
    }
}

/// The decision on each right; none without an answer, as from Consul before 1.7.
async fn decide(client: &InspectedHost<'_>, rights: &[Right]) -> Vec<Decision> {
    let body = Some(json!(rights).to_string());
    let request =
        HttpQuestion { api: Some("consul"), path: "/v1/internal/acl/authorize", body, ..HttpQuestion::default() };
    client.within(10).http(request).await.and_then(HttpAnswer::json).unwrap_or_default()
}

/// Whether the token is shown to have the right to save and restore snapshots.
pub(super) async fn may_restore(client: &InspectedHost<'_>) -> bool {
    decide(client, &[Right::to("acl", "write", "")]).await.iter().any(|decision| decision.allow)
}

/// Gives one server the rights that the token is shown to lack. Without a leader, it may go by policies of long ago.
pub(super) async fn read_denied(
    clients: &[InspectedHost<'_>],
    servers: &mut [ConsulServer],
    params: &ConsulParams,
    uses: &[TokenUse],
) {
    let can_tell = |server: &ConsulServer| {
        let is_limited = matches!(server.own.token, Some(ConsulTokenKind::Other | ConsulTokenKind::Default));
        is_limited && server.own.outsider.is_none() && server.told_leader().is_some()
    };
    let Some(teller) = servers.iter().position(can_tell) else { return };
    let needed: Vec<Right> = uses.iter().flat_map(|work| rights(*work, servers, params)).collect();
    let mut denied = Vec::new();
    for batch in needed.chunks(BATCH) {
        let decisions = batch.iter().zip(decide(&clients[teller], batch).await);
        denied.extend(decisions.filter(|(_, decision)| !decision.allow).map(|(right, _)| right.name()));
    }
    servers[teller].own.denied = distinct(denied);
}
