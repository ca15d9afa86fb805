//! Compares the copies: their timelines, their last records, and the marks of those.

use std::cmp::Reverse;

use super::roll;
use super::set::ServerSet;
use crate::postgres::election::{self, PromotionBar};
use crate::postgres::model::PostgresRole::{Absent, Blank, Damaged, Fenced, Primary, Standby, Unknown};
use crate::postgres::model::{HintSource, PostgresServer, PostgresStartFailure, ServerHint, TimelineFork};
use crate::postgres::patroni::rests;
use crate::postgres::refusals::CannotLead;

/// The first fork of a server that the other lacks.
fn own_fork(server: &PostgresServer, other: &PostgresServer) -> Option<TimelineFork> {
    server.forks.iter().copied().find(|fork| !other.forks.contains(fork))
}

/// Whether they are on two timelines. Two promotions can give timelines of one number.
pub fn apart(server: &PostgresServer, other: &PostgresServer) -> bool {
    server.timeline != other.timeline || own_fork(server, other).is_some() && own_fork(other, server).is_some()
}

/// Whether the other has commits past the point where the two timelines part.
pub fn lacks(server: &PostgresServer, other: &PostgresServer) -> bool {
    let end =
        |a: &PostgresServer, b| own_fork(a, b).unwrap_or(TimelineFork { timeline: a.timeline, at: a.last_record + 1 });
    let mine = end(server, other);
    let theirs = end(other, server);
    let shared = other.forks.iter().rfind(|fork| server.forks.contains(fork)).map_or(0, |fork| fork.at);
    apart(server, other)
        && other.last_commit >= if mine.timeline == theirs.timeline { mine.at.min(theirs.at) } else { shared }
}

/// Whether `pg_resetwal` has moved a server past the other. It may then lack any of the other's commits.
pub fn skips(server: &PostgresServer, other: &PostgresServer) -> bool {
    other.last_record < server.reset_at
}

/// Whether `pg_resetwal` has moved either past the other, so that they cannot be compared.
pub fn reset_between(server: &PostgresServer, other: &PostgresServer) -> bool {
    skips(server, other) || skips(other, server)
}

/// Whether the head has run ever since it sent a standby its last commit, so that no reset or restore came between.
fn remembers(head: &PostgresServer, server: &PostgresServer) -> bool {
    let is_its_own = !apart(head, server)
        && server.streams_from(head)
        && head.forks.iter().all(|fork| fork.at <= server.last_commit);
    is_its_own && !head.up_since.is_empty() && head.up_since < server.committed
}

/// Whether a standby has WAL past the head's end. One that streams may only have been read later.
fn has_longer_wal(server: &PostgresServer, head: &PostgresServer) -> bool {
    server.role == Standby && server.last_record > head.last_record && !(server.streaming && head.running)
}

/// The point at which a server has left the timeline of the other.
pub fn left_at(server: &PostgresServer, other: &PostgresServer) -> Option<u64> {
    server.forks.iter().find(|fork| fork.timeline == other.timeline).map(|fork| fork.at)
}

/// The position and the mark of the record that the head should have too: the last, or past a fork the last commit.
pub fn sample<'a>(head: &PostgresServer, server: &'a PostgresServer) -> (u64, &'a str) {
    let is_past = apart(head, server) && left_at(head, server).is_none_or(|at| server.last_record >= at);
    if is_past { (server.last_commit, &server.commit_mark) } else { (server.last_record, &server.mark) }
}

/// Whether two marks differ; `None` if one was not read.
fn differ(own: &str, other: Option<&str>) -> Option<bool> {
    let is_sum = |mark: &str| mark.parse::<u64>().is_ok();
    other.filter(|other| is_sum(own) && (is_sum(other) || *other == "none")).map(|other| other != own)
}

/// The reason why a copy cannot be compared with the primary's.
pub fn mark_error(server: &PostgresServer) -> &str {
    server.mark_at_head.as_ref().filter(|mark| mark.starts_with("unread")).unwrap_or(&server.mark)
}

