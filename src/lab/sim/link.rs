//! The connection to a simulated host.

use std::sync::Arc;
use std::time::Duration;

use secrecy::ExposeSecret as _;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::SimulatedHosts;
use super::description::PortState;
use super::follow::{Followed, Following, Whole};
use super::host::Host;
use super::web::Served;
use refloat_action::simulated::{ScriptCall, bad, good};
use refloat_action::{REQUEST_SENT, typed};
use refloat_base::BoxFuture;
use refloat_base::clock::Clock as _;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;
use refloat_event::UnitPhase;
use refloat_transport::log::LogPosition;
use refloat_transport::{
    BulkStream, ClaimCleanup, CommandAnswer, DialResult, FencedUnit, HostCommand, HostReader, Link, LinkError,
    LinkFacts, LockResult, LockTicket, LogCursor, LogSource, UnitWork, WorkResult, WorkStart,
};

/// The login user of simulated hosts.
const LOGIN: &str = "ops";

/// Prefixes of the parts of a unit's work that prepare or clean up.
const ASIDE: &[&str] = &["stage", "unstage"];

pub(super) struct SimLink {
    hosts: Arc<SimulatedHosts>,
    name: String,
    facts: LinkFacts,
}

impl SimLink {
    pub(super) fn new(hosts: Arc<SimulatedHosts>, name: &str) -> Self {
        let facts = LinkFacts {
            boot_id: "simulated-0".to_owned(),
            machine_id: name.to_owned(),
            login: LOGIN.to_owned(),
            uptime: hosts.uptime(),
            shell: "simulated".to_owned(),
        };
        Self { hosts, name: name.to_owned(), facts }
    }

