//! Checks a request to resume a run against the state of that run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::memory::ResumeOptions;
use crate::position::is_within;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::secret::Redactor;
use refloat_controller as controller;
use refloat_event::{EventKind, Outcome, RunState, UnitEnd, UnitPhase, UnitState};
use refloat_plan::Plan;

use super::error::EngineError;
use super::resumable::ResumableRun;

/// The outcome that a user found for an unknown unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MarkedOutcome {
    /// The step took effect.
    Ok,
    /// The step had no effect, and none of its processes still runs.
    Failed,
}

impl MarkedOutcome {
    /// The spelling for `--mark`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Failed => "failed",
        }
    }
}

/// The operator's options for a resume.
pub struct ResumeRequest<'a> {
    pub retry_failed: bool,
    /// The paths of steps to skip.
    pub skip: &'a [String],
    /// Outcomes for unknown units, by name or key.
    pub marks: &'a [(String, MarkedOutcome)],
    pub reason: Option<&'a str>,
    /// The run to take over hosts from.
    pub takeover: Option<RunId>,
}

/// A request that fits the state of its run.
pub struct Resumption<'a> {
    pub(super) request: ResumeRequest<'a>,
    pub(super) options: ResumeOptions,
    pub(super) marks: Vec<EventKind>,
}

impl<'a> Resumption<'a> {
    pub fn new(request: ResumeRequest<'a>, state: &RunState, found: ResumableRun) -> Result<Self, EngineError> {
        let unfinished = || state.units().filter(|unit| unit.end.is_none());
        let name = |unit: &UnitState| format!("{} on {}", unit.start.unit.step, unit.start.unit.host());
        if request.retry_failed || !request.skip.is_empty() {
            let run = state.header().run.clone();
            if let Some(undo) = unfinished().find(|unit| unit.start.unit.phase == UnitPhase::Undo) {
                return Err(EngineError::UndoInterrupted { run, unit: name(undo) });
            }
            if let Some(undo) = state.doubtful_undos().next() {
                return Err(EngineError::UndoUnknown { run, unit: name(undo) });
            }
        }
        for step in request.skip {
            if let Some(open) = unfinished().find(|unit| is_within(&unit.start.unit.step, step)) {
                let unit = &open.start.unit;
                return Err(EngineError::SkipsUnknown { step: unit.step.clone(), host: unit.host().to_owned() });
            }
        }
        let why = request.reason.map_or_else(String::new, |reason| format!(": {reason}"));
        let options = ResumeOptions {
            retry_failed: request.retry_failed,
            is_undo_outlived: was_undone_for_doubt(state),
            skip: request.skip.iter().cloned().collect(),
            skipped_by: format!("{}{why}", controller::operator()),
            changed: found.changed,
        };
        let marks = request.marks.iter().map(|(name, mark)| marked(state, name, *mark)).collect::<Result<_, _>>()?;
        Ok(Self { request, options, marks })
    }

    /// Refuses to skip a step that the plan lacks, or one that needs approvers.
    pub fn check_skips(&self, plan: &Plan, run: &RunId) -> Result<(), EngineError> {
        let steps = plan.runbook.all_steps();
        let skip = self.request.skip;
        let run = run.clone();
        if let Some(step) = skip.iter().find(|path| !steps.iter().any(|step| step.path == **path)) {
            return Err(EngineError::NoStep { run, step: step.clone() });
        }
        match steps.iter().find(|step| skip.contains(&step.path) && step.needs_approval()) {
            Some(gate) => Err(EngineError::SkipsApproval { run, step: gate.path.clone() }),
            None => Ok(()),
        }
    }
}

/// Whether the last failure of a run was an unknown outcome, and an undo has followed it that is not in doubt itself.
fn was_undone_for_doubt(state: &RunState) -> bool {
    let units: Vec<&UnitState> = state.units().collect();
    let is_undo = |unit: &UnitState| unit.start.unit.phase == UnitPhase::Undo;
    let is_marked_ok = |end: &UnitEnd| end.marked_by.is_some() && end.outcome.is_good();
    let has_failed = |unit: &UnitState| {
        unit.may_have_had_an_effect()
            && unit.end.as_ref().is_some_and(|end| !end.outcome.is_good() || is_marked_ok(end))
    };
    let Some(last) = units.iter().rposition(|unit| !is_undo(unit) && has_failed(unit)) else { return false };
    (units[last].is_unresolved() || units[last].end.as_ref().is_some_and(is_marked_ok))
        && units[last..].iter().any(|unit| is_undo(unit))
        && !units.iter().any(|unit| is_undo(unit) && unit.end.is_none())
        && state.doubtful_undos().next().is_none()
}

/// The event that sets the outcome of an unknown unit.
fn marked(state: &RunState, name: &str, mark: MarkedOutcome) -> Result<EventKind, EngineError> {
    let unknown = || state.units().filter(|unit| unit.is_unresolved());
    let mut keys = unknown().filter(|unit| has_name(unit, name)).map(|unit| unit.start.key);
    let key = match (keys.next(), keys.next()) {
        (Some(key), None) => key,
        (Some(one), Some(other)) => return Err(EngineError::AmbiguousMark { name: name.to_owned(), one, other }),
        (None, _) => {
            let unknown = unknown().map(|unit| unit.start.unit.name()).collect();
            return Err(EngineError::NoUnknownStep { name: name.to_owned(), unknown });
        }
    };
    let by = controller::operator();
    let outcome = match mark {
        MarkedOutcome::Ok => Outcome::Changed,
        MarkedOutcome::Failed => Outcome::Failed {
            reason: Redactor::default().reason(ReasonCode::MarkedFailed, format!("{by} marked it as failed")),
        },
    };
    Ok(EventKind::UnitMarked { key, outcome, by })
}

fn has_name(unit: &UnitState, name: &str) -> bool {
    let key = unit.start.key.to_string();
    unit.start.unit.name() == name || (name.len() >= 4 && key.starts_with(name))
}
