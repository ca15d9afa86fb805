//! Generated outages: random faults in a lab, a simulated person who follows `refloat diagnose`, and a judge.
//!
//! ```text
//! seed → generate → Outage → play (stage, client, person) → Record → judge → Judgement
//!                      ▲                                                        │
//!                      └─────────────────────── reduce ◄────────────────────────┘
//! ```
//!
//! Only `play` has effects. The key `random` of a drill file ([`RandomSettings`]) is the only description of the service. The judge
//! reads the service through the commands of that key, and never through a runbook.
//!
//! Limits: a seed fixes the faults, not their timing or the leader, so a replay can end differently.

mod act;
mod addresses;
mod client;
mod condition;
mod effects;
mod fields;
mod file;
mod generate;
mod judge;
mod outage;
mod person;
mod program;
mod record;
mod reduce;
mod stage;
mod stored;
mod texts;
mod variant;
mod ways;
mod words;
mod world;

pub(super) use fields::RandomFields;
pub use file::RandomSettings;
pub use generate::generate;
pub use judge::{OutageJudgement, OutageVerdict, judge};
pub use outage::GeneratedOutage;
pub use person::play;
pub use program::ProgramUnderTest;
pub use record::OutageRecord;
pub use reduce::reduce;
pub use variant::variant;
pub use words::NoOutage;
pub use world::LabChoice;
