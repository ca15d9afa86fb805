//! `refloat resume`: continues an interrupted or failed run in this process.

mod choose;

use std::sync::Arc;

use clap::Args;

use super::args::{Common, name_and_value, owner, value_at_plan};
use super::execute::{self, Answers, Execution};
use super::passwords::PasswordArgs;
use super::runtime::{self, OrExit as _, Stop};
use super::signals::CancelHandle;
use super::{drift, env, help_text, job, operator, print, session};
use crate::base::clock::{Clock, SystemClock};
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::base::secret::Redactor;
use crate::event::{EventKind, Outcome, Phase, Resumed, RunState, UnitState};
use crate::exec::{self, Again, SKIPPED_BY};
use crate::journal::{Journal, Location};

/// `refloat resume`
#[derive(Args, Debug)]
#[command(after_help = help_text::RESUME)]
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
    pub mark: Vec<(String, Mark)>,
    /// Set a secret, as `NAME=VALUE` or `HOST/NAME=VALUE`; repeatable.
    #[arg(short, long, value_name = "NAME=VALUE", value_parser = name_and_value)]
    pub param: Vec<(String, String)>,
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
    pub password: PasswordArgs,
}

/// The outcome that a user found for an unknown unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// It took effect.
    Ok,
    /// It had no effect, and nothing of it still runs.
    Failed,
}

fn unit_and_outcome(text: &str) -> Result<(String, Mark), String> {
    match text.rsplit_once('=') {
        Some((unit, "ok")) if !unit.is_empty() => Ok((unit.to_owned(), Mark::Ok)),
        Some((unit, "failed")) if !unit.is_empty() => Ok((unit.to_owned(), Mark::Failed)),
        _ => Err("expected STEP@HOST=ok or STEP@HOST=failed".to_owned()),
    }
}

pub fn run(args: &ResumeArgs, common: &Common) -> Result<Exit, Exit> {
    operator::can_ask(args.step)?;
    let location = session::location(&args.param, common)?;
    runtime::block_on_hosts(resume_run(args, common, &location))?.map_err(|stop| stop.exit(session::failed))
}

async fn resume_run(args: &ResumeArgs, common: &Common, location: &Location) -> Result<Exit, Stop> {
    let handle = CancelHandle::new();
    let clock: Arc<dyn Clock> = Arc::new(SystemClock::default());
    let redactor = Redactor::default();
    let journal = Journal::open_at(location, Arc::clone(&clock), redactor.clone())?;
    let (run, changed) = choose::run(&journal, args.run.as_deref(), common).await?;
    let now = RunState::fold(&journal.events(&run).await?)?;
    job::check_sessions(&now).or_exit(Exit::Refused)?;
    let again = Again { changed, ..again(&now, args).or_exit(Exit::Usage)? };
    let marks = marks(&now, &args.mark, &redactor).or_exit(Exit::Usage)?;
    let Some(stored) = journal.blob(&run, &now.header().stored).await? else {
        print::error(format!(
            "run {run} cannot be resumed: its plan is missing from the state folder, or was changed; for details, run: refloat report {run} --verify"
        ));
        return Ok(Exit::Unreachable);
    };
    let plan = session::restore(&stored, now.header().plan, &args.param, common)?;
    if let Some(stranger) = again.skip.iter().find(|skip| !plan.runbook.all_steps().iter().any(|s| s.path == **skip)) {
        print::error(format!("run {run} has no step `{stranger}`; for its steps, run: refloat report {run}"));
        return Ok(Exit::Usage);
    }
    if let Some(gate) = plan.runbook.all_steps().iter().find(|s| again.skip.contains(&s.path) && s.needs_approval()) {
        print::error(format!("cannot skip `{}`: it needs approvers; to ask them: refloat resume {run}", gate.path));
        return Ok(Exit::Refused);
    }
    plan.teach(&redactor);
    execute::check_confirm(&plan, &args.confirm).or_exit(Exit::Refused)?;
    drift::tell(&plan, now.header(), &redactor, common);
    let passwords = args.password.read(&handle).await?;
    let _lock = session::lock(&plan, &journal, &run).await?;
    let resumed = session::resumed(Resumed::RESUME, args.reason.as_deref(), &redactor);
    let log = journal.resume_from(&now, Resumed { retry_failed: args.retry_failed, ..resumed }).await?;
    if !marks.is_empty() {
        log.record(marks).await?;
    }
    let facts = session::facts(&run, &now);
    let answers = Answers::new(&plan, &args.confirm, args.yes).by_step(args.step);
    let execution = Execution {
        plan,
        log,
        facts,
        clock,
        before: Some(now),
        again: Some(again),
        takeover: args.takeover.clone(),
        verb: Resumed::RESUME,
        reporter: None,
        passwords,
    };
    let closed = execute::carry_out(execution, answers, handle, common, exec::execute).await?;
    Ok(closed.verdict.exit())
}