/// The servers, sorted by what they have. They say who they are, since an inventory is stale after a failover.
#[derive(Default)]
pub struct PostgresView<'a> {
    pub all: ServerSet<'a>,
    pub up: ServerSet<'a>,
    pub silent: ServerSet<'a>,
    pub managed: ServerSet<'a>,
    pub unread: ServerSet<'a>,
    pub installed: ServerSet<'a>,
    pub blank: ServerSet<'a>,
    pub damaged: ServerSet<'a>,
    pub unknown: ServerSet<'a>, // it may be the newest
    pub foreign: ServerSet<'a>, // of another cluster
    pub copies: ServerSet<'a>,
    pub standbys: ServerSet<'a>,
    pub primaries: ServerSet<'a>,
    pub writers: ServerSet<'a>,        // the primaries that run
    pub overwritten: ServerSet<'a>,    // by a primary that went back in time; only their memory may have what it lost
    pub stray: ServerSet<'a>, // on a later timeline without a commit, while the earlier one went on without a fence
    pub fed: ServerSet<'a>,   // by a server that refloat cannot ask
    pub newest: ServerSet<'a>, // the one to promote
    pub passed_over: ServerSet<'a>, // they have more WAL than that one, and Patroni rejects their promotion
    pub standby_leader: ServerSet<'a>, // it leads a standby cluster of Patroni, which has no primary
    pub ask_newest: ServerSet<'a>, // they need `mark_at_newest`
    pub newer: ServerSet<'a>, // stopped primaries with commits that it lacks
    pub split: ServerSet<'a>, // it has another record in the place of their last commit, or a reset lies between
    pub head: ServerSet<'a>,  // the primary
    pub ask_head: ServerSet<'a>, // they need `mark_at_head`
    pub rivals: ServerSet<'a>, // with commits that the head lacks, and that no failover has given up
    pub unlike: ServerSet<'a>, // the head has another record in the place of their `sample`
    pub forgotten: ServerSet<'a>, // the head went back in time, and has written past them
    pub unproven: ServerSet<'a>, // they may be forgotten
    pub skipped: ServerSet<'a>, // by a reset of the head
    pub ahead: ServerSet<'a>, // they may have the true history
    pub diverged: ServerSet<'a>,
    pub own_writes: ServerSet<'a>,
    pub outrun: ServerSet<'a>,     // the head no longer has the WAL that they need
    pub uncompared: ServerSet<'a>, // no WAL shows that the head has their commits
    pub in_line: ServerSet<'a>,    // the standbys that can follow as they are
    pub following: ServerSet<'a>,
    pub holding: ServerSet<'a>, // a delayed standby connects only when it has applied what it has
    pub stopped: ServerSet<'a>, // the head and the standbys, if they need only a start
    pub missing: Vec<&'a ServerHint>, // servers that there should be, besides these
    pub short: bool,            // too few standbys confirm commits
}

impl<'a> PostgresView<'a> {
    /// Sorts the servers. Those in `giving_way` cannot be the head.
    pub fn of(servers: &'a [PostgresServer], giving_way: &[String]) -> Self {
        let mut view = Self { all: ServerSet::of(servers), ..Self::default() };
        view.sort();
        view.missing = roll::missing(&view.all, &view.copies);
        view.rank(giving_way);
        if view.head.some() {
            view.compare(view.head.one());
        } else {
            view.follow_standby_leader();
        }
        view
    }

    fn sort(&mut self) {
        self.up = self.all.that(|server| server.reachable);
        self.silent = self.all.that(|server| !server.reachable);
        self.managed = self.up.that(|server| !server.manager.is_empty());
        self.unread = self.up.that(|server| !server.problem.is_empty() && !server.hidden);
        self.installed = self.up.that(|server| server.role != Absent && server.problem.is_empty() && !server.hidden);
        [self.blank, self.unknown] = [Blank, Unknown].map(|role| self.installed.that(|server| server.role == role));
        let can_get_wal = self.installed.any(|server| server.role == Primary);
        self.damaged = self.installed.that(|server| server.role == Damaged || server.needs_wal > 0 && !can_get_wal);
        let intact = self.installed.but(&[&self.blank, &self.damaged, &self.unknown]);
        // a machine that was installed anew has a primary of its own
        let like = |server: &PostgresServer| intact.that(|other| other.system == server.system);
        self.copies = like(
            intact
                .best(|server| (like(server).0.len(), server.role == Standby, server.timeline, server.last_record))
                .one(),
        );
        self.foreign = intact.but(&[&self.copies]);
        [self.standbys, self.primaries] = [Standby, Primary].map(|role| self.copies.that(|server| server.role == role));
        self.writers = self.primaries.that(|server| server.running);
        let passed = |server: &PostgresServer, by: &PostgresServer| {
            by.replayed > server.last_record && server.overtaken_by.contains(&by.standby_name)
        };
        self.overwritten =
            self.standbys.that(|server| server.overwritten || self.writers.any(|writer| passed(writer, server)));
        self.fed =
            self.standbys.that(|server| server.upstream_answers && !self.up.any(|other| server.streams_from(other)));
    }

