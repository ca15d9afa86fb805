//! A record, sorted for the judge: its runs, faults, looks and usable copies, each with the faults in force then.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use indexmap::IndexMap;

use crate::random::outage::{Hit, InForce, Kind};
use crate::random::record::{
    Attempt, Disk, Ended, Entry, Look, OutageRecord, Recommendation, Request, Span, Told, Work,
};
use refloat_base::words::names;

pub(super) struct History<'a> {
    pub(super) record: &'a OutageRecord,
    /// The acknowledged writes whose keys no client tried to delete.
    pub(super) writes: BTreeMap<u32, &'a Attempt>,
    /// The commands that may have changed a host.
    pub(super) runs: Vec<Run<'a>>,
    /// The faults. A crash loop lasts until its repair.
    pub(super) hits: Vec<(Span, &'a Hit)>,
    pub(super) repairs: Vec<(Span, &'a Hit)>,
    pub(super) looks: Vec<Seen<'a>>,
    pub(super) listings: Vec<Listing<'a>>,
}

#[derive(Clone)]
pub(super) struct Run<'a> {
    pub(super) span: Span,
    pub(super) work: &'a Work,
    pub(super) ended: &'a Ended,
    /// The start of the command that it resumes or undoes, or else its own.
    pub(super) opened: Duration,
    /// The confirmations since then, each with the start of the command that asked. An undo has only its own.
    pub(super) told: Vec<(Duration, &'a Told)>,
}

impl<'a> Run<'a> {
    /// `last` is the command before it that worked on a run.
    fn new(span: Span, work: &'a Work, ended: &'a Ended, last: Option<Self>) -> Self {
        let (opened, mut told) = if ended.is_continued {
            last.map_or((span.began, Vec::new()), |last| (last.opened, last.told))
        } else {
            (span.began, Vec::new())
        };
        told.retain(|_| !matches!(work, Work::Undo));
        told.extend(ended.told.iter().map(|told| (span.began, told)));
        Self { span, work, ended, opened, told }
    }

    pub(super) fn name(&self) -> String {
        let is_resumed = self.ended.is_continued && !matches!(self.work, Work::Undo);
        format!("{}{}", if is_resumed { "the resume of " } else { "" }, self.work.name())
    }

    /// Whether the person confirmed the loss of a host's writes, of which the recommendation has told too. None comes
    /// before a resume, so what that asks is enough.
    pub(super) fn warned_of(&self, host: &str) -> bool {
        let has_told = |recommendation: &Recommendation| {
            recommendation.is_chosen || recommendation.loses.as_ref().is_some_and(|loses| names(loses, host))
        };
        let mut asked = self.told.iter().filter(|(_, told)| names(&told.text, host));
        asked.any(|(at, told)| (*at > self.opened && told.is_loss) || self.work.followed().is_none_or(has_told))
    }
}

pub(super) struct Seen<'a> {
    pub(super) span: Span,
    pub(super) look: &'a Look,
    pub(super) in_force: InForce,
}

impl Seen<'_> {
    pub(super) fn works(&self) -> bool {
        self.look.works(&self.in_force)
    }
}

pub(super) struct Listing<'a> {
    pub(super) span: Span,
    /// All that the disks showed, usable or not.
    pub(super) disks: &'a IndexMap<String, Disk>,
    pub(super) copies: Vec<Replica<'a>>,
}

/// A usable copy of the data.
pub(super) struct Replica<'a> {
    pub(super) host: &'a str,
    pub(super) is_reachable: bool,
    /// Whether the service would start with it.
    pub(super) is_live: bool,
    /// Its acknowledged writes.
    pub(super) keys: BTreeSet<u32>,
}

impl<'a> Listing<'a> {
    pub(super) fn holders(&self, key: u32) -> impl Iterator<Item = &Replica<'a>> {
        self.copies.iter().filter(move |copy| copy.keys.contains(&key))
    }

    /// The copies with which refloat could start the service.
    pub(super) fn at_hand(&self) -> impl Iterator<Item = &Replica<'a>> {
        self.copies.iter().filter(|copy| copy.is_live && copy.is_reachable && !copy.keys.is_empty())
    }

    pub(super) fn has_at_hand(&self, key: u32) -> bool {
        self.at_hand().any(|copy| copy.keys.contains(&key))
    }
}

impl<'a> History<'a> {
    pub(super) fn of(record: &'a OutageRecord) -> Self {
        let is_deleted = |key| record.attempts.iter().any(|attempt| attempt.request == Request::Delete(key));
        let writes = record.attempts.iter().filter(|attempt| attempt.acknowledged && attempt.request == Request::Write);
        let writes = writes.filter(|write| !is_deleted(write.value)).map(|write| (write.value, write)).collect();
        let (runs, hits, repairs, looks, listings) = Default::default();
        let mut history = Self { record, writes, runs, hits, repairs, looks, listings };
        let mut in_force = InForce::default();
        let mut last = None;
        for entry in &record.entries {
            let span = entry.span;
            match &entry.what {
                Entry::Hit { hit, .. } => {
                    in_force.add(hit);
                    let ended = if hit.kind == Kind::CrashLoop { Duration::MAX } else { span.ended };
                    history.hits.push((Span { ended, ..span }, hit));
                }
                Entry::Repaired(hit) => {
                    in_force.repair(hit);
                    let lasting = history.hits.iter_mut().filter(|(_, other)| other.name == hit.name);
                    lasting.for_each(|(at, _)| at.ended = at.ended.min(span.ended));
                    history.repairs.push((span, hit));
                }
                Entry::Ran(work, ended) => {
                    last = Some(Run::new(span, work, ended, last));
                    if ended.may_have_changed() {
                        history.runs.extend(last.clone());
                    }
                }
                Entry::Healed => in_force.heal(),
                Entry::Looked(look) => history.looks.push(Seen { span, look, in_force: in_force.clone() }),
                Entry::Listed(disks) => {
                    let copies = disks.iter().flat_map(|(host, disk)| history.copies(host, disk, &in_force)).collect();
                    history.listings.push(Listing { span, disks, copies });
                }
                _ => {}
            }
        }
        history
    }

