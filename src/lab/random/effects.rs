//! The effects of an outage's faults in a lab, and their repairs.

use std::time::Duration;

use crate::{Fault, Isolation, LabError, MissingPrerequisite, PathFault, ProcessFault};
use refloat_text::Sp;

use super::file::{RandomSettings, Rule};
use super::outage::{Hit, Kind};
use super::world::LabChoice;

/// The time between two kills of a crash loop.
pub(super) const CRASHES: Duration = Duration::from_secs(10);
/// The start of a command that may fail: the service may be down already.
const TRY: &str = "trap 'exit 0' EXIT\n";

/// Groups of faults, in order. Those of a group happen at once.
pub(super) type Groups = Vec<Vec<Fault>>;

type Script<'a> = dyn Fn(&str, &Sp<String>) -> Result<String, LabError> + 'a;

pub(super) struct Effects<'a> {
    pub(super) random: &'a RandomSettings,
    pub(super) world: &'a LabChoice,
    /// Renders a command of the drill for a host.
    pub(super) script: &'a Script<'a>,
}

impl RandomSettings {
    /// Drops the faults that this machine cannot cause, and returns their names and what it lacks.
    pub fn keep_possible_faults(&mut self, mode: Isolation) -> Vec<(String, Vec<MissingPrerequisite>)> {
        let Some(world) = self.labs.values().next() else { return Vec::new() };
        let effects = Effects { random: self, world, script: &|_, _| Ok(String::new()) };
        let lacks = |(name, rule): (&String, &Rule)| {
            let hit = Hit { kind: rule.kind, name: name.clone(), hosts: world.hosts.clone() };
            let faults = effects.of(&hit).unwrap_or_default();
            let missing = faults.iter().flatten().map(|fault| fault.needs(mode)).find(|missing| !missing.is_empty());
            missing.map(|missing| (hit.name, missing))
        };
        let impossible: Vec<_> = self.faults.iter().filter_map(lacks).collect();
        self.faults.retain(|name, _| !impossible.iter().any(|(other, _)| other == name));
        impossible
    }
}

fn each(hit: &Hit, make: impl Fn(String) -> Fault) -> Vec<Fault> {
    hit.hosts.iter().cloned().map(make).collect()
}

