//! Guards: statements about hosts that must hold. A guard with a probe asks it again each time, so it can be used in
//! `wait` and `still`.

mod decode;
mod describe;
mod down;
mod fields;
mod judge;
mod judgement;
mod model;
mod ports;
mod witness;
mod words;

#[cfg(test)]
mod tests;

pub(crate) use decode::KINDS;
pub(crate) use down::SIMULATED;
pub(crate) use fields::{CountFields, EveryFields, GuardFields, ValueFields};
pub use judge::{ask, judge, listen};
pub use judgement::{GuardJudgement, GuardObservation, GuardTruth, ObservationText, after_message, sentence};
pub use model::{CountBound, Guard, GuardKind, HostCondition, PortCondition};
