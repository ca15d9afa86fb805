//! Work after the end of a run: duties, and the commands that can follow.

pub(super) mod duty;
pub(super) mod kept;
pub(super) mod late_guards;
pub(super) mod next;
pub(super) mod options;
pub(super) mod proof;
