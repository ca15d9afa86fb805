//! A model of streaming replication that checks PostgreSQL's advice, and shares no code with it.
//!
//! Each server has its whole log, so the model knows who has which write. The advice gets only what a host shows. Every
//! past of a few events is tried, with the servers in every condition. WAL is never streamed over here.

use std::collections::{BTreeMap, BTreeSet};

use refloat_quorum::QuorumHealth;
use refloat_systems::postgres::advice::advise;
use refloat_systems::postgres::advice::set::ServerSet;
use refloat_systems::postgres::advice::view::{PostgresView, sample};
use refloat_systems::postgres::model::{PostgresRole, PostgresServer, TimelineFork};
use refloat_systems::postgres::recovery::failover::StandbyChoice;
use refloat_systems::postgres::recovery::start::PostgresStart;
use refloat_systems::refusal::Refusals;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Record {
    timeline: u64,
    at: u64,
    /// Tells the records of one position apart.
    id: u8,
    commit: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Leads,
    Follows,
    Fenced,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Disk {
    part: Part,
    log: Vec<Record>,
    /// The start of its WAL. The writes before that are only in its tables.
    oldest: u64,
}

/// The `id` of a record of `pg_resetwal`.
const RESET: u8 = 9;

impl Disk {
    fn last(&self) -> Record {
        self.log[self.log.len() - 1]
    }

    fn has_writes_of(&self, other: &Self) -> bool {
        other.log.iter().all(|record| !record.commit || self.log.contains(record))
    }

    fn can_feed(&self, other: &Self) -> bool {
        self.log.starts_with(&other.log) && self.oldest <= other.last().at
    }

    fn reset_at(&self) -> u64 {
        self.log.iter().find(|record| record.at == self.oldest && record.id == RESET).map_or(0, |record| record.at)
    }

    fn mark(&self, at: u64) -> String {
        self.log
            .iter()
            .find(|record| record.at == at && at >= self.oldest)
            .map_or("unread".to_owned(), |record| record.id.to_string())
    }
}

/// The results of each event on one disk: a commit, a checkpoint, a step back in time, a fence, streaming, a promotion.
fn events(disk: &Disk, all: &[Disk]) -> Vec<Disk> {
    let last = disk.last();
    let latest = all.iter().map(|disk| disk.last().timeline).max().unwrap();
    let id = (0..3)
        .find(|id| all.iter().flat_map(|disk| &disk.log).all(|record| (record.at, record.id) != (last.at + 10, *id)))
        .unwrap();
    let with = |log: &[Record]| Disk { log: log.to_vec(), ..*disk };
    let write = |timeline, commit| Disk {
        log: [&disk.log[..], &[Record { timeline, at: last.at + 10, id, commit }]].concat(),
        part: Part::Leads,
        oldest: disk.oldest,
    };
    let mut next = Vec::new();
    if disk.part == Part::Leads {
        let earlier = &disk.log[..disk.log.len() - 1];
        next.extend([write(last.timeline, true), write(last.timeline, false)]);
        next.extend(
            earlier
                .last()
                .filter(|record| record.timeline == last.timeline && record.at >= disk.oldest)
                .map(|_| with(earlier)),
        );
        next.extend((latest > last.timeline).then(|| Disk { part: Part::Fenced, ..disk.clone() }));
    } else if disk.part == Part::Follows {
        next.extend(all.iter().filter(|donor| donor.can_feed(disk)).map(|donor| with(&donor.log)));
        next.extend([write(last.timeline + 1, false), write(latest + 1, false)]);
    }
    next
}

/// The same, and a primary may remove its old WAL, or be reset with or without the loss of its last record.
fn events_that_lose_wal(disk: &Disk, all: &[Disk]) -> Vec<Disk> {
    let mut next = events(disk, all);
    let last = disk.last();
    if disk.part == Part::Leads && last.timeline == 1 {
        let first = Record { at: last.at + 10, id: RESET, commit: false, ..last };
        let reset = |kept| Disk { log: [&disk.log[..kept], &[first]].concat(), oldest: first.at, ..*disk };
        next.extend([reset(disk.log.len()), reset(1.max(disk.log.len() - 1))]);
        next.push(Disk { oldest: last.at, ..disk.clone() });
    }
    next
}

type Events = fn(&Disk, &[Disk]) -> Vec<Disk>;

fn pasts(size: usize, length: usize, events: Events) -> BTreeSet<Vec<Disk>> {
    // a commit, and a record that a primary can lose at once
    let log = [10, 20].map(|at| Record { timeline: 1, at, id: 0, commit: at == 10 });
    let mut first = vec![Disk { part: Part::Follows, log: log.to_vec(), oldest: 0 }; size];
    first[0].part = Part::Leads;
    let mut all = BTreeSet::from([first]);
    for _ in 0..length {
        for past in all.clone() {
            for (n, disk) in (0..size).flat_map(|n| events(&past[n], &past).into_iter().map(move |disk| (n, disk))) {
                let mut next = past.clone();
                next[n] = disk;
                next.sort();
                all.insert(next);
            }
        }
    }
    all
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
enum Now {
    Runs,
    Stopped,
    Crashed,
    Silent,
    Unreadable,
    Damaged,
}

/// Each server in each condition that it can have, with at most one bad disk. Unless it is `thorough`, a standby runs, a
/// primary runs or has crashed, and at most one server is silent.
fn conditions(disks: &[Disk], thorough: bool) -> Vec<Vec<Now>> {
    let mut all = vec![Vec::new()];
    for disk in disks {
        let sound = match disk.part {
            Part::Leads => &[Now::Runs, Now::Stopped, Now::Crashed][..],
            Part::Follows => &[Now::Runs, Now::Stopped],
            Part::Fenced => &[Now::Stopped],
        };
        let own = sound.iter().chain(&[Now::Silent, Now::Unreadable, Now::Damaged]);
        let own = own.filter(|now| thorough || [sound[0], Now::Silent, Now::Crashed].contains(now));
        all = own.flat_map(|now| all.iter().map(|before| [before, &[*now][..]].concat())).collect();
    }
    let rare = if thorough { Now::Unreadable } else { Now::Silent };
    all.retain(|all| all.iter().filter(|now| **now >= rare).count() < 2);
    all
}

struct World<'a> {
    disks: &'a [Disk],
    now: &'a [Now],
}

fn number(server: &PostgresServer) -> usize {
    server.name.parse().unwrap()
}

impl World<'_> {
    fn those(&self, holds: impl Fn(&Disk, Now) -> bool) -> Vec<usize> {
        (0..self.now.len()).filter(|n| holds(&self.disks[*n], self.now[*n])).collect()
    }

    fn reading(&self, n: usize) -> PostgresServer {
        let disk = &self.disks[n];
        let now = self.now[n];
        let mut server =
            PostgresServer { name: n.to_string(), addresses: vec![n.to_string()], ..PostgresServer::default() };
        (server.reachable, server.crashed, server.ids_left) =
            (now != Now::Silent, now == Now::Crashed, i32::MAX.into());
        server.role = match (now, disk.part) {
            (Now::Silent | Now::Unreadable, _) => return server,
            (Now::Damaged, _) => return PostgresServer { role: PostgresRole::Damaged, ..server },
            (_, Part::Leads) => PostgresRole::Primary,
            (_, Part::Follows) => PostgresRole::Standby,
            (_, Part::Fenced) => PostgresRole::Fenced,
        };
        (server.running, server.answers, server.senders) = (now == Now::Runs, now == Now::Runs, vec![String::new()]);
        (server.timeline, server.last_record) = (disk.last().timeline, disk.last().at);
        server.last_commit = disk.log.iter().rfind(|record| record.commit).unwrap().at;
        (server.mark, server.commit_mark) = (disk.mark(server.last_record), disk.mark(server.last_commit));
        (server.oldest, server.reset_at) = (disk.oldest, disk.reset_at());
        if server.last_commit < server.oldest {
            (server.last_commit, server.commit_mark) = (server.oldest - 1, String::new());
        }
        let forks = disk.log.windows(2).filter(|two| two[0].timeline != two[1].timeline);
        server.forks = forks.map(|two| TimelineFork { timeline: two[0].timeline, at: two[1].at }).collect();
        let sources = self.those(|other, _| other.part != Part::Follows && other.last().timeline == server.timeline);
        if let (Part::Follows, Some(&source)) = (disk.part, sources.first()) {
            (server.upstream, server.upstream_answers) = (vec![source.to_string()], self.now[source] == Now::Runs);
            server.streaming = server.running && server.upstream_answers && self.disks[source].can_feed(disk);
        }
        server
    }

    /// The readings, with only those marks that the advice asks for.
    fn readings(&self) -> Vec<PostgresServer> {
        let mut servers: Vec<PostgresServer> = (0..self.now.len()).map(|n| self.reading(n)).collect();
        let view = PostgresView::of(&servers, &[]);
        let mark = |of: &ServerSet<'_>, at| self.disks[number(of.one())].mark(at);
        let marks = view.all.each(|server| {
            let head = view.ask_head.has(server).then(|| mark(&view.head, sample(view.head.one(), server).0));
            (head, view.ask_newest.has(server).then(|| mark(&view.newest, server.last_commit)))
        });
        for (server, marks) in servers.iter_mut().zip(marks) {
            (server.mark_at_head, server.mark_at_newest) = marks;
        }
        servers
    }

    /// Tells of each rule that applies whether it holds.
    fn check(&self, rule: &mut impl FnMut(&'static str, bool)) {
        let servers = self.readings();
        let view = PostgresView::of(&servers, &[]);
        let advice = advise(&view);
        let disk = |server: &PostgresServer| &self.disks[number(server)];
        let writers = self.those(|disk, now| disk.part == Part::Leads && now == Now::Runs);
        // a failover has given up the writes of a fenced server
        let losers = |to: &Disk| self.those(|disk, _| disk.part != Part::Fenced && !to.has_writes_of(disk));
        let names =
            |text: &str, n| text.lines().any(|line| line.starts_with(&format!("{n} ")) && !line.contains("fenced"));
        rule(
            "an outage is all but one writer",
            (advice.state == QuorumHealth::Outage) == (writers.len() != 1) || !view.up.some(),
        );
        if let [head] = view.head.0[..] {
            let fits = |server: &PostgresServer| disk(head).can_feed(disk(server));
            let follows = |server: &PostgresServer| server.name == head.name || server.streaming && fits(server);
            rule(
                "healthy means that all follow",
                (advice.state == QuorumHealth::Healthy) == (head.running && servers.iter().all(follows)),
            );
            for server in advice.to_start.and(&[&advice.to_point]).0 {
                rule("a server that keeps its data can follow", fits(server));
            }
            if let Some(server) = advice.to_rebuild.0.first() {
                rule("a rebuild tells of lost writes", advice.own_writes || disk(head).has_writes_of(disk(server)));
            }
            for server in advice
                .to_rebuild
                .that(|server| server.role == PostgresRole::Standby && disk(server).last().at < disk(head).oldest)
                .0
            {
                rule("no standby gives way to a reset", disk(head).reset_at() == 0);
                rule("a copy that cannot be compared is not behind", view.uncompared.has(server));
            }
            let mut refusals = Refusals::default();
            let plan = PostgresStart::decide(&view, &mut refusals);
            if view.stopped.has(head) && refusals.is_empty() {
                rule("a start makes no second writer", writers.is_empty());
                // a standby that cannot stream keeps its data, and the diagnosis names it
                for n in losers(disk(head)).into_iter().filter(|n| !view.uncompared.has(&servers[*n])) {
                    rule("a start asks before a loss", names(&plan.question, n));
                    rule("a start tells of a loss", advice.start_loses.has(&servers[n]));
                }
            }
        }
        let mut refusals = Refusals::default();
        let plan = StandbyChoice { primary: advice.failed.names(), discard_data: false }.decide(&view, &mut refusals);
        if writers.is_empty() && view.newest.some() && refusals.is_empty() {
            let old = self.those(|disk, now| disk.part == Part::Leads && now != Now::Silent);
            rule("a failover fences each primary", old.iter().all(|n| plan.targets.to_fence.contains(&n.to_string())));
            for n in losers(disk(view.newest.one())) {
                let tells = |line: &str| names(line, n) && line.contains("commits");
                rule("a failover asks before a loss", plan.question.lines().any(tells));
            }
        }
        if let [new] = advice.promote.0[..] {
            rule("a promotion makes no second writer", writers.is_empty());
            rule("a promotion waits for a copy that cannot be read", !self.now.contains(&Now::Unreadable));
            for n in losers(disk(new)) {
                rule("a promotion tells of a loss", advice.failover_loses.has(&servers[n]));
                let is_better = self.now[n] < Now::Silent && self.disks[n].log.starts_with(&disk(new).log);
                rule("no longer copy is passed over", !is_better);
            }
        }
        if self.disks[1..].iter().all(|disk| disk.part == Part::Follows && self.disks[0].can_feed(disk)) {
            let has_standby = self.now.iter().any(|now| *now < Now::Silent) && !self.now.contains(&Now::Unreadable);
            match self.now[0] {
                Now::Stopped => rule("a start comes first", advice.to_start.has(&servers[0]) && !advice.promote.some()),
                Now::Silent | Now::Damaged => rule("a lost primary is replaced", advice.promote.some() == has_standby),
                _ => {}
            }
        }
    }
}

/// Returns how many rules have applied.
fn check(size: usize, length: usize, thorough: bool, events: Events) -> usize {
    let mut applied = BTreeSet::new();
    let mut broken = BTreeMap::new();
    let mut count = 0;
    let mut pasts = Vec::from_iter(pasts(size, length, events));
    pasts.sort_by_key(|disks| disks.iter().map(|disk| disk.log.len()).sum::<usize>());
    for disks in &pasts {
        for now in &conditions(disks, thorough) {
            count += 1;
            World { disks, now }.check(&mut |rule, holds| {
                applied.insert(rule);
                if !holds {
                    let lines = disks.iter().zip(now).map(|(disk, now)| format!("{now:?} {disk:?}"));
                    broken.entry(rule).or_insert_with(|| lines.collect::<Vec<_>>());
                }
            });
        }
    }
    println!("{size} servers: {} pasts, {count} clusters", pasts.len());
    assert!(broken.is_empty(), "{broken:#?}");
    applied.len()
}

#[test]
fn advice_holds_in_each_condition() {
    check(1, 2, true, events);
    check(2, 3, true, events);
    assert_eq!(check(3, 2, true, events), 15, "a rule has never applied");
}

/// `REFLOAT_EVENTS=5` tries longer pasts, in an optimized build.
#[test]
fn advice_holds_after_each_past() {
    check(2, 4, false, events);
    check(3, std::env::var("REFLOAT_EVENTS").map_or(4, |text| text.parse().unwrap()), false, events);
}

#[test]
fn advice_holds_without_old_wal() {
    assert_eq!(check(2, 3, true, events_that_lose_wal), 17, "a rule has never applied");
    check(2, 5, false, events_that_lose_wal);
    check(3, 3, false, events_that_lose_wal);
}
