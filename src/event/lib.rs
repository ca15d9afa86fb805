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

pub use activity::RunActivity;
pub use approval::Vote;
pub use blob::BlobRef;
pub use dry_run::{BlockedStep, Obstacle, ReadinessChange, Symptom, WORDING};
pub use end::{EarlyEnd, LingeringSymptom, SYMPTOM_REMAINS, SYMPTOM_UNKNOWN};
pub use findings::{SymptomHosts, UncheckedReason, UncheckedStep};
pub use illegal::IllegalEvent;
pub use kind::{Event, EventKind, GateAnswer, GuardVerdict, UnitOutputs};
pub use note::{InheritedPause, NoteCode, RoundEnd, ShownOrigin};
pub use outcome::{Forecast, Outcome, SkipReason, StepOutcome};
pub use question::RecordedQuestion;
pub use question_key::{QuestionKey, QuestionKind};
pub use records::{Duty, DutyEnd, ForeseenUnit, HostStatus, LeftHost, MatchedLine, RecoveryRecord};
pub use run::{Commit, HeldLocks, PlannedStep, RunEnd, RunHeader, RunMode, RunOrigin, RunTakeover, Verdict};
pub use state::RunState;
pub use step::{StepOpening, StepStage, StepState, UnitEnd, UnitOutput, UnitState};
pub use unit::{OutputStream, Unit, UnitPhase, UnitStart};

#[cfg(test)]
mod tests;
