//! Plays an outage: causes its faults, then acts as a person who relies only on `refloat diagnose`.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use indexmap::IndexMap;

use super::condition::Condition;
use crate::kit::Made;
use crate::{Fault, Lab, Machine, files, job_labs};
use refloat_base::exit::Exit;

use super::addresses::Addresses;
use super::client::{Client, at_once};
use super::effects::CRASHES;
use super::file::Random;
use super::outage::{Hit, Kind, Outage, When};
use super::program::{Halt, Program, Running};
use super::record::{Diagnosis, Duty, Ended, Entry, Recommendation, Record, Span, Trial};
use super::stage::{Known, START, Stage, note};
use super::stored;
use super::texts::Texts;

/// The most diagnoses on the way to a goal.
const ROUNDS: usize = 14;
/// The most times that the person follows the same recommendation.
const TRIES: usize = 2;
/// The most times in a row that the person waits for a cause to pass, and the minimum wait.
const WAITS: usize = 4;
const WAIT: Duration = Duration::from_secs(8);
/// The time for which the judge retries a write right after a refloat command.
const AT_ONCE: Duration = Duration::from_secs(2);

/// Plays an outage in a new lab, and removes the lab. `folder` gets a timeline, and the output of refloat.
pub fn play(random: &Random, outage: &Outage, program: &Program<'_>, machine: &Machine, folder: &Path) -> Record {
    let world = &random.labs[&outage.lab];
    let mut record = Record { hosts: world.hosts.clone(), settle: world.settle, ..Record::default() };
    let played = job_labs::folder(false, &program.path).map_err(Halt::from).and_then(|(_guard, dir)| {
        let lab = &Lab::up(dir.path(), world.spec.clone(), machine, &mut |_| {})?;
        let texts = &Texts::new(world, lab.mode(), Made::read(lab.dir())?.values);
        let client = &Client::new(lab, world, &random.commands, texts);
        let (is_cancelled, record, known) = (program.is_cancelled, &mut record, Known::default());
        let crashing = &Mutex::default();
        let mut person = Person {
            stage: Stage { random, world, lab, client, texts, folder, is_cancelled, crashing, record, known },
            program,
            inventory: world.inventory.clone().unwrap_or_else(|| lab.inventory_path().display().to_string()),
            params: world.params.clone(),
            addresses: Addresses::default(),
            from: outage.from.clone(),
            condition: outage.condition.filter(|it| !it.is_lasting()),
            has_restored: false,
            during: outage.during.clone(),
            duties: Vec::new(),
            tried_duties: Vec::new(),
            treated: BTreeSet::new(),
        };
        let played = person.stage.set_up().and_then(|()| {
            std::thread::scope(|scope| {
                let (_writing, stops): (Vec<_>, Vec<_>) = world.hosts.iter().map(|_| mpsc::channel()).unzip();
                for (host, stop) in world.hosts.iter().zip(stops) {
                    scope.spawn(move || client.keep_writing(host, &stop));
                }
                let (_crashing, stop) = mpsc::channel::<()>();
                scope.spawn(move || {
                    while stop.recv_timeout(CRASHES) == Err(RecvTimeoutError::Timeout) {
                        let hosts = crashing.lock().unwrap_or_else(PoisonError::into_inner).clone();
                        // the process may be down, or its host
                        at_once(&world.crash(&hosts), |kill| lab.fault(kill).is_ok());
                    }
                });
                person.all(outage)
            })
        });
        person.stage.keep_logs();
        played.and(lab.clone().down().map_err(Halt::from))
    });
    if let Err(halt) = played {
        let causes = std::iter::successors(Some(&halt as &dyn Error), |&error| error.source());
        let why = causes.map(ToString::to_string).collect::<Vec<_>>().join(": ");
        let now = record.entries.last().map(|last| last.span.ended).unwrap_or_default();
        let entry = if halt.is_refloat() { Entry::Crashed(why) } else { Entry::Failed(why) };
        note(&mut record, folder, Span { began: now, ended: now }, entry);
    }
    record
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    Writes,
    FullStrength,
}