    fn rank(&mut self, giving_way: &[String]) {
        self.stray = self.copies.that(|server| {
            let went_on =
                |old: &PostgresServer| old.timeline < server.timeline && lacks(server, old) && !lacks(old, server);
            // only the primary of a timeline has all of it
            let is_like = |own: &PostgresServer| {
                !apart(server, own) && !self.copies.any(|any| lacks(server, any) != lacks(own, any))
            };
            self.copies.any(|old| old.role != Fenced && went_on(old))
                && (!self.silent.some() && !self.unknown.some() || self.primaries.any(is_like))
        });
        let sources = self.primaries.that(|server| !giving_way.contains(&server.name));
        self.head =
            sources.best(|server| (server.running, !self.stray.has(server), server.timeline, server.last_record));
        let candidates = self.copies.but(&[&self.primaries]);
        let allowed = candidates.that(|server| PromotionBar::absolute(server).is_none());
        self.newest = if allowed.some() { &allowed } else { &candidates }.best(|server| {
            let end = if server.role == Standby { server.last_record } else { server.last_commit };
            // a reset gives a high position, and no data
            let is_reset = self.standbys.any(|other| skips(server, other) && other.timeline == server.timeline);
            let data = (!self.stray.has(server) && !self.overwritten.has(server), server.timeline, !is_reset, end);
            let fit = self.obstacle(server).is_none() && !server.crashed;
            let busy = server.blocked || server.paused || server.crowded;
            (data, fit, server.role == Standby, !busy, Reverse(server.apply_delay), server.answers, server.replayed)
        });
        let new = self.newest.one();
        let others = self.copies.that(|server| self.newest.some() && !self.newest.has(server));
        let has_more =
            |server: &PostgresServer| (server.timeline, server.last_record) > (new.timeline, new.last_record);
        let is_unled = !self.writers.some() && !self.fed.some();
        self.passed_over = candidates.but(&[&allowed, &self.newest]).that(|server| is_unled && has_more(server));
        let is_newer = |server: &PostgresServer| {
            self.outranks(server, new, true) || !apart(new, server) && server.last_commit > new.last_record
        };
        let stopped_primaries = others.that(|server| server.role == Primary && !server.running);
        self.newer = stopped_primaries.that(|server| is_newer(server) && !skips(server, new));
        let spanned = others.that(|server| !lacks(new, server) && server.last_commit <= new.last_record);
        let spanned = spanned.that(|server| server.role != Fenced || !apart(new, server));
        self.ask_newest = spanned.that(|server| !self.writers.some() && !server.commit_mark.is_empty());
        self.split =
            self.ask_newest.that(|server| differ(&server.commit_mark, server.mark_at_newest.as_deref()) == Some(true));
        let reset = others.that(|server| !self.writers.some() && server.role != Fenced && reset_between(server, new));
        self.split = self.split.and(&[&reset]);
    }

    /// Whether the timeline of a server counts more than that of the other.
    fn outranks(&self, server: &PostgresServer, other: &PostgresServer, commits_count: bool) -> bool {
        server.timeline > other.timeline && !self.stray.has(server)
            || commits_count && lacks(other, server) && (server.timeline >= other.timeline || self.stray.has(other))
    }

    fn compare(&mut self, head: &PostgresServer) {
        let others = self.copies.but(&[&self.head]);
        let same = |server: &PostgresServer| !apart(head, server);
        let fork = |server: &PostgresServer| left_at(head, server).unwrap_or(0);
        self.rivals = others.that(|server| lacks(head, server) && server.role != Fenced);
        let spanned = others.that(|server| (head.oldest..=head.last_record).contains(&sample(head, server).0));
        let earlier = spanned
            .that(|server| if same(server) { server.role == Standby } else { server.last_record < fork(server) });
        self.ask_head = earlier
            .and(&[&spanned.that(|server| !same(server) && !lacks(head, server) && !server.commit_mark.is_empty())]);
        let differs = |server: &PostgresServer| differ(sample(head, server).1, server.mark_at_head.as_deref());
        self.unlike = self.ask_head.that(|server| differs(server).unwrap_or(server.role == Fenced));
        self.forgotten = self.unlike.that(|server| server.role != Fenced).but(&[&self.overwritten]);
        let unsure = earlier.that(|server| differs(server).is_none() && !server.streaming);
        self.unproven = unsure.but(&[&self.unlike, &self.overwritten]);
        self.skipped = others.that(|server| server.role != Fenced && skips(head, server));
        self.ahead = others.that(|server| {
            let is_lost = self.forgotten.has(server) || self.overwritten.has(server) || self.skipped.has(server);
            self.outranks(server, head, server.role != Fenced)
                || same(server) && (server.role == Primary || has_longer_wal(server, head))
                || is_lost
        });
        let is_past = |server: &PostgresServer| {
            server.last_record >= fork(server) || server.needs_wal > fork(server) || own_fork(server, head).is_some()
        };
        let forked = others.that(|server| if same(server) { server.role != Standby } else { is_past(server) });
        let reset = others.that(|server| skips(head, server));
        self.diverged = forked.and(&[&self.ahead, &self.unlike, &self.unproven, &reset]);
        let unchecked = forked.that(|server| !lacks(head, server)).but(&[&self.ask_head, &self.ahead]);
        let doubted = self.ask_head.that(|server| differs(server) != Some(false)).and(&[&reset, &unchecked]);
        self.own_writes = self.diverged.that(|server| same(server) || lacks(head, server) || doubted.has(server));
        let behind = others.but(&[&self.diverged]);
        self.outrun =
            behind.that(|server| server.last_record < head.oldest && !server.has_archive && !server.streaming);
        self.uncompared =
            self.outrun.that(|server| !remembers(head, server)).and(&[&unchecked]).that(|server| server.role != Fenced);
        self.in_line = self.standbys.but(&[&self.diverged, &self.outrun]);
        // a standby says `streaming` for a minute after its link is cut
        let streaming = self.in_line.that(|server| server.upstream_answers && server.streaming);
        let linked = streaming.that(|server| head.running && same(server));
        self.following =
            linked.that(|server| !server.streams_from(head) || head.senders.contains(&server.standby_name));
        let pointed = self
            .in_line
            .that(|server| server.streams_from(head) || self.standbys.any(|other| server.streams_from(other)));
        self.holding = pointed.that(|server| server.holds_back && server.upstream_answers).but(&[&self.following]);
        let able = pointed.that(|server| !(server.disabled || server.disk_full || server.disk_read_only));
        let able = able.that(|server| server.failure != Some(PostgresStartFailure::Data));
        self.stopped = self.head.and(&[&able]).that(|server| !server.running).but(&[&self.managed]);
        let names = self.following.each(|server| server.standby_name.clone());
        self.short =
            head.answers && head.needed > head.confirming(if head.commits_wait { &names } else { &head.senders });
    }

