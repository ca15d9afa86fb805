//! `refloat duty`: lists, finishes or closes the work that a run left for unreachable hosts.

use std::path::PathBuf;
use std::sync::Arc;

use clap::{ArgGroup, Args};

use super::{record, runs};
use crate::args::{CommonArgs, OutputFormat, ParamArgs, load, params, stored, value_at_plan};
use crate::runtime::{self, VerbStop};
use crate::ui::execute::{self, AnswerArgs};
use crate::ui::passwords::PasswordArgs;
use crate::ui::signals::CancelHandle;
use crate::ui::{help_text, operator, print};
use refloat_base::exit::Exit;
use refloat_base::hooks::is_hook;
use refloat_base::ids::RunId;
use refloat_event::{Duty, Verdict};
use refloat_exec::{DutyResult, Engine, StoredRun};
use refloat_inventory::Inventory;
use refloat_journal::{JournalLocation, ListedRun};
use refloat_plan::Plan;
use refloat_report::escape;
use refloat_transport::passwords::Passwords;
use refloat_view::DutyView;

#[derive(Args, Debug, Default)]
#[command(after_help = help_text::DUTY, mut_arg("param", params::of_secrets))]
#[command(group = ArgGroup::new("closed").args(["duties", "inventory"]).multiple(true))]
pub struct DutyArgs {
    /// ID or number of a run, such as `@2`; without it, list the duties of all runs.
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// HOST or HOST/STEP [default: all open duties of the run].
    #[arg(value_name = "DUTY")]
    pub duties: Vec<String>,
    /// Reach the hosts at the addresses that the run's inventory has now; repeatable.
    #[arg(short, long, value_name = "FILE", requires = "run")]
    pub inventory: Vec<PathBuf>,
    #[command(flatten)]
    pub param: ParamArgs,
    /// Confirm without asking, unless the runbook is destructive.
    #[arg(long)]
    pub yes: bool,
    /// Confirm without a terminal, as `duty@PLAN`; repeatable for further questions.
    #[arg(long, value_name = "VALUE@PLAN", value_parser = value_at_plan, allow_hyphen_values = true)]
    pub confirm: Vec<(String, String)>,
    /// Close the duties without doing them; with -i and no DUTY, close the run's record on the hosts.
    #[arg(long, requires_all = ["closed", "reason"])]
    pub close: bool,
    /// Reason to record in the report.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    #[command(flatten)]
    pub password: PasswordArgs,
}

pub fn run(args: &DutyArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    if args.run.is_none() {
        return runs::duties(common);
    }
    if args.close && args.duties.is_empty() {
        return runtime::block_on_hosts(record::close(args, common))?;
    }
    runtime::block_on_hosts(run_with(args, common, None))?
}

/// Finishes the duties of a run, with the passwords that a diagnosis has asked for.
pub async fn run_with(args: &DutyArgs, common: &CommonArgs, passwords: Option<Arc<Passwords>>) -> Result<Exit, Exit> {
    let location = runtime::location(common)?;
    let run = args.run.as_deref().unwrap_or_default();
    let now = (!args.inventory.is_empty()).then(|| load::fresh(&args.inventory, common)).transpose();
    // a page cannot leave -i out, so a job goes by the stored addresses while the inventory is down
    let now = if common.caller.job().is_some() { now.ok().flatten() } else { now? };
    let now = now.map(|(inventory, _)| inventory);
    Box::pin(finish_duties(args, (run, now), passwords, common, &location)).await.map_err(|stop| {
        stop.exit(|error| {
            print::error(error);
            Exit::Unreachable
        })
    })
}

/// Closes duties of one run that the servers show to be done.
pub async fn close_done(done: &[DutyView], common: &CommonArgs) -> Result<(), Box<dyn std::error::Error>> {
    let engine = Engine::open(&crate::env::location(common)?, None)?;
    let run = engine.load(&done[0].run).await?;
    let is_done = |duty: &&Duty| done.iter().any(|finished| finished.host == duty.host && finished.step == duty.step);
    let id = run.id.clone();
    let duties = run.state.open_duties().filter(is_done).cloned().collect::<Vec<_>>();
    engine.close_duties(run, &duties, "a later run has fenced the server, or has made it a member").await?;
    let row = ListedRun::of(&engine.load(id.as_str()).await?.state);
    let since = row.updated;
    super::notify::tell_of_run(row, since, common).await;
    Ok(())
}