struct Person<'a> {
    stage: Stage<'a>,
    program: &'a Program<'a>,
    /// The value of `--inventory`, and the params that go with it.
    inventory: String,
    params: IndexMap<String, String>,
    /// The addresses of the hosts; none with the lab's inventory.
    addresses: Addresses,
    /// The host of the first diagnosis, until that is done.
    from: Option<String>,
    /// The condition during each run.
    condition: Option<Condition>,
    has_restored: bool,
    /// The pending fault.
    during: Option<(When, Hit)>,
    /// The duties of the last diagnosis.
    duties: Vec<Duty>,
    /// The duties tried since the last recovery or repair.
    tried_duties: Vec<Duty>,
    /// The words in the params of successful recoveries, and the hosts of duties. Such a host is fenced if it is down.
    treated: BTreeSet<String>,
}

impl<'a> Person<'a> {
    fn all(&mut self, outage: &Outage) -> Result<(), Halt> {
        self.stage.break_down(outage)?;
        for chosen in &outage.chosen {
            self.diagnose()?;
            self.recover(chosen)?;
        }
        let mut is_healthy = self.follow(Goal::Writes)?;
        // if the service is down and nothing is repaired, all has been tried
        let mut is_due = self.stage.works() && !is_healthy;
        // twice, since a fault may come on the way
        for _ in 0..2 {
            // partitions end last, so that a host without a fence can form a second side
            is_due |= self.repair(|hit| is_evident(hit.kind) && !hit.kind.has_sides())?;
            is_due |= self.repair(|hit| hit.kind.has_sides())?;
            if std::mem::take(&mut is_due) {
                is_healthy = self.follow(Goal::FullStrength)?;
            }
        }
        self.during = None;
        is_healthy &= self.stage.known.in_force.crashing().is_empty();
        for trial in [Trial::Reboot, Trial::KillLeader] {
            is_healthy = is_healthy && self.stage.is_whole() && self.try_out(trial)?;
        }
        self.stage.dump(false)?;
        self.stage.list()?;
        let runs = stored::runs(&self.stage.folder.join("state"))?;
        self.stage.record.steps = stored::steps(&runs);
        for leak in stored::leaks(&Made::read(self.stage.lab.dir())?.values, runs, self.stage.folder)? {
            self.stage.mark(leak);
        }
        Ok(())
    }

    /// Follows diagnoses until the goal is reached, or nothing is left to try. Returns whether the last said "healthy",
    /// and all hosts followed.
    fn follow(&mut self, goal: Goal) -> Result<bool, Halt> {
        let (mut followed, mut waits, mut rounds) = (Vec::<Recommendation>::new(), 0, 0);
        let (random, mut has_failed) = (self.stage.random, false);
        loop {
            let diagnosis = self.diagnose()?;
            let all_follow = diagnosis.is_healthy() && self.stage.all_follow();
            let works = self.stage.works();
            let passes = diagnosis.has_cause(&random.wait_on);
            let mut named = diagnosis.names(&self.stage.known.in_force, random, &self.stage.world.hosts);
            named.retain(|hit| hit.kind.heals());
            let first = diagnosis.recommended.first();
            rounds += 1;
            if rounds < ROUNDS && self.finish_duties()? {
                continue;
            }
            let is_futile = first.is_some_and(|first| followed.iter().filter(|old| *old == first).count() >= TRIES);
            let is_there = first.is_none() && works && (goal == Goal::Writes || diagnosis.is_healthy());
            // one more diagnosis in any case: the service may have changed since this one
            let patience = if named.is_empty() { if passes || works { WAITS } else { 1 } } else { usize::from(passes) };
            // a recovery that has failed may wait for the repair of a cause
            let waits_for_repair = has_failed && named.iter().any(|hit| !hit.kind.hides());
            match first.filter(|_| !waits_for_repair) {
                _ if rounds == ROUNDS || is_futile || is_there => {}
                Some(first) => {
                    followed.push(first.clone());
                    waits = 0;
                    has_failed = !self.recover(first)?;
                    continue;
                }
                None if waits < patience => {
                    waits += 1;
                    std::thread::sleep(self.stage.world.settle.max(WAIT));
                    continue;
                }
                None if !named.is_empty() => {
                    self.stop()?;
                    (followed, waits, has_failed) = (Vec::new(), 0, false);
                    self.repair(|hit| named.iter().any(|named| named.name == hit.name))?;
                    continue;
                }
                None if self.restore(&diagnosis)? => continue,
                None => {}
            }
            self.stop()?;
            return Ok(all_follow);
        }
    }

