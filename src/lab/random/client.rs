//! The clients of the service: one for each host keeps writing, and together they look at the service for the judge.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::{Lab, LabError, files, power, scripts};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_text::Sp;

use super::fields::Commands;
use super::record::{Attempt, Disk, Keys, Look, Request, Span};
use super::texts::Texts;
use super::world::LabChoice;

/// The pause between the writes of one client.
const PACE: Duration = Duration::from_millis(2500);
/// A client updates or deletes in one of this many turns.
const TURNS: usize = 5;
/// The pause before the judge asks again.
const AGAIN: Duration = Duration::from_millis(600);
/// The time limit of a client's request.
const WRITE: Duration = Duration::from_secs(5);
/// The time limit of the judge's writes.
const LOOK: Duration = Duration::from_secs(10);
/// The time limit of its other commands, and the time that a host may take to replicate a write.
const READ: Duration = Duration::from_secs(30);
/// The time in which a client must find its servers again. Agents of Consul and Nomad look about once a minute.
const SERVED: Duration = Duration::from_secs(150);
/// Runs the command of a variable: it may have a secret, so it is no argument.
const EVAL: &str = r#"eval "unset REFLOAT_LAB_COMMAND; $REFLOAT_LAB_COMMAND""#;
/// The last line of a listing that has failed.
const UNREAD: &str = "not all read";

pub(super) struct Client<'a> {
    lab: &'a Lab,
    world: &'a LabChoice,
    commands: &'a Commands,
    texts: &'a Texts<'a>,
    clock: SystemClock,
    last: AtomicU32,
    attempts: Mutex<Vec<Attempt>>,
}

