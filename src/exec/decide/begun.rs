//! Finds the work that an earlier process has begun. A resume finishes it, whatever `when` and `done_when` say now: half of a
//! group can make either of them look as if nothing were left to do.

use crate::position::{WalkPosition, is_in_always, is_within};
use refloat_base::hooks::is_hook;
use refloat_event::{Outcome, RunState, Unit, UnitPhase};
use refloat_runbook::Step;

use super::memory::ResumeMemory;
use super::reentry::{Work, work_in};

/// The units without an outcome in a step and its members, in one pass of the loops around it.
pub(crate) fn open_units<'a>(state: &'a RunState, path: &'a str, pass: &'a [u32]) -> impl Iterator<Item = &'a Unit> {
    let is_here = move |unit: &&Unit| {
        let openings = state.step(&unit.step, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
        let mut here = openings.filter(|opening| opening.pass.starts_with(pass) || pass.starts_with(&opening.pass));
        is_within(&unit.step, path) && here.any(|opening| opening.units.contains(&unit.key()))
    };
    state.open_units().map(|unit| &unit.start.unit).filter(is_here)
}

/// Whether an undo has taken back all that this work has changed.
fn is_undone<'a>(state: &RunState, work: impl Iterator<Item = &'a Work<'a>>) -> bool {
    let (undone, others): (Vec<_>, Vec<_>) =
        work.map(|(_, unit)| *unit).partition(|unit| state.is_undone(&unit.start.unit));
    !undone.is_empty() && !others.iter().any(|unit| unit.may_have_had_an_effect())
}

impl ResumeMemory {
    /// The hosts for which the steps of a group or `use` were opened, if an earlier process has left it half done.
    pub(crate) fn half_done(&self, at: &WalkPosition, group: &Step) -> Option<Vec<String>> {
        let is_over = || self.is_finished(at, group) && !self.has_host_to_catch_up(at, group);
        if !goes_on_from_journal(at, group) || group.members().is_empty() || is_over() {
            return None;
        }
        let state = &self.state;
        let openings = |step: &Step| {
            let all = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
            all.filter(|opening| opening.pass.starts_with(&at.pass))
        };
        let work = work_in(state, at, group.members());
        let was_done_by_hand = |step: &Step| {
            step.body.key() == "manual"
                && openings(step).flat_map(|opening| &opening.answers).any(|asked| asked.accepted().is_some())
        };
        let has_arrived = |(_, unit): &Work<'_>| {
            !matches!(unit.end.as_ref().map(|end| &end.outcome), Some(Outcome::Unreachable { .. }))
        };
        let has_begun = work.iter().any(has_arrived) || group.and_inside().into_iter().any(was_done_by_hand);
        // no undo covers an `always` step, and what it has released leaves nothing half done
        let is_cleanup = |step: &Step| group.and_inside().into_iter().any(|inner| is_in_always(inner, step));
        let changes = || work.iter().filter(|(step, unit)| unit.end.is_none() || !is_cleanup(step));
        if !has_begun || is_undone(state, changes()) {
            return None;
        }
        let hosts = group.members().iter().flat_map(openings).flat_map(|opening| &opening.hosts);
        let stands = |host: &&String| !is_undone(state, changes().filter(|(_, unit)| unit.start.unit.host() == *host));
        Some(hosts.collect::<indexmap::IndexSet<_>>().into_iter().filter(stands).cloned().collect())
    }

    /// Whether an earlier process has begun a step for a host, and has not finished it.
    pub(crate) fn must_finish(&self, at: &WalkPosition, step: &Step, host: Option<&str>) -> bool {
        if !goes_on_from_journal(at, step) {
            return false;
        }
        let is_meant = |about: &str| host.is_none_or(|host| host == about);
        open_units(&self.state, &step.path, &at.pass).any(|unit| is_meant(unit.host()))
            || self.half_done(at, step).is_some_and(|hosts| host.is_none() || hosts.iter().any(|one| is_meant(one)))
    }
}

/// A duty and a hook look at their hosts anew each time, so they go on from nothing.
pub(crate) fn goes_on_from_journal(at: &WalkPosition, step: &Step) -> bool {
    !at.late && !is_hook(&step.path)
}
