//! The open journal of one run: the only way to add to its history, and the only place that grants permits.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use tokio::sync::{broadcast, mpsc, oneshot, watch};

use super::error::JournalError;
use super::files::ARTIFACT;
use super::follow::EventFollower;
use super::history::RunHistory;
use super::listed::ListedRun;
use super::locks::{HeldRun, OpenFiles};
use super::packing::Packing;
use super::requests::RunRequestInbox;
use super::store::{ChainHead, EventRow, RowBatch, Store};
use refloat_base::clock::Clock;
use refloat_base::ids::{RunId, UnitKey};
use refloat_base::permit::Permit;
use refloat_base::secret::Redactor;
use refloat_base::sync::Mutex;
use refloat_event::{
    BlobRef, Event, EventKind, NoteCode, Outcome, RunActivity, RunState, UnitOutputs, UnitStart, UnitState, Verdict,
};

/// The number of events that a follower may lag behind before it reads from the store instead.
const LAG: usize = 1024;

/// The journal of a run that this process executes. Cheap to clone; the run's lock is held until the last clone is gone.
#[derive(Clone)]
pub struct RunLog(Arc<Inner>);

/// A guard that marks host output as secret until it is dropped.
pub struct ConcealGuard(RunLog);

impl Drop for ConcealGuard {
    fn drop(&mut self) {
        self.0.0.concealed.fetch_sub(1, Ordering::AcqRel);
    }
}

struct Inner {
    run: RunId,
    store: Arc<dyn Store>,
    packing: Packing,
    /// Whether it is too late to add to the transcript.
    sealed: AtomicBool,
    clock: Arc<dyn Clock>,
    redactor: Redactor,
    files: Arc<dyn OpenFiles>,
    /// The number of running steps whose output is secret.
    concealed: AtomicUsize,
    front: Mutex<Front>,
    committed: broadcast::Sender<Arc<Event>>,
    activity: watch::Sender<RunActivity>,
    held: Arc<dyn HeldRun>,
}

/// The end of the history, batches on their way to the disk included.
struct Front {
    state: RunState,
    head: ChainHead,
    /// The units that were open when this process took the run over and that it has not taken up yet.
    reclaimable: HashSet<UnitKey>,
    /// Why nothing more can be added.
    broken: Option<JournalError>,
}

/// The parts of a log. Only `Journal` builds them.
pub(super) struct Parts {
    pub(super) packing: Packing,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) redactor: Redactor,
    pub(super) files: Arc<dyn OpenFiles>,
    pub(super) held: Arc<dyn HeldRun>,
    pub(super) state: RunState,
    pub(super) head: ChainHead,
}

impl RunLog {
    pub(super) fn new(parts: Parts) -> Self {
        let reclaimable = parts.state.units().filter(|unit| unit.is_unresolved()).map(|unit| unit.start.key).collect();
        let run = parts.state.header().run.clone();
        let front = Front { state: parts.state, head: parts.head, reclaimable, broken: None };
        Self(Arc::new(Inner {
            run,
            store: Arc::clone(&parts.packing.store),
            packing: parts.packing,
            sealed: AtomicBool::new(false),
            clock: parts.clock,
            redactor: parts.redactor,
            files: parts.files,
            concealed: AtomicUsize::new(0),
            front: Mutex::new(front),
            committed: broadcast::Sender::new(LAG),
            activity: watch::Sender::default(),
            held: parts.held,
        }))
    }

    pub fn run(&self) -> &RunId {
        &self.0.run
    }

    /// Live progress besides the events. It has receivers only while a live display runs.
    pub fn activity(&self) -> &watch::Sender<RunActivity> {
        &self.0.activity
    }

    /// The redactor that makes the texts of this run's events.
    pub fn redactor(&self) -> &Redactor {
        &self.0.redactor
    }

    /// Adds events, all or none. When this returns they outlive this process, and if one of them is relied on
    /// ([`EventKind::is_relied_on`]) they and all before them outlive the machine. They take their place in the history when
    /// this is called, also when the future is dropped.
    pub fn record(
        &self,
        kinds: Vec<EventKind>,
    ) -> impl Future<Output = Result<Vec<Event>, JournalError>> + Send + use<> {
        let accepted = self.enqueue(kinds);
        async move {
            let (events, durable) = accepted?;
            durable.await.unwrap_or(Err(JournalError::Stopped))?;
            Ok(events.iter().map(|event| (**event).clone()).collect())
        }
    }

