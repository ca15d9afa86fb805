//! Receives answers and votes from the users of a server.
//!
//! The server authenticates them and puts their requests into the journal. A sensitive answer passes through the journal
//! encrypted, with a key that only this process has.

use std::collections::VecDeque;
use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use tokio::sync::{mpsc, oneshot};

use refloat_base::BoxFuture;
use refloat_base::sealed::{OneTimeKey, SealError, SealedSecret, SealingKey};
use refloat_base::secret::Redacted;
use refloat_base::sync::Mutex;
use refloat_event::{EventKind, RunState};
use refloat_journal::{JournalError, RunLog};
use refloat_plan::{self as plan, Plan};
use refloat_runbook::Approvers;
use refloat_view::PendingApproval;

use super::{
    ApproverCall, ApproverCalls, ApproverView, AuthenticatedUser, Ballot, ExpectedAnswer, Operator, OperatorQuestion,
    OperatorReply, VoteError,
};

/// Maximum number of users who can be sending a secret at once.
const SENDERS: usize = 16;

/// Adds the approvers of a server to those of another operator. If a server started the run, questions go there too.
pub struct RemoteOperator {
    local: Arc<dyn Operator>,
    served: bool,
    plan: Arc<Plan>,
    asked: Mutex<Option<Asked>>,
    gate: Mutex<Option<(Approvers, mpsc::UnboundedSender<ApproverCall>)>>,
}

/// The question that waits for an answer from a server.
struct Asked {
    expects: ExpectedAnswer,
    sensitive: bool,
    /// The keys whose addresses were given out, oldest first.
    keys: VecDeque<OneTimeKey>,
    /// None once it is answered.
    reply: Option<oneshot::Sender<OperatorReply>>,
}

