//! The socket through which other users of this machine vote on a gate, without access to the journal.
//!
//! Each question has an abstract Unix socket, `refloat/approve/RUN/NONCE`, so a vote reaches only the question that the voter
//! read. The socket needs no shared folder and vanishes with its process. The kernel identifies each side to the other. A
//! connection carries one JSON document each way: a [`Ballot`] or null, then a [`WaitingGate`] or an error.

use std::collections::BTreeSet;
use std::error::Error;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{UnixListener, UnixStream};
use tokio::time::timeout;

use crate::operator::{ApproverCall, ApproverCalls, ApproverView, AuthenticatedUser, Ballot, NoApprovers};
use refloat_base::ids::{self, RunId};
use refloat_controller::login::{self, LocalAccount};
use refloat_runbook::Approvers;
use refloat_view::{ApprovalView, StepView};

const PREFIX: &str = "refloat/approve/";
/// Timeout for a caller to send or read. [`RUN_TIMEOUT`] limits the caller's wait for the run.
const CALLER_TIMEOUT: Duration = Duration::from_secs(10);
const RUN_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of callers that are identified concurrently.
const MAX_CALLERS: usize = 32;
const MAX_BALLOT: u64 = 16 << 10;
const MAX_REPLY: u64 = 256 << 20;

/// A pending gate, with the plan of its run as text.
#[derive(Serialize, Deserialize)]
pub struct WaitingGate {
    #[serde(flatten)]
    pub view: ApprovalView,
    pub plan: String,
}

/// Formats the steps of a run.
pub type PlanText = Arc<dyn Fn(&[StepView]) -> String + Send + Sync>;

/// Listens until the stream is dropped.
pub fn listen<'a>(run: &RunId, approvers: &'a Approvers, plan: PlanText) -> ApproverCalls<'a> {
    let listener = match UnixListener::bind(format!("\0{PREFIX}{run}/{}", &ids::nonce()[..20])) {
        Ok(listener) => listener,
        Err(error) => return stream::iter([Err(error.into())]).boxed(),
    };
    let calls = stream::poll_fn(move |context| listener.poll_accept(context).map(Some)).map(move |accepted| {
        let plan = Arc::clone(&plan);
        async move { Ok::<_, NoApprovers>(admit(accepted?.0, approvers, plan).await) }
    });
    calls.buffer_unordered(MAX_CALLERS).map(Result::transpose).filter_map(std::future::ready).boxed()
}

/// Turns a connection into a call. An unauthorized caller gets only the reason for the rejection.
async fn admit(mut stream: UnixStream, approvers: &Approvers, plan: PlanText) -> Option<ApproverCall> {
    let (person, ballot) = match identify(&mut stream, approvers).await {
        Ok(caller) => caller,
        Err(why) => {
            respond(stream, Err(why.to_string())).await;
            return None;
        }
    };
    let with_plan = move |ApproverView { gate, steps }| WaitingGate { view: gate, plan: plan(&steps) };
    Some(ApproverCall {
        person,
        question: None,
        ballot,
        reply: Box::new(move |view| Box::pin(respond(stream, view.map(with_plan).map_err(|why| why.to_string())))),
    })
}

async fn identify(
    stream: &mut UnixStream,
    approvers: &Approvers,
) -> Result<(AuthenticatedUser, Option<Ballot>), Box<dyn Error + Send + Sync>> {
    let ballot: io::Result<Option<Ballot>> = receive(stream, MAX_BALLOT, CALLER_TIMEOUT).await;
    let ballot = ballot.map_err(|error| format!("invalid request: {error}"))?;
    let peer = stream.peer_cred().map_err(|error| format!("cannot tell who you are: {error}"))?;
    let uid = peer.uid();
    let account = LocalAccount::find(uid).await?;
    // the owner of the run can read all of it in the journal anyway
    if ballot.is_some() || uid != rustix::process::geteuid().as_raw() {
        peer.pid().map_or(Ok(()), |pid| login::check_own_login(&pid.to_string(), uid))?;
        account.check(approvers).await?;
    }
    Ok((AuthenticatedUser { name: account.name, uid: Some(uid) }, ballot))
}

async fn respond(mut stream: UnixStream, reply: Result<WaitingGate, String>) {
    // a caller that has disconnected does not affect the run
    let _ = timeout(CALLER_TIMEOUT, send(&mut stream, &reply)).await;
}

async fn send(stream: &mut UnixStream, document: &impl Serialize) -> io::Result<()> {
    stream.write_all(&serde_json::to_vec(document)?).await?;
    stream.shutdown().await
}

async fn receive<T: DeserializeOwned>(stream: &mut UnixStream, most: u64, within: Duration) -> io::Result<T> {
    let mut bytes = Vec::new();
    timeout(within, stream.take(most).read_to_end(&mut bytes)).await??;
    Ok(serde_json::from_slice(&bytes)?)
}

/// The socket of a pending gate.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct GateSocket {
    pub run: RunId,
    nonce: String,
}

/// Why a call had no result.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    #[error("{0}")]
    Refused(String),
    #[error("it no longer waits for an answer to this question")]
    Gone,
    #[error("its process did not answer ({0}); to see what it has recorded, run this command again")]
    Silent(#[from] io::Error),
}

impl GateSocket {
    /// Lists the sockets on this machine, the oldest run first.
    pub fn all() -> io::Result<BTreeSet<Self>> {
        let table = std::fs::read("/proc/self/net/unix")?;
        let socket = |line: &str| {
            let (run, nonce) = line.split_once(" @")?.1.strip_prefix(PREFIX)?.split_once('/')?;
            Some(Self { run: RunId::parse(run)?, nonce: nonce.to_owned() })
        };
        Ok(String::from_utf8_lossy(&table).lines().filter_map(socket).collect())
    }

    /// Casts a vote, or only reads the gate if there is no ballot.
    pub async fn call(&self, ballot: Option<&Ballot>) -> Result<WaitingGate, CallError> {
        let mut stream = match UnixStream::connect(format!("\0{PREFIX}{}/{}", self.run, self.nonce)).await {
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => return Err(CallError::Gone),
            connected => connected?,
        };
        let uid = stream.peer_cred()?.uid();
        send(&mut stream, &ballot).await?;
        let reply: Result<WaitingGate, String> = receive(&mut stream, MAX_REPLY, RUN_TIMEOUT).await?;
        let mut waiting = reply.map_err(CallError::Refused)?;
        // the kernel vouches only for the account; all other facts come from that process
        let name = LocalAccount::find(uid).await.map_or_else(|_| "unknown".to_owned(), |account| account.name);
        waiting.view.facts.shift_insert(0, "account".to_owned(), format!("{name} (uid {uid})"));
        Ok(waiting)
    }
}
