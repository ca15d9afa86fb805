//! Reads the leader's log again if a copy seems newer. Logs grow while they are read, so only the later reading counts.

use serde::Deserialize;
use serde_json::json;

use super::compare::Profile;
use crate::host::Host;
use crate::words::uncompared;
use refloat_quorum::{Kind, Reading};

#[derive(Default, Deserialize)]
#[serde(default)]
struct Last {
    term: Option<u64>,
    index: Option<u64>,
    error: Option<String>,
}

pub(super) async fn reread(hosts: &[Host<'_>], readings: &mut [Reading], profiles: &[Profile]) {
    let Some(n) = readings.iter().position(|it| it.leader.is_some() && it.leader == it.address) else { return };
    let (term, index) = (readings[n].log.term, readings[n].log.index);
    let seems_newer = |it: &Reading| it.leader.is_none() && it.log.term == term && it.log.index > index;
    if index.is_none() || !readings.iter().any(seems_newer) {
        return;
    }
    let Profile { raft_log, etcd_log, .. } = &profiles[n];
    let now: Last = hosts[n].within(30).fact(json!({ "raft_log": raft_log, "etcd_log": etcd_log })).await;
    if now.term == term && now.index.is_some() {
        readings[n].log.index = now.index.max(index);
        return;
    }
    let why =
        format!("the leader could not be read after it: {}", now.error.as_deref().unwrap_or("its log has changed"));
    for it in readings.iter_mut().filter(|it| seems_newer(it)) {
        it.log.state = Some(Kind::Unknown);
        it.why.get_or_insert(uncompared("log", &why));
    }
}
