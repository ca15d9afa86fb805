//! Defines and dispatches the verbs. Each has a file or folder of its name.

mod actions;
mod alert;
mod approve;
mod attach;
mod bundle;
mod cancel;
mod check;
pub(super) mod complete;
mod diagnose;
mod doctor;
mod drill;
mod duty;
mod hosts;
mod lab;
pub(super) mod manual;
mod new;
pub(super) mod notify;
mod plan;
mod readiness;
mod record;
pub mod remote;
mod report;
mod resume;
mod run;
mod runbooks;
mod runs;
mod schema;
mod serve;
mod show;
mod test;
mod undo;
mod validate;
mod why;

use clap::{CommandFactory as _, Parser, Subcommand};

use super::args::{CommonArgs, PlanArgs, SubjectArgs, default_inventory};
use super::ui::{help_text, print};
use crate::args::default_inventory::InventoryUse;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::exit::Exit;
use refloat_base::span::Sources;

/// Run declarative runbooks that recover clusters over SSH.
#[derive(Parser, Debug)]
#[command(name = "refloat", propagate_version = true, after_help = help_text::REFLOAT, max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    pub verb: Option<Verb>,
    #[command(flatten)]
    pub common: CommonArgs,
}

pub fn command(version: &'static str) -> clap::Command {
    Cli::command().version(version)
}

/// The verbs. `ui/verb_groups` orders them for `--help`.
#[derive(Subcommand, Debug)]
pub enum Verb {
    /// Find out what is wrong, and which runbook recovers it.
    Diagnose(diagnose::DiagnoseArgs),
    /// Look into an alert with its runbooks, without changing anything.
    Alert(alert::AlertArgs),
    /// List runbooks, or copy a built-in one.
    Runbooks(runbooks::RunbooksArgs),
    /// Describe a runbook in plain words.
    Show(show::ShowArgs),
    /// Check whether a runbook would work now, without changing anything.
    Check(check::CheckArgs),
    /// Run a runbook.
    Run(run::RunArgs),
    /// Show every step, host and command of a run, offline.
    Plan(PlanArgs),
    /// Watch a run in progress.
    Attach(attach::AttachArgs),
    /// Approve or refuse a run of another user, or list those that wait.
    Approve(approve::ApproveArgs),
    /// Cancel a run in progress.
    Cancel(cancel::CancelArgs),
    /// Resume an interrupted or failed run.
    Resume(resume::ResumeArgs),
    /// Undo the changes of a run.
    Undo(undo::UndoArgs),
    /// List, finish or close the work left for unreachable hosts.
    Duty(duty::DutyArgs),
    /// List or delete the copies of data that recoveries have kept.
    Copies(diagnose::copies::CopiesArgs),
    /// Show what a run did.
    Report(report::ReportArgs),
    /// Explain a decision of a run.
    Why(why::WhyArgs),
    /// Add a note to a run.
    Note(cancel::NoteArgs),
    /// List, export and import runs.
    Runs(runs::RunsArgs),
    /// Show which runbooks were ready at their last check.
    Readiness(readiness::ReadinessArgs),
    /// List the hosts of an inventory.
    Hosts(hosts::HostsArgs),
    /// Test the channels for notifications, or send what failed.
    Notify(notify::NotifyArgs),
    /// Serve pages, an API and schedules for a team.
    Serve(serve::ServeArgs),
    /// Pack refloat, its runbooks and an inventory into one archive.
    Bundle(bundle::BundleArgs),
    /// Create a runbook with a test and a drill.
    New(new::NewArgs),
    /// Find mistakes in runbooks, tests, drills and inventories.
    Validate(validate::ValidateArgs),
    /// Test runbooks on simulated hosts.
    Test(test::TestArgs),
    /// Break a test cluster on this machine, and recover it.
    Drill(drill::DrillArgs),
    /// Create and manage test hosts on this machine.
    Lab(lab::LabArgs),
    /// List the actions that a step can use, or describe one.
    Actions(actions::ActionsArgs),
    /// Print a JSON Schema, for completion and checks in editors.
    Schema(schema::SchemaArgs),
    /// Check whether this machine has what refloat needs.
    #[command(after_help = help_text::DOCTOR)]
    Doctor(doctor::DoctorArgs),
    /// Print a shell completion script.
    Completions(complete::CompletionsArgs),
    /// Print the manual page, or write one for each verb.
    Man(manual::ManArgs),
}

