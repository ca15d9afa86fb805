//! What happens in a run, as data: units, outcomes, events, and the state that follows from them.
//!
//! [`Event`]s are the only history of a run. [`RunState`] is the fold over them and holds the only legal transitions;
//! the journal refuses an event that [`RunState::apply`] refuses. Resume, history and every report ask the same fold.
//! Everything here is pure data: no clock, no files, no host.
//!
//! A new event is a variant in `kind.rs`, its transition in `state.rs`, and whatever the compiler then asks: there is no
//! `_ =>` on [`EventKind`] or [`Outcome`] anywhere.

mod activity;
mod approval;
mod blob;
mod dry_run;
mod end;
mod illegal;
mod kind;
mod outcome;
mod query;
mod records;
mod run;
mod state;
mod step;
mod undo;
mod unit;

pub use activity::Activity;
pub use approval::Vote;
pub use blob::BlobRef;
pub use dry_run::{Change, Obstacle, Place, Symptom, WORDING, gist};
pub use illegal::Illegal;
pub use kind::{Answer, Event, EventKind, GuardVerdict, Outputs};
pub use outcome::{Forecast, Outcome, StepOutcome};
pub use records::{Duty, DutyEnd, Foreseen, HostStatus, Left, Matched, Question};
pub use run::{Closed, Mode, Opened, Origin, PlannedStep, Resumed, Verdict};
pub use state::{RunState, TAKEN_OVER};
pub use step::{Opening, Output, Stage, StepState, UnitEnd, UnitState};
pub use unit::{Phase, Stream, Unit, UnitStart};

#[cfg(test)]
mod tests;
