//! Where a walk is, and which hosts take part there.

use std::collections::BTreeSet;

use super::memory::Turn;
use crate::stage::history::Moment;
use crate::story::book::{Body, Host, Id, Selector, Step};
use crate::story::yaml::NOTHING;

#[derive(Clone, Default)]
pub struct Place<'a> {
    /// The steps around it, outermost first.
    pub around: Vec<&'a Step>,
    /// The hosts of a step that names none.
    pub hosts: Option<Selector>,
    /// The hosts of other batches, and those with nothing to do.
    pub left_out: BTreeSet<Host>,
    pub item: Option<String>,
    /// Each rolling group around it: all its hosts, and the number of this batch.
    pub batches: Vec<(Vec<Host>, usize)>,
    /// The number of groups whose failures do not count here, since this is an `always` step of theirs.
    pub outside_always: Option<usize>,
    pub in_branch: bool,
    /// What the process may do again here.
    pub redo: Redo,
    /// When an `always` around it has last run. That may have released what the steps before took.
    pub released: Option<Moment>,
    /// In `always`: when the last command of its group has started.
    pub due_since: Option<Moment>,
    /// In `always`: whether its group has stopped before, and was entered again.
    pub may_repeat: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Redo {
    #[default]
    Nothing,
    /// `--skip`.
    Undone,
    /// `--retry-failed`.
    UndoneAndFailed,
}

impl Place<'_> {
    pub fn turn(&self, step: Id, host: Option<Host>) -> Turn {
        let foreign = self.batches.iter().filter(|(all, _)| host.is_none_or(|host| !all.contains(&host)));
        Turn { step, item: self.item.clone(), host, batches: foreign.map(|(_, number)| *number).collect() }
    }

    /// Whether a turn lies here, or in a loop below.
    pub fn covers(&self, turn: &Turn) -> bool {
        let here = self.turn(turn.step, turn.host);
        turn.host.is_none_or(|host| !self.left_out.contains(&host))
            && (here.item.is_none() || here.item == turn.item)
            && turn.batches.starts_with(&here.batches)
    }

    /// Unlike `in_branch`, also in the `always` of a branch, which no sibling stops.
    pub fn has_branches_around(&self) -> bool {
        self.around.iter().any(|step| matches!(&step.body, Body::Group(group) if group.is_parallel))
    }

    pub fn item_text(&self) -> String {
        self.item.clone().unwrap_or_else(|| NOTHING.to_owned())
    }

    pub fn without(&self, hosts: impl IntoIterator<Item = Host>) -> Self {
        let mut place = self.clone();
        place.left_out.extend(hosts);
        place
    }
}

/// Failed hosts, against the number that `tolerate` allows.
#[derive(Clone, Default)]
pub struct Tally {
    allowed: usize,
    pub failed: BTreeSet<Host>,
}

impl Tally {
    pub fn of(step: &Step) -> Self {
        Self { allowed: step.keys.tolerate.unwrap_or(0), failed: BTreeSet::new() }
    }

    pub fn is_exceeded(&self) -> bool {
        self.failed.len() > self.allowed
    }
}

/// A group that the walk is in.
#[derive(Clone, Default)]
pub struct Frame {
    /// The hosts that have work in it, if each fails by itself: with `rolling` or `tolerate`.
    pub batch: Vec<Host>,
    /// Whether the others finish the batch after too many failures.
    pub is_rolling: bool,
    pub tally: Tally,
    /// The hosts that take no further step of it.
    pub gone: BTreeSet<Host>,
}

impl Frame {
    pub fn has_failed(&self) -> bool {
        !self.batch.is_empty() && self.batch.iter().all(|host| self.gone.contains(host))
    }
}
