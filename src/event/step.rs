//! The parts of the state that stand for one step and one unit.

use std::collections::{BTreeMap, HashMap, HashSet};

use crate::base::clock::Timestamp;
use crate::base::ids::UnitKey;
use crate::base::secret::{Redacted, RedactedJson};

use super::blob::BlobRef;
use super::note::Note;
use super::outcome::{Outcome, SkipReason, StepOutcome};
use super::question::Question;
use super::records::Matched;
use super::unit::{Phase, Stream, UnitStart};

/// A step that was opened at least once. The steps of a rolling group are opened once a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepState {
    /// Its path.
    pub step: String,
    pub phase: Phase,
    pub title: Redacted,
    pub why: Option<Redacted>,
    pub action: String,
    /// The hosts it is about, of all times it was opened, in order.
    pub hosts: Vec<String>,
    /// The same, to look one up.
    pub(super) host_set: HashSet<String>,
    /// How many items a `for_each` has.
    pub items: Option<u32>,
    /// When it was opened last.
    pub opened: Timestamp,
    pub stage: Stage,
    /// The units started for it, in order.
    pub units: Vec<UnitKey>,
    /// The same by the item that they are for.
    pub(super) by_item: HashMap<Option<u32>, Vec<UnitKey>>,
    /// Each time it was opened: once for each pass of the loops around it, and once more when it was opened for other
    /// hosts.
    pub openings: Vec<Opening>,
    /// Their places by their passes.
    pub(super) by_pass: HashMap<Vec<u32>, Vec<usize>>,
    /// The place of the last one among them.
    pub current: usize,
}

/// One time that a step was opened, for what a process that takes the run over has to know of it. A step that is opened
/// again, by another process in the same pass for the same hosts, is the same opening.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Opening {
    /// The pass of the loops around it.
    pub pass: Vec<u32>,
    pub hosts: Vec<String>,
    /// The items of its `for_each`.
    pub list: Option<RedactedJson>,
    /// Why some of them are not known, by their JSON pointers. None: an earlier version did not say.
    pub unknown: Option<BTreeMap<String, Redacted>>,
    /// How it ended. None: it is open, or was interrupted.
    pub outcome: Option<StepOutcome>,
    /// The units started in it, in order.
    pub units: Vec<UnitKey>,
    /// The targets that were picked in it.
    pub picked: Vec<(String, Vec<String>)>,
    /// The notes that the runbook made in it.
    pub notes: Vec<(Note, Redacted)>,
    pub answers: Vec<Question>,
    /// The hosts that were silent in it, and are not proved dead.
    pub silent: Vec<String>,
    /// What watched logs said in it.
    pub matched: Vec<Matched>,
}

impl StepState {
    pub fn is_about(&self, host: &str) -> bool {
        self.host_set.contains(host)
    }

    /// The openings in this pass, in order.
    pub fn openings_in(&self, pass: &[u32]) -> impl Iterator<Item = &Opening> {
        self.by_pass.get(pass).into_iter().flatten().filter_map(|&at| self.openings.get(at))
    }

    pub fn opening(&self, pass: &[u32], hosts: &[String]) -> Option<&Opening> {
        self.openings_in(pass).find(|opening| opening.hosts == hosts)
    }

    /// The units for an item (none: of no `for_each`), in order.
    pub fn units_for(&self, item: Option<u32>) -> &[UnitKey] {
        self.by_item.get(&item).map_or(&[], Vec::as_slice)
    }

    /// It is opened: again, when it was opened in this pass for these hosts before.
    pub(super) fn open(&mut self, new: Opening) {
        let here = self.by_pass.entry(new.pass.clone()).or_default();
        let before = here.iter().copied().find(|&at| self.openings[at].hosts == new.hosts);
        if let Some(before) = before {
            self.current = before;
            self.openings[before].outcome = None;
        } else {
            self.current = self.openings.len();
            here.push(self.current);
            self.openings.push(new);
        }
    }

    /// The opening that is the last one.
    pub(super) fn now(&mut self) -> Option<&mut Opening> {
        self.openings.get_mut(self.current)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stage {
    /// It runs.
    Open,
    /// It ran when the process that ran it ended; another process may open it again.
    Interrupted,
    /// It ended.
    Closed { outcome: StepOutcome, at: Timestamp },
}

impl Stage {
    pub fn is_open(&self) -> bool {
        matches!(self, Self::Open)
    }

    pub fn is_closed(&self) -> bool {
        matches!(self, Self::Closed { .. })
    }

    /// Why the step was skipped, if it was.
    pub fn skipped(&self) -> Option<(SkipReason, &Redacted)> {
        let Self::Closed { outcome: StepOutcome::Skipped { code, reason }, .. } = self else { return None };
        Some((*code, reason))
    }
}

/// A unit that was started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitState {
    pub start: UnitStart,
    /// When its intent was written.
    pub started: Timestamp,
    /// On which boot of its host, when the host had said that.
    pub boot: Option<String>,
    /// The logs it watches, with the cursor of each.
    pub cursors: Vec<(Redacted, RedactedJson)>,
    pub output: Vec<Output>,
    /// How it ended. None: it may have run, its outcome is not known.
    pub end: Option<UnitEnd>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Output {
    pub stream: Stream,
    pub blob: BlobRef,
    /// Bytes that were dropped between head and tail.
    pub omitted: u64,
    /// The end of it, as text.
    pub tail: Redacted,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitEnd {
    pub outcome: Outcome,
    /// What later steps may read.
    pub outputs: RedactedJson,
    /// Why some of it is not known, by JSON pointers.
    pub unknown: BTreeMap<String, Redacted>,
    /// Whether it is all that they may read.
    pub whole: bool,
    /// Whether the host is proved to be as it was before, or a person says so.
    pub untouched: bool,
    /// How long it took where it ran, in milliseconds.
    pub millis: u64,
    /// When the outcome was written.
    pub at: Timestamp,
    /// The person who decided the outcome, when it was one.
    pub marked_by: Option<String>,
}

impl UnitState {
    /// Whether the host may be other than before.
    pub fn may_have_had_an_effect(&self) -> bool {
        self.end.as_ref().is_none_or(|end| !end.untouched && end.outcome.may_have_had_an_effect())
    }

    /// Whether it is not known what became of it: started and not ended, or ended `unknown`.
    pub fn is_unresolved(&self) -> bool {
        self.end.as_ref().is_none_or(|end| matches!(end.outcome, Outcome::Unknown { .. }))
    }
}