    fn follow_standby_leader(&mut self) {
        let leads = |server: &PostgresServer| server.patroni.as_ref().is_some_and(|own| own.rules.is_standby_leader);
        self.standby_leader = self.standbys.that(|server| server.answers && leads(server));
        let streaming = self.standbys.that(|server| server.streaming && server.upstream_answers);
        self.following = streaming.that(|_| self.standby_leader.some()).but(&[&self.standby_leader, &self.fed]);
    }

    /// Whether Patroni makes the servers follow a primary elsewhere.
    pub fn is_standby_cluster(&self) -> bool {
        let is_set = election::settings(&self.managed).is_some_and(|settings| settings.is_standby_cluster);
        !self.head.some() && (is_set || self.standby_leader.some())
    }

    /// The leader of a standby cluster, if it has a server to stream from and does not.
    pub fn without_source(&self) -> ServerSet<'a> {
        self.standby_leader.that(|server| !(server.upstream.is_empty() || server.streaming && server.upstream_answers))
    }

    /// The standbys that Patroni must not promote, and that have commits which the newest of the others lacks.
    pub fn barred_with_commits(&self) -> ServerSet<'a> {
        let new = self.newest.one();
        self.passed_over.that(|server| lacks(new, server) || server.last_commit > new.last_record)
    }

    /// Whether a failover needs `discard_data` for a reason that a cause names.
    pub fn must_discard(&self) -> bool {
        self.damaged.some() || self.barred_with_commits().some()
    }

    /// Whether a standby that refloat has not asked may have confirmed commits.
    pub fn lacks_witness(&self) -> bool {
        self.missing.iter().any(|hint| hint.source == HintSource::Synchronous)
    }

    /// The server whose `primary_conninfo` this one takes, if it has none.
    pub fn donor(&self, server: &PostgresServer) -> ServerSet<'a> {
        self.copies
            .that(|copy| server.standby_name.is_empty() && !copy.standby_name.is_empty())
            .best(|copy| copy.streaming)
    }

    /// The first reason why a standby could not lead.
    pub fn obstacle(&self, server: &PostgresServer) -> Option<CannotLead> {
        let all = [
            (server.disk_full, CannotLead::DiskFull),
            (server.disk_read_only, CannotLead::DiskReadOnly),
            (server.hung || server.stalled, CannotLead::Hangs),
            (server.needs_wal > 0, CannotLead::WalDamaged),
            (self.overwritten.has(server), CannotLead::WalOverwritten),
            (!server.too_low.is_empty(), CannotLead::TooLow { settings: server.too_low.clone() }),
            (server.read_only, CannotLead::ReadOnly),
            (server.local_only && server.given.pg_address.is_none(), CannotLead::LocalOnly),
        ];
        let barred = PromotionBar::absolute(server).map(|bar| CannotLead::Barred { bar });
        // a failover first starts a server that rests
        let state =
            if rests(server) { None } else { server.patroni.as_ref().and_then(|own| own.rules.other_state.clone()) };
        barred
            .or_else(|| all.into_iter().find_map(|(holds, reason)| holds.then_some(reason)))
            .or(state.map(|state| CannotLead::NotSeenRunning { state }))
    }
}
