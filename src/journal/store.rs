//! The storage interface for events, and the hash chain that links them.
//!
//! A store keeps rows; it neither parses nor builds them. Each row holds the digest of (the previous head, its JSON), which
//! reveals a changed, missing or moved row. The chain shows damage, not fraud: write access to the file allows forging a whole
//! chain, unless a head is kept elsewhere.

use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use tokio::sync::mpsc;

use refloat_base::BoxFuture;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;

use super::error::JournalError;
use super::listed::{IndexSnapshot, ListFilter, ListedRun};
use super::pack::{PackBase, PackRow, StoredPack};
use super::requests::{RunRequest, RunRequestAnswer, RunRequestKind};
use super::reserve::Reserve;

/// The end of a run's chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChainHead {
    /// The number of the last event; 0 before the first.
    pub seq: u64,
    /// The digest that stands for everything up to it.
    pub digest: Digest,
}

impl ChainHead {
    /// The head before the first event: it ties the chain to its run.
    pub fn start(run: &RunId) -> Self {
        Self { seq: 0, digest: Digest::of_parts(["refloat run", run.as_str()]) }
    }

    /// The head after one more event.
    pub fn next(self, json: &str) -> Self {
        Self { seq: self.seq + 1, digest: Digest::of_parts([self.digest.to_string().as_str(), json]) }
    }
}

/// One event as it is kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventRow {
    /// The head after it, its number included.
    pub head: ChainHead,
    /// The event as JSON, exactly as it was written.
    pub json: String,
}

impl EventRow {
    /// A row from its columns. A number or digest that is none fits no chain, and is found there.
    pub(super) fn stored(seq: i64, json: String, head: &str) -> Self {
        let digest = head.parse().unwrap_or_else(|_| Digest::of("damaged"));
        Self { head: ChainHead { seq: u64::try_from(seq).unwrap_or(0), digest }, json }
    }
}

/// Called when a batch is written or has failed, in the order of the batches.
pub type BatchCallback = Box<dyn FnOnce(Result<(), JournalError>) + Send>;

/// Makes the blobs of rows durable. Blocking.
pub type BlobSync = Box<dyn FnOnce() -> Result<(), JournalError> + Send>;

/// Rows of one run that are kept together, or not at all.
pub struct RowBatch {
    pub run: RunId,
    /// The rows, in order.
    pub rows: Vec<EventRow>,
    /// Syncs the blobs of this batch and earlier ones. If set, all these batches must be durable before `done` is called.
    /// Otherwise the batch becomes durable with the next that has a `sync`; until then a crash of the machine (not of this
    /// process) may lose it.
    pub sync: Option<BlobSync>,
    /// The reserve for a full disk, if these rows may use it: outcomes may, starts never.
    pub(super) reserve: Option<Arc<Reserve>>,
    /// The row of the run for the index, if the run has ended. Failing to save it does not fail the batch.
    pub listed: Option<ListedRun>,
    pub done: BatchCallback,
}

impl RowBatch {
    /// A batch whose files are durable already, and the wait until it is too.
    pub(super) fn durable(run: RunId, rows: Vec<EventRow>, listed: Option<ListedRun>) -> (Self, StoreFuture<()>) {
        let (answer, durable) = tokio::sync::oneshot::channel::<Result<(), JournalError>>();
        let done: BatchCallback = Box::new(move |result| drop(answer.send(result)));
        let batch = Self { run, rows, sync: Some(Box::new(|| Ok(()))), reserve: None, listed, done };
        (batch, Box::pin(async move { durable.await.unwrap_or(Err(JournalError::Stopped)) }))
    }
}

/// Stores events and requests between processes: in SQLite, PostgreSQL or memory.
pub trait Store: Send + Sync {
    /// An ID that distinguishes this store from a copy, such as a restored backup.
    fn identity(&self) -> StoreFuture<String>;

    /// The rows of a run with numbers from `from` on.
    fn rows(&self, run: &RunId, from: u64) -> StoreFuture<Vec<EventRow>> {
        let run = run.clone();
        let from = from.max(1);
        let loose = self.loose_rows(&run, from);
        let packed = self.upkeep().map(|upkeep| upkeep.packed(&run, from));
        Box::pin(async move {
            // in this order, since rows may move into the pack in between
            let loose = loose.await?;
            let packed = if loose.first().is_none_or(|row| row.head.seq > from) { packed } else { None };
            let Some(packed) = packed else { return Ok(loose) };
            let Some(packed) = packed.await? else { return Ok(loose) };
            let mut rows = blocking(move || Ok(unpack(&run, &packed, loose))).await?;
            rows.retain(|row| row.head.seq >= from);
            Ok(rows)
        })
    }

    /// The same without those in its pack.
    fn loose_rows(&self, run: &RunId, from: u64) -> StoreFuture<Vec<EventRow>>;

    /// None if the store does not last.
    fn upkeep(&self) -> Option<&dyn StoreUpkeep>;

    /// The runs whose ids begin so, newest first, at most so many.
    fn runs(&self, beginning: &str, most: usize) -> StoreFuture<Vec<RunId>>;

