//! Plays an outage: causes its faults, then acts as a person who relies only on `refloat diagnose`.

use std::collections::BTreeSet;
use std::error::Error;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::path::Path;
use std::sync::mpsc;
use std::time::Duration;

use crate::base::clock::{Clock as _, SystemClock};
use crate::base::exit::Exit;
use crate::lab::kit::Made;
use crate::lab::{Fault, Lab, LabError, Machine, files, job_labs};

use super::client::{Client, at_once};
use super::file::Random;
use super::outage::{Hit, InForce, Kind, Outage};
use super::program::{Halt, Program, Running};
use super::record::{Diagnosis, Duty, Entry, Look, Recommendation, Record};
use super::texts::Texts;

/// The most diagnoses before the lost hosts return, and again after it.
const ROUNDS: usize = 12;
/// The most times that the person follows the same recommendation.
const TRIES: usize = 2;
/// The most times in a row that the person waits for a cause to pass, and the minimum wait.
const WAITS: usize = 4;
const WAIT: Duration = Duration::from_secs(8);
/// The time that the service may take to accept its first write.
const START: Duration = Duration::from_mins(1);
/// The time for which the judge retries a write right after a refloat command.
const AT_ONCE: Duration = Duration::from_secs(2);

/// Plays an outage in a new lab, and removes the lab. `folder` gets a timeline, and the output of refloat.
pub fn play(random: &Random, outage: &Outage, program: &Program<'_>, machine: &Machine, folder: &Path) -> Record {
    let world = &random.labs[&outage.lab];
    let mut record = Record { hosts: world.hosts.clone(), ..Record::default() };
    let played = job_labs::folder(false, &program.path).map_err(Halt::from).and_then(|(_guard, dir)| {
        let lab = Lab::up(dir.path(), world.spec.clone(), machine, &mut |_| {})?;
        let texts = Texts::new(world, lab.mode(), Made::read(lab.dir())?.values);
        let client = Client::new(&lab, random, &texts);
        let mut person = Person {
            random,
            program,
            lab: &lab,
            client: &client,
            texts: &texts,
            folder,
            settle: world.settle,
            record: &mut record,
            in_force: InForce::default(),
            during: outage.during.clone(),
            look: Look::default(),
            duties: Vec::new(),
            tried_duties: Vec::new(),
            treated: BTreeSet::new(),
        };
        let played = std::thread::scope(|scope| {
            let (client, (_writing, stop)) = (&client, mpsc::channel());
            scope.spawn(move || client.keep_writing(&stop));
            person.all(&outage.before)
        });
        person.keep_logs();
        record.acknowledged = client.acknowledged();
        played.and(lab.down().map_err(Halt::from))
    });
    if let Err(halt) = played {
        let causes = std::iter::successors(Some(&halt as &dyn Error), |&error| error.source());
        let why = causes.map(ToString::to_string).collect::<Vec<_>>().join(": ");
        note(&mut record, folder, Entry::Failed(why));
    }
    record
}

fn note(record: &mut Record, folder: &Path, entry: Entry) {
    // the verdict does not depend on this file
    if let Ok(mut timeline) = OpenOptions::new().create(true).append(true).open(folder.join("timeline")) {
        let _ = writeln!(timeline, "{}  {entry}", SystemClock::default().now().rfc3339());
    }
    record.entries.push(entry);
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    Writes,
    FullStrength,
}

struct Person<'a> {
    random: &'a Random,
    program: &'a Program<'a>,
    lab: &'a Lab,
    client: &'a Client<'a>,
    texts: &'a Texts<'a>,
    folder: &'a Path,
    settle: Duration,
    record: &'a mut Record,
    in_force: InForce,
    /// The pending fault, and the number of changes until it hits.
    during: Option<(usize, Hit)>,
    /// The last look.
    look: Look,
    /// The duties of the last diagnosis.
    duties: Vec<Duty>,
    /// The duties tried since the last recovery.
    tried_duties: Vec<Duty>,
    /// The words in the params of successful recoveries, and the hosts of duties. Such a host is fenced if it is down.
    treated: BTreeSet<String>,
}

