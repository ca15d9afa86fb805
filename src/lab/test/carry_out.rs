//! Runs a case with the usual executor, but on simulated hosts and in simulated time.

use std::sync::Arc;
use std::time::Duration;

use super::prepare::Ready;
use crate::event::{Closed, RunState};
use crate::exec::{Asking, Cancel, Dry, Setup, execute};
use crate::journal::RunLog;
use crate::lab::drill::Seen;
use crate::lab::sim::{Hosts, Simulated};
use crate::plan::RunFacts;

/// The result of a case.
#[derive(Debug)]
pub struct Ended {
    /// How the run ended.
    pub closed: Closed,
    /// The state of the run.
    pub state: RunState,
    /// The simulated duration.
    pub took: Duration,
    /// What was not as expected, one sentence each.
    pub unmet: Vec<String>,
    /// Requests that the test does not describe, by host.
    pub unknown: Vec<(String, Vec<String>)>,
}

/// The hosts of a case. Call it in the runtime of the run, whose time they use.
#[must_use]
pub fn hosts(ready: &mut Ready) -> Arc<Hosts> {
    Arc::new(Hosts::new(&ready.plan.inventory, std::mem::take(&mut ready.world)))
}

/// Runs a case whose run was started in the journal. The error is that of the journal.
pub async fn carry_out(ready: Ready, log: RunLog, facts: RunFacts, hosts: Arc<Hosts>) -> Result<Ended, String> {
    let Ready { plan, answers, expect, .. } = ready;
    hosts.attach(log.clone());
    // kept until the end, so that nothing cancels the run
    let (canceller, cancel) = Cancel::pair();
    let setup = Setup {
        plan,
        log: log.clone(),
        transport: Arc::new(Simulated(Arc::clone(&hosts))),
        operator: Arc::new(answers),
        clock: Arc::clone(&hosts) as _,
        cancel,
        facts,
        hook: Arc::clone(&hosts) as _,
        again: None,
        takeover: None,
        asking: Asking::default(),
        dry: Dry::default(),
    };
    let closed = execute(setup).await.map_err(|broken| broken.to_string())?;
    drop(canceller);
    hosts.detach();
    let state = log.state();
    let took = crate::base::clock::Clock::elapsed(&*hosts);
    let seen = Seen {
        verdict: closed.verdict,
        reason: closed.reason.as_str(),
        step: closed.step.as_deref(),
        took,
        state: &state,
    };
    let mut unmet = expect.unmet(&seen, &mut |host, path| hosts.file(host, path));
    unmet.extend(expect.unmet_commands(&|host| hosts.ran(host)));
    Ok(Ended { unknown: hosts.unknown(), closed, state, took, unmet })
}
