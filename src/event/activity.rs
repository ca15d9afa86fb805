//! Live progress that is shown besides the events. It is not stored, and no decision depends on it.

use std::collections::{BTreeSet, HashMap};

use refloat_base::ids::UnitKey;
use refloat_base::secret::Redacted;

/// A snapshot of the process that executes a run.
#[derive(Clone, Debug, Default)]
pub struct RunActivity {
    /// The hosts that have not answered yet.
    pub connecting: BTreeSet<String>,
    /// The hosts whose connection is lost.
    pub reconnecting: BTreeSet<String>,
    /// The last line of output of some running units.
    pub last_lines: HashMap<UnitKey, Redacted>,
    /// The last lines of their standard output and error.
    pub tails: HashMap<UnitKey, [Redacted; 2]>,
    /// The progress of some long-running units.
    pub progress: HashMap<UnitKey, Redacted>,
    /// Whether the run is being cancelled.
    pub cancelling: bool,
    /// The usual duration of earlier runs of the runbook.
    pub usual_millis: Option<u64>,
    /// The usual duration of its drills.
    pub drill_millis: Option<u64>,
}
