//! Decides from the journal what is done, and what is still to do. Nothing here asks a host or a person, or writes an event.
//!
//! A resumed run walks its steps from the first again. [`memory`] says which of them are finished, and [`attempt`] decides for each
//! host of the others.

pub(crate) mod always;
pub(crate) mod attempt;
pub(crate) mod begun;
pub(crate) mod changes;
pub(crate) mod holds;
pub(crate) mod hook_duties;
pub(crate) mod looks;
pub(crate) mod memory;
pub(crate) mod outdated;
pub(crate) mod reentry;
mod retry;
pub(crate) mod rolled_back;
pub(crate) mod rounds;
pub(crate) mod skip;
