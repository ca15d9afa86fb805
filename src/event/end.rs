//! The duration of a run, and the wording of its verdict.

use std::time::Duration;

use super::run::Verdict;
use super::state::RunState;
use super::step::UnitState;
use super::unit::Phase;

impl RunState {
    /// From its start to its end, without duties that were finished later. None if it has not ended.
    pub fn duration(&self) -> Option<Duration> {
        self.closed().map(|(at, _)| self.ended.unwrap_or(at).since(self.opened))
    }

    /// The words for its end. A good end is a recovery only if there was something to recover from.
    pub fn end_words(&self, verdict: Verdict) -> &'static str {
        let header = self.header();
        let applied = |unit: &&UnitState| unit.start.unit.phase == Phase::Apply;
        match verdict {
            Verdict::Recovered => good_end(
                header.risk == "destructive" || header.outline.iter().any(|step| step.action == "symptom"),
                header.risk != "read-only" && self.units().any(|unit| applied(&unit)),
                self.units().filter(applied).any(UnitState::is_change),
            ),
            Verdict::Cancelled if self.was_undone() => "undone",
            other => other.words(),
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
