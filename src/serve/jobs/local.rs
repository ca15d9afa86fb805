//! The queue of a local journal: its open jobs, oldest first. Of two servers for one project, the first takes them all.

use std::fs::{File, TryLockError};
use std::io;
use std::sync::Arc;

use super::worker::Worker;

pub(super) struct LocalQueue {
    lock: File,
    worker: Arc<Worker>,
}

impl LocalQueue {
    pub fn open(worker: Arc<Worker>) -> io::Result<Self> {
        let records = &worker.records;
        let lock = File::create(records.journal.path().join(format!("jobs-{}.lock", records.project)))?;
        Ok(Self { lock, worker })
    }

    /// Takes the open jobs that this server does not have yet.
    pub async fn fill(&self) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        match self.lock.try_lock() {
            Err(TryLockError::WouldBlock) => return Ok(()),
            locked => locked?,
        }
        for record in self.worker.records.due().await? {
            self.worker.deliver(record.job.work.lane(), &record.job.id);
        }
        Ok(())
    }
}
