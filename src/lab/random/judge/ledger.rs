//! Accounts for the acknowledged requests: which have no effect in the end, and why.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::random::file::RandomSettings;
use crate::random::outage::Kind;
use crate::random::record::{Attempt, Entry, Keys, Request, Span, Timed, Trial, Work};
use refloat_base::words::names;

use super::history::{History, Listing, Replica, Run};

/// The longest pause between an update or a delete and the write that shares its fate, once histories may differ.
const NEXT: Duration = Duration::from_secs(1);

/// Why an acknowledged request has no effect in the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fate {
    /// refloat deleted its last copy.
    Removed,
    /// The service had it when a restore began or was resumed, and that saved it nowhere.
    Unsaved,
    /// A reachable copy had it, and refloat let another win.
    Overruled,
    /// A key has another content than it should, or is back after its delete.
    Altered,
    /// The service that a run had brought back took it, and lost it in that run.
    RolledBack,
    /// No fault can have lost it.
    Unexplained,
    /// It was there after a run, and a trial lost it.
    Trial,
    /// It was out of reach, and refloat gave it up without a warning.
    Unannounced,
    /// It was out of reach, in the way of other writes, or newer than a wanted backup, and the person confirmed its loss.
    Announced,
    /// The faults, or the service itself, lost it.
    Faults,
}

/// The number of requests with each fate.
pub(super) fn losses(history: &History<'_>, random: &RandomSettings) -> BTreeMap<Fate, usize> {
    let ledger = Ledger { history, random };
    let mut fates: BTreeMap<u32, Fate> = ledger.missing().map(|write| (write.value, ledger.fate(write))).collect();
    let undone: Vec<_> = ledger.undone().map(|change| (change.value, ledger.fate_of_change(change, &fates))).collect();
    fates.extend(undone);
    let mut counts = BTreeMap::new();
    for fate in fates.into_values() {
        let fate = if fate == Fate::Faults && !ledger.has_lossy_fault() { Fate::Unexplained } else { fate };
        *counts.entry(fate).or_default() += 1;
    }
    counts
}

/// Whether a run has warned of each host that had a write in use; if all had set it aside, of one of them.
fn is_named(run: &Run<'_>, holders: &[&Replica<'_>]) -> bool {
    holders.iter().any(|copy| run.warned_of(copy.host))
        && holders.iter().all(|copy| !copy.is_live || run.warned_of(copy.host))
}

struct Ledger<'a> {
    history: &'a History<'a>,
    random: &'a RandomSettings,
}

