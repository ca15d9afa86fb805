//! The outputs of `postgres/members`.

use super::advice::roll::{means, unmatched};
use super::advice::set::ServerSet;
use super::model::{HintSource, PostgresRole, PostgresServer, ServerHint};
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
    hints.retain(|hint| hint.source > HintSource::Patroni && !all.any(|it| it.senders.contains(&hint.name)));
    hints
}

fn entry(it: &PostgresServer, all: &ServerSet<'_>) -> MembersEntry {
    let is_kin = |other: &PostgresServer| other.present && (other.system == it.system || other.system.is_empty());
    // a host refutes a hint by having no server, and a weak one also by having another cluster
    let confirms = |hint: &ServerHint, other: &PostgresServer| {
        !other.reachable || other.unasked || is_kin(other) || other.present && hint.source <= HintSource::Slot
    };
    let is_member = |hint: &&ServerHint| {
        hint.source <= HintSource::Patroni
            || all.any(|other| other.name != it.name && means(hint, other) && confirms(hint, other))
    };
    let named =
        |hint: &ServerHint| match all.that(|other| hint.source > HintSource::Patroni && means(hint, other)).0.first() {
            Some(other) => Some(KnownMember { address: other.name.clone(), ..KnownMember::default() }),
            None => member(hint),
        };
    let mut members: Vec<&ServerHint> = it.hints.iter().filter(is_member).collect();
    members.sort_by_key(|hint| hint.source);
    let is_new = |(at, hint): &(usize, &&ServerHint)| {
        !all.any(|other| means(hint, other) && members[..*at].iter().any(|earlier| means(earlier, other)))
    };
    let members: Vec<KnownMember> =
        members.iter().enumerate().filter(is_new).filter_map(|(_, hint)| named(hint)).collect();
    let open = open(all, &all.that(is_kin));
    // a standby knows no siblings
    let tells = it.role == PostgresRole::Primary
        && (it.answers || it.hints.iter().any(|hint| hint.source == HintSource::Sender));
    let is_alone = it.lets_replicate && members.is_empty() && all.that(is_kin).0.len() == 1;
    MembersEntry {
        host: it.name.clone(),
        machine: it.machine.clone(),
        addresses: it.addresses.clone(),
        members,
        hints: open.iter().filter_map(|hint| member(hint)).collect(),
        partial: !tells || is_alone || !open.is_empty(),
        service: (it.running && it.manager.is_empty()).then(|| RunningService {
            name: it.unit.clone(),
            program: it.bin.as_ref().map(|folder| format!("{folder}/postgres")),
            data: Some(it.data.clone()),
        }),
        ..MembersEntry::default()
    }
}

pub fn outputs(all: &ServerSet<'_>) -> PostgresMembersOutput {
    let servers = all.that(|it| it.present);
    let hints: Vec<&ServerHint> = servers.0.iter().flat_map(|it| &it.hints).collect();
    let surest =
        |it: &PostgresServer| hints.iter().copied().filter(|hint| means(hint, it)).min_by_key(|hint| hint.source);
    let silent = all.that(|it| !it.reachable).each(surest);
    let guessed: Vec<&ServerHint> =
        silent.into_iter().flatten().filter(|hint| hint.source > HintSource::Sender).collect();
    let open = open(all, &servers);
    let primaries = servers.that(|it| it.role == PostgresRole::Primary && it.answers);
    let is_listed = |it: &PostgresServer| hints.iter().any(|hint| hint.source != HintSource::Stream && means(hint, it));
    let standbys = servers.but(&[&primaries]);
    let would_tell = standbys.some() && !standbys.any(|it| it.slot.is_empty() && !is_listed(it));
    PostgresMembersOutput {
        servers: servers.each(|it| entry(it, all)),
        without: all.that(|it| it.reachable && !it.present && !it.unasked).names(),
        caveat: words::caveat(&open, &guessed, primaries.some() && would_tell),
    }
}
