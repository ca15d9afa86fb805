//! Tells from the journal which hosts must stay paused, and which a run has brought back. Pure.

use std::collections::{HashMap, HashSet};

use indexmap::{IndexMap, IndexSet};

use crate::position::is_within;
use refloat_base::hooks::{self, HookMoment};
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_runbook::{RiskLevel, Runbook, Step, StepBody, UndoStrategy};

/// Why a host stays paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// It was silent, and has a duty such as a fence.
    Owed,
    /// The run has left its service stopped.
    Fenced,
    HalfChanged,
}

impl Hold {
    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::Owed => "work is left for it",
            Self::Fenced => "the run has fenced or stopped it",
            Self::HalfChanged => "it is half changed",
        }
    }
}

/// Whether the recovery of a run has come to its end, and was not undone.
pub(crate) fn has_finished(book: &Runbook, state: &RunState) -> bool {
    let is_proving = book.hooks_at(HookMoment::Proof).any(|proof| state.step(&proof.path, UnitPhase::Apply).is_some());
    !state.was_undone() && (state.recovery().is_some() || is_proving)
}

/// The units of the recovery's changing steps that were not undone, oldest first.
fn work<'a>(book: &'a Runbook, state: &'a RunState) -> impl Iterator<Item = (&'a Step, &'a UnitState)> {
    let steps = book.all_steps().into_iter().filter(|step| step.changes_hosts() && !hooks::is_hook(&step.path));
    let steps: HashMap<&str, &Step> = steps.map(|step| (step.path.as_str(), step)).collect();
    let units =
        state.units().filter(|unit| unit.start.unit.phase == UnitPhase::Apply && !state.is_undone(&unit.start.unit));
    units.filter_map(move |unit| Some((*steps.get(unit.start.unit.step.as_str())?, unit)))
}

/// Whether a step leaves its host in service; `None` if it does not decide that. A fence has that word in its path.
fn puts_in_service(step: &Step) -> Option<bool> {
    let StepBody::Action(action) = &step.body else { return None };
    if step.path.split(['/', '-']).any(|word| word == "fence") { Some(false) } else { action.as_service()?.runs() }
}

/// Whether each host is in service, by the last step that decided it. A stop that found nothing to do counts only in a
/// finished run, which would have started the host again.
fn in_service(book: &Runbook, state: &RunState, is_finished: bool) -> IndexMap<String, bool> {
    let decides = |(step, unit): (&Step, &UnitState)| {
        let runs = puts_in_service(step)?;
        let is_good = unit.end.as_ref().is_some_and(|end| end.outcome.is_good());
        let counts = if runs { is_good } else { unit.may_have_had_an_effect() || is_finished && is_good };
        counts.then(|| (unit.start.unit.host().to_owned(), runs))
    };
    work(book, state).filter_map(decides).collect()
}

/// The hosts that the run has taken out of service, or has inherited so and has not brought back.
pub(crate) fn stopped(book: &Runbook, state: &RunState, is_finished: bool) -> IndexSet<String> {
    let inherited = state.inherited_pauses().iter().filter(|(_, pause)| pause.stopped);
    let mut all: IndexMap<String, bool> = inherited.map(|(_, pause)| (pause.host.clone(), false)).collect();
    all.extend(in_service(book, state, is_finished));
    all.into_iter().filter(|(_, runs)| !runs).map(|(host, _)| host).collect()
}

/// Whether an undo has left changes, and all of them are backups, notes in files, or steps that it has passed.
pub(crate) fn is_wholly_undone(book: &Runbook, state: &RunState) -> bool {
    let is_left = |(step, unit): (&Step, &UnitState)| {
        let is_harmless = || !step.backed_up.is_empty() || step.body.key() == "file" || is_passed(state, unit);
        unit.is_unresolved()
            || unit.may_have_had_an_effect() && !(matches!(step.undo, UndoStrategy::None) && is_harmless())
    };
    state.units().any(|unit| !unit.is_of_hook() && state.is_undone(&unit.start.unit))
        && state.no_return().is_empty()
        && state.recovery().is_none()
        && state.possible_changes().next().is_some()
        && !work(book, state).any(is_left)
}