    /// Like [`RunLog::record`], for callers that may have no events and do not need them back.
    pub async fn write(&self, kinds: impl IntoIterator<Item = EventKind>) -> Result<(), JournalError> {
        let kinds: Vec<EventKind> = kinds.into_iter().collect();
        if kinds.is_empty() { Ok(()) } else { self.record(kinds).await.map(drop) }
    }

    /// Records a note about a step, or about the run.
    pub async fn note(&self, step: Option<&str>, text: impl Into<String>) -> Result<(), JournalError> {
        self.write([NoteCode::Plain.in_step(step, self.redactor().redact(text))]).await
    }

    /// Writes down the intent to start these units, in one commit, and grants a permit for each, in the same order. The
    /// only source of permits beside [`RunLog::reclaim`].
    pub async fn start(&self, units: Vec<UnitStart>) -> Result<Vec<Permit>, JournalError> {
        let keys: Vec<UnitKey> = units.iter().map(|unit| unit.key).collect();
        if keys.is_empty() {
            // for the units that are reclaimed instead
            return self.confirm().await.map(|()| Vec::new());
        }
        self.record(vec![EventKind::UnitsStarted { units }]).await?;
        Ok(keys.into_iter().map(Permit::grant).collect())
    }

    /// The permit of a unit whose start is durable and whose outcome is not, left by a process before this one. Given
    /// once: under the same key the host starts it, or attaches to it.
    pub fn reclaim(&self, key: &UnitKey) -> Result<Permit, JournalError> {
        let mut front = self.0.front.lock();
        let open = front.state.unit(key).is_some_and(UnitState::is_unresolved);
        if front.reclaimable.remove(key) && open {
            Ok(Permit::grant(*key))
        } else {
            Err(JournalError::NotReclaimable(*key))
        }
    }

    /// An error unless this process still holds the run.
    pub async fn confirm(&self) -> Result<(), JournalError> {
        self.0.held.confirm().await
    }

    /// Waits until this process no longer holds the run, and says why. With a local journal that never happens.
    pub fn lost(&self) -> impl Future<Output = JournalError> + Send + use<> {
        self.0.held.lost()
    }

    /// Records the outcome of a unit.
    pub async fn end(
        &self,
        key: UnitKey,
        outcome: Outcome,
        outputs: impl Into<UnitOutputs>,
        millis: u64,
    ) -> Result<Event, JournalError> {
        let UnitOutputs { values: outputs, unknown, spellings, whole, untouched, private, fingerprint } =
            outputs.into();
        let ended = EventKind::UnitEnded {
            key,
            outcome,
            outputs,
            unknown,
            spellings,
            whole,
            untouched,
            private,
            fingerprint,
            millis,
        };
        let mut events = self.record(vec![ended]).await?;
        Ok(events.remove(0))
    }

    /// Keeps output beside the journal, redacted. It is on the disk before an event after this one that is relied on; on a
    /// full disk it is left out, and the number says how much.
    pub async fn blob(&self, bytes: Vec<u8>) -> Result<(BlobRef, u64), JournalError> {
        let inner = Arc::clone(&self.0);
        let append = move || inner.files.add_output(&inner.redactor.redact_bytes(&bytes));
        tokio::task::spawn_blocking(append).await.unwrap_or(Err(JournalError::Stopped))
    }

    /// Keeps a file of a host beside the journal, exactly as it is: redacting would break it. It is private like
    /// everything there, and on the disk when this returns.
    pub async fn artifact(&self, name: String, bytes: Vec<u8>) -> Result<BlobRef, JournalError> {
        self.0.held.store_file(format!("{ARTIFACT}{name}"), bytes).await
    }

    /// Adds a host's answer to the transcript, redacted: see [`super::Journal::transcript`].
    ///
    /// `line` gets the number of the previous event, and whether the answer is secret.
    pub fn transcribe(&self, line: impl FnOnce(u64, bool) -> serde_json::Value) {
        if self.0.sealed.load(Ordering::Acquire) {
            return;
        }
        let line = line(self.with_state(RunState::last_seq), self.0.concealed.load(Ordering::Acquire) > 0);
        self.0.files.transcribe(&self.0.redactor.redact_data(line).as_value().to_string());
    }

