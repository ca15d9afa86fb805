//! Requests to the process that executes a run, such as to cancel it or add a note. They are not history: a request is deleted
//! once it is answered or its sender stops waiting.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use super::error::JournalError;
use super::store::{Store, StoreFuture};
use refloat_base::ids::RunId;
use refloat_base::sealed::SealedSecret;

/// The polling interval for the answer.
const POLL: Duration = Duration::from_millis(50);

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "want", rename_all = "snake_case")]
pub enum RunRequestKind {
    /// End the run. The first request starts nothing new; `now`, or a second request, stops running units on the hosts.
    Cancel {
        /// Stop on the hosts at once.
        now: bool,
    },
    /// Record a person's note.
    Note { text: String },
    /// Answer the question with this number.
    Answer { question: usize, text: String },
    /// Get the address for one secret answer to the question with this number.
    Address { question: usize },
    /// Answer with a secret. Only the run's process can read it, and only once.
    Secret { question: usize, sealed: SealedSecret },
    /// Get the pending approval, as a member of these groups sees it.
    Approval { groups: Vec<String> },
    /// Vote on the question with this ID.
    Vote { groups: Vec<String>, question: String, approved: bool, reason: String },
    /// Get the output of the running steps.
    Output,
    /// Something that this version does not know.
    #[serde(other)]
    Unknown,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunRequest {
    pub(super) id: i64,
    pub by: String,
    pub want: RunRequestKind,
}

/// The reply of the process that executes the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "answer", content = "words", rename_all = "snake_case")]
pub enum RunRequestAnswer {
    /// It is done, or being done; in words.
    Accepted(String),
    /// It is not, and why.
    Refused(String),
}

/// The result of sending a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RunRequestResult {
    /// The process answered.
    Answered(RunRequestAnswer),
    /// No process executes the run, or it ended before it answered.
    Gone,
    /// A process executes the run and did not answer in time. The request is withdrawn.
    Silent,
}

/// The requests that come to the process that executes a run. Dropped, none is heard any more.
pub struct RunRequestInbox {
    store: Arc<dyn Store>,
    heard: mpsc::UnboundedReceiver<RunRequest>,
}

impl RunRequestInbox {
    pub(super) fn new(store: Arc<dyn Store>, heard: mpsc::UnboundedReceiver<RunRequest>) -> Self {
        Self { store, heard }
    }

    /// The next one; None: nothing can be heard any more. Cancel safe.
    pub async fn next(&mut self) -> Option<RunRequest> {
        self.heard.recv().await
    }

    /// Answers a request. Its sender may have withdrawn it meanwhile.
    pub async fn answer(&self, request: &RunRequest, answer: &RunRequestAnswer) -> Result<(), JournalError> {
        self.store.answer(request.id, answer).await
    }
}

/// Sends a request, and waits for the answer while the run is alive.
pub(super) async fn ask(
    store: &dyn Store,
    alive: impl Fn() -> StoreFuture<bool>,
    (run, by, want): (&RunId, &str, &RunRequestKind),
    within: Duration,
) -> Result<RunRequestResult, JournalError> {
    if !alive().await? {
        return Ok(RunRequestResult::Gone);
    }
    let id = store.ask(run, by, want).await?;
    let answered = async {
        loop {
            // checked first, so that an answer given just before the process left is seen
            let gone = !alive().await?;
            match store.answered(id, gone).await? {
                Some(answer) => return Ok(RunRequestResult::Answered(answer)),
                None if gone => return Ok(RunRequestResult::Gone),
                None => tokio::time::sleep(POLL).await,
            }
        }
    };
    match tokio::time::timeout(within, answered).await {
        Ok(reply) => reply,
        Err(_) => Ok(store.answered(id, true).await?.map_or(RunRequestResult::Silent, RunRequestResult::Answered)),
    }
}
