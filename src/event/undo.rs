//! Queries on which units were undone and which changes remain.

use super::outcome::Outcome;
use super::run::RunTakeover;
use super::state::RunState;
use super::step::UnitState;
use super::unit::{Unit, UnitPhase};
use refloat_base::ids::UnitKey;

impl UnitState {
    /// Whether this unit of an undo takes back the work of a pass. An undo is opened with its item as its pass. That of a host
    /// with a turn in each batch has the pass of one turn before the item, and takes back only that.
    pub fn undoes_pass(&self, pass: &[u32]) -> bool {
        let own = &self.pass[..self.pass.len().saturating_sub(self.start.unit.item.iter().len())];
        own.is_empty() || own == pass
    }
}

impl RunState {
    /// Whether a unit is undone: its undo began after it, and all entries ended well.
    pub fn is_undone(&self, unit: &Unit) -> bool {
        let Some(undo) = self.undos(unit).last() else { return false };
        let ended = undo.end.as_ref().is_some_and(|end| end.outcome.is_good());
        // an undo can have several entries: it has ended when its step was closed
        let openings = self.step(&unit.step, UnitPhase::Undo).into_iter().flat_map(|step| step.openings_in(&undo.pass));
        let mut open = openings.filter(|opening| opening.outcome.is_none());
        unit.phase == UnitPhase::Apply
            && ended
            && !open.any(|opening| opening.hosts.iter().any(|host| host == unit.host()))
    }

    /// Whether its undo has begun and did not come to its end.
    pub fn is_half_undone(&self, unit: &Unit) -> bool {
        !self.is_undone(unit) && self.undos(unit).next().is_some()
    }

    /// The undo units whose last attempt ended `unknown`.
    pub fn doubtful_undos(&self) -> impl Iterator<Item = &UnitState> {
        self.units().filter(|unit| {
            let of = &unit.start.unit;
            let unknown = unit.end.as_ref().is_some_and(|end| matches!(end.outcome, Outcome::Unknown { .. }));
            let last = self.last_attempt(&Unit { attempt: 1, ..of.clone() });
            of.phase == UnitPhase::Undo && unknown && last.is_some_and(|last| last.start.key == unit.start.key)
        })
    }

    /// The units whose undo has begun, each as its first attempt.
    pub fn undone_units(&self) -> impl Iterator<Item = &Unit> {
        self.undos.keys()
    }

    /// The undo units of a unit that started after it.
    fn undos(&self, unit: &Unit) -> impl Iterator<Item = &UnitState> {
        let undos = self.undos.get(&unit.done());
        let place = undos.and_then(|_| self.units.get_index_of(&unit.key()));
        let after = undos.into_iter().flatten().copied().filter(move |&undo| place.is_some_and(|place| undo > place));
        let pass = place.and_then(|place| self.units.get_index(place)).map_or(&[][..], |(_, unit)| &unit.pass);
        after.filter_map(|undo| Some(self.units.get_index(undo)?.1)).filter(move |undo| undo.undoes_pass(pass))
    }

    /// The last unit of the undo of a unit.
    pub fn last_undo(&self, unit: &Unit) -> Option<UnitKey> {
        self.undos(unit).last().map(|undo| undo.start.key)
    }

    /// Whether a unit in its last attempt ended well, and began after all of these.
    pub fn is_done_since(&self, first: &Unit, before: &[UnitKey]) -> bool {
        let Some(unit) = self.last_attempt(first) else { return false };
        let place = self.units.get_index_of(&unit.start.key);
        unit.end.as_ref().is_some_and(|end| end.outcome.is_good())
            && before.iter().all(|key| self.units.get_index_of(key) < place)
    }

    /// Whether a person has had the run undone, all of it or a part, and nothing of it was begun anew since.
    pub fn was_undone(&self) -> bool {
        self.undone
    }

    /// Whether the last process wanted to undo the run, and has undone nothing: the run stands as it ended before.
    pub fn undo_was_refused(&self) -> bool {
        !self.undone && self.sessions.last().is_some_and(|(_, resumed)| resumed.verb == RunTakeover::UNDO)
    }

    /// The units that changed a host and were not undone, in order. Only the last attempt counts, and no hook does.
    pub fn standing(&self) -> impl Iterator<Item = &UnitState> {
        let again = |unit: &Unit| self.units.contains_key(&Unit { attempt: unit.attempt + 1, ..unit.clone() }.key());
        self.units().filter(move |unit| {
            let of = &unit.start.unit;
            let changed = unit.end.as_ref().is_some_and(|end| end.outcome == Outcome::Changed);
            of.phase == UnitPhase::Apply && changed && !unit.is_of_hook() && !again(of) && !self.is_undone(of)
        })
    }
}
