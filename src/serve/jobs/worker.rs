//! Carries out jobs. A job may be delivered any number of times, even to two servers at once: the journal decides each step,
//! and the latest delivery takes over the record.

use std::collections::HashMap;
use std::ffi::OsString;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::child::JobLauncher;
use super::decide::{self, End, Next};
use super::diagnoses;
use super::job::{Job, JobState, Lane, now};
use super::progress::{Progress, Stage};
use super::records::{Record, Records};
use super::repeats;
use super::schedule::failures;
use super::standing;
use refloat_base::exit::Exit;
use refloat_base::ids;
use refloat_base::reason::ReasonCode;
use refloat_base::sync::Mutex;
use refloat_journal::JournalError;

/// The pause between polls or attempts.
const PAUSE: Duration = Duration::from_secs(1);

/// The interval at which a record is marked as in progress.
const SEEN_EVERY: Duration = Duration::from_secs(10);

/// A process that lived this long resets the count of attempts.
const STABLE: jiff::SignedDuration = jiff::SignedDuration::from_mins(10);

pub(super) struct Worker {
    pub records: Records,
    pub launcher: JobLauncher,
    pub stopping: CancellationToken,
    pub tasks: TaskTracker,
    lanes: [Semaphore; Lane::ALL.len()],
    /// The jobs of this server, each with a token that its end cancels.
    taken: Mutex<HashMap<String, CancellationToken>>,
}

/// One delivery of a job.
struct Delivery {
    id: String,
    holder: String,
    has_taken: bool,
    tried: Vec<End>,
}

impl Worker {
    pub fn new(records: Records, launcher: JobLauncher, stopping: CancellationToken) -> Self {
        let lanes = Lane::ALL.map(|lane| Semaphore::new(launcher.settings.at_once(lane)));
        Self { records, launcher, stopping, tasks: TaskTracker::new(), lanes, taken: Mutex::default() }
    }

    /// Takes a job, unless this server has it. The token is cancelled when the server is done with it.
    pub fn deliver(self: &Arc<Self>, lane: Lane, id: &str) -> CancellationToken {
        let mut taken = self.taken.lock();
        taken.retain(|_, done| !done.is_cancelled());
        let start = || {
            let worker = Arc::clone(self);
            let id = id.to_owned();
            let done = CancellationToken::new();
            let guard = done.clone().drop_guard();
            self.tasks.spawn(async move {
                let _turn = worker.lanes[lane as usize].acquire().await;
                worker.carry_out(id).await;
                drop(guard);
            });
            done
        };
        taken.entry(id.to_owned()).or_insert_with(start).clone()
    }

    async fn carry_out(&self, id: String) {
        let mut delivery = Delivery { id, holder: ids::nonce(), has_taken: false, tried: Vec::new() };
        while !self.stopping.is_cancelled() {
            match self.step(&mut delivery).await {
                Ok(true) => {}
                Ok(false) => return,
                Err(error) => {
                    tracing::debug!("job {} waits for the journal: {error}", delivery.id);
                    sleep(PAUSE).await;
                }
            }
        }
    }

    /// Takes the next action, and returns whether more remain.
    async fn step(&self, delivery: &mut Delivery) -> Result<bool, JournalError> {
        let Some(record) = self.records.get(&delivery.id).await? else { return Ok(false) };
        if record.job.state == JobState::Ended {
            return self.records.archive(&record).await.map(|()| false);
        }
        if record.holder != delivery.holder {
            return if delivery.has_taken {
                Ok(false)
            } else {
                self.take(&record, &delivery.holder).await.map(|()| true)
            };
        }
        delivery.has_taken = true;
        let cancelled = self.records.cancelled_by(&record.job.id).await?;
        let progress = Progress { cancelled, ..Progress::read(&self.records.journal, &record).await? };
        let idle = record.idle(now());
        let resume_within = self.launcher.settings.resume_within();
        match decide::next(record.job.work.lane(), &progress, &delivery.tried, idle, resume_within) {
            Next::End(end) => self.end(&record, progress, end).await?,
            Next::Wait => {
                self.renew(&record).await?;
                sleep(PAUSE).await;
            }
            Next::Start if standing::has_lapsed(&self.records.journal, &self.launcher, &record).await? => {
                let why =
                    format!("{} no longer has the role `run`, so the server does nothing in that name", record.job.by);
                self.end(&record, progress, End::error(ReasonCode::Conflict, why)).await?;
            }
            Next::Start => match self.launcher.arguments(&record, &progress.stage).await {
                Ok(arguments) => self.attempt(arguments, &record, progress, &mut delivery.tried).await,
                Err(problem) => self.end(&record, progress, End::error(ReasonCode::Invalid, problem.message)).await?,
            },
        }
        Ok(true)
    }

