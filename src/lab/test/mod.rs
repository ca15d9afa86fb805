//! Tests: run a runbook on simulated hosts, offline and in milliseconds.
//!
//! A file `*.test.yaml` names a runbook, the state of its hosts ([`super::sim`]) and the expected results ([`TestFile`]).
//! [`prepare`] checks a [`TestCase`] and reports all mistakes. [`carry_out`] runs it with the usual executor, and a journal
//! in memory.

mod carry_out;
mod cure;
mod differs;
mod file;
mod load;
mod person;
mod prepare;
mod recorded;
mod update;
mod world;

pub use carry_out::{CaseError, CaseResult, RunDisplay, carry_out};
pub use differs::differences;
pub use file::{TestCase, TestFile, TestMode};
pub use load::{LoadedTest, load_test, load_test_text};
pub use prepare::PreparedCase;
pub use recorded::{JournalledRun, own};
pub use update::updated;

/// The schema of a test.
pub fn schema() -> serde_json::Value {
    refloat_text::schema::whole(refloat_text::schema::fields::<file::Fields>)
}
