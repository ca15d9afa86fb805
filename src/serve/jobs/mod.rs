//! Checks, drills and runs, each in a process of its own.
//!
//! ```text
//! request or schedule → records → local or postgres (which server?) → worker: progress → decide → child
//! ```
//!
//! A queue delivers a job at least once. The worker makes its effect happen once.

mod child;
mod decide;
mod diagnoses;
mod job;
mod local;
mod moved;
mod postgres;
mod progress;
mod records;
mod repeats;
pub mod schedule;
mod settings;
mod standing;
mod worker;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use jiff::Timestamp;
use sqlx::postgres::PgConnectOptions;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::access::is_local;
use super::problem::HttpProblem;
use super::reload::LiveSettings;
use job::Lane;
use local::LocalQueue;
use postgres::SharedQueue;
use progress::Progress;
use records::{Record, Records};
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::task;
use refloat_journal::Journal;
use refloat_runbook::AlertLabels;
use refloat_view::AlertFindings;
use schedule::{Schedules, failures};
use worker::Worker;

pub use child::{Errand, ErrorLine, JobAssignment, JobLauncher};
pub use diagnoses::{AlertSignal, DiagnosisRequest, FIRES_FOR, FiringAlerts, LastDiagnosisRequest, named};
pub(crate) use job::now;
pub use job::{Job, JobState, JobWork};
pub use moved::{ALERT_FINDINGS, ENDED_ALERTS, MUTES, OPEN_ALERTS, SERVER_NOTE, STRAY_ALERTS};
pub use records::open_runs;
pub use settings::JobSettings;

/// The polling interval for schedules and open jobs.
const TICK: Duration = Duration::from_secs(1);

/// The timeout of one poll, and of a stopping server's wait for its processes.
const PATIENCE: Duration = Duration::from_secs(30);

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The parts of a server that jobs need.
pub struct JobSetup {
    pub journal: Journal,
    /// The database of the journal, unless it is local.
    pub database: Option<PgConnectOptions>,
    /// Servers with the same project share their jobs and schedules.
    pub project: String,
    pub launcher: JobLauncher,
    /// Has the schedules.
    pub settings: Arc<LiveSettings>,
    pub stopping: CancellationToken,
}

/// The jobs and schedules of a server. Cheap to clone.
#[derive(Clone)]
pub struct Jobs {
    worker: Arc<Worker>,
    queue: Arc<Queue>,
    schedules: Arc<Schedules>,
    submitted: Arc<Notify>,
}

enum Queue {
    Local(LocalQueue),
    Shared(SharedQueue),
}

impl Jobs {
    /// Opens the queue. Nothing runs before [`Self::start`].
    pub async fn new(setup: JobSetup) -> Result<Self, Error> {
        let JobSetup { journal, database, project, launcher, settings, stopping } = setup;
        moved::adopt(&journal, &project).await?;
        launcher.folder.remember(&journal, &project).await?;
        let worker = Arc::new(Worker::new(Records { journal, project }, launcher, stopping));
        let queue = match database {
            Some(database) => Queue::Shared(SharedQueue::open(database, Arc::clone(&worker)).await?),
            None => Queue::Local(LocalQueue::open(Arc::clone(&worker))?),
        };
        Ok(Self {
            worker,
            queue: Arc::new(queue),
            schedules: Arc::new(Schedules::new(settings)),
            submitted: Arc::default(),
        })
    }

    /// Carries out jobs until the server stops, beginning with those that are open.
    pub fn start(&self) {
        let stopping = || self.worker.stopping.clone();
        task::spawn(stopping().run_until_cancelled_owned(self.clone().feed()));
        task::spawn(stopping().run_until_cancelled_owned(self.clone().prune()));
        if let Queue::Shared(queue) = &*self.queue {
            for lane in Lane::ALL {
                task::spawn(stopping().run_until_cancelled_owned(queue.clone().consume(lane)));
            }
        }
    }

    /// Waits until the processes of a server that stops have detached. Their jobs stay open.
    pub async fn detached(&self) {
        self.worker.tasks.close();
        let _ = timeout(PATIENCE, self.worker.tasks.wait()).await;
    }

