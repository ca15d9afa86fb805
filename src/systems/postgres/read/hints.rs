//! Collects the signs of other servers.

use super::ask::{NAMES, ScriptLines, ask};
use crate::address::ip;
use crate::host::InspectedHost;
use crate::postgres::advice::roll;
use crate::postgres::model::{HintSource, PostgresRole, PostgresServer, ServerHint};
use crate::text::{distinct, mentions};

/// More hosts with one stem in /etc/hosts are a fleet, and no cluster.
const MOST_SIBLINGS: usize = 7;

fn is_local(name: &str) -> bool {
    let bare = name.split('/').next().unwrap_or_default();
    matches!(bare, "" | "localhost" | "samehost") || ip(bare).is_some_and(|ip| ip.is_loopback())
}

pub fn at(source: HintSource, address: &str) -> ServerHint {
    ServerHint { source, name: address.to_owned(), addresses: vec![address.to_owned()] }
}

/// The host of a line of `pg_hba.conf`, if it allows only one.
fn single(range: &str) -> Option<&str> {
    match range.split_once('/') {
        Some((host, "128")) => Some(host),
        Some((host, "32" | "255.255.255.255")) if !host.contains(':') => Some(host),
        None if !matches!(range, "all" | "samenet") && range.starts_with(char::is_alphabetic) => Some(range),
        _ => None,
    }
}

pub fn collect(
    server: &mut PostgresServer,
    machine: &ScriptLines,
    files: &ScriptLines,
    live: &ScriptLines,
    login: &ScriptLines,
) {
    let mut all = Vec::new();
    let ranges = files.all("hba");
    let siblings = machine.all("sibling");
    server.lets_replicate = ranges.iter().any(|range| !is_local(range));
    // a name stands before its addresses
    let upstream = if server.has_host_list { Vec::new() } else { server.upstream.clone() };
    // the source of a standby cluster is none of its servers
    let is_standby_leader = server.patroni.as_ref().is_some_and(|patroni| patroni.rules.is_standby_leader);
    if !is_standby_leader {
        all.extend(server.upstream.first().map(|name| ServerHint {
            addresses: distinct([std::slice::from_ref(name), &upstream].concat()),
            ..at(HintSource::Stream, name)
        }));
    }
    all.extend(server.downstream.iter().map(|address| at(HintSource::Stream, address)));
    all.extend(live.all("sender").iter().map(|address| at(HintSource::Sender, address)));
    all.extend(login.text("hosts").split(',').map(|name| at(HintSource::Conninfo, name)));
    all.extend(ranges.iter().filter_map(|range| single(range)).map(|host| at(HintSource::Hba, host)));
    for (name, address) in siblings.iter().filter_map(|line| line.split_once(' ')) {
        let hint = ServerHint { addresses: vec![name.into(), address.into()], ..at(HintSource::Hosts, name) };
        all.extend((siblings.len() <= MOST_SIBLINGS).then_some(hint));
    }
    let slots = if server.answers { server.idle_slots.clone() } else { files.all("slot") };
    let slots = slots.iter().filter(|slot| server.role == PostgresRole::Primary && !server.idle_logical.contains(slot));
    let names = server.sync_names.iter().filter(|name| !name.eq_ignore_ascii_case(&files.text("cluster_name")));
    for (source, name) in
        names.map(|name| (HintSource::Synchronous, name)).chain(slots.map(|slot| (HintSource::Slot, slot)))
    {
        let is_standby = !mentions(name, &["*", "barman", "receivewal"]);
        all.extend(is_standby.then(|| ServerHint { source, name: name.clone(), addresses: Vec::new() }));
    }
    server.hints.append(&mut all);
    server.hints.retain(|hint| !is_local(&hint.name));
}

/// Looks up those hints of a server that mean no known one, down to the `weakest`. A slot has `_` for a host's `-`.
pub async fn resolved(
    host: &InspectedHost<'_>,
    server: &PostgresServer,
    all: &[PostgresServer],
    weakest: HintSource,
) -> Vec<ServerHint> {
    let forms = |hint: &ServerHint| {
        let is_name = hint.name.starts_with(char::is_alphabetic) && hint.addresses.iter().all(|at| ip(at).is_none());
        let is_open = is_name && hint.source <= weakest && !all.iter().any(|other| roll::means(hint, other));
        if is_open { distinct([hint.name.replace('_', "-"), hint.name.clone()]) } else { Vec::new() }
    };
    let mut names = distinct(server.hints.iter().flat_map(forms).collect::<Vec<_>>());
    let mut hints = server.hints.clone();
    names.retain(|name| name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)));
    if names.is_empty() {
        return hints;
    }
    let found =
        ask(host, server, NAMES, &names.iter().map(String::as_str).collect::<Vec<_>>()).await.unwrap_or_default();
    for hint in &mut hints {
        if let Some(name) = forms(hint).into_iter().find(|name| !found.all(name).is_empty()) {
            hint.addresses = distinct([std::slice::from_ref(&name), &found.all(&name)].concat());
        }
    }
    hints
}
