//! What a live display shows besides the events. None of it is stored, and no decision depends on it.

use std::collections::{BTreeSet, HashMap};

use crate::base::ids::UnitKey;
use crate::base::secret::Redacted;

/// What the process of a run knows at this moment.
#[derive(Clone, Debug, Default)]
pub struct Activity {
    /// The hosts that have not answered yet.
    pub connecting: BTreeSet<String>,
    /// The hosts whose connection is lost.
    pub reconnecting: BTreeSet<String>,
    /// The last line of output of some running units.
    pub last_lines: HashMap<UnitKey, Redacted>,
    /// The last lines of their standard output and error.
    pub tails: HashMap<UnitKey, [Redacted; 2]>,
    /// How far the long work of some running units is.
    pub progress: HashMap<UnitKey, Redacted>,
    /// Whether the run is being cancelled.
    pub cancelling: bool,
    /// How long earlier runs of the runbook took, in milliseconds.
    pub usual_millis: Option<u64>,
    /// How long its drills took, in milliseconds.
    pub drill_millis: Option<u64>,
}
