//! Payloads of the events that open, resume and close a run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::blob::BlobRef;
use refloat_base::digest::Digest;
use refloat_base::exit::Exit;
use refloat_base::health::DiagnosedState;
use refloat_base::ids::RunId;
use refloat_base::reason::Reason;
use refloat_base::secret::{Redacted, RedactedJson};

/// The header of a run, fixed when it begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunHeader {
    pub run: RunId,
    pub runbook: String,
    /// Its title, rendered.
    pub title: Redacted,
    /// `read-only`, `reversible` or `destructive`.
    pub risk: String,
    /// The digest of the plan, which `plan` prints and `--confirm` takes.
    pub plan: Digest,
    /// The stored plan, on which a resume works. Filled in by the journal.
    pub stored: BlobRef,
    /// The planned steps in order, so that reports can name those that never started.
    pub outline: Vec<PlannedStep>,
    pub operator: String,
    /// Their user IDs, as the kernel has them; none of these can approve a gate of the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uids: Vec<u32>,
    /// The host name of the controller.
    pub controller: String,
    pub mode: RunMode,
    pub version: String,
    /// [`WORDING`](super::WORDING) of that version; earlier ones had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wording: Option<u32>,
    /// The value of `--reason`.
    pub reason: Option<Redacted>,
    /// The files that it was planned from; runs of drills have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<RunOrigin>,
    /// The git commit of those files, for a run on real hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<Commit>,
    /// The project's folder, in which commands on the controller run. Without it they run in `/`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<Redacted>,
    /// The step at which it began, when that is not the first: `--from`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The steps that it leaves out: `--skip`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skip: Vec<String>,
    /// The steps whose obstacles do not refuse it: `--overrule`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrule: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub drill: bool,
    /// The number of other people who must approve it, by the settings of the server that started it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvers: Option<u32>,
    /// The findings of the runbook's survey before this check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<DiagnosedState<Redacted>>,
    /// The named locks of a run on real hosts, if it has any. Earlier versions did not record them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locks: Option<HeldLocks>,
}

impl RunHeader {
    pub fn planned(&self, step: &str) -> Option<&PlannedStep> {
        self.outline.iter().find(|planned| planned.step == step)
    }

    /// The stage of the procedure that a step belongs to.
    pub fn stage_of(&self, step: &str) -> Option<&str> {
        Some(self.planned(step)?.stage.as_ref()?.as_str())
    }

    pub fn has_stages(&self) -> bool {
        self.outline.iter().any(|planned| planned.stage.is_some())
    }
}

/// The named locks of a run. Runs that share one on the same inventory work on the same service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldLocks {
    /// The name of the inventory: two of them may use the same names for locks and hosts.
    pub inventory: Redacted,
    pub names: Vec<Redacted>,
}

impl HeldLocks {
    pub fn overlaps(&self, other: &Self) -> bool {
        self.inventory == other.inventory && self.names.iter().any(|name| other.names.contains(name))
    }
}

/// The files that a run was planned from, as whole paths on the controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunOrigin {
    pub runbook: Redacted,
    pub inventory: Vec<Redacted>,
    /// The folders whose `group_vars` and `host_vars` it has read. They depend on the working folder.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vars: Vec<Redacted>,
    /// The given params, as `name=value`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub params: Vec<Redacted>,
    /// Those of them that only repeat their default.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub defaults: Vec<Redacted>,
    /// The selector of `--limit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
}

/// The git commit that was checked out when a run began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commit {
    pub id: String,
    pub branch: Option<Redacted>,
    /// The files of the run that differ from it, or are not in it.
    pub changed: Vec<Redacted>,
}

impl Commit {
    /// `ID on main`, followed by the files with uncommitted changes.
    pub fn words(&self) -> String {
        let branch = self.branch.as_ref().map(|branch| format!(" on {branch}")).unwrap_or_default();
        let changed: Vec<&str> = self.changed.iter().map(Redacted::as_str).collect();
        let changed = if changed.is_empty() {
            String::new()
        } else {
            format!(", with uncommitted changes in {}", changed.join(", "))
        };
        format!("{}{branch}{changed}", self.id)
    }
}

/// One step of the plan, for the outline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedStep {
    /// The step's path.
    pub step: String,
    pub title: Redacted,
    /// Its action; `steps` and `use` hold other steps.
    pub action: String,
    /// The hosts it is about, as far as they are known before the run; empty when they are picked later.
    pub hosts: Vec<String>,
    /// The stage of the procedure that it belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<Redacted>,
}

