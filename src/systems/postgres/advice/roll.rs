//! Checks the servers off against the hints of each other. PostgreSQL keeps no list of its members.

use super::set::ServerSet;
use crate::address::ip;
use crate::postgres::model::{HintSource, PostgresRole, PostgresServer, ServerHint};

/// A name as a slot would have it.
fn plain(name: &str) -> String {
    name.to_lowercase().replace(['-', '.'], "_")
}

pub fn means(hint: &ServerHint, it: &PostgresServer) -> bool {
    let short = it.addresses.iter().filter(|name| ip(name).is_none()).filter_map(|name| name.split('.').next());
    let mut names = it.addresses.iter().chain([&it.standby_name, &it.slot]).map(String::as_str).chain(short);
    names.any(|name| plain(name) == plain(&hint.name)) || hint.addresses.iter().any(|at| it.addresses.contains(at))
}

fn is_same(one: &ServerHint, other: &ServerHint) -> bool {
    plain(&one.name) == plain(&other.name) || one.addresses.iter().any(|at| other.addresses.contains(at))
}

/// The hints of some servers that mean none of `all`: one for each host, the surest first.
pub fn unmatched<'a>(all: &ServerSet<'_>, of: &ServerSet<'a>) -> Vec<&'a ServerHint> {
    let mut hints: Vec<&ServerHint> = of.0.iter().flat_map(|it| &it.hints).collect();
    hints.sort_by_key(|hint| (hint.source, hint.addresses.is_empty()));
    let (mut seen, rest): (Vec<&ServerHint>, Vec<_>) =
        hints.into_iter().partition(|hint| all.any(|it| means(hint, it)));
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
    let primaries = copies.that(|it| it.role == PostgresRole::Primary);
    let of = if primaries.some() { &primaries } else { copies };
    let is_sure = |hint: &ServerHint| match hint.source {
        HintSource::Patroni | HintSource::Synchronous => true,
        source => source == HintSource::Slot && !hint.addresses.is_empty(),
    };
    let mut open = unmatched(all, of);
    open.retain(|hint| is_sure(hint) && !all.any(|it| it.senders.contains(&hint.name.to_lowercase())));
    // A server that tells no name may have any of them. A list may name the primary, or leave it out.
    let is_named = |it: &PostgresServer| of.any(|by| by.hints.iter().any(|hint| is_sure(hint) && means(hint, it)));
    for it in all.that(|it| (it.standby_name.is_empty() || it.role == PostgresRole::Primary) && !is_named(it)).0 {
        let led = it.role == PostgresRole::Primary || all.any(|other| other.streams_from(it));
        if let Some(at) = open.iter().rposition(|hint| !led || hint.addresses.is_empty()) {
            open.remove(at);
        }
    }
    open
}
