//! What a run knows from its earlier processes.

use std::collections::{BTreeMap, BTreeSet};

use crate::judge::Reached;
use crate::story::book::{Host, Id};

/// One turn of a step: for an item, and a host or the step as a whole.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Turn {
    pub step: Id,
    pub item: Option<String>,
    pub host: Option<Host>,
    /// The batches around it, of the groups that its host is not part of. It has a turn in each of those.
    pub batches: Vec<usize>,
}

/// The last command of a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Unit {
    /// Its index in the history.
    pub command: usize,
    pub undo: UndoState,
    /// Whether a person or `done_when` has told the run its outcome.
    pub is_marked: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum UndoState {
    Stands,
    /// An undo has begun that is to take it back.
    Due,
    Failed,
    Undone,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum GuardKey {
    Require,
    /// `done_when`, before the step.
    DoneBefore,
    DoneAfter,
    Verify,
    /// The question of a gate has covered the host.
    Gate,
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    pub units: BTreeMap<Turn, Unit>,
    /// The guards that have held.
    pub held: BTreeSet<(Turn, GuardKey)>,
    pub readings: BTreeMap<Turn, u8>,
    pub answers: BTreeMap<Turn, String>,
    /// Whether the guard of `repeat` has held after a round.
    pub rounds: BTreeMap<Turn, bool>,
    /// The failures that were tolerated.
    pub left: BTreeSet<Turn>,
    /// The steps that have ended well.
    pub finished: BTreeSet<Turn>,
    /// The groups whose `always` has run after a stop.
    pub stopped: BTreeSet<Turn>,
    /// The steps that a person has skipped.
    pub skipped: BTreeSet<Id>,
    pub reached: Reached,
}

impl Memory {
    /// All that decides how later processes are walked.
    pub fn without_reached(&self) -> Self {
        Self { reached: Reached::default(), ..self.clone() }
    }
}