    fn stop(&mut self) -> Result<(), Halt> {
        self.stage.look_until_clear()?;
        self.stage.list()?;
        self.stage.mark(Entry::Stopped);
        Ok(())
    }

    fn diagnose(&mut self) -> Result<Diagnosis, Halt> {
        if let Some(host) = self.from.take() {
            self.find_inventory(&host)?;
        }
        let (began, mut args) = (self.stage.client.now(), vec!["diagnose".to_owned(), self.inventory()]);
        args.extend(self.stage.random.area.clone());
        args.extend(self.params.iter().map(param));
        let ended = self.start(&args, false)?.wait()?;
        let document = files::read(&self.stage.folder.join(&ended.output))?;
        let diagnosis =
            serde_json::from_str(&document).map_err(|error| Halt::NoDiagnosis(Box::new(ended.clone()), error))?;
        self.read(began, diagnosis, ended)
    }

    fn read(&mut self, began: Duration, mut diagnosis: Diagnosis, ended: Ended) -> Result<Diagnosis, Halt> {
        let losses = diagnosis.recommended.iter_mut().filter_map(|one| one.loses.as_mut());
        for text in diagnosis.causes.iter_mut().map(|cause| &mut cause.message).chain(losses) {
            *text = self.addresses.named(text);
        }
        self.duties.clone_from(&diagnosis.duties);
        self.stage.note(began, Entry::Diagnosed(diagnosis.clone(), ended));
        self.stage.look(AT_ONCE)?;
        Ok(diagnosis)
    }

    /// Diagnoses from one host, or the next that answers, and goes on with the inventory that this saves. If it saves
    /// none, the person fetches that of the lab.
    fn find_inventory(&mut self, from: &str) -> Result<(), Halt> {
        let Stage { world, lab, folder, .. } = self.stage;
        let hosts = world.hosts.iter().skip_while(|host| *host != from).chain(&world.hosts);
        let Some(host) = hosts.into_iter().find(|host| self.stage.known.in_force.reaches(host)) else { return Ok(()) };
        // the lab's groups mean nothing there
        let mut params = self.params.clone();
        params.retain(|_, value| !world.spec.hosts.iter().any(|host| host.groups.contains(value)));
        let (began, file) = (self.stage.client.now(), folder.join("inventory.yaml"));
        let mut args = vec!["diagnose".to_owned()];
        args.extend(self.stage.random.area.clone());
        args.extend([host.clone(), "--all-members".to_owned(), format!("--save-inventory={}", file.display())]);
        args.extend(params.iter().map(param));
        let ended = self.start(&args, false)?.wait()?;
        if file.exists() {
            (self.inventory, self.params) = (file.display().to_string(), params);
            world.spec.hosts.iter().for_each(|host| self.addresses.learn(&host.address, &host.name));
            Lab::open(lab.dir())?.hosts().iter().for_each(|host| self.addresses.learn(&host.address, &host.name));
        }
        // it prints none if it finds no server
        let diagnosis = serde_json::from_str(&files::read(&folder.join(&ended.output))?).unwrap_or_default();
        self.read(began, diagnosis, ended).map(drop)
    }

