//! `refloat undo`: undoes the changes of a run that has ended or was interrupted.

use std::sync::Arc;

use clap::Args;

use super::args::{Common, Output, name_and_value, owner, value_at_plan};
use super::execute::{self, Answers, Execution};
use super::passwords::PasswordArgs;
use super::runtime::{self, OrExit as _, Stop};
use super::signals::CancelHandle;
use super::{help_text, print, session};
use crate::base::clock::{Clock, SystemClock};
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::base::secret::Redactor;
use crate::event::{Mode, Resumed, RunState};
use crate::exec::{self, Again, Undone};
use crate::journal::{Journal, Location, RunStatus};
use crate::report::escape;

/// `refloat undo`
#[derive(Args, Debug)]
#[command(after_help = help_text::UNDO)]
pub struct UndoArgs {
    /// ID or number of a run; `@1` is the latest.
    #[arg(value_name = "RUN")]
    pub run: String,
    /// Undo without asking, unless the runbook is destructive.
    #[arg(long)]
    pub yes: bool,
    /// Confirm without a terminal, as `undo@PLAN`.
    #[arg(long, value_name = "VALUE@PLAN", value_parser = value_at_plan, allow_hyphen_values = true)]
    pub confirm: Vec<(String, String)>,
    /// Set a secret, as `NAME=VALUE` or `HOST/NAME=VALUE`; repeatable.
    #[arg(short, long, value_name = "NAME=VALUE", value_parser = name_and_value)]
    pub param: Vec<(String, String)>,
    /// Take over hosts locked by another run.
    #[arg(long, value_name = "OWNER", value_parser = owner)]
    pub takeover: Option<RunId>,
    /// Reason to record in the report.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    #[command(flatten)]
    pub password: PasswordArgs,
}

pub fn run(args: &UndoArgs, common: &Common) -> Result<Exit, Exit> {
    let location = session::location(&args.param, common)?;
    runtime::block_on_hosts(undo_run(args, common, &location))?.map_err(|stop| stop.exit(session::failed))
}

async fn undo_run(args: &UndoArgs, common: &Common, location: &Location) -> Result<Exit, Stop> {
    let handle = CancelHandle::new();
    let clock: Arc<dyn Clock> = Arc::new(SystemClock::default());
    let redactor = Redactor::default();
    let journal = Journal::open_at(location, Arc::clone(&clock), redactor.clone())?;
    let run = journal.find(&args.run).await?;
    journal.is_ours(&run)?;
    if journal.summary(&run).await?.status == RunStatus::Alive {
        print::error(format!("run {run} is still running in another process; cancel it first: refloat cancel {run}"));
        return Ok(Exit::Refused);
    }
    let events = journal.events(&run).await?;
    let now = RunState::fold(&events)?;
    if now.header().mode == Mode::Check {
        outln!("Run {run} was a check; there is nothing to undo.");
        return Ok(Exit::Ok);
    }
    let stored = journal.blob(&run, &now.header().stored).await?.unwrap_or_default();
    let plan = session::restore(&stored, now.header().plan, &args.param, common)?;
    plan.teach(&redactor);
    if !exec::can_be_undone(&plan, &now) {
        outln!("Run {run} has no changes that can be undone.");
        return Ok(Exit::Ok);
    }
    execute::check_confirm(&plan, &args.confirm).or_exit(Exit::Refused)?;
    let passwords = args.password.read(&handle).await?;
    let _lock = session::lock(&plan, &journal, &run).await?;
    let log = journal.resume_from(&now, session::resumed(Resumed::UNDO, args.reason.as_deref(), &redactor)).await?;
    let facts = session::facts(&run, &now);
    let answers = Answers::new(&plan, &args.confirm, args.yes);
    let before = session::own_end(&events);
    let execution = Execution {
        plan,
        log,
        facts,
        clock,
        before: Some(now),
        // retries what an earlier undo could not undo
        again: Some(Again { retry_failed: true, ..Again::default() }),
        takeover: args.takeover.clone(),
        verb: Resumed::UNDO,
        reporter: None,
        passwords,
    };
    let work = |setup| exec::undo_run(setup, before);
    let undone = execute::carry_out(execution, answers, handle, common, work).await?;
    Ok(finish(&undone, common))
}

/// Prints why nothing was undone, which the last event of the run does not say.
fn finish(undone: &Undone, common: &Common) -> Exit {
    let (verdict, why, next) = match undone {
        Undone::Whole => return Exit::Ok,
        Undone::Partly => return Exit::Attention,
        Undone::Untouched { verdict, why, next } => (verdict, why, next),
    };
    if common.output == Output::Text {
        outln!("\nNothing was undone: {}", escape(why));
        for line in next {
            outln!("{}", escape(line));
        }
    }
    verdict.exit()
}
