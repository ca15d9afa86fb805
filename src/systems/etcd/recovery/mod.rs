//! The recoveries of etcd, one in each module. This file has the steps that several of them take.

pub(super) mod compact;
pub(super) mod fence;
pub(super) mod force_quorum;
mod guards;
pub(super) mod new_cluster;
pub(super) mod replace_member;
pub(super) mod restore;
pub(super) mod rolling_restart;
pub(super) mod settings;
pub(super) mod start;

use super::model::EtcdServer;
use super::refusals::EtcdDiskFull;
use crate::raft::safety_copy::{MissingRoom, fits};
use crate::refusal::Refusals;
use refloat_facts::etcd::WalMember;

/// The value of `MEMBERS` for offline.sh.
fn initial_cluster(fresh: &[&EtcdServer], others: &[&WalMember]) -> String {
    let fresh = fresh.iter().map(|server| (&server.own.name, &server.own.urls));
    let all = fresh.chain(others.iter().map(|member| (&member.id, &member.urls)));
    all.map(|(name, urls)| format!("{name}={}", urls.join(","))).collect::<Vec<_>>().join(" ")
}

/// Whether one of `from` gets no answer from the peer port of one of `to`.
fn misses(from: &[&EtcdServer], to: &[&EtcdServer]) -> bool {
    from.iter().any(|server| to.iter().any(|other| server.reading.ports.silent.contains(&other.own.address)))
}

fn missing_room(needed_bytes: u64, free_bytes: u64) -> Option<MissingRoom> {
    fits(needed_bytes >> 10, free_bytes >> 10).err()
}

/// Refuses where a disk lacks room for new data. If `is_optional`, the run can do without that member.
fn check_room(servers: &[&EtcdServer], bytes: u64, is_optional: bool, refusals: &mut Refusals) {
    for server in servers {
        let lack = missing_room(bytes, server.own.free_bytes);
        refusals.of_host(&server.reading.name, lack.map(|lack| EtcdDiskFull::ForData { lack, is_optional }));
    }
}
