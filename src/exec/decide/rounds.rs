//! The rounds of a `repeat` that the journal has.

use std::collections::HashMap;

use refloat_event::{NoteCode, RoundEnd, RunState, UnitPhase};
use refloat_plan::CurrentItems;
use refloat_runbook::Step;

/// The ends of a step's rounds so far, by host (`""`: no host).
#[derive(Debug, Default)]
pub(crate) struct RoundEnds(HashMap<String, Vec<RoundEnd>>);

impl RoundEnds {
    /// Reads the rounds of a step in one loop pass from the journal.
    pub(crate) fn of(state: &RunState, step: &Step, pass: &[u32]) -> Self {
        let mut rounds = Self::default();
        let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| known.openings_in(pass));
        for (note, _) in openings.flat_map(|opening| &opening.notes) {
            if let NoteCode::RoundEnded { index, hosts } = note {
                for (host, end) in hosts {
                    rounds.add(*index, host, *end);
                }
            }
        }
        rounds
    }

    /// Adds the end of a round. A round that ends twice was restarted, so later rounds are dropped.
    fn add(&mut self, index: u32, host: &str, end: RoundEnd) {
        let ends = self.0.entry(host.to_owned()).or_default();
        ends.resize(index as usize, RoundEnd::Again);
        ends.push(end);
    }

    pub(crate) fn end(&self, index: u32, host: &str) -> Option<RoundEnd> {
        self.0.get(host)?.get(index as usize).copied()
    }

    /// Returns the rounds that the step has reached on these hosts.
    pub(crate) fn reached(&self, step: &Step, hosts: &[String]) -> Vec<CurrentItems> {
        let next = |round: &CurrentItems| {
            let again = round.of.keys().filter(|host| self.end(round.index, host) == Some(RoundEnd::Again));
            Some(round.next_round(again.cloned())).filter(|next| !next.of.is_empty())
        };
        std::iter::successors(Some(CurrentItems::first_round(step, hosts)), next).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_that_ends_anew_drops_the_later_ones() {
        let mut rounds = RoundEnds::default();
        for (index, end) in [(0, RoundEnd::Again), (1, RoundEnd::Spent), (0, RoundEnd::Done)] {
            rounds.add(index, "a", end);
        }
        assert_eq!([rounds.end(0, "a"), rounds.end(1, "a"), rounds.end(0, "b")], [Some(RoundEnd::Done), None, None]);
    }
}
