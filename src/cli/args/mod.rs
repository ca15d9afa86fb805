//! The arguments that several verbs share, and the inventories and plans that they name.

mod host_secrets;

pub mod default_inventory;
pub mod load;
pub mod params;
pub mod plan_file;
pub mod planned;
pub mod risks;
pub mod stored;

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::caller::CliCaller;
use super::ui::help_text;
pub use params::ParamArgs;
use refloat_base::ids::RunId;
use refloat_check::PlanningScope;
use refloat_discovery::RefreshPolicy;
use refloat_project::PlanInputs;

/// The options of every verb.
#[derive(Args, Debug, Clone)]
#[command(next_help_heading = "Global options")]
pub struct CommonArgs {
    /// Output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    pub output: OutputFormat,
    /// Folder of the journal [default: ~/.local/state/refloat].
    #[arg(long, global = true, value_name = "FOLDER", env = "REFLOAT_STATE")]
    pub state: Option<PathBuf>,
    /// Keep the journal in this PostgreSQL database instead.
    #[arg(long, global = true, value_name = "URL", env = "REFLOAT_STORE", hide_env_values = true)]
    pub store: Option<String>,
    /// Use this server for runs, attach, approve and check.
    #[arg(long, global = true, value_name = "URL", env = "REFLOAT_SERVER", hide_env_values = true)]
    pub server: Option<String>,
    /// Show every event of a run, and log more; -vv logs everything.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub verbose: u8,
    #[arg(skip)]
    pub caller: CliCaller,
    /// Whether a diagnosis has offered this run, and looks again after it.
    #[arg(skip)]
    pub in_sitting: bool,
}

impl CommonArgs {
    /// The same options with text output, for messages beside a command's one JSON document.
    pub fn for_people(&self) -> Self {
        Self { output: OutputFormat::Text, ..self.clone() }
    }
}

// A comment on a value of an enum would end up in `--help`, and stretch it to three lines an option.

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    Text,
    Json,
}

/// The formats of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ReportFormat {
    Text,
    Markdown,
    Json,
}

/// The option that stretches time limits.
#[derive(Args, Debug, Default)]
pub struct PatienceArgs {
    /// Multiply the time limits of steps by this whole number.
    #[arg(long, value_name = "FACTOR", value_parser = clap::value_parser!(u32).range(1..=1000))]
    patience: Option<u32>,
}

impl PatienceArgs {
    pub fn apply(&self) {
        self.patience.into_iter().for_each(refloat_base::patience::set);
    }
}

/// A runbook, its hosts and its params.
#[derive(Args, Debug)]
pub struct SubjectArgs {
    /// Runbook file, or a name from `refloat runbooks`.
    #[arg(value_name = "RUNBOOK")]
    pub runbook: PathBuf,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Limit the steps to these hosts, such as `web:!web-3`.
    #[arg(short, long, value_name = "SELECTOR")]
    pub limit: Option<String>,
}

impl SubjectArgs {
    pub fn inputs(&self) -> PlanInputs<'_> {
        scope(&self.inventory, &self.param, self.limit.as_deref()).inputs(&self.runbook)
    }
}

/// The scope of a command line. Dynamic inventories are asked anew.
pub fn scope<'a>(inventory: &'a [PathBuf], params: &'a ParamArgs, limit: Option<&'a str>) -> PlanningScope<'a> {
    PlanningScope { inventory, params, limit, read: &load::InteractiveReader(RefreshPolicy::Now) }
}

/// A malformed value of an option that several verbs have.
#[derive(Debug, thiserror::Error)]
pub enum InvalidArg {
    #[error("expected the full run ID from the refusal message")]
    Owner,
    #[error(
        "expected VALUE@PLAN, where PLAN is the first 8 or more digits of the plan's digest; \
                  `refloat plan` prints it"
    )]
    ValueAtPlan,
    #[error("expected an age such as 90m, 36h, 7d or 4w")]
    Age,
}

pub fn owner(text: &str) -> Result<RunId, InvalidArg> {
    RunId::parse(text).ok_or(InvalidArg::Owner)
}

pub fn value_at_plan(text: &str) -> Result<(String, String), InvalidArg> {
    match text.rsplit_once('@') {
        Some((value, plan)) if plan.len() >= 8 && plan.bytes().all(|b| b.is_ascii_hexdigit()) => {
            Ok((value.to_owned(), plan.to_ascii_lowercase()))
        }
        _ => Err(InvalidArg::ValueAtPlan),
    }
}

#[derive(Args, Debug)]
#[command(after_help = help_text::PLAN)]
pub struct PlanArgs {
    #[command(flatten)]
    pub subject: SubjectArgs,
    /// Save the plan, for `refloat run --plan`.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Show every step, also of a runbook with stages.
    #[arg(long)]
    pub full: bool,
}
