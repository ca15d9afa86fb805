//! One `refloat run`, `resume` or `undo`, through the engine as the command line uses it.

use std::fs;
use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use refloat_base::diag::{Diagnostics, Severity};
use refloat_base::ids::RunId;
use refloat_base::secret::{Redactor, SecretError};
use refloat_base::span::Sources;
use refloat_event::{RunEnd, RunOrigin};
use refloat_exec::{
    CancelSignal, Canceller, Engine, EngineError, JournalBreakdown, NewRun, ResumeRequest, Resumption, RunSession,
    SessionWiring, UndoResult, can_be_undone,
};
use refloat_inventory::InventoryReader;
use refloat_journal::Journal;
use refloat_plan::Plan;
use refloat_project::PlanInputs;
use refloat_transport::reconnecting::ReconnectingTransport;
use tempfile::TempDir;
use tokio::sync::Notify;

use super::Stage;
use super::history::{Exit, Process};
use super::link::StageTransport;
use super::person::{Person, TOKEN, Typed, Verb};
use crate::story::{Story, yaml};

const COLLEAGUES: &str = "sim/other";
const COLLEAGUES_TEXT: &str = "
runbook: sim/other
risk: reversible
steps:
  - { id: s200, hosts: all, run: 'change s200 {{host.name}} none none', undo: none, why: It is small. }
";

/// In simulated time, which passes at once while all tasks wait. No generated runbook waits so long.
const HUNG: Duration = Duration::from_hours(24);

/// The files of a story, and its plan.
pub struct Project {
    folder: TempDir,
    plan: Arc<Plan>,
}

impl Project {
    pub fn write(story: &Story) -> Result<Self, String> {
        // the journal syncs its files
        let folder = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).expect("a folder");
        fs::create_dir_all(folder.path().join("runbooks/sim")).expect("a folder");
        fs::write(folder.path().join("inventory.yaml"), yaml::inventory(story.webs)).expect("a file");
        let mut runbooks = yaml::runbooks(&story.book);
        runbooks.push((COLLEAGUES.to_owned(), COLLEAGUES_TEXT.to_owned()));
        for (name, text) in runbooks {
            fs::write(runbook_file(folder.path(), &name), text).expect("a file");
        }
        Ok(Self { plan: plan(folder.path(), yaml::RUNBOOK)?, folder })
    }

    fn journal(&self) -> PathBuf {
        self.folder.path().join("journal")
    }

    pub fn journal_files(&self) -> Vec<Vec<u8>> {
        let runs = fs::read_dir(self.journal().join("blobs")).into_iter().flatten().flatten();
        let files = runs.flat_map(|run| fs::read_dir(run.path()).into_iter().flatten().flatten());
        files.filter_map(|file| fs::read(file.path()).ok()).collect()
    }
}

fn runbook_file(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("runbooks/{name}.yaml"))
}

struct FileReader;

impl InventoryReader for FileReader {
    fn read(&self, source: &Path, _: &[PathBuf]) -> std::io::Result<String> {
        fs::read_to_string(source)
    }
}

fn plan(folder: &Path, name: &str) -> Result<Arc<Plan>, String> {
    let inputs = PlanInputs {
        runbook: &runbook_file(folder, name),
        inventory: &[folder.join("inventory.yaml")],
        params: &[("token".to_owned(), TOKEN.to_owned())],
        limit: None,
        shared: true,
        dry: false,
        read: &FileReader,
        env: &|_| None,
        secrets: &|_| Err(SecretError::NoHome),
    };
    let diags = Diagnostics::new();
    let planned = refloat_project::plan(inputs, &mut Sources::default(), &diags);
    let first_error = diags.into_sorted().into_iter().find(|it| it.severity == Severity::Error);
    match (planned, first_error) {
        (_, Some(error)) => Err(format!("{}: {}", error.code, error.message)),
        (planned, None) => Ok(planned.expect("a plan or an error").plan),
    }
}

/// The ways to stop a process.
#[derive(Clone)]
pub struct Signals {
    pub canceller: Canceller,
    pub killed: Arc<Notify>,
}

/// How a process has ended, and what it has printed.
type Ended = (Exit, Vec<String>);

/// Runs a command of the person, and returns the index of its process.
pub async fn run(stage: &Arc<Stage>, typed: Typed) -> usize {
    Launch::new(stage, typed, Arc::clone(&stage.project.plan), false).wait().await
}

pub async fn run_colleague(stage: Arc<Stage>, takeover: Option<String>) {
    let plan = plan(stage.project.folder.path(), COLLEAGUES).expect("a valid runbook");
    Launch::new(&stage, Typed { takeover, ..Typed::new_run() }, plan, true).wait().await;
}

struct Launch<'a> {
    stage: &'a Arc<Stage>,
    process: usize,
    typed: Typed,
    plan: Arc<Plan>,
    cancel: CancelSignal,
    killed: Arc<Notify>,
}

