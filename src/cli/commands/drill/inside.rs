//! Runs one drill inside the lab's network, shows its progress, and writes the result to the lab's folder.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

use super::progress;
use crate::args::CommonArgs;
use crate::commands::lab;
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::{live_output, print, usual_time};
use refloat_base::clock::{Clock, SystemClock};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::secret::Redactor;
use refloat_base::span::Sources;
use refloat_base::{BoxFuture, task};
use refloat_event::{NoteCode, RunMode};
use refloat_exec::{CancelSignal, Canceller, ClaimedRun, DryRunOptions, Engine, EngineError, NewRun};
use refloat_journal::{Journal, JournalError, JournalLocation};
use refloat_lab::Lab;
use refloat_lab::drill::{
    DrillObserver, DrillOutcome, DrillPart, DrillPhase, DrillSetup, DrillStage, LabDrills, PartInputs, carry_out,
    load_drill,
};
use refloat_plan::Plan;
use refloat_report as report;
use refloat_template::Value;
use refloat_transport::route::RoutingTransport;

/// The file in the lab's folder for the result.
pub const RESULT: &str = "drill.json";
/// The folder of the lab's own journal.
pub const JOURNAL: &str = "journal";

/// Runs a drill in the lab of a folder. `is_kept` if the lab outlasts it.
pub fn run(
    file: &Path,
    variant: Option<&str>,
    (quiet, is_kept): (bool, bool),
    common: &CommonArgs,
    dir: &Path,
) -> Result<Exit, Exit> {
    if common.caller.is_server() {
        print::errors_as_json();
    }
    let lab = Lab::open(dir).map_err(|error| lab::failed(&error))?;
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let outputs = LabDrills::read(&lab).map_err(|error| lab::failed(&error))?.outputs();
    let made = load_drill(file, &mut sources, &diags).and_then(|mut loaded| {
        let case = loaded.drill.cases.iter().find(|case| Some(case.name.value.as_str()) == variant)?.clone();
        let ready = loaded.prepare(&case, DrillStage::Lab(&lab, outputs.as_ref()), &mut sources, &diags)?;
        Some((loaded, case, ready))
    });
    print::findings(&sources, &diags.into_sorted(), common);
    let (mut loaded, case, ready) = made.ok_or(Exit::Text)?;
    let drill = loaded.drill.clone();
    let clock: Arc<dyn Clock> = Arc::new(SystemClock::default());
    let observer = Arc::new(Observer {
        location: runtime::location(common)?,
        journal: lab.dir().join(JOURNAL),
        clock: Arc::clone(&clock),
        reason: format!("drill {}", progress::name(&drill.name.value, &case.name.value)),
        quiet,
        verbosity: env::verbosity(common),
        recovering: AtomicBool::new(false),
    });
    let outcome = runtime::block_on_hosts(async {
        let (canceller, cancel) = CancelSignal::pair();
        let canceller = Arc::new(canceller);
        let _signals = task::spawn_owned(obey(Arc::clone(&canceller)));
        let secrets = Redactor::default();
        for plan in [&ready.setup, &ready.recover, &ready.verify] {
            plan.register_secrets(&secrets);
        }
        let prepare = &mut |outputs: &Value| {
            let diags = Diagnostics::new();
            let ready = loaded.prepare(&case, DrillStage::Lab(&lab, Some(outputs)), &mut sources, &diags);
            match &ready {
                Some(ready) => ready.recover.register_secrets(&secrets),
                None => drop(print::findings(&sources, &diags.into_sorted(), common)),
            }
            ready
        };
        let setup = DrillSetup { is_done: outputs.is_some(), is_kept, prepare };
        let mut outcome =
            carry_out(observer.clone(), (&drill, &case), (ready, setup), &lab, clock, (canceller, cancel)).await;
        // a run that lost the journal says nothing about the runbook, so a server repeats the drill
        let lost = observer.recovering.load(Ordering::SeqCst) && outcome.run.is_none();
        outcome.interrupted |= lost && common.caller.is_server();
        if let Err(error) = observer.note_unmet(&outcome, secrets).await {
            print::failure(&error);
        }
        outcome
    })?;
    let written = serde_json::to_vec(&outcome).map_err(std::io::Error::from);
    let written = written.and_then(|text| std::fs::write(dir.join(RESULT), text));
    written.map_err(|error| format!("{}: {error}", dir.join(RESULT).display())).or_exit(Exit::Unreachable)?;
    Ok(if outcome.as_expected { Exit::Ok } else { Exit::Failed })
}

