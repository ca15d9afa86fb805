//! Checks the servers off against the hints of each other. PostgreSQL keeps no list of its members.

use super::set::ServerSet;
use crate::address::ip;
use crate::postgres::model::{HintSource, PostgresRole, PostgresServer, ServerHint};

/// A name as a slot would have it.
fn plain(name: &str) -> String {
    name.to_lowercase().replace(['-', '.'], "_")
}

pub fn means(hint: &ServerHint, server: &PostgresServer) -> bool {
    let short = server.addresses.iter().filter(|name| ip(name).is_none()).filter_map(|name| name.split('.').next());
    let mut names =
        server.addresses.iter().chain([&server.standby_name, &server.slot]).map(String::as_str).chain(short);
    names.any(|name| plain(name) == plain(&hint.name)) || hint.addresses.iter().any(|at| server.addresses.contains(at))
}

fn is_same(one: &ServerHint, other: &ServerHint) -> bool {
    plain(&one.name) == plain(&other.name) || one.addresses.iter().any(|at| other.addresses.contains(at))
}

/// The hints of some servers that mean none of `all`: one for each host, the surest first.
pub fn unmatched<'a>(all: &ServerSet<'_>, of: &ServerSet<'a>) -> Vec<&'a ServerHint> {
    let mut hints: Vec<&ServerHint> = of.0.iter().flat_map(|server| &server.hints).collect();
    hints.sort_by_key(|hint| (hint.source, hint.addresses.is_empty()));
    let (mut seen, rest): (Vec<&ServerHint>, Vec<_>) =
        hints.into_iter().partition(|hint| all.any(|server| means(hint, server)));
    let matched = seen.len();
    for hint in rest {
        if !seen.iter().any(|other| is_same(hint, other)) {
            seen.push(hint);
        }
    }
    seen.split_off(matched)
}

/// The servers that the settings count on, and that neither stream nor can be one of `all`.
pub fn missing<'a>(all: &ServerSet<'_>, copies: &ServerSet<'a>) -> Vec<&'a ServerHint> {
    // a standby's list may be an old one, so it counts only without the primary's
    let primaries = copies.that(|server| server.role == PostgresRole::Primary);
    let of = if primaries.some() { &primaries } else { copies };
    let is_sure = |hint: &ServerHint| match hint.source {
        HintSource::Patroni | HintSource::Synchronous => true,
        source => source == HintSource::Slot && !hint.addresses.is_empty(),
    };
    let mut open = unmatched(all, of);
    open.retain(|hint| is_sure(hint) && !all.any(|server| server.senders.contains(&hint.name.to_lowercase())));
    // A server that tells no name may have any of them. A list may name the primary, or leave it out.
    let is_named =
        |server: &PostgresServer| of.any(|by| by.hints.iter().any(|hint| is_sure(hint) && means(hint, server)));
    for server in all
        .that(|server| (server.standby_name.is_empty() || server.role == PostgresRole::Primary) && !is_named(server))
        .0
    {
        let led = server.role == PostgresRole::Primary || all.any(|other| other.streams_from(server));
        if let Some(at) = open.iter().rposition(|hint| !led || hint.addresses.is_empty()) {
            open.remove(at);
        }
    }
    open
}
