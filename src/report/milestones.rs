//! Selects the events for a postmortem: failures, decisions, and the actions of people.

use std::collections::HashSet;

use indexmap::{IndexMap, IndexSet};

use super::fold::LIST;
use super::leftovers::past_views;
use refloat_base::hooks::is_pause;
use refloat_event::{Event, EventKind, GuardVerdict, RunMode, RunState, StepOutcome};
use refloat_view::{EventView, StatusMark, host_list};

#[derive(PartialEq)]
enum Weight {
    Routine,
    Milestone,
    Person,
}

fn weight(kind: &EventKind, mode: RunMode) -> Weight {
    let routine_if = |routine| if routine { Weight::Routine } else { Weight::Milestone };
    match kind {
        // it has a section of its own
        EventKind::Noted { .. } if kind.shown().is_some() => Weight::Routine,
        EventKind::DutyOpened { step, .. } | EventKind::DutyClosed { step, done: true, .. } if is_pause(step) => {
            Weight::Routine
        }
        EventKind::RunOpened(_)
        | EventKind::RunResumed(_)
        | EventKind::UnitMarked { .. }
        | EventKind::Answered { .. }
        | EventKind::Voted(_)
        | EventKind::Noted { by: Some(_), .. }
        | EventKind::DutyClosed { .. } => Weight::Person,
        EventKind::HostUnreachable { .. }
        | EventKind::TargetPicked { .. }
        | EventKind::Asked { .. }
        | EventKind::ApprovalAsked { .. }
        | EventKind::LogMatched { .. }
        | EventKind::NoReturn { .. }
        | EventKind::Noted { by: None, .. }
        | EventKind::HostLeft { .. }
        | EventKind::DutyOpened { .. }
        | EventKind::RunClosed(_) => Weight::Milestone,
        EventKind::UnitEnded { outcome, .. } => routine_if(outcome.is_good()),
        // in a dry run, guards fail that wait for a change
        EventKind::GuardJudged { verdict, .. } => routine_if(*verdict == GuardVerdict::Holds || mode == RunMode::Check),
        EventKind::StepClosed { outcome, .. } => {
            routine_if(matches!(outcome, StepOutcome::Ok | StepOutcome::Skipped { .. }))
        }
        EventKind::HostReached { .. }
        | EventKind::StepOpened { .. }
        | EventKind::UnitsStarted { .. }
        | EventKind::CursorTaken { .. }
        | EventKind::LogNoted { .. }
        | EventKind::UnitOutput { .. }
        | EventKind::UnitForeseen { .. } => Weight::Routine,
    }
}

/// The actions of people.
pub(super) fn people(events: &[Event], state: &RunState) -> Vec<EventView> {
    told(events, state, |weight| weight == Weight::Person)
}

/// All but the routine.
pub(super) fn milestones(events: &[Event], state: &RunState) -> Vec<EventView> {
    let mut lines = told(events, state, |weight| weight != Weight::Routine);
    lines.reverse();
    // a failure closes its step, the groups around it and the run, all with the same reason
    lines.dedup_by(|one, next| {
        one.mark == StatusMark::Bad
            && one.host.is_empty()
            && !one.more.is_empty()
            && (one.mark, &one.more) == (next.mark, &next.more)
    });
    // a step in batches ends once for each
    let mut ended = HashSet::new();
    lines.retain(|line| line.what != StepOutcome::Changed.name() || ended.insert(line.step.clone()));
    lines.reverse();
    lines
}

/// Merges equal events of several hosts in one step into one line, at the time of the first.
fn told(events: &[Event], state: &RunState, wanted: impl Fn(Weight) -> bool) -> Vec<EventView> {
    let mut lines: IndexMap<_, (EventView, IndexSet<String>)> = IndexMap::new();
    let mut stretch = 0;
    for view in past_views(events, state, |event| wanted(weight(&event.kind, state.header().mode))) {
        stretch += usize::from(view.host.is_empty());
        let key = (stretch, view.step.clone(), view.what.clone(), view.more.clone());
        let host = view.host.clone();
        lines.entry(key).or_insert((view, IndexSet::new())).1.insert(host);
    }
    lines.into_values().map(|(view, hosts)| EventView { host: host_list(hosts, 2 * LIST), ..view }).collect()
}
