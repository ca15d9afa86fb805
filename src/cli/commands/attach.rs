//! `refloat attach`: shows the progress of a run in another process.

use clap::Args;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

use crate::args::{CommonArgs, OutputFormat};
use crate::env;
use crate::runtime::{self, VerbStop};
use crate::ui::{help_text, live_output, print, usual_time};
use refloat_base::clock::SystemClock;
use refloat_base::exit::Exit;
use refloat_event::{EventKind, RunState};
use refloat_journal::{Journal, JournalLocation};
use refloat_report as report;

#[derive(Args, Debug)]
#[command(after_help = help_text::ATTACH)]
pub struct AttachArgs {
    /// ID or number of a run, such as `@2` [default: the latest run].
    #[arg(value_name = "RUN")]
    pub run: Option<String>,
    /// Show only new events.
    #[arg(long)]
    pub from_now: bool,
}

pub fn run(args: &AttachArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| watch_run(args, common, location).await)
}

async fn watch_run(args: &AttachArgs, common: &CommonArgs, location: &JournalLocation) -> Result<Exit, VerbStop> {
    let journal = Journal::read_at(location)?;
    let run = runtime::find_run(&journal, args.run.as_deref()).await?;
    let known = if args.from_now { Some(RunState::fold(&journal.events(&run).await?)?) } else { None };
    let events = journal.follow(&run, known.as_ref().map_or(1, |state| state.last_seq() + 1));
    let activity = watch::Sender::default();
    let mut reporter = report::for_stdout(
        common.output == OutputFormat::Json,
        env::supports_cursor(),
        env::verbosity(common),
        &activity,
    );
    let summary = if activity.is_closed() { None } else { journal.summary(&run).await.ok() };
    let _usual = summary.map(|run| usual_time::look_up(location, &run.state.header().runbook, &activity));
    let (questions, _) = watch::channel(0);
    let interrupted = signal(SignalKind::interrupt());
    let clock = SystemClock::default();
    let shown = tokio::select! {
        shown = live_output::follow(events, known, &clock, &mut *reporter, &questions, false) => shown,
        () = async {
            match interrupted {
                Ok(mut interrupted) => drop(interrupted.recv().await),
                Err(_) => std::future::pending().await,
            }
        } => {
            reporter.pause();
            errln!("\nStopped watching; the run continues.\nWatch it again: refloat attach {run}\nCancel it: refloat cancel {run}");
            return Ok(Exit::Detached);
        }
    };
    reporter.pause();
    let history = journal.history(&run).await?;
    let (Some(shown), None) = (shown, history.damage) else {
        print::error(format!(
            "the history of run {run} is corrupt from here on; for details, run: refloat report {run} --verify"
        ));
        return Ok(Exit::Unreachable);
    };
    if let Some((_, closed)) = shown.closed() {
        reporter.finish(&shown, Some(history.head));
        return Ok(closed.verdict.exit());
    }
    let note = |event: &&refloat_event::Event| !matches!(event.kind, EventKind::Noted { .. });
    let last = history.events.iter().rev().find(note).map(|event| event.at.rfc3339()).unwrap_or_default();
    print::error(format!(
        "run {run} was interrupted; its last event is from {last}\n  What may have run: refloat report {run}\n  Resume it: refloat resume {run}"
    ));
    Ok(Exit::Detached)
}
