//! Asks Consul whether a token may do what a recovery does. The request changes nothing.

use serde::Deserialize;
use serde_json::json;

use crate::host::{HttpAnswer, HttpQuestion, InspectedHost};

/// Each right as a policy names it, with its resource and segment.
const RIGHTS: [(&str, &str, &str); 2] =
    [("operator:write", "operator", ""), ("key:write on refloat/canary", "key", "refloat/canary")];

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Decision {
    allow: bool,
}

/// The decision on writing each resource and segment; none without an answer, as from Consul before 1.7.
async fn decide(client: &InspectedHost<'_>, rights: &[(&str, &str)]) -> Vec<Decision> {
    let ask =
        |(resource, segment): &(&str, &str)| json!({ "Resource": resource, "Segment": segment, "Access": "write" });
    let body = Some(json!(rights.iter().map(ask).collect::<Vec<_>>()).to_string());
    let request =
        HttpQuestion { api: Some("consul"), path: "/v1/internal/acl/authorize", body, ..HttpQuestion::default() };
    client.within(10).http(request).await.and_then(HttpAnswer::json).unwrap_or_default()
}

/// Whether the token is shown to have the right to save and restore snapshots.
pub(super) async fn may_restore(client: &InspectedHost<'_>) -> bool {
    decide(client, &[("acl", "")]).await.iter().any(|decision| decision.allow)
}

/// The rights that the token is shown to lack.
pub(super) async fn denied(client: &InspectedHost<'_>) -> Vec<&'static str> {
    let decisions = decide(client, &RIGHTS.map(|(_, resource, segment)| (resource, segment))).await;
    RIGHTS.iter().zip(decisions).filter(|(_, decision)| !decision.allow).map(|((name, ..), _)| *name).collect()
}