/// Why a request from a server is refused.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RemoteError {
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
    #[error("this answer is a secret, and the server is too old to encrypt it; upgrade the server")]
    NotSealed,
    #[error(transparent)]
    Seal(#[from] SealError),
    #[error(transparent)]
    Vote(#[from] VoteError),
    #[error(transparent)]
    Journal(#[from] JournalError),
}

impl RemoteOperator {
    pub fn new(local: Arc<dyn Operator>, plan: Arc<Plan>, served: bool) -> Self {
        Self { local, served, plan, asked: Mutex::default(), gate: Mutex::default() }
    }

    /// Calls `work` on the open question, if it has this number.
    fn at_question<T>(
        &self,
        log: &RunLog,
        number: usize,
        work: impl FnOnce(&mut Asked) -> Result<T, RemoteError>,
    ) -> Result<T, RemoteError> {
        if !self.served {
            return Err(RemoteError::AtTerminal);
        }
        let mut asked = self.asked.lock();
        let is_last = log.with_state(RunState::asked) == number;
        work(asked.as_mut().filter(|asked| is_last && asked.reply.is_some()).ok_or(RemoteError::NoQuestion)?)
    }

    /// Makes a key for one secret.
    pub(crate) fn address(&self, log: &RunLog, question: usize) -> Result<SealingKey, RemoteError> {
        self.at_question(log, question, |asked| {
            let key = OneTimeKey::new()?;
            let address = key.address().to_owned();
            asked.keys.push_back(key);
            if asked.keys.len() > SENDERS {
                asked.keys.pop_front();
            }
            Ok(address)
        })
    }

    /// Answers with a secret, which no error quotes.
    pub(crate) async fn secret(
        &self,
        log: &RunLog,
        by: &str,
        question: usize,
        sealed: &SealedSecret,
    ) -> Result<String, RemoteError> {
        self.reply(log, by, question, |asked| {
            let place = asked.keys.iter().position(|key| key.address() == sealed.to);
            let text = place.and_then(|place| asked.keys.remove(place)).ok_or(SealError)?.open(sealed)?;
            let unfit =
                || log.redactor().redact(format!("this answer does not fit; expected {}", asked.expects.words()));
            asked.expects.typed(&text).map_err(|_| RemoteError::Answer(unfit()))
        })
        .await
    }

    pub(crate) async fn answer(
        &self,
        log: &RunLog,
        by: &str,
        question: usize,
        text: &str,
    ) -> Result<String, RemoteError> {
        self.reply(log, by, question, |asked| {
            if asked.sensitive {
                return Err(RemoteError::NotSealed);
            }
            asked.expects.typed(text).map_err(|why| RemoteError::Answer(log.redactor().redact(why.to_string())))
        })
        .await
    }

    /// Answers the question with this number, and waits until that is durable. After an error the question stays open.
    async fn reply(
        &self,
        log: &RunLog,
        by: &str,
        question: usize,
        read: impl FnOnce(&mut Asked) -> Result<String, RemoteError>,
    ) -> Result<String, RemoteError> {
        let mut events = log.subscribe(log.head().seq + 1);
        self.at_question(log, question, |asked| {
            let text = read(asked)?;
            let reply = asked.reply.take().ok_or(RemoteError::NoQuestion)?;
            reply.send(OperatorReply::Typed { text, by: by.to_owned() }).map_err(|_| RemoteError::NoQuestion)
        })?;
        loop {
            match events.next().await?.map(|event| event.kind) {
                Some(EventKind::Answered { by: who, .. }) if who == by => return Ok("answered".to_owned()),
                Some(EventKind::Noted { .. }) => {}
                _ => return Err(RemoteError::NoQuestion),
            }
        }
    }

    /// Reads the gate that waits for approvers, or votes on the question with an ID. Returns a [`PendingApproval`] as JSON.
    pub(crate) async fn call(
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
        let person = AuthenticatedUser { name: by.to_owned(), uid: None };
        let (question, ballot) = vote.unzip();
        let call = ApproverCall {
            person,
            question,
            ballot,
            reply: Box::new(|view| Box::pin(async { drop(sender.send(view)) })),
        };
        calls.send(call).map_err(|_| RemoteError::NoGate)?;
        let ApproverView { mut gate, steps } = replied.await.map_err(|_| RemoteError::NoGate)??;
        gate.cannot_approve = if among { gate.cannot_approve } else { Some(stranger().to_string()) };
        let plan = plan::outline(&self.plan, steps.to_vec());
        Ok(serde_json::json!(PendingApproval { gate, may_refuse: among, plan }).to_string())
    }
}

impl Operator for RemoteOperator {
    fn is_served(&self) -> bool {
        self.served
    }

    fn is_present(&self) -> bool {
        !self.served && self.local.is_present()
    }

    fn lends_terminal(&self) -> bool {
        !self.served && self.local.lends_terminal()
    }

    fn lend_terminal<'a>(&'a self, seq: u64, heading: &'a str) -> BoxFuture<'a, Box<dyn Send + 'a>> {
        self.local.lend_terminal(seq, heading)
    }

    fn is_simulated(&self) -> bool {
        !self.served && self.local.is_simulated()
    }

    fn attends(&self, step: &str) -> bool {
        !self.served && self.local.attends(step)
    }

    fn confirms_all(&self) -> bool {
        !self.served && self.local.confirms_all()
    }

    fn has_answer(&self, question: &OperatorQuestion) -> bool {
        !self.served && self.local.has_answer(question)
    }

    fn ask<'a>(&'a self, question: &'a OperatorQuestion) -> BoxFuture<'a, OperatorReply> {
        if !self.served {
            return self.local.ask(question);
        }
        Box::pin(async move {
            let (sender, reply) = oneshot::channel();
            let expects = question.expects.clone();
            let sensitive = question.is_sensitive(&self.plan.runbook);
            *self.asked.lock() = Some(Asked { expects, sensitive, keys: VecDeque::new(), reply: Some(sender) });
            reply.await.unwrap_or_else(|_| OperatorReply::Nobody("another question took its place".to_owned()))
        })
    }

    fn approvers<'a>(&'a self, step: &'a str, approvers: &'a Approvers) -> ApproverCalls<'a> {
        let (sender, mut calls) = mpsc::unbounded_channel();
        *self.gate.lock() = Some((approvers.clone(), sender));
        let remote = stream::poll_fn(move |context| calls.poll_recv(context)).map(Ok);
        // local accounts on the server's machine have no roles in the server
        if self.served { remote.boxed() } else { stream::select(remote, self.local.approvers(step, approvers)).boxed() }
    }
}
