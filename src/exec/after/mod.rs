//! Work after the end of a run: its duties, and the commands that can follow.

pub(super) mod duty;
mod late_guards;
pub(super) mod options;
mod proof;
