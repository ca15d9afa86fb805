//! Knows how old each reading is. A reading ages in *gaps*: while the run is interrupted, or waits for a person.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use refloat_base::sync::Mutex;
use refloat_event::RunState;
use refloat_journal::RunLog;
use refloat_plan::RunScope;
use refloat_runbook::{Gate, GateInput, Step};

/// The length of an interruption, which no clock is trusted to measure.
pub(crate) const INTERRUPTED: Duration = Duration::MAX;

/// The time from which a task is a gap, and a backup with a fixed name is worth a question.
pub(crate) const LONG: Duration = Duration::from_mins(1);

/// The reason for which a run waits for a person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WaitReason {
    /// A confirmation, a choice or an approval. Any wait for it is a gap.
    Decision,
    /// Work by hand, a secret to type, or a prompt. Only a long wait is a gap.
    Task,
}

impl WaitReason {
    pub(crate) fn at(gate: &Gate, step: &Step) -> Self {
        if step.sensitive || matches!(gate.wants, GateInput::Deed) { Self::Task } else { Self::Decision }
    }
}

/// Repeated readings by the path of their step, each in a scope of its own.
pub(crate) type Readings = HashMap<String, RunScope>;

#[derive(Debug)]
struct Gap {
    lasted: Duration,
    /// The number of units that the run had started before.
    units: usize,
}

/// The gaps of this process, and what was seen between them. Steps go by their paths, and times by the number of earlier gaps.
#[derive(Debug, Default)]
pub(crate) struct WaitGaps(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    gaps: Vec<Gap>,
    /// When each step has run.
    ran: HashMap<String, usize>,
    /// When each step was last judged again.
    rechecked: HashMap<String, usize>,
    /// The repeated readings since the last gap, each in a scope of its own.
    readings: Readings,
    /// The gate before which each guard was judged last.
    judged_before: HashMap<String, String>,
    /// Why a repeated reading has first failed, by step and host.
    failures: HashMap<(String, String), String>,
    /// The findings that a person has accepted, or that are older than the question which made the gap.
    settled: HashSet<String>,
}

impl WaitGaps {
    /// Notes that the run was interrupted in this state.
    pub(crate) fn resumed(&self, state: &RunState) {
        self.add(INTERRUPTED, state);
    }

    /// Notes that the run has waited for a person since `began`.
    pub(crate) fn waited(&self, awaited: WaitReason, began: Instant, log: &RunLog) {
        let lasted = began.elapsed().max(Duration::from_nanos(1));
        if awaited == WaitReason::Decision || lasted >= LONG {
            log.with_state(|state| self.add(lasted, state));
        }
    }

    /// Notes that the run has made a backup again. That ages the guards, but no other backup and no inspection.
    pub(crate) fn saved(&self) {
        self.push(Gap { lasted: Duration::from_nanos(1), units: 0 });
    }

    fn add(&self, lasted: Duration, state: &RunState) {
        self.push(Gap { lasted, units: state.units().count() });
    }

    fn push(&self, gap: Gap) {
        let mut known = self.0.lock();
        known.gaps.push(gap);
        known.readings.clear();
    }

    /// The number of gaps so far.
    pub(crate) fn count(&self) -> usize {
        self.0.lock().gaps.len()
    }

    /// Notes that a step runs now.
    pub(crate) fn runs(&self, step: &str) {
        let mut known = self.0.lock();
        let now = known.gaps.len();
        known.ran.insert(step.to_owned(), now);
        known.rechecked.remove(step);
        known.judged_before.remove(step);
    }

    /// Notes that a step was judged again, after so many gaps.
    pub(crate) fn rechecked(&self, step: &str, gaps: usize) {
        self.0.lock().rechecked.insert(step.to_owned(), gaps);
    }

    /// The time that has passed in gaps since `source` ran, as far as `step` was not judged again since.
    pub(crate) fn age(&self, source: &str, step: &str) -> Duration {
        let known = self.0.lock();
        let since = known.ran.get(source).max(known.rechecked.get(step)).copied().unwrap_or_default();
        total(&known.gaps[since..])
    }

    /// The time that has passed in gaps since the unit with this index was started.
    pub(crate) fn age_of_unit(&self, index: usize) -> Duration {
        total(self.0.lock().gaps.iter().filter(|gap| gap.units > index))
    }

    pub(crate) fn readings(&self) -> Readings {
        self.0.lock().readings.iter().map(|(step, scope)| (step.clone(), scope.same())).collect()
    }

    pub(crate) fn keep_reading(&self, step: &str, scope: RunScope) {
        self.0.lock().readings.insert(step.to_owned(), scope);
    }

    /// The words of a failure may have a time or a count. The first ones stay, or no answer would settle its question.
    pub(crate) fn first_failure(&self, step: &str, host: &str, why: String) -> String {
        self.0.lock().failures.entry((step.to_owned(), host.to_owned())).or_insert(why).clone()
    }

    pub(crate) fn forget_readings(&self) {
        self.0.lock().readings.clear();
    }

    pub(crate) fn judged_before(&self, step: &str) -> Option<String> {
        self.0.lock().judged_before.get(step).cloned()
    }

    pub(crate) fn judge_before(&self, step: &str, gate: &str) {
        self.0.lock().judged_before.insert(step.to_owned(), gate.to_owned());
    }

    pub(crate) fn is_settled(&self, finding: &str) -> bool {
        self.0.lock().settled.contains(finding)
    }

    pub(crate) fn settle(&self, findings: impl IntoIterator<Item = String>) {
        self.0.lock().settled.extend(findings);
    }
}

fn total<'a>(gaps: impl IntoIterator<Item = &'a Gap>) -> Duration {
    gaps.into_iter().fold(Duration::ZERO, |sum, gap| sum.saturating_add(gap.lasted))
}
