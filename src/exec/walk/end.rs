//! Ends a run early, at an `end` step. The later steps are recorded as skipped, so their outputs are null.
//!
//! A [`WalkPosition`] knows the `end` that cuts it off. `always` steps, duties and hooks get a place of their own, and so does a used
//! runbook, which passes only a hand-over on to its caller.

use std::sync::{Arc, OnceLock};

use indexmap::IndexSet;

use super::conclusion::joined;
use crate::run::Run;
use crate::steps::controller::merged_notes;
use refloat_action::{ControllerOutcome, RunEnding};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::{NoteCode, RunEnd, RunState, StepOpening, Verdict};
use refloat_plan::HostValues;
use refloat_runbook::{Step, StepBody};

use super::conclusion::leftovers;
use super::halt::{Halt, RunStop, StopKind};
use super::place::WalkPosition;

/// The path of the `end` step that the walk has reached, and how it ends.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReachedEnd(Arc<OnceLock<(String, RunEnding)>>);

impl ReachedEnd {
    /// The path of the step, once it is reached.
    pub(crate) fn step(&self) -> Option<&str> {
        self.0.get().map(|(step, _)| step.as_str())
    }

    pub(crate) fn is_reached(&self) -> bool {
        self.0.get().is_some()
    }

    pub(crate) fn is_hand_over(&self) -> bool {
        self.0.get().is_some_and(|(_, ending)| *ending == RunEnding::HandedOver)
    }

    pub(crate) fn reach(&self, step: &str, ending: RunEnding) {
        self.0.get_or_init(|| (step.to_owned(), ending));
    }

    /// Takes over the end of a used runbook, if that is a hand-over.
    pub(crate) fn inherit(&self, inner: &Self) {
        if let Some(step) = inner.step()
            && inner.is_hand_over()
        {
            self.reach(step, RunEnding::HandedOver);
        }
    }

    /// Restores an end from an earlier process.
    pub(crate) fn replay(&self, step: &Step, opening: &StepOpening) {
        let has_ended = opening.outcome == Some(refloat_event::StepOutcome::Ok);
        if let Some(ending) = step.ending()
            && has_ended
        {
            self.reach(&step.path, ending);
        }
    }
}

impl Run {
    /// Runs an `end` step. `said` has its message for each host on which its `when` holds.
    pub(crate) async fn end_early(
        &self,
        at: &WalkPosition,
        step: &Step,
        ending: RunEnding,
        said: &[(Option<&str>, ControllerOutcome)],
    ) -> Result<(), Halt> {
        let all = step.hosts.iter().flat_map(|hosts| at.scope.subjects(hosts).unwrap_or_default());
        let others: Vec<String> = all.filter(|host| !said.iter().any(|(on, _)| *on == Some(host))).collect();
        let hosts = said.iter().filter_map(|(host, _)| *host).collect::<Vec<_>>().join(", ");
        // `validate` refuses this where it knows that there are several hosts
        if ending == RunEnding::Done && others.iter().any(|host| at.includes(host)) {
            let why = format!("`end` as `done` holds only for {hosts}, and not for {}", others.join(", "));
            return Err(RunStop::new(StopKind::Refused, ReasonCode::GuardFailed, why).into());
        }
        let notes: Vec<String> = merged_notes(said).into_iter().map(|(text, _)| text).collect();
        let text = match notes.as_slice() {
            [] if others.is_empty() => ending.words().to_owned(),
            [] => format!("{hosts}: {}", ending.words()),
            [one] if !others.is_empty() => format!("{hosts}: {one}"),
            several => several.join("\n"),
        };
        let note = NoteCode::Ended { handed_over: ending == RunEnding::HandedOver };
        self.record([note.in_step(Some(&step.path), self.redactor().redact(text))]).await?;
        at.end.reach(&step.path, ending);
        Ok(())
    }

    /// Adds the message of a hand-over to a stop that keeps the run from ending as one.
    pub(super) fn with_hand_over(&self, at: &WalkPosition, mut stop: RunStop) -> RunStop {
        if let Some(step) = at.end.step()
            && at.end.is_hand_over()
        {
            let said = self.log.with_state(message).concat();
            stop.reason.text = format!("{}; the run was to be handed over at `{step}`: {said}", stop.reason.text);
        }
        stop
    }

    /// Builds the closing event of a hand-over. `failed` are the failures that the run went on after.
    pub(super) async fn handed_over(&self, at: &WalkPosition, failed: &[(String, RunStop)]) -> RunEnd {
        let failed: IndexSet<&str> = failed.iter().map(|(path, _)| path.as_str()).collect();
        let failed = (!failed.is_empty()).then(|| format!("failed: {}", Vec::from_iter(failed).join(", ")));
        let rest = [Vec::from_iter(failed), self.log.with_state(leftovers)].concat();
        let words = [self.log.with_state(message), rest.clone()].concat();
        let brief = [vec![self.brief_of_end(at).unwrap_or_else(|| ReasonCode::HandedOver.words())], rest].concat();
        let undo = format!("to undo the changes: refloat undo {}", self.log.run());
        let undo = self.undoer().would_work(at).await.then(|| self.redactor().redact(undo));
        RunEnd {
            verdict: Verdict::HandedOver,
            reason: Reason::new(ReasonCode::HandedOver, joined(&words)).briefly(joined(&brief)).redact(self.redactor()),
            step: at.end.step().map(str::to_owned),
            next: undo.into_iter().collect(),
            ..self.done(at)
        }
    }

    /// The message of the run's `end` without the values of hosts, in one line.
    fn brief_of_end(&self, at: &WalkPosition) -> Option<String> {
        let path = at.end.step()?;
        let step = self.plan.runbook.all_steps().into_iter().find(|step| step.path == path)?;
        let StepBody::Controller(action) = &step.body else { return None };
        let scope = at.scope.around(path);
        let hosts = step.hosts.as_ref().and_then(|hosts| scope.resolve(hosts).ok()).unwrap_or_default();
        let view = HostValues::new(&scope, hosts.first().map(String::as_str), None);
        let mut brief = None;
        action.texts(&mut |message| brief = scope.plan().brief(message, &view));
        Some(brief?.split_whitespace().collect::<Vec<_>>().join(" "))
    }
}

/// The message of the run's `end`, in one line: lists and notifications show no more.
pub(super) fn message(state: &RunState) -> Vec<String> {
    let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    state.early_end().map(|end| one_line(end.message.as_str())).into_iter().collect()
}
