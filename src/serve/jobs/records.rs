//! Stores jobs as documents in the journal. The documents define the work; a queue only picks the server.

use std::collections::HashSet;
use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::job::{Job, JobState, JobWork, now};
use refloat_base::ids::RunId;
use refloat_journal::{Journal, JournalError};

/// A job, with the state that a server needs to take it over.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Record {
    pub job: Job,
    /// The run that it starts or resumes.
    pub run: Option<RunId>,
    /// The number of times that run was resumed before this job.
    pub sessions: usize,
    /// The latest delivery, which alone may change the record.
    pub holder: String,
    /// The last time a server saw it in progress.
    pub seen: Timestamp,
    /// The identity of the journal that accepted a run. Absent in records of earlier versions.
    #[serde(default)]
    pub journal: Option<String>,
    /// Whether a user or token of the settings requested it, rather than a single sign-on user.
    #[serde(default)]
    pub local: bool,
}

impl Record {
    pub fn new(job: Job) -> Self {
        Self { seen: job.queued, job, run: None, sessions: 0, holder: String::new(), journal: None, local: false }
    }

    /// The time since it was last seen in progress.
    pub fn idle(&self, now: Timestamp) -> Duration {
        now.duration_since(self.seen).try_into().unwrap_or_default()
    }
}

/// The jobs of one project. Open and ended ones are of two kinds, so that listing the open ones stays cheap.
pub(super) struct Records {
    pub journal: Journal,
    pub project: String,
}

impl Records {
    pub fn kind(&self, what: &str) -> String {
        format!("{what} {}", self.project)
    }

    /// Stores a job, unless it is open already.
    pub async fn add(&self, record: &Record) -> Result<(), JournalError> {
        self.journal.swap(&self.kind(OPEN), &record.job.id, None, Some(&json!(record))).await.map(drop)
    }

    pub async fn get(&self, id: &str) -> Result<Option<Record>, JournalError> {
        // in the order in which a job moves
        let open = self.journal.get(&self.kind(OPEN), id).await?;
        Ok(self.journal.get(&self.kind(ENDED), id).await?.or(open).and_then(decode))
    }

    /// The jobs that are not archived, oldest first.
    pub async fn open(&self) -> Result<Vec<Record>, JournalError> {
        self.all(OPEN).await
    }

    /// The open jobs, except diagnoses that wait for an earlier one of their inventory, whose findings they replace.
    pub async fn due(&self) -> Result<Vec<Record>, JournalError> {
        let mut all = self.open().await?;
        let mut busy = HashSet::new();
        all.retain(|Record { job, .. }| match &job.work {
            JobWork::Diagnose { inventory, .. } => busy.insert(inventory.clone()) || job.state != JobState::Queued,
            _ => true,
        });
        Ok(all)
    }

    /// Whether a job that is still stored has started this run.
    pub async fn has_started(&self, run: &RunId) -> Result<bool, JournalError> {
        let mut all = self.all(OPEN).await?.into_iter().chain(self.all(ENDED).await?);
        Ok(all.any(|record| record.run.as_ref() == Some(run) && matches!(record.job.work, JobWork::Run { .. })))
    }

    async fn all(&self, what: &str) -> Result<Vec<Record>, JournalError> {
        Ok(self.journal.documents(&self.kind(what)).await?.into_iter().filter_map(|(_, json)| decode(json)).collect())
    }

    /// Updates a job. Returns false if the job has ended, or has another holder than `record`.
    pub async fn replace(&self, record: &Record, next: &Record) -> Result<bool, JournalError> {
        let kind = self.kind(OPEN);
        let id = &record.job.id;
        let stored = self.journal.get(&kind, id).await?;
        let is_same = |stored: Record| stored.holder == record.holder && stored.job.state != JobState::Ended;
        if !stored.clone().and_then(decode).is_some_and(is_same) {
            return Ok(false);
        }
        self.journal.swap(&kind, id, stored.as_ref(), Some(&json!(next))).await
    }

    /// Records a cancel request in a separate document, since only the holder may change a record.
    pub async fn cancel(&self, id: &str, by: &str) -> Result<(), JournalError> {
        self.journal.put(&self.kind(CANCELLED), id, &json!(by)).await
    }

    pub async fn cancelled_by(&self, id: &str) -> Result<Option<String>, JournalError> {
        Ok(self.journal.get(&self.kind(CANCELLED), id).await?.and_then(|by| serde_json::from_value(by).ok()))
    }

    /// Moves a job that has ended.
    pub async fn archive(&self, record: &Record) -> Result<(), JournalError> {
        self.journal.put(&self.kind(ENDED), &record.job.id, &json!(record)).await?;
        self.journal.remove(&self.kind(CANCELLED), &record.job.id).await?;
        self.journal.remove(&self.kind(OPEN), &record.job.id).await
    }

    pub async fn prune(&self, keep: Duration) -> Result<(), JournalError> {
        for record in self.all(ENDED).await? {
            if record.idle(now()) > keep {
                // a cancel may have come just after its end
                self.journal.remove(&self.kind(CANCELLED), &record.job.id).await?;
                self.journal.remove(&self.kind(ENDED), &record.job.id).await?;
            }
        }
        Ok(())
    }
}

/// The runs of the open jobs of all projects. A server that does not find the run of its job starts it.
pub async fn open_runs(journal: &Journal) -> Result<Vec<RunId>, JournalError> {
    let mut runs = Vec::new();
    for kind in journal.kinds(OPEN).await? {
        let records = journal.documents(&kind).await?.into_iter();
        runs.extend(records.filter_map(|(_, record)| RunId::parse(record["run"].as_str()?)));
    }
    Ok(runs)
}

const OPEN: &str = "open job";
const ENDED: &str = "ended job";
const CANCELLED: &str = "cancelled job";

fn decode(json: Value) -> Option<Record> {
    serde_json::from_value(json).ok()
}
