//! Tells from the journal what the hosts keep for the undo of a run that has not ended well. Pure.

use indexmap::IndexSet;

use refloat_event::{RunState, UnitPhase, UnitState};

/// The actions that keep what they replace.
const KEEPING: [&str; 7] = ["copy", "directory", "edit", "file", "link", "move", "permissions"];

/// Describes the files that the hosts keep, and the command that frees them; `None` if they keep nothing.
pub fn kept(state: &RunState) -> Option<String> {
    let keeps = |unit: &&UnitState| {
        state.step(&unit.start.unit.step, UnitPhase::Apply).is_some_and(|step| KEEPING.contains(&step.action.as_str()))
    };
    let on = state.standing().filter(keeps).map(|unit| unit.start.unit.on.as_deref().unwrap_or(unit.start.unit.host()));
    let hosts: IndexSet<&str> = on.filter(|host| !state.has_discarded(host)).collect();
    let trees: Vec<String> =
        state.set_aside().iter().map(|[host, path, aside]| format!(", {path} in {host}:{aside}")).collect();
    let run = &state.header().run;
    let hosts = hosts.into_iter().collect::<Vec<_>>().join(", ");
    let places = format!("~/.refloat/{run} on {hosts}{}", trees.concat());
    (!hosts.is_empty()).then(|| format!("kept for an undo: {places}; to free it: refloat undo {run} --discard"))
}