/// The first signal stops the drill, also on the hosts; the second one quits at once.
async fn obey(canceller: Arc<Canceller>) {
    let (Ok(mut interrupt), Ok(mut terminate)) = (signal(SignalKind::interrupt()), signal(SignalKind::terminate()))
    else {
        return;
    };
    for again in [false, true] {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        if again {
            std::process::exit(Exit::Cancelled.code().into());
        }
        live_output::announce("Cancelling the drill and removing its lab.\nPress Ctrl-C again to quit at once.");
        let _ = canceller.more();
        let _ = canceller.more();
    }
}

/// Setup and verify use a journal in the lab's folder, which is removed with it; the run uses the user's journal.
struct Observer {
    location: JournalLocation,
    journal: PathBuf,
    clock: Arc<dyn Clock>,
    reason: String,
    quiet: bool,
    verbosity: report::Verbosity,
    /// Whether the drill has come to its run.
    recovering: AtomicBool,
}

impl Observer {
    /// Adds the unmet expectations to the run as a note: a run can succeed in a drill that fails, and its report must show that.
    async fn note_unmet(&self, outcome: &DrillOutcome, secrets: Redactor) -> Result<(), JournalError> {
        if outcome.unmet.is_empty() {
            return Ok(());
        }
        let Some(run) = outcome.run.as_ref() else { return Ok(()) };
        let text = format!("the drill was not as expected: {}", outcome.unmet.join("; "));
        let journal = Journal::open_at(&self.location, Arc::clone(&self.clock), secrets)?;
        journal.note_as(&journal.find(run).await?, NoteCode::DrillFailed, "the drill", &text).await
    }
}

impl DrillObserver for Observer {
    fn begin(
        &self,
        part: DrillPart,
        dry: Option<DryRunOptions>,
        plan: Arc<Plan>,
    ) -> BoxFuture<'_, Result<PartInputs, EngineError>> {
        Box::pin(async move {
            let real = part == DrillPart::Recover && dry.is_none();
            self.recovering.fetch_or(real, Ordering::SeqCst);
            let open =
                |location: &JournalLocation| Journal::open_at(location, Arc::clone(&self.clock), Redactor::default());
            let in_lab = open(&JournalLocation::local(&self.journal))?;
            let journal = if real { open(&self.location)? } else { in_lab.clone() };
            // the locks are in the lab: a drill and a real run do not block each other
            let engine = Engine::new(journal, Arc::clone(&self.clock)).with_locks(Some(in_lab));
            let new = NewRun { reason: Some(&self.reason), drill: true, ..NewRun::default() };
            let session = match dry {
                Some(dry) => engine.check(plan, new, dry).await?,
                None => engine.start(plan, new).await?,
            };
            let ClaimedRun { plan, log, .. } = &session.run;
            let transport = Arc::new(RoutingTransport::new(env::ssh_options(log.run().clone())));
            let shown = (real && !self.quiet).then(|| {
                let (questions, _) = watch::channel(0);
                let reporter = report::for_stdout(false, env::supports_cursor(), self.verbosity, log.activity());
                let usual = usual_time::look_up(&self.location, &plan.runbook.name.value, log.activity());
                let show = live_output::show(log.clone(), None, Arc::clone(&self.clock), reporter, questions);
                task::spawn(async move {
                    show.await;
                    drop(usual);
                })
            });
            Ok(PartInputs { session, transport, shown })
        })
    }

    fn phase(&self, phase: &DrillPhase) {
        match phase {
            DrillPhase::Steps(DrillPart::Recover, RunMode::Run) => {
                progress::clear(self.quiet);
            }
            DrillPhase::Steps(part, RunMode::Run) => progress::step(self.quiet, part.word()),
            DrillPhase::Steps(_, RunMode::Check) => progress::step(self.quiet, "check"),
            DrillPhase::Broken { words } => progress::broken(self.quiet, words),
            DrillPhase::Done { name, what, took } => {
                progress::clear(self.quiet);
                progress::phase(self.quiet, name, what, *took);
            }
        }
    }
}