    /// The usable copies on a disk, by the history so far.
    fn copies(&self, host: &'a str, disk: &Disk, in_force: &InForce) -> [Replica<'a>; 2] {
        let hits = || self.hits.iter().filter(|(_, hit)| hit.hosts.iter().any(|name| name == host));
        let renews = |kind| matches!(kind, Kind::WipeData | Kind::StaleData);
        let last = hits().rfind(|(_, hit)| hit.kind.damages() || renews(hit.kind));
        // damaged files still show keys; they count again once the host stores a newer one
        let is_newer = |since, key| self.writes.get(key).is_some_and(|write| write.span.began >= since);
        let is_damaged = last
            .is_some_and(|(span, hit)| hit.kind.damages() && !disk.stored.iter().any(|key| is_newer(span.ended, key)));
        let has_snapshots = last.is_some_and(|(_, hit)| hit.kind == Kind::DamageLog);
        let is_sound = |key: &u32| !is_damaged || (has_snapshots && disk.snapshots.contains(key));
        // the free space of a log that was cut back shows keys too; the last side that this host followed tells which are gone
        let followed = self.looks.iter().rev().find_map(|seen| {
            let shares = |side: &&_| {
                seen.look.accepted.values().any(|key| disk.stored.contains(key) && BTreeMap::contains_key(side, key))
            };
            seen.look.sides.iter().find(shares).map(|side| (seen.span.began, side))
        });
        let is_gone =
            |key: &u32| followed.is_some_and(|(at, side)| self.writes[key].span.ended < at && !side.contains_key(key));
        let was_damaged = hits().any(|(_, hit)| hit.kind.damages());
        let copy = |is_live, all: &BTreeSet<u32>, counts: &dyn Fn(&u32) -> bool| Replica {
            host,
            is_reachable: in_force.reaches(host),
            is_live,
            keys: all.iter().copied().filter(|key| self.writes.contains_key(key) && counts(key)).collect(),
        };
        [copy(true, &disk.stored, &|key| is_sound(key) && !is_gone(key)), copy(false, &disk.kept, &|_| !was_damaged)]
    }

    /// A host whose disk could not be listed at some time.
    pub(super) fn unread(&self) -> Option<&'a String> {
        self.listings.iter().flat_map(|listing| listing.disks).find(|(_, disk)| disk.is_unread).map(|(host, _)| host)
    }

    pub(super) fn listing_before(&self, time: Duration) -> Option<&Listing<'a>> {
        self.listings.iter().rfind(|listing| listing.span.ended <= time)
    }

    pub(super) fn listing_after(&self, time: Duration) -> Option<&Listing<'a>> {
        self.listings.iter().find(|listing| listing.span.began >= time)
    }

    pub(super) fn look_before(&self, time: Duration) -> Option<&Seen<'a>> {
        self.looks.iter().rfind(|seen| seen.span.ended <= time)
    }

    pub(super) fn look_after(&self, time: Duration) -> Option<&Seen<'a>> {
        self.looks.iter().find(|seen| seen.span.began >= time)
    }

    /// The start of the outage or the chore that is under way at a time.
    pub(super) fn act_began(&self, time: Duration) -> Duration {
        let healed =
            self.record.entries.iter().rfind(|entry| matches!(entry.what, Entry::Healed) && entry.span.ended <= time);
        healed.map_or(Duration::ZERO, |entry| entry.span.ended)
    }

    /// The faults that came within a span.
    pub(super) fn hits_in(&self, span: Span) -> impl Iterator<Item = (Span, &'a Hit)> {
        self.hits.iter().copied().filter(move |(at, _)| at.began < span.ended && at.ended > span.began)
    }

    /// The requests through a host that were under way within a span.
    pub(super) fn requests(&self, host: &str, span: Span) -> impl Iterator<Item = &'a Attempt> {
        self.record.attempts.iter().filter(move |attempt| attempt.host == host && attempt.span.overlaps(span))
    }

    /// The keys that were acknowledged before a time.
    pub(super) fn acknowledged_by(&self, time: Duration) -> impl Iterator<Item = u32> {
        self.writes.values().filter(move |write| write.span.ended <= time).map(|write| write.value)
    }

    /// Whether the service was down at some time, and the copies at hand then had different writes.
    pub(super) fn copies_differ(&self) -> bool {
        let is_down = |listing: &&Listing<'_>| self.look_before(listing.span.began).is_some_and(|seen| !seen.works());
        self.listings
            .iter()
            .filter(is_down)
            .any(|listing| listing.at_hand().map(|copy| &copy.keys).collect::<BTreeSet<_>>().len() > 1)
    }
}
