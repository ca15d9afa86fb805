//! Compares the copies: their timelines, their last records, and the marks of those.

use std::cmp::Reverse;

use super::roll;
use super::set::ServerSet;
use crate::postgres::model::PostgresRole::{Absent, Blank, Damaged, Fenced, Primary, Standby, Unknown};
use crate::postgres::model::{HintSource, PostgresServer, PostgresStartFailure, ServerHint, TimelineFork};
use crate::postgres::refusals::CannotLead;

/// The first fork of a server that the other lacks.
fn own_fork(it: &PostgresServer, other: &PostgresServer) -> Option<TimelineFork> {
    it.forks.iter().copied().find(|fork| !other.forks.contains(fork))
}

/// Whether they are on two timelines. Two promotions can give timelines of one number.
pub fn apart(it: &PostgresServer, other: &PostgresServer) -> bool {
    it.timeline != other.timeline || own_fork(it, other).is_some() && own_fork(other, it).is_some()
}

/// Whether the other has commits past the point where the two timelines part.
pub fn lacks(it: &PostgresServer, other: &PostgresServer) -> bool {
    let end =
        |a: &PostgresServer, b| own_fork(a, b).unwrap_or(TimelineFork { timeline: a.timeline, at: a.last_record + 1 });
    let mine = end(it, other);
    let theirs = end(other, it);
    let shared = other.forks.iter().rfind(|fork| it.forks.contains(fork)).map_or(0, |fork| fork.at);
    apart(it, other)
        && other.last_commit >= if mine.timeline == theirs.timeline { mine.at.min(theirs.at) } else { shared }
}

/// Whether `pg_resetwal` has moved a server past the other. It may then lack any of the other's commits.
pub fn skips(it: &PostgresServer, other: &PostgresServer) -> bool {
    other.last_record < it.reset_at
}

/// Whether the head has run ever since it sent a standby its last commit, so that no reset or restore came between.
fn remembers(head: &PostgresServer, it: &PostgresServer) -> bool {
    let is_its_own =
        !apart(head, it) && it.streams_from(head) && head.forks.iter().all(|fork| fork.at <= it.last_commit);
    is_its_own && !head.up_since.is_empty() && head.up_since < it.committed
}

/// The point at which a server has left the timeline of the other.
pub fn left_at(it: &PostgresServer, other: &PostgresServer) -> Option<u64> {
    it.forks.iter().find(|fork| fork.timeline == other.timeline).map(|fork| fork.at)
}

/// The position and the mark of the record that the head should have too: the last, or past a fork the last commit.
pub fn sample<'a>(head: &PostgresServer, it: &'a PostgresServer) -> (u64, &'a str) {
    let is_past = apart(head, it) && left_at(head, it).is_none_or(|at| it.last_record >= at);
    if is_past { (it.last_commit, &it.commit_mark) } else { (it.last_record, &it.mark) }
}

/// Whether two marks differ; `None` if one was not read.
fn differ(own: &str, other: Option<&str>) -> Option<bool> {
    let is_sum = |mark: &str| mark.parse::<u64>().is_ok();
    other.filter(|other| is_sum(own) && (is_sum(other) || *other == "none")).map(|other| other != own)
}