    async fn feed(self) {
        let mut failing = false;
        loop {
            let fed = timeout(PATIENCE, self.tick()).await.unwrap_or_else(|late| Err(late.into()));
            match (&fed, failing) {
                (Err(error), false) => tracing::warn!("jobs and schedules wait: {error}"),
                (Ok(()), true) => tracing::warn!("jobs and schedules continue"),
                _ => {}
            }
            failing = fed.is_err();
            let _ = timeout(TICK, self.submitted.notified()).await;
        }
    }

    async fn tick(&self) -> Result<(), Error> {
        let records = &self.worker.records;
        let folder = &self.worker.launcher.folder;
        folder.enter().await;
        folder.remember(&records.journal, &records.project).await?;
        // one failure does not block the rest
        let mut scheduled = Ok(());
        for schedule in self.schedules.current().iter() {
            scheduled = scheduled.and(schedule.tick(&self.worker.records, &self.worker.launcher.folder).await);
        }
        match &*self.queue {
            Queue::Local(queue) => queue.fill().await?,
            Queue::Shared(queue) => queue.fill().await?,
        }
        Ok(scheduled?)
    }

    async fn prune(self) {
        let keep = self.keep();
        loop {
            if let Err(error) = self.worker.records.prune(keep).await {
                tracing::debug!("cannot remove old jobs: {error}");
            }
            if let Err(error) = moved::stamp(&self.worker.records.journal, &self.worker.records.project).await {
                tracing::debug!("cannot record the identity of the journal: {error}");
            }
            sleep(keep.clamp(Duration::from_secs(10), Duration::from_hours(1))).await;
        }
    }

    /// Queues a job. It is durable when this returns.
    pub async fn submit(&self, work: JobWork, by: &str) -> Result<Job, HttpProblem> {
        let records = &self.worker.records;
        let lane = work.lane();
        let most = self.worker.launcher.settings.max_open();
        if self.unended().await?.iter().filter(|record| record.job.work.lane() == lane).count() >= most {
            let kind = lane.word();
            let message = format!("the limit of {most} open {kind} is reached; wait for one, or raise `jobs.max_open`");
            return Err(HttpProblem::new(StatusCode::TOO_MANY_REQUESTS, message));
        }
        let mut record = Record::new(Job::new(work, by));
        if lane == Lane::Runs {
            record.journal = Some(records.journal.identity().await?);
            record.local = is_local(&self.worker.launcher.logins.current(), by);
        }
        if let Some(run) = record.job.work.continues() {
            let run = records.journal.find(run).await?;
            record.sessions = records.journal.summary(&run).await?.state.sessions().len();
            record.run = Some(run);
        }
        records.add(&record).await?;
        self.submitted.notify_one();
        Ok(record.job)
    }

    /// Queues a diagnosis, or returns an open one that covers it. `None` if its alerts are already known.
    pub async fn diagnose(&self, wanted: &DiagnosisRequest) -> Result<Option<Job>, HttpProblem> {
        let job = diagnoses::queue(&self.worker.records, wanted).await?;
        self.submitted.notify_one();
        Ok(job)
    }

    /// The last request for each diagnosis, with its alerts.
    pub async fn asked(&self) -> Result<Vec<LastDiagnosisRequest>, HttpProblem> {
        Ok(diagnoses::asked(&self.worker.records).await?)
    }

    /// Takes the alerts of a diagnosis for resolved, until they are sent again.
    pub async fn dismiss_alerts(&self, id: &str) -> Result<(), HttpProblem> {
        Ok(diagnoses::dismiss(&self.worker.records, id).await?)
    }

    /// Checks an area again if its checks show trouble.
    pub async fn check_again(&self, inventory: &str, area: &str, cause: String) -> Result<(), HttpProblem> {
        diagnoses::again(&self.worker.records, &self.worker.launcher.folder, (inventory, area), cause).await
    }

    /// Whether a server of this project has started a run, as far as its jobs are kept.
    pub async fn has_started(&self, run: &RunId) -> Result<bool, HttpProblem> {
        Ok(self.worker.records.has_started(run).await?)
    }

    /// Queues the checks that are due to be repeated.
    pub async fn repeat_checks(&self) -> Result<(), HttpProblem> {
        repeats::queue(&self.worker.records, &self.worker.launcher).await
    }