    /// Restores the backup if a diagnosis says so, and nothing is left to repair. Returns whether a run was started.
    fn restore(&mut self, diagnosis: &Diagnosis) -> Result<bool, Halt> {
        let is_last_way = !self.stage.works() && !self.stage.known.in_force.by_name().any(|hit| is_evident(hit.kind));
        let restore = self.stage.random.restore.as_ref().filter(|restore| diagnosis.has_cause(&restore.causes));
        let Some(restore) = restore.filter(|_| is_last_way && !self.has_restored) else { return Ok(false) };
        self.has_restored = true;
        self.recover(&Recommendation::chosen(restore.runbook.clone(), restore.params.clone())).map(|_| true)
    }

    /// Follows a recommendation, and returns whether its run succeeded.
    fn recover(&mut self, followed: &Recommendation) -> Result<bool, Halt> {
        let mut args = vec!["run".to_owned(), followed.runbook.clone(), self.inventory()];
        let general = self.params.iter().filter(|(name, _)| followed.is_chosen && !followed.params.contains_key(*name));
        args.extend(general.chain(&followed.params).map(param));
        let is_recovered = self.run(&args, Some(followed))?.is(Exit::Ok);
        if is_recovered {
            let words = followed.params.values().flat_map(|value| value.split([':', ',', ' ']));
            self.treated.extend(words.map(|word| self.addresses.named(word)));
        }
        self.tried_duties.clear();
        Ok(is_recovered)
    }

    /// Runs a recovery or a duty, with the pending fault if its time comes. Lists the disks before and after it.
    fn run(&mut self, args: &[String], followed: Option<&Recommendation>) -> Result<Ended, Halt> {
        self.stage.list()?;
        self.stage.set_condition(self.condition, true)?;
        let (began, mut running, mut is_disturbed) = (self.stage.client.now(), self.start(args, true)?, false);
        while let Some(step) = running.next_change()? {
            let Some((when, hit)) = self.during.take() else { continue };
            if let Some(later) = when.after_change(followed.is_none()) {
                self.during = Some((later, hit));
                continue;
            }
            self.stage.hit(&hit, Some(step))?;
            self.stage.list()?;
            is_disturbed = true;
            if hit.kind.cuts_off() {
                running.cancel_after(self.stage.random.patience);
            }
        }
        let mut ended = running.wait()?;
        self.stage.set_condition(self.condition, false)?;
        self.condition.take_if(|it| *it == Condition::Agent && !ended.is(Exit::Ok));
        ended.told = ended.told.iter().map(|question| self.addresses.named(question)).collect();
        self.stage.note(began, Entry::Ran(followed.cloned(), ended.clone()));
        self.stage.look(if ended.is(Exit::Ok) && !is_disturbed { AT_ONCE } else { self.stage.world.settle })?;
        self.stage.list()?;
        Ok(ended)
    }

    /// Tries the duties of the hosts that can be reached. Returns whether there were any.
    fn finish_duties(&mut self) -> Result<bool, Halt> {
        let mut due = self.duties.clone();
        let reaches = |duty: &Duty| self.stage.known.in_force.reaches(&self.addresses.named(&duty.host));
        due.retain(|duty| reaches(duty) && !self.tried_duties.contains(duty));
        for run in due.iter().map(|duty| &duty.run).collect::<BTreeSet<_>>() {
            let hosts: BTreeSet<String> =
                due.iter().filter(|duty| duty.run == *run).map(|duty| duty.host.clone()).collect();
            let mut args = vec!["duty".to_owned(), self.inventory(), run.clone()];
            args.extend(hosts.iter().cloned());
            if self.run(&args, None)?.is(Exit::Ok) {
                self.duties.retain(|duty| duty.run != *run || !hosts.contains(&duty.host));
            }
            self.treated.extend(hosts.iter().map(|host| self.addresses.named(host)));
        }
        self.tried_duties.extend_from_slice(&due);
        Ok(!due.is_empty())
    }