/// Whether an undo has gone back past a unit, to an earlier one of its host.
fn is_passed(state: &RunState, unit: &UnitState) -> bool {
    let mut here = state.units().filter(|other| other.start.unit.host() == unit.start.unit.host());
    let earlier = here.by_ref().take_while(|other| other.start.key != unit.start.key);
    let earlier: HashSet<_> = earlier.map(|other| other.start.unit.done()).collect();
    here.any(|later| later.start.unit.phase == UnitPhase::Undo && earlier.contains(&later.start.unit.done()))
}

/// Whether a step with `undo: none` leaves nothing half done: a backup, a note in a file, or a step that an undo has passed.
fn is_harmless(book: &Runbook, state: &RunState, step: &Step, unit: &UnitState) -> bool {
    let host = unit.start.unit.host();
    let later = state.units().skip_while(|other| other.start.key != unit.start.key);
    let mut undos = later.filter(|other| other.start.unit.phase == UnitPhase::Undo && other.start.unit.host() == host);
    matches!(step.undo, UndoStrategy::None)
        && (book.risk.value == RiskLevel::Reversible
            || !step.backed_up.is_empty()
            || step.body.key() == "file"
            || undos.next().is_some())
}

/// The hosts that must stay paused.
pub(crate) fn held(book: &Runbook, state: &RunState, is_finished: bool) -> IndexMap<String, Hold> {
    let is_unfinished = |host: &str| !is_finished || state.left().iter().any(|left| left.host == host);
    let changed = work(book, state).filter(|(step, unit)| {
        unit.may_have_had_an_effect() && is_unfinished(unit.start.unit.host()) && !is_harmless(book, state, step, unit)
    });
    // these may still run
    let is_lift = |unit: &UnitState| hooks::is_at_end(&unit.start.unit.step);
    let open = state.open_units().filter(|unit| !is_lift(unit));
    let half = changed.map(|(_, unit)| unit).chain(open);
    let mut held: IndexMap<_, _> = half.map(|unit| (unit.start.unit.host().to_owned(), Hold::HalfChanged)).collect();
    held.extend(stopped(book, state, is_finished).into_iter().map(|host| (host, Hold::Fenced)));
    if is_finished || state.leaves_changes() {
        let owed = state.open_duties().filter(|duty| !hooks::is_hook(&duty.step));
        held.extend(owed.map(|duty| (duty.host.clone(), Hold::Owed)));
    }
    held
}

/// The hosts on which a finished run has started a service, and which it does not hold.
pub(crate) fn brought_back(book: &Runbook, state: &RunState) -> Vec<String> {
    let held = held(book, state, true);
    let back = in_service(book, state, true).into_iter().filter(|(host, runs)| *runs && !held.contains_key(host));
    back.map(|(host, _)| host).collect()
}

/// Whether a pause may have had an effect for a host. One that found nothing to do is somebody else's to lift, unless the
/// run has inherited it.
pub(crate) fn was_paused(state: &RunState, pause: &Step, host: &str) -> bool {
    if state.inherited_pauses().iter().any(|(_, inherited)| inherited.step == pause.path && inherited.host == host) {
        return true;
    }
    let Some(known) = state.step(&pause.path, UnitPhase::Apply) else { return false };
    let is_its_host = |host: &str| known.hosts.iter().any(|own| own == host);
    if pause.hosts.is_some() && !is_its_host(host) {
        return false;
    }
    let inside = pause.and_inside();
    let changes =
        |unit: &UnitState| inside.iter().any(|inner| inner.path == unit.start.unit.step && inner.changes_hosts());
    let mut units = state.units().filter(|unit| is_within(&unit.start.unit.step, &pause.path) && changes(unit));
    let is_for_it = |unit: &UnitState| unit.start.unit.host() == host || !is_its_host(unit.start.unit.host());
    let by_hand = |step: &&Step| step.body.key() == "manual" && state.has_asked(&step.path);
    units.any(|unit| unit.may_have_had_an_effect() && is_for_it(unit)) || inside.iter().any(by_hand)
}
