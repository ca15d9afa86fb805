//! `refloat run`: makes the plan, records the run in the journal, and executes it.

use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;

use crate::args::{CommonArgs, ParamArgs, PatienceArgs, SubjectArgs, owner, plan_file, planned, value_at_plan};
use crate::commands::diagnose::RecoveredCluster;
use crate::runtime::{self, VerbStop};
use crate::ui::execute::{self, AnswerArgs};
use crate::ui::passwords::PasswordArgs;
use crate::ui::signals::CancelHandle;
use crate::ui::{help_text, operator, print, space};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_check::{PlanAttempt, PlannedRunbook};
use refloat_controller::git::{self, Checkout};
use refloat_event::RunOrigin;
use refloat_exec::{Engine, NewRun};
use refloat_plan::{LateStart, Plan, StartStepError};
use refloat_transport::passwords::Passwords;
use refloat_transport::shared::{LinkHandover, SharedLinks};

#[derive(Args, Debug, Default)]
#[command(override_usage = USAGE, after_help = help_text::RUN)]
pub struct RunArgs {
    /// Runbook file, or a name from `refloat runbooks`.
    #[arg(value_name = "RUNBOOK", required_unless_present = "plan")]
    pub runbook: Option<PathBuf>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Limit the steps to these hosts, such as `web:!web-3`.
    #[arg(short, long, value_name = "SELECTOR", conflicts_with = "plan")]
    pub limit: Option<String>,
    /// Ask before each change.
    #[arg(long)]
    pub step: bool,
    /// Accept confirmations and default answers, unless the runbook is destructive.
    #[arg(long)]
    pub yes: bool,
    /// Answer the next question, for this plan only; repeatable.
    #[arg(long, value_name = "VALUE@PLAN", value_parser = value_at_plan, allow_hyphen_values = true)]
    pub confirm: Vec<(String, String)>,
    /// Run a plan saved by `refloat plan --out`.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["runbook", "inventory"])]
    pub plan: Option<PathBuf>,
    /// Skip earlier steps, except confirmations and guards.
    #[arg(long, value_name = "STEP")]
    pub from: Option<String>,
    /// Leave out this step; repeatable.
    #[arg(long, value_name = "STEP")]
    pub skip: Vec<String>,
    /// Start although this step is not ready; repeatable.
    #[arg(long, value_name = "STEP")]
    pub overrule: Vec<String>,
    /// Take over hosts locked by another run.
    #[arg(long, value_name = "OWNER", value_parser = owner)]
    pub takeover: Option<RunId>,
    /// Reason to record in the report.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    #[command(flatten)]
    pub patience: PatienceArgs,
    #[command(flatten)]
    pub password: PasswordArgs,
}

impl RunArgs {
    /// The subject of the plan, without `--plan`.
    pub fn subject(&self) -> SubjectArgs {
        let runbook = self.runbook.clone().unwrap_or_default();
        SubjectArgs { runbook, inventory: self.inventory.clone(), param: self.param.clone(), limit: self.limit.clone() }
    }
}

const USAGE: &str = "refloat run [OPTIONS] <RUNBOOK>\n       refloat run [OPTIONS] --plan <FILE>";

/// The connections that a diagnosis passes on to the run that it recommends.
pub struct OpenConnections {
    /// The ID that the links were opened with.
    pub run: RunId,
    pub links: Arc<SharedLinks>,
    pub passwords: Arc<Passwords>,
}

/// A plan that may start.
struct Prepared {
    plan: Arc<Plan>,
    origin: RunOrigin,
    checkout: Option<Checkout>,
    /// The paths of the steps of `--skip`.
    skip: Vec<String>,
    /// The same for `--overrule`.
    overrule: Vec<String>,
}

pub fn run(args: &RunArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    args.patience.apply();
    let prepared = prepare(args, common)?;
    runtime::block_on_hosts(execute_run(args, common, prepared, None))?.map_err(|stop| stop.exit(runtime::no_journal))
}

/// The same over the connections of a diagnosis.
pub async fn run_connected(args: &RunArgs, common: &CommonArgs, connected: OpenConnections) -> Result<Exit, Exit> {
    let prepared = prepare(args, common)?;
    Box::pin(execute_run(args, common, prepared, Some(connected))).await.map_err(|stop| stop.exit(runtime::no_journal))
}

