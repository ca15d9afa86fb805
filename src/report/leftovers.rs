//! Adds failed hosts and unfinished duties to the message of a good end.

use std::collections::HashSet;

use super::events::{event_views, lines};
use refloat_event::{Duty, Event, EventKind, RunEnd, RunState, UnitPhase};
use refloat_view::{EventView, StatusMark};

/// The views of the wanted events, each with the leftovers at its time. `state` is the fold over all events.
pub(super) fn past_views(events: &[Event], state: &RunState, wanted: impl Fn(&Event) -> bool) -> Vec<EventView> {
    // most runs leave nothing, and need no second fold
    let leaves = |event: &Event| matches!(event.kind, EventKind::HostLeft { .. } | EventKind::DutyOpened { .. });
    let mut then =
        if events.iter().any(leaves) { events.first().and_then(|first| RunState::open(first).ok()) } else { None };
    let mut views = Vec::new();
    for (index, event) in events.iter().enumerate() {
        then.take_if(|then| index > 0 && then.apply(event).is_err());
        if wanted(event) {
            views.extend(event_views(event, state).map(|view| match &then {
                Some(then) => with_leftovers(view, event, then),
                None => view,
            }));
        }
    }
    views
}

/// A step or a run that leaves failed hosts or duties behind may end well, but gets no tick.
pub(super) fn with_leftovers(view: EventView, event: &Event, state: &RunState) -> EventView {
    if let EventKind::RunClosed(closed) = &event.kind
        && closed.verdict.is_good()
    {
        let mark = if state.open_duties().next().is_some() || !state.left().is_empty() {
            StatusMark::Doubt
        } else {
            view.mark
        };
        return EventView { mark, more: lines(&end_reason(closed, state)).collect(), ..view };
    }
    let EventKind::StepClosed { step, phase: UnitPhase::Apply, .. } = &event.kind else { return view };
    let opening = state.step(step, UnitPhase::Apply).and_then(|step| step.openings.get(step.current));
    if view.mark != StatusMark::Good {
        return view;
    }
    let Some(opening) = opening else { return view };
    let inside = format!("{step}/");
    let left = state.left().iter().filter(|left| left.step == *step || left.step.starts_with(&inside));
    let left: HashSet<&String> =
        left.filter(|left| left.pass.starts_with(&opening.pass)).map(|left| &left.host).collect();
    let failed: Vec<&str> = opening.hosts.iter().filter(|host| left.contains(host)).map(String::as_str).collect();
    let hosts = failed.join(", ");
    match failed.len() {
        0 => view,
        all if all == opening.hosts.len() => {
            EventView { mark: StatusMark::Bad, what: format!("failed on {hosts}"), ..view }
        }
        _ => EventView { mark: StatusMark::Doubt, what: format!("{}, but failed on {hosts}", view.what), ..view },
    }
}

/// Why a run ended. The stored reason, which programs read, counts a duty that was only closed as done.
pub(super) fn end_reason(closed: &RunEnd, state: &RunState) -> String {
    let dropped = state.duties().iter().filter(|duty| duty.end.as_ref().is_some_and(|end| !end.done));
    let dropped: Vec<String> = dropped.map(Duty::name).collect();
    if !closed.verdict.has_done_every_step() || dropped.is_empty() {
        return closed.reason.to_string();
    }
    let reason = closed.reason.as_str().replacen("every step ", "every other step ", 1);
    format!("{reason}; closed without being done: {}", dropped.join(", "))
}
