//! `refloat undo`: undoes the changes of a run that has ended or was interrupted.

use clap::Args;

use crate::args::{CommonArgs, OutputFormat, ParamArgs, owner, params, stored, value_at_plan};
use crate::runtime::{self, VerbStop};
use crate::ui::execute::{self, AnswerArgs};
use crate::ui::help_text;
use crate::ui::passwords::PasswordArgs;
use crate::ui::print;
use crate::ui::signals::CancelHandle;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_event::{RunMode, UnitState};
use refloat_exec::{self as exec, Engine, UndoResult};
use refloat_journal::JournalLocation;
use refloat_report::escape;

#[derive(Args, Debug)]
#[command(after_help = help_text::UNDO, mut_arg("param", params::of_secrets))]
pub struct UndoArgs {
    /// ID or number of a run; `@1` is the latest.
    #[arg(value_name = "RUN")]
    pub run: String,
    /// Undo without asking, unless the runbook is destructive.
    #[arg(long)]
    pub yes: bool,
    /// Undo nothing, and delete what the hosts keep for an undo.
    #[arg(long, conflicts_with_all = ["confirm", "takeover"])]
    pub discard: bool,
    /// Confirm without a terminal, as `undo@PLAN`.
    #[arg(long, value_name = "VALUE@PLAN", value_parser = value_at_plan, allow_hyphen_values = true)]
    pub confirm: Vec<(String, String)>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Take over hosts locked by another run.
    #[arg(long, value_name = "OWNER", value_parser = owner)]
    pub takeover: Option<RunId>,
    /// Reason to record in the report.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    #[command(flatten)]
    pub password: PasswordArgs,
}

pub fn run(args: &UndoArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let location = runtime::location(common)?;
    runtime::block_on_hosts(undo_run(args, common, &location))?.map_err(|stop| stop.exit(runtime::not_continued))
}

async fn undo_run(args: &UndoArgs, common: &CommonArgs, location: &JournalLocation) -> Result<Exit, VerbStop> {
    let handle = CancelHandle::new();
    let engine = Engine::open(location, common.caller.job())?;
    let run = engine.load_idle(&args.run).await?;
    common.caller.check_sessions(&run.state)?;
    if run.state.header().mode == RunMode::Check {
        sayln!("Run {} was a check; there is nothing to undo.", run.id);
        return Ok(Exit::Ok);
    }
    let bytes = engine.stored_plan(&run).await?.unwrap_or_default();
    let plan = stored::restore_run(&bytes, &run.state, &args.param, common)?;
    if args.discard {
        if run.state.closed().is_none() || run.state.units().any(UnitState::is_unresolved) {
            print::error(format!("the hosts may still work for run {0}; first end it: refloat resume {0}", run.id));
            return Ok(Exit::Refused);
        }
        if exec::kept(&run.state).is_none() {
            sayln!("Run {} keeps nothing on its hosts.", run.id);
            return Ok(Exit::Ok);
        }
    } else if !exec::can_be_undone(&plan, &run.state) {
        sayln!("Run {} has no changes that can be undone.", run.id);
        return Ok(Exit::Ok);
    }
    let answers = AnswerArgs::checked(&plan, &args.confirm, args.yes)?;
    let passwords = args.password.read(&handle).await?;
    let session = if args.discard {
        engine.discard(plan, run, args.reason.as_deref()).await?
    } else {
        Box::pin(engine.undo(plan, run, args.reason.as_deref(), args.takeover.clone())).await?
    };
    Ok(finish(&execute::attend(session, answers, passwords, handle, common).await?, common))
}

/// Prints why nothing was undone, which the last event of the run does not say.
fn finish(undone: &UndoResult, common: &CommonArgs) -> Exit {
    let (verdict, why, next) = match undone {
        UndoResult::Whole => return Exit::Ok,
        UndoResult::Discarded { missed } if missed.is_empty() => return Exit::Ok,
        UndoResult::Discarded { missed } => {
            print::error(format!(
                "cannot delete it on {}; repeat the command when you can log in there",
                escape(&missed.join(", "))
            ));
            return Exit::Failed;
        }
        UndoResult::Partly => return Exit::Attention,
        UndoResult::Untouched { verdict, why, next } => (verdict, why, next),
    };
    if common.output == OutputFormat::Text {
        sayln!("\nNothing was undone: {}", escape(why));
        for line in next {
            sayln!("{}", escape(line));
        }
    }
    verdict.exit()
}
