//! Executes an engine session at the terminal: shows its events, asks its questions, and reports interruptions.

use std::sync::{Arc, Mutex};

use tokio::sync::watch;

use super::hidden_input::{self, MutedEcho};
use super::operator::{TerminalOperator, TypedLines};
use super::signals::CancelHandle;
use super::{live_output, print, usual_time};
use crate::args::{CommonArgs, OutputFormat};
use crate::commands::notify::tell_of_run;
use crate::env;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_base::task;
use refloat_event::RunMode;
use refloat_exec::{CancelLevel, ClaimedRun, PromptPolicy, RunSession, SessionWiring};
use refloat_journal::ListedRun;
use refloat_plan::Plan;
use refloat_report::{self as report, Reporter};
use refloat_runbook::RiskLevel;
use refloat_transport::Transport;
use refloat_transport::passwords::Passwords;
use refloat_transport::route::RoutingTransport;
use refloat_transport::ssh::TransportOptions;

/// Answers to questions that need no terminal.
#[derive(Default)]
pub struct AnswerArgs {
    given: Vec<String>,
    yes: bool,
    defaults: bool,
    asking: PromptPolicy,
}

impl AnswerArgs {
    /// From `--confirm` and `--yes`.
    pub fn new(plan: &Plan, confirm: &[(String, String)], yes: bool) -> Self {
        let destructive = plan.runbook.risk.value == RiskLevel::Destructive;
        let given = confirm.iter().map(|(value, _)| value.clone()).collect();
        Self { given, yes: yes && !destructive, defaults: !destructive, asking: PromptPolicy::AtGates }
    }

    /// The same for a run that continues. Refuses a `--confirm` for another plan.
    pub fn checked(plan: &Plan, confirm: &[(String, String)], yes: bool) -> Result<Self, Exit> {
        let digest = plan.digest.to_string();
        if let Some((_, other)) = confirm.iter().find(|(_, wanted)| !digest.starts_with(wanted.as_str())) {
            print::error(format!("--confirm is for plan {other}, but this run has plan {}", plan.digest.short()));
            return Err(Exit::Refused);
        }
        Ok(Self::new(plan, confirm, yes))
    }

    /// Whether to ask before each change.
    pub fn by_step(self, by_step: bool) -> Self {
        Self { asking: if by_step { PromptPolicy::AtEachChange } else { PromptPolicy::AtGates }, ..self }
    }
}

/// Executes a session over its own connections, shows it in the way that fits standard output, and notifies of its end.
pub async fn attend<T: Send + 'static>(
    session: RunSession<T>,
    answers: AnswerArgs,
    passwords: Arc<Passwords>,
    handle: CancelHandle,
    common: &CommonArgs,
) -> Result<T, Exit> {
    let transport =
        RoutingTransport::new(TransportOptions { passwords, ..env::ssh_options(session.run.log.run().clone()) });
    Box::pin(attend_over(session, answers, Arc::new(transport), handle, common)).await
}

/// The same over a given transport.
pub async fn attend_over<T: Send + 'static>(
    session: RunSession<T>,
    answers: AnswerArgs,
    transport: Arc<dyn Transport>,
    handle: CancelHandle,
    common: &CommonArgs,
) -> Result<T, Exit> {
    let log = &session.run.log;
    let reporter = report::for_stdout(
        common.output == OutputFormat::Json,
        env::supports_cursor(),
        env::verbosity(common),
        log.activity(),
    );
    let log = log.clone();
    let began = SystemClock::default().now();
    let ended = attend_with(session, answers, transport, reporter, handle, common).await;
    let row = log.with_state(ListedRun::of);
    drop(log);
    tell_of_run(row, began, common).await;
    ended
}

/// Executes a session. If it breaks off, prints why and returns the exit code.
pub async fn attend_with<T: Send + 'static>(
    mut session: RunSession<T>,
    answers: AnswerArgs,
    transport: Arc<dyn Transport>,
    reporter: Box<dyn Reporter>,
    handle: CancelHandle,
    common: &CommonArgs,
) -> Result<T, Exit> {
    let before = session.run.before.take();
    let verb = session.verb;
    let ClaimedRun { plan, log, clock, .. } = &session.run;
    let CancelHandle { canceller, cancel, signals } = handle;
    let run = log.run().clone();
    let (shown, asked) = watch::channel(0);
    let _usual =
        env::location(common).map(|location| usual_time::look_up(&location, &plan.runbook.name.value, log.activity()));
    let activity = log.activity().clone();
    let cancelled = cancel.clone();
    let _cancelling = task::spawn_owned(async move {
        cancelled.reached(CancelLevel::NoNewWork).await;
        activity.send_modify(|activity| activity.cancelling = true);
    });
    let reporter = task::spawn(live_output::show(log.clone(), before, Arc::clone(clock), reporter, shown));
    let hides =
        log.with_state(|state| state.header().mode == RunMode::Run) && plan.runbook.sensitive_asks().next().is_some();
    let operator = Arc::new(TerminalOperator {
        muted: hides.then(MutedEcho::new).flatten(),
        given: Mutex::new(answers.given.into()),
        yes: answers.yes,
        attended: super::terminal::is_attended(common),
        defaults: answers.defaults,
        run: run.clone(),
        plan: Arc::clone(plan),
        shown: asked,
        asked: Mutex::new(0),
        lines: TypedLines::here(),
        canceller: canceller.clone(),
    });
    let asking = answers.asking;
    let requests = Some(canceller);
    let is_served = common.caller.is_server();
    let wiring = SessionWiring { asking, requests, is_served, ..SessionWiring::new(transport, operator, cancel) };
    // its own task, so that a panic can be reported
    let ended = task::spawn(session.execute(wiring)).await;
    hidden_input::unmute();
    drop(signals);
    if !matches!(ended, Ok(Ok(_))) {
        reporter.abort();
    }
    // wait until it has shown the last event, or has cleared its panel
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