fn again(now: &RunState, args: &ResumeArgs) -> Result<Again, String> {
    let run = &now.header().run;
    let place = |unit: &UnitState| format!("{} on {}", unit.start.unit.step, unit.start.unit.host());
    let interrupted = now.units().find(|unit| unit.start.unit.phase == Phase::Undo && unit.end.is_none());
    if args.retry_failed || !args.skip.is_empty() {
        if let Some(undo) = interrupted {
            let undo = place(undo);
            return Err(format!(
                "an undo was interrupted ({undo}); finish it before you retry or skip steps: refloat resume {run}"
            ));
        }
        if let Some(undo) = now.doubtful_undos().next() {
            let undo = place(undo);
            return Err(format!(
                "it is unknown whether this was undone: {undo}; check the host, then run: refloat undo {run}"
            ));
        }
    }
    for path in &args.skip {
        let open = now.units().find(|unit| unit.start.unit.step == *path && unit.end.is_none());
        if let Some(open) = open {
            let host = open.start.unit.host();
            return Err(format!(
                "the outcome of `{path}` on {host} is unknown; resume without --skip to ask the host, or set it with --mark {path}@{host}=ok"
            ));
        }
    }
    let why = args.reason.as_deref().map_or_else(String::new, |reason| format!(": {reason}"));
    Ok(Again {
        retry_failed: args.retry_failed,
        skip: args.skip.iter().cloned().collect(),
        skipped: format!("{SKIPPED_BY}{}{why}", env::operator()),
        ..Again::default()
    })
}

/// The events for `--mark`.
fn marks(now: &RunState, wanted: &[(String, Mark)], redactor: &Redactor) -> Result<Vec<EventKind>, String> {
    let doubtful: Vec<&UnitState> = now.units().filter(|unit| unit.is_unresolved()).collect();
    let mut marks = Vec::new();
    for (name, mark) in wanted {
        let mut meant = doubtful.iter().filter(|unit| has_name(unit, name));
        let unit = match (meant.next(), meant.next()) {
            (Some(unit), None) => unit,
            (None, _) => {
                let names: Vec<String> = doubtful.iter().map(|unit| unit_name(unit)).collect();
                let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
                return Err(format!("no unknown step `{name}`; unknown steps: {names}"));
            }
            (Some(one), Some(other)) => {
                let (one, other) = (one.start.key, other.start.key);
                return Err(format!(
                    "`{name}` is ambiguous; use the first characters of one of these keys: {one}, {other}"
                ));
            }
        };
        let by = env::operator();
        let outcome = match mark {
            Mark::Ok => Outcome::Changed,
            Mark::Failed => Outcome::Failed { reason: redactor.redact(format!("{by} marked it as failed")) },
        };
        marks.push(EventKind::UnitMarked { key: unit.start.key, outcome, by });
    }
    Ok(marks)
}

/// The name of a unit, such as `recover/fence@web-3`, with `:HOST` if it runs on another host.
fn unit_name(unit: &UnitState) -> String {
    let of = &unit.start.unit;
    match &of.on {
        Some(on) if on != of.host() => format!("{}@{}:{on}", of.step, of.host()),
        _ => format!("{}@{}", of.step, of.host()),
    }
}

fn has_name(unit: &UnitState, name: &str) -> bool {
    let key = unit.start.key.to_string();
    unit_name(unit) == name || (name.len() >= 4 && key.starts_with(name))
}
