//! Builds the last event of a run from its journal alone: what it has skipped, and what it leaves.

use indexmap::{IndexMap, IndexSet};

use crate::operator::ExpectedAnswer;
use crate::outputs;
use refloat_base::hooks::is_hook;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::{Duty, EventKind, NoteCode, RunEnd, RunState, SkipReason, Symptom, Verdict};
use refloat_journal::{JournalError, RunLog};

/// The reason of an end after the last step.
pub(crate) fn conclusion(log: &RunLog) -> Reason {
    log.with_state(|state| {
        let is_partial = !skipped(state).is_empty() || state.open_duties().next().is_some();
        let done = match (state.early_end(), &state.header().from) {
            (Some(end), _) => format!("ended early at `{}`: {}", end.step, end_message(state).concat()),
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
pub(crate) fn joined(clauses: &[String]) -> String {
    let join = |all: String, next: String| format!("{}; {next}", all.trim_end_matches('.'));
    clauses.iter().cloned().reduce(join).unwrap_or_default()
}

/// A clause each for the skipped steps, the open duties, the hosts that a look missed, and the tolerated failures.
pub(crate) fn leftovers(state: &RunState) -> Vec<String> {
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

/// The message of the run's `end`, in one line: lists and notifications show no more.
pub(crate) fn end_message(state: &RunState) -> Vec<String> {
    let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    state.early_end().map(|end| one_line(end.message.as_str())).into_iter().collect()
}

/// Ends the closing reason of an interrupted run; see [`as_before`].
pub(crate) const SERVED: &str = "only duties were served";

/// Result of a duty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DutyResult {
    /// The duty succeeded and is closed.
    Done,
    /// The host is still unreachable. The duty stays open.
    Unreachable(String),
    /// The duty failed or was refused, and stays open.
    Stopped(Verdict, String),
}

impl DutyResult {
    pub fn words(&self) -> String {
        match self {
            Self::Done => "done".to_owned(),
            Self::Unreachable(why) => format!("still open: host unreachable: {why}"),
            Self::Stopped(verdict, why) => format!("still open: {}: {why}", verdict.words()),
        }
    }
}

/// Records that duties were closed or opened without work on a host, and closes the run as it was.
pub(crate) async fn record_duties(
    log: &RunLog,
    events: Vec<EventKind>,
    before: Option<RunEnd>,
) -> Result<(), JournalError> {
    log.record(events).await?;
    log.record(vec![EventKind::RunClosed(Box::new(end_after_duties(log, as_before(log, before, SERVED), &[])))])
        .await
        .map(|_| ())
}

/// Returns the closing event of a reopened run: its earlier end, unless its proof is in doubt. For an interrupted run, `since`
/// describes the work after the interruption.
pub(crate) fn as_before(log: &RunLog, before: Option<RunEnd>, since: &str) -> RunEnd {
    if let Some(recovery) = log.with_state(|state| state.unproved().cloned()) {
        let unasked =
            || unproved(log, None, "pending work has changed hosts, and this run's verification was not repeated");
        return recovery.doubt.unwrap_or_else(unasked);
    }
    before.unwrap_or_else(|| RunEnd {
        verdict: Verdict::Detached,
        reason: log.redactor().reason(ReasonCode::Detached, format!("the run was interrupted; since then {since}")),
        step: None,
        next: Vec::new(),
        outputs: outputs::none(log.redactor()),
    })
}

/// Updates the run's `end` after its duties. A duty that needs attention overrides the verdict.
pub(crate) fn end_after_duties(log: &RunLog, mut end: RunEnd, served: &[(Duty, DutyResult)]) -> RunEnd {
    if end.verdict.has_done_every_step() {
        end.reason = conclusion(log);
    }
    let doubt = served.iter().find_map(|(duty, served)| match served {
        DutyResult::Stopped(Verdict::NeedsAttention, why) => Some((duty, why)),
        DutyResult::Done | DutyResult::Unreachable(_) | DutyResult::Stopped(..) => None,
    });
    if let Some((duty, why)) = doubt {
        end.verdict = Verdict::NeedsAttention;
        end.step = Some(duty.step.clone());
        end.reason = log.redactor().reason(ReasonCode::OutcomeUnknown, format!("pending work {}: {why}", duty.name()));
    }
    end
}

/// The end of a run whose proof has not held since a duty.
pub(crate) fn unproved(log: &RunLog, step: Option<String>, reason: &str) -> RunEnd {
    let next = format!("check the hosts; to repeat the verification: refloat duty {}", log.run());
    RunEnd {
        verdict: Verdict::NeedsAttention,
        reason: log.redactor().reason(ReasonCode::Unproved, reason),
        step,
        next: vec![log.redactor().redact(next)],
        outputs: outputs::none(log.redactor()),
    }
}
