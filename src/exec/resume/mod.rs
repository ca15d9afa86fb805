//! Rebuilds the state of a run from its journal, for `resume`, `undo` and `duty`.

mod begun;
pub(super) mod looks;
pub(super) mod memory;
pub(super) mod outputs;
mod reentry;
pub(super) mod replay;
mod retry;
pub(super) mod sensitive;
