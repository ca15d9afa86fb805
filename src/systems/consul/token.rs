//! Asks Consul whether a token may do what every recovery does. The request changes nothing.

use serde::Deserialize;
use serde_json::json;

use crate::host::{Host, Http, Response};

/// Each right as a policy names it, with its resource and segment.
const RIGHTS: [(&str, &str, &str); 2] =
    [("operator:write", "operator", ""), ("key:write on refloat/canary", "key", "refloat/canary")];

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Decision {
    allow: bool,
}

/// The rights that the token is shown to lack. Consul before 1.7 cannot tell.
pub(super) async fn denied(client: &Host<'_>) -> Vec<&'static str> {
    let asked =
        RIGHTS.map(|(_, resource, segment)| json!({ "Resource": resource, "Segment": segment, "Access": "write" }));
    let body = Some(json!(asked).to_string());
    let request = Http { api: Some("consul"), path: "/v1/internal/acl/authorize", body, ..Http::default() };
    let decisions: Vec<Decision> = client.within(10).http(request).await.and_then(Response::json).unwrap_or_default();
    RIGHTS.iter().zip(decisions).filter(|(_, decision)| !decision.allow).map(|((name, ..), _)| *name).collect()
}
