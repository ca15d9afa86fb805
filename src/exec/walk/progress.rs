//! The state that steps leave for later steps. Each field has its own lock, so that it can be lent alone.

use std::collections::{HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};
use tokio::time::Instant;

use refloat_action::{RerunEffect, ServiceChange};
use refloat_base::sync::Mutex;
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_plan::{CurrentItems, Plan, RunScope};
use refloat_runbook::{Step, StepBody};
use refloat_transport::{LinkError, LogCursor};

use super::halt::RunStop;
use super::place::{WalkPosition, is_within};

#[derive(Debug, Default)]
pub(crate) struct WalkProgress {
    /// The failures that the run continued after.
    pub(crate) went_on: Mutex<Vec<(String, RunStop)>>,
    /// Hosts that are, or may be, past a point of no return.
    pub(crate) no_return: SharedHostSet,
    /// Hosts that were silent since the last confirmation: not proved dead.
    pub(crate) silent: SharedHostSet,
    /// Hosts that no longer have the backups of this run.
    pub(crate) bare: SharedHostSet,
    pub(crate) gaps: crate::recheck::gaps::WaitGaps,
    /// Held during a recheck, so that parallel branches wait for its result.
    pub(crate) rechecking: tokio::sync::Mutex<()>,
    pub(crate) paused: crate::pauses::TriedPauses,
    pub(crate) loops: LoopItems,
    pub(crate) services: StartedServices,
    pub(crate) symptoms: Mutex<SymptomScopes>,
    /// Log positions from the start of each watch's `since` step.
    pub(crate) marked_logs: Mutex<MarkedLogs>,
    /// Keys of the steps and notes that the look-ahead has seen; `None` if it is off or running.
    pub(crate) looked_at: Mutex<Option<HashSet<String>>>,
}

pub(crate) type SharedHostSet = Mutex<IndexSet<String>>;

/// The services that this process has started and not stopped, by host and name, each with the time of its start.
pub(crate) type StartedServices = Mutex<IndexMap<(String, String), (ServiceChange, Instant)>>;

/// The scope in which each `symptom` step was asked, by its path and pass.
pub(crate) type SymptomScopes = HashMap<(String, Vec<u32>), RunScope>;

/// Log positions, by the path of the watch's step and by host.
pub(crate) type MarkedLogs = HashMap<String, HashMap<String, Result<LogCursor, CursorError>>>;

/// Why the position of a log is unknown.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CursorError {
    #[error("the host reported no position")]
    Missing,
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error(transparent)]
    Stored(#[from] serde_json::Error),
}

/// The items of each `for_each` and the rounds of each `repeat` so far, by the path of its step.
#[derive(Debug, Default)]
pub(crate) struct LoopItems(Mutex<HashMap<String, Vec<CurrentItems>>>);

impl LoopItems {
    /// Adds items, in order. Those of an earlier batch stay, since its hosts may be undone.
    pub(crate) fn insert(&self, path: &str, lists: impl IntoIterator<Item = CurrentItems>) {
        let mut loops = self.0.lock();
        let known = loops.entry(path.to_owned()).or_default();
        for items in lists {
            match known.get_mut(items.index as usize) {
                Some(known) => known.of.extend(items.of),
                None => known.push(items),
            }
        }
    }

    /// Returns the place in the scope of a step, for one of its items.
    pub(crate) fn place_of(&self, at: &WalkPosition, step: &Step, item: Option<u32>) -> WalkPosition {
        at.with(at.scope.around(&step.path).of_items(self.items_of(step, item)))
    }

    /// Returns the item with this index in the innermost loop around a step.
    pub(crate) fn items_of(&self, step: &Step, item: Option<u32>) -> Option<CurrentItems> {
        let loops = self.0.lock();
        let around = loops.iter().filter(|(path, _)| is_within(&step.path, path));
        let (_, lists) = around.max_by_key(|(path, _)| path.len())?;
        lists.get(usize::try_from(item?).ok()?).cloned()
    }
}

/// The units of the recovery that have changed a host, or may have.
pub(crate) fn changes<'a>(plan: &Plan, state: &'a RunState) -> impl Iterator<Item = &'a UnitState> {
    let acts = |step: &&Step| matches!(&step.body, StepBody::Action(action) if action.effect() != RerunEffect::Reads);
    let acting = plan.runbook.all_steps().into_iter().filter(acts);
    let known: Vec<_> = acting.filter_map(|step| state.step(&step.path, UnitPhase::Apply)).collect();
    let units = known.into_iter().flat_map(|known| &known.units).filter_map(|key| state.unit(key));
    units.filter(|unit| unit.is_change())
}
