//! The state of one step and of one unit.

use std::collections::{BTreeMap, HashMap, HashSet};

use indexmap::IndexMap;

use refloat_base::clock::Timestamp;
use refloat_base::ids::UnitKey;
use refloat_base::secret::{Redacted, RedactedJson};

use super::blob::BlobRef;
use super::note::NoteCode;
use super::outcome::{Outcome, SkipReason, StepOutcome};
use super::question::RecordedQuestion;
use super::records::MatchedLine;
use super::unit::{OutputStream, UnitPhase, UnitStart};

/// A step that was opened at least once. The steps of a rolling group are opened once a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepState {
    /// Its path.
    pub step: String,
    pub phase: UnitPhase,
    pub title: Redacted,
    pub why: Option<Redacted>,
    pub action: String,
    /// The hosts it is about, of all times it was opened, in order.
    pub hosts: Vec<String>,
    /// `hosts`, for lookup.
    pub(super) host_set: HashSet<String>,
    /// The number of items of a `for_each`.
    pub items: Option<u32>,
    /// Whether it has `retry`.
    pub retries: bool,
    /// When it was opened last.
    pub opened: Timestamp,
    pub stage: StepStage,
    /// How it had ended before it was last opened again, and how many units the run had at that opening.
    pub reopened: Option<(StepOutcome, usize)>,
    /// The units started for it, in order.
    pub units: Vec<UnitKey>,
    /// `units`, by item.
    pub(super) by_item: HashMap<Option<u32>, Vec<UnitKey>>,
    /// Each time it was opened: once for each pass of the loops around it, and once more when it was opened for other
    /// hosts.
    pub openings: Vec<StepOpening>,
    /// Indices into `openings`, by pass.
    pub(super) by_pass: HashMap<Vec<u32>, Vec<usize>>,
    /// The index of the latest opening.
    pub current: usize,
}

/// One opening of a step, with the data that a resume needs. If another process reopens the step in the same pass for the same
/// hosts, it is the same opening.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepOpening {
    /// The pass of the loops around it.
    pub pass: Vec<u32>,
    pub hosts: Vec<String>,
    /// The items of its `for_each`.
    pub list: Option<RedactedJson>,
    /// Why items are unknown, by JSON pointer. None: an earlier version did not record it.
    pub unknown: Option<BTreeMap<String, Redacted>>,
    /// The text of numbers such as `1.10`, by JSON pointer.
    pub spellings: BTreeMap<String, Redacted>,
    /// None: it is open, or was interrupted.
    pub outcome: Option<StepOutcome>,
    /// The hosts that had left a group around it when it ended.
    pub without: Vec<String>,
    /// The number of units that the run had started when it was last opened.
    pub units_before: usize,
    /// The units started in it, in order.
    pub units: Vec<UnitKey>,
    /// The targets that were picked in it.
    pub picked: Vec<(String, Vec<String>)>,
    /// The notes that the runbook made in it.
    pub notes: Vec<(NoteCode, Redacted)>,
    pub answers: Vec<RecordedQuestion>,
    /// The hosts that were silent in it, and are not proved dead.
    pub silent: Vec<String>,
    /// The log lines that matched in it.
    pub matched: Vec<MatchedLine>,
    /// The observations for which its guards have held, by guard and host.
    pub seen: IndexMap<(Redacted, Option<String>), Redacted>,
}

impl StepState {
    /// Whether its units only ask probes: it is a `gather` or a `look`.
    pub fn gathers(&self) -> bool {
        matches!(self.action.as_str(), "gather" | "look")
    }

    pub fn is_about(&self, host: &str) -> bool {
        self.host_set.contains(host)
    }

    /// The openings in this pass, in order.
    pub fn openings_in(&self, pass: &[u32]) -> impl Iterator<Item = &StepOpening> {
        self.by_pass.get(pass).into_iter().flatten().filter_map(|&at| self.openings.get(at))
    }

    pub fn opening(&self, pass: &[u32], hosts: &[String]) -> Option<&StepOpening> {
        self.openings_in(pass).find(|opening| opening.hosts == hosts)
    }

    /// The units for an item (none: of no `for_each`), in order.
    pub fn units_for(&self, item: Option<u32>) -> &[UnitKey] {
        self.by_item.get(&item).map_or(&[], Vec::as_slice)
    }

    /// Adds an opening, or reopens the one with the same pass and hosts.
    pub(super) fn open(&mut self, new: StepOpening) {
        let here = self.by_pass.entry(new.pass.clone()).or_default();
        let before = here.iter().copied().find(|&at| self.openings[at].hosts == new.hosts);
        if let Some(before) = before {
            self.current = before;
            self.openings[before].outcome = None;
            self.openings[before].seen.clear();
            self.openings[before].units_before = new.units_before;
        } else {
            self.current = self.openings.len();
            here.push(self.current);
            self.openings.push(new);
        }
    }

    /// The latest opening.
    pub(super) fn now(&mut self) -> Option<&mut StepOpening> {
        self.openings.get_mut(self.current)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepStage {
    /// It runs.
    Open,
    /// It ran when the process that ran it ended; another process may open it again.
    Interrupted,
    /// It ended.
    Closed { outcome: StepOutcome, at: Timestamp },
}

impl StepStage {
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
    /// The items and batches around its step.
    pub pass: Vec<u32>,
    /// The boot ID of its host, if known.
    pub boot: Option<String>,
    /// The logs it watches, with the cursor of each.
    pub cursors: Vec<(Redacted, RedactedJson)>,
    pub output: Vec<UnitOutput>,
    /// None: it may have run, and its outcome is unknown.
    pub end: Option<UnitEnd>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitOutput {
    pub stream: OutputStream,
    pub blob: BlobRef,
    /// Bytes that were dropped between head and tail.
    pub omitted: u64,
    /// The end of it, as text.
    pub tail: Redacted,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitEnd {
    pub outcome: Outcome,
    /// The values that later steps may read.
    pub outputs: RedactedJson,
    /// Why outputs are unknown, by JSON pointer.
    pub unknown: BTreeMap<String, Redacted>,
    /// The text of numbers such as `1.10`, by JSON pointer.
    pub spellings: BTreeMap<String, Redacted>,
    /// Whether `outputs` is complete.
    pub whole: bool,
    /// Whether the host is proved to be as it was before, or a person says so.
    pub untouched: bool,
    /// The outputs that come from a private file, and are not shown.
    pub private: Vec<String>,
    /// What is stored instead of the values of a sensitive `gather`.
    pub fingerprint: Option<String>,
    /// The duration, measured where it ran.
    pub millis: u64,
    /// When the outcome was written.
    pub at: Timestamp,
    /// The person who marked the outcome, if any.
    pub marked_by: Option<String>,
}

impl UnitState {
    /// Whether the host may have changed.
    pub fn may_have_had_an_effect(&self) -> bool {
        self.end.as_ref().is_none_or(|end| !end.untouched && end.outcome.may_have_had_an_effect())
    }

    /// Whether the unit belongs to a hook of the project, and so is no work of the recovery.
    pub fn is_of_hook(&self) -> bool {
        refloat_base::hooks::is_hook(&self.start.unit.step)
    }

    /// Whether the recovery itself may have changed the host.
    pub fn is_change(&self) -> bool {
        self.may_have_had_an_effect() && !self.is_of_hook()
    }

    /// Whether the unit has not ended, or ended `unknown`.
    pub fn is_unresolved(&self) -> bool {
        self.end.as_ref().is_none_or(|end| matches!(end.outcome, Outcome::Unknown { .. }))
    }
}
