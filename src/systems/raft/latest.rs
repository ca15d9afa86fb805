//! Reads the leader's log again if a copy seems newer. Logs grow while they are read, so only the later reading counts.

use super::compare::{LogAt, ServerProfile};
use crate::host::InspectedHost;
use crate::words::uncompared;
use refloat_facts::etcd::EtcdLog;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{LogKind, ServerReading};

struct Last {
    term: Option<u64>,
    index: Option<u64>,
    error: Option<String>,
}

pub(super) async fn reread(hosts: &[InspectedHost<'_>], readings: &mut [ServerReading], profiles: &[ServerProfile]) {
    let Some(n) = readings.iter().position(|reading| reading.leader.is_some() && reading.leader == reading.address)
    else {
        return;
    };
    let term = readings[n].log.term;
    let index = readings[n].log.index;
    let seems_newer =
        |reading: &ServerReading| reading.leader.is_none() && reading.log.term == term && reading.log.index > index;
    if index.is_none() || !readings.iter().any(seems_newer) {
        return;
    }
    let host = hosts[n].within(30);
    let now = match profiles[n].log.clone() {
        Some(LogAt::Raft(at)) => {
            let RaftLog { term, index, error, .. } = host.fact(at).await.log;
            Last { term, index, error }
        }
        Some(LogAt::Etcd(at)) => {
            let EtcdLog { term, index, error, .. } = host.fact(at).await;
            Last { term, index, error }
        }
        None => Last { term: None, index: None, error: None },
    };
    if now.term == term && now.index.is_some() {
        readings[n].log.index = now.index.max(index);
        return;
    }
    let why =
        format!("the leader could not be read after it: {}", now.error.as_deref().unwrap_or("its log has changed"));
    for reading in readings.iter_mut().filter(|reading| seems_newer(reading)) {
        reading.log.state = Some(LogKind::Unknown);
        reading.why.get_or_insert(uncompared("log", &why));
    }
}
