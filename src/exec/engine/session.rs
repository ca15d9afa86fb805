//! Executes a run that this process has opened and locked.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use tracing::{Instrument as _, debug_span};

use crate::cancel::{CancelSignal, Canceller};
use crate::hook::{IdleHook, StepHook};
use crate::operator::answer::answer;
use crate::operator::remote::RemoteOperator;
use crate::operator::{Operator, PromptPolicy};
use crate::other_runs::OtherRuns;
use crate::run::RunSetup;
use crate::runbook_lock::RunbookLock;
use crate::stop::JournalBreakdown;
use refloat_base::clock::Clock;
use refloat_base::{BoxFuture, task};
use refloat_event::RunState;
use refloat_journal::RunLog;
use refloat_plan::{Plan, RunFacts};
use refloat_transport::Transport;

use super::replacement::Successor;

/// Timeout for answering a pending request after the run has ended.
const LAST_ANSWER: Duration = Duration::from_secs(5);

/// The hosts and people that a session talks to.
pub struct SessionWiring {
    pub transport: Arc<dyn Transport>,
    pub operator: Arc<dyn Operator>,
    pub cancel: CancelSignal,
    /// Awaited before and after each step.
    pub hook: Arc<dyn StepHook>,
    pub asking: PromptPolicy,
    /// With a canceller, other processes can cancel the run, add notes, answer and vote.
    pub requests: Option<Canceller>,
    /// Whether a server has started the process, so that its pages can answer questions.
    pub is_served: bool,
}

impl SessionWiring {
    /// Asks only at gates, and takes no requests.
    pub fn new(transport: Arc<dyn Transport>, operator: Arc<dyn Operator>, cancel: CancelSignal) -> Self {
        Self {
            transport,
            operator,
            cancel,
            hook: Arc::new(IdleHook),
            asking: PromptPolicy::AtGates,
            requests: None,
            is_served: false,
        }
    }
}

/// A run that this process holds.
pub struct ClaimedRun {
    pub plan: Arc<Plan>,
    pub log: RunLog,
    /// The state in which an earlier process left the run.
    pub before: Option<RunState>,
    pub clock: Arc<dyn Clock>,
    pub(super) facts: RunFacts,
    pub(super) lock: Option<RunbookLock>,
    pub(super) successor: Option<Successor>,
    pub(super) neighbours: OtherRuns,
}

type Work<T> = BoxFuture<'static, Result<T, JournalBreakdown>>;

/// A run and the work to do on it. No host is touched before [`RunSession::execute`].
pub struct RunSession<T> {
    pub run: ClaimedRun,
    /// The verb that continues the work if it is interrupted.
    pub verb: &'static str,
    work: Box<dyn FnOnce(RunSetup) -> Work<T> + Send>,
}

impl ClaimedRun {
    pub(super) fn session<T>(
        self,
        verb: &'static str,
        work: impl FnOnce(RunSetup) -> Work<T> + Send + 'static,
    ) -> RunSession<T> {
        RunSession { run: self, verb, work: Box::new(work) }
    }
}

impl<T> RunSession<T> {
    /// Does the work, and releases the locks.
    pub async fn execute(self, wiring: SessionWiring) -> Result<T, JournalBreakdown> {
        let ClaimedRun { plan, log, facts, clock, lock: _lock, successor, neighbours, .. } = self.run;
        let SessionWiring { transport, mut operator, cancel, hook, asking, requests, is_served } = wiring;
        let done = CancellationToken::new();
        let mut answering = None;
        if let Some(canceller) = requests {
            let remote = Arc::new(RemoteOperator::new(operator, Arc::clone(&plan), is_served));
            answering = Some(task::spawn_owned(answer(log.clone(), canceller, Arc::clone(&remote), done.clone())));
            operator = remote;
        }
        let span = debug_span!("run", id = %log.run());
        let ended_log = log.clone();
        let again = None;
        let takeover = None;
        let setup = RunSetup {
            plan,
            log,
            transport,
            operator,
            clock,
            cancel,
            facts,
            hook,
            again,
            takeover,
            asking,
            neighbours,
            unfinished: Vec::new(),
        };
        let ended = (self.work)(setup).instrument(span).await;
        done.cancel();
        // wait until the task has released the journal
        if let Some(mut answering) = answering
            && tokio::time::timeout(LAST_ANSWER, &mut answering).await.is_err()
        {
            answering.abort();
            let _ = answering.await;
        }
        if ended.is_ok() {
            // while the locks are held, so that no replaced duty starts in between
            if let Some(successor) = successor {
                Box::pin(successor.update_earlier_runs()).await;
            }
            ended_log.pack().await;
        }
        ended
    }
}