    /// Runs an errand at once, beside all jobs. Returns its output.
    pub async fn errand(
        &self,
        errand: Errand,
        inventory: &str,
        files: Vec<PathBuf>,
        limit: Duration,
    ) -> Result<Vec<u8>, HttpProblem> {
        self.worker.launcher.errand(errand, inventory, files, limit).await
    }

    /// Looks at an alert at once, beside all jobs.
    pub async fn look(
        &self,
        runbook: &Path,
        inventory: &str,
        labels: &AlertLabels,
        limit: Duration,
    ) -> Result<AlertFindings, HttpProblem> {
        self.worker.launcher.look(runbook, inventory, labels, limit).await
    }

    /// Whether a run or a diagnosis is open.
    pub async fn has_urgent(&self) -> Result<bool, HttpProblem> {
        Ok(self.unended().await?.iter().any(|record| matches!(record.job.work.lane(), Lane::Runs | Lane::Diagnoses)))
    }

    /// The time for which ended jobs and alerts are kept.
    pub fn keep(&self) -> Duration {
        self.worker.launcher.settings.keep()
    }

    pub fn project(&self) -> &str {
        &self.worker.records.project
    }

    /// The kind under which this project stores such documents.
    pub fn kind(&self, what: &str) -> String {
        self.worker.records.kind(what)
    }

    /// Ends a waiting job, or stops a check or drill, on any server. Returns a message for the user.
    pub async fn cancel(&self, id: &str, by: &str) -> Result<&'static str, HttpProblem> {
        let record =
            self.worker.records.get(id).await?.ok_or_else(|| HttpProblem::not_found(format!("no job `{id}`")))?;
        match (record.job.state, record.job.code) {
            (JobState::Ended, Some(ReasonCode::Cancelled)) => return Ok("the job is cancelled already"),
            (JobState::Ended, _) => return Err(HttpProblem::conflict("this job has ended")),
            _ => {}
        }
        if self.worker.withdraw(&record, by).await? {
            return Ok("the job will not start");
        }
        if record.job.work.changes_hosts() {
            return Err(HttpProblem::conflict("this job has started; cancel its run"));
        }
        self.worker.records.cancel(id, by).await?;
        Ok("the job stops")
    }

    pub async fn get(&self, id: &str) -> Result<Option<Job>, HttpProblem> {
        let Some(id) = RunId::parse(id) else { return Ok(None) };
        let Some(record) = self.worker.records.get(id.as_str()).await? else { return Ok(None) };
        self.with_runs(record).await.map(Some)
    }

    /// The jobs that have not ended, oldest first.
    pub async fn open(&self) -> Result<Vec<Job>, HttpProblem> {
        let mut all = Vec::new();
        for record in self.unended().await? {
            all.push(self.with_runs(record).await?);
        }
        Ok(all)
    }

    /// The runs of the jobs that have not ended.
    pub async fn attended(&self) -> Result<Vec<RunId>, HttpProblem> {
        Ok(self.unended().await?.into_iter().filter_map(|record| record.run).collect())
    }

    /// The checks of schedules that could not start the last time, each with the reason.
    pub async fn failing_schedules(&self) -> Result<Vec<(String, String)>, HttpProblem> {
        Ok(failures::read(&self.worker.records, &self.schedules.current(), &self.worker.launcher.folder).await?)
    }

    async fn unended(&self) -> Result<Vec<Record>, HttpProblem> {
        let mut all = self.worker.records.open().await?;
        all.retain(|record| record.job.state != JobState::Ended);
        Ok(all)
    }

    async fn with_runs(&self, mut record: Record) -> Result<Job, HttpProblem> {
        if record.job.state == JobState::Running {
            record.job.runs = Progress::read(&self.worker.records.journal, &record).await?.runs;
        }
        Ok(record.job)
    }

    /// The time of the next scheduled check of a runbook on an inventory.
    pub fn next_check(&self, runbook: &str, inventory: &str, now: Timestamp) -> Option<Timestamp> {
        self.schedules.current().iter().filter_map(|schedule| schedule.next_check(runbook, inventory, now)).min()
    }
}
