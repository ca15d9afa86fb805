//! The lock that a run has on each host. Beside it lies the run's record.

pub(super) mod close;
pub(super) mod hosts;
mod keeper;