    /// Compresses the run if it is finished. Call it when no host can answer any more.
    pub async fn pack(&self) {
        self.0.sealed.store(true, Ordering::Release);
        self.0.packing.pack(self.state(), &*self.0.held).await;
    }

    /// Marks host output as secret until the guard is dropped.
    pub fn conceal(&self) -> ConcealGuard {
        self.0.concealed.fetch_add(1, Ordering::AcqRel);
        ConcealGuard(self.clone())
    }

    /// Asks the state, batches on their way to the disk included. The answer is made while the log is held: keep it
    /// short.
    pub fn with_state<T>(&self, ask: impl FnOnce(&RunState) -> T) -> T {
        ask(&self.0.front.lock().state)
    }

    pub fn state(&self) -> RunState {
        self.with_state(Clone::clone)
    }

    /// The end of the chain.
    pub fn head(&self) -> ChainHead {
        self.0.front.lock().head
    }

    /// Follows the run from event `from` on, including future events. A follower that lags reads from the store, so it loses
    /// nothing and never blocks the writer.
    pub fn subscribe(&self, from: u64) -> EventFollower {
        EventFollower::live(Arc::clone(&self.0.store), self.0.run.clone(), from, self.0.committed.subscribe())
    }

    /// The verdict of another run of this journal, if it has ended.
    pub async fn end_of(&self, other: &RunId) -> Result<Option<Verdict>, JournalError> {
        let history = RunHistory::of(other, &self.0.store.rows(other, 1).await?);
        let state = if history.damage.is_none() { history.state } else { None };
        Ok(state.and_then(|state| Some(state.closed()?.1.verdict)))
    }

    /// The untested versions with which a drill of this journal has passed.
    pub async fn drilled_versions(&self) -> Result<Vec<String>, JournalError> {
        super::drills::drilled_versions(&*self.0.store).await
    }

    /// Starts listening for requests from other processes.
    pub fn requests(&self) -> Result<RunRequestInbox, JournalError> {
        let (sender, heard) = mpsc::unbounded_channel();
        self.0.held.listen(sender)?;
        Ok(RunRequestInbox::new(Arc::clone(&self.0.store), heard))
    }

    #[expect(clippy::type_complexity, reason = "the events, and the answer of the store")]
    fn enqueue(
        &self,
        kinds: Vec<EventKind>,
    ) -> Result<(Vec<Arc<Event>>, oneshot::Receiver<Result<(), JournalError>>), JournalError> {
        let at = self.0.clock.now();
        let (answer, durable) = oneshot::channel();
        let begins = kinds.iter().any(|kind| matches!(kind, EventKind::UnitsStarted { .. }));
        let relied_on = kinds.iter().any(EventKind::is_relied_on);
        let mut front = self.0.front.lock();
        if let Some(broken) = &front.broken {
            return Err(broken.clone());
        }
        let mut events = Vec::with_capacity(kinds.len());
        let mut rows = Vec::with_capacity(kinds.len());
        for kind in kinds {
            let event = Event { seq: front.state.last_seq() + 1, at, kind };
            if let Err(illegal) = front.state.apply(&event) {
                let error = JournalError::Illegal(illegal);
                if !rows.is_empty() {
                    // Events before it in this batch are in the state and will never be written.
                    front.broken = Some(error.clone());
                }
                return Err(error);
            }
            let row = row(front.head, &event);
            front.head = row.head;
            rows.push(row);
            events.push(Arc::new(event));
        }
        let committed = self.0.committed.clone();
        let publish = events.clone();
        let done = Box::new(move |result: Result<(), JournalError>| {
            if result.is_ok() {
                // No receiver is fine: reporters are best effort, and the store has every event.
                for event in publish {
                    let _ = committed.send(event);
                }
            }
            let _ = answer.send(result);
        });
        let listed = front.state.closed().map(|_| ListedRun::of(&front.state));
        let mut batch = RowBatch { run: self.0.run.clone(), rows, sync: None, reserve: None, listed, done };
        self.0.files.prepare(&mut batch, relied_on, begins);
        // Under the lock, so that the order in the store is the order of the numbers.
        self.0.held.append(batch);
        drop(front);
        Ok((events, durable))
    }
}

/// An event as it is kept after `before`.
pub(super) fn row(before: ChainHead, event: &Event) -> EventRow {
    let json = serde_json::to_string(event).expect("an event has string keys only and no failing serializer");
    EventRow { head: before.next(&json), json }
}
