//! `refloat duty`: lists, finishes or closes the work that a run left for unreachable hosts.

use clap::Args;

use super::runs;
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::cli::args::{Common, Output, Params, params, stored, value_at_plan};
use crate::cli::job;
use crate::cli::runtime::{self, Stop};
use crate::cli::ui::execute::{self, Answers};
use crate::cli::ui::passwords::PasswordArgs;
use crate::cli::ui::signals::CancelHandle;
use crate::cli::ui::{help_text, operator, print};
use crate::event::{Duty, Verdict};
use crate::exec::{Engine, Served};
use crate::journal::Location;

#[derive(Args, Debug)]
#[command(after_help = help_text::DUTY, mut_arg("param", params::of_secrets))]
pub struct DutyArgs {
    /// ID or number of a run, such as `@2`; without it, list the duties of all runs.
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// HOST or HOST/STEP [default: all open duties of the run].
    #[arg(value_name = "DUTY")]
    pub duties: Vec<String>,
    #[command(flatten)]
    pub param: Params,
    /// Confirm without asking, unless the runbook is destructive.
    #[arg(long)]
    pub yes: bool,
    /// Confirm without a terminal, as `duty@PLAN`; repeatable for further questions.
    #[arg(long, value_name = "VALUE@PLAN", value_parser = value_at_plan, allow_hyphen_values = true)]
    pub confirm: Vec<(String, String)>,
    /// Close the duties without doing anything on the hosts.
    #[arg(long, requires_all = ["duties", "reason"])]
    pub close: bool,
    /// Reason to record in the report.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    #[command(flatten)]
    pub password: PasswordArgs,
}

pub fn run(args: &DutyArgs, common: &Common) -> Result<Exit, Exit> {
    let location = runtime::location(common)?;
    let Some(run) = &args.run else { return runs::duties(common) };
    runtime::block_on_hosts(finish_duties(args, run, common, &location))?.map_err(|stop| {
        stop.exit(|error| {
            print::error(error);
            Exit::Unreachable
        })
    })
}

async fn finish_duties(args: &DutyArgs, run: &str, common: &Common, location: &Location) -> Result<Exit, Stop> {
    let engine = Engine::open(location, job::label())?;
    let run = engine.load(run).await?;
    let (id, duties, reason) = (run.id.clone(), run.duties(&args.duties)?, args.reason.as_deref());
    if duties.is_empty() && run.state.unproved().is_none() {
        outln!("Run {id} has no open duties.");
        return Ok(Exit::Ok);
    }
    if args.close {
        engine.close_duties(run, &duties, reason.unwrap_or_default()).await?;
        for duty in &duties {
            outln!("closed: {}", crate::report::escape(&duty.name()));
        }
        return Ok(Exit::Ok);
    }
    let bytes = engine.stored_plan(&run).await?.unwrap_or_default();
    let plan = stored::restore_run(&bytes, &run.state, &args.param, common)?;
    let answers = Answers::checked(&plan, &args.confirm, args.yes)?;
    let attended = operator::has_terminal() || !args.confirm.is_empty();
    let handle = CancelHandle::new();
    let passwords = args.password.read(&handle).await?;
    let session = engine.duty(plan, run, duties, reason, attended).await?;
    let (served, in_doubt) = execute::attend(session, answers, passwords, handle, common).await?;
    if common.output == Output::Text {
        print(&served, &id);
    }
    Ok(if in_doubt && exit(&served) != Exit::Detached { Exit::Attention } else { exit(&served) })
}

fn print(served: &[(Duty, Served)], run: &RunId) {
    outln!();
    for (duty, served) in served {
        let name = crate::report::escape(&duty.name());
        let said = match served {
            Served::Done => "done".to_owned(),
            Served::Unreachable(why) => format!("still open: host unreachable: {why}"),
            Served::Stopped(verdict, why) => format!("still open: {}: {why}", verdict.words()),
        };
        outln!("{name}: {}", crate::report::escape(&said));
    }
    let open = served.iter().filter(|(_, served)| *served != Served::Done);
    let open: Vec<String> = open.map(|(duty, _)| crate::report::escape(&duty.name())).collect();
    if !open.is_empty() {
        let which = if let [one] = open.as_slice() { one } else { "HOST/STEP" };
        outln!("When the cause is gone: refloat duty {run}");
        outln!("If the work is no longer needed: refloat duty {run} {which} --close --reason TEXT");
    }
}

/// The worst exit code of all.
fn exit(served: &[(Duty, Served)]) -> Exit {
    let rank = |exit: &Exit| match exit {
        Exit::Bug => 8,
        Exit::Attention => 7,
        Exit::Detached => 6,
        Exit::Cancelled => 5,
        Exit::Unreachable => 4,
        Exit::Refused => 3,
        Exit::Failed => 2,
        Exit::Text | Exit::Usage => 1,
        Exit::Ok => 0,
    };
    let of = |served: &Served| match served {
        Served::Done => Verdict::Recovered.exit(),
        Served::Unreachable(_) => Verdict::Unreachable.exit(),
        Served::Stopped(verdict, _) => verdict.exit(),
    };
    served.iter().map(|(_, served)| of(served)).max_by_key(rank).unwrap_or(Exit::Ok)
}