impl Effects<'_> {
    /// The faults that cause a hit.
    pub(super) fn of(&self, hit: &Hit) -> Result<Groups, LabError> {
        let service = || self.world.service.clone();
        let path = || self.path(&hit.name);
        let start = each(hit, |host| Fault::Start { host, service: service() });
        let restart = each(hit, |host| Fault::Restart { host, service: service() });
        let power_off = each(hit, |host| Fault::PowerOff { host });
        let while_down = |faults| vec![self.kill(hit), faults, start.clone()];
        let tried = || self.run(hit, |rule| &rule.command, TRY);
        let these = hit.hosts.clone();
        let others: Vec<String> = self.world.hosts.iter().filter(|host| !these.contains(host)).cloned().collect();
        let port = self.random.rule(hit).and_then(|rule| rule.port).map(|port| self.world.port.unwrap_or(port));
        let inwards = Fault::Drop { from: others.clone(), to: these.clone(), port };
        let both_ways = vec![Fault::Drop { from: these.clone(), to: others.clone(), port }, inwards.clone()];
        Ok(match hit.kind {
            Kind::Kill => vec![self.kill(hit)],
            Kind::Stop => vec![each(hit, |host| Fault::Stop { host, service: service() })],
            Kind::Restart => vec![restart],
            Kind::PowerOff | Kind::Destroy => vec![power_off],
            Kind::Reboot => vec![each(hit, |host| Fault::Reboot { host })],
            Kind::NewAddress => {
                // one by one, so that each takes another free address
                let moves =
                    each(hit, |host| Fault::NewAddress { host, address: None }).into_iter().map(|fault| vec![fault]);
                [power_off].into_iter().chain(moves).chain([each(hit, |host| Fault::PowerOn { host })]).collect()
            }
            Kind::WipeData => while_down(each(hit, |host| Fault::WipeData { host, path: path() })),
            Kind::StaleData => while_down(each(hit, |host| Fault::StaleData { host })),
            Kind::DamageData => while_down(each(hit, |host| Fault::DamageData { host, path: path() })),
            Kind::DamageLog => {
                [vec![tried()?], while_down(each(hit, |host| Fault::DamageData { host, path: path() }))].concat()
            }
            Kind::OfflineChange => while_down(tried()?),
            Kind::OnlineChange | Kind::Load => vec![tried()?],
            Kind::TearData => while_down(self.mishap(hit, PathFault::Tear)),
            Kind::FlipData => while_down(self.mishap(hit, PathFault::Flip)),
            Kind::Unmount => while_down(self.mishap(hit, PathFault::Unmount)),
            Kind::ReadOnly => while_down(self.mishap(hit, PathFault::ReadOnly)),
            Kind::ChangeOwner => while_down(self.mishap(hit, PathFault::ChangeOwner)),
            Kind::FillDisk => vec![each(hit, |host| Fault::FillDisk { host, path: path() })],
            Kind::BadSetting | Kind::WrongSetting => vec![self.run(hit, |rule| &rule.command, "")?, restart],
            Kind::CrashLoop => {
                let crash = self.world.crash(&hit.hosts);
                let wait = vec![Fault::Wait { time: CRASHES }];
                vec![crash.clone(), wait.clone(), crash.clone(), wait, crash]
            }
            Kind::Pause => vec![self.stall(hit, ProcessFault::Pause)],
            Kind::HangDisk => vec![self.stall(hit, ProcessFault::HangDisk)],
            Kind::Partition => vec![vec![Fault::Partition { a: these, b: others }]],
            Kind::Drop | Kind::BlockPort => vec![both_ways],
            Kind::OneWay => vec![vec![inwards]],
            Kind::Isolate => vec![both_ways, each(hit, |host| Fault::Hide { host })],
        })
    }

    /// The faults that repair a hit. They start no service: that is the task of refloat.
    pub(super) fn repair(&self, hit: &Hit) -> Result<Groups, LabError> {
        let power_on = each(hit, |host| Fault::PowerOn { host });
        Ok(match hit.kind {
            Kind::PowerOff => vec![power_on],
            Kind::Destroy => {
                vec![each(hit, |host| Fault::WipeData { host, path: self.path(Kind::WipeData.name()) }), power_on]
            }
            Kind::FillDisk => vec![each(hit, |host| Fault::FreeDisk { host, path: self.path(&hit.name) })],
            Kind::Unmount => vec![self.kill(hit), self.mishap(hit, PathFault::Mount)],
            Kind::ReadOnly => vec![self.mishap(hit, PathFault::Writable)],
            Kind::ChangeOwner => vec![self.mishap(hit, PathFault::RestoreOwner)],
            Kind::BadSetting => vec![self.run(hit, |rule| &rule.repair, "")?],
            Kind::WrongSetting => vec![self.run(hit, |rule| &rule.repair, "")?, self.world.crash(&hit.hosts)],
            Kind::Pause | Kind::HangDisk => vec![self.stall(hit, ProcessFault::Resume)],
            kind if kind.has_sides() => vec![vec![Fault::Heal]],
            _ => Vec::new(),
        })
    }

    fn path(&self, fault: &str) -> String {
        match self.random.faults.get(fault).and_then(|rule| rule.path.as_deref()) {
            Some(path) if path.starts_with('/') => path.to_owned(),
            Some(path) => format!("{}/{path}", self.world.data),
            None => self.world.data.clone(),
        }
    }

    fn kill(&self, hit: &Hit) -> Vec<Fault> {
        each(hit, |host| Fault::Kill { host, process: self.world.process.clone(), keep_down: true })
    }

    fn stall(&self, hit: &Hit, how: ProcessFault) -> Vec<Fault> {
        each(hit, |host| Fault::Stall { how, host, process: self.world.process.clone() })
    }

    fn mishap(&self, hit: &Hit, how: PathFault) -> Vec<Fault> {
        each(hit, |host| Fault::Mishap { how, host, path: self.path(&hit.name) })
    }

    fn run(&self, hit: &Hit, which: fn(&Rule) -> &Option<Sp<String>>, first: &str) -> Result<Vec<Fault>, LabError> {
        let Some(command) = self.random.rule(hit).and_then(|rule| which(rule).as_ref()) else { return Ok(Vec::new()) };
        hit.hosts
            .iter()
            .map(|host| Ok(Fault::run(host, &format!("{first}{}", (self.script)(host, command)?))))
            .collect()
    }
}
