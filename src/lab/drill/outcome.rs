//! The result of a drill: the document of `--output json`, and the source of its entry in the history.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use super::dry_run::DryRun;
use refloat_base::reason::ReasonCode;
use refloat_event::{Event, EventKind, RunState, StepStage, UnitPhase};

/// The result of a drill, also of one that stopped early.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DrillOutcome {
    pub drill: String,
    /// Its variant; `main` for the drill itself.
    pub variant: String,
    pub runbook: String,
    /// The lab's kit.
    pub kit: String,
    /// The number of hosts in the lab.
    pub hosts: usize,
    /// For a reused lab: its known state, one fact per line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reused: Option<Vec<String>>,
    /// Whether everything was as expected.
    pub as_expected: bool,
    /// One sentence for each unmet expectation.
    pub unmet: Vec<String>,
    /// Whether it was cancelled.
    pub interrupted: bool,
    /// Whether the run and all steps of `verify` succeeded.
    pub recovered: bool,
    /// The duration of the run in seconds; null if there was none.
    pub recovery_seconds: Option<f64>,
    /// The run in the journal.
    pub run: Option<String>,
    /// The verdict of the run.
    pub verdict: Option<String>,
    /// Its reason.
    pub reason: Option<String>,
    /// The code of that reason.
    pub code: Option<ReasonCode>,
    /// The dry run before the faults, if there are any and the run is expected to succeed.
    pub whole: Option<DryRun>,
    /// The dry run in the outage.
    pub broken: Option<DryRun>,
    /// The duration of each phase, in seconds.
    pub phases: Vec<(String, f64)>,
    /// The duration and outcome of each step of the run.
    pub steps: Vec<StepTime>,
    /// The findings of the steps of `setup`, by step.
    pub before: BTreeMap<String, Vec<serde_json::Value>>,
    /// The findings of the steps of `verify`, by step.
    pub after: BTreeMap<String, Vec<serde_json::Value>>,
    /// The texts of the `note` steps of `setup` and `verify`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The run's outputs.
    pub outputs: serde_json::Value,
    /// The events of the run.
    pub events: Vec<Event>,
}

/// A step of the run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StepTime {
    /// Its path.
    pub step: String,
    /// `apply` or `undo`.
    pub phase: UnitPhase,
    pub outcome: String,
    /// Its duration in seconds.
    pub seconds: f64,
}

impl DrillOutcome {
    /// The result before the drill starts.
    pub fn new(drill: &super::Drill, case: &super::DrillCase) -> Self {
        Self {
            drill: drill.name.value.clone(),
            variant: case.name.value.clone(),
            runbook: drill.runbook.value.clone(),
            kit: case.kit.clone(),
            hosts: case.lab.as_ref().map_or(0, |lab| lab.hosts.len()),
            ..Self::default()
        }
    }
}

/// The duration of the steps of a run.
pub(super) fn step_times(state: &RunState) -> Vec<StepTime> {
    let time = |step: &refloat_event::StepState| match &step.stage {
        StepStage::Closed { outcome, at } => Some(StepTime {
            step: step.step.clone(),
            phase: step.phase,
            outcome: outcome.name().to_owned(),
            seconds: at.since(step.opened).as_secs_f64(),
        }),
        StepStage::Open | StepStage::Interrupted => None,
    };
    state.steps().filter_map(time).collect()
}

/// The texts of the `note` steps at the top of a run.
pub(super) fn notes(events: &[Event], state: &RunState) -> Vec<String> {
    let outline = &state.header().outline;
    let is_note =
        |step: &str| !step.contains('/') && outline.iter().any(|line| line.step == step && line.action == "note");
    let text = |event: &Event| match &event.kind {
        EventKind::Noted { step: Some(step), text, .. } if is_note(step) => Some(text.as_str().to_owned()),
        _ => None,
    };
    events.iter().filter_map(text).collect()
}

/// The findings of steps: the outputs of their units in start order, and the findings of their guards.
pub(super) fn findings(events: &[Event]) -> BTreeMap<String, Vec<serde_json::Value>> {
    let mut found: BTreeMap<String, Vec<serde_json::Value>> = BTreeMap::new();
    let mut units = IndexMap::new();
    for event in events {
        match &event.kind {
            EventKind::UnitsStarted { units: started } => {
                units.extend(started.iter().map(|start| (start.key, (&start.unit, None))));
            }
            EventKind::UnitEnded { key, outputs, .. } => {
                if let Some((_, seen)) = units.get_mut(key) {
                    *seen = Some(outputs.as_value());
                }
            }
            EventKind::GuardJudged { step, guard, host, verdict, seen, .. } => {
                let seen = serde_json::json!({
                    "host": host, "guard": guard.as_str(), "verdict": verdict, "seen": seen.as_str(),
                });
                found.entry(step.clone()).or_default().push(seen);
            }
            _ => {}
        }
    }
    for (unit, outputs) in units.into_values() {
        let seen = serde_json::json!({ "host": unit.about, "outputs": outputs });
        found.entry(unit.step.clone()).or_default().push(seen);
    }
    found
}
