//! The client of the service: it keeps writing unique values, and looks at the service for the judge.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::base::clock::{Clock as _, SystemClock};
use crate::lab::{Lab, LabError, files, power, scripts};
use crate::text::Sp;

use super::file::Random;
use super::record::{Disks, Look};
use super::texts::Texts;

/// The pause between writes.
const PACE: Duration = Duration::from_millis(600);
/// The time limit of a background write.
const WRITE: Duration = Duration::from_secs(2);
/// The time limit of the judge's commands.
const LOOK: Duration = Duration::from_secs(15);
/// The time that a host may take to replicate a write.
const FOLLOW: Duration = Duration::from_secs(30);
/// Runs the command of a variable: it may have a secret, so it is no argument.
const EVAL: &str = r#"eval "unset REFLOAT_LAB_COMMAND; $REFLOAT_LAB_COMMAND""#;

pub(super) struct Client<'a> {
    lab: &'a Lab,
    random: &'a Random,
    texts: &'a Texts<'a>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The hosts to write through.
    hosts: Vec<String>,
    last: u32,
    acknowledged: Vec<u32>,
}

/// Works on all items at the same time.
pub(super) fn at_once<I: Sync, T: Send>(items: &[I], work: impl Fn(&I) -> T + Sync) -> Vec<T> {
    let work = &work;
    std::thread::scope(|scope| {
        let running: Vec<_> = items.iter().map(|item| scope.spawn(move || work(item))).collect();
        running.into_iter().map(|one| one.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}

impl<'a> Client<'a> {
    pub(super) fn new(lab: &'a Lab, random: &'a Random, texts: &'a Texts<'a>) -> Self {
        Self { lab, random, texts, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes and looks through these hosts from now on.
    pub(super) fn use_hosts(&self, hosts: Vec<String>) {
        self.state().hosts = hosts;
    }

    /// Writes through each host in turn, until the sender of `stop` is dropped.
    pub(super) fn keep_writing(&self, stop: &Receiver<()>) {
        let mut turn = 0;
        while stop.recv_timeout(PACE) == Err(RecvTimeoutError::Timeout) {
            let host = self.state().hosts.iter().cycle().nth(turn).cloned();
            if let Some(host) = host {
                // only acknowledged writes count
                let _ = self.write(&host, WRITE);
            }
            turn += 1;
        }
    }

    /// Runs a bash command on a host as root, without SSH, and returns its output.
    fn shell(&self, host: &str, script: &str, limit: Duration) -> Result<String, LabError> {
        let limit = limit.as_secs().to_string();
        let mut command = power::command_on(self.lab, host, &["timeout", &limit, "bash", "-c", EVAL])?;
        command.env_clear().env("PATH", format!("/opt/lab/bin:{}", scripts::PATH)).env("REFLOAT_LAB_COMMAND", script);
        files::run(&mut command).map_err(|error| self.texts.masked_error(host, error))
    }

    /// A command of `random` for a host, as the lab is now.
    pub(super) fn script(&self, host: &str, command: &Sp<String>) -> Result<String, LabError> {
        self.texts.command(command, host, Lab::open(self.lab.dir())?.hosts())
    }

    /// Runs a command of `random`, and returns its output.
    pub(super) fn ask(&self, host: &str, command: &Sp<String>) -> Result<String, LabError> {
        self.shell(host, &self.script(host, command)?, LOOK)
    }

    /// Runs a command of `random` that is about a value.
    fn about(&self, value: u32, host: &str, command: &Sp<String>, limit: Duration) -> Result<(), LabError> {
        self.shell(host, &format!("export VALUE={value}\n{}", self.script(host, command)?), limit).map(drop)
    }

    pub(super) fn acknowledged(&self) -> Vec<u32> {
        self.state().acknowledged.clone()
    }

    /// Writes a new value, and returns it if it is acknowledged.
    fn write(&self, host: &str, limit: Duration) -> Result<u32, LabError> {
        let value = {
            let mut state = self.state();
            state.last += 1;
            state.last
        };
        self.about(value, host, &self.random.commands.write, limit)?;
        self.state().acknowledged.push(value);
        Ok(value)
    }

    /// The error of a write through a host, if it fails.
    pub(super) fn refusal(&self, host: &str) -> Option<LabError> {
        self.write(host, LOOK).err()
    }

    /// Whether the process of the service runs on a host; `None` without an answer.
    pub(super) fn runs_on(&self, host: &str) -> Option<bool> {
        let name = shlex::try_quote(&self.random.process).unwrap_or_default();
        let found = self.shell(host, &format!("pgrep -x -- {name} || [ $? = 1 ]"), LOOK).ok()?;
        Some(!found.is_empty())
    }

    /// The hosts that do not follow a write of this look in time.
    pub(super) fn behind(&self, look: &Look) -> Vec<String> {
        let Some((follows, (_, value))) = self.random.commands.follows.as_ref().zip(look.accepted.first()) else {
            return Vec::new();
        };
        let (hosts, clock) = (self.state().hosts.clone(), SystemClock::default());
        let is_behind = |host: &String| {
            while self.about(*value, host, follows, LOOK).is_err() {
                if clock.elapsed() >= FOLLOW {
                    return Some(host.clone());
                }
                std::thread::sleep(PACE);
            }
            None
        };
        at_once(&hosts, is_behind).into_iter().flatten().collect()
    }

    fn values(&self, host: &str, command: &Sp<String>) -> Result<BTreeSet<u32>, LabError> {
        let printed = self.ask(host, command)?;
        Ok(printed.lines().filter_map(|line| line.trim().parse().ok()).collect())
    }

    /// The values on the disks of hosts.
    pub(super) fn disks(&self, hosts: &[String]) -> Result<Disks, LabError> {
        let stored = |host: &String| self.values(host, &self.random.commands.stored).map(|all| (host.clone(), all));
        at_once(hosts, stored).into_iter().collect()
    }

    /// Retries a write through each host that runs the service for up to `patience`. Then finds the leaders, and reads.
    pub(super) fn look(&self, patience: Duration) -> Look {
        let (hosts, clock) = (self.state().hosts.clone(), SystemClock::default());
        let write = |host: &String| {
            loop {
                let runs = self.runs_on(host) == Some(true);
                let value = if runs { self.write(host, LOOK).ok() } else { None };
                // a service that was just started may have no process yet
                let patience = if runs { patience } else { patience.min(PACE) };
                if value.is_some() || clock.elapsed() >= patience {
                    return (runs, value);
                }
                std::thread::sleep(PACE);
            }
        };
        let mut look = Look::default();
        for (host, (runs, value)) in hosts.iter().zip(at_once(&hosts, write)) {
            look.running.extend(runs.then(|| host.clone()));
            look.accepted.extend(value.map(|value| (host.clone(), value)));
        }
        let writers: Vec<String> = look.accepted.keys().cloned().collect();
        let leads = |host: &String| self.ask(host, &self.random.commands.leads).ok().map(|_| host.clone());
        if look.works() {
            look.leaders = at_once(&look.running, leads).into_iter().flatten().collect();
        }
        look.acknowledged = self.state().acknowledged.len();
        look.values = writers.iter().find_map(|host| self.values(host, &self.random.commands.read).ok());
        look
    }
}
