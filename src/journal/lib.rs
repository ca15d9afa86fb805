//! The journal: the durable history of every run, and the source of resume, history and all reports.
//!
//! Promises, each with a test:
//! - Events that [`RunLog::record`] returned are on the disk; a batch is atomic.
//! - A [`refloat_base::permit::Permit`] exists only for a unit whose start is on the disk.
//! - The order in the store is the order of the sequence numbers, which have no gap.
//! - An event that the state machine refuses is not written.
//! - After the first failed write everything fails with that error: no journal, no new work. Only on a full disk are the
//!   outcomes of running units still written, in space that was reserved when the run began.
//! - [`Journal::verify`] finds a changed, missing or moved row, and changed output. Such damage refuses a resume.
//! - One process executes a run, and writes it through its lock. A process that has lost the lock writes nothing more.
//! - A request of another process is answered once, or withdrawn: never both.
//! - No run begins in a journal that could not keep it (`integrity` has the checks).
//! - A packed run reads exactly as it did before. Only [`Journal::prune`] deletes.
//! - The newest run is the one that began last, even if the clock was set back in between ([`Journal::new_run`]).
//!
//! Limits: one state folder is used by one machine. The chain shows damage, not fraud, unless a head is kept elsewhere.
//! [`Journal::list`] reads an index, and folds only the runs that are not in it yet, about 10 µs an event.

mod backup;
mod blobs;
mod bundle;
mod delta;
mod diagnoses;
mod dismissals;
mod document_table;
mod documents;
mod drills;
mod error;
mod failures;
mod files;
mod folder;
mod follow;
mod history;
mod index_table;
mod integrity;
mod list;
mod listed;
mod local;
mod location;
mod locks;
mod log;
mod memory;
pub mod migrate;
mod pack;
mod pack_table;
mod packing;
mod past_diagnosis;
mod postgres;
pub mod prune;
mod queries;
mod reading;
mod readings;
mod repair;
mod request_table;
mod requests;
mod reserve;
mod runs;
mod salvage;
pub mod space;
mod spells;
mod sqlite;
mod store;
mod transcript;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

pub use drills::DrillResult;
pub use error::{HistoryDamage, JournalError};
pub use failures::{Settlement, Settlements};
pub use files::ARTIFACT;
pub use folder::file_system;
pub use follow::EventFollower;
pub use history::{RunHistory, RunStatus, RunSummary};
pub use listed::{CheckResult, ListFilter, ListedRun, OpenDuty, UnknownState};
pub use location::JournalLocation;
pub use locks::{JournalLock, LockName};
pub use log::RunLog;
pub use memory::MemoryStore;
pub use past_diagnosis::{PastDiagnosis, places};
pub use postgres::{StorePatience, StoreRelay, connect_options};
pub use reading::SurveyReading;
pub use repair::{RepairResult, SavedPart};
pub use requests::{RunRequest, RunRequestAnswer, RunRequestInbox, RunRequestKind, RunRequestResult};
pub use spells::HealthSpells;
pub use store::{BatchCallback, ChainHead, EventRow, RowBatch, Store};

use files::Files;
use folder::Folder;
use locks::{HeldRun, Locks, OpenFiles};
use log::Parts;
use packing::Packing;
use store::{LocalStore, StoreFuture, StoreUpkeep, wait};

use refloat_base::clock::{Clock, SystemClock};
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_event::{BlobRef, Event, EventKind, NoteCode, RunHeader, RunState, RunTakeover};

/// A journal. Cheap to clone.
#[derive(Clone)]
pub struct Journal {
    location: JournalLocation,
    store: Arc<dyn Store>,
    files: Arc<dyn Files>,
    locks: Arc<dyn Locks>,
    clock: Arc<dyn Clock>,
    redactor: Redactor,
}

impl Journal {
    /// Opens the journal in a state folder, making both when there are none. Blocking, for a few milliseconds.
    pub fn open(state: &Path, clock: Arc<dyn Clock>, redactor: Redactor) -> Result<Self, JournalError> {
        let folder = Folder::open(state)?;
        let store = Arc::new(sqlite::SqliteStore::open(&folder.database())?);
        Ok(Self::local(folder, store, clock, redactor))
    }