    /// Repairs such faults, and gives the hosts that return time to take writes. Then finishes duties, and
    /// tests the fences. Returns whether anything happened.
    fn repair(&mut self, such: impl Fn(&Hit) -> bool) -> Result<bool, Halt> {
        let before = self.stage.record.entries.len();
        if self.stage.repair(such)? {
            self.tried_duties.clear();
            self.stage.look(self.stage.world.settle)?;
        }
        self.finish_duties()?;
        self.test_fences()?;
        if self.stage.record.entries.len() == before {
            return Ok(false);
        }
        self.stage.mark(Entry::DutiesTried);
        self.stage.look(self.stage.world.settle).map(|()| true)
    }

    /// Reboots the fenced hosts, and unlocks all that may need a fence. Neither can stop a server that works.
    fn test_fences(&mut self) -> Result<(), Halt> {
        let (words, stage) = (std::mem::take(&mut self.treated), &mut self.stage);
        let treated = stage.hosts(|host| words.contains(host) && stage.known.in_force.reaches(host));
        let fenced = stage.hosts(|host| treated.contains(host) && stage.client.runs_on(host) == Some(false));
        if !fenced.is_empty() {
            let began = stage.client.now();
            // only a loss of power shows a fence that was not synced
            let off = fenced.iter().cloned().map(|host| Fault::PowerOff { host }).collect();
            stage.cause(&vec![off, fenced.iter().cloned().map(|host| Fault::PowerOn { host }).collect()])?;
            stage.note(began, Entry::Rebooted(fenced));
        }
        // only while writes work: bringing the service back is the task of refloat
        if stage.works() {
            self.unlock(treated);
        }
        Ok(())
    }

    /// Runs the command `unlock`, and returns whether it succeeded anywhere. It fails where a fence holds.
    fn unlock(&mut self, hosts: Vec<String>) -> bool {
        let (client, began) = (self.stage.client, self.stage.client.now());
        let Some(unlock) = self.stage.random.commands.unlock.as_ref().filter(|_| !hosts.is_empty()) else {
            return false;
        };
        let succeeded = at_once(&hosts, |host| client.ask(host, unlock).is_ok()).contains(&true);
        self.stage.note(began, Entry::Unlocked(hosts));
        succeeded
    }

    /// Puts a healthy cluster on trial, and returns whether it is healthy afterwards.
    fn try_out(&mut self, trial: Trial) -> Result<bool, Halt> {
        let (world, client) = (self.stage.world, self.stage.client);
        self.stage.try_out(trial)?;
        let (began, mut is_unlocked) = (client.now(), false);
        loop {
            is_unlocked |= self.unlock(world.hosts.clone());
            self.stage.look(world.settle)?;
            // where a start always needs a person's keys, only a runbook can give them
            let needs_keys = !world.answers.is_empty() && !is_unlocked;
            let patience = if needs_keys { world.settle * 3 } else { START + world.settle };
            if self.stage.is_whole() || client.now() > began + patience {
                if needs_keys && !self.stage.is_whole() {
                    self.follow(Goal::FullStrength)?;
                }
                break;
            }
            std::thread::sleep(Duration::from_secs(1));
        }
        self.stage.mark(Entry::Waited(trial));
        if self.stage.is_whole() { Ok(self.stage.all_follow()) } else { self.follow(Goal::FullStrength) }
    }

    fn start(&self, args: &[String], at_terminal: bool) -> Result<Running<'a>, Halt> {
        let Stage { lab, texts, folder, .. } = self.stage;
        let name = format!("{:02}-{}", self.stage.record.commands().len() + 1, args[0]);
        let answers = at_terminal.then(|| texts.answers(Lab::open(lab.dir())?.hosts())).transpose()?;
        Running::start(self.program, lab, (folder, &name), args, answers)
    }

    fn inventory(&self) -> String {
        format!("--inventory={}", self.inventory)
    }
}

/// Whether the person ends a fault sooner or later, also if no diagnosis names it.
fn is_evident(kind: Kind) -> bool {
    (kind.heals() && !kind.is_subtle()) || kind == Kind::Destroy
}

fn param((name, value): (&String, &String)) -> String {
    format!("--param={name}={value}")
}
