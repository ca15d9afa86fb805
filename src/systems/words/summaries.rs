//! The words on the state of a cluster with Raft, and on what its recoveries lose.

use crate::text::distinct;
use crate::vault;
use refloat_quorum::{self as quorum, Advice, Health, HostSet, State};

pub fn writes_of(hosts: &HostSet) -> String {
    format!("writes that only {hosts} may have")
}

/// The loss of a start that first asks these copies.
pub fn loss_after_asking(asked: &HostSet) -> String {
    format!("{}, if the copies disagree; the run asks you first", writes_of(asked))
}

/// The loss of a way, with those of its backups that no log shows to be older.
pub fn loss_with_doubts(way: &quorum::Way, doubted: &HostSet) -> String {
    match way.backup.among(doubted) {
        more if more.is_empty() => way.warning.clone(),
        more if way.loses.is_empty() => format!("{}, if the disks of the others went back in time", writes_of(&more)),
        more => writes_of(&way.loses.with(&more)),
    }
}

/// The losses of several ways.
pub fn losses(ways: &[&quorum::Way]) -> String {
    distinct(ways.iter().map(|way| &way.warning).filter(|it| !it.is_empty())).join(", and ")
}

/// The loss of replacing members of etcd. Unless it `is_shown`, a member has only been dropped.
pub fn etcd_replacement(at_risk: &HostSet, is_shown: bool) -> String {
    let doubt = if is_shown { "" } else { ", if somebody has used force-new-cluster" };
    if at_risk.is_empty() { String::new() } else { writes_of(at_risk) + doubt }
}

pub fn vault(servers: &vault::server::Servers, advice: &Advice) -> String {
    match advice.state {
        Health::Outage if servers.iter().any(|it| it.own.waits) => "Vault waits for Consul.".to_owned(),
        Health::Outage if servers.iter().all(|it| it.state == State::Stopped) => {
            "Vault is sealed or stopped on every server.".to_owned()
        }
        _ => advice.summary.clone(),
    }
}
