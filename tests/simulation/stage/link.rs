//! The connection of one process to a simulated host. refloat's own reconnecting link lies on top of it.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use refloat_action::registry;
use refloat_action::simulated::{ScriptCall, SimulatedFile, bad, good};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;
use refloat_base::sync::Mutex;
use refloat_transport::{
    BulkStream, ClaimCleanup, CommandAnswer, DialResult, FencedUnit, HostAddr, HostCommand, HostReader, Link,
    LinkError, LinkFacts, LockResult, LockTicket, Transport, UnitWork, WorkResult, WorkStart,
};
use tokio::sync::oneshot;
use tokio::time::sleep;

use super::commands::{CommandLine, Verb, answer_probe, words};
use super::history::{Command, Fate, Moment, output_of};
use super::runner::Record;
use super::{Stage, State};
use crate::story::book::Host;

const LATENCY: Duration = Duration::from_millis(1);

pub struct StageTransport {
    stage: Arc<Stage>,
    process: usize,
    run: String,
    called: Mutex<BTreeSet<Host>>,
}

impl StageTransport {
    pub fn new(stage: Arc<Stage>, process: usize, run: String) -> Self {
        Self { stage, process, run, called: Mutex::default() }
    }
}

impl Transport for StageTransport {
    fn connect<'a>(&'a self, address: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            sleep(LATENCY).await;
            let host = Host::parse(&address.name).expect("a host of the story");
            let mut state = self.stage.state.lock();
            let runner = state.runner(host);
            let is_first = self.called.lock().insert(host);
            if !runner.is_up {
                // a process does not call a host again that was away at its start
                state.history.processes[self.process].troubled.extend(is_first.then_some(host));
                return Err(LinkError::Unreachable { reason: "connection refused".to_owned() });
            }
            let facts = LinkFacts {
                boot_id: format!("boot-{}", runner.boots),
                machine_id: address.name.clone(),
                login: "ops".to_owned(),
                ..LinkFacts::default()
            };
            let link = StageLink {
                stage: Arc::clone(&self.stage),
                process: self.process,
                run: self.run.clone(),
                host,
                drops: runner.drops,
                facts,
                token: Mutex::default(),
            };
            Ok(Arc::new(link) as Arc<dyn Link>)
        })
    }
}

struct StageLink {
    stage: Arc<Stage>,
    process: usize,
    run: String,
    host: Host,
    /// The host's count when this link was made.
    drops: u32,
    facts: LinkFacts,
    token: Mutex<Option<String>>,
}

fn result(CommandAnswer { exit, stdout, stderr, .. }: CommandAnswer) -> WorkResult {
    WorkResult { exit, stdout, stderr, ..WorkResult::default() }
}

impl StageLink {
    /// Lets the host handle a request. One from a process that has died never arrives.
    async fn request<T>(&self, handle: impl FnOnce(&mut State) -> T + Send) -> Result<T, LinkError> {
        sleep(LATENCY).await;
        if !self.stage.state.lock().alive.contains_key(&self.process) {
            pending::<()>().await;
        }
        let mut state = self.stage.state.lock();
        if state.runner(self.host).drops != self.drops {
            return Err(LinkError::Lost { reason: "connection reset".to_owned() });
        }
        Ok(handle(&mut state))
    }

    fn answer(&self, state: &mut State, command: &HostCommand) -> CommandAnswer {
        let arguments = command.argv.as_deref().unwrap_or_default();
        let exit = |exit| CommandAnswer { exit, ..CommandAnswer::default() };
        match (command.call, arguments) {
            ("", [run, ..]) if command.script.contains(".kept") => {
                exit(i32::from(!state.runner(self.host).has_backups(run)))
            }
            ("", _) => answer_probe(command, &self.stage.story.book, &state.world),
            ("ready", needs) => good(format!("{}\n{}", super::BEGIN.seconds(), "ok\n".repeat(needs.len() / 2))),
            ("claimed", [run]) => exit(if state.runner(self.host).has_records(run) { 0 } else { 3 }),
            ("claimed", [run, key]) => exit(i32::from(state.runner(self.host).record(run, key).is_none())),
            _ => self.run_script(state, command, &[]),
        }
    }

