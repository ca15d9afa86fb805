//! Compares the log of a kept copy with that of the cluster. Pure.
//!
//! Terms and indexes alone prove nothing: a cluster that starts empty, a restore, and the lost side of a forced quorum all
//! count them anew.

use std::collections::BTreeMap;

use super::CopyStanding;
use refloat_facts::LogState;
use refloat_facts::etcd::{EtcdLog, WalPosition};
use refloat_facts::raft::RaftLog;
use refloat_quorum::RaftPosition;

/// The log of a copy or of the leader, in the same form for all products.
#[derive(Clone, Debug)]
pub struct CopyHistory {
    pub last: RaftPosition,
    /// The lowest known entry of each of the last terms.
    terms: Vec<RaftPosition>,
    /// A digest of some entries, by their place. It is empty for an entry without a command.
    marks: BTreeMap<String, String>,
    /// etcd's ID of the cluster.
    cluster: Option<String>,
    /// The IDs in its last configuration, if that was read, and the index of that.
    members: Option<(Vec<String>, u64)>,
    /// The index of its newest snapshot.
    snapshot: Option<u64>,
    /// Whether it has every entry since the cluster was formed. A restored cluster never does.
    pub is_whole: bool,
}

/// The copy that the last forced quorum has gone on with.
#[derive(Clone, Debug)]
pub struct KeptHistory {
    pub run: String,
    pub last: RaftPosition,
    /// The Raft ID of its server, or etcd's IDs of the clusters that were replaced.
    pub ids: Vec<String>,
    /// etcd's mark of its start.
    pub mark: Option<String>,
    /// Whether a restore or an empty start may have replaced it since.
    pub is_replaced: bool,
}

const START: &str = "start";

fn positions(points: &[WalPosition]) -> Vec<RaftPosition> {
    points.iter().map(|point| RaftPosition { term: point.term, index: point.index }).collect()
}

impl CopyHistory {
    /// A log of which only the last entry is known.
    pub fn ending(last: RaftPosition) -> Self {
        let terms = Vec::new();
        let marks = BTreeMap::new();
        Self { last, terms, marks, cluster: None, members: None, snapshot: None, is_whole: false }
    }

    /// `None` unless its last entry was read.
    pub fn of_raft(log: &RaftLog) -> Option<Self> {
        let last = RaftPosition { term: log.term?, index: log.index? };
        let sums =
            log.checksums.iter().flat_map(|term| (term.index..).zip(&term.crc).map(|(n, crc)| (term.term, n, *crc)));
        let mark = |(term, n, crc): (u64, u64, u32)| {
            (format!("{term}@{n}"), if crc == 0 { String::new() } else { crc.to_string() })
        };
        let ids = log.servers.as_ref().map(|all| all.iter().map(|member| member.id.clone()).collect());
        (last.index > 0 || log.state == LogState::Empty).then(|| Self {
            terms: positions(&log.terms),
            marks: sums.map(mark).collect(),
            members: ids.zip(log.since),
            snapshot: log.applied,
            is_whole: log.terms.first().is_some_and(|first| first.index == 1),
            ..Self::ending(last)
        })
    }

    /// `None` unless its last entry was read.
    pub fn of_etcd(log: &EtcdLog) -> Option<Self> {
        let last = RaftPosition { term: log.term?, index: log.index? };
        let mut marks = log.marks.clone();
        if log.snapshot == Some(0) {
            marks.extend(log.mark.clone().map(|mark| (START.to_owned(), mark)));
        }
        // the first entries are made of the settings, and are the same each time
        marks.retain(|place, _| !place.starts_with("1@"));
        (last.index > 0 || log.state == LogState::Empty).then(|| Self {
            terms: positions(&log.terms),
            marks,
            cluster: log.cluster.clone(),
            is_whole: log.snapshot == Some(0),
            ..Self::ending(last)
        })
    }

