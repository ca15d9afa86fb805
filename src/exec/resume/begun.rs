//! Finds the work that an earlier process has begun. A resume finishes it, whatever `when` and `done_when` say now: half of a
//! group can make either of them look as if nothing were left to do.

use super::memory::ResumeMemory;
use super::reentry::{Work, work_in};
use crate::run::Run;
use crate::walk::halt::{RunStop, StopKind};
use crate::walk::place::{WalkPosition, is_within};
use refloat_base::hooks::is_hook;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunState, Unit, UnitPhase};
use refloat_runbook::Step;

/// The units without an outcome in a step and its members, in one pass of the loops around it.
pub(super) fn open_units<'a>(state: &'a RunState, path: &'a str, pass: &'a [u32]) -> impl Iterator<Item = &'a Unit> {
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

impl Run {
    /// The hosts for which the steps of a group or `use` were opened, if an earlier process has left it half done.
    pub(crate) fn half_done(&self, at: &WalkPosition, group: &Step) -> Option<Vec<String>> {
        let memory = self.memory_for(at, group)?;
        if group.members().is_empty() || memory.is_finished(at, group) {
            return None;
        }
        let state = &memory.state;
        let openings = |step: &Step| {
            let all = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
            all.filter(|opening| opening.pass.starts_with(&at.pass))
        };
        let work = work_in(state, at, group.members());
        let was_done_by_hand = |step: &Step| {
            step.body.key() == "manual"
                && openings(step).flat_map(|opening| &opening.answers).any(|asked| asked.accepted().is_some())
        };
        let has_begun = !work.is_empty() || group.and_inside().into_iter().any(was_done_by_hand);
        if !has_begun || is_undone(state, work.iter()) {
            return None;
        }
        let hosts = group.members().iter().flat_map(openings).flat_map(|opening| &opening.hosts);
        let stands =
            |host: &&String| !is_undone(state, work.iter().filter(|(_, unit)| unit.start.unit.host() == *host));
        Some(hosts.collect::<indexmap::IndexSet<_>>().into_iter().filter(stands).cloned().collect())
    }

    /// Whether an earlier process has begun a step for a host, and has not finished it.
    pub(crate) fn must_finish(&self, at: &WalkPosition, step: &Step, host: Option<&str>) -> bool {
        let Some(memory) = self.memory_for(at, step) else { return false };
        let is_meant = |about: &str| host.is_none_or(|host| host == about);
        open_units(&memory.state, &step.path, &at.pass).any(|unit| is_meant(unit.host()))
            || self.half_done(at, step).is_some_and(|hosts| host.is_none() || hosts.iter().any(|one| is_meant(one)))
    }

    /// Keeps the run from passing a step in which a unit has no outcome. Later steps would build on work that may still run.
    pub(crate) fn require_settled(&self, at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
        if self.memory_for(at, step).is_none() {
            return Ok(());
        }
        let Some(unit) = self.log.with_state(|state| open_units(state, &step.path, &at.pass).next().cloned()) else {
            return Ok(());
        };
        let resume = format!("refloat resume {}", self.log.run());
        let why = format!("`{}` has begun on {}, and its outcome is unknown", unit.step, unit.host());
        Err(RunStop::new(StopKind::Unready, ReasonCode::OutcomeUnknown, why)
            .next(format!("to ask the host again: {resume}"))
            .next(format!("if you have found out yourself: {resume} --mark {}=ok, or =failed", unit.name())))
    }

    /// A duty and a hook look at their hosts anew each time, so they go on from nothing.
    fn memory_for(&self, at: &WalkPosition, step: &Step) -> Option<&ResumeMemory> {
        if at.late || is_hook(&step.path) { None } else { self.memory.as_ref() }
    }
}
