//! `refloat resume`: continues an interrupted or failed run in this process.

use std::sync::Arc;

use clap::Args;

use crate::args::{CommonArgs, OutputFormat, ParamArgs, PatienceArgs, owner, params, stored, value_at_plan};
use crate::commands::diagnose::RecoveredCluster;
use crate::runtime::{self, VerbStop};
use crate::ui::execute::{self, AnswerArgs};
use crate::ui::passwords::PasswordArgs;
use crate::ui::signals::CancelHandle;
use crate::ui::{drift, help_text, operator, print, terminal};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_exec::{Engine, EngineError, MarkedOutcome, ResumeRequest, Resumption};
use refloat_journal::JournalLocation;
use refloat_report::escape;
use refloat_runbook::RiskLevel;
use refloat_transport::passwords::Passwords;

#[derive(Args, Debug, Default)]
#[command(after_help = help_text::RESUME, mut_arg("param", params::of_secrets))]
pub struct ResumeArgs {
    /// ID or number of a run, such as `@2` [default: the newest that can be resumed].
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// Retry failed steps.
    #[arg(long)]
    pub retry_failed: bool,
    /// Skip this step; repeatable.
    #[arg(long, value_name = "STEP")]
    pub skip: Vec<String>,
    /// Set the outcome of an unknown step; repeatable.
    #[arg(long, value_name = "UNIT=OUTCOME", value_parser = unit_and_outcome)]
    pub mark: Vec<(String, MarkedOutcome)>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Ask before each change.
    #[arg(long)]
    pub step: bool,
    /// Accept confirmations and default answers, unless the runbook is destructive.
    #[arg(long)]
    pub yes: bool,
    /// Answer the next question, for this plan only; repeatable.
    #[arg(long, value_name = "VALUE@PLAN", value_parser = value_at_plan, allow_hyphen_values = true)]
    pub confirm: Vec<(String, String)>,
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

fn unit_and_outcome(text: &str) -> Result<(String, MarkedOutcome), String> {
    match text.rsplit_once('=') {
        Some((unit, "ok")) if !unit.is_empty() => Ok((unit.to_owned(), MarkedOutcome::Ok)),
        Some((unit, "failed")) if !unit.is_empty() => Ok((unit.to_owned(), MarkedOutcome::Failed)),
        _ => Err("expected STEP@HOST=ok or STEP@HOST=failed".to_owned()),
    }
}

pub fn run(args: &ResumeArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    args.patience.apply();
    operator::can_ask(args.step)?;
    runtime::block_on_hosts(run_with(args, common, None))?
}

/// The same with the passwords that a diagnosis has asked for.
pub async fn run_with(args: &ResumeArgs, common: &CommonArgs, passwords: Option<Arc<Passwords>>) -> Result<Exit, Exit> {
    let location = runtime::location(common)?;
    Box::pin(resume_run(args, passwords, common, &location)).await.map_err(|stop| stop.exit(runtime::not_continued))
}

async fn resume_run(
    args: &ResumeArgs,
    passwords: Option<Arc<Passwords>>,
    common: &CommonArgs,
    location: &JournalLocation,
) -> Result<Exit, VerbStop> {
    let handle = CancelHandle::new();
    let engine = Engine::open(location, common.caller.job())?;
    let (run, found) = engine.load_resumable(args.run.as_deref()).await?;
    let is_unconfirmed = found.is_older && !terminal::is_attended(common);
    if found.is_older && !is_unconfirmed {
        let question = format!(
            "The newest run cannot be resumed. Resume the older run {} ({})?",
            run.id,
            escape(&run.state.header().runbook)
        );
        if !terminal::agrees(&question, false, &handle).await? {
            return Ok(Exit::Refused);
        }
    }
    if args.run.is_none() && common.output == OutputFormat::Text {
        let ended = found.verdict.map(|verdict| format!("it ended with the result: {}", verdict.words()));
        let why = ended.as_deref().unwrap_or("it was interrupted");
        sayln!("Resuming run {} ({}): {why}", run.id, escape(&run.state.header().runbook));
    }
    common.caller.check_sessions(&run.state)?;
    let request = ResumeRequest {
        retry_failed: args.retry_failed,
        skip: &args.skip,
        marks: &args.mark,
        reason: args.reason.as_deref(),
        takeover: args.takeover.clone(),
    };
    let resumption = Resumption::new(request, &run.state, found)?;
    let bytes = engine.stored_plan(&run).await?.ok_or_else(|| EngineError::PlanMissing(run.id.clone()))?;
    let plan = stored::restore_run(&bytes, &run.state, &args.param, common)?;
    if is_unconfirmed && plan.runbook.risk.value == RiskLevel::Destructive {
        print::error(format!(
            "this run is destructive, and not the newest; to resume it, name it: refloat resume {}",
            run.id
        ));
        return Ok(Exit::Refused);
    }
    resumption.check_skips(&plan, &run.id)?;
    let answers = AnswerArgs::checked(&plan, &args.confirm, args.yes)?.by_step(args.step);
    drift::tell(&plan, run.state.header(), &plan.redactor(), common);
    let is_by_name = passwords.is_none();
    let passwords = match passwords {
        Some(passwords) => passwords,
        None => args.password.read(&handle).await?,
    };
    let origin = if is_by_name { run.state.header().origin.as_ref() } else { None };
    let recovered = origin.and_then(|origin| RecoveredCluster::of(&plan, origin, &args.param, &passwords));
    let session = engine.resume(plan, run, resumption).await?;
    let exit = execute::attend(session, answers, passwords, handle, common).await?.verdict.exit();
    if let Some(recovered) = recovered
        && exit == Exit::Ok
    {
        Box::pin(recovered.show(common)).await;
    }
    Ok(exit)
}