async fn finish_duties(
    args: &DutyArgs,
    (run, now): (&str, Option<Inventory>),
    passwords: Option<Arc<Passwords>>,
    common: &CommonArgs,
    location: &JournalLocation,
) -> Result<Exit, VerbStop> {
    let engine = Engine::open(location, common.caller.job())?;
    let run = engine.load(run).await?;
    common.caller.check_sessions(&run.state)?;
    let mut duties: Vec<Duty> = if common.caller.job().is_some() {
        // an earlier process of the job may have finished some
        run.state.open_duties().filter(|duty| args.duties.contains(&duty.name())).cloned().collect()
    } else {
        run.duties(&args.duties)?
    };
    let id = run.id.clone();
    let reason = args.reason.as_deref();
    let owes_work = args.close || run.state.owes_work();
    if duties.extract_if(.., |duty| !owes_work && !is_hook(&duty.step)).count() > 0 {
        let line = format!("Run {id} has left no change, so it owes no work until it is resumed.");
        match common.output {
            OutputFormat::Text => sayln!("{line}"),
            OutputFormat::Json => errln!("{line}"),
        }
    }
    // a pause stays unless it is named
    let stays: Vec<Duty> =
        duties.extract_if(.., |duty| duty.is_pause() && !args.close && !args.duties.contains(&duty.name())).collect();
    if duties.is_empty() && common.output == OutputFormat::Text {
        for duty in &stays {
            let name = escape(&duty.name());
            sayln!("{name}: stays until the host is back in service. To lift it now: refloat duty {id} {name}");
        }
    }
    if duties.is_empty() && run.state.unproved().is_none() {
        print_replaced(&run, &args.duties, common);
        if run.state.open_duties().next().is_none() {
            outln!("Run {id} has no pending work.");
        }
        return Ok(Exit::Ok);
    }
    if args.close {
        print_replaced(&run, &args.duties, common);
        engine.close_duties(run, &duties, reason.unwrap_or_default()).await?;
        for duty in &duties {
            outln!("closed: {}", escape(&duty.name()));
        }
        let row = ListedRun::of(&engine.load(id.as_str()).await?.state);
        let since = row.updated;
        super::notify::tell_of_run(row, since, common).await;
        return Ok(Exit::Ok);
    }
    let bytes = engine.stored_plan(&run).await?.unwrap_or_default();
    let mut plan = stored::restore_run(&bytes, &run.state, &args.param, common)?;
    let run = engine.close_replaced(&plan, run).await?;
    print_replaced(&run, &args.duties, common);
    duties.retain(|duty| run.state.open_duties().any(|open| open == duty));
    if duties.is_empty() && run.state.unproved().is_none() {
        super::notify::tell_of_run(ListedRun::of(&run.state), run.state.last_at(), common).await;
        return Ok(Exit::Ok);
    }
    let mut reasons: Vec<String> = args.reason.iter().cloned().collect();
    let now = now.filter(|now| common.caller.job().is_none() || now.name() == plan.inventory.name());
    if let (Some(now), Some(plan)) = (now, Arc::get_mut(&mut plan)) {
        reasons.extend(follow(plan, &now)?);
    }
    let reason = (!reasons.is_empty()).then(|| reasons.join("; "));
    let answers = AnswerArgs::checked(&plan, &args.confirm, args.yes)?;
    // other answers are for the questions of the runbook
    let is_confirmed = args.confirm.iter().any(|(answer, _)| answer == "duty");
    let attended = operator::has_terminal() || is_confirmed || common.caller.job().is_some();
    let handle = CancelHandle::new();
    let passwords = match passwords {
        Some(passwords) => passwords,
        None => args.password.read(&handle).await?,
    };
    let session = engine.duty(plan, run, duties, reason.as_deref(), attended).await?;
    let (served, in_doubt) = execute::attend(session, answers, passwords, handle, common).await?;
    // a sitting has shown each that is done
    if common.output == OutputFormat::Text && !(common.in_sitting && exit(&served) == Exit::Ok) {
        print(&served, &id);
    }
    Ok(if in_doubt && exit(&served) != Exit::Detached { Exit::Attention } else { exit(&served) })
}

/// Updates the plan's hosts to their current addresses. Prints the moves, and returns them for the report.
fn follow(plan: &mut Plan, now: &Inventory) -> Result<Vec<String>, Exit> {
    if plan.inventory.name() != now.name() {
        let own = escape(plan.inventory.name());
        let other = escape(now.name());
        print::error(format!("the run used the inventory `{own}`, not `{other}`; name its own, or leave -i out"));
        return Err(Exit::Usage);
    }
    let moved = plan.inventory.follow(now).into_iter().map(|host| {
        let port = host.port.map(|port| format!(", port {port}")).unwrap_or_default();
        format!("{} has moved to {}{port}", host.name, host.address)
    });
    Ok(moved.inspect(|line| errln!("{}", escape(line))).collect())
}

/// Names the runs that have replaced the wanted duties.
fn print_replaced(run: &StoredRun, wanted: &[String], common: &CommonArgs) {
    for duty in run.replaced(wanted) {
        let Some(later) = duty.replaced_by() else { continue };
        let line = format!("{}: replaced by run {later}, so it is not done", escape(&duty.name()));
        match common.output {
            OutputFormat::Text => sayln!("{line}"),
            OutputFormat::Json => errln!("{line}"),
        }
    }
}

fn print(served: &[(Duty, DutyResult)], run: &RunId) {
    outln!();
    for (duty, served) in served {
        sayln!("{}: {}", escape(&duty.name()), escape(&served.words()));
    }
    let open = served.iter().filter(|(_, served)| *served != DutyResult::Done);
    let open: Vec<String> = open.map(|(duty, _)| escape(&duty.name())).collect();
    if !open.is_empty() {
        let which = if let [one] = open.as_slice() { one } else { "HOST/STEP" };
        sayln!("When the cause is gone: refloat duty {run}");
        sayln!("If a host has a new address: refloat duty {run} -i INVENTORY");
        sayln!("If the work is no longer needed: refloat duty {run} {which} --close --reason TEXT");
    }
}

/// The worst exit code of all.
fn exit(served: &[(Duty, DutyResult)]) -> Exit {
    let rank = |exit: &Exit| match exit {
        Exit::Bug => 8,
        Exit::Attention => 7,
        Exit::Detached => 6,
        Exit::Cancelled => 5,
        Exit::Unreachable => 4,
        Exit::Refused => 3,
        Exit::Failed | Exit::HandedOver | Exit::SymptomRemains => 2,
        Exit::Text | Exit::Usage => 1,
        Exit::Ok => 0,
    };
    let of = |served: &DutyResult| match served {
        DutyResult::Done => Verdict::Recovered.exit(),
        DutyResult::Unreachable(_) => Verdict::Unreachable.exit(),
        DutyResult::Stopped(verdict, _) => verdict.exit(),
    };
    served.iter().map(|(_, served)| of(served)).max_by_key(rank).unwrap_or(Exit::Ok)
}