    fn call<'a>(&self, call: &'a str, argv: Option<&'a Vec<String>>, user: Option<&'a str>) -> ScriptCall<'a> {
        ScriptCall {
            name: call,
            args: argv.into_iter().flatten().map(String::as_str).collect(),
            stdin: &[],
            user: user.unwrap_or(LOGIN),
            kept: &[],
            now: self.hosts.now().seconds(),
        }
    }

    fn answer(&self, ask: &HostCommand) -> Result<CommandAnswer, LinkError> {
        let mut host = self.hosts.get(&self.name)?;
        host.write_logs();
        Ok(match ask.call {
            "" => said(&mut host, &ask.script, ask.argv.as_ref()),
            "cursors" => {
                let lines = ask.argv.iter().flatten().flat_map(|lines| lines.lines());
                let source = |line: &str| match line.split_once(' ') {
                    Some(("J", unit)) => LogSource::Journal(unit.to_owned()),
                    _ => LogSource::File(line.get(2..).unwrap_or_default().to_owned()),
                };
                let place = |line| match cursor(&host, &source(line)).at {
                    LogPosition::File { inode, size, fingerprint } => format!("F {inode} {size} {fingerprint}\n"),
                    LogPosition::Journal(at) | LogPosition::Container(at) => format!("J {at}\n"),
                    LogPosition::Absent => "A\n".to_owned(),
                };
                CommandAnswer { stdout: lines.map(place).collect::<String>().into_bytes(), ..CommandAnswer::default() }
            }
            // used if forwarding is forbidden; such a host has no program to check ports
            "ports" => {
                let pairs = ask.argv.as_ref().map_or(0, Vec::len) / 2;
                good((0..pairs).fold(String::new(), |all, n| format!("{all}{n} none\n")))
            }
            "variables" => {
                let own = ask.env.iter().map(|(name, value)| format!("{name}={}\n", value.expose_secret()));
                // the last one counts
                good(host.env.iter().map(|(name, value)| format!("{name}={value}\n")).chain(own).collect::<String>())
            }
            "ready" => self.ready(&host, ask.argv.as_deref().unwrap_or_default()),
            "fact" if let Some([key, subject]) = ask.argv.as_deref() => good(host.fact(key, subject)),
            "claimed" => bad(1, ""),
            call => {
                host.call(&ScriptCall { stdin: &ask.stdin, ..self.call(call, ask.argv.as_ref(), ask.user.as_deref()) })
            }
        })
    }

    /// Programs and folders are assumed to exist: a test is about decisions, and not about what is installed.
    fn ready(&self, host: &Host, needs: &[String]) -> CommandAnswer {
        let lines = needs.chunks(2).map(|need| match need {
            [kind, path] if kind == "log" && host.machine.files.get(path).is_none() => {
                format!("?{path} does not exist yet\n")
            }
            _ => "ok\n".to_owned(),
        });
        good(format!("{}\n{}", self.hosts.now().seconds(), lines.collect::<String>()))
    }

    fn work(
        &self,
        key: &UnitKey,
        work: &UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> Result<WorkResult, LinkError> {
        let unit = self.hosts.unit(key);
        let mut host = self.hosts.get(&self.name)?;
        let claim = format!("{key}{}", work.part);
        if let Some(done) = host.claims.get(&claim) {
            return Ok(done.clone());
        }
        host.write_logs();
        if let Some(started) = started {
            let cursors = work.cursors.iter().map(|log| cursor(&host, log)).collect();
            // the receiver may be gone
            let _ = started.send(WorkStart { cursors });
        }
        let step = unit.as_ref().filter(|unit| unit.phase == UnitPhase::Apply).map(|unit| unit.step.as_str());
        let answer = if step.is_some_and(|step| host.refuses(step)) {
            CommandAnswer {
                exit: 1,
                stderr: b"the test lists this step under `refuses`\n".to_vec(),
                ..CommandAnswer::default()
            }
        } else if work.call.is_empty() {
            host.ran.push(text(&work.script, work.argv.as_ref()));
            said(&mut host, &work.script, work.argv.as_ref())
        } else {
            let call = self.call(work.call, work.argv.as_ref(), work.user.as_deref());
            host.call(&ScriptCall { stdin: &work.stdin, kept: &work.kept, ..call })
        };
        let worked = answer.exit == if work.call == "request" { REQUEST_SENT } else { 0 };
        match &unit {
            Some(unit) if worked && !ASIDE.iter().any(|aside| work.part.starts_with(aside)) => match unit.phase {
                UnitPhase::Apply if host.counted.insert(*key) => host.after(&unit.step, &work.cursors),
                UnitPhase::Apply => {}
                UnitPhase::Undo => host.undone(&unit.step),
            },
            _ => {}
        }
        let CommandAnswer { exit, stdout, stderr, .. } = answer;
        let done = WorkResult { exit, stdout, stderr, ..WorkResult::default() };
        host.claims.insert(claim, done.clone());
        Ok(done)
    }

    fn dialed(&self, address: &str) -> Result<DialResult, LinkError> {
        drop(self.hosts.get(&self.name)?);
        let (name, port) = address.rsplit_once(':').unwrap_or((address, ""));
        let port: u16 = port.parse().unwrap_or(0);
        let Some(at) = self.hosts.at(&self.name, name.trim_matches(['[', ']'])) else {
            return Ok(DialResult::Failed(format!("the test has no host with the address {name}")));
        };
        let state = self.hosts.look(&at).map_or(PortState::Silent, |mut host| host.port(port));
        Ok(match state {
            PortState::Refused => DialResult::Refused,
            PortState::Silent => DialResult::Silent,
            PortState::Forbidden => DialResult::Forbidden("its sshd forbids forwarding".to_owned()),
            PortState::Open => {
                let hosts = Arc::clone(&self.hosts);
                let answers = move |path: &str| hosts.look(&at)?.answer(port, path);
                DialResult::Open(Box::new(Served::new(Box::new(answers))))
            }
        })
    }

    fn stream(&self, ask: &HostCommand) -> Result<Box<dyn BulkStream>, LinkError> {
        if ask.fed {
            return Ok(Box::new(Fed(Self::new(Arc::clone(&self.hosts), &self.name), ask.clone())));
        }
        if !ask.call.starts_with("follow") {
            let mut answer = self.answer(ask)?;
            return Ok(Box::new(Whole(Some(std::mem::take(&mut answer.stdout)), answer)));
        }
        let words: Vec<&str> = ask.argv.iter().flatten().map(String::as_str).collect();
        let word = |n: usize| words.get(n).copied().unwrap_or_default().to_owned();
        let (log, at) = match ask.call {
            "follow-journal" => (LogSource::Journal(word(0)), word(2).trim_start_matches("s=").parse().unwrap_or(0)),
            _ => (LogSource::File(word(0)), word(3).parse().unwrap_or(0)),
        };
        let hosts = Arc::clone(&self.hosts);
        let host = self.name.clone();
        let followed = Followed { hosts, host, log, mark: word(1), at, begun: false };
        Ok(Box::new(Following(followed, Instant::now())))
    }
}