    /// A journal whose events live in memory, and its blobs in a temporary folder.
    pub fn in_memory(folder: &Path, store: MemoryStore, clock: Arc<dyn Clock>) -> Result<Self, JournalError> {
        Ok(Self::local(Folder::make(folder)?, Arc::new(store), clock, Redactor::default()))
    }

    /// Opens a journal that is there, to look at it: the folder may be a read-only one. Nothing is written, except that
    /// [`Journal::list`] may bring the index of an intact journal up to date.
    pub fn read(state: &Path) -> Result<Self, JournalError> {
        let folder = Folder::look(state)?;
        let store = Arc::new(sqlite::SqliteStore::read(&folder.database())?);
        Ok(Self::local(folder, store, Arc::new(SystemClock::default()), Redactor::default()))
    }

    /// [`Journal::open`] wherever the journal is. One in PostgreSQL leaves the state folder alone.
    pub fn open_at(
        location: &JournalLocation,
        clock: Arc<dyn Clock>,
        redactor: Redactor,
    ) -> Result<Self, JournalError> {
        let Some(url) = &location.store else { return Self::open(&location.folder, clock, redactor) };
        let database = postgres::Database::open(url, location.patience)?;
        let locks = Arc::new(postgres::SessionLocks::new(database.clone()));
        let store = Arc::new(database.clone());
        let files = Arc::new(database);
        Ok(Self { location: location.clone(), store, files, locks, clock, redactor })
    }

    /// [`Journal::open_at`] for a caller that knows no secrets, with the clock of the system.
    pub fn write_at(location: &JournalLocation) -> Result<Self, JournalError> {
        Self::open_at(location, Arc::new(SystemClock::default()), Redactor::default())
    }

    /// [`Journal::read`] wherever the journal is.
    pub fn read_at(location: &JournalLocation) -> Result<Self, JournalError> {
        match location.store {
            None => Self::read(&location.folder),
            Some(_) => Self::write_at(location),
        }
    }

    fn local(folder: Folder, store: Arc<dyn LocalStore>, clock: Arc<dyn Clock>, redactor: Redactor) -> Self {
        let location = JournalLocation::local(folder.path());
        let local = Arc::new(local::Local { folder, store: Arc::clone(&store) });
        Self { location, store, files: local.clone(), locks: local, clock, redactor }
    }

    /// The same journal for another run, with the secrets of that one.
    pub fn with(&self, redactor: Redactor) -> Self {
        Self { redactor, ..self.clone() }
    }

    /// An ID for a new run. It sorts after all existing IDs, regardless of the clock.
    pub async fn new_run(&self) -> Result<RunId, JournalError> {
        Ok(RunId::after(self.store.runs("", 1).await?.first()))
    }

    /// Begins a run: stores the plan, then writes the first event. `opened.stored` is filled in here.
    pub async fn begin(&self, mut opened: RunHeader, plan: &[u8]) -> Result<RunLog, JournalError> {
        let run = opened.run.clone();
        let lock = self.lock(&run).await?;
        if !self.store.rows(&run, 1).await?.is_empty() {
            return Err(JournalError::Exists { run });
        }
        let at = self.clock.now();
        opened.stored = lock.store_plan(self.redactor.without_known(plan)).await?;
        let files = lock.open().await?;
        let event = Event { seq: 1, at, kind: EventKind::RunOpened(Box::new(opened)) };
        let state = RunState::open(&event)?;
        let row = log::row(ChainHead::start(&run), &event);
        let head = row.head;
        let (batch, durable) = RowBatch::durable(run, vec![row], None);
        lock.append(batch);
        durable.await?;
        Ok(self.log(state, head, lock, files))
    }

    /// Takes a run over: its lock, its verified history, and the right to go on. Refused while another process executes
    /// it, and when its history is damaged.
    pub async fn resume(&self, run: &RunId, resumed: RunTakeover) -> Result<RunLog, JournalError> {
        self.take_over(run, None, resumed).await
    }