    /// Whether it has an entry of this term at this index. `None` if it no longer has that part.
    fn has(&self, entry: RaftPosition) -> Option<bool> {
        match self.terms.iter().rfind(|first| first.index <= entry.index) {
            _ if entry.index > self.last.index => Some(false),
            Some(first) => Some(first.term == entry.term),
            None => self.terms.first().filter(|first| first.term == entry.term).map(|_| true),
        }
    }

    /// Whether the entries that both logs have show one history. `None` if they share no command.
    fn agrees(&self, other: &Self) -> Option<bool> {
        let mut shared = self.marks.iter().filter_map(|(place, own)| Some((own, other.marks.get(place)?)));
        let is_foreign = self.cluster.as_ref().zip(other.cluster.as_ref()).is_some_and(|(own, theirs)| own != theirs);
        if is_foreign || shared.clone().any(|(own, theirs)| own != theirs) {
            return Some(false);
        }
        shared.any(|(own, _)| !own.is_empty()).then_some(true)
    }

    /// Whether its own entries show that it is a part of `live`.
    pub fn is_part_of(&self, live: &Self) -> bool {
        self.agrees(live) == Some(true) && live.has(self.last) == Some(true)
    }

    fn names_any(&self, ids: &[String]) -> Option<bool> {
        self.members.as_ref().map(|(members, _)| members.iter().any(|id| ids.contains(id)))
    }

    /// Whether the kept copy had all its entries.
    fn is_within(&self, kept: &KeptHistory) -> bool {
        let is_same_start = self.marks.get(START).zip(kept.mark.as_ref()).is_none_or(|(own, theirs)| own == theirs);
        let is_ours = self.cluster.as_ref().map(|id| kept.ids.contains(id)).or(self.names_any(&kept.ids));
        self.last.term == kept.last.term
            && self.last.index <= kept.last.index
            && is_same_start
            && is_ours != Some(false)
    }

    /// Whether it has got the snapshot that a forced quorum has made, and a place in the new cluster.
    fn has_joined(&self, kept: &KeptHistory) -> bool {
        let is_later = self.members.as_ref().is_some_and(|(_, since)| *since > kept.last.index);
        self.snapshot == Some(kept.last.index) && is_later && self.names_any(&kept.ids) == Some(true)
    }
}

/// The known state of the cluster, and its history since a copy was made.
pub struct HistorySinceCopy<'a> {
    /// The log of the leader.
    pub live: Option<&'a CopyHistory>,
    pub kept: Option<&'a KeptHistory>,
    /// The IDs of the members whose data is older than the copy.
    pub witnesses: &'a [String],
    /// Whether the run of the copy, or a later one, is a restore.
    pub was_restored: bool,
}

/// Judges a copy. `is_fenced` says that a fence has set it aside.
pub fn standing(copy: &CopyHistory, is_fenced: bool, since: &HistorySinceCopy<'_>) -> CopyStanding {
    let HistorySinceCopy { live, kept, witnesses, was_restored } = *since;
    let is_part = live.is_some_and(|live| copy.is_part_of(live));
    let is_beyond = kept.is_none_or(|kept| copy.last.index > kept.last.index);
    let has_followed = is_fenced && is_beyond && (is_part || kept.is_some_and(|kept| copy.has_joined(kept)));
    // an unbroken history has had only one leader in each term
    let is_unbroken = kept.is_none() && !witnesses.is_empty() && copy.names_any(witnesses) != Some(false);
    match live.map(|live| (copy.agrees(live), live.has(copy.last))) {
        _ if copy.last.index == 0 => CopyStanding::Empty,
        _ if was_restored => CopyStanding::Replaced,
        _ if has_followed && copy.cluster.is_none() => CopyStanding::Followed,
        _ if is_part || kept.is_some_and(|kept| !kept.is_replaced && copy.is_within(kept)) => CopyStanding::Contained,
        Some((Some(false), _) | (_, Some(false))) => CopyStanding::Differs,
        Some((_, Some(true))) if is_unbroken => CopyStanding::Contained,
        _ => CopyStanding::Unknown,
    }
}
