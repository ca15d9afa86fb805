//! The locks of a run: one on each host, and the named ones in the journal. Beside a host's lock lies the run's record.

pub(super) mod close;
pub(super) mod hosts;
mod keeper;
pub(super) mod record;
pub(super) mod runbook;
