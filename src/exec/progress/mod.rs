//! The state that steps leave for later steps. Each field has its own lock, so that it can be lent alone.

pub(crate) mod gaps;

use std::collections::{HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};
use tokio::time::Instant;

use crate::position::loops::LoopItems;
use crate::stop::RunStop;
use refloat_action::ServiceChange;
use refloat_base::sync::Mutex;
use refloat_plan::RunScope;
use refloat_transport::{LinkError, LogCursor};

use gaps::WaitGaps;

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
    pub(crate) gaps: WaitGaps,
    /// Held during a recheck, so that parallel branches wait for its result.
    pub(crate) rechecking: tokio::sync::Mutex<()>,
    pub(crate) paused: TriedPauses,
    pub(crate) loops: LoopItems,
    pub(crate) services: StartedServices,
    pub(crate) symptoms: Mutex<SymptomScopes>,
    /// Log positions from the start of each watch's `since` step.
    pub(crate) marked_logs: Mutex<MarkedLogs>,
    /// Keys of the steps and notes that the look-ahead has seen; `None` if it is off or running.
    pub(crate) looked_at: Mutex<Option<HashSet<String>>>,
}

impl WalkProgress {
    /// Forgets what the steps have left. The pauses of hooks stay.
    pub(crate) fn start_over(&mut self) {
        let looked_at = Mutex::new(Some(HashSet::new()));
        *self = Self { paused: std::mem::take(&mut self.paused), looked_at, ..Self::default() };
    }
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

/// The pauses that this process has tried, by step and host. False: the host was silent.
pub(crate) type TriedPauses = tokio::sync::Mutex<HashMap<(String, String), bool>>;