    /// The ID of a run is durable before any process starts it, so a job never has two.
    async fn take(&self, record: &Record, holder: &str) -> Result<(), JournalError> {
        if record.job.state == JobState::Running {
            tracing::warn!("taking over {} ({})", record.job.label(), record.job.work.runbooks().join(", "));
        }
        let mut next = Record { holder: holder.to_owned(), ..record.clone() };
        next.job.state = JobState::Running;
        if next.run.is_none() && next.job.work.lane() == Lane::Runs {
            next.run = Some(self.records.journal.new_run().await?);
        }
        self.records.replace(record, &next).await.map(drop)
    }

    async fn attempt(&self, arguments: Vec<OsString>, record: &Record, progress: Progress, tried: &mut Vec<End>) {
        let detach = async {
            self.stopping.run_until_cancelled(self.hold(record)).await;
        };
        let started = now();
        let ended = self.launcher.run(arguments, record, progress, detach).await;
        let ended = ended.unwrap_or_else(|error| {
            End::error(ReasonCode::ControllerError, format!("cannot start its process: {error}"))
        });
        if ended.exit.is_none_or(|exit| exit > Exit::Failed.code()) {
            self.stopping.run_until_cancelled(sleep(PAUSE)).await;
        }
        if now().duration_since(started) > STABLE {
            tried.clear();
        }
        // a process of this job on a dead machine holds its locks for some more seconds
        if !record.run.as_ref().is_some_and(|run| ended.is_locked_by(run.as_str())) {
            tried.push(ended);
        }
    }

    /// Keeps the record fresh. Returns when a check or drill is cancelled, or another server repeats it; for a live run,
    /// that server waits.
    async fn hold(&self, record: &Record) {
        loop {
            sleep(PAUSE).await;
            if matches!(self.records.cancelled_by(&record.job.id).await, Ok(Some(_))) {
                return;
            }
            let Ok(Some(stored)) = self.records.get(&record.job.id).await else { continue };
            if stored.holder == record.holder {
                let _ = self.renew(&stored).await;
            } else if record.job.work.lane() != Lane::Runs {
                return;
            }
        }
    }

    async fn renew(&self, record: &Record) -> Result<(), JournalError> {
        if record.idle(now()) >= SEEN_EVERY {
            self.records.replace(record, &Record { seen: now(), ..record.clone() }).await?;
        }
        Ok(())
    }

    /// Ends a job that no server has taken. Returns whether it succeeded.
    pub async fn withdraw(&self, record: &Record, by: &str) -> Result<bool, JournalError> {
        if record.job.state != JobState::Queued {
            return Ok(false);
        }
        self.close(record, Vec::new(), End::cancelled(by)).await
    }

    async fn end(&self, record: &Record, progress: Progress, end: End) -> Result<(), JournalError> {
        let error = end.error.as_ref().map(|error| &error.text);
        // people watch the run, not its job
        if let (Stage::Interrupted | Stage::Cancelling, Some(run), Some(why)) = (&progress.stage, &record.run, error) {
            tracing::warn!("run {run}: {why}");
            let _ = self.records.journal.note(run, "refloat serve", why).await;
        }
        if let Some(run) = &record.run
            && let Err(problem) = diagnoses::after_run(&self.records, &self.launcher.folder, run).await
        {
            tracing::warn!("cannot queue the diagnosis after run {run}: {problem}");
        }
        if matches!(record.job.work.lane(), Lane::Checks | Lane::Diagnoses)
            && let Err(problem) = repeats::queue(&self.records, &self.launcher).await
        {
            tracing::warn!("cannot repeat the checks of {}: {problem}", record.job.label());
        }
        self.close(record, progress.runs, end).await.map(drop)
    }

    async fn close(&self, record: &Record, runs: Vec<String>, End { exit, error }: End) -> Result<bool, JournalError> {
        let code = error.as_ref().and_then(|error| error.code);
        let error = error.map(|error| error.text);
        let job = Job { state: JobState::Ended, runs, exit, error, code, ..record.job.clone() };
        failures::record(&self.records, &job).await?;
        self.records.replace(record, &Record { job, seen: now(), ..record.clone() }).await
    }
}
