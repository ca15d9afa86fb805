//! Reads a job's progress from the journal.

use super::job::{JobWork, Lane};
use super::records::Record;
use refloat_base::clock::Timestamp;
use refloat_event::{Event, EventKind, NoteCode, RunMode, Verdict};
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun};

/// The allowed clock skew between controllers, in milliseconds.
const SKEW: i64 = 3_600_000;

#[derive(Debug, Default)]
pub(super) struct Progress {
    pub stage: Stage,
    /// Its runs, without checks and drills that were interrupted.
    pub runs: Vec<String>,
    /// Work that is not repeated: checks by their run IDs, drills by their variants.
    pub finished: Vec<String>,
    /// Whether a finished drill was not as expected.
    pub failed: bool,
    /// The number of times its run was resumed.
    pub sessions: usize,
    /// Whether the journal is a copy of the one that accepted the job, and so may lack later events.
    pub copied: bool,
    /// Whether the job ends as its process does, whatever the verdict of its run.
    pub own_result: bool,
    /// The user who cancelled the job.
    pub cancelled: Option<String>,
}

/// The stage of a job's run. Checks and drills have only the first three.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Stage {
    /// Nothing runs, and nothing has to be resumed.
    #[default]
    Idle,
    Alive,
    Ended(Verdict),
    Interrupted,
    /// Interrupted after a cancel request.
    Cancelling,
    /// This person has resumed or undone it, outside of the job.
    TakenOver(String),
}

impl Progress {
    pub async fn read(journal: &Journal, record: &Record) -> Result<Self, JournalError> {
        match record.job.work.lane() {
            Lane::Runs => {
                let copied = match &record.journal {
                    Some(then) => !journal.continues(then).await?,
                    None => false,
                };
                let own_result = record.job.work.has_own_result();
                Ok(Self { copied, own_result, ..Self::of_run(journal, record).await? })
            }
            Lane::Checks | Lane::Diagnoses => Self::of_checks(journal, record).await,
            Lane::Drills => Self::of_drills(journal, record).await,
        }
    }

    async fn of_run(journal: &Journal, record: &Record) -> Result<Self, JournalError> {
        let Some(run) = &record.run else { return Ok(Self::default()) };
        let runs = vec![run.to_string()];
        // before the events are read, so that they are all that the last process wrote
        if journal.alive(run).await? {
            return match journal.find(run.as_str()).await {
                Err(JournalError::NoSuchRun { .. }) => Ok(Self { stage: Stage::Alive, ..Self::default() }),
                found => found.map(|_| Self { stage: Stage::Alive, runs, ..Self::default() }),
            };
        }
        let (stage, sessions) = match journal.history(run).await {
            Err(JournalError::NoSuchRun { .. }) => return Ok(Self::default()),
            history => stage(&history?.events, record),
        };
        Ok(Self { stage, runs, sessions, ..Self::default() })
    }

    async fn of_checks(journal: &Journal, record: &Record) -> Result<Self, JournalError> {
        let since = Some(Timestamp(record.job.queued.as_millisecond() - SKEW));
        let filter =
            ListFilter { mode: Some(RunMode::Check), text: Some(record.job.label()), since, ..ListFilter::default() };
        let mut progress = Self::default();
        for check in journal.list(&filter).await?.into_iter().rev() {
            match check.verdict {
                None if check.state == ListedRun::RUNNING => progress.stage = Stage::Alive,
                None | Some(Verdict::Detached) => continue,
                Some(Verdict::Cancelled) => progress.stage = Stage::Ended(Verdict::Cancelled),
                Some(_) => progress.finished.push(check.run.to_string()),
            }
            progress.runs.push(check.run.to_string());
        }
        Ok(progress)
    }

    async fn of_drills(journal: &Journal, record: &Record) -> Result<Self, JournalError> {
        let mut progress = Self::default();
        let label = Some(record.job.label());
        for drill in journal.drills().await?.into_iter().filter(|drill| drill.job == label) {
            progress.runs.extend(drill.run);
            progress.finished.push(drill.variant);
            progress.failed |= !drill.as_expected;
        }
        Ok(progress)
    }
}

/// The stage of a run that no process executes, and how often it was resumed.
fn stage(events: &[Event], record: &Record) -> (Stage, usize) {
    let mut stage = Stage::Idle;
    let mut sessions = 0;
    let label = record.job.label();
    for event in events {
        sessions += usize::from(matches!(event.kind, EventKind::RunResumed(_)));
        stage = match (&event.kind, stage) {
            (_, last @ (Stage::Ended(_) | Stage::TakenOver(_))) => last,
            (EventKind::RunOpened(_), _) if matches!(record.job.work, JobWork::Run { .. }) => Stage::Interrupted,
            (EventKind::RunResumed(resumed), _) if sessions > record.sessions => {
                if resumed.job.as_ref() == Some(&label) {
                    Stage::Interrupted
                } else {
                    Stage::TakenOver(resumed.operator.clone())
                }
            }
            // events from before the job
            (_, Stage::Idle) => Stage::Idle,
            (EventKind::RunClosed(closed), _) if closed.verdict != Verdict::Detached => Stage::Ended(closed.verdict),
            (EventKind::Noted { note: Some(NoteCode::CancelRequested), .. }, _) => Stage::Cancelling,
            (_, same) => same,
        };
    }
    (stage, sessions)
}