    /// [`Journal::resume`] for a caller that acts on a state it read earlier. Refused if another process has resumed the run
    /// since.
    pub async fn resume_from(&self, read: &RunState, resumed: RunTakeover) -> Result<RunLog, JournalError> {
        self.take_over(&read.header().run, Some(read), resumed).await
    }

    async fn take_over(
        &self,
        run: &RunId,
        read: Option<&RunState>,
        resumed: RunTakeover,
    ) -> Result<RunLog, JournalError> {
        let lock = self.own(run).await?;
        let (state, head) = sound(run, self.history(run).await?)?;
        if read.is_some_and(|read| read.sessions().len() != state.sessions().len()) {
            return Err(JournalError::ResumedMeanwhile { run: run.clone() });
        }
        self.packing().reopen(run, &*lock).await?;
        let files = lock.open().await?;
        let log = self.log(state, head, lock, files);
        log.record(vec![EventKind::RunResumed(resumed)]).await?;
        Ok(log)
    }

    /// Adds a person's note to a run that no process executes, ended or not.
    pub async fn note(&self, run: &RunId, by: &str, text: &str) -> Result<(), JournalError> {
        self.note_as(run, NoteCode::Plain, by, text).await
    }

    /// The same for a note that means something to programs.
    pub async fn note_as(&self, run: &RunId, note: NoteCode, by: &str, text: &str) -> Result<(), JournalError> {
        let lock = self.own(run).await?;
        let (state, head) = sound(run, self.history(run).await?)?;
        let files = lock.open().await?;
        let note = note.by(by, self.redactor.redact(text));
        self.log(state, head, lock, files).record(vec![note]).await.map(|_| ())
    }

    /// Asks the process that executes a run for something, and waits at most so long for its answer.
    pub async fn ask(
        &self,
        run: &RunId,
        by: &str,
        want: &RunRequestKind,
        within: Duration,
    ) -> Result<RunRequestResult, JournalError> {
        requests::ask(&*self.store, || self.alive(run), (run, by, want), within).await
    }

    fn log(&self, state: RunState, head: ChainHead, held: Arc<dyn HeldRun>, files: Arc<dyn OpenFiles>) -> RunLog {
        let packing = self.packing();
        let clock = Arc::clone(&self.clock);
        let redactor = self.redactor.clone();
        RunLog::new(Parts { packing, clock, redactor, files, held, state, head })
    }

    fn packing(&self) -> Packing {
        Packing { store: Arc::clone(&self.store), files: Arc::clone(&self.files) }
    }

    fn upkeep(&self) -> Result<&dyn StoreUpkeep, JournalError> {
        self.store.upkeep().ok_or(JournalError::Stopped)
    }

    async fn lock(&self, run: &RunId) -> Result<Arc<dyn HeldRun>, JournalError> {
        if let Some(held) = insist(|| self.locks.take_run(run)).await? {
            return Ok(held);
        }
        Err(JournalError::Alive { run: run.clone(), owner: self.owner(run) })
    }

    /// Takes a journal-wide lock if it is free. Other processes see `holder` as its owner.
    pub async fn try_lock(&self, name: LockName<'_>, holder: &str) -> Result<Option<JournalLock>, JournalError> {
        insist(|| self.locks.take(name, holder)).await
    }

    pub async fn holder(&self, name: LockName<'_>) -> Result<Option<String>, JournalError> {
        self.locks.holder(name).await
    }
}

impl Journal {
    pub fn path(&self) -> &Path {
        &self.location.folder
    }

    pub fn location(&self) -> &JournalLocation {
        &self.location
    }

    /// Whether a process executes the run.
    pub fn alive(&self, run: &RunId) -> StoreFuture<bool> {
        let owners = self.locks.owners(vec![run.clone()]);
        Box::pin(async move { Ok(!owners.await?.is_empty()) })
    }

    /// Describes the process that executes the run.
    pub fn owner(&self, run: &RunId) -> String {
        let owner = wait(self.locks.owners(vec![run.clone()])).ok().and_then(|mut owners| owners.remove(run));
        owner.filter(|owner| !owner.is_empty()).unwrap_or_else(|| "unknown process".to_owned())
    }

