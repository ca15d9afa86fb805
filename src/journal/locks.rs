//! The interface for locks, which end with their process. A run is written only through its lock.

use std::collections::HashMap;
use std::sync::Arc;

use tokio::sync::mpsc::UnboundedSender;

use super::error::JournalError;
use super::requests::RunRequest;
use super::store::{RowBatch, StoreFuture};
use refloat_base::BoxFuture;
use refloat_base::ids::RunId;
use refloat_event::BlobRef;

/// The locks other than those of runs.
#[derive(Clone, Copy, Debug)]
pub enum LockName<'a> {
    /// A name under `lock:` in a runbook.
    Runbook(&'a str),
    /// The notifications with this digest.
    Notify(&'a str),
    /// The survey of the cluster with this ID.
    Survey(&'a str),
    /// The looks at the alerts of this project.
    Alerts(&'a str),
    /// Deleting old runs, and making a backup.
    Prune,
}

/// A lock that is held until this is dropped.
pub struct JournalLock {
    pub(super) _held: Box<dyn Send + Sync>,
}

pub(super) trait Locks: Send + Sync {
    /// Takes a lock if it is free.
    fn take(&self, name: LockName<'_>, holder: &str) -> StoreFuture<Option<JournalLock>>;

    fn holder(&self, name: LockName<'_>) -> StoreFuture<Option<String>>;

    /// Takes a run's lock if it is free.
    fn take_run(&self, run: &RunId) -> StoreFuture<Option<Arc<dyn HeldRun>>>;

    /// Those of the runs that are held, each with its process in words.
    fn owners(&self, runs: Vec<RunId>) -> StoreFuture<HashMap<RunId, String>>;
}

/// The lock of a run, and the right to write it.
pub(super) trait HeldRun: Send + Sync {
    /// See [`super::store::LocalStore::append`].
    fn append(&self, batch: RowBatch);

    /// Hands on each request for the run once, until the receiver is gone.
    fn listen(&self, heard: UnboundedSender<RunRequest>) -> Result<(), JournalError>;

    /// Stores the plan, durably.
    fn store_plan(&self, plan: Vec<u8>) -> StoreFuture<BlobRef>;

    /// Stores a whole file in place of any with its name, durably.
    fn store_file(&self, name: String, bytes: Vec<u8>) -> StoreFuture<BlobRef>;

    /// Opens the files that grow while the run executes.
    fn open(&self) -> StoreFuture<Arc<dyn OpenFiles>>;

    /// An error unless the lock is still held.
    fn confirm(&self) -> StoreFuture<()>;

    /// Waits until the lock is lost, and says why.
    fn lost(&self) -> BoxFuture<'static, JournalError>;
}

/// The files that grow while a run executes.
pub(super) trait OpenFiles: Send + Sync {
    /// Adds output, and says how many bytes did not fit. Blocking.
    fn add_output(&self, bytes: &[u8]) -> Result<(BlobRef, u64), JournalError>;

    /// Adds a line to the transcript, if there is room.
    fn transcribe(&self, line: &str);

    /// Attaches the sync and the reserve that the store needs to a batch. `relied_on`: it must be durable. `begins`: it starts
    /// units.
    fn prepare(&self, _batch: &mut RowBatch, _relied_on: bool, _begins: bool) {}
}
