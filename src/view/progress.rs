//! A snapshot of a run's progress.

use schemars::JsonSchema;
use serde::Serialize;

use super::mark::StatusMark;

/// The progress of a run. Groups do not count as steps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RunProgress {
    /// The number of the current step, from 1; 0 before the first one.
    pub step: usize,
    /// The number of steps.
    pub steps: usize,
    /// The stage of the current step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    /// Milliseconds since the run started or was resumed.
    pub millis: u64,
    /// The usual duration of earlier runs.
    pub usual_millis: Option<u64>,
    /// The usual duration of drills.
    pub drill_millis: Option<u64>,
    /// Whether the run is being cancelled.
    pub cancelling: bool,
    /// The hosts by their connection, until all have answered.
    pub connections: Vec<HostGroup>,
    /// The titles of the stages or steps that are done, in order.
    pub done: Vec<String>,
    /// The steps that are running.
    pub running: Vec<RunningStep>,
    /// The stage or step that follows.
    pub next: Option<String>,
}

impl RunProgress {
    /// The run's stage, or else the number of its step.
    pub fn place(&self) -> String {
        match (&self.stage, self.step) {
            (Some(stage), _) => stage.clone(),
            (None, 0) => "Starting".to_owned(),
            (None, step) => format!("Step {step} of {}", self.steps),
        }
    }
}

/// A step that is running.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RunningStep {
    /// Its path.
    pub step: String,
    /// Its title.
    pub title: String,
    /// `running`, `waiting`, `checking` or `undoing`.
    pub state: &'static str,
    /// Milliseconds since it started.
    pub millis: u64,
    /// Its hosts grouped by state, problems first.
    pub hosts: Vec<HostGroup>,
}

/// Hosts that are in the same state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HostGroup {
    /// The state, such as `running` or `failed`.
    pub state: String,
    /// The status of that state.
    pub mark: StatusMark,
    /// Their names.
    pub hosts: Vec<String>,
    /// A line for each host that has one: its last output, or why it failed.
    pub lines: Vec<HostLine>,
}

/// A line about one host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HostLine {
    /// The host.
    pub host: String,
    /// The line.
    pub line: String,
}