/// A command that is answered when it has all its input.
struct Fed(SimLink, HostCommand);

impl BulkStream for Fed {
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>> {
        now(Ok(Vec::new()))
    }

    fn feed<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, bool> {
        self.1.stdin.extend_from_slice(bytes);
        now(true)
    }

    fn end(self: Box<Self>) -> BoxFuture<'static, Result<CommandAnswer, LinkError>> {
        now(self.0.answer(&self.1))
    }
}

/// The key of a command in `commands`.
fn text(script: &str, argv: Option<&Vec<String>>) -> String {
    typed(script, argv.into_iter().flatten().map(String::as_str))
}

fn said(host: &mut Host, script: &str, argv: Option<&Vec<String>>) -> CommandAnswer {
    let said = host.say(&text(script, argv));
    CommandAnswer {
        exit: said.exit,
        stdout: said.stdout.into_bytes(),
        stderr: said.stderr.into_bytes(),
        ..CommandAnswer::default()
    }
}

/// The current end of a log.
fn cursor(host: &Host, source: &LogSource) -> LogCursor {
    let at = match source {
        LogSource::File(path) => host.machine.files.read(path).map_or(LogPosition::Absent, |content| {
            LogPosition::File { inode: 1, size: content.len() as u64, fingerprint: "0:0".to_owned() }
        }),
        LogSource::Journal(unit) => LogPosition::Journal(format!("s={}", host.journal.get(unit).map_or(0, Vec::len))),
        LogSource::Container(_) => LogPosition::Absent,
    };
    LogCursor { source: source.clone(), at }
}

/// An immediate response.
fn now<'a, T: Send + 'a>(value: T) -> BoxFuture<'a, T> {
    Box::pin(std::future::ready(value))
}

impl HostReader for SimLink {
    fn ask<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
        now(self.answer(ask))
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        Box::pin(async move {
            let dialed = self.dialed(address)?;
            if matches!(dialed, DialResult::Silent) {
                tokio::time::sleep(timeout).await;
            }
            Ok(dialed)
        })
    }

    fn is_simulated(&self) -> bool {
        true
    }
}

impl Link for SimLink {
    fn host(&self) -> &str {
        &self.name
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
        now(self.work(permit.key(), work, started))
    }

    fn worked_as(&self, _user: Option<&str>) {}

    fn lock<'a>(&'a self, _ticket: &'a LockTicket) -> BoxFuture<'a, Result<LockResult, LinkError>> {
        now(self.hosts.get(&self.name).map(|_| LockResult::Taken))
    }

    fn holds(&self, _token: &str) {}

    fn cancel<'a>(&'a self, _key: &'a UnitKey, _grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        now(Ok(()))
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, _user: Option<&'a str>) -> BoxFuture<'a, Result<FencedUnit, LinkError>> {
        let record = self.hosts.get(&self.name).map(|host| {
            host.claims.get(&key.to_string()).map_or(FencedUnit::Never, |done| FencedUnit::Ended { exit: done.exit })
        });
        now(record)
    }

    fn bulk<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<Box<dyn BulkStream>, LinkError>> {
        now(self.stream(ask))
    }

    fn finish(&self, _claims: ClaimCleanup) -> BoxFuture<'_, bool> {
        now(true)
    }
}
