//! The words on the state of a cluster with Raft, and on what its recoveries lose.

use crate::cause::Cause;
use crate::findings::Findings;
use crate::raft::Product;
use crate::text::distinct;
use crate::trouble::Reply;
use crate::vault;
use refloat_base::words::count;
use refloat_quorum::{self as quorum, Advice, Health, HostSet, State};

pub const NOMAD_RUNS_NOTHING: &str = "Nomad has a leader, but no client takes work, so its jobs do not run.";

/// The parts of a service, each with whether a survey has checked it.
pub struct Checked(Vec<(&'static str, bool)>);

impl Checked {
    pub fn of(parts: impl Into<Vec<(&'static str, bool)>>) -> Self {
        Self(parts.into())
    }

    /// Adds to the summary of a healthy system what it does not cover.
    pub fn qualify(&self, state: Health, summary: &mut String) {
        let open: Vec<&str> = self.0.iter().filter(|(_, is_checked)| !is_checked).map(|(name, _)| *name).collect();
        if state == Health::Healthy && !open.is_empty() {
            summary.extend([" Not checked: ", &open.join(", "), "."]);
        }
    }
}

/// Completes the summary of a survey.
pub fn conclude(product: &Product, advice: &mut Advice, found: &Findings, checked: &Checked) {
    let starting = found.hosts(Cause::Starting);
    if !starting.is_empty() && !advice.leads {
        advice.summary = format!("{product} is starting on {starting}, and has no leader yet.");
    }
    checked.qualify(advice.state, &mut advice.summary);
}

/// The work of a Consul agent with these services.
pub fn services(names: &[String]) -> Option<String> {
    (!names.is_empty())
        .then(|| format!("the health checks of {}, so that clients no longer find them", super::some_of(names)))
}

/// The work of a Nomad client with these jobs, if they are known.
pub fn allocations(jobs: Option<&[String]>) -> String {
    let end = "which Nomad then counts as lost and places anew, while their tasks may run on";
    match jobs {
        Some([]) => "a client that runs no allocation".to_owned(),
        Some(jobs) => {
            format!("a client with {} of {}, {end}", count(jobs.len(), "allocation"), super::some_of(&distinct(jobs)))
        }
        None => format!("a client with its allocations, {end}"),
    }
}

pub fn writes_of(hosts: &HostSet) -> String {
    format!("writes that only {hosts} may have")
}

/// The loss of a start that first asks these copies.
pub fn loss_after_asking(asked: &HostSet) -> String {
    format!("{}, if the copies disagree; the run asks you first", writes_of(asked))
}

/// The loss of a way, with those of its backups that no log shows to be older.
pub fn loss_with_doubts(way: &quorum::Way, doubted: &HostSet) -> String {
    match way.backup.intersection(doubted) {
        more if more.is_empty() => way.warning.clone(),
        more if way.loses.is_empty() => format!("{}, if the disks of the others went back in time", writes_of(&more)),
        more => writes_of(&way.loses.union(&more)),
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
        Health::Outage if servers.iter().any(vault::server::Server::lacks_token) => {
            "Consul refuses Vault's token.".to_owned()
        }
        Health::Outage if advice.leader.is_none() && servers.iter().any(vault::server::Server::wants_lock) => {
            "Vault waits for its lock in Consul.".to_owned()
        }
        Health::Outage
            if servers.iter().all(|it| it.profile.trouble.reply == Some(Reply::Error) && !it.own.unsealed) =>
        {
            "Vault answers with errors on every server.".to_owned()
        }
        Health::Outage if servers.iter().all(|it| it.state == State::Stopped) => {
            "Vault is sealed or stopped on every server.".to_owned()
        }
        _ => advice.summary.clone(),
    }
}