    /// The first row of each run but the packed checks: of those before one, newest first, at most so many.
    fn openings(&self, before: Option<&RunId>, most: usize) -> StoreFuture<Vec<(RunId, EventRow)>>;

    /// The runs in whose events these words stand, newest first.
    fn holding(&self, words: &'static str) -> StoreFuture<Vec<RunId>>;

    /// Queries the index. Every new event makes the row of its run stale.
    fn indexed(&self, filter: &ListFilter) -> StoreFuture<IndexSnapshot>;

    /// Adds rows to the index, except those whose runs have later events.
    fn index(&self, rows: Vec<ListedRun>) -> StoreFuture<()>;

    /// Replaces a document, or removes it, durably.
    fn set_document(&self, kind: &str, key: &str, json: Option<String>) -> StoreFuture<()>;

    /// The same if the document is `before`, in one step; whether it was.
    fn swap_document(&self, kind: &str, key: &str, before: Option<String>, after: Option<String>) -> StoreFuture<bool>;

    /// The keys and documents of a kind in the order of the keys, or only that of one key.
    fn documents(&self, kind: &str, key: Option<&str>) -> StoreFuture<Vec<(String, String)>>;

    /// Sends a request to the process that executes a run, and returns its number.
    fn ask(&self, run: &RunId, by: &str, want: &RunRequestKind) -> StoreFuture<i64>;

    /// Answers a request; one that was withdrawn is not there any more.
    fn answer(&self, id: i64, answer: &RunRequestAnswer) -> StoreFuture<()>;

    /// The answer to a request, with which it ends. `withdraw`: it ends also without.
    fn answered(&self, id: i64, withdraw: bool) -> StoreFuture<Option<RunRequestAnswer>>;
}

/// Packing and deleting, which keep a persistent store small.
pub trait StoreUpkeep: Send + Sync {
    /// The pack of a run, if it holds at least so many events.
    fn packed(&self, run: &RunId, events: u64) -> StoreFuture<Option<StoredPack>>;

    /// The newest base whose ID begins so.
    fn base(&self, family: &str) -> StoreFuture<Option<PackBase>>;

    /// The runs whose bases have IDs that begin so, newest first, at most so many.
    fn alike(&self, subject: &str, most: usize) -> StoreFuture<Vec<RunId>>;

    /// Stores a pack in place of its events, with its base if that is new: durably, and in one step.
    fn save(&self, pack: PackRow, base: Option<Vec<u8>>, listed: ListedRun) -> StoreFuture<()>;

    /// Deletes the events and packs of runs, and the bases that no pack needs.
    fn delete(&self, runs: Vec<RunId>) -> StoreFuture<()>;

    /// The kinds of documents that begin so.
    fn kinds(&self, beginning: &str) -> StoreFuture<Vec<String>>;

    /// The size of the database, in bytes.
    fn size(&self) -> StoreFuture<u64>;
}

/// The rows of a pack, then the loose ones after them. A damaged pack is a row that fits no chain.
pub(super) fn unpack(run: &RunId, packed: &StoredPack, loose: Vec<EventRow>) -> Vec<EventRow> {
    let Some(contents) = packed.open() else { return vec![EventRow::stored(1, "null".to_owned(), "")] };
    let mut head = ChainHead::start(run);
    let mut rows = Vec::new();
    for json in contents.events {
        head = head.next(&json);
        rows.push(EventRow { head, json });
    }
    rows.extend(loose.into_iter().filter(|row| row.head.seq > head.seq));
    rows
}

/// A store of this machine, which relies on the file lock of a run.
pub(super) trait LocalStore: Store {
    /// Takes a batch. Batches are kept in the order of these calls. After the first error every later batch fails with the
    /// same error; a full disk is none before the reserve of the batch is used up. `done` is called from any thread and must
    /// not block.
    fn append(&self, batch: RowBatch);

    /// Looks for requests of a run that are not answered, one after the other, until the receiver is gone. `heard` is
    /// called once for each.
    fn listen(&self, run: &RunId, heard: mpsc::UnboundedSender<RunRequest>) -> Result<(), JournalError>;
}

/// The answer of a store.
pub type StoreFuture<T> = BoxFuture<'static, Result<T, JournalError>>;

pub(super) fn ready<T: Send + 'static>(result: Result<T, JournalError>) -> StoreFuture<T> {
    Box::pin(std::future::ready(result))
}

pub(super) fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, JournalError> + Send + 'static,
) -> StoreFuture<T> {
    Box::pin(async move { tokio::task::spawn_blocking(work).await.unwrap_or(Err(JournalError::Stopped)) })
}

/// Blocks until a store has answered, inside a runtime or not. Stores do their work on other threads.
pub(super) fn wait<T>(answer: StoreFuture<T>) -> Result<T, JournalError> {
    struct Unpark(std::thread::Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let waker = Waker::from(Arc::new(Unpark(std::thread::current())));
    let mut answer = std::pin::pin!(tokio::task::coop::unconstrained(answer));
    loop {
        match answer.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(result) => return result,
            Poll::Pending => std::thread::park(),
        }
    }
}
