//! Finds finished steps that a resumed run must walk again, since a retry of another step concerns them.

use crate::outputs::readers;
use crate::position::WalkPosition;
use refloat_base::ids::UnitKey;
use refloat_event::{RunState, StepOpening, UnitPhase};
use refloat_runbook::{Step, names_in};

use super::memory::ResumeMemory;

/// Whether a step has tolerated a failure, and a later one has failed for want of that output.
pub(crate) fn is_retried_for_reader(memory: &ResumeMemory, at: &WalkPosition, step: &Step) -> bool {
    let has_lost_host = |source: &&Step| memory.state.left().iter().any(|left| left.step == source.path);
    let mut sources = step.and_inside().into_iter().filter(has_lost_host);
    memory.again.retry_failed
        && sources.any(|source| readers(at, source).iter().any(|reader| memory.has_failed(reader, &at.pass)))
}

/// Whether a `when` in a step reads a change that has run again since, as after `on_failure: continue`. `state` is the run now.
pub(crate) fn has_outdated_when(state: &RunState, at: &WalkPosition, step: &Step) -> bool {
    let known = state.step(&step.path, UnitPhase::Apply);
    let Some(opening) = known.and_then(|known| known.openings_in(&at.pass).last()) else { return false };
    let conditions = step.and_inside().into_iter().flat_map(|inner| &inner.when);
    let ids: Vec<&str> =
        conditions.flat_map(|when| names_in(when, "outputs").chain(names_in(when, "outcomes"))).collect();
    let is_source =
        |other: &&Step| ids.contains(&other.id.value.as_str()) && other.changes_hosts() && !step.encloses(&other.path);
    let sources = at.scope.book().own_steps().into_iter().filter(is_source).filter(|other| other.path != step.path);
    let is_here = |pass: &[u32]| pass.starts_with(&at.pass) || at.pass.starts_with(pass);
    let is_newer = |key: &UnitKey| {
        state.place_of(key) >= Some(opening.units_before) && state.unit(key).is_some_and(|unit| is_here(&unit.pass))
    };
    // a retry starts no unit if only a `verify` had failed
    let was_reopened = |source: &StepOpening| {
        is_here(&source.pass) && !source.units.is_empty() && source.units_before >= opening.units_before
    };
    sources
        .filter_map(|source| state.step(&source.path, UnitPhase::Apply))
        .any(|known| known.units.iter().any(is_newer) || known.openings.iter().any(was_reopened))
}