impl Verb {
    /// Refuses a verb that takes all runbooks if a library is missing or clashes. One that names a runbook only warns: in an
    /// outage, that runbook may be all that is needed.
    pub fn find_libraries(&self, common: &CommonArgs) -> Result<(), Exit> {
        let takes_all = match self {
            Self::Runbooks(args) => args.what.is_none(),
            Self::Bundle(_) => true,
            Self::Check(args) => args.runbooks.is_empty() && args.plan.is_none(),
            Self::Test(args) => args.files.is_empty() && args.from.is_none(),
            Self::Drill(args) => args.files.is_empty(),
            Self::Validate(args) if !args.files.is_empty() => false,
            Self::Diagnose(_) | Self::Alert(_) | Self::Show(_) | Self::Run(_) | Self::Plan(_) | Self::Lab(_) => false,
            _ => return Ok(()),
        };
        if !takes_all {
            let words = |missing: Diagnostic| format!("{missing}; {}", missing.help.as_deref().unwrap_or_default());
            print::warnings(&refloat_project::missing_libraries().into_iter().map(words).collect::<Vec<_>>());
            return Ok(());
        }
        let diags = Diagnostics::new();
        refloat_project::check_libraries(&diags);
        if diags.has_errors() {
            Err(print::findings(&Sources::default(), &diags.into_sorted(), common))
        } else {
            Ok(())
        }
    }

    /// Fills in a missing `-i`. A server finds its inventories itself, since it follows its settings.
    pub fn find_inventory(&mut self, common: &CommonArgs) -> Result<(), Exit> {
        match self {
            Self::Hosts(args) => default_inventory::require(&mut args.inventory, InventoryUse::Reads, common),
            Self::Bundle(args) => default_inventory::require(&mut args.inventory, InventoryUse::Changes, common),
            Self::Diagnose(args) => args.find_inventory(common),
            Self::Plan(PlanArgs { subject: SubjectArgs { inventory, runbook, .. }, .. })
            | Self::Run(run::RunArgs { inventory, runbook: Some(runbook), .. }) => {
                default_inventory::require_for(inventory, &[runbook], InventoryUse::Changes, common)
            }
            Self::Check(args) if args.inventory.is_empty() && args.plan.is_none() => {
                let runbooks = args.files();
                default_inventory::require_for(&mut args.inventory, &runbooks, InventoryUse::Reads, common)?;
                if args.inventory.is_empty() && args.runbooks.is_empty() {
                    // the built-in runbooks may apply to it
                    args.inventory = default_inventory::of_project();
                }
                Ok(())
            }
            // these work without one, so `ansible.cfg` alone does not make them fail
            Self::Show(show::ShowArgs { inventory, .. }) | Self::Validate(validate::ValidateArgs { inventory, .. })
                if inventory.is_empty() =>
            {
                *inventory = default_inventory::of_settings();
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Runs the verb. An `Err` is an exit code too, whose reason is already printed.
    pub fn run(&self, common: &CommonArgs, version: &'static str) -> Result<Exit, Exit> {
        match self {
            Self::Diagnose(args) => diagnose::run(args, common),
            Self::Alert(args) => alert::run(args, common),
            Self::Copies(args) => diagnose::copies::run(args, common),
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
            Self::Lab(args) => Ok(lab::run(args, common)),
            Self::Actions(args) => actions::run(args, common),
            Self::Schema(args) => Ok(schema::run(args)),
            Self::Doctor(args) => Ok(doctor::run(args, common)),
            Self::Completions(args) => Ok(complete::script(args, &mut command(version))),
            Self::Man(args) => manual::man(args, command(version)),
        }
    }
}
