//! The registry of actions. Each entry has the action's schema, decoder, documentation and simulation.

use refloat_base::diag::Diagnostics;
use refloat_text::Tree;
use refloat_transport::CommandAnswer;

use super::leaf::Decode;
use super::simulated::{ScriptCall, SimulatedMachine, bad};
use super::{ACTIONS, guard, probe, reach};

pub use super::leaf::{ActionEntry, Leaf};

pub fn entries() -> impl Iterator<Item = &'static ActionEntry> {
    ACTIONS.iter()
}

pub fn keys() -> impl Iterator<Item = &'static str> {
    ACTIONS.iter().map(|entry| entry.key)
}

/// Whether a key names an action that runs on a host.
pub fn is_on_hosts(key: &str) -> bool {
    ACTIONS.iter().any(|entry| entry.key == key && matches!(entry.decode, Decode::Action(_)))
}

/// Decodes the action under a key. `None` after a reported error, or if the key names no action.
pub fn decode(key: &str, tree: &Tree, diags: &Diagnostics) -> Option<Leaf> {
    let entry = ACTIONS.iter().find(|entry| entry.key == key)?;
    match entry.decode {
        Decode::Action(decode) => decode(tree, diags).map(Leaf::Action),
        Decode::Controller(decode) => decode(tree, diags).map(Leaf::Controller),
    }
}

/// Simulates a script of an action, probe or guard.
pub fn simulate(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let actions = ACTIONS.iter().map(|entry| entry.simulated);
    let mut all = actions.chain([probe::SIMULATED, guard::SIMULATED, reach::SIMULATED]).flatten();
    match all.find(|(name, _)| *name == call.name) {
        Some((_, answer)) => answer(call, host),
        None => bad(127, format_args!("`{}` is not simulated", call.name)),
    }
}
