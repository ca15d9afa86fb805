//! What `run`, `resume`, `undo` and `duty` share after they opened the run in the journal: set up connections, output,
//! questions and signals, do the work in its own task, and show how it ended.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::args::{Common, Output};
use super::operator::{Lines, TerminalOperator};
use super::signals::CancelHandle;
use super::{env, live_output, print, usual_time};
use crate::base::clock::Clock;
use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::event::RunState;
use crate::exec::{Again, Asking, Broken, Dry, Grade, Idle, Remote, Setup, answer};
use crate::journal::RunLog;
use crate::plan::{Plan, RunFacts};
use crate::report::{self, Reporter};
use crate::runbook::Risk;
use crate::transport::passwords::Passwords;
use crate::transport::route::Routes;
use crate::transport::ssh::Options;

/// How long the answer to a request may take after the run has ended.
const LAST_ANSWER: Duration = Duration::from_secs(5);

/// Answers to questions that need no terminal.
#[derive(Default)]
pub struct Answers {
    given: Vec<String>,
    yes: bool,
    defaults: bool,
    asking: Asking,
}

impl Answers {
    /// From `--confirm` and `--yes`.
    pub fn new(plan: &Plan, confirm: &[(String, String)], yes: bool) -> Self {
        let destructive = plan.runbook.risk.value == Risk::Destructive;
        let given = confirm.iter().map(|(value, _)| value.clone()).collect();
        Self { given, yes: yes && !destructive, defaults: !destructive, asking: Asking::AtGates }
    }

    /// Whether to ask before each change.
    pub fn by_step(self, by_step: bool) -> Self {
        Self { asking: if by_step { Asking::AtEachChange } else { Asking::AtGates }, ..self }
    }
}

/// A run that this process executes.
pub struct Execution {
    pub plan: Arc<Plan>,
    pub log: RunLog,
    pub facts: RunFacts,
    pub clock: Arc<dyn Clock>,
    /// The state in which an earlier process left the run.
    pub before: Option<RunState>,
    /// How to resume a run that another process started.
    pub again: Option<Again>,
    /// The run to take over hosts from.
    pub takeover: Option<RunId>,
    /// The verb that continues it if it is interrupted.
    pub verb: &'static str,
    /// Shows the run; by default, whatever fits standard output.
    pub reporter: Option<Box<dyn Reporter>>,
    pub passwords: Arc<Passwords>,
}

/// Whether `--confirm` is for the plan of this run.
pub fn check_confirm(plan: &Plan, confirm: &[(String, String)]) -> Result<(), String> {
    let digest = plan.digest.to_string();
    match confirm.iter().find(|(_, wanted)| !digest.starts_with(wanted.as_str())) {
        Some((_, other)) => {
            Err(format!("--confirm is for plan {other}, but this run has plan {}", plan.digest.short()))
        }
        None => Ok(()),
    }
}

/// Does the work. If it breaks off, prints why and returns the exit code.
pub async fn carry_out<T, F>(
    execution: Execution,
    answers: Answers,
    handle: CancelHandle,
    common: &Common,
    work: impl FnOnce(Setup) -> F,
) -> Result<T, Exit>
where
    T: Send + 'static,
    F: Future<Output = Result<T, Broken>> + Send + 'static,
{
    let Execution { plan, log, facts, clock, before, again, takeover, verb, reporter, passwords } = execution;
    let CancelHandle { canceller, cancel, signals } = handle;
    let run = log.run().clone();
    let transport = Arc::new(Routes::new(Options { passwords, ..env::ssh_options(run.clone()) }));
    let (shown, asked) = watch::channel(0);
    let reporter =
        reporter.unwrap_or_else(|| report::for_stdout(common.output == Output::Json, env::steerable(), log.activity()));
    let _usual =
        env::location(common).map(|location| usual_time::look_up(&location, &plan.runbook.name.value, log.activity()));
    let (activity, cancelled) = (log.activity().clone(), cancel.clone());
    let _cancelling = AbortOnDropHandle::new(tokio::spawn(async move {
        cancelled.reached(Grade::NoNewWork).await;
        activity.send_modify(|activity| activity.cancelling = true);
    }));
    let reporter = tokio::spawn(live_output::show(log.clone(), before, Arc::clone(&clock), reporter, shown));
    let operator = Arc::new(TerminalOperator {
        given: Mutex::new(answers.given.into()),
        yes: answers.yes,
        defaults: answers.defaults,
        run: run.clone(),
        plan: Arc::clone(&plan),
        shown: asked,
        asked: Mutex::new(0),
        lines: Lines::here(),
        canceller: canceller.clone(),
    });
    let operator = Arc::new(Remote::new(operator, Arc::clone(&plan), env::served_for().is_some()));
    let done = CancellationToken::new();
    let mut requests = tokio::spawn(answer(log.clone(), canceller, Arc::clone(&operator), done.clone()));
    let setup = Setup {
        plan,
        log,
        transport,
        operator,
        clock,
        cancel,
        facts,
        hook: Arc::new(Idle),
        again,
        takeover,
        dry: Dry::default(),
        asking: answers.asking,
    };
    // its own task, so that a panic can be reported
    let ended = tokio::spawn(work(setup)).await;
    drop(signals);
    done.cancel();
    // until it has released the journal
    if tokio::time::timeout(LAST_ANSWER, &mut requests).await.is_err() {
        requests.abort();
        let _ = requests.await;
    }
    if !matches!(ended, Ok(Ok(_))) {
        reporter.abort();
    }
    // until it has shown the last event, or has cleared its panel
    let _ = reporter.await;
    match ended {
        Ok(Ok(done)) => Ok(done),
        Ok(Err(broken)) => {
            print::failure(&broken.error);
            let look = if broken.changed {
                format!(
                    "the run was interrupted and may have changed hosts; see what it did before you run it again: refloat report {run}"
                )
            } else {
                "the run was interrupted before it changed anything".to_owned()
            };
            print::error(format!("{look}\n  After you fix the cause, continue: refloat {verb} {run}"));
            Err(if broken.changed { Exit::Attention } else { Exit::Unreachable })
        }
        Err(panic) => {
            print::error(format!("bug in refloat: {panic}; to see what the run did: refloat report {run}"));
            Err(Exit::Bug)
        }
    }
}