impl<'a> Ledger<'a> {
    /// The writes that the service lacks in the end; if it is down, those that no disk has.
    fn missing(&self) -> impl Iterator<Item = &'a Attempt> {
        let served = self.history.looks.last().filter(|seen| !seen.look.sides.is_empty());
        self.history.writes.values().copied().filter(move |write| match (served, self.history.listings.last()) {
            (Some(seen), _) => write.span.ended <= seen.span.began && !seen.look.serves(write.value),
            (None, Some(last)) => {
                write.span.ended <= last.span.began && !last.holders(write.value).any(|holder| holder.is_live)
            }
            (None, None) => false,
        })
    }

    fn fate(&self, write: &Attempt) -> Fate {
        let history = self.history;
        let key = write.value;
        let served = || history.looks.iter().filter(|seen| seen.look.serves(key));
        let last = served().next_back().map_or(write.span.ended, |seen| seen.span.began);
        let safe = served().rfind(|seen| seen.look.apart().is_none()).map_or(write.span.ended, |seen| seen.span.began);
        let gone = history.looks.iter().find(|seen| seen.span.began > last && !seen.look.sides.is_empty());
        let gone = gone.map_or(Duration::MAX, |seen| seen.span.began);
        let runs: Vec<&Run<'_>> = history.runs.iter().filter(|run| run.span.ended > safe).collect();
        let is_taken =
            |run: &Run<'_>| self.is_taken(write, Span { began: run.span.began, ended: gone.max(run.span.ended) });
        let restored = self.fate_in_restore(write, Span { began: last, ended: gone });
        if runs.iter().any(|run| self.removes(run, key) && !self.is_taken(write, run.span)) {
            return restored.filter(|fate| *fate == Fate::Unsaved).unwrap_or(Fate::Removed);
        }
        if runs.iter().any(|run| self.rolls_back(run, write)) {
            return Fate::RolledBack;
        }
        if let Some(fate) = restored {
            return fate;
        }
        if last == safe && self.is_lost_in_trial(write, Span { began: last, ended: gone }) {
            return Fate::Trial;
        }
        let announces = |run: &&Run<'_>| {
            let holders = self.holders(run, write);
            let is_needed = holders.iter().all(|copy| !copy.is_reachable) || self.is_in_the_way(run, &holders);
            let is_cause = run.span.began < gone || self.takes_last(run, key);
            let is_warned = self.warned(run) && is_named(run, &holders);
            is_warned && is_needed && is_cause && !self.is_outdated(run, write, gone)
        };
        if runs.iter().any(announces) {
            return Fate::Announced;
        }
        // after a repair, the service may have come back by itself
        let is_answerable = |run: &Run<'_>| {
            let is_repaired = history.repairs.iter().any(|(at, _)| at.began >= run.span.ended && at.ended <= gone);
            gone < Duration::MAX && run.span.ended > last && run.span.began < gone && !is_repaired
        };
        let is_excused = |run: &Run<'_>| is_taken(run) || self.was_overrun(run, write);
        let suspects = runs.iter().filter(|run| (is_answerable(run) || self.takes_last(run, key)) && !is_excused(run));
        let fate = |run: &&Run<'_>| match &self.holders(run, write)[..] {
            // a write during the run or just before it, which no listing saw
            [] if write.span.ended > self.listed_at(run) => {
                if self.warned(run) {
                    Fate::Announced
                } else {
                    Fate::Overruled
                }
            }
            [] => Fate::Faults,
            holders if holders.iter().any(|copy| copy.is_reachable) => Fate::Overruled,
            _ => Fate::Unannounced,
        };
        match suspects.map(fate).min().unwrap_or(Fate::Faults) {
            Fate::Faults if self.was_safe(key, Span { began: safe, ended: gone }) => Fate::Unexplained,
            fate => fate,
        }
    }

    /// Whether a run was interrupted, and the write was within reach again for a later one, before the service went on
    /// without it. The warning of the first then excuses nothing.
    fn is_outdated(&self, run: &Run<'_>, write: &Attempt, gone: Duration) -> bool {
        let mut later = self.history.runs.iter().filter(|other| (run.span.ended..gone).contains(&other.span.began));
        run.ended.is_cut_short() && later.any(|run| self.holders(run, write).iter().any(|copy| copy.is_reachable))
    }

    /// The fate of a write that a confirmed restore has taken from a working service, between the last look with it and the
    /// first without. It must be in a copy, unless it came during the command that replaced the data.
    fn fate_in_restore(&self, write: &Attempt, lost: Span) -> Option<Fate> {
        let history = self.history;
        let key = write.value;
        let is_restore = |run: &&Run<'_>| matches!(run.work, Work::Restore(_)) && !run.told.is_empty();
        let mut restores = history.runs.iter().filter(is_restore).filter(|run| run.span.began < lost.ended);
        restores.find_map(|run| {
            // the step of a killed run goes on, so only the next look tells
            history.look_after(run.span.ended).filter(|next| lost.began < next.span.began)?;
            let after = history.listing_after(run.span.ended).filter(|after| !after.has_at_hand(key))?;
            let is_saved =
                self.random.commands.kept.is_none() || after.disks.values().any(|disk| disk.kept.contains(&key));
            Some(if is_saved || write.span.ended >= run.span.began { Fate::Announced } else { Fate::Unsaved })
        })
    }

    /// Whether a deletion has taken the last usable copy within reach. The person may have agreed to that: in a question
    /// whose `loses` names the host, while the service worked without the write.
    fn deletes_last(&self, run: &Run<'_>, key: u32) -> bool {
        let Some((before, after)) = self.around(run) else { return false };
        let kept = || before.holders(key).filter(|copy| copy.is_reachable && !copy.is_live);
        let is_agreed = run.told.iter().any(|(at, told)| {
            let lacks = self.history.look_before(*at).is_some_and(|seen| seen.works() && !seen.look.serves(key));
            lacks && told.is_loss && kept().any(|copy| names(&told.text, copy.host))
        });
        let is_deleted = !after.holders(key).any(|copy| copy.is_reachable);
        if kept().next().is_some() { is_deleted && !is_agreed } else { self.leaves_no_trace(run, key) }
    }

    fn removes(&self, run: &Run<'_>, key: u32) -> bool {
        if matches!(run.work, Work::Deletion) { self.deletes_last(run, key) } else { self.leaves_no_trace(run, key) }
    }

    fn warned(&self, run: &Run<'_>) -> bool {
        let names_host = self.history.record.hosts.iter().any(|host| run.warned_of(host));
        // a deletion names hosts too, and takes nothing from the service
        names_host && !matches!(run.work, Work::Deletion)
    }

    fn loses_writes(&self, fault: &str) -> bool {
        self.random.faults.get(fault).is_some_and(|rule| rule.loses_writes)
    }

    /// Whether a trial within a span is a fault that may lose writes.
    fn has_lossy_trial(&self, span: Span) -> bool {
        self.history.record.entries.iter().filter(|entry| entry.span.overlaps(span)).any(|entry| match entry.what {
            Entry::Tried(Trial::Reboot) => self.loses_writes(Kind::Reboot.name()),
            Entry::Tried(Trial::KillLeader) => self.loses_writes(Kind::Kill.name()),
            _ => false,
        })
    }

    fn has_lossy_fault(&self) -> bool {
        self.history.hits.iter().any(|(_, hit)| hit.kind.takes_data() || self.loses_writes(&hit.name))
            || self.has_lossy_trial(Span { began: Duration::ZERO, ended: Duration::MAX })
    }

    /// Whether the service had a key on a majority of the disks after the last fault before it was gone.
    fn was_safe(&self, key: u32, span: Span) -> bool {
        let Some(listing) = self.history.listing_before(span.ended) else { return false };
        let since = Span { began: span.began.min(listing.span.began), ..span };
        let holders = listing.at_hand().filter(|copy| copy.keys.contains(&key)).count();
        let is_split = self.history.looks.iter().any(|seen| seen.span.overlaps(since) && seen.look.apart().is_some());
        2 * holders > self.history.record.hosts.len()
            && !is_split
            && self.is_calm(since)
            && !self.has_lossy_trial(since)
    }

    /// Whether no fault explains a loss within a span. Damage may show at any later time.
    fn is_calm(&self, span: Span) -> bool {
        let history = self.history;
        history.hits_in(span).next().is_none()
            && !history.repairs.iter().any(|(at, _)| at.overlaps(span))
            && !history.hits_in(Span { began: Duration::ZERO, ..span }).any(|(_, hit)| hit.kind.damages())
    }

    /// Whether a run brought the service back, and lost a write that it took meanwhile. No warning covers that.
    fn rolls_back(&self, run: &Run<'_>, write: &Attempt) -> bool {
        let history = self.history;
        let Some((before, after)) = history.look_before(run.span.began).zip(history.look_after(run.span.ended)) else {
            return false;
        };
        let is_in_run = write.span.began >= run.span.began + run.ended.only_read && write.span.ended <= run.span.ended;
        let was_down = before.look.accepted.is_empty() && before.look.sides.is_empty();
        let is_back = after.look.accepted.contains_key(&write.host) && after.look.apart().is_none();
        let is_lost = !after.look.sides.is_empty() && !after.look.serves(write.value);
        is_in_run && was_down && is_back && is_lost && self.is_calm(Span { began: before.span.began, ..after.span })
    }

    /// Whether only a trial came between the last look with a write and the first without. The write must be older than
    /// a run's end, since a service may lose its newest writes at a reboot.
    fn is_lost_in_trial(&self, write: &Attempt, span: Span) -> bool {
        let history = self.history;
        let is_trial = |entry: &Timed<Entry>| matches!(entry.what, Entry::Tried(_)) && entry.span.overlaps(span);
        let is_between = |run: &Run<'_>| (write.span.ended..=span.began).contains(&run.span.ended);
        span.ended < Duration::MAX
            && history.record.entries.iter().any(is_trial)
            && history.runs.last().is_some_and(is_between)
            && self.is_calm(span)
    }

    /// The time up to which the listing before a run shows all writes.
    fn listed_at(&self, run: &Run<'_>) -> Duration {
        self.history.listing_before(run.span.began).map_or(run.span, |listing| listing.span).began
    }

    /// The copies that had a write before a run, or soon after it was made.
    fn holders(&self, run: &Run<'_>, write: &Attempt) -> Vec<&'a Replica<'a>> {
        let before =
            self.history.listing_before(run.span.began).filter(|listing| listing.span.began >= write.span.ended);
        let listing = before.or_else(|| self.history.listing_after(write.span.ended));
        listing.into_iter().flat_map(|listing| listing.holders(write.value)).collect()
    }

    fn around(&self, run: &Run<'_>) -> Option<(&'a Listing<'a>, &'a Listing<'a>)> {
        self.history.listing_before(run.span.began).zip(self.history.listing_after(run.span.ended))
    }

    /// Whether a run took the last copy of a write out of use.
    fn takes_last(&self, run: &Run<'_>, key: u32) -> bool {
        self.around(run).is_some_and(|(before, after)| before.has_at_hand(key) && !after.has_at_hand(key))
    }

    /// Whether a run left no trace of a write on any disk. A server that runs may cut its log back by itself, and then
    /// keeps its older keys.
    fn leaves_no_trace(&self, run: &Run<'_>, key: u32) -> bool {
        if self.random.commands.kept.is_none() {
            return false;
        }
        let Some((before, after)) = self.around(run) else {
            return false;
        };
        let shows = |host: &str, key: &u32| {
            after.disks.get(host).is_some_and(|disk| disk.stored.contains(key) || disk.kept.contains(key))
        };
        let runs = |host: &str| {
            self.history
                .look_before(run.span.began)
                .is_some_and(|seen| seen.look.running.iter().any(|name| name == host))
        };
        let is_deleted = |copy: &Replica<'_>| {
            copy.is_reachable && !(copy.is_live && runs(copy.host) && copy.keys.iter().any(|key| shows(copy.host, key)))
        };
        !after.disks.keys().any(|host| shows(host, &key)) && before.holders(key).any(is_deleted)
    }

    /// Whether the run kept acknowledged writes that these copies lack, so that one history had to lose. Those that a
    /// fault took during the run count as kept.
    fn is_in_the_way(&self, run: &Run<'_>, holders: &[&Replica<'_>]) -> bool {
        let Some((before, after)) = self.around(run) else { return false };
        let is_other = |key: &u32| !holders.iter().any(|copy| copy.is_reachable && copy.keys.contains(key));
        let is_taken = |key| {
            before.has_at_hand(key) && self.history.writes.get(&key).is_some_and(|write| self.is_taken(write, run.span))
        };
        self.history
            .acknowledged_by(before.span.began)
            .filter(is_other)
            .any(|key| after.has_at_hand(key) || is_taken(key))
    }

    /// Whether one of two sides overran the other before a run changed anything. By then, each host that had the write
    /// took a later one for the side that won, and its disk shows that one.
    fn was_overrun(&self, run: &Run<'_>, write: &Attempt) -> bool {
        let history = self.history;
        let split = history.look_before(run.span.began).filter(|seen| seen.look.apart().is_some());
        let (Some(split), Some((_, after)), Some((_, won))) = (split, self.around(run), self.keys()) else {
            return false;
        };
        let from = split.span.ended.max(write.span.ended);
        let to = run.span.began + run.ended.only_read;
        let has_changed_sides = |host: &str| {
            let is_stored = |key| after.holders(key).any(|copy| copy.host == host);
            let mut later = history.writes.values().filter(|write| write.span.began >= from && write.span.ended <= to);
            later.any(|write| write.host == host && won.contains_key(&write.value) && is_stored(write.value))
        };
        has_changed_sides(&write.host) && self.holders(run, write).iter().all(|copy| has_changed_sides(copy.host))
    }

    /// Whether a fault within a span took the last copy at hand of a write.
    fn is_taken(&self, write: &Attempt, span: Span) -> bool {
        self.history.hits_in(span).filter(|(_, hit)| hit.kind.takes_data()).any(|(at, hit)| {
            let had = self.history.listing_before(at.began).is_none_or(|before| {
                let is_hit = |copy: &Replica<'_>| copy.is_reachable && hit.hosts.iter().any(|host| host == copy.host);
                (before.span.began..at.ended).contains(&write.span.ended) || before.holders(write.value).any(is_hit)
            });
            had && !self.history.listing_after(at.ended).is_some_and(|after| after.has_at_hand(write.value))
        })
    }

    /// The keys in the end, if there is one side.
    fn keys(&self) -> Option<(Duration, &'a Keys)> {
        let seen = self.history.looks.last().filter(|seen| seen.look.apart().is_none())?;
        Some((seen.span.began, seen.look.sides.first()?))
    }

    /// The last acknowledged request of each key that is there in the end, if the key does not show it.
    fn undone(&self) -> impl Iterator<Item = &'a Attempt> {
        let attempts = &self.history.record.attempts;
        self.keys().into_iter().flat_map(move |(at, keys)| {
            keys.iter().filter_map(move |(&key, content)| {
                let is_about = |attempt: &&Attempt| match attempt.request {
                    Request::Write => attempt.value == key,
                    Request::Update(other) | Request::Delete(other) => other == key,
                };
                let last = attempts
                    .iter()
                    .filter(is_about)
                    .rfind(|attempt| attempt.acknowledged && attempt.span.ended <= at)?;
                // a later request may have had its effect without an acknowledgement
                let mut allowed = attempts.iter().filter(is_about).filter(|attempt| attempt.value >= last.value);
                let fits =
                    content.as_ref().is_none_or(|content| allowed.any(|attempt| attempt.value.to_string() == *content));
                // a drill without `update` may write any content
                let has_updates = attempts.iter().any(|attempt| matches!(attempt.request, Request::Update(_)));
                (matches!(last.request, Request::Delete(_)) || (has_updates && !fits)).then_some(last)
            })
        })
    }

    /// Whether the service can have had only one history up to a time: no run had begun, and no fault had taken data.
    fn is_undivided(&self, until: Duration) -> bool {
        let history = self.history;
        history.runs.iter().all(|run| run.span.began >= until)
            && !history.hits_in(Span { began: Duration::ZERO, ended: until }).any(|(_, hit)| hit.kind.takes_data())
    }

    /// An update or a delete shares the fate of the next write through its host, if both are of one history.
    fn fate_of_change(&self, change: &Attempt, fates: &BTreeMap<u32, Fate>) -> Fate {
        let history = self.history;
        let later = Span { began: change.span.ended, ended: Duration::MAX };
        let is_near =
            |attempt: &Attempt| attempt.span.began < later.began + NEXT || self.is_undivided(attempt.span.ended);
        let is_next =
            |attempt: &&&Attempt| attempt.host == change.host && attempt.span.began >= later.began && is_near(attempt);
        let is_unwitnessed = match history.writes.values().find(is_next) {
            _ if change.request == Request::Write => false,
            Some(next) if let Some(fate) = fates.get(&next.value) => return *fate,
            next => next.is_none(),
        };
        let is_spoilt = |kind: Kind| kind == Kind::FlipData || (is_unwitnessed && kind.takes_data());
        let mut runs = history.runs.iter().filter(|run| run.span.overlaps(later)).peekable();
        if runs.peek().is_none() || history.hits_in(later).any(|(_, hit)| is_spoilt(hit.kind)) {
            let is_announced = is_unwitnessed && runs.any(|run| self.warned(run));
            return if is_announced { Fate::Announced } else { Fate::Faults };
        }
        if is_unwitnessed && runs.any(|run| self.warned(run)) { Fate::Announced } else { Fate::Altered }
    }
}
