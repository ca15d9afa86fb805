//! Words the end of a run that has finished: what it has skipped, what it leaves, and whether its symptom is gone.

use indexmap::{IndexMap, IndexSet};

use super::place::WalkPosition;
use crate::operator::ExpectedAnswer;
use crate::run::Run;
use refloat_base::hooks::is_hook;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::{Duty, NoteCode, RunEnd, RunState, SkipReason, Symptom, Verdict};
use refloat_journal::RunLog;

impl Run {
    /// Gives a run that has done every step its own verdict if its symptom is not seen to be gone.
    pub(super) async fn with_remaining_symptom(&self, at: &WalkPosition, closed: RunEnd) -> RunEnd {
        let Some(left) = self.log.with_state(|state| state.lingering().cloned()) else { return closed };
        let run = self.log.run();
        let mut next = vec![format!("to ask again: refloat resume {run}")];
        if self.undoer().would_work(at).await {
            next.push(format!("to undo the changes: refloat undo {run}"));
        }
        if left.symptom == Symptom::Present {
            next.push(format!(
                "if it takes longer to go, or outlasts a good run: add `clears_within: 5m` or `clears_within: never` to `{}`",
                left.step
            ));
        }
        let next = next.into_iter().map(|line| self.redactor().redact(line)).collect();
        RunEnd { verdict: Verdict::SymptomRemains, step: Some(left.step), next, ..closed }
    }
}

/// The reason of an end after the last step.
pub(crate) fn conclusion(log: &RunLog) -> Reason {
    log.with_state(|state| {
        let is_partial = !skipped(state).is_empty() || state.open_duties().next().is_some();
        let done = match (state.early_end(), &state.header().from) {
            (Some(end), _) => format!("ended early at `{}`: {}", end.step, super::end::message(state).concat()),
            _ if is_partial => "every other step is done".to_owned(),
            (_, Some(from)) => format!("every step from `{from}` on is done"),
            (_, None) => "every step is done".to_owned(),
        };
        let symptom = state.lingering().map(|left| left.text.to_string());
        let text = joined(&[vec![done], Vec::from_iter(symptom), leftovers(state)].concat());
        match state.lingering() {
            Some(left) if left.symptom == Symptom::Present => {
                Reason::new(ReasonCode::SymptomRemains, text).about(&left.step)
            }
            Some(left) => Reason::new(ReasonCode::SymptomUnknown, text).about(&left.step),
            None => Reason::new(ReasonCode::Done, text),
        }
    })
    .redact(log.redactor())
}

/// Joins clauses. An author's sentence loses its full stop if another clause follows.
pub(super) fn joined(clauses: &[String]) -> String {
    let join = |all: String, next: String| format!("{}; {next}", all.trim_end_matches('.'));
    clauses.iter().cloned().reduce(join).unwrap_or_default()
}

/// A clause each for the skipped steps, the open duties, the hosts that a look missed, and the tolerated failures.
pub(super) fn leftovers(state: &RunState) -> Vec<String> {
    let open = |of_hook| state.open_duties().filter(move |duty| is_hook(&duty.step) == of_hook).map(Duty::name);
    let left: IndexSet<String> = state.left().iter().map(|left| left.host.clone()).collect();
    let lists = [
        ("to be done when the host is back".to_owned(), open(false).collect()),
        ("not lifted yet".to_owned(), open(true).collect()),
        ("not looked at, since unreachable".to_owned(), unseen(state)),
        ("failed, as tolerated, and left behind".to_owned(), left),
    ];
    let all = skipped(state).into_iter().chain(lists).filter(|(_, which)| !which.is_empty());
    all.map(|(what, which)| format!("{what}: {}", Vec::from_iter(which).join(", "))).collect()
}

/// The hosts that a look has left out.
fn unseen(state: &RunState) -> IndexSet<String> {
    let openings = state.steps().filter(|step| step.action == "look").flat_map(|step| &step.openings);
    let notes = openings.flat_map(|opening| &opening.notes);
    notes
        .filter_map(|(note, _)| if let NoteCode::HostSkipped { host, .. } = note { Some(host.clone()) } else { None })
        .collect()
}

/// The steps that people have skipped, by the words for who did. A `manual` counts also if it was done for other items.
fn skipped(state: &RunState) -> IndexMap<String, IndexSet<String>> {
    let mut all: IndexMap<String, IndexSet<String>> = IndexMap::new();
    for step in state.steps() {
        if let Some((SkipReason::ByOperator, reason)) = step.stage.skipped() {
            all.entry(reason.to_string()).or_default().insert(step.step.clone());
        }
        let openings = if step.action == "manual" { &step.openings[..] } else { &[] };
        let answers = openings.iter().flat_map(|opening| &opening.answers);
        for (by, _) in answers.filter_map(|asked| asked.accepted()).filter(|(_, text)| *text == ExpectedAnswer::SKIP) {
            all.entry(format!("skipped by {by}")).or_default().insert(step.step.clone());
        }
    }
    all
}
