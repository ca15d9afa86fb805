//! Looks up the next attempt of a unit in the journal of this run.

use crate::decide::attempt::{Attempt, Decision, Turn, decide};
use crate::position::{RedoWork, WalkPosition};
use crate::stop::{Halt, RunStop};
use refloat_action::RerunEffect;
use refloat_action::fleet::Placement;
use refloat_event::Unit;
use refloat_runbook::Step;

use super::Units;

impl Units<'_> {
    pub(crate) fn decide_on(&self, at: &WalkPosition, first: &Unit, effect: RerunEffect) -> Decision {
        let turn = Turn { first, effect, pass: &at.pass, batches: &at.batches, redo: &at.redo };
        self.log.with_state(|state| decide(state, self.memory, &turn))
    }

    /// Returns the unfinished attempt of a repeatable unit, or else its next attempt.
    pub(crate) fn next_attempt(&self, at: &WalkPosition, step: &Step, placement: &Placement) -> Attempt {
        let first = at.unit(self.log.run(), step, placement);
        let attempt = match self.decide_on(at, &first, RerunEffect::Reads) {
            Decision::Start(attempt)
            | Decision::AskHost(attempt)
            | Decision::Failed(attempt)
            | Decision::Doubt(attempt) => attempt,
            Decision::Done { .. } => first.attempt,
        };
        Attempt { placement: placement.clone(), unit: Unit { attempt, ..first } }
    }

    /// Returns the units that a retry repeats: those that failed in an earlier process, or ended well while their step failed.
    pub(crate) fn units_to_retry(&self, at: &WalkPosition, step: &Step, stop: &RunStop) -> Result<RedoWork, Halt> {
        let mut again = RedoWork::clone(&at.redo);
        for placement in at.placements(step, &stop.hosts)? {
            let first = at.unit(self.log.run(), step, &placement);
            let last =
                self.log.with_state(|state| state.last_attempt(&first).map_or(0, |unit| unit.start.unit.attempt));
            again.units.insert(first, last);
        }
        let known = self.memory.and_then(|memory| memory.state.step(&step.path, at.phase));
        again.failed.extend(known.into_iter().flat_map(|known| known.units.iter().copied()));
        Ok(again)
    }
}
