//! A queued job: its work, state and result.

use indexmap::IndexMap;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::ids::RunId;
use refloat_base::reason::{ReasonCode, stored_code};
use refloat_exec::MarkedOutcome;

/// The work of a job. Runbooks and inventories have the names that the server gives them. It holds no secret.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum JobWork {
    /// Checks runbooks in one go, so that one cause makes one notification.
    Check { runbooks: Vec<String>, inventory: String, params: IndexMap<String, String> },
    /// Checks runbooks to diagnose current problems. `cause` names the alerts, or the run that has ended.
    Diagnose { runbooks: Vec<String>, inventory: String, cause: Option<String> },
    /// Runs the drill of a runbook.
    Drill { runbook: String },
    /// Runs a runbook, unless its plan now has another digest than `plan`.
    Run { runbook: String, inventory: String, params: IndexMap<String, String>, plan: String, reason: Option<String> },
    /// Continues a run.
    Resume {
        runbook: String,
        run: String,
        retry_failed: bool,
        /// The steps that it skips.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        skip: Vec<String>,
        /// The outcomes that it sets, by the keys of unknown steps.
        #[serde(default, skip_serializing_if = "IndexMap::is_empty")]
        marks: IndexMap<String, MarkedOutcome>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
    },
    /// Undoes a run after a confirmation.
    Undo { runbook: String, run: String, reason: Option<String> },
    /// Carries out duties of a run, or only closes them.
    Duty { runbook: String, run: String, inventory: String, duties: Vec<String>, close: bool, reason: Option<String> },
}

impl JobWork {
    pub(super) fn lane(&self) -> Lane {
        match self {
            Self::Check { .. } => Lane::Checks,
            Self::Diagnose { .. } => Lane::Diagnoses,
            Self::Drill { .. } => Lane::Drills,
            Self::Run { .. } | Self::Resume { .. } | Self::Undo { .. } | Self::Duty { .. } => Lane::Runs,
        }
    }

    pub fn runbooks(&self) -> &[String] {
        match self {
            Self::Check { runbooks, .. } | Self::Diagnose { runbooks, .. } => runbooks,
            Self::Drill { runbook }
            | Self::Run { runbook, .. }
            | Self::Resume { runbook, .. }
            | Self::Undo { runbook, .. }
            | Self::Duty { runbook, .. } => std::slice::from_ref(runbook),
        }
    }

    /// The run that it works on, unless it starts its own.
    pub fn continues(&self) -> Option<&str> {
        match self {
            Self::Resume { run, .. } | Self::Undo { run, .. } | Self::Duty { run, .. } => Some(run),
            _ => None,
        }
    }

    /// Whether it works on a run, and so may change real hosts.
    pub fn changes_hosts(&self) -> bool {
        self.lane() == Lane::Runs
    }

    /// Whether its result is not that of its run: a duty may stay open after a recovery.
    pub(super) fn has_own_result(&self) -> bool {
        matches!(self, Self::Undo { .. } | Self::Duty { .. })
    }
}

/// A check, drill or run that a server has accepted.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Job {
    pub id: String,
    pub work: JobWork,
    /// The user or schedule that requested it.
    pub by: String,
    #[schemars(with = "String")]
    pub queued: Timestamp,
    pub state: JobState,
    /// The IDs of its runs. That of a run is here as soon as the journal has it.
    pub runs: Vec<String>,
    /// The exit code of its command, once it has ended.
    pub exit: Option<u8>,
    /// Why it could not start, or ended without a run that says so.
    pub error: Option<String>,
    /// The code of that error.
    #[serde(default, deserialize_with = "stored_code")]
    #[schemars(with = "Option<ReasonCode>")]
    pub code: Option<ReasonCode>,
}

impl Job {
    pub(super) fn new(work: JobWork, by: &str) -> Self {
        let id = RunId::generate().to_string();
        let by = by.to_owned();
        Self {
            id,
            work,
            by,
            queued: now(),
            state: JobState::Queued,
            runs: Vec::new(),
            exit: None,
            error: None,
            code: None,
        }
    }

    /// The reason given to the job's checks and resumed sessions, by which it finds them in the journal.
    pub(super) fn label(&self) -> String {
        format!("job {}", self.id)
    }
}

/// The state of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum JobState {
    Queued,
    Running,
    Ended,
}

/// A job waits only for others of its lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    Runs,
    Checks,
    Drills,
    /// They wait for no routine check.
    Diagnoses,
}

impl Lane {
    pub const ALL: [Self; 4] = [Self::Runs, Self::Checks, Self::Drills, Self::Diagnoses];

    pub fn word(self) -> &'static str {
        match self {
            Self::Runs => "runs",
            Self::Checks => "checks",
            Self::Drills => "drills",
            Self::Diagnoses => "diagnoses",
        }
    }
}

pub(crate) fn now() -> Timestamp {
    SystemClock::default().now().into()
}
