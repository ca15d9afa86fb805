//! The executor: goes through the steps of a plan, writes down what it intends and what came of it, and stops where it must.
//!
//! [`run::Run`] is what all steps share, [`place::Place`] is where the walk is, and [`mode::Mode`] is what a run and a dry run
//! do differently. `docs/architecture.md` shows the way of one step.
//!
//! Order, for every step that changes hosts: all its texts are rendered; its units' starts are committed in one batch;
//! only then does a host hear of it; every outcome is durable before the next step. Steps of one run follow each other;
//! the hosts of one step go in parallel and meet at its end. They are futures of one task, which cannot outlive it.

mod act;
mod answer;
mod approval;
mod attempt;
mod branch;
mod cancel;
mod check;
mod controller;
mod duty;
mod evidence;
mod execute;
mod fleet;
mod gate;
mod gather;
mod group;
mod guards;
mod halt;
#[cfg(test)]
mod history;
mod hook;
mod host_locks;
mod host_records;
mod hosts;
mod last_line;
mod live;
mod look_ahead;
mod memory;
mod mode;
mod operator;
mod outputs;
mod parallel;
mod pick;
mod place;
mod privilege;
mod prompts;
mod recorder;
mod remote;
mod replay;
mod requirements;
mod resume;
mod run;
mod runbook_lock;
mod undo;
mod wait;
mod walk;
mod watching;
mod wording;

pub use answer::{ASKED_TO_CANCEL, answer};
pub use cancel::{Cancel, Canceller, Grade};
pub use duty::{Served, close_duties, serve_duties};
pub use execute::{Broken, execute};
pub use hook::{Hook, Idle};
pub use hosts::address;
pub use memory::{Again, SKIPPED_BY};
pub use operator::{Asking, Ballot, Call, Calls, Expects, Operator, Person, Question, Reply};
pub use remote::Remote;
pub use run::{Dry, Setup};
pub use runbook_lock::{RunbookLock, lock, locked};
pub use undo::{Undone, can_be_undone, undo_run};
