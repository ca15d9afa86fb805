//! Classifies routine events, and folds steps into their stage, and those of a part into its `use` step.

use refloat_base::hooks::is_pause;
use refloat_event::{EventKind, GuardVerdict, NoteCode, Outcome, RunState, SkipReason, StepOutcome, UnitPhase};

/// The level of detail while a run executes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verbosity {
    /// As `Steps`, for a run that a diagnosis has offered and will follow. What those two say is left out.
    Sitting,
    /// Routine events fold into their step, and on a live display into their stage.
    Steps,
    /// Every event.
    Events,
}

/// Whether an event says only that the run goes as written.
pub(super) fn is_routine(kind: &EventKind) -> bool {
    match kind {
        EventKind::HostReached { .. }
        | EventKind::StepOpened { .. }
        | EventKind::UnitsStarted { .. }
        | EventKind::CursorTaken { .. }
        | EventKind::LogNoted { .. }
        | EventKind::TargetPicked { .. }
        // the end of the run says it, or its question
        | EventKind::Noted { note: Some(NoteCode::Lingers { .. } | NoteCode::Untested { .. }), .. } => true,
        EventKind::DutyOpened { step, .. } | EventKind::DutyClosed { step, done: true, .. } if is_pause(step) => true,
        EventKind::Noted { note: Some(NoteCode::Shown(shown)), .. } => shown.diff,
        EventKind::UnitOutput { omitted, .. } => *omitted == 0,
        EventKind::UnitEnded { outcome, .. } => outcome.is_good(),
        EventKind::GuardJudged { verdict, .. } => *verdict == GuardVerdict::Holds,
        EventKind::LogMatched { no_return, .. } => !no_return,
        EventKind::StepClosed { outcome: StepOutcome::Skipped { code, .. }, .. } => {
            matches!(code, SkipReason::WhenFalse | SkipReason::NoHosts | SkipReason::NoItems | SkipReason::Ended)
        }
        EventKind::StepClosed { outcome, .. } => outcome.is_good(),
        EventKind::RunOpened(_)
        | EventKind::RunResumed(_)
        | EventKind::HostUnreachable { .. }
        | EventKind::UnitMarked { .. }
        | EventKind::UnitForeseen { .. }
        | EventKind::Asked { .. }
        | EventKind::Answered { .. }
        | EventKind::ApprovalAsked { .. }
        | EventKind::Voted(_)
        | EventKind::NoReturn { .. }
        | EventKind::Noted { .. }
        | EventKind::HostLeft { .. }
        | EventKind::DutyOpened { .. }
        | EventKind::DutyClosed { .. }
        | EventKind::RunClosed(_) => false,
    }
}

/// Whether an event is the progress of a `wait` step.
pub(super) fn is_waiting(kind: &EventKind, state: &RunState) -> bool {
    let EventKind::Noted { step: Some(step), by: None, note: Some(NoteCode::Plain), .. } = kind else { return false };
    state.header().planned(step).is_some_and(|step| step.action == "wait")
}

/// Whether an event is a failed attempt of a step that retries. The note of the retry, or the end of the step, has the reason.
pub(super) fn is_attempt(kind: &EventKind, state: &RunState) -> bool {
    let EventKind::UnitEnded { key, outcome: Outcome::Failed { .. }, .. } = kind else { return false };
    let step = state.unit(key).and_then(|unit| state.step(&unit.start.unit.step, unit.start.unit.phase));
    step.is_some_and(|step| step.retries)
}

/// The stage under which a step is shown. An undo has none.
pub(super) fn stage<'a>(step: &str, phase: UnitPhase, state: &'a RunState) -> Option<&'a str> {
    if phase == UnitPhase::Apply { state.header().stage_of(step) } else { None }
}

/// Whether an event of a step in a stage is for the report only: the end of its step says the same, or it is the engine's
/// own counting.
pub(super) fn is_inner(kind: &EventKind, state: &RunState) -> bool {
    let step = match kind {
        EventKind::GuardJudged { step, .. }
        | EventKind::StepClosed { step, outcome: StepOutcome::Skipped { code: SkipReason::Unreachable, .. }, .. }
        | EventKind::Noted { step: Some(step), note: Some(NoteCode::RoundEnded { .. }), .. } => step,
        // the summary follows
        EventKind::RunClosed(closed) => return closed.verdict.is_good() && state.header().has_stages(),
        _ => return false,
    };
    state.header().stage_of(step).is_some()
}

/// The step under which this one is shown: the outermost open `use` around it, or else itself. An undo is never folded.
pub(super) fn shown_as<'a>(step: &'a str, phase: UnitPhase, state: &RunState) -> &'a str {
    let uses = |path: &&str| state.step(path, phase).is_some_and(|step| step.action == "use" && step.stage.is_open());
    let mut around = step.match_indices('/').map(|(end, _)| &step[..end]);
    if phase == UnitPhase::Apply { around.find(uses).unwrap_or(step) } else { step }
}