impl<'a> Launch<'a> {
    fn new(stage: &'a Arc<Stage>, typed: Typed, plan: Arc<Plan>, is_colleague: bool) -> Self {
        let mut state = stage.state.lock();
        let began = state.note(format!("{}$ {typed}", if is_colleague { "colleague" } else { "" }));
        let process = state.history.processes.len();
        let troubled = state.runners.iter().filter(|(_, runner)| !runner.is_up).map(|(host, _)| *host).collect();
        state.history.processes.push(Process {
            typed: typed.clone(),
            run: typed.run.clone(),
            is_colleague,
            began,
            ended: began,
            interrupted: None,
            troubled,
            met_lock: false,
            left_locked: Vec::new(),
            exit: Exit::Killed,
            said: Vec::new(),
        });
        let (canceller, cancel) = CancelSignal::pair();
        let killed = Arc::new(Notify::new());
        state.alive.insert(process, Signals { canceller, killed: Arc::clone(&killed) });
        Self { stage, process, typed, plan, cancel, killed }
    }

    async fn wait(self) -> usize {
        let crashed = |why: &str| (Exit::Crashed, vec![why.to_owned()]);
        let ended = tokio::select! {
            biased;
            () = self.killed.notified() => None,
            ended = AssertUnwindSafe(Box::pin(self.carry_out())).catch_unwind() => Some(match ended {
                Ok(ended) => ended.unwrap_or_else(|error| (Exit::Rejected, vec![error.to_string()])),
                Err(_) => crashed("it has panicked"),
            }),
            () = tokio::time::sleep(HUNG) => Some(crashed("it hangs")),
        };
        let mut state = self.stage.state.lock();
        let (exit, said) = state.alive.remove(&self.process).and(ended).unwrap_or((Exit::Killed, Vec::new()));
        let ended = state.note(format!("exit of `{}`: {exit:?}: {}", self.typed, said.join("\n")));
        let run = &state.history.processes[self.process].run;
        let locked = state.runners.iter().filter(|(_, runner)| runner.holder() == Some(run));
        let left_locked = locked.map(|(host, _)| *host).collect();
        let process = &mut state.history.processes[self.process];
        process.ended = ended;
        process.left_locked = left_locked;
        process.exit = exit;
        process.said = said;
        self.process
    }

    async fn carry_out(&self) -> Result<Ended, EngineError> {
        let stage = Arc::clone(self.stage);
        let process = self.process;
        let store = self.stage.store.filtered(move |rows| stage.lets_write(process, rows));
        let journal = Journal::in_memory(&self.stage.project.journal(), store, Arc::clone(self.stage) as _)?;
        let engine = Engine::new(journal, Arc::clone(self.stage) as _);
        let plan = Arc::clone(&self.plan);
        let Typed { verb, run, retry_failed, skip, marks, takeover } = &self.typed;
        let takeover = takeover.as_deref().and_then(RunId::parse);
        match verb {
            Verb::Run => {
                let new = NewRun { origin: Some(self.origin()), takeover, ..NewRun::default() };
                Ok(Box::pin(self.execute(engine.start(plan, new).await?, |end, _| closed(&end))).await)
            }
            Verb::Resume => {
                let (stored, found) = engine.load_resumable(Some(run)).await?;
                let request = ResumeRequest { retry_failed: *retry_failed, skip, marks, reason: None, takeover };
                let resumption = Resumption::new(request, &stored.state, found)?;
                resumption.check_skips(&plan, &stored.id)?;
                Ok(Box::pin(self.execute(engine.resume(plan, stored, resumption).await?, |end, _| closed(&end))).await)
            }
            Verb::Undo => {
                let stored = engine.load_idle(run).await?;
                if !can_be_undone(&plan, &stored.state) {
                    return Ok((Exit::NothingUndone, vec!["it has no changes that can be undone".to_owned()]));
                }
                Ok(Box::pin(self.execute(Box::pin(engine.undo(plan, stored, None, takeover)).await?, undone)).await)
            }
        }
    }

    fn origin(&self) -> RunOrigin {
        let text = |text: &str| Redactor::default().redact(text);
        RunOrigin {
            runbook: text(&self.plan.runbook.name.value),
            inventory: vec![text("inventory.yaml")],
            vars: Vec::new(),
            params: Vec::new(),
            defaults: Vec::new(),
            limit: None,
        }
    }

    /// `tell` gets the result, and the last end of the run.
    async fn execute<T>(&self, session: RunSession<T>, tell: fn(T, Option<RunEnd>) -> Ended) -> Ended {
        let log = session.run.log.clone();
        let hosts = StageTransport::new(Arc::clone(self.stage), self.process, log.run().to_string());
        let transport = Arc::new(ReconnectingTransport::new(Arc::new(hosts)));
        let person = Arc::new(Person { stage: Arc::clone(self.stage), process: self.process });
        match session.execute(SessionWiring::new(transport, person, self.cancel.clone())).await {
            Ok(result) => tell(result, log.with_state(|state| state.closed().map(|(_, end)| end.clone()))),
            Err(JournalBreakdown { error, .. }) => (Exit::Crashed, vec![format!("{error:?}")]),
        }
    }
}

fn closed(end: &RunEnd) -> Ended {
    let lines = std::iter::once(&end.reason.text).chain(&end.next);
    (Exit::Ended(end.verdict), lines.map(ToString::to_string).collect())
}

fn undone(result: UndoResult, end: Option<RunEnd>) -> Ended {
    let said = end.map(|end| closed(&end).1).unwrap_or_default();
    match result {
        UndoResult::Whole => (Exit::AllUndone, said),
        UndoResult::Partly => (Exit::PartlyUndone, said),
        UndoResult::Untouched { why, next, .. } => (Exit::NothingUndone, [vec![why], next].concat()),
        UndoResult::Discarded { .. } => unreachable!("nobody discards"),
    }
}
