//! The logs as a witness: the error that dominates each server's log, in every state. It changes no state.

use indexmap::IndexMap;

use crate::changes::{self, SettingsEdit};
use crate::findings::Findings;
use crate::text::mentions;
use refloat_base::words::age;
use refloat_facts::last_exit::{ErrorGroup, own_message};
use refloat_facts::settings::FoundSettings;
use refloat_quorum::HostSet;

/// The fewest records of an error that a server keeps logging. Each start has some errors and warnings twice.
const REPEATS: usize = 3;
/// The messages that follow from any outage, election or restart, and explain none. In lower case.
const SYMPTOMS: &[&str] = &[
    // Raft
    "election timeout",
    "heartbeat timeout",
    "failed to contact",
    "failed to make requestvote",
    "failed to heartbeat",
    "failed to appendentries",
    "failed to pipeline",
    "failed to start pipeline",
    "appendentries rejected",
    "failed to get previous log",
    "failed to get log",
    "failed to decode incoming command",
    "failed to flush response",
    "rejecting vote request",
    "rejecting pre-vote",
    "nothing new to snapshot",
    "failed to take snapshot",
    "unable to get address for",
    "failed to wait for barrier",
    "leadership lost",
    "no cluster leader",
    "no leader",
    "not the leader",
    // Consul and Nomad
    "autopilot",
    "error getting server health",
    "failed retrieving server health",
    "failed to reconcile current state",
    "error when computing next state",
    "failed to sync remote state",
    "failed to sync changes",
    "coordinate update error",
    "multiplex conn accept failed",
    "multiplex_v2 conn accept failed",
    "failed to dequeue evaluation",
    "no known consul servers",
    "no servers available",
    "no nomad servers",
    "error heartbeating",
    "health check",
    "request error",
    "push/pull with",
    "failed fallback",
    "failed to send",
    "error sending gossip",
    "refuting a",
    // PostgreSQL
    "the database system",
    "terminating",
    // Vault
    "node not active",
    "vault is sealed",
    // etcd
    "took too long",
    "request stats",
    "timed out",
    "deadline exceeded",
    "prober detected unhealthy status",
    "lost tcp streaming connection",
    "peer became inactive",
    "failed to reach the peer url",
    "failed to get version",
    "failed to publish local member",
];
/// The words with which even such a line explains something, also in the error that it wraps.
const TELLING: &[&str] = &["audit", "too many open files", "no space left", "x509:", "tls:", "acl not found"];

/// Whether a line says more than that there is an outage. The error that it wraps never counts against it.
pub fn explains(line: &str) -> bool {
    let line = line.to_lowercase();
    mentions(&line, TELLING) || !mentions(own_message(&line), SYMPTOMS)
}

/// The things that a server shows in any state.
pub struct Testimony<'a> {
    pub host: &'a String,
    pub errors: &'a [ErrorGroup],
    pub edits: &'a [SettingsEdit],
    pub settings: Option<&'a FoundSettings>,
}

/// The remarks among the findings, those on the servers' logs, and those on their recent changes.
pub fn remarks<'a>(servers: impl Iterator<Item = Testimony<'a>>, found: &Findings) -> Vec<String> {
    let servers: Vec<_> = servers.collect();
    [found.remarks().to_vec(), errors(&servers, found), changes::remarks(&servers, found)].concat()
}

/// A remark on the error that dominates each log. Servers that log the same share one.
fn errors(servers: &[Testimony<'_>], found: &Findings) -> Vec<String> {
    let mut by_message: IndexMap<String, Vec<(&String, &ErrorGroup)>> = IndexMap::new();
    for Testimony { host, errors, .. } in servers {
        let mut telling = errors.iter().filter(|group| group.count >= REPEATS && explains(&group.text));
        let Some(first) = telling.next() else { continue };
        // a failure often logs its reason and then its result, and a cause may have quoted the result
        let is_twin = |group: &&ErrorGroup| found.quotes(&first.text) && group.count.abs_diff(first.count) <= 1;
        for group in std::iter::once(first).chain(telling.next().filter(is_twin)) {
            let message = own_message(&group.text).replace(|c: char| c.is_ascii_digit(), "");
            by_message.entry(message).or_default().push((host, group));
        }
    }
    by_message.values().filter_map(|alike| remark(alike, found)).collect()
}

fn remark(alike: &[(&String, &ErrorGroup)], found: &Findings) -> Option<String> {
    let groups = || alike.iter().map(|(_, group)| *group);
    let latest = groups().min_by_key(|group| group.last_seconds)?;
    let hosts: HostSet = alike.iter().map(|(host, _)| *host).collect();
    let has = if hosts.len() == 1 { "has" } else { "have" };
    let kind = if latest.is_warning { "warning" } else { "error" };
    let first = age(groups().map(|group| group.first_seconds).max()?);
    let last = age(latest.last_seconds);
    let count: usize = groups().map(|group| group.count).sum();
    let times = format!("{count} times in the last {first}, last {last} ago");
    let quotes_it = groups().any(|group| found.quotes(&group.text));
    Some(if quotes_it {
        format!("{hosts} {has} logged the {kind} “{}” {times}.", own_message(&latest.text))
    } else {
        format!("{hosts} {has} logged this {kind} {times}: “{}”.", latest.text)
    })
}
