//! The lab of an outage: causes and repairs its faults, observes it, and keeps the record.

use std::collections::BTreeSet;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use indexmap::IndexMap;

use super::condition::Condition;
use crate::{Fault, Lab, LabError};
use refloat_base::clock::{Clock as _, SystemClock};

use super::client::{Client, at_once};
use super::effects::{Effects, Groups};
use super::fields::Vital;
use super::file::RandomSettings;
use super::outage::{GeneratedOutage, Hit, InForce, Kind};
use super::program::Halt;
use super::record::{Dump, Entry, Look, OutageRecord, Request, Span, Timed, Trial};
use super::texts::Texts;
use super::world::LabChoice;

/// The time that the service may take to accept writes after a start.
pub(super) const START: Duration = Duration::from_mins(1);

/// Adds an entry to the record, and to the timeline in `folder`.
pub(super) fn note(record: &mut OutageRecord, folder: &Path, span: Span, what: Entry) {
    // the verdict does not depend on this file
    if let Ok(mut timeline) = OpenOptions::new().create(true).append(true).open(folder.join("timeline")) {
        let _ = writeln!(timeline, "{} {span}  {what}", SystemClock::default().now().rfc3339());
    }
    record.entries.push(Timed { span, what });
}

pub(super) struct Stage<'a> {
    pub(super) random: &'a RandomSettings,
    pub(super) world: &'a LabChoice,
    pub(super) lab: &'a Lab,
    pub(super) client: &'a Client<'a>,
    pub(super) texts: &'a Texts<'a>,
    pub(super) folder: &'a Path,
    pub(super) is_cancelled: &'a (dyn Fn() -> bool + Sync),
    /// The hosts of crash loops, for the thread that kills their process.
    pub(super) crashing: &'a Mutex<Vec<String>>,
    pub(super) record: &'a mut OutageRecord,
    pub(super) known: Known,
}

/// The state of a stage.
#[derive(Default)]
pub(super) struct Known {
    pub(super) in_force: InForce,
    /// The last look.
    pub(super) look: Look,
    /// The last host that led alone.
    leader: String,
    /// The hosts on which the service did not start at boot before any fault.
    by_hand: Vec<String>,
    /// The keys on volumes that are not mounted, by host.
    unmounted: IndexMap<String, BTreeSet<u32>>,
}

