//! Checks, drills and runs, each in a process of its own.

mod job;

use jiff::Timestamp;

use super::problem::Problem;

pub use job::{Job, JobState, Work};

/// The queue.
pub struct Jobs;

impl Jobs {
    /// Queues a job. It is durable when this returns.
    pub async fn submit(&self, _work: Work, _by: &str) -> Result<Job, Problem> {
        todo!()
    }

    pub async fn get(&self, _id: &str) -> Result<Option<Job>, Problem> {
        todo!()
    }

    /// The jobs that have not ended, oldest first.
    pub async fn open(&self) -> Result<Vec<Job>, Problem> {
        Ok(Vec::new())
    }

    /// When a schedule next checks a runbook on an inventory.
    #[must_use]
    pub fn next_check(&self, _runbook: &str, _inventory: &str, _now: Timestamp) -> Option<Timestamp> {
        None
    }
}
