//! `refloat duty`: lists, finishes or closes the work that a run left for unreachable hosts.

use std::sync::Arc;

use clap::Args;

use super::args::{Common, Output, name_and_value};
use super::execute::{self, Answers, Execution};
use super::passwords::PasswordArgs;
use super::runtime::{self, OrExit as _, Stop};
use super::session::{self, DUTY};
use super::signals::CancelHandle;
use super::{env, help_text, print, runs};
use crate::base::clock::{Clock, SystemClock};
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::base::secret::Redactor;
use crate::event::{Duty, RunState, Verdict};
use crate::exec::{Served, close_duties, serve_duties};
use crate::journal::{Journal, Location};

/// `refloat duty`
#[derive(Args, Debug)]
#[command(after_help = help_text::DUTY)]
pub struct DutyArgs {
    /// ID or number of a run, such as `@2`; without it, list the duties of all runs.
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// HOST or HOST/STEP [default: all open duties of the run].
    #[arg(value_name = "DUTY")]
    pub duties: Vec<String>,
    /// Set a secret, as `NAME=VALUE` or `HOST/NAME=VALUE`; repeatable.
    #[arg(short, long, value_name = "NAME=VALUE", value_parser = name_and_value)]
    pub param: Vec<(String, String)>,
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
    let location = session::location(&args.param, common)?;
    let Some(run) = &args.run else { return runs::duties(common) };
    runtime::block_on_hosts(finish_duties(args, run, common, &location))?.map_err(|stop| {
        stop.exit(|error| {
            print::error(error);
            Exit::Unreachable
        })
    })
}

async fn finish_duties(args: &DutyArgs, run: &str, common: &Common, location: &Location) -> Result<Exit, Stop> {
    let clock: Arc<dyn Clock> = Arc::new(SystemClock::default());
    let redactor = Redactor::default();
    let journal = Journal::open_at(location, Arc::clone(&clock), redactor.clone())?;
    let run = journal.find(run).await?;
    let events = journal.events(&run).await?;
    let now = RunState::fold(&events)?;
    let duties = choose(&now, &args.duties).or_exit(Exit::Usage)?;
    if duties.is_empty() {
        outln!("Run {run} has no open duties.");
        return Ok(Exit::Ok);
    }
    let before = session::own_end(&events);
    let resumed = session::resumed(DUTY, args.reason.as_deref(), &redactor);
    if args.close {
        let log = journal.resume_from(&now, resumed).await?;
        let reason = args.reason.as_deref().unwrap_or_default();
        close_duties(&log, &duties, &env::operator(), reason, before).await?;
        for duty in &duties {
            outln!("closed: {}", crate::report::escape(&duty.name()));
        }
        return Ok(Exit::Ok);
    }
    let stored = journal.blob(&run, &now.header().stored).await?.unwrap_or_default();
    let plan = session::restore(&stored, now.header().plan, &args.param, common)?;
    plan.teach(&redactor);
    let handle = CancelHandle::new();
    let passwords = args.password.read(&handle).await?;
    let _lock = session::lock(&plan, &journal, &run).await?;
    let log = journal.resume_from(&now, resumed).await?;
    let facts = session::facts(&run, &now);
    let execution = Execution {
        plan,
        log,
        facts,
        clock,
        before: Some(now),
        again: None,
        takeover: None,
        verb: DUTY,
        reporter: None,
        passwords,
    };
    let work = |setup| async move { Box::pin(serve_duties(setup, &duties, before)).await };
    let served = execute::carry_out(execution, Answers::default(), handle, common, work).await?;
    if common.output == Output::Text {
        print(&served, &run);
    }
    Ok(exit(&served))
}

/// Selects open duties; the error names an argument that matches none.
fn choose(state: &RunState, wanted: &[String]) -> Result<Vec<Duty>, String> {
    let open: Vec<Duty> = state.open_duties().cloned().collect();
    if wanted.is_empty() {
        return Ok(open);
    }
    let is = |duty: &Duty, wanted: &String| duty.host == *wanted || duty.name() == *wanted;
    if let Some(stranger) = wanted.iter().find(|wanted| !open.iter().any(|duty| is(duty, wanted))) {
        let names: Vec<String> = open.iter().map(Duty::name).collect();
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        return Err(format!("no open duty `{stranger}`; open duties: {names}"));
    }
    Ok(open.into_iter().filter(|duty| wanted.iter().any(|wanted| is(duty, wanted))).collect())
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
    if served.iter().any(|(_, served)| *served != Served::Done) {
        outln!("Try again: refloat duty {run}");
        outln!("If the work is no longer needed: refloat duty {run} HOST/STEP --close --reason TEXT");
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