/// The reason why a copy cannot be compared with the primary's.
pub fn mark_error(it: &PostgresServer) -> &str {
    it.mark_at_head.as_ref().filter(|mark| mark.starts_with("unread")).unwrap_or(&it.mark)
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
    pub writers: ServerSet<'a>,     // the primaries that run
    pub overwritten: ServerSet<'a>, // by a primary that went back in time. Only their memory may have the commits it lost
    pub stray: ServerSet<'a>, // on a later timeline without a commit, while the earlier one went on without a fence
    pub fed: ServerSet<'a>,   // by a server that refloat cannot ask
    pub newest: ServerSet<'a>, // the one to promote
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
        let mut view = Self { all: ServerSet(servers.iter().collect()), ..Self::default() };
        view.sort();
        view.missing = roll::missing(&view.all, &view.copies);
        view.rank(giving_way);
        if view.head.some() {
            view.compare(view.head.one());
        }
        view
    }

    fn sort(&mut self) {
        self.up = self.all.that(|it| it.reachable);
        self.silent = self.all.that(|it| !it.reachable);
        self.managed = self.up.that(|it| !it.manager.is_empty());
        self.unread = self.up.that(|it| !it.problem.is_empty() && !it.hidden);
        self.installed = self.up.that(|it| it.role != Absent && it.problem.is_empty() && !it.hidden);
        [self.blank, self.unknown] = [Blank, Unknown].map(|role| self.installed.that(|it| it.role == role));
        let can_get_wal = self.installed.any(|it| it.role == Primary);
        self.damaged = self.installed.that(|it| it.role == Damaged || it.needs_wal > 0 && !can_get_wal);
        let intact = self.installed.but(&[&self.blank, &self.damaged, &self.unknown]);
        // a machine that was installed anew has a primary of its own
        let like = |it: &PostgresServer| intact.that(|other| other.system == it.system);
        self.copies = like(intact.best(|it| (like(it).0.len(), it.role == Standby, it.timeline, it.last_record)).one());
        self.foreign = intact.but(&[&self.copies]);
        [self.standbys, self.primaries] = [Standby, Primary].map(|role| self.copies.that(|it| it.role == role));
        self.writers = self.primaries.that(|it| it.running);
        let passed = |it: &PostgresServer, by: &PostgresServer| {
            by.replayed > it.last_record && it.overtaken_by.contains(&by.standby_name)
        };
        self.overwritten = self.standbys.that(|it| it.overwritten || self.writers.any(|writer| passed(writer, it)));
        self.fed = self.standbys.that(|it| it.upstream_answers && !self.up.any(|other| it.streams_from(other)));
    }

    fn rank(&mut self, giving_way: &[String]) {
        self.stray = self.copies.that(|it| {
            let went_on = |old: &PostgresServer| old.timeline < it.timeline && lacks(it, old) && !lacks(old, it);
            // only the primary of a timeline has all of it
            let is_like =
                |own: &PostgresServer| !apart(it, own) && !self.copies.any(|any| lacks(it, any) != lacks(own, any));
            self.copies.any(|old| old.role != Fenced && went_on(old))
                && (!self.silent.some() && !self.unknown.some() || self.primaries.any(is_like))
        });
        let sources = self.primaries.that(|it| !giving_way.contains(&it.name));
        self.head = sources.best(|it| (it.running, !self.stray.has(it), it.timeline, it.last_record));
        self.newest = self.copies.but(&[&self.primaries]).best(|it| {
            let end = if it.role == Standby { it.last_record } else { it.last_commit };
            // a reset gives a high position, and no data
            let is_reset = self.standbys.any(|other| skips(it, other) && other.timeline == it.timeline);
            let data = (!self.stray.has(it) && !self.overwritten.has(it), it.timeline, !is_reset, end);
            let fit = self.obstacle(it).is_none() && !it.crashed;
            let busy = it.blocked || it.paused || it.crowded;
            (data, fit, it.role == Standby, !busy, Reverse(it.apply_delay), it.answers, it.replayed)
        });
        let new = self.newest.one();
        let others = self.copies.that(|it| self.newest.some() && !self.newest.has(it));
        let is_newer =
            |it: &PostgresServer| self.outranks(it, new, true) || !apart(new, it) && it.last_commit > new.last_record;
        self.newer = others.that(|it| it.role == Primary && !it.running && is_newer(it) && !skips(it, new));
        let spanned = others.that(|it| !lacks(new, it) && it.last_commit <= new.last_record);
        let spanned = spanned.that(|it| it.role != Fenced || !apart(new, it));
        self.ask_newest = spanned.that(|it| !self.writers.some() && !it.commit_mark.is_empty());
        self.split = self.ask_newest.that(|it| differ(&it.commit_mark, it.mark_at_newest.as_deref()) == Some(true));
        let reset = others.that(|it| !self.writers.some() && it.role != Fenced && (skips(it, new) || skips(new, it)));
        self.split = self.split.and(&[&reset]);
    }

    /// Whether the timeline of a server counts more than that of the other.
    fn outranks(&self, it: &PostgresServer, other: &PostgresServer, commits_count: bool) -> bool {
        it.timeline > other.timeline && !self.stray.has(it)
            || commits_count && lacks(other, it) && (it.timeline >= other.timeline || self.stray.has(other))
    }

    fn compare(&mut self, head: &PostgresServer) {
        let others = self.copies.but(&[&self.head]);
        let same = |it: &PostgresServer| !apart(head, it);
        let fork = |it: &PostgresServer| left_at(head, it).unwrap_or(0);
        self.rivals = others.that(|it| lacks(head, it) && it.role != Fenced);
        let spanned = others.that(|it| (head.oldest..=head.last_record).contains(&sample(head, it).0));
        let earlier = spanned.that(|it| if same(it) { it.role == Standby } else { it.last_record < fork(it) });
        self.ask_head = earlier.and(&[&spanned.that(|it| !same(it) && !lacks(head, it) && !it.commit_mark.is_empty())]);
        let differs = |it: &PostgresServer| differ(sample(head, it).1, it.mark_at_head.as_deref());
        self.unlike = self.ask_head.that(|it| differs(it).unwrap_or(it.role == Fenced));
        self.forgotten = self.unlike.that(|it| it.role != Fenced).but(&[&self.overwritten]);
        let unsure = earlier.that(|it| differs(it).is_none() && !it.streaming);
        self.unproven = unsure.but(&[&self.unlike, &self.overwritten]);
        self.skipped = others.that(|it| it.role != Fenced && skips(head, it));
        self.ahead = others.that(|it| {
            let is_longer = it.role == Standby && it.last_record > head.last_record && !(it.streaming && head.running);
            let is_lost = self.forgotten.has(it) || self.overwritten.has(it) || self.skipped.has(it);
            self.outranks(it, head, it.role != Fenced) || same(it) && (it.role == Primary || is_longer) || is_lost
        });
        let is_past =
            |it: &PostgresServer| it.last_record >= fork(it) || it.needs_wal > fork(it) || own_fork(it, head).is_some();
        let forked = others.that(|it| if same(it) { it.role != Standby } else { is_past(it) });
        let reset = others.that(|it| skips(head, it));
        self.diverged = forked.and(&[&self.ahead, &self.unlike, &self.unproven, &reset]);
        let unchecked = forked.that(|it| !lacks(head, it)).but(&[&self.ask_head, &self.ahead]);
        let doubted = self.ask_head.that(|it| differs(it) != Some(false)).and(&[&reset, &unchecked]);
        self.own_writes = self.diverged.that(|it| same(it) || lacks(head, it) || doubted.has(it));
        let behind = others.but(&[&self.diverged]);
        self.outrun = behind.that(|it| it.last_record < head.oldest && !it.has_archive && !it.streaming);
        self.uncompared = self.outrun.that(|it| !remembers(head, it)).and(&[&unchecked]).that(|it| it.role != Fenced);
        self.in_line = self.standbys.but(&[&self.diverged, &self.outrun]);
        // a standby says `streaming` for a minute after its link is cut
        let linked = self.in_line.that(|it| head.running && it.upstream_answers && it.streaming && same(it));
        self.following = linked.that(|it| !it.streams_from(head) || head.senders.contains(&it.standby_name));
        let pointed =
            self.in_line.that(|it| it.streams_from(head) || self.standbys.any(|other| it.streams_from(other)));
        self.holding = pointed.that(|it| it.holds_back && it.upstream_answers).but(&[&self.following]);
        let able = pointed.that(|it| !(it.disabled || it.disk_full || it.disk_read_only));
        let able = able.that(|it| it.failure != Some(PostgresStartFailure::Data));
        self.stopped = self.head.and(&[&able]).that(|it| !it.running).but(&[&self.managed]);
        let names = self.following.each(|it| it.standby_name.clone());
        self.short =
            head.answers && head.needed > head.confirming(if head.commits_wait { &names } else { &head.senders });
    }

    /// Whether a standby that refloat has not asked may have confirmed commits.
    pub fn lacks_witness(&self) -> bool {
        self.missing.iter().any(|hint| hint.source == HintSource::Synchronous)
    }

    /// The server whose `primary_conninfo` this one takes, if it has none.
    pub fn donor(&self, server: &PostgresServer) -> ServerSet<'a> {
        self.copies.that(|it| server.standby_name.is_empty() && !it.standby_name.is_empty()).best(|it| it.streaming)
    }

    /// The first reason why a standby could not lead.
    pub fn obstacle(&self, it: &PostgresServer) -> Option<CannotLead> {
        let all = [
            (it.disk_full, CannotLead::DiskFull),
            (it.disk_read_only, CannotLead::DiskReadOnly),
            (it.hung || it.stalled, CannotLead::Hangs),
            (it.needs_wal > 0, CannotLead::WalDamaged),
            (self.overwritten.has(it), CannotLead::WalOverwritten),
            (!it.too_low.is_empty(), CannotLead::TooLow { settings: it.too_low.clone() }),
            (it.read_only, CannotLead::ReadOnly),
            (it.local_only && it.given.pg_address.is_none(), CannotLead::LocalOnly),
        ];
        all.into_iter().find_map(|(holds, reason)| holds.then_some(reason))
    }
}
