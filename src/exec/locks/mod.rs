//! The locks of a run: one on each host, and the named ones in the journal.

pub(super) mod hosts;
pub(super) mod record;
pub(super) mod runbook;
