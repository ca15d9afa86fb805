//! The end of a run: its duration, its cause, and the wording of its verdict.

use std::time::Duration;

use refloat_base::secret::Redacted;

use super::dry_run::Symptom;
use super::outcome::StepOutcome;
use super::run::{RunMode, Verdict};
use super::state::RunState;
use super::step::UnitState;
use super::unit::UnitPhase;

/// The words for an end after which the symptom is still there.
pub const SYMPTOM_REMAINS: &str = "symptom remains";

/// The words for an end after which the symptom got no answer.
pub const SYMPTOM_UNKNOWN: &str = "symptom unknown";

/// An `end` step that has ended the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlyEnd {
    pub step: String,
    pub handed_over: bool,
    pub message: Redacted,
}

/// A symptom that is present or unknown after the last step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LingeringSymptom {
    pub step: String,
    pub symptom: Symptom,
    /// A sentence that names it.
    pub text: Redacted,
}

impl RunState {
    /// From its start to its end, without duties that were finished later. None if it has not ended.
    pub fn duration(&self) -> Option<Duration> {
        self.closed().map(|(at, _)| self.ended.unwrap_or(at).since(self.opened))
    }

    /// The words for its end. A good end is a recovery only if there was something to recover from, and that is gone.
    pub fn end_words(&self, verdict: Verdict) -> &'static str {
        match (verdict, self.lingering().map(|left| left.symptom)) {
            (Verdict::SymptomRemains, Some(Symptom::Unknown)) => SYMPTOM_UNKNOWN,
            // earlier versions had no verdict for these two
            (Verdict::Recovered, Some(Symptom::Present)) => SYMPTOM_REMAINS,
            (Verdict::Recovered, Some(Symptom::Unknown)) => "done",
            (Verdict::Recovered, _) => self.good_words(),
            (Verdict::Cancelled, _) if self.was_undone() => "undone",
            (other, _) => other.words(),
        }
    }

    /// Whether it has changed a host, and its runbook is for an outage or is destructive.
    pub fn has_repaired(&self) -> bool {
        self.good_words() == Verdict::Recovered.words()
    }

    /// Whether it is a run that has found its symptom. Before a change, each `symptom` step that was asked must have held.
    pub fn had_symptom(&self) -> bool {
        let openings = self.steps().filter(|step| step.action == "symptom").flat_map(|step| &step.openings);
        let outcomes: Vec<&StepOutcome> = openings.filter_map(|opening| opening.outcome.as_ref()).collect();
        let has_stopped =
            |outcome: &StepOutcome| matches!(outcome, StepOutcome::Refused { .. } | StepOutcome::Failed { .. });
        self.header().mode == RunMode::Run
            && outcomes.contains(&&StepOutcome::Ok)
            && (!outcomes.into_iter().any(has_stopped) || self.units().any(UnitState::is_change))
    }

    fn good_words(&self) -> &'static str {
        let header = self.header();
        let applied = |unit: &&UnitState| unit.start.unit.phase == UnitPhase::Apply;
        good_end(
            header.risk == "destructive" || header.outline.iter().any(|step| step.action == "symptom"),
            header.risk != "read-only" && self.units().any(|unit| applied(&unit)),
            self.units().filter(applied).any(UnitState::is_change),
        )
    }

    pub fn early_end(&self) -> Option<&EarlyEnd> {
        self.early_end.as_ref()
    }

    pub fn lingering(&self) -> Option<&LingeringSymptom> {
        self.lingering.as_ref()
    }

    /// Keeps an `end` that ends the whole run. In a used runbook, `done` ends only that runbook.
    pub(super) fn note_early_end(&mut self, step: Option<&str>, handed_over: bool, message: &Redacted) {
        let Some(step) = step else { return };
        let mut around = step.match_indices('/').filter_map(|(end, _)| self.step(&step[..end], UnitPhase::Apply));
        if handed_over || !around.any(|outer| outer.action == "use") {
            self.early_end = Some(EarlyEnd { step: step.to_owned(), handed_over, message: message.clone() });
        }
    }
}

/// The words for a good end: of a runbook that `recovers`, that `acts`, and of a run that `changed` something.
fn good_end(recovers: bool, acts: bool, changed: bool) -> &'static str {
    match (recovers, acts, changed) {
        (true, _, true) => Verdict::Recovered.words(),
        (_, true, false) => "nothing to do",
        (false, _, true) | (_, false, false) => "done",
    }
}

#[cfg(test)]
mod tests {
    use super::good_end;

    #[test]
    fn the_table_of_good_ends() {
        for (recovers, acts, changed, wanted) in [
            (true, true, true, "recovered"),
            (true, true, false, "nothing to do"),
            (true, false, false, "done"),
            (false, true, true, "done"),
            (false, true, false, "nothing to do"),
            (false, false, false, "done"),
        ] {
            assert_eq!(good_end(recovers, acts, changed), wanted, "{recovers} {acts} {changed}");
        }
    }
}
