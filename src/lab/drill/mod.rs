//! Drills: break a real cluster in a lab, recover it with a runbook, and measure the time.
//!
//! A file `*.drill.yaml` names a runbook, a lab, the faults and the expected result ([`Drill`]). It has a [`DrillCase`] for
//! the drill itself and one for each variant. [`LoadedDrill::prepare`] checks a case offline and reports all mistakes. [`carry_out`]
//! runs it inside the network of its lab: setup, a dry run, the faults, another dry run, the runbook, verify. The dry
//! runs must predict the run correctly. The result is an [`DrillOutcome`], and its duration is added to the [`DrillHistory`].
//!
//! The same executor runs setup, the runbook and verify. The run of the runbook is in the user's journal, the others in
//! one in the lab's folder, which is removed with the lab.

mod books;
mod carry_out;
mod compare;
mod content;
mod dry_run;
mod expect;
mod fault;
mod fault_fields;
mod fault_yaml;
mod fields;
mod file;
mod fill;
mod history;
mod hook;
mod kept;
mod load;
mod moves;
mod observer;
mod outcome;
mod outputs;
mod prepare;
mod schema;

pub use carry_out::{DrillSetup, carry_out};
pub use compare::ObservedRun;
pub use dry_run::DryRun;
pub use expect::{ExpectFields, ExpectationFile, ExpectedOutcome, RunExpectation};
pub use fault::FaultTime;
pub(super) use fields::LabFields;
pub use file::{Drill, DrillCase, MAIN};
pub use history::{DrillHistory, DrillTimes};
pub use kept::LabDrills;
pub use load::{DrillStage, LoadedDrill, load_drill};
pub use observer::{DrillObserver, DrillPhase, PartInputs};
pub use outcome::{DrillOutcome, StepTime};
pub use prepare::{DrillPart, PreparedDrill, answers, approvals, check_answers, check_approvals, step};
pub use schema::schema;
