//! Asks a member without a leader through its HTTP gateway. etcdctl 3.5 lists members only with a quorum.

use serde::Deserialize;

use super::model::EtcdClient;
use crate::host::{HttpAnswer, HttpQuestion, InspectedHost};
use refloat_facts::etcd::WalMember;

#[derive(Deserialize)]
struct List {
    members: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    /// In decimal.
    #[serde(rename = "ID")]
    id: String,
    #[serde(default)]
    name: String,
    #[serde(rename = "peerURLs")]
    urls: Vec<String>,
    #[serde(default, rename = "isLearner")]
    learner: bool,
}

/// Its members. `None` if the gateway is off, or if the member may have users: only its files tell that without a
/// leader.
pub(super) async fn members(
    host: &InspectedHost<'_>,
    EtcdClient { url, ca, cert, key, .. }: &EtcdClient,
) -> Option<Vec<WalMember>> {
    let host = host.within(5);
    let url = url.as_deref()?;
    let post = async |path: &str, body: &str| {
        let [ca, cert, key] = [ca, cert, key].map(Clone::clone);
        let path = format!("{url}/v3/{path}");
        let body = Some(body.to_owned());
        let unverified = ca.is_none();
        host.http(HttpQuestion { path: &path, body, ca, cert, key, unverified, ..HttpQuestion::default() }).await
    };
    let read = r#"{ "key": "cmVmbG9hdC9jYW5hcnk=", "serializable": true, "count_only": true }"#;
    let (list, read) = tokio::join!(post("cluster/member/list", "{}"), post("kv/range", read));
    read.ok().filter(|answer| answer.status == 200)?;
    let member = |Listed { id, name, urls, learner }| {
        Some(WalMember { id: format!("{:x}", id.parse::<u64>().ok()?), name, urls, learner })
    };
    list.and_then(HttpAnswer::json::<List>).ok()?.members.into_iter().map(member).collect()
}