    fn run_script(&self, state: &mut State, command: &HostCommand, kept: &[UnitKey]) -> CommandAnswer {
        let args = command.argv.iter().flatten().map(String::as_str).collect();
        let call = ScriptCall { name: command.call, args, stdin: &command.stdin, user: "ops", kept, now: 0 };
        registry::simulate(&call, &mut state.runner(self.host).machine)
    }

    /// Starts work, unless the host has a record of its key.
    fn claim_key(&self, state: &mut State, key: &str, work: &UnitWork) -> Result<Record, LinkError> {
        let runner = state.runner(self.host);
        if let Some(record) = runner.record(&self.run, key) {
            return Ok(record);
        }
        if work.boot.as_ref().is_some_and(|boot| *boot != self.facts.boot_id) {
            let reason = "the host was restarted, and has no record of this step".to_owned();
            return Err(LinkError::Unknown { reason, begun: false, restarted: true });
        }
        if self.token.lock().as_ref().is_some_and(|token| !runner.is_locked_with(token)) {
            return Err(LinkError::NotStarted { reason: "this run no longer holds the lock of the host".to_owned() });
        }
        let record = match CommandLine::parse(work, self.host) {
            Some(line) => {
                let index = state.history.commands.len();
                let is_script = line.verb == Verb::Restart;
                let answer = if is_script { self.run_script(state, work, &work.kept) } else { good(output_of(index)) };
                if let (Verb::Save | Verb::SaveAgain, Some(copy)) = (line.verb, words(work).last()) {
                    state.runner(self.host).machine.files.put(copy, SimulatedFile::file("data"));
                }
                self.start(state, line, key);
                Record::Started(index, result(answer))
            }
            None => Record::Ended(result(self.run_script(state, work, &work.kept))),
        };
        state.runner(self.host).records_of(&self.run).insert(key.to_owned(), record.clone());
        Ok(record)
    }

    /// The command goes on by itself, whatever becomes of this link.
    fn start(&self, state: &mut State, line: CommandLine, key: &str) {
        let index = state.history.commands.len();
        // hosts and steps differ in speed, so that work overlaps in several ways
        let lasts = Duration::from_millis(100 + 60 * u64::from((line.step.0 + line.subject.0) % 4));
        let began = state.note(format!("{}: starts {line}", self.host));
        let command = Command {
            line,
            process: self.process,
            key: key.to_owned(),
            host: self.host,
            began,
            ended: Moment::MAX,
            fate: Fate::Running,
            heard_by: Vec::new(),
        };
        state.history.commands.push(command);
        let stage = Arc::clone(&self.stage);
        tokio::spawn(async move {
            sleep(lasts).await;
            stage.state.lock().end_command(index);
            stage.host_changed.notify_waiters();
        });
    }

    /// Waits for the end of a command.
    async fn attach(&self, index: usize, success: WorkResult) -> Result<WorkResult, LinkError> {
        loop {
            let changed = self.stage.host_changed.notified();
            let fate = self.request(|state| {
                let command = &mut state.history.commands[index];
                if matches!(command.fate, Fate::Succeeded | Fate::Failed) {
                    command.heard_by.push(self.process);
                }
                command.fate
            });
            match fate.await? {
                Fate::Running => changed.await,
                Fate::Succeeded => return Ok(success),
                Fate::Failed => return Ok(result(bad(1, "it has failed"))),
                Fate::Lost { .. } => {
                    let reason = "the host was restarted while this step ran".to_owned();
                    return Err(LinkError::Unknown { reason, begun: true, restarted: true });
                }
            }
        }
    }
}

impl State {
    fn end_command(&mut self, index: usize) {
        let command = &self.history.commands[index];
        if command.fate != Fate::Running {
            return;
        }
        match self.accidents.failure_of(&command.line) {
            Some(failure) => self.settle_command(index, Fate::Failed, failure.has_effect),
            None => self.settle_command(index, Fate::Succeeded, true),
        }
    }

