//! People who reach a run through a server. The server establishes who they are, and puts their requests into the journal.

use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use tokio::sync::{mpsc, oneshot};

use super::operator::{Ballot, Call, Calls, Expects, Operator, Person, Question, Reading, Reply, VoteError};
use crate::base::BoxFuture;
use crate::base::secret::Redacted;
use crate::base::sync::Mutex;
use crate::event::{EventKind, RunState};
use crate::journal::{JournalError, RunLog};
use crate::plan::{self, Plan};
use crate::runbook::Approvers;
use crate::view::PendingApproval;

/// Adds the approvers of a server to those of another operator. If a server started the run, questions go there too.
pub struct Remote {
    local: Arc<dyn Operator>,
    served: bool,
    plan: Arc<Plan>,
    asked: Mutex<Option<(Expects, oneshot::Sender<Reply>)>>,
    gate: Mutex<Option<(Approvers, mpsc::UnboundedSender<Call>)>>,
}

/// Why a request from a server is refused.
#[derive(Debug, thiserror::Error)]
pub(super) enum RemoteError {
    #[error("this run was started at a terminal; answer it there")]
    AtTerminal,
    #[error("the run does not wait at this question; look at it again")]
    NoQuestion,
    #[error("the run does not wait for approval")]
    NoGate,
    #[error("{by} is not among the approvers: {approvers}")]
    Stranger { by: String, approvers: String },
    #[error("{0}")]
    Answer(Redacted),
    #[error(transparent)]
    Vote(#[from] VoteError),
    #[error(transparent)]
    Journal(#[from] JournalError),
}

impl Remote {
    pub fn new(local: Arc<dyn Operator>, plan: Arc<Plan>, served: bool) -> Self {
        Self { local, served, plan, asked: Mutex::default(), gate: Mutex::default() }
    }

    /// Answers the question with this number, and waits until that is durable. After an error the question stays open.
    pub(super) async fn answer(
        &self,
        log: &RunLog,
        by: &str,
        question: usize,
        text: &str,
    ) -> Result<String, RemoteError> {
        if !self.served {
            return Err(RemoteError::AtTerminal);
        }
        let mut events = log.subscribe(log.head().seq + 1);
        {
            let mut asked = self.asked.lock();
            let is_last = log.with_state(RunState::asked) == question;
            let (expects, _) = asked.as_ref().filter(|_| is_last).ok_or(RemoteError::NoQuestion)?;
            let text =
                expects.typed(text).map_err(|why| RemoteError::Answer(log.redactor().redact(why.to_string())))?;
            let (_, reply) = asked.take().ok_or(RemoteError::NoQuestion)?;
            reply.send(Reply::Typed { text, by: by.to_owned() }).map_err(|_| RemoteError::NoQuestion)?;
        }
        loop {
            match events.next().await?.map(|event| event.kind) {
                Some(EventKind::Answered { by: who, .. }) if who == by => return Ok("answered".to_owned()),
                Some(EventKind::Noted { .. }) => {}
                _ => return Err(RemoteError::NoQuestion),
            }
        }
    }

    /// Reads the gate that waits for approvers, or votes on the question with an ID. Returns a [`PendingApproval`] as JSON.
    pub(super) async fn call(
        &self,
        by: &str,
        groups: &[String],
        vote: Option<(String, Ballot)>,
    ) -> Result<String, RemoteError> {
        let (approvers, calls) =
            self.gate.lock().clone().filter(|(_, calls)| !calls.is_closed()).ok_or(RemoteError::NoGate)?;
        let among = approvers.is_anyone()
            || approvers.users.contains(by)
            || groups.iter().any(|group| approvers.groups.contains(group));
        let stranger = || RemoteError::Stranger { by: by.to_owned(), approvers: approvers.who() };
        if !among && vote.is_some() {
            return Err(stranger());
        }
        let (sender, replied) = oneshot::channel();
        let (person, (question, ballot)) = (Person { name: by.to_owned(), uid: None }, vote.unzip());
        let call =
            Call { person, question, ballot, reply: Box::new(|view| Box::pin(async { drop(sender.send(view)) })) };
        calls.send(call).map_err(|_| RemoteError::NoGate)?;
        let Reading { mut gate, steps } = replied.await.map_err(|_| RemoteError::NoGate)??;
        gate.cannot_approve = if among { gate.cannot_approve } else { Some(stranger().to_string()) };
        let plan = plan::outline(&self.plan, steps.to_vec());
        Ok(serde_json::json!(PendingApproval { gate, may_refuse: among, plan }).to_string())
    }
}

impl Operator for Remote {
    fn is_served(&self) -> bool {
        self.served
    }

    fn is_present(&self) -> bool {
        !self.served && self.local.is_present()
    }

    fn has_answer(&self, question: &Question) -> bool {
        !self.served && self.local.has_answer(question)
    }

    fn ask<'a>(&'a self, question: &'a Question) -> BoxFuture<'a, Reply> {
        if !self.served {
            return self.local.ask(question);
        }
        Box::pin(async move {
            if question.is_sensitive(&self.plan.runbook) {
                return Reply::Nobody(
                    "a sensitive answer must not pass through the journal; resume the run at a terminal".to_owned(),
                );
            }
            let (sender, reply) = oneshot::channel();
            *self.asked.lock() = Some((question.expects.clone(), sender));
            reply.await.unwrap_or_else(|_| Reply::Nobody("another question took its place".to_owned()))
        })
    }

    fn approvers<'a>(&'a self, step: &'a str, approvers: &'a Approvers) -> Calls<'a> {
        let (sender, mut calls) = mpsc::unbounded_channel();
        *self.gate.lock() = Some((approvers.clone(), sender));
        let remote = stream::poll_fn(move |context| calls.poll_recv(context)).map(Ok);
        // accounts of the server's machine have none of its roles
        if self.served { remote.boxed() } else { stream::select(remote, self.local.approvers(step, approvers)).boxed() }
    }
}
