//! The data model of a run: units, outcomes, events, and the state derived from them.
//!
//! [`Event`]s are the only history of a run. [`RunState`] is the fold over them and holds the only legal transitions; the journal
//! refuses an event that [`RunState::apply`] refuses. Resume, history and every report ask the same fold. Everything here is pure
//! data: no clock, no files, no host.
//!
//! A new event needs a variant in `kind.rs`, its transition in `state.rs`, and an arm in each match that lists all events. The
//! compiler names those. It does not name a match that picks a few events and ends with `_ =>`, so search for [`EventKind`] too.

mod activity;
mod approval;
mod blob;
mod dry_run;
mod end;
mod findings;
mod illegal;
mod kind;
pub mod legacy;
mod note;
mod outcome;
mod query;
mod question;
mod question_key;
mod records;
mod run;
mod state;
mod step;
mod undo;
mod unit;

pub use activity::Activity;
pub use approval::Vote;
pub use blob::BlobRef;
pub use dry_run::{BlockedStep, Change, Obstacle, Symptom, WORDING};
pub use end::{EarlyEnd, Lingering, SYMPTOM_REMAINS};
pub use findings::{Gap, SymptomHosts, Unchecked};
pub use illegal::Illegal;
pub use kind::{Answer, Event, EventKind, GuardVerdict, Outputs};
pub use note::{InheritedPause, Note, RoundEnd, Shown};
pub use outcome::{Forecast, Outcome, SkipReason, StepOutcome};
pub use question::Question;
pub use question_key::{QuestionKey, QuestionKind};
pub use records::{Duty, DutyEnd, Foreseen, HostStatus, Left, Matched, Recovery};
pub use run::{Closed, Commit, HeldLocks, Mode, Opened, Origin, PlannedStep, Resumed, Verdict};
pub use state::RunState;
pub use step::{Opening, Output, Stage, StepState, UnitEnd, UnitState};
pub use unit::{Phase, Stream, Unit, UnitStart};

#[cfg(test)]
mod tests;