    pub(super) fn settle_command(&mut self, index: usize, fate: Fate, has_effect: bool) {
        let command = &self.history.commands[index];
        if has_effect {
            command.line.take_effect(&mut self.world);
        }
        let ended = self.note(format!("{}: {} has ended: {fate:?}, {}", command.host, command.line, output_of(index)));
        self.history.commands[index].ended = ended;
        self.history.commands[index].fate = fate;
    }
}

impl HostReader for StageLink {
    fn ask<'a>(&'a self, command: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
        Box::pin(self.request(|state| self.answer(state, command)))
    }

    fn dial<'a>(&'a self, _address: &'a str, _timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        unreachable!("no generated step opens a port")
    }

    fn is_simulated(&self) -> bool {
        true
    }
}

impl Link for StageLink {
    fn host(&self) -> &str {
        &self.facts.machine_id
    }

    fn facts(&self) -> &LinkFacts {
        &self.facts
    }

    fn look(&self) -> &dyn HostReader {
        self
    }

    fn claim<'a>(
        &'a self,
        permit: &'a Permit,
        work: &'a UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> BoxFuture<'a, Result<WorkResult, LinkError>> {
        Box::pin(async move {
            let key = format!("{}{}", permit.key(), work.part);
            let record = self.request(|state| self.claim_key(state, &key, work)).await??;
            if let Some(started) = started {
                let _ = started.send(WorkStart::default());
            }
            match record {
                Record::Fenced => {
                    Err(LinkError::NotStarted { reason: "the step was cancelled before it started".into() })
                }
                Record::Started(index, success) => self.attach(index, success).await,
                Record::Ended(result) => Ok(result),
            }
        })
    }

    fn worked_as(&self, _user: Option<&str>) {}

    fn lock<'a>(&'a self, ticket: &'a LockTicket) -> BoxFuture<'a, Result<LockResult, LinkError>> {
        Box::pin(self.request(|state| {
            let result = state.runner(self.host).lock(ticket);
            match &result {
                LockResult::Held(_) => state.history.processes[self.process].met_lock = true,
                LockResult::Taken => self.holds(&ticket.token),
                LockResult::Over { run, .. } => {
                    self.holds(&ticket.token);
                    state.note(format!("{}: run {} takes over from run {run}", self.host, self.run));
                    state.trouble(self.host);
                }
            }
            result
        }))
    }

    fn holds(&self, token: &str) {
        *self.token.lock() = Some(token.to_owned());
    }

    fn cancel<'a>(&'a self, _key: &'a UnitKey, _grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        unreachable!("nobody presses Ctrl-C twice, and no generated step has a watch")
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, _user: Option<&'a str>) -> BoxFuture<'a, Result<FencedUnit, LinkError>> {
        Box::pin(self.request(move |state| {
            let record = state.runner(self.host).records_of(&self.run).entry(key.to_string()).or_insert(Record::Fenced);
            match record.clone() {
                Record::Fenced => FencedUnit::Never,
                Record::Ended(result) => FencedUnit::Ended { exit: result.exit },
                Record::Started(index, _) => match state.history.commands[index].fate {
                    Fate::Running => FencedUnit::Running,
                    Fate::Succeeded => FencedUnit::Ended { exit: 0 },
                    Fate::Failed => FencedUnit::Ended { exit: 1 },
                    Fate::Lost { .. } => FencedUnit::Lost,
                },
            }
        }))
    }

    fn bulk<'a>(&'a self, _command: &'a HostCommand) -> BoxFuture<'a, Result<Box<dyn BulkStream>, LinkError>> {
        unreachable!("no generated step streams")
    }

    fn finish(&self, cleanup: ClaimCleanup) -> BoxFuture<'_, bool> {
        Box::pin(async move { self.request(|state| state.runner(self.host).finish(&self.run, cleanup)).await.is_ok() })
    }
}