impl<'a> Person<'a> {
    fn all(&mut self, faults: &[Hit]) -> Result<(), Halt> {
        self.set_up()?;
        for hit in faults {
            self.hit(hit, None)?;
            self.look(self.settle)?;
        }
        self.list()?;
        let is_healthy = self.follow(Goal::Writes)?;
        self.during = None;
        let before = self.record.entries.len();
        // partitions end last, so that a host without a fence can form a second side
        self.heal(&[Kind::FillDisk, Kind::PowerOff])?;
        self.heal(&[Kind::Partition])?;
        // if the service is down and nothing was healed, all has been tried
        if (self.look.works() && !is_healthy) || self.record.entries.len() > before {
            self.follow(Goal::FullStrength)?;
        }
        Ok(())
    }

    /// Prepares the hosts, and checks that the judge's commands work.
    fn set_up(&mut self) -> Result<(), Halt> {
        let hosts = self.record.hosts.clone();
        if let Some(setup) = &self.random.commands.setup {
            let prepare = |host: &String| {
                let done = self.lab.fault(&Fault::run(host, &self.client.script(host, setup)?));
                done.map_err(|error| self.texts.masked_error(host, error))
            };
            at_once(&hosts, prepare).into_iter().collect::<Result<(), _>>()?;
        }
        self.client.use_hosts(hosts.clone());
        self.look(START)?;
        self.look_until_clear()?;
        let disks = self.client.disks(&hosts)?;
        let Look { accepted, leaders, values, .. } = &self.look;
        let has_all = |values: &BTreeSet<u32>| accepted.values().all(|value| values.contains(value));
        if let Some(host) = hosts.iter().find(|host| !accepted.contains_key(*host)) {
            return Err(Halt::NoWrite(host.clone(), self.client.refusal(host)));
        }
        let checks = [
            (leaders.len() == 1, "`leads` does not find one leader"),
            (values.as_ref().is_some_and(has_all), "`read` does not print what was written"),
            (disks.values().any(has_all), "`stored` does not print what was written"),
            (self.client.behind(&self.look).is_empty(), "`follows` fails on a host"),
        ];
        checks.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, why)| Err(Halt::Unfit(why)))
    }

    /// Follows diagnoses until the goal is reached, or nothing is left to try. Returns whether the last said "healthy".
    fn follow(&mut self, goal: Goal) -> Result<bool, Halt> {
        let (mut followed, mut waits, mut rounds) = (Vec::<Recommendation>::new(), 0, 0);
        loop {
            let diagnosis = self.diagnose()?;
            let works = self.look.works();
            let passes = diagnosis.has_cause(&self.random.wait_on);
            let mut named = diagnosis.names(&self.in_force, self.random);
            named.retain(|kind| kind.heals());
            let first = diagnosis.recommended.first();
            rounds += 1;
            if rounds < ROUNDS && self.finish_duties()? {
                self.look(self.settle)?;
                continue;
            }
            let is_futile = first.is_some_and(|first| followed.iter().filter(|old| *old == first).count() >= TRIES);
            let is_there = first.is_none() && works && (goal == Goal::Writes || diagnosis.is_healthy());
            // one more diagnosis in any case: the service may have changed since this one
            let patience = if passes || works { WAITS } else { usize::from(named.is_empty()) };
            match first {
                _ if rounds == ROUNDS || is_futile || is_there => {}
                Some(first) => {
                    followed.push(first.clone());
                    waits = 0;
                    self.recover(first)?;
                    continue;
                }
                None if waits < patience => {
                    waits += 1;
                    std::thread::sleep(self.settle.max(WAIT));
                    continue;
                }
                None if !works && !named.is_empty() => {
                    self.note(Entry::Stopped);
                    (followed, waits) = (Vec::new(), 0);
                    self.heal(&named)?;
                    continue;
                }
                None => {}
            }
            self.look_until_clear()?;
            self.note(Entry::Stopped);
            return Ok(diagnosis.is_healthy());
        }
    }

    fn diagnose(&mut self) -> Result<Diagnosis, Halt> {
        let mut args = vec!["diagnose".to_owned(), self.inventory()];
        args.extend(self.random.area.clone());
        let ended = self.start(&args, false)?.wait()?;
        let document = files::read(&self.folder.join(&ended.output))?;
        let diagnosis: Diagnosis =
            serde_json::from_str(&document).map_err(|error| Halt::NoDiagnosis(Box::new(ended.clone()), error))?;
        self.duties.clone_from(&diagnosis.duties);
        self.note(Entry::Diagnosed(diagnosis.clone(), ended));
        self.look(AT_ONCE)?;
        let behind = if diagnosis.is_healthy() { self.client.behind(&self.look) } else { Vec::new() };
        if !behind.is_empty() {
            self.note(Entry::Behind(behind));
        }
        Ok(diagnosis)
    }

    fn recover(&mut self, followed: &Recommendation) -> Result<(), Halt> {
        let mut args = vec!["run".to_owned(), followed.runbook.clone(), self.inventory()];
        args.extend(followed.params.iter().map(|(name, value)| format!("--param={name}={value}")));
        let mut running = self.start(&args, true)?;
        let mut is_disturbed = false;
        while let Some(step) = running.next_change()? {
            match self.during.take() {
                Some((1, hit)) => {
                    self.hit(&hit, Some(step))?;
                    self.list()?;
                    is_disturbed = true;
                    if hit.kind.cuts_off() {
                        running.cancel_after(self.random.patience);
                    }
                }
                later => self.during = later.map(|(changes, hit)| (changes - 1, hit)),
            }
        }
        let ended = running.wait()?;
        let is_recovered = ended.is(Exit::Ok);
        if is_recovered {
            let words = followed.params.values().flat_map(|value| value.split([':', ',', ' ']));
            self.treated.extend(words.map(str::to_owned));
        }
        self.tried_duties.clear();
        self.note(Entry::Ran(Some(followed.clone()), ended));
        self.look(if is_recovered && !is_disturbed { AT_ONCE } else { self.settle })
    }

    /// Tries the duties of the hosts that have power. Returns whether there were any.
    fn finish_duties(&mut self) -> Result<bool, Halt> {
        let mut due = self.duties.clone();
        due.retain(|duty| !self.in_force.is_off(&duty.host) && !self.tried_duties.contains(duty));
        for run in due.iter().map(|duty| &duty.run).collect::<BTreeSet<_>>() {
            let hosts: BTreeSet<String> =
                due.iter().filter(|duty| duty.run == *run).map(|duty| duty.host.clone()).collect();
            let mut args = vec!["duty".to_owned(), self.inventory(), run.clone()];
            args.extend(hosts.iter().cloned());
            let ended = self.start(&args, true)?.wait()?;
            self.treated.extend(hosts);
            self.note(Entry::Ran(None, ended));
        }
        self.tried_duties.extend_from_slice(&due);
        Ok(!due.is_empty())
    }

    /// Ends the faults of these kinds, finishes duties, and tests the fences. Only then does the client write
    /// through hosts that have returned.
    fn heal(&mut self, kinds: &[Kind]) -> Result<(), Halt> {
        let before = self.record.entries.len();
        for &kind in kinds {
            let hit = self.hosts(|host| self.in_force.has(host, |other| other == kind));
            if hit.is_empty() {
                continue;
            }
            let repairs: Vec<Fault> = match kind {
                Kind::PowerOff => hit.into_iter().map(|host| Fault::PowerOn { host }).collect(),
                Kind::FillDisk => {
                    hit.into_iter().map(|host| Fault::FreeDisk { host, path: self.random.path(kind) }).collect()
                }
                _ => vec![Fault::Heal],
            };
            self.cause(&repairs)?;
            self.in_force.heal(kind);
            self.note(Entry::Healed(kind));
            if kind == Kind::PowerOff && !self.look.works() {
                self.list()?;
            }
        }
        self.finish_duties()?;
        self.test_fences()?;
        self.client.use_hosts(self.hosts(|host| !self.in_force.is_off(host)));
        if self.record.entries.len() > before { self.look(self.settle) } else { Ok(()) }
    }

    /// Reboots the fenced hosts, and unlocks all that may need a fence. Neither can stop a server that works.
    fn test_fences(&mut self) -> Result<(), Halt> {
        let words = std::mem::take(&mut self.treated);
        let treated = self.hosts(|host| words.contains(host) && !self.in_force.is_off(host));
        let fenced = self.hosts(|host| treated.contains(host) && self.client.runs_on(host) == Some(false));
        if !fenced.is_empty() {
            self.client.use_hosts(Vec::new());
            self.cause(&fenced.iter().cloned().map(|host| Fault::Reboot { host }).collect::<Vec<_>>())?;
            self.note(Entry::Rebooted(fenced));
        }
        // only while writes work: bringing the service back is the task of refloat
        let unlock = self.random.commands.unlock.as_ref().filter(|_| self.look.works() && !treated.is_empty());
        if let Some(unlock) = unlock {
            // it fails where a fence holds
            at_once(&treated, |host| self.client.ask(host, unlock).is_ok());
            self.note(Entry::Unlocked(treated));
        }
        Ok(())
    }

    /// Causes a fault on those of its hosts that have power.
    fn hit(&mut self, hit: &Hit, after: Option<String>) -> Result<(), Halt> {
        let mut hit = hit.clone();
        hit.hosts.retain(|host| hit.kind == Kind::Partition || !self.in_force.is_off(host));
        self.client.use_hosts(self.hosts(|host| !self.in_force.is_off(host) && !hit.hosts.contains(host)));
        for faults in self.random.effects(&hit, &self.record.hosts) {
            self.cause(&faults)?;
        }
        self.in_force.add(&hit);
        self.client.use_hosts(self.hosts(|host| !self.in_force.is_off(host)));
        self.note(Entry::Hit { hit, after });
        Ok(())
    }

    /// Causes faults at the same time. An earlier fault may have taken the process or the file that they are after.
    fn cause(&self, faults: &[Fault]) -> Result<(), LabError> {
        let lab = self.lab;
        at_once(faults, |fault| lab.fault(fault)).into_iter().try_for_each(|caused| match caused {
            Err(LabError::NotRunning { .. } | LabError::NoFile { .. }) => Ok(()),
            other => other,
        })
    }

    fn list(&mut self) -> Result<(), Halt> {
        let acknowledged = self.client.acknowledged().len();
        let disks = self.client.disks(&self.hosts(|host| self.in_force.is_intact(host)))?;
        self.note(Entry::Listed { acknowledged, disks });
        Ok(())
    }

    fn look(&mut self, patience: Duration) -> Result<(), Halt> {
        self.look = self.client.look(patience);
        // Ctrl-C also ends the commands of a look
        if (self.program.is_cancelled)() {
            return Err(Halt::Cancelled);
        }
        self.note(Entry::Looked(self.look.clone()));
        Ok(())
    }

    /// Looks again if an election came between the writes of a look and its other questions.
    fn look_until_clear(&mut self) -> Result<(), Halt> {
        for _ in 0..TRIES {
            if self.look.works() && !self.look.is_clear() {
                self.look(self.settle)?;
            }
        }
        Ok(())
    }

    /// Keeps the logs that can be read.
    fn keep_logs(&self) {
        let Some(command) = &self.random.commands.log else { return };
        for host in self.hosts(|host| !self.in_force.is_off(host)) {
            if let Ok(log) = self.client.ask(&host, command) {
                let _ = fs::write(self.folder.join(format!("host-{host}.log")), self.texts.masked(&log));
            }
        }
    }

    fn start(&self, args: &[String], at_terminal: bool) -> Result<Running<'a>, Halt> {
        let name = format!("{:02}-{}", self.record.commands().len() + 1, args[0]);
        let answers = at_terminal.then(|| self.texts.answers(Lab::open(self.lab.dir())?.hosts())).transpose()?;
        Running::start(self.program, self.lab, (self.folder, &name), args, answers)
    }

    fn inventory(&self) -> String {
        format!("--inventory={}", self.lab.inventory_path().display())
    }

    fn hosts(&self, such: impl Fn(&String) -> bool) -> Vec<String> {
        self.record.hosts.iter().filter(|host| such(host)).cloned().collect()
    }

    fn note(&mut self, entry: Entry) {
        note(self.record, self.folder, entry);
    }
}