/// A process that took the run over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunTakeover {
    pub operator: String,
    /// Their user IDs, as the kernel has them; none of these can approve a gate of the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uids: Vec<u32>,
    pub controller: String,
    pub version: String,
    /// `resume`, `undo`, `duty` or `note`.
    pub verb: String,
    /// `--retry-failed`: hosts that left a step take part again when it is opened.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retry_failed: bool,
    /// The label of the server's job that it works for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<String>,
    /// The value of `--reason`.
    pub reason: Option<Redacted>,
}

impl RunTakeover {
    /// The verb of a process that continues the run.
    pub const RESUME: &str = "resume";
    /// The verb of a process that undoes the run.
    pub const UNDO: &str = "undo";
    /// The verb of a process that finishes or closes duties.
    pub const DUTY: &str = "duty";
}

/// The end of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunEnd {
    /// The verdict, which decides the exit code.
    pub verdict: Verdict,
    #[serde(flatten)]
    pub reason: Reason,
    /// The step at which it ended, when it did not end well.
    pub step: Option<String>,
    /// Suggested next commands or actions.
    pub next: Vec<Redacted>,
    pub outputs: RedactedJson,
}

impl RunEnd {
    /// The output that says how to keep the lost hosts away.
    pub const KEEP_AWAY: &str = "keep_away";
}

/// Run or dry run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RunMode {
    /// Changes hosts.
    Run,
    /// Reads only; a run of this mode is never granted a permit.
    Check,
}

impl RunMode {
    pub fn word(self) -> &'static str {
        match self {
            Self::Run => "run",
            Self::Check => "check",
        }
    }
}

/// The result of a run, in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// Every step is done.
    Recovered,
    /// `check`: a run could start now.
    Ready,
    /// `check`: it could not.
    NotReady,
    /// A step failed after the first change.
    Failed,
    /// A guard, a gate or a lock refused the run before the first change.
    Refused,
    /// An outcome is unknown, a point of no return is passed, or an undo failed.
    NeedsAttention,
    /// Something could not be reached before the first change.
    Unreachable,
    /// This process left; the run goes on or can be resumed.
    Detached,
    /// A person ended it, nothing is left running or unknown.
    Cancelled,
    /// Refloat itself failed.
    Bug,
    /// An `end` step has handed the work over to a person.
    HandedOver,
    /// Every step is done, and the symptom is still there, or not seen to be gone.
    SymptomRemains,
}

impl Verdict {
    /// Whether duties count after this end. A run that ended before its first change owes nothing.
    pub fn may_owe(self) -> bool {
        !matches!(self, Self::Refused | Self::Unreachable)
    }

    /// The exit code that goes with it.
    pub fn exit(self) -> Exit {
        match self {
            Self::Recovered | Self::Ready => Exit::Ok,
            Self::NotReady | Self::Failed => Exit::Failed,
            Self::Refused => Exit::Refused,
            Self::NeedsAttention => Exit::Attention,
            Self::Unreachable => Exit::Unreachable,
            Self::Detached => Exit::Detached,
            Self::Cancelled => Exit::Cancelled,
            Self::Bug => Exit::Bug,
            Self::HandedOver => Exit::HandedOver,
            Self::SymptomRemains => Exit::SymptomRemains,
        }
    }

    /// Whether the walk has come to an end of its runbook, so that there is nothing to resume.
    pub fn is_final(self) -> bool {
        self.is_good() || self == Self::HandedOver
    }

    /// Whether a run has done every step, so that it leaves no host half changed.
    pub fn has_done_every_step(self) -> bool {
        matches!(self, Self::Recovered | Self::SymptomRemains)
    }

    /// Whether everything is as it should be.
    pub fn is_good(self) -> bool {
        self.exit() == Exit::Ok
    }

    pub fn words(self) -> &'static str {
        match self {
            Self::Recovered => "recovered",
            Self::Ready => "ready",
            Self::NotReady => "not ready",
            Self::Failed => "failed",
            Self::Refused => "refused",
            Self::NeedsAttention => "needs attention",
            Self::Unreachable => "unreachable",
            Self::Detached => "detached",
            Self::Cancelled => "cancelled",
            Self::Bug => "a bug in refloat",
            Self::HandedOver => "handed over",
            Self::SymptomRemains => super::SYMPTOM_REMAINS,
        }
    }

    /// Whether units without an outcome may be left behind.
    pub fn leaves_units_open(self) -> bool {
        matches!(self, Self::NeedsAttention | Self::Detached | Self::Bug)
    }
}