impl Stage<'_> {
    /// Prepares the hosts, and checks that the judge's commands work.
    pub(super) fn set_up(&mut self) -> Result<(), Halt> {
        let client = self.client;
        let hosts = &self.world.hosts;
        let commands = &self.random.commands;
        if let Some(setup) = &commands.setup {
            let runs: Result<Vec<_>, LabError> =
                hosts.iter().map(|host| Ok(Fault::run(host, &client.script(host, setup)?))).collect();
            self.cause(&vec![runs?])?;
        }
        self.known.leader = hosts.first().cloned().unwrap_or_default();
        let starts = r#"if [ -d /run/systemd/system ]; then systemctl is-enabled -- "$SERVICE"
            else test ! -e "/etc/service/$SERVICE/down"; fi"#;
        self.known.by_hand = self.hosts(|host| client.shell(host, &(self.world.variables() + starts), START).is_err());
        let idle = || hosts.iter().find(|host| client.runs_on(host) != Some(true));
        client.within(START, || idle().is_none().then_some(()));
        if let Some(host) = idle() {
            return Err(Halt::NoProcess(host.clone(), self.world.process.clone()));
        }
        self.look(START)?;
        self.record.is_leaderless = commands.leads.is_none() || (hosts.len() > 1 && self.known.look.leaders == *hosts);
        self.look_until_clear()?;
        if let Some(host) = hosts.iter().find(|host| !self.known.look.accepted.contains_key(*host)) {
            return Err(Halt::NoWrite(host.clone(), client.send(host, Request::Write, START).err()));
        }
        self.check_commands()?;
        self.list()?;
        self.dump(true)?;
        if let Some(backup) = &commands.backup {
            let began = client.now();
            hosts.iter().try_for_each(|host| client.ask(host, backup).map(drop))?;
            self.note(began, Entry::BackedUp);
        }
        Ok(())
    }

    fn check_commands(&self) -> Result<(), Halt> {
        let client = self.client;
        let commands = &self.random.commands;
        let look = &self.known.look;
        let written: BTreeSet<u32> = look.accepted.values().copied().collect();
        let mut stored = BTreeSet::new();
        for host in &self.world.hosts {
            stored.extend(client.disk(host)?.stored);
        }
        // the content of a new key after a request; `None` if it is gone
        let after = |request: fn(u32) -> Request| -> Result<_, LabError> {
            let key = client.send(&self.known.leader, Request::Write, START)?;
            let value = client.send(&self.known.leader, request(key), START)?;
            let read = client.ask(&self.known.leader, &commands.read)?;
            let line = read.lines().find(|line| line.split_whitespace().next() == Some(&key.to_string()));
            Ok(line.map(|line| line.split_whitespace().skip(1).eq([value.to_string()])))
        };
        let checks = [
            (self.record.is_leaderless || look.leaders.len() == 1, "`leads` does not find one leader"),
            (look.is_clear(self.record), "`read` does not print what was written"),
            (stored.is_superset(&written), "`stored` does not print what was written"),
            (
                client.behind(look, self.record.is_leaderless).is_empty(),
                "`follows` fails on a host, or `read` differs there",
            ),
            (client.unserved().is_empty(), "`served` fails on a client"),
            (commands.update.is_none() || after(Request::Update)? == Some(true), "`read` does not show an `update`"),
            (commands.delete.is_none() || after(Request::Delete)?.is_none(), "`read` does not show a `delete`"),
        ];
        checks.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, why)| Err(Halt::Unfit(why)))
    }

    /// Causes the faults before the recovery.
    pub(super) fn break_down(&mut self, outage: &GeneratedOutage) -> Result<(), Halt> {
        self.set_condition(outage.condition.filter(|condition| condition.is_lasting()), true)?;
        if outage.hits().any(|hit| hit.kind == Kind::StaleData) {
            // one by one, since a copy halts the process
            self.cause(&self.world.hosts.iter().map(|host| vec![Fault::KeepData { host: host.clone() }]).collect())?;
            self.look(START)?;
        }
        self.hit_all(&outage.before)
    }

    /// Causes faults one after another, and gives the service time after each.
    pub(super) fn hit_all(&mut self, hits: &[Hit]) -> Result<(), Halt> {
        for hit in hits {
            self.hit(hit, None)?;
            self.look(self.world.settle)?;
            // these commands may write other state
            if matches!(hit.kind, Kind::Load | Kind::OnlineChange) {
                self.dump(true)?;
            }
        }
        self.list()
    }

    /// Causes a fault on those of its hosts that have power. One that finds no process to hit is not recorded.
    pub(super) fn hit(&mut self, hit: &Hit, after: Option<String>) -> Result<(), Halt> {
        let began = self.client.now();
        let mut hit = hit.cast(&self.world.hosts, &self.known.leader);
        let needs_process = matches!(hit.kind, Kind::Pause | Kind::HangDisk | Kind::CrashLoop);
        hit.hosts.retain(|host| hit.kind.has_sides() || !self.known.in_force.is_off(host));
        let running: Vec<&String> = hit.hosts.iter().filter(|host| self.client.runs_on(host) == Some(true)).collect();
        let is_idle = running.is_empty() && (needs_process || hit.kind == Kind::Kill);
        if hit.hosts.is_empty() || is_idle || (hit.kind.has_sides() && hit.hosts == self.world.hosts) {
            return Ok(());
        }
        if hit.kind == Kind::Unmount {
            for host in &hit.hosts {
                let stored = self.client.disk(host)?.stored;
                self.known.unmounted.entry(host.clone()).or_insert(stored);
            }
        }
        let faults = self.effects(|effects| effects.of(&hit))?;
        if after.is_some() {
            self.enable_started(&faults)?;
        }
        self.cause(&faults)?;
        self.known.in_force.add(&hit);
        self.keep_crashing();
        self.note(began, Entry::Hit { hit, after });
        Ok(())
    }

    /// Records that the outage is over, before a chore or another one.
    pub(super) fn heal(&mut self) {
        self.known.in_force.heal();
        self.mark(Entry::Healed);
    }

    /// Lets the clients write while nobody acts, and then looks at the service and the disks.
    pub(super) fn let_time_pass(&mut self) -> Result<(), Halt> {
        std::thread::sleep(self.world.settle);
        self.look(self.world.settle)?;
        self.list()
    }

    /// Begins or ends a condition on the hosts that have power.
    pub(super) fn set_condition(&self, condition: Option<Condition>, holds: bool) -> Result<(), LabError> {
        let Some(condition) = condition else { return Ok(()) };
        let set = |host: &String| {
            // not `cause`, whose sync would hide what a run has left unsynced
            self.lab.fault(&if holds { condition.begin(self.world, host.clone()) } else { Condition::end(host) })
        };
        at_once(&self.hosts(|host| !self.known.in_force.is_off(host)), set).into_iter().collect()
    }

    fn keep_crashing(&self) {
        *self.crashing.lock().unwrap_or_else(PoisonError::into_inner) = self.known.in_force.crashing();
    }

    /// Enables the service where these faults start it. That breaks a fence whole, as an old image of the host would.
    fn enable_started(&self, faults: &Groups) -> Result<(), LabError> {
        let enable = r#"if [ -d /run/systemd/system ]; then systemctl enable -- "$SERVICE"
            else rm -f "/etc/service/$SERVICE/down"; fi"#;
        let runs = faults.iter().flatten().filter_map(|fault| match fault {
            Fault::Start { host, .. } | Fault::Restart { host, .. } if !self.known.by_hand.contains(host) => {
                Some(Fault::run(host, &(self.world.variables() + enable)))
            }
            _ => None,
        });
        let runs: Vec<_> = runs.collect();
        if runs.is_empty() { Ok(()) } else { self.cause(&vec![runs]) }
    }

    /// Repairs such faults, and returns whether there were any. All partitions end together.
    pub(super) fn repair(&mut self, such: impl Fn(&Hit) -> bool) -> Result<bool, Halt> {
        let mut is_repaired = false;
        let network = self.known.in_force.by_name().any(|hit| hit.kind.has_sides() && such(&hit));
        let is_due = |hit: &Hit| if hit.kind.has_sides() { network } else { such(hit) };
        loop {
            let Some(hit) = self.known.in_force.by_name().find(is_due) else { return Ok(is_repaired) };
            let began = self.client.now();
            self.cause(&self.effects(|effects| effects.repair(&hit))?)?;
            if matches!(hit.kind, Kind::Unmount | Kind::Destroy) {
                self.known.unmounted.retain(|host, _| !hit.hosts.contains(host));
            }
            self.known.in_force.repair(&hit);
            self.keep_crashing();
            self.note(began, Entry::Repaired(hit));
            is_repaired = true;
        }
    }

    /// Reboots all hosts, or kills the leader and starts it again once another host has had time to take over.
    pub(super) fn try_out(&mut self, trial: Trial) -> Result<(), Halt> {
        let began = self.client.now();
        let LabChoice { hosts, service, process, .. } = self.world;
        let start = |host: &String| Fault::Start { host: host.clone(), service: service.clone() };
        self.note(began, Entry::Tried(trial));
        if trial == Trial::KillLeader {
            let leader = self.known.leader.clone();
            self.cause(&vec![vec![Fault::Kill { host: leader.clone(), process: process.clone(), keep_down: true }]])?;
            self.look(self.world.settle)?;
            if self.random.vital == Vital::Majority && hosts.len() > 2 {
                while !self.works() && self.client.now() < began + START + self.world.settle {
                    self.look(self.world.settle)?;
                }
                self.mark(Entry::Away(leader.clone()));
            }
            return Ok(self.cause(&vec![vec![start(&leader)]])?);
        }
        // a cluster without a leader often needs a person after all its hosts were down
        for some in hosts.chunks(if self.record.is_leaderless { 1 } else { hosts.len().max(1) }) {
            let reboots = some.iter().cloned().map(|host| Fault::Reboot { host }).collect();
            let starts = some.iter().filter(|host| self.known.by_hand.contains(host)).map(start).collect();
            self.cause(&vec![reboots, starts])?;
            if some.len() < hosts.len() {
                self.client.within(START, || self.client.send(&some[0], Request::Write, START).ok());
            }
        }
        Ok(())
    }

    fn effects<T>(&self, work: impl FnOnce(&Effects<'_>) -> T) -> T {
        work(&Effects {
            random: self.random,
            world: self.world,
            script: &|host, script| self.client.script(host, script),
        })
    }

    /// Causes groups of faults. An earlier fault may have taken the process or the file that they are after.
    pub(super) fn cause(&self, groups: &Groups) -> Result<(), LabError> {
        let lab = self.lab;
        for faults in groups {
            at_once(faults, |fault| lab.fault(fault)).into_iter().try_for_each(|caused| match caused {
                Err(LabError::NotRunning { .. } | LabError::NoFile { .. }) | Ok(()) => Ok(()),
                Err(error) => Err(self.texts.masked_error("a host", error)),
            })?;
        }
        if groups.iter().flatten().any(|fault| matches!(fault, Fault::Run { .. })) { lab.sync() } else { Ok(()) }
    }

    pub(super) fn list(&mut self) -> Result<(), Halt> {
        let began = self.client.now();
        let client = self.client;
        let hosts = &self.world.hosts;
        let mut disks = IndexMap::new();
        for (host, disk) in hosts.iter().zip(at_once(hosts, |host| client.disk(host))) {
            let mut disk = disk?;
            disk.kept.extend(self.known.unmounted.get(host).into_iter().flatten());
            disks.insert(host.clone(), disk);
        }
        self.note(began, Entry::Listed(disks));
        Ok(())
    }

    /// Records the other state of the service, if the last look found one side. `is_owed` is false for the dump at the end.
    pub(super) fn dump(&mut self, is_owed: bool) -> Result<(), Halt> {
        let began = self.client.now();
        let client = self.client;
        let look = &self.known.look;
        let host = if look.is_clear(self.record) { look.accepted.keys().next() } else { None };
        let Some((command, host)) = self.random.commands.state.as_ref().zip(host) else { return Ok(()) };
        // an election may come between
        let printed = client.within(START, || client.ask(host, command).ok());
        let lines = client.lines(&printed.map_or_else(|| client.ask(host, command), Ok)?);
        let witness = is_owed.then(|| client.within(START, || client.send(host, Request::Write, START).ok())).flatten();
        if is_owed == witness.is_some() {
            self.note(began, Entry::Dumped(Dump { lines, witness }));
        }
        Ok(())
    }

    pub(super) fn look(&mut self, patience: Duration) -> Result<(), Halt> {
        let began = self.client.now();
        self.known.look = self.client.look(patience);
        // Ctrl-C also ends the commands of a look
        if (self.is_cancelled)() {
            return Err(Halt::Cancelled);
        }
        if let [leader] = &self.known.look.leaders[..] {
            self.known.leader.clone_from(leader);
        }
        self.note(began, Entry::Looked(self.known.look.clone()));
        Ok(())
    }

    /// Looks again if an election came between the writes of a look and its other questions.
    pub(super) fn look_until_clear(&mut self) -> Result<(), Halt> {
        for _ in 0..2 {
            if self.works() && !self.known.look.is_clear(self.record) {
                self.look(self.world.settle)?;
            }
        }
        Ok(())
    }

    /// Records the hosts that do not follow the last look, or else the clients that are not served. Returns whether
    /// there are none.
    pub(super) fn all_follow(&mut self) -> bool {
        let began = self.client.now();
        let behind = self.client.behind(&self.known.look, self.record.is_leaderless);
        if !behind.is_empty() {
            self.note(began, Entry::Behind(behind));
            return false;
        }
        let unserved = self.client.unserved();
        let all = unserved.is_empty();
        if !all {
            self.note(began, Entry::Unserved(unserved));
        }
        all
    }

    pub(super) fn works(&self) -> bool {
        self.known.look.works(&self.known.in_force)
    }

    pub(super) fn is_whole(&self) -> bool {
        self.known.look.is_whole(self.record)
    }

    /// Keeps the requests of the clients, and the logs that can be read.
    pub(super) fn keep_logs(&mut self) {
        self.record.attempts.clone_from(&self.client.attempts());
        let lines: Vec<String> = self.record.attempts.iter().map(ToString::to_string).collect();
        let _ = fs::write(self.folder.join("requests"), lines.join("\n") + "\n");
        let Some(command) = &self.random.commands.log else { return };
        for host in self.hosts(|host| !self.known.in_force.is_off(host)) {
            if let Ok(log) = self.client.ask(&host, command) {
                let _ = fs::write(self.folder.join(format!("host-{host}.log")), self.texts.masked(&log));
            }
        }
    }

    pub(super) fn hosts(&self, such: impl Fn(&String) -> bool) -> Vec<String> {
        self.world.hosts.iter().filter(|host| such(host)).cloned().collect()
    }

    /// Records what has happened since `began`.
    pub(super) fn note(&mut self, began: Duration, entry: Entry) {
        note(self.record, self.folder, Span { began, ended: self.client.now() }, entry);
    }

    /// Records what holds now.
    pub(super) fn mark(&mut self, entry: Entry) {
        self.note(self.client.now(), entry);
    }
}