fn prepare(args: &RunArgs, common: &CommonArgs) -> Result<Prepared, Exit> {
    operator::can_ask(args.step)?;
    let planned = if let Some(file) = &args.plan {
        plan_file::take(file, &args.param, common)?
    } else {
        planned::show(PlanAttempt::new(args.subject().inputs(), &args.param), common)?
    };
    planned.check_owners().map_err(|why| print::refusal(ReasonCode::UntrustedFile, why))?;
    let PlannedRunbook { plan, origin, files, .. } = planned;
    // a saved plan may be of another commit
    let checkout = args.plan.is_none().then(|| git::checkout(&files)).flatten();
    common.caller.check_plan(&plan)?;
    let digest = plan.digest.to_string();
    if let Some((_, wanted)) = args.confirm.iter().find(|(_, wanted)| !digest.starts_with(wanted.as_str())) {
        print::error(format!(
            "--confirm is for plan {wanted}, but this is plan {}: something has changed since.\n  Review it again: refloat plan …",
            plan.digest.short()
        ));
        return Err(Exit::Refused);
    }
    let skip = step_paths(&plan, "--skip", &args.skip)?;
    if let Some(gate) = plan.runbook.all_steps().iter().find(|step| skip.contains(&step.path) && step.needs_approval())
    {
        print::error(format!("--skip: `{}` needs approvers, so it cannot be skipped", gate.path));
        return Err(Exit::Refused);
    }
    let overrule = step_paths(&plan, "--overrule", &args.overrule)?;
    if let Some(step) = &args.from {
        begin_at(&plan, step, &skip)?;
    }
    Ok(Prepared { plan, origin, checkout, skip, overrule })
}

/// The paths of the steps that an option names.
fn step_paths(plan: &Plan, option: &str, names: &[String]) -> Result<Vec<String>, Exit> {
    names.iter().map(|name| refloat_plan::step_path(plan, name)).collect::<Result<_, _>>().map_err(|why| {
        print::error(format!("{option}: {why}"));
        Exit::Usage
    })
}

/// Prints which steps `--from` skips, and which guards it asks.
fn begin_at(plan: &Arc<Plan>, step: &str, skip: &[String]) -> Result<(), Exit> {
    let LateStart { left_out, guards, needs } = refloat_plan::start_at(plan, step, skip).map_err(|why| {
        print::error(format!("--from: {why}"));
        if matches!(why, StartStepError::NoStep { .. }) { Exit::Usage } else { Exit::Refused }
    })?;
    let can_start = needs.is_empty();
    if !can_start {
        print::error(format!("--from: cannot start at `{step}`: {}", Vec::from_iter(needs).join("; ")));
    } else if !left_out.is_empty() {
        errln!("Starting at {step}; skipping: {}.", left_out.join(", "));
    }
    if !guards.is_empty() {
        errln!("The guards before it are asked: {}. To leave one out, add --skip STEP.", guards.join(", "));
    }
    if can_start { Ok(()) } else { Err(Exit::Refused) }
}

async fn execute_run(
    args: &RunArgs,
    common: &CommonArgs,
    Prepared { plan, origin, checkout, skip, overrule }: Prepared,
    connected: Option<OpenConnections>,
) -> Result<Exit, VerbStop> {
    let handle = CancelHandle::new();
    let is_by_name = connected.is_none();
    let passwords = match &connected {
        Some(connected) => Arc::clone(&connected.passwords),
        None => args.password.read(&handle).await?,
    };
    let engine = Engine::open(&runtime::location(common)?, common.caller.job())?;
    space::warn(engine.journal()).await;
    // IDs sort in the order in which runs began
    let newest = if connected.is_some() { engine.journal().ids(1).await?.pop() } else { None };
    let connected = connected.filter(|connected| newest.is_none_or(|newest| newest < connected.run));
    let id = connected.as_ref().map(|connected| connected.run.clone()).or_else(|| common.caller.run());
    let reason = args.reason.as_deref();
    let from = args.from.clone();
    let takeover = args.takeover.clone();
    let answers = AnswerArgs::new(&plan, &args.confirm, args.yes).by_step(args.step);
    let approvers = common.caller.approvers(&plan.runbook);
    let recovered = if is_by_name { RecoveredCluster::of(&plan, &origin, &args.param, &passwords) } else { None };
    let new =
        NewRun { id, reason, origin: Some(origin), checkout, from, skip, overrule, takeover, approvers, drill: false };
    let session = engine.start(plan, new).await?;
    let closed = match connected {
        Some(connected) => {
            execute::attend_over(session, answers, Arc::new(LinkHandover(connected.links)), handle, common).await
        }
        None => execute::attend(session, answers, passwords, handle, common).await,
    };
    let exit = closed?.verdict.exit();
    if let Some(recovered) = recovered
        && exit == Exit::Ok
    {
        Box::pin(recovered.show(common)).await;
    }
    Ok(exit)
}
