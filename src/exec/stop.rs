//! The reasons for which a run stops.

use indexmap::IndexSet;

use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::words::clip;
use refloat_event::{StepOutcome, Verdict};
use refloat_journal::JournalError;
use refloat_runbook::{OnFailure, Step, StepBody};
use refloat_view::host_list;

/// Why a step ended the run.
#[derive(Clone, Debug)]
pub(crate) struct RunStop {
    pub(crate) kind: StopKind,
    pub(crate) reason: Box<Reason<String>>,
    /// Suggested commands or manual steps.
    pub(crate) next: Vec<String>,
    /// The lines of `next` that explain a refused undo.
    pub(crate) not_undone: Option<std::ops::Range<usize>>,
    /// The failed hosts; empty if the failure is not specific to a host.
    pub(crate) hosts: Vec<String>,
    /// The exit codes of the failed commands.
    pub(crate) exits: Vec<Option<i32>>,
    /// The attempts used when an earlier process saw the failure; 0 for a new failure.
    pub(crate) tried: u32,
    /// Whether the run has changed nothing, and begins again from new readings.
    pub(crate) starts_over: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopKind {
    /// A guard or a gate refused.
    Refused,
    /// refloat will not go on, though no step has failed: a host is locked or lacks something, or the evidence is old. So
    /// `on_failure` and `tolerate` do not apply.
    Unready,
    Failed,
    /// A wait saw no progress. That is no evidence of a failure, so nothing is undone, retried or tolerated.
    Stalled,
    Unreachable,
    /// The outcome is unknown.
    Unknown,
    Cancelled,
    /// A step in a parallel branch failed. Their group ends with that failure, never with this kind.
    Sibling,
}

/// A stop, or a journal error, which ends all work.
#[derive(Debug)]
pub(crate) enum Halt {
    Stop(RunStop),
    Journal(JournalError),
}

/// The path of the step that halted, and the reason.
pub(crate) type HaltedStep = (String, Halt);

impl From<JournalError> for Halt {
    fn from(error: JournalError) -> Self {
        Self::Journal(error)
    }
}

impl RunStop {
    pub(crate) fn new(kind: StopKind, code: ReasonCode, text: impl Into<String>) -> Self {
        Self::of(kind, Reason::new(code, text))
    }

    pub(crate) fn cancelled(text: impl Into<String>) -> Self {
        Self::new(StopKind::Cancelled, ReasonCode::Cancelled, text)
    }

    pub(crate) fn bad_expression(text: impl Into<String>) -> Self {
        Self::new(StopKind::Failed, ReasonCode::BadExpression, text)
    }

    pub(crate) fn of(kind: StopKind, reason: Reason<String>) -> Self {
        Self {
            kind,
            reason: Box::new(reason),
            next: Vec::new(),
            not_undone: None,
            hosts: Vec::new(),
            exits: Vec::new(),
            tried: 0,
            starts_over: false,
        }
    }

    /// Replaces the message and keeps the cause.
    pub(crate) fn saying(mut self, text: String) -> Self {
        self.reason.text = text;
        self
    }

    pub(crate) fn next(mut self, next: impl Into<String>) -> Self {
        self.next.push(next.into());
        self
    }

    /// Adds failed hosts.
    pub(crate) fn on(mut self, hosts: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.hosts.extend(hosts.into_iter().map(Into::into));
        self
    }

    /// Builds the final stop of a run that continued after failures. It uses the first failure, and names all failed steps.
    pub(crate) fn after_all(mut failed: Vec<(String, Self)>) -> Option<(String, Self)> {
        // a step may have failed for several items
        let paths: IndexSet<String> = failed.iter().map(|(path, _)| path.clone()).collect();
        let (path, stop) = (!failed.is_empty()).then(|| failed.swap_remove(0))?;
        let what = match paths.len() {
            1 => "one failed".to_owned(),
            n => format!("{n} failed ({}), the first", paths.into_iter().collect::<Vec<_>>().join(", ")),
        };
        let reason = format!("every step was tried, and {what}: {}", stop.reason);
        Some((path, stop.saying(reason)))
    }

