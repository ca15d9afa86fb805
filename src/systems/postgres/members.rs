//! The outputs of `postgres/members`.

use super::advice::roll::{means, unmatched};
use super::advice::set::ServerSet;
use super::model::{HintSource, PostgresRole, PostgresServer, ServerHint};
use super::survey::has_store;
use crate::address::ip;
use crate::members::{KnownMember, MembersEntry, RunningService};
use crate::postgres::outputs::PostgresMembersOutput;
use crate::postgres::words;

fn member(hint: &ServerHint) -> Option<KnownMember> {
    let name = hint.addresses.iter().find(|name| ip(name).is_none());
    let address = hint.addresses.iter().find(|name| hint.source > HintSource::Patroni && ip(name).is_some());
    Some(KnownMember { id: None, name: name.cloned(), address: address.or(hint.addresses.first())?.clone() })
}

/// The hints of these servers at hosts that have not been asked, and do not stream.
fn open<'a>(all: &ServerSet<'_>, of: &ServerSet<'a>) -> Vec<&'a ServerHint> {
    let mut hints = unmatched(all, of);
    hints.retain(|hint| hint.source > HintSource::Patroni && !all.any(|server| server.senders.contains(&hint.name)));
    hints
}

/// Whether its Patroni has listed all members. It forgets a dead one, so the last leader must be among those found.
fn patroni_tells(server: &PostgresServer, all: &ServerSet<'_>) -> bool {
    let has_leader = server.patroni.as_ref().is_some_and(|patroni| patroni.leader.is_some());
    let may_have_led = |other: &PostgresServer| !other.reachable || other.role == PostgresRole::Primary;
    has_store(server) && (has_leader || all.any(may_have_led))
}

fn entry(server: &PostgresServer, all: &ServerSet<'_>) -> MembersEntry {
    let is_kin = |other: &PostgresServer| other.present && (other.system == server.system || other.system.is_empty());
    // a host refutes a hint by having no server, and a weak one also by having another cluster
    let confirms = |hint: &ServerHint, other: &PostgresServer| {
        let is_unread = !other.reachable || other.unasked;
        is_unread || is_kin(other) || other.present && hint.source <= HintSource::Slot
    };
    let is_member = |hint: &&ServerHint| {
        hint.source <= HintSource::Patroni
            || all.any(|other| other.name != server.name && means(hint, other) && confirms(hint, other))
    };
    let named =
        |hint: &ServerHint| match all.that(|other| hint.source > HintSource::Patroni && means(hint, other)).0.first() {
            Some(other) => Some(KnownMember { address: other.name.clone(), ..KnownMember::default() }),
            None => member(hint),
        };
    let mut members: Vec<&ServerHint> = server.hints.iter().filter(is_member).collect();
    members.sort_by_key(|hint| hint.source);
    let is_new = |(at, hint): &(usize, &&ServerHint)| {
        !all.any(|other| means(hint, other) && members[..*at].iter().any(|earlier| means(earlier, other)))
    };
    let members: Vec<KnownMember> =
        members.iter().enumerate().filter(is_new).filter_map(|(_, hint)| named(hint)).collect();
    let open = open(all, &all.that(is_kin));
    // a standby knows no siblings
    let tells = server.role == PostgresRole::Primary
        && (server.answers || server.hints.iter().any(|hint| hint.source == HintSource::Sender))
        || patroni_tells(server, all);
    let is_alone = server.lets_replicate && members.is_empty() && all.that(is_kin).0.len() == 1;
    MembersEntry {
        host: server.name.clone(),
        machine: server.machine.clone(),
        addresses: server.addresses.clone(),
        members,
        hints: open.iter().filter_map(|hint| member(hint)).collect(),
        partial: !tells || is_alone || !open.is_empty(),
        service: (server.running && server.manager.is_empty()).then(|| RunningService {
            name: server.unit.clone(),
            program: server.bin.as_ref().map(|folder| format!("{folder}/postgres")),
            data: Some(server.data.clone()),
        }),
        ..MembersEntry::default()
    }
}

pub fn outputs(all: &ServerSet<'_>) -> PostgresMembersOutput {
    let servers = all.that(|server| server.present);
    let hints: Vec<&ServerHint> = servers.0.iter().flat_map(|server| &server.hints).collect();
    let surest = |server: &PostgresServer| {
        hints.iter().copied().filter(|hint| means(hint, server)).min_by_key(|hint| hint.source)
    };
    let silent = all.that(|server| !server.reachable).each(surest);
    let guessed: Vec<&ServerHint> =
        silent.into_iter().flatten().filter(|hint| hint.source > HintSource::Sender).collect();
    let open = open(all, &servers);
    let primaries = servers.that(|server| server.role == PostgresRole::Primary && server.answers);
    let is_listed =
        |server: &PostgresServer| hints.iter().any(|hint| hint.source != HintSource::Stream && means(hint, server));
    let standbys = servers.but(&[&primaries]);
    let would_tell = standbys.some() && !standbys.any(|server| server.slot.is_empty() && !is_listed(server));
    PostgresMembersOutput {
        servers: servers.each(|server| entry(server, all)),
        without: all.that(|server| server.reachable && !server.present && !server.unasked).names(),
        caveat: words::caveat(
            &open,
            &guessed,
            primaries.some() && would_tell || servers.any(|server| patroni_tells(server, all)),
        ),
    }
}
