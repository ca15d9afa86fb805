//! Plays an outage: causes its faults, then acts as a person who relies only on `refloat diagnose`.

mod second_act;

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use indexmap::IndexMap;

use super::condition::Condition;
use crate::kit::KitProducts;
use crate::{Fault, Lab, LabEnvironment, files, job_labs};
use refloat_base::exit::Exit;

use super::act::Interruption;
use super::addresses::Addresses;
use super::client::{Client, at_once};
use super::effects::CRASHES;
use super::fields::Restore;
use super::file::RandomSettings;
use super::outage::{GeneratedOutage, Hit, When};
use super::program::{Halt, ProgramUnderTest, Running};
use super::record::{Diagnosis, Duty, Ended, Entry, OutageRecord, Recommendation, Span, Trial, Work};
use super::stage::{Known, START, Stage, note};
use super::stored;
use super::texts::Texts;
use super::world::LabChoice;
use second_act::{Break, LOST, Left};

/// The most diagnoses on the way to a goal.
const ROUNDS: usize = 14;
/// The most times that the person follows the same recommendation.
const TRIES: usize = 2;
/// The most times in a row that the person waits for a cause to pass, and the minimum wait.
const WAITS: usize = 4;
const WAIT: Duration = Duration::from_secs(8);
/// The time for which the judge retries a write right after a refloat command.
const AT_ONCE: Duration = Duration::from_secs(2);
/// The file of the inventory that a diagnosis from one host saves.
const SAVED: &str = "inventory.yaml";