    /// The verdict of the run.
    ///
    /// | kind | nothing changed yet | something changed | past a point of no return |
    /// |---|---|---|---|
    /// | refused | refused | failed | needs attention |
    /// | failed, stalled | refused | failed | needs attention |
    /// | unreachable | unreachable | failed | needs attention |
    /// | unknown | needs attention | needs attention | needs attention |
    /// | cancelled | cancelled | cancelled | needs attention |
    pub(crate) fn verdict(&self, changed: bool, no_return: bool) -> Verdict {
        match (self.kind, changed, no_return) {
            (StopKind::Unknown, ..) | (_, _, true) => Verdict::NeedsAttention,
            (StopKind::Cancelled | StopKind::Sibling, ..) => Verdict::Cancelled,
            (StopKind::Refused | StopKind::Unready | StopKind::Failed | StopKind::Stalled, false, _) => {
                Verdict::Refused
            }
            (StopKind::Unreachable, false, _) => Verdict::Unreachable,
            (
                StopKind::Refused | StopKind::Unready | StopKind::Failed | StopKind::Stalled | StopKind::Unreachable,
                true,
                _,
            ) => Verdict::Failed,
        }
    }

    /// The reason for the end of a run. Its brief names the hosts, as its sentence does.
    pub(crate) fn closing_reason(&self) -> Reason<String> {
        let hosts: IndexSet<&String> = self.hosts.iter().collect();
        let reason = (*self.reason).clone();
        if hosts.is_empty() {
            return reason;
        }
        reason.briefly(format!("{} (on {})", clip(&self.reason.brief()), host_list(hosts, 60)))
    }

    pub(crate) fn outcome(&self, redactor: &refloat_base::secret::Redactor) -> StepOutcome {
        let reason = self.reason.redact(redactor);
        match self.kind {
            StopKind::Refused | StopKind::Unready => StepOutcome::Refused { reason },
            StopKind::Failed | StopKind::Stalled | StopKind::Unreachable => StepOutcome::Failed { reason },
            StopKind::Unknown => StepOutcome::Unknown { reason },
            StopKind::Cancelled | StopKind::Sibling => StepOutcome::Cancelled { reason: reason.text },
        }
    }
}

impl From<RunStop> for Halt {
    fn from(stop: RunStop) -> Self {
        Self::Stop(stop)
    }
}

/// Merges a stop into `stops`, keeping the most severe kind.
pub(crate) fn add(stops: &mut Option<RunStop>, stop: RunStop) {
    *stops = Some(match stops.take() {
        None => stop,
        Some(first) => worse(first, stop),
    });
}

/// Merges two stops, keeping the more severe kind and both messages.
pub(crate) fn worse(a: RunStop, b: RunStop) -> RunStop {
    let rank = |stop: &RunStop| match stop.kind {
        StopKind::Unknown => 5,
        StopKind::Stalled => 4,
        StopKind::Failed => 3,
        StopKind::Unreachable => 2,
        StopKind::Refused | StopKind::Unready => 1,
        StopKind::Cancelled | StopKind::Sibling => 0,
    };
    let (mut first, second) = if rank(&a) >= rank(&b) { (a, b) } else { (b, a) };
    first.reason.text = format!("{}; {}", first.reason, second.reason);
    first.next.extend(second.next);
    first.hosts.extend(second.hosts);
    first.exits.extend(second.exits);
    first
}

/// Returns the `on_failure` of a step, or else of the runbook that it uses.
pub(crate) fn on_failure(step: &Step) -> Option<OnFailure> {
    let of_part = || match &step.body {
        StepBody::Use(uses) => uses.book.as_ref().map(|book| book.on_failure),
        _ => None,
    };
    step.on_failure.as_ref().map(|on_failure| on_failure.value).or_else(of_part)
}

/// A journal error that ended the run.
#[derive(Debug, thiserror::Error)]
#[error("{error}")]
pub struct JournalBreakdown {
    #[source]
    pub error: JournalError,
    /// Whether a host may have been changed before the error.
    pub changed: bool,
}

pub(crate) fn how_to_skip(run: &str, steps: &[&str]) -> String {
    format!("to go on without it: refloat resume {run} --skip {}", steps.join(" --skip "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_of_verdicts() {
        use StopKind::{Cancelled, Failed, Refused, Unknown, Unreachable};
        let rows = [
            (Refused, [Verdict::Refused, Verdict::Failed]),
            (Failed, [Verdict::Refused, Verdict::Failed]),
            (Unreachable, [Verdict::Unreachable, Verdict::Failed]),
            (Unknown, [Verdict::NeedsAttention, Verdict::NeedsAttention]),
            (Cancelled, [Verdict::Cancelled, Verdict::Cancelled]),
        ];
        for (kind, [before, after]) in rows {
            let stop = RunStop::of(kind, Reason::default());
            assert_eq!(stop.verdict(false, false), before, "{kind:?} before");
            assert_eq!(stop.verdict(true, false), after, "{kind:?} after");
            assert_eq!(stop.verdict(true, true), Verdict::NeedsAttention, "{kind:?} past no return");
        }
    }
}
