//! The list of verbs.

use clap::{CommandFactory as _, Parser, Subcommand};

use super::actions::{self, ActionsArgs};
use super::approve::{self, ApproveArgs};
use super::args::{Common, PlanArgs};
use super::attach::{self, AttachArgs};
use super::bundle::{self, BundleArgs};
use super::cancel::{self, CancelArgs, NoteArgs};
use super::check::{self, CheckArgs};
use super::doctor::{self, DoctorArgs};
use super::drill::{self, DrillArgs};
use super::duty::{self, DutyArgs};
use super::help_text;
use super::hosts::{self, HostsArgs};
use super::lab::{self, LabArgs};
use super::manual::{self, CompletionsArgs, ManArgs};
use super::new::{self, NewArgs};
use super::notify::{self, NotifyArgs};
use super::plan;
use super::readiness::{self, ReadinessArgs};
use super::report::{self, ReportArgs};
use super::resume::{self, ResumeArgs};
use super::run::{self, RunArgs};
use super::runbooks::{self, RunbooksArgs};
use super::runs::{self, RunsArgs};
use super::schema::{self, SchemaArgs};
use super::serve::{self, ServeArgs};
use super::show::{self, ShowArgs};
use super::test::{self, TestArgs};
use super::undo::{self, UndoArgs};
use super::validate::{self, ValidateArgs};
use super::why::{self, WhyArgs};
use crate::base::exit::Exit;

/// Run declarative runbooks that recover clusters over SSH.
#[derive(Parser, Debug)]
#[command(name = "refloat", version = env!("REFLOAT_VERSION"), propagate_version = true, after_help = help_text::REFLOAT, max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    pub verb: Option<Verb>,
    #[command(flatten)]
    pub common: Common,
}

/// The verbs: first those of an incident, then those of an author, then those about this machine.
#[derive(Subcommand, Debug)]
pub enum Verb {
    /// List runbooks, or copy a built-in one.
    Runbooks(RunbooksArgs),
    /// Describe a runbook in plain words.
    Show(ShowArgs),
    /// Check whether a runbook would work now, without changing anything.
    Check(CheckArgs),
    /// Run a runbook.
    Run(RunArgs),
    /// Show every step, host and command of a run, offline.
    Plan(PlanArgs),
    /// Watch a run in progress.
    Attach(AttachArgs),
    /// Approve or refuse a run of another user, or list those that wait.
    Approve(ApproveArgs),
    /// Cancel a run in progress.
    Cancel(CancelArgs),
    /// Resume an interrupted or failed run.
    Resume(ResumeArgs),
    /// Undo the changes of a run.
    Undo(UndoArgs),
    /// List, finish or close the work left for unreachable hosts.
    Duty(DutyArgs),
    /// Show what a run did.
    Report(ReportArgs),
    /// Explain a decision of a run.
    Why(WhyArgs),
    /// Add a note to a run.
    Note(NoteArgs),
    /// List, export and import runs.
    Runs(RunsArgs),
    /// Show which runbooks were ready at their last check.
    Readiness(ReadinessArgs),
    /// List the hosts of an inventory.
    Hosts(HostsArgs),
    /// Test the channels for notifications, or send what failed.
    Notify(NotifyArgs),
    /// Serve pages, an API and schedules for a team.
    Serve(ServeArgs),
    /// Pack refloat, its runbooks and an inventory into one archive.
    Bundle(BundleArgs),
    /// Create a runbook with a test and a drill.
    New(NewArgs),
    /// Find mistakes in runbooks, tests, drills and inventories.
    Validate(ValidateArgs),
    /// Test runbooks on simulated hosts.
    Test(TestArgs),
    /// Break a test cluster on this machine and recover it with a runbook.
    Drill(DrillArgs),
    /// Create and manage test hosts on this machine.
    Lab(LabArgs),
    /// List the actions that a step can use, or describe one.
    Actions(ActionsArgs),
    /// Print a JSON Schema, for completion and checks in editors.
    Schema(SchemaArgs),
    /// Check whether this machine has what refloat needs.
    #[command(after_help = help_text::DOCTOR)]
    Doctor(DoctorArgs),
    /// Print a shell completion script.
    Completions(CompletionsArgs),
    /// Print the manual page, or write one for each verb.
    Man(ManArgs),
}

impl Verb {
    /// Runs the verb. An `Err` is an exit code too, of which the reason was printed.
    pub fn run(&self, common: &Common) -> Result<Exit, Exit> {
        match self {
            Self::Runbooks(args) => runbooks::run(args, common),
            Self::Show(args) => Ok(show::run(args, common)),
            Self::Check(args) => check::run(args, common),
            Self::Run(args) => run::run(args, common),
            Self::Plan(args) => plan::run(args, common),
            Self::Attach(args) => attach::run(args, common),
            Self::Approve(args) => approve::run(args, common),
            Self::Cancel(args) => cancel::cancel(args, common),
            Self::Resume(args) => resume::run(args, common),
            Self::Undo(args) => undo::run(args, common),
            Self::Duty(args) => duty::run(args, common),
            Self::Report(args) => report::run(args, common),
            Self::Why(args) => why::run(args, common),
            Self::Note(args) => cancel::note(args, common),
            Self::Readiness(args) => readiness::run(args, common),
            Self::Runs(args) => runs::run(args, common),
            Self::Hosts(args) => hosts::run(args, common),
            Self::Serve(args) => serve::run(args, common),
            Self::Notify(args) => notify::run(args, common),
            Self::Bundle(args) => bundle::run(args, common),
            Self::New(args) => new::run(args, common),
            Self::Validate(args) => Ok(validate::run(args, common)),
            Self::Test(args) => test::run(args, common),
            Self::Drill(args) => drill::run(args, common),
            Self::Lab(args) => Ok(lab::run(args)),
            Self::Actions(args) => actions::run(args, common),
            Self::Schema(args) => Ok(schema::run(args)),
            Self::Doctor(args) => Ok(doctor::run(args, common)),
            Self::Completions(args) => Ok(manual::completions(args, &mut Cli::command())),
            Self::Man(args) => manual::man(args, Cli::command()),
        }
    }
}