/// Works on all items at the same time.
pub(super) fn at_once<I: Sync, T: Send>(items: &[I], work: impl Fn(&I) -> T + Sync) -> Vec<T> {
    let work = &work;
    std::thread::scope(|scope| {
        let running: Vec<_> = items.iter().map(|item| scope.spawn(move || work(item))).collect();
        running.into_iter().map(|one| one.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}

/// Reads lines of `KEY` or `KEY CONTENT`.
fn keys(printed: &str) -> Keys {
    let key = |line: &str| {
        let (key, content) = line.trim().split_once(char::is_whitespace).unzip();
        Some((key.unwrap_or(line.trim()).parse().ok()?, content.map(|content| content.trim().to_owned())))
    };
    printed.lines().filter_map(key).collect()
}

/// Wraps a command that lists keys. A silent exit code 1 means "no match", as with grep; any other failure is [`UNREAD`].
fn listing(script: &str) -> String {
    format!(
        "{{ said=$(exec 2>&1 >&3 3>&-\n{script}\n); }} 3>&1\ncase $?:$said in 0:* | 1:) ;; *) echo; echo {UNREAD} ;; esac"
    )
}

impl<'a> Client<'a> {
    pub(super) fn new(lab: &'a Lab, world: &'a LabChoice, commands: &'a Commands, texts: &'a Texts<'a>) -> Self {
        let (clock, last, attempts) = Default::default();
        Self { lab, world, commands, texts, clock, last, attempts }
    }

    /// The time of the record.
    pub(super) fn now(&self) -> Duration {
        self.clock.elapsed()
    }

    pub(super) fn attempts(&self) -> MutexGuard<'_, Vec<Attempt>> {
        self.attempts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes through a host whenever it has power, until the sender of `stop` is dropped.
    pub(super) fn keep_writing(&self, host: &str, stop: &Receiver<()>) {
        // the clients start one after another
        let hosts = &self.world.hosts;
        let mut turn = 0;
        let step = PACE / u32::try_from(hosts.len()).unwrap_or(1);
        let mut pause = hosts.iter().take_while(|other| *other != host).map(|_| step).sum();
        while stop.recv_timeout(std::mem::replace(&mut pause, PACE)) == Err(RecvTimeoutError::Timeout) {
            let written = power::is_on(self.lab, host).then(|| self.send(host, Request::Write, WRITE));
            let Some(Ok(key)) = written else { continue };
            turn += 1;
            let change = if turn % (2 * TURNS) == 1 { Request::Update(key) } else { Request::Delete(key) };
            if turn % TURNS == 1 && self.command(change).is_some() && self.send(host, change, WRITE).is_ok() {
                // no disk shows an update or a delete, so the judge follows the write right after it
                let _ = self.send(host, Request::Write, WRITE);
            }
        }
    }

    fn command(&self, request: Request) -> Option<&Sp<String>> {
        match request {
            Request::Write => Some(&self.commands.write),
            Request::Update(_) => self.commands.update.as_ref(),
            Request::Delete(_) => self.commands.delete.as_ref(),
        }
    }

    /// Sends a request with a new value, and records it. Returns the value if it is acknowledged.
    pub(super) fn send(&self, host: &str, request: Request, limit: Duration) -> Result<u32, LabError> {
        let value = self.last.fetch_add(1, Ordering::Relaxed) + 1;
        let began = self.now();
        let key = if let Request::Update(key) | Request::Delete(key) = request { key } else { value };
        let sent = self.command(request).map_or(Ok(()), |command| self.about((key, value), host, command, limit));
        let span = Span { began, ended: self.now() };
        self.attempts().push(Attempt { host: host.to_owned(), request, value, span, acknowledged: sent.is_ok() });
        sent.map(|()| value)
    }

    /// Runs a bash command on a host as root, without SSH, and returns its output.
    pub(super) fn shell(&self, host: &str, script: &str, limit: Duration) -> Result<String, LabError> {
        self.output(host, power::command_within(self.lab, host, limit, &["bash", "-c", EVAL])?, script)
    }

    fn output(&self, host: &str, mut command: std::process::Command, script: &str) -> Result<String, LabError> {
        command.env_clear().env("PATH", format!("/opt/lab/bin:{}", scripts::PATH)).env("REFLOAT_LAB_COMMAND", script);
        files::run(&mut command).map_err(|error| self.texts.masked_error(host, error))
    }

    /// A command of `random` for a host, as the lab is now.
    pub(super) fn script(&self, host: &str, command: &Sp<String>) -> Result<String, LabError> {
        Ok(self.world.variables() + &self.texts.command(command, host, Lab::open(self.lab.dir())?.hosts())?)
    }

    /// Runs a command of `random`, and returns its output.
    pub(super) fn ask(&self, host: &str, command: &Sp<String>) -> Result<String, LabError> {
        self.shell(host, &self.script(host, command)?, READ)
    }

    /// Runs a command of `random` that is about a key and a value.
    fn about(
        &self,
        (key, value): (u32, u32),
        host: &str,
        command: &Sp<String>,
        limit: Duration,
    ) -> Result<(), LabError> {
        self.shell(host, &format!("export KEY={key} VALUE={value}\n{}", self.script(host, command)?), limit).map(drop)
    }

    /// Whether the process of the service runs on a host; `None` without an answer.
    pub(super) fn runs_on(&self, host: &str) -> Option<bool> {
        let name = shlex::try_quote(&self.world.process).unwrap_or_default();
        let found = self.shell(host, &format!("pgrep -x -- {name} || [ $? = 1 ]"), READ).ok()?;
        Some(!found.is_empty())
    }

    /// Repeats a try until it succeeds, for up to `patience`.
    pub(super) fn within<T>(&self, patience: Duration, mut attempt: impl FnMut() -> Option<T>) -> Option<T> {
        let end = self.now() + patience;
        loop {
            let found = attempt();
            if found.is_some() || self.now() >= end {
                return found;
            }
            std::thread::sleep(AGAIN);
        }
    }

    /// The hosts that do not follow in time: they lack a write of this look or its oldest key. Where each host reads its
    /// own copy, so do those that differ from the first in any older key.
    pub(super) fn behind(&self, look: &Look, is_leaderless: bool) -> Vec<String> {
        let Some((first, &newest)) = look.accepted.first() else { return Vec::new() };
        let oldest = || {
            let attempts = self.attempts();
            let is_changed = |key| {
                attempts.iter().any(|attempt| [Request::Update(key), Request::Delete(key)].contains(&attempt.request))
            };
            look.sides.first()?.keys().copied().find(|key| !is_changed(*key))
        };
        let has = |host: &str, key| {
            self.commands.follows.as_ref().is_none_or(|follows| self.about((key, key), host, follows, LOOK).is_ok())
        };
        let older = |host: &str| {
            let mut all = keys(&self.ask(host, &self.commands.read).ok()?);
            all.retain(|key, _| *key < newest);
            Some(all)
        };
        let follows = |host: &String| {
            let agrees = || host == first || older(host).is_some_and(|own| older(first) == Some(own));
            has(host, newest) && oldest().is_none_or(|key| has(host, key)) && (!is_leaderless || agrees())
        };
        let is_behind =
            |host: &String| self.within(READ, || follows(host).then_some(())).is_none().then(|| host.clone());
        at_once(&self.world.hosts, is_behind).into_iter().flatten().collect()
    }

    /// The hosts without the service on which the command `served` keeps failing.
    pub(super) fn unserved(&self) -> Vec<String> {
        let Some(served) = &self.commands.served else { return Vec::new() };
        let all = self.world.spec.hosts.iter().map(|host| &host.name);
        let clients: Vec<&String> = all.filter(|host| !self.world.hosts.contains(host)).collect();
        let fails =
            |host: &&String| self.within(SERVED, || self.ask(host, served).ok()).is_none().then(|| (*host).clone());
        at_once(&clients, fails).into_iter().flatten().collect()
    }

    /// The keys on the disk of a host. The commands must end in time.
    pub(super) fn disk(&self, host: &str) -> Result<Disk, LabError> {
        let list = |command: &Sp<String>| -> Result<String, LabError> {
            let script = listing(&self.script(host, command)?);
            if power::is_on(self.lab, host) {
                return self.shell(host, &script, READ);
            }
            let argv = ["timeout", &READ.as_secs().to_string(), "bash", "-c", EVAL];
            self.output(host, power::command_offline(self.lab, host, &argv), &script)
        };
        // in this order, data that is being set aside shows in at least one
        let stored = list(&self.commands.stored)?;
        let kept = self.commands.kept.as_ref().map(list).transpose()?.unwrap_or_default();
        let snapshots = self.commands.snapshots.as_ref().map(list).transpose()?.unwrap_or_default();
        let is_unread = [&stored, &kept, &snapshots].into_iter().any(|printed| printed.trim_end().ends_with(UNREAD));
        let lines = |command: &Option<Sp<String>>| -> Result<_, LabError> {
            let printed = command.as_ref().map(list).transpose()?;
            Ok(printed.filter(|text| !text.trim_end().ends_with(UNREAD)).map(|text| self.lines(&text)))
        };
        let settings = lines(&self.commands.settings)?;
        let tasks = lines(&self.commands.tasks)?;
        let [stored, kept, snapshots] = [stored, kept, snapshots].map(|printed| keys(&printed).into_keys().collect());
        Ok(Disk { stored, kept, snapshots, is_unread, settings, tasks })
    }

    /// The lines of an output, without the secrets of the lab.
    pub(super) fn lines(&self, printed: &str) -> BTreeSet<String> {
        self.texts.masked(printed).lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect()
    }

    /// Retries a write through each host that runs the service for up to `patience`. Then finds the leaders, and reads.
    pub(super) fn look(&self, patience: Duration) -> Look {
        let hosts: Vec<&String> = self.world.hosts.iter().filter(|host| power::is_on(self.lab, host)).collect();
        let write = |host: &&String| {
            // a service that was just started may have no process yet
            let runs = self.within(patience.min(AGAIN), || self.runs_on(host).filter(|runs| *runs)).is_some();
            (runs, runs.then(|| self.within(patience, || self.send(host, Request::Write, LOOK).ok())).flatten())
        };
        let mut look = Look::default();
        for (host, (runs, value)) in hosts.iter().zip(at_once(&hosts, write)) {
            look.running.extend(runs.then(|| (*host).clone()));
            look.accepted.extend(value.map(|value| ((*host).clone(), value)));
        }
        if let Some(leads) = self.commands.leads.as_ref()
            && !look.accepted.is_empty()
        {
            let leads = |host: &String| self.about((0, 0), host, leads, WRITE).ok().map(|()| host.clone());
            look.leaders = at_once(&look.running, leads).into_iter().flatten().collect();
        }
        // without one leader, a write may take a moment to reach the other hosts
        let patience = if look.leaders.len() == 1 { Duration::ZERO } else { self.world.settle };
        self.within(patience, || {
            look.sides = self.sides(&look);
            look.apart().is_none().then_some(())
        });
        look
    }

    fn sides(&self, look: &Look) -> Vec<Keys> {
        let mut sides: Vec<Keys> = Vec::new();
        for (host, value) in &look.accepted {
            if !sides.iter().any(|side| side.contains_key(value)) {
                sides.extend(self.ask(host, &self.commands.read).ok().map(|printed| keys(&printed)));
            }
        }
        sides
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_listing_is_not_empty() {
        let print =
            |script| files::run(refloat_base::process::blocking("bash").args(["-c", &listing(script)])).unwrap();
        for script in ["echo 1; echo warning >&2", "echo 1; grep -q key /dev/null", "echo 1; exit 0 # no data"] {
            assert_eq!(print(script).trim(), "1", "{script}");
        }
        for script in ["printf 1; exit 2", "echo 1; echo refused >&2; exit 1", "echo 1; no-such-program"] {
            let printed = print(script);
            assert!(printed.trim_end().ends_with(UNREAD) && keys(&printed).contains_key(&1), "{script}");
        }
    }

    #[test]
    fn content_is_optional() {
        let read: Vec<_> = keys("1\n 2 7\r\nword\n\n3\tno number\n").into_iter().collect();
        assert_eq!(read, [(1, None), (2, Some("7".to_owned())), (3, Some("no number".to_owned()))]);
    }
}