    /// The events of a run; an error when any of them is damaged.
    pub async fn events(&self, run: &RunId) -> Result<Vec<Event>, JournalError> {
        let history = self.history(run).await?;
        match history.damage {
            Some(damage) => Err(JournalError::Damaged { run: run.clone(), damage }),
            None => Ok(history.events),
        }
    }

    /// The history of a run up to the first damage, so that a damaged run can be reported.
    pub async fn history(&self, run: &RunId) -> Result<RunHistory, JournalError> {
        let rows = self.store.rows(run, 1).await?;
        if rows.is_empty() {
            return Err(JournalError::NoSuchRun { wanted: run.to_string() });
        }
        Ok(RunHistory::of(run, &rows))
    }

    /// Follows a run that any process executes, from event `from` on, until that process lets go of it.
    pub fn follow(&self, run: &RunId, from: u64) -> EventFollower {
        let journal = self.clone();
        let watched = run.clone();
        EventFollower::poll(Arc::clone(&self.store), run.clone(), from, move || journal.alive(&watched))
    }

    /// Bytes beside the journal; None when they are missing or changed.
    pub async fn blob(&self, run: &RunId, blob: &BlobRef) -> Result<Option<Vec<u8>>, JournalError> {
        self.packing().blob(run, blob).await
    }

    /// The answers of a run's hosts, in order; each line has the number of the event before it. None: no transcript was kept.
    pub async fn transcript(&self, run: &RunId) -> Result<Option<Vec<serde_json::Value>>, JournalError> {
        let text =
            self.packing().read(run, transcript::NAME).await?.map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        // skip a line that a kill has truncated
        Ok(text.map(|text| text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()))
    }

    /// Verifies every run. Returns their number, and the damage of each that has any. `progress` gets how many of how many
    /// are done.
    pub async fn verify_all(
        &self,
        mut progress: impl FnMut(usize, usize),
    ) -> Result<(usize, Vec<(RunId, HistoryDamage)>), JournalError> {
        let runs = self.ids(usize::MAX).await?;
        let mut damaged = Vec::new();
        for (done, run) in runs.iter().enumerate() {
            progress(done, runs.len());
            match self.verify(run, None).await {
                Err(JournalError::Damaged { run, damage }) => damaged.push((run, damage)),
                // a prune has deleted it meanwhile
                Ok(_) | Err(JournalError::NoSuchRun { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok((runs.len(), damaged))
    }

    /// Verifies every event and blob of a run, and that its chain includes `head`, which was kept elsewhere.
    pub async fn verify(&self, run: &RunId, head: Option<Digest>) -> Result<ChainHead, JournalError> {
        let damaged = |damage| JournalError::Damaged { run: run.clone(), damage };
        let history = self.history(run).await?;
        if let Some(damage) = history.damage {
            return Err(damaged(damage));
        }
        if let Some(head) = head.filter(|head| !history.has_head(head)) {
            return Err(damaged(HistoryDamage::Head { head }));
        }
        for event in &history.events {
            let Some(blob) = event.kind.blob() else { continue };
            if self.blob(run, blob).await?.is_none() && !self.is_left_out(run, blob).await? {
                return Err(damaged(HistoryDamage::Blob { seq: event.seq, file: blob.file.clone() }));
            }
        }
        Ok(history.head)
    }
}

fn sound(run: &RunId, history: RunHistory) -> Result<(RunState, ChainHead), JournalError> {
    match (history.state, history.damage) {
        (_, Some(damage)) => Err(JournalError::Damaged { run: run.clone(), damage }),
        (Some(state), None) => Ok((state, history.head)),
        (None, None) => Err(JournalError::NoSuchRun { wanted: run.to_string() }),
    }
}

/// Retries a lock, since a process that inspects it or was just killed holds it for an instant.
async fn insist<T>(take: impl Fn() -> StoreFuture<Option<T>>) -> Result<Option<T>, JournalError> {
    for _ in 0..10 {
        if let Some(lock) = take().await? {
            return Ok(Some(lock));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(None)
}

#[cfg(test)]
mod tests;
