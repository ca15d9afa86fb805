//! Requests to the process that executes a run, such as to cancel it or add a note. They are not history: a request is deleted
//! once it is answered or its sender stops waiting.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use super::error::JournalError;
use super::store::{Pending, Store};
use refloat_base::ids::RunId;
use refloat_base::sealed::SealedSecret;

/// The polling interval for the answer.
const POLL: Duration = Duration::from_millis(50);

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "want", rename_all = "snake_case")]
pub enum Want {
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
pub struct Request {
    pub(super) id: i64,
    pub by: String,
    pub want: Want,
}

/// The reply of the process that executes the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "answer", content = "words", rename_all = "snake_case")]
pub enum Answer {
    /// It is done, or being done; in words.
    Accepted(String),
    /// It is not, and why.
    Refused(String),
}

/// The result of sending a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The process answered.
    Answered(Answer),
    /// No process executes the run, or it ended before it answered.
    Gone,
    /// A process executes the run and did not answer in time. The request is withdrawn.
    Silent,
}

/// The requests that come to the process that executes a run. Dropped, none is heard any more.
pub struct Requests {
    store: Arc<dyn Store>,
    heard: mpsc::UnboundedReceiver<Request>,
}

impl Requests {
    pub(super) fn new(store: Arc<dyn Store>, heard: mpsc::UnboundedReceiver<Request>) -> Self {
        Self { store, heard }
    }

    /// The next one; None: nothing can be heard any more. Cancel safe.
    pub async fn next(&mut self) -> Option<Request> {
        self.heard.recv().await
    }

    /// Answers a request. Its sender may have withdrawn it meanwhile.
    pub async fn answer(&self, request: &Request, answer: &Answer) -> Result<(), JournalError> {
        self.store.answer(request.id, answer).await
    }
}

/// Sends a request, and waits for the answer while the run is alive.
pub(super) async fn ask(
    store: &dyn Store,
    alive: impl Fn() -> Pending<bool>,
    (run, by, want): (&RunId, &str, &Want),
    within: Duration,
) -> Result<Reply, JournalError> {
    if !alive().await? {
        return Ok(Reply::Gone);
    }
    let id = store.ask(run, by, want).await?;
    let answered = async {
        loop {
            // checked first, so that an answer given just before the process left is seen
            let gone = !alive().await?;
            match store.answered(id, gone).await? {
                Some(answer) => return Ok(Reply::Answered(answer)),
                None if gone => return Ok(Reply::Gone),
                None => tokio::time::sleep(POLL).await,
            }
        }
    };
    match tokio::time::timeout(within, answered).await {
        Ok(reply) => reply,
        Err(_) => Ok(store.answered(id, true).await?.map_or(Reply::Silent, Reply::Answered)),
    }
}
