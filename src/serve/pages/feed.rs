//! One task for each watched run. It renders the run on each change, and all watchers share the result.
//!
//! The task reads only through the journal, so it continues whichever process executes the run next.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{Stream, stream};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::live::Section;
use super::run_controls::Status;
use super::run_next::Next;
use super::run_output;
use super::run_sections::{self, Sections};
use crate::app::App;
use crate::folder::blocking;
use crate::problem::HttpProblem;
use refloat_base::ids::RunId;
use refloat_base::sync::Mutex;
use refloat_base::task;
use refloat_event::RunState;
use refloat_journal::{ListedRun, RunStatus};
use refloat_report::RecordedRun;

/// The shortest pause between polls. After a slow poll, the pause is twice its duration, up to [`LONGEST_PAUSE`].
const PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// The pause between two requests for the output of running steps.
const OUTPUT_EVERY: Duration = Duration::from_millis(700);

/// A run at one moment.
pub(super) struct Frame {
    recorded: Arc<RecordedRun>,
    pub sections: Arc<Sections>,
    pub progress: Section,
    pub live: Live,
    pub status: Status,
    pub next: Arc<Next>,
}

impl Frame {
    pub fn summary(&self) -> Section {
        let is_taken_over = self.status.served && self.status.listed.is_cut_off();
        if is_taken_over { run_sections::takeover() } else { self.sections.summary.clone() }
    }
}

/// The output of running steps, and the time it was requested.
#[derive(Clone)]
pub(super) struct Live {
    pub section: Section,
    asked: Option<Instant>,
}

impl Live {
    /// Keeps the previous output if the process does not answer.
    async fn read(app: &App, run: &ListedRun, state: &RunState, last: Option<Self>) -> Self {
        let nothing = || Self { section: run_output::running(&[]), asked: None };
        if state.open_units().next().is_none() {
            return nothing();
        }
        let last = last.unwrap_or_else(nothing);
        if last.asked.is_some_and(|at| at.elapsed() < OUTPUT_EVERY) {
            return last;
        }
        let section = app.output_of(run).await.map_or(last.section, |all| run_output::running(&all));
        Self { section, asked: Some(Instant::now()) }
    }
}

type Rendered = Result<Arc<Frame>, HttpProblem>;

/// The start time and result of the last poll of a run.
type Latest = Option<(Instant, Rendered)>;

/// The runs that are watched.
#[derive(Default)]
pub(super) struct Feeds(Mutex<HashMap<RunId, watch::Sender<Latest>>>);

impl Feeds {
    /// The frames of a run, none of them older than this call. A slow reader skips some.
    pub fn watch(self: &Arc<Self>, app: &Arc<App>, run: &RunId) -> impl Stream<Item = Rendered> + Send + use<> {
        let asked = Instant::now();
        let start = || {
            let sender = watch::Sender::new(None);
            task::spawn(Arc::clone(self).feed(Arc::clone(app), run.clone(), sender.clone()));
            sender
        };
        let receiver = self.0.lock().entry(run.clone()).or_insert_with(start).subscribe();
        stream::unfold(receiver, move |mut receiver| async move {
            loop {
                receiver.changed().await.ok()?;
                let latest = receiver.borrow_and_update().clone();
                if let Some((_, look)) = latest.filter(|(began, _)| *began >= asked) {
                    return Some((look, receiver));
                }
            }
        })
    }

    async fn feed(self: Arc<Self>, app: Arc<App>, run: RunId, sender: watch::Sender<Latest>) {
        let mut last = None;
        while self.keeps(&run) {
            let began = Instant::now();
            let seen = off_thread(&app, Box::pin(look(Arc::clone(&app), run.clone(), last.take()))).await;
            last = seen.clone().ok();
            sender.send_replace(Some((began, seen)));
            sleep((began.elapsed() * 2).clamp(PAUSE, LONGEST_PAUSE)).await;
        }
    }

    /// Whether a run still has a watcher. If not, it is forgotten.
    fn keeps(&self, run: &RunId) -> bool {
        let mut all = self.0.lock();
        let watched = all.get(run).is_some_and(|sender| !sender.is_closed());
        if !watched {
            all.remove(run);
        }
        watched
    }
}

async fn look(app: Arc<App>, run: RunId, last: Option<Arc<Frame>>) -> Rendered {
    let live = last.as_ref().map(|last| last.live.clone());
    let (recorded, sections, next) = match last {
        Some(last) if !has_changed(&app, &run, &last.recorded).await? => {
            (Arc::clone(&last.recorded), Arc::clone(&last.sections), Arc::clone(&last.next))
        }
        _ => {
            let recorded = RecordedRun::read(&app.journal, &run).await?;
            let mut view = recorded.view(&app.journal).await?;
            let next = Next::of(&app, &recorded.report()).await?;
            view.next.retain(|advice| next.keeps(advice));
            let inventory = app.inventory_of(&ListedRun::of(recorded.report().state));
            let sections = Sections::of(&view, &recorded.report(), inventory.as_deref());
            (Arc::new(recorded), Arc::new(sections), next)
        }
    };
    let mut status = Status::of(&app, &recorded.report());
    if status.asks() || status.listed.is_cut_off() {
        status.served = app.jobs.open().await?.iter().any(|job| job.runs.iter().any(|own| own == run.as_str()));
    }
    let progress = run_sections::progress(&recorded.report());
    let live = Live::read(&app, &status.listed, recorded.report().state, live).await;
    Ok(Arc::new(Frame { recorded, sections, progress, live, status, next }))
}

async fn has_changed(app: &App, run: &RunId, known: &RecordedRun) -> Result<bool, HttpProblem> {
    let report = known.report();
    Ok(app.journal.alive(run).await? != (report.status == RunStatus::Alive)
        || app.journal.has_events_after(run, report.state.last_seq()).await?)
}

/// Reads and renders a run, which can take long, without holding up other requests.
pub(super) async fn off_thread<T: Send + 'static>(
    app: &App,
    work: impl Future<Output = Result<T, HttpProblem>> + Send + 'static,
) -> Result<T, HttpProblem> {
    let runtime = Handle::current();
    let stopping = app.stopping.clone();
    let done = blocking(move || runtime.block_on(stopping.run_until_cancelled(work))).await?;
    done.unwrap_or_else(|| Err(HttpProblem::unavailable("the server is stopping")))
}
