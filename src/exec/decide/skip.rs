//! Reasons for skipping a step, each with its code and message.

use std::collections::HashMap;
use std::sync::Arc;

use crate::operator::ExpectedAnswer;
use refloat_base::secret::{Redacted, Redactor};
use refloat_event::{RecordedQuestion, RunHeader, SkipReason, StepOutcome, StepState};
use refloat_plan::{self as plan, Plan};
use refloat_runbook::Step;

use super::memory::ResumeMemory;

/// The steps that a run leaves out whatever their `when` says, by path.
pub(crate) struct SkippedSteps(HashMap<String, SkipCause>);

impl SkippedSteps {
    /// Collects the steps before the run's `from` step, and those that `--skip` names or has skipped before.
    pub(crate) fn new(plan: &Arc<Plan>, header: &RunHeader, memory: Option<&ResumeMemory>) -> Self {
        let mut skips = HashMap::new();
        if let Some(from) = &header.from {
            let before = plan::start_at(plan, from, &header.skip).map(|start| start.left_out).unwrap_or_default();
            skips.extend(before.into_iter().map(|path| (path, SkipCause::BeforeStart(from.clone()))));
        }
        skips.extend(header.skip.iter().map(|path| (path.clone(), SkipCause::ByOperator(header.operator.clone()))));
        if let Some(ResumeMemory { state, again }) = memory {
            skips.extend(state.steps().filter_map(|step| Some((step.step.clone(), earlier_skip(step)?))));
            skips.extend(again.skip.iter().map(|path| (path.clone(), SkipCause::ByOperator(again.skipped_by.clone()))));
        }
        Self(skips)
    }

    pub(crate) fn reason(&self, step: &Step) -> Option<SkipCause> {
        self.0.get(&step.path).cloned()
    }
}

/// A `--skip` that has taken effect holds for the rest of the run. A skip in answer to a question is for that question.
fn earlier_skip(step: &StepState) -> Option<SkipCause> {
    step.openings.iter().find_map(|opening| {
        let mut answers = opening.answers.iter().filter_map(RecordedQuestion::accepted);
        match &opening.outcome {
            Some(StepOutcome::Skipped { code: SkipReason::ByOperator, reason })
                if !answers.any(|(_, text)| text == ExpectedAnswer::SKIP) =>
            {
                Some(SkipCause::AsBefore(reason.to_string()))
            }
            _ => None,
        }
    })
}

#[derive(Clone, Debug)]
pub(crate) enum SkipCause {
    WhenFalse,
    NoHosts,
    /// A part has no hosts left after its `when`.
    NoHostsForPart,
    /// All hosts of the batch have failed.
    BatchFailed,
    NoItems,
    /// No host of the step can be reached. Holds the unreachable executors.
    Unreachable(Vec<String>),
    /// The run started at this later step.
    BeforeStart(String),
    /// Holds the operator's name, and the reason if one was given.
    ByOperator(String),
    /// An operator has skipped it in an earlier process. Holds the sentence of that skip.
    AsBefore(String),
    /// The step has `undo: none`, with this `why` or an empty one.
    NoUndo(String),
    /// Holds the message of an optional confirmation in an unattended run.
    Unattended(String),
    /// The run has ended at this earlier step.
    Ended(String),
}

impl SkipCause {
    pub(crate) fn explain(&self, redactor: &Redactor) -> (SkipReason, Redacted) {
        let (code, sentence) = match self {
            Self::WhenFalse => (SkipReason::WhenFalse, "`when` is false".to_owned()),
            Self::NoHosts => (SkipReason::NoHosts, "no such hosts".to_owned()),
            Self::NoHostsForPart => (SkipReason::NoHosts, "no such hosts, or `when` is false for all".to_owned()),
            Self::BatchFailed => (SkipReason::NoHosts, "all hosts of the batch have failed".to_owned()),
            Self::NoItems => (SkipReason::NoItems, "no items".to_owned()),
            Self::Unreachable(hosts) => (SkipReason::Unreachable, format!("unreachable: {}", hosts.join(", "))),
            Self::BeforeStart(from) => (SkipReason::BeforeStart, format!("the run started at `{from}`")),
            Self::Ended(end) => (SkipReason::Ended, format!("after the end at `{end}`")),
            Self::ByOperator(who) => (SkipReason::ByOperator, format!("skipped by {who}")),
            Self::AsBefore(sentence) => (SkipReason::ByOperator, sentence.clone()),
            Self::NoUndo(why) => (
                SkipReason::NoUndo,
                if why.is_empty() { "undo: none".to_owned() } else { format!("undo: none. {why}") },
            ),
            Self::Unattended(message) => {
                (SkipReason::Unattended, format!("nobody is there to ask: {}", message.trim()))
            }
        };
        (code, redactor.redact(sentence))
    }

    pub(crate) fn outcome(&self, redactor: &Redactor) -> StepOutcome {
        let (code, reason) = self.explain(redactor);
        StepOutcome::Skipped { code, reason }
    }
}