/// Plays an outage in a new lab, and removes the lab. `folder` gets a timeline, and the output of refloat.
pub fn play(
    random: &RandomSettings,
    outage: &GeneratedOutage,
    program: &ProgramUnderTest<'_>,
    machine: &LabEnvironment,
    folder: &Path,
) -> OutageRecord {
    let world = &random.labs[&outage.lab];
    let mut record = OutageRecord { hosts: world.hosts.clone(), settle: world.settle, ..OutageRecord::default() };
    let played = job_labs::folder(false, &program.path).map_err(Halt::from).and_then(|(_guard, dir)| {
        let lab = &Lab::up(dir.path(), world.spec.clone(), machine, &mut |_| {})?;
        let texts = &Texts::new(world, lab.mode(), KitProducts::read(lab.dir())?.values);
        let client = &Client::new(lab, world, &random.commands, texts);
        let is_cancelled = program.is_cancelled;
        let record = &mut record;
        let known = Known::default();
        let crashing = &Mutex::default();
        let mut person = Person {
            stage: Stage { random, world, lab, client, texts, folder, is_cancelled, crashing, record, known },
            program,
            inventory: String::new(),
            params: IndexMap::new(),
            addresses: Addresses::default(),
            from: None,
            condition: outage.condition.filter(|condition| !condition.is_lasting()),
            has_restored: false,
            during: outage.during.clone(),
            interruption: if outage.chore.is_none() { outage.interruption.clone() } else { None },
            unfinished: None,
            diagnosis: Diagnosis::default(),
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
    program: &'a ProgramUnderTest<'a>,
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
    /// The pending interruption.
    interruption: Option<Interruption>,
    /// The ID of the interrupted run, until it is finished or undone.
    unfinished: Option<String>,
    /// The last diagnosis.
    diagnosis: Diagnosis,
    /// Its duties that are still open.
    duties: Vec<Duty>,
    /// The duties tried since the last recovery or repair.
    tried_duties: Vec<Duty>,
    /// The words in the params of successful recoveries, and the hosts of duties. Such a host is fenced if it is down.
    treated: BTreeSet<String>,
}

impl<'a> Person<'a> {
    fn all(&mut self, outage: &GeneratedOutage) -> Result<(), Halt> {
        self.begin(outage)?;
        self.stage.break_down(outage)?;
        let mut is_healthy = self.settle(outage, |person| {
            for chosen in &outage.chosen {
                person.diagnose()?;
                person.recover(chosen)?;
            }
            person.heal()
        })?;
        if let Some(chore) = outage.chore
            && is_healthy
            && self.stage.is_whole()
        {
            self.stage.heal();
            self.interruption.clone_from(&outage.interruption);
            is_healthy = self.settle(outage, |person| person.do_chore(chore).and_then(|()| person.heal()))?;
        }
        if !outage.again.is_empty() && is_healthy && self.stage.is_whole() {
            self.stage.heal();
            self.begin(outage)?;
            self.stage.hit_all(&outage.again)?;
            is_healthy = self.settle(outage, Self::heal)?;
        }
        for trial in [Trial::Reboot, Trial::KillLeader] {
            is_healthy = is_healthy && self.stage.is_whole() && self.settle(outage, |person| person.try_out(trial))?;
        }
        self.stage.dump(false)?;
        self.stage.list()?;
        let mut runs = stored::runs(&self.stage.folder.join("state"))?;
        let lost = self.stage.folder.join(LOST);
        if lost.exists() {
            runs.extend(stored::runs(&lost)?);
        }
        self.stage.record.steps = stored::steps(&runs);
        for leak in stored::leaks(&KitProducts::read(self.stage.lab.dir())?.values, runs, self.stage.folder)? {
            self.stage.mark(leak);
        }
        Ok(())
    }

    /// Begins with what the person has at the start of an outage: the lab's inventory, or the name of one host.
    fn begin(&mut self, outage: &GeneratedOutage) -> Result<(), Halt> {
        let Stage { world, lab, folder, .. } = self.stage;
        self.inventory = world.inventory.clone().unwrap_or_else(|| lab.inventory_path().display().to_string());
        self.params.clone_from(&world.params);
        self.from.clone_from(&outage.from);
        self.has_restored = false;
        let saved = folder.join(SAVED);
        if saved.exists() {
            std::fs::remove_file(saved)?;
        }
        Ok(())
    }

    /// Does work that ends by telling whether the cluster is healthy. After an interruption, the healing begins anew.
    fn settle(
        &mut self,
        outage: &GeneratedOutage,
        work: impl FnOnce(&mut Self) -> Result<bool, Break>,
    ) -> Result<bool, Halt> {
        let mut healed = work(self);
        let is_healthy = loop {
            healed = match healed {
                Ok(is_healthy) => break is_healthy,
                Err(Break::Halt(halt)) => return Err(halt),
                Err(Break::Interrupted(left)) => self.go_on(outage, *left).and_then(|()| self.heal()),
            };
        };
        (self.during, self.interruption) = (None, None);
        Ok(is_healthy && self.stage.known.in_force.crashing().is_empty())
    }

    /// Brings the writes back, repairs the faults, and follows diagnoses until the cluster is whole.
    fn heal(&mut self) -> Result<bool, Break> {
        let mut is_healthy = self.follow(Goal::Writes)?;
        // if the service is down and nothing is repaired, all has been tried
        let mut is_due = self.stage.works() && !is_healthy;
        // twice, since a fault may come on the way
        for _ in 0..2 {
            // partitions end last, so that a host without a fence can form a second side
            is_due |= self.repair(|hit| hit.kind.is_evident() && !hit.kind.has_sides())?;
            is_due |= self.repair(|hit| hit.kind.has_sides())?;
            if std::mem::take(&mut is_due) {
                is_healthy = self.follow(Goal::FullStrength)?;
            }
        }
        Ok(is_healthy)
    }

    /// Follows diagnoses until the goal is reached, or nothing is left to try. Returns whether the last said "healthy",
    /// and all hosts followed.
    fn follow(&mut self, goal: Goal) -> Result<bool, Break> {
        let mut followed = Vec::<Recommendation>::new();
        let mut waits = 0;
        let mut rounds = 0;
        let random = self.stage.random;
        let mut has_failed = false;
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
            let next = if waits_for_repair { None } else { first };
            match next {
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
        let args = self.about_servers("diagnose")?;
        let began = self.stage.client.now();
        let ended = self.start(&args, false)?.wait()?;
        let document = files::read(&self.stage.folder.join(&ended.output))?;
        let diagnosis =
            serde_json::from_str(&document).map_err(|error| Halt::NoDiagnosis(Box::new(ended.clone()), error))?;
        self.read(began, diagnosis, ended)
    }

    /// A command about all servers. A person who has only the name of a host finds the others first.
    fn about_servers(&mut self, verb: &str) -> Result<Vec<String>, Halt> {
        if let Some(host) = self.from.take() {
            self.find_inventory(&host)?;
        }
        let mut args = vec![verb.to_owned(), self.inventory()];
        args.extend(self.stage.random.area.clone());
        args.extend(self.params.iter().map(param));
        Ok(args)
    }

    fn read(&mut self, began: Duration, mut diagnosis: Diagnosis, ended: Ended) -> Result<Diagnosis, Halt> {
        let losses = diagnosis.recommended.iter_mut().filter_map(|one| one.loses.as_mut());
        for text in diagnosis.causes.iter_mut().map(|cause| &mut cause.message).chain(losses) {
            *text = self.addresses.named(text);
        }
        self.duties.clone_from(&diagnosis.duties);
        self.diagnosis.clone_from(&diagnosis);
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
        let began = self.stage.client.now();
        let file = folder.join(SAVED);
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
    fn restore(&mut self, diagnosis: &Diagnosis) -> Result<bool, Break> {
        let is_last_way = !self.stage.works() && !self.stage.known.in_force.by_name().any(|hit| hit.kind.is_evident());
        let restore = self.stage.random.restore.as_ref().filter(|restore| diagnosis.has_cause(&restore.causes));
        if !is_last_way || self.has_restored {
            return Ok(false);
        }
        let Some(restore) = restore else { return Ok(false) };
        self.has_restored = true;
        self.recover(&self.chosen(restore)).map(|_| true)
    }

    /// The run of the restore. A diagnosis may be given clients among its servers, and a restore refuses those.
    fn chosen(&self, restore: &Restore) -> Recommendation {
        let LabChoice { spec, hosts, .. } = self.stage.world;
        let is_saved = self.stage.folder.join(SAVED).exists();
        let has_client = |group: &String| {
            spec.hosts.iter().any(|host| !hosts.contains(&host.name) && (group == "all" || host.groups.contains(group)))
        };
        let wide = self.params.iter().filter(|(_, value)| !is_saved && has_client(value));
        let servers = wide.map(|(name, _)| (name.clone(), hosts.join(",")));
        Recommendation::chosen(restore.runbook.clone(), servers.chain(restore.params.clone()).collect())
    }

    /// Follows a recommendation, and returns whether its run succeeded.
    fn recover(&mut self, followed: &Recommendation) -> Result<bool, Break> {
        Ok(self.run(&self.command(followed), &Work::Recovery(followed.clone()), None)?.is(Exit::Ok))
    }

    fn command(&self, followed: &Recommendation) -> Vec<String> {
        let mut args = vec!["run".to_owned(), followed.runbook.clone(), self.inventory()];
        let general = self.params.iter().filter(|(name, _)| followed.is_chosen && !followed.params.contains_key(*name));
        args.extend(general.chain(&followed.params).map(param));
        let open = self.diagnosis.open_runs.iter().find(|open| self.unfinished.as_ref() == Some(&open.run));
        args.extend(open.map(|open| format!("--takeover={}", open.run)));
        args
    }

    /// Runs a command that changes hosts, with the pending fault and interruption if their time comes. Lists the disks
    /// before and after it. `run` is the ID of its run, unless it opens one.
    fn run(&mut self, args: &[String], work: &Work, run: Option<&String>) -> Result<Ended, Break> {
        let patience = self.stage.random.patience;
        let is_duty = matches!(work, Work::Duty);
        self.stage.list()?;
        self.stage.set_condition(self.condition, true).map_err(Halt::from)?;
        let began = self.stage.client.now();
        let mut running = self.start(args, true)?;
        let mut is_disturbed = false;
        let is_continued = ["resume", "undo"].contains(&args[0].as_str());
        if let Some(pending) = &self.interruption {
            running.interrupt_at(pending.moment.clone(), pending.how);
        }
        if is_continued {
            running.cancel_after(patience);
        }
        while let Some(step) = running.next_change()? {
            self.interruption.iter_mut().for_each(|pending| pending.moment.count_change());
            let Some((when, hit)) = self.during.take() else { continue };
            if let Some(later) = when.after_change(is_duty) {
                self.during = Some((later, hit));
                continue;
            }
            self.stage.hit(&hit, Some(step))?;
            self.stage.list()?;
            is_disturbed = true;
            if hit.kind.cuts_off() {
                running.cancel_after(patience);
            }
        }
        let mut ended = Ended { is_continued, ..running.wait()? };
        self.stage.set_condition(self.condition, false).map_err(Halt::from)?;
        self.condition.take_if(|condition| *condition == Condition::Agent && !ended.is(Exit::Ok));
        if let Some(run) = run {
            ended.run.clone_from(run);
        }
        ended.told.iter_mut().for_each(|told| told.text = self.addresses.named(&told.text));
        self.stage.note(began, Entry::Ran(work.clone(), ended.clone()));
        if let Work::Recovery(followed) = work {
            let words = followed.params.values().flat_map(|value| value.split([':', ',', ' ']));
            if ended.is(Exit::Ok) {
                self.treated.extend(words.map(|word| self.addresses.named(word)));
            }
            self.tried_duties.clear();
        }
        if let Some(interruption) = self.interruption.take_if(|_| ended.interrupted.is_some()) {
            return Err(Break::Interrupted(Box::new(Left { interruption, work: work.clone(), ended })));
        }
        self.stage.look(if ended.is(Exit::Ok) && !is_disturbed { AT_ONCE } else { self.stage.world.settle })?;
        self.stage.list()?;
        Ok(ended)
    }

    /// Tries the duties of the hosts that can be reached. Returns whether there were any.
    fn finish_duties(&mut self) -> Result<bool, Break> {
        let mut due = self.duties.clone();
        let reaches = |duty: &Duty| self.stage.known.in_force.reaches(&self.addresses.named(&duty.host));
        due.retain(|duty| reaches(duty) && !self.tried_duties.contains(duty));
        for run in due.iter().map(|duty| &duty.run).collect::<BTreeSet<_>>() {
            let hosts: BTreeSet<String> =
                due.iter().filter(|duty| duty.run == *run).map(|duty| duty.host.clone()).collect();
            let mut args = vec!["duty".to_owned(), self.inventory(), run.clone()];
            args.extend(hosts.iter().cloned());
            let mut ended = self.run(&args, &Work::Duty, Some(run))?;
            if ended.is(Exit::Refused) && self.may_close(run) {
                args.extend(["--close", "--reason=The old servers have taken over."].map(str::to_owned));
                ended = self.run(&args, &Work::Duty, Some(run))?;
            }
            if ended.is(Exit::Ok) {
                self.duties.retain(|duty| duty.run != *run || !hosts.contains(&duty.host));
            }
            self.treated.extend(hosts.iter().map(|host| self.addresses.named(host)));
        }
        self.tried_duties.extend_from_slice(&due);
        Ok(!due.is_empty())
    }

    /// Repairs such faults, and gives the hosts that return time to take writes. Then finishes duties, and
    /// tests the fences. Returns whether anything happened.
    fn repair(&mut self, such: impl Fn(&Hit) -> bool) -> Result<bool, Break> {
        let before = self.stage.record.entries.len();
        let is_repaired = self.stage.repair(such)?;
        if is_repaired {
            self.tried_duties.clear();
            self.stage.look(self.stage.world.settle)?;
        }
        self.finish_duties()?;
        // an unfinished run may have left no duty, so that only a diagnosis leads to the fence
        if self.unfinished.is_some() && self.stage.known.look.apart().is_some() && is_repaired {
            self.follow(Goal::Writes)?;
        }
        self.test_fences()?;
        if self.stage.record.entries.len() == before {
            return Ok(false);
        }
        self.stage.mark(Entry::DutiesTried);
        self.stage.look(self.stage.world.settle)?;
        Ok(true)
    }

    /// Reboots the fenced hosts, and unlocks all that may need a fence. Neither can stop a server that works.
    fn test_fences(&mut self) -> Result<(), Halt> {
        let words = std::mem::take(&mut self.treated);
        let stage = &mut self.stage;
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
        let client = self.stage.client;
        let began = self.stage.client.now();
        if hosts.is_empty() {
            return false;
        }
        let Some(unlock) = self.stage.random.commands.unlock.as_ref() else {
            return false;
        };
        let succeeded = at_once(&hosts, |host| client.ask(host, unlock).is_ok()).contains(&true);
        self.stage.note(began, Entry::Unlocked(hosts));
        succeeded
    }

    /// Puts a healthy cluster on trial, and returns whether it is healthy afterwards.
    fn try_out(&mut self, trial: Trial) -> Result<bool, Break> {
        let world = self.stage.world;
        let client = self.stage.client;
        self.stage.try_out(trial)?;
        let began = client.now();
        let mut is_unlocked = false;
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
        if self.stage.is_whole() && self.stage.all_follow() { Ok(true) } else { self.follow(Goal::FullStrength) }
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

fn param((name, value): (&String, &String)) -> String {
    format!("--param={name}={value}")
}
