//! Derives from the journal which actions an idle run allows: resume, skip, mark, undo and duty. Pure.

use schemars::JsonSchema;
use serde::Serialize;

use crate::decide::changes::{changes, has_to_retry};
use crate::undo::{can_be_undone, undoable_hosts};
use refloat_event::{RunState, StepOutcome, StepStage, UnitPhase, UnitState, Verdict};
use refloat_plan::Plan;
use refloat_runbook::{Step, StepBody};

/// The actions that a run allows now, according to the journal. The state of the hosts may still prevent them.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct RunOptions {
    /// The default mode of a resume; null if there is nothing to resume.
    pub resume: Option<ResumeMode>,
    /// The failed steps that a resume can skip.
    pub skip: Vec<FailedStep>,
    /// The steps whose outcome a resume can set.
    pub unknown: Vec<UnknownStep>,
    /// Whether an undo has something to do.
    pub undo: bool,
    /// Why the changes of the run cannot be undone.
    pub no_undo: Option<String>,
    /// Whether duties are open, or the proof after them has to be repeated.
    pub duties: bool,
}

/// The mode of a resume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ResumeMode {
    /// Continues where the run stopped.
    Continue,
    /// Runs the failed steps again.
    Retry,
}

/// A step that can be skipped.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct FailedStep {
    /// The path of the step.
    pub step: String,
    /// Whether the step only reads, like a guard or a proof.
    pub guard: bool,
}

/// A step that may have run on a host.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct UnknownStep {
    pub key: String,
    /// `STEP@HOST`; the items of a loop share it.
    pub name: String,
    /// A summary of the action.
    pub summary: String,
}

impl RunOptions {
    /// Without its plan, a run has nothing to skip or undo.
    pub fn of(plan: Option<&Plan>, state: &RunState) -> Self {
        let duties = !state.was_undone() && (state.owed_duties().next().is_some() || state.unproved().is_some());
        let duties = duties || state.owed_duties().any(|duty| refloat_base::hooks::is_hook(&duty.step));
        let mut options = Self { duties, ..Self::default() };
        let unknown = unknown(state);
        let is_handed_over = state.closed().is_some_and(|(_, closed)| closed.verdict == Verdict::HandedOver);
        let has_recovered = state.recovery().is_some_and(|recovery| recovery.end.verdict.is_good());
        let is_done = (has_recovered || is_handed_over) && unknown.is_empty();
        if !is_done && !state.was_undone() && state.doubtful_undos().next().is_none() {
            // an interrupted undo must finish first
            let is_free = state.open_units().all(|unit| unit.start.unit.phase == UnitPhase::Apply);
            let failed =
                state.steps().any(|step| matches!(outcome(state, &step.step), Some(StepOutcome::Failed { .. })));
            let retries = is_free && (failed || has_to_retry(state));
            options.resume = Some(if retries { ResumeMode::Retry } else { ResumeMode::Continue });
            if let Some(plan) = plan
                && is_free
            {
                options.skip = skippable(plan, state);
            }
            options.unknown = unknown;
        }
        if let Some(plan) = plan.filter(|plan| can_be_undone(plan, state)) {
            options.add_undo(plan, state);
        }
        options
    }

    fn add_undo(&mut self, plan: &Plan, state: &RunState) {
        let hosts = undoable_hosts(plan, state);
        if !state.no_return().is_empty() {
            self.no_undo = Some("the run is past its point of no return".to_owned());
            return;
        }
        if hosts.iter().any(|host| state.has_discarded(host)) {
            self.no_undo = Some("its backups were discarded".to_owned());
            return;
        }
        self.undo = !hosts.is_empty() || state.was_undone();
    }
}

fn outcome<'a>(state: &'a RunState, step: &str) -> Option<&'a StepOutcome> {
    match &state.step(step, UnitPhase::Apply)?.stage {
        StepStage::Closed { outcome, .. } => Some(outcome),
        StepStage::Open | StepStage::Interrupted => None,
    }
}

/// Returns the innermost failed steps. Excludes gates, which must be answered, and guards that refused the run before its first
/// change, since that is their purpose.
fn skippable(plan: &Plan, state: &RunState) -> Vec<FailedStep> {
    if plan.runbook.all_steps().into_iter().any(|step| may_be_left_out(plan, state, step)) {
        return Vec::new();
    }
    let is_bad = |step: &Step| {
        outcome(state, &step.path).is_some_and(|end| !end.is_good() && !matches!(end, StepOutcome::Cancelled { .. }))
    };
    let has_changed = changes(plan, state).next().is_some();
    let can_skip = |step: &&Step| {
        let inside = step.and_inside();
        let has_gate = inside.iter().any(|inner| matches!(inner.body, StepBody::Gate(_)));
        let is_open = state.open_units().any(|unit| unit.start.unit.step == step.path);
        let is_innermost = is_bad(step) && !inside.iter().any(|inner| inner.path != step.path && is_bad(inner));
        is_innermost
            && !was_held_up(state, step)
            && !has_gate
            && !is_open
            && (has_changed || matches!(step.body, StepBody::Action(_)))
    };
    let failed = |step: &Step| FailedStep {
        step: step.path.clone(),
        guard: !step.and_inside().into_iter().any(Step::changes_hosts),
    };
    plan.runbook.all_steps().into_iter().filter(can_skip).map(failed).collect()
}

/// Whether a change was refused before it began, as by a lock. It has not failed, and a skip would end the run without it.
fn was_held_up(state: &RunState, step: &Step) -> bool {
    let last = state.step(&step.path, UnitPhase::Apply).and_then(|known| known.openings.last());
    matches!(step.body, StepBody::Action(_))
        && matches!(outcome(state, &step.path), Some(StepOutcome::Refused { .. }))
        && last.is_none_or(|opening| opening.units.is_empty())
}

/// Whether a step is a pending, conditional gate with approvers. Skipping another step could change the condition and bypass it.
fn may_be_left_out(plan: &Plan, state: &RunState, gate: &Step) -> bool {
    if !matches!(gate.body, StepBody::Gate(_)) || !gate.needs_approval() {
        return false;
    }
    let mut steps = plan.runbook.around(gate);
    steps.push(gate);
    let is_over = |step: &Step| outcome(state, &step.path).is_some_and(StepOutcome::is_good);
    let repeats = |step: &Step| step.flow.has_items() || step.flow.rolling.is_some();
    let has_condition =
        |step: &Step| step.hosts.is_some() || !step.when.is_empty() || !step.done_when.is_empty() || repeats(step);
    let is_to_come = !is_over(gate) || steps.iter().any(|step| repeats(step) && !is_over(step));
    is_to_come && steps.iter().any(|step| has_condition(step))
}

/// Returns the units whose outcome the operator must set. An interrupted run has none: a resume asks the hosts.
fn unknown(state: &RunState) -> Vec<UnknownStep> {
    let has_asked = state.closed().is_some_and(|(_, closed)| closed.verdict == Verdict::NeedsAttention);
    let is_open = |unit: &&UnitState| {
        let of = &unit.start.unit;
        let is_last = state.last_attempt(of).is_some_and(|last| last.start.key == unit.start.key);
        has_asked && of.phase == UnitPhase::Apply && unit.is_unresolved() && is_last && !state.is_undone(of)
    };
    let named = |unit: &UnitState| UnknownStep {
        key: unit.start.key.to_string(),
        name: unit.start.unit.name(),
        summary: unit.start.summary.to_string(),
    };
    state.units().filter(is_open).map(named).collect()
}
