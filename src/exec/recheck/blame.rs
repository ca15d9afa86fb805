//! Tells whether the run's own changes explain why a ground no longer holds.

use std::path::Path;
use std::sync::OnceLock;

use indexmap::{IndexMap, IndexSet};

use crate::position::WalkPosition;
use refloat_action::PreparedAction;
use refloat_action::check::{EffectReach, HostEffects};
use refloat_action::fleet::Placement;
use refloat_action::probe::{Probe, ProbeKind};
use refloat_event::{Outcome, RunState, StepOutcome, UnitPhase, UnitState};
use refloat_plan::HostValues;
use refloat_runbook::{Gate, GateInput, Step, StepBody};
use refloat_template::{Plain, Text};

use super::Recheck;
use super::grounds::Ground;

/// The author of a difference between two readings. The later variants outweigh the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Blame {
    /// The run has changed that very thing.
    Own,
    /// A change of the run may have caused it.
    Unclear,
    /// No change of the run can have caused it.
    Others,
}

/// A change of the run that stands, or may stand.
pub(super) struct Change<'a> {
    pub(super) step: &'a Step,
    pub(super) item: Option<u32>,
    /// `None` for work by hand.
    placement: Option<Placement>,
    makes: OnceLock<HostEffects>,
}

impl<'a> Change<'a> {
    fn new(step: &'a Step, item: Option<u32>, placement: Option<Placement>) -> Self {
        Self { step, item, placement, makes: OnceLock::new() }
    }

    pub(super) fn is_on(&self, host: &str) -> bool {
        self.placement.as_ref().is_none_or(|placement| placement.subject == host || placement.executor == host)
    }
}

/// The thing that a probe reads.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Subject {
    Path(String),
    /// Files in a folder that only their program writes, such as a Raft log.
    Store(String),
    Service(String),
    /// A port or a process.
    Running,
    Anything,
}

impl Subject {
    fn of(probe: &Probe, view: &HostValues<'_>) -> Self {
        let named =
            |text: &Text<Plain>| text.render(view).ok().map(|rendered| rendered.text.trim_end_matches('/').to_owned());
        let subject = match &probe.kind {
            ProbeKind::Path(path) | ProbeKind::Read(path) => named(path).map(Self::Path),
            ProbeKind::Service(name) => named(name).map(Self::Service),
            ProbeKind::Port(_) | ProbeKind::Process(_) => Some(Self::Running),
            ProbeKind::Fact(log) if ["raft_log", "etcd_log"].contains(&log.key()) => {
                log.subject().and_then(named).map(Self::Store)
            }
            ProbeKind::Command(_) | ProbeKind::Http(_) | ProbeKind::Disk(_) | ProbeKind::Fact(_) => None,
        };
        subject.unwrap_or(Self::Anything)
    }

    /// Whether a change explains a new answer. `here`: it was made on the host that answers.
    fn blame(&self, makes: &HostEffects, here: bool) -> Blame {
        let is_below = |path: &str, folder: &str| path.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/'));
        let overlap = |one: &str, other: &str| one == other || is_below(one, other) || is_below(other, one);
        match (self, &makes.reach) {
            (Self::Service(name), _) if here && makes.service_name() == Some(name) => Blame::Own,
            (Self::Path(path) | Self::Store(path), _) if here && makes.takes_away(path) => Blame::Own,
            (Self::Path(path), EffectReach::Paths(own)) if here && own.contains(path) => Blame::Own,
            (Self::Path(path), EffectReach::Paths(own)) if !own.iter().any(|own| overlap(own, path)) => Blame::Others,
            (Self::Store(_), EffectReach::Paths(_)) if makes.removes.is_none() => Blame::Others,
            (Self::Service(_) | Self::Running, EffectReach::Paths(_) | EffectReach::AnyPath) => Blame::Others,
            _ => Blame::Unclear,
        }
    }
}

/// The words of a command that may be paths.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_alphanumeric() && !"/._-+@".contains(c));
    words.map(|word| word.trim_end_matches('/')).filter(|word| !word.is_empty())
}

/// Whether a command has one of these paths, a folder above it, something in it, or its last name.
fn names_one_of(command: &str, paths: &[&str]) -> bool {
    let names = |word: &str, path: &str| {
        Path::new(path).starts_with(word) || Path::new(word).starts_with(path) || Path::new(path).ends_with(word)
    };
    words(command).any(|word| paths.iter().any(|path| names(word, path)))
}

/// The units of a step in a pass that have changed a host, or may have, and were not undone.
fn standing<'s>(state: &'s RunState, step: &Step, pass: &[u32]) -> impl Iterator<Item = &'s UnitState> {
    let openings = state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings);
    let here = openings.filter(move |opening| opening.pass.starts_with(pass) || pass.starts_with(&opening.pass));
    let units = here.flat_map(|opening| &opening.units).filter_map(|key| state.unit(key));
    units.filter(|unit| unit.is_change() && !state.is_undone(&unit.start.unit))
}

/// The hosts on which a step, or a step inside it, has made its change on the way to this place.
pub(super) fn hosts_done(state: &RunState, at: &WalkPosition, step: &Step) -> Vec<String> {
    let changing = step.and_inside().into_iter().filter(|step| step.changes_hosts());
    let units = changing.flat_map(|step| standing(state, step, &at.pass));
    let done = units.filter(|unit| unit.end.as_ref().is_some_and(|end| end.outcome == Outcome::Changed));
    done.map(|unit| unit.start.unit.host().to_owned()).collect::<IndexSet<_>>().into_iter().collect()
}

/// Names changes for a person: "Stop web on a, b; Write the file on a".
pub(super) fn describe(changes: &[Change<'_>]) -> String {
    let mut by_step: IndexMap<&str, IndexSet<&str>> = IndexMap::new();
    for change in changes {
        by_step
            .entry(change.step.heading())
            .or_default()
            .extend(change.placement.iter().map(|placement| placement.subject.as_str()));
    }
    let one = |(step, hosts): (&str, IndexSet<&str>)| match hosts.len() {
        0 => format!("\"{step}\""),
        1..=5 => format!("\"{step}\" on {}", Vec::from_iter(hosts).join(", ")),
        many => format!("\"{step}\" on {many} hosts"),
    };
    by_step.into_iter().map(one).collect::<Vec<_>>().join("; ")
}

impl<'a> Recheck<'a> {
    /// The changes by the steps from a position on, within a pass. A backup only adds its copy, so it is none.
    pub(super) fn changes(&self, from: usize, pass: &[u32]) -> Vec<Change<'a>> {
        let book = &self.run.plan.runbook;
        let mut found = Vec::new();
        self.run.log.with_state(|state| {
            for &step in self.all[from..].iter().filter(|step| !book.is_backup(step)) {
                if let StepBody::Gate(Gate { wants: GateInput::Deed, .. }) = step.body {
                    let opening = super::grounds::opening(state, self.at, step);
                    let is_done = opening.is_some_and(|opening| opening.outcome == Some(StepOutcome::Ok));
                    found.extend(is_done.then_some(Change::new(step, None, None)));
                }
                let units = step.changes_hosts().then(|| standing(state, step, pass)).into_iter().flatten();
                found.extend(units.filter(|unit| !self.unstarted.contains(&unit.start.key)).map(|unit| {
                    let of = &unit.start.unit;
                    let executor = of.on.as_deref().unwrap_or(of.host()).to_owned();
                    Change::new(step, of.item, Some(Placement { subject: of.host().to_owned(), executor }))
                }));
            }
        });
        found
    }

    /// The changes since the oldest reading of a ground that was repeated.
    pub(super) fn changes_since_read(&self, ground: &Ground<'_>) -> Vec<Change<'a>> {
        self.changes(self.position(&ground.aged.first().unwrap_or(&ground.step).path), &ground.pass)
    }

    fn makes<'c>(&self, change: &'c Change<'_>) -> &'c HostEffects {
        change.makes.get_or_init(|| self.render(change).map(|ready| ready.makes()).unwrap_or_default())
    }

    fn render(&self, change: &Change<'_>) -> Option<Box<dyn PreparedAction>> {
        let (StepBody::Action(action), Some(placement)) = (&change.step.body, &change.placement) else { return None };
        let at = self.run.progress.loops.place_of(self.at, change.step, change.item);
        at.prepare(&**action, change.step, [placement]).ok()?.pop()
    }

    /// Whether a change does more than write files: it may stop a server, or take its data away.
    pub(super) fn disturbs(&self, change: &Change<'_>) -> bool {
        let makes = self.makes(change);
        makes.reach == EffectReach::Anything || makes.removes.is_some()
    }

    /// Whether the run has begun the way on which a ground has advice.
    pub(super) fn has_outrun_advice(&self, ground: &Ground<'_>, changes: &[Change<'_>]) -> bool {
        ground.reads_advice() && changes.iter().any(|change| self.disturbs(change))
    }

    /// Blames the new answer of a probe on a host.
    pub(super) fn blame_probe(
        &self,
        at: &WalkPosition,
        probe: &Probe,
        host: Option<&str>,
        changes: &[Change<'_>],
    ) -> Blame {
        let subject = Subject::of(probe, &HostValues::new(&at.scope, host, None));
        let blame = |change: &Change<'_>| match subject
            .blame(self.makes(change), host.is_some_and(|name| change.is_on(name)))
        {
            // work on a host ends the stage that was read there, as far as nothing can be lost by that
            Blame::Unclear if !self.is_strict() && host.is_none_or(|name| change.is_on(name)) => Blame::Own,
            blame => blame,
        };
        changes.iter().map(blame).min().unwrap_or(Blame::Others)
    }

    /// Whether the run's own changes explain the new value of a reading that a coming step uses. A wrong guess would let that step
    /// act on the old value, so a reading of files is explained only by a change that names one of them.
    pub(super) fn explains_reading(
        &self,
        at: &WalkPosition,
        probe: &Probe,
        host: &str,
        changes: &[Change<'_>],
    ) -> bool {
        let view = HostValues::new(&at.scope, Some(host), None);
        let subject = Subject::of(probe, &view);
        let is_command = matches!(probe.kind, ProbeKind::Command(_));
        let request = if is_command { probe.request(&view).unwrap_or_default() } else { String::new() };
        let paths: Vec<&str> = match &subject {
            Subject::Path(path) => vec![path],
            _ => words(&request).filter(|word| word.starts_with('/') && !word.starts_with("/dev/")).collect(),
        };
        if paths.is_empty() {
            return self.blame_probe(at, probe, Some(host), changes) == Blame::Own;
        }
        // before a loss a person decides, unless no gap has passed and the run is undisturbed
        let may_guess = !self.is_strict() || self.run.progress.gaps.count() == 0;
        let is_named = |change| self.render(change).is_none_or(|ready| names_one_of(&ready.body(), &paths));
        changes.iter().filter(|change| change.is_on(host)).any(|change| match subject.blame(self.makes(change), true) {
            Blame::Own => true,
            Blame::Unclear => may_guess && is_named(change),
            Blame::Others => false,
        })
    }

    /// Blames a port that answers on a host which had to be down. Only a command there can have opened it.
    pub(super) fn blame_open_port(&self, host: Option<&str>, changes: &[Change<'_>]) -> Blame {
        let may_open =
            |change: &Change<'_>| host.is_none_or(|host| change.is_on(host)) && self.makes(change).may_start_services();
        if changes.iter().any(may_open) { Blame::Unclear } else { Blame::Others }
    }

    /// Blames the new values that a ground has from its readings, about one host or all.
    pub(super) fn blame_readings(&self, ground: &Ground<'_>, host: Option<&str>, changes: &[Change<'_>]) -> Blame {
        if changes.is_empty() {
            return Blame::Others;
        }
        if self.has_outrun_advice(ground, changes) {
            let is_ours = host.is_none_or(|host| changes.iter().any(|change| change.is_on(host)));
            return if is_ours && !self.has_host_returned() { Blame::Own } else { Blame::Unclear };
        }
        let mut blames = Vec::new();
        for reading in &ground.aged {
            let StepBody::Gather(probes) = &reading.body else { return Blame::Unclear };
            blames.extend(probes.values().map(|probe| self.blame_probe(&ground.at, probe, host, changes)));
        }
        blames
            .into_iter()
            .reduce(|one, other| if one == other { one } else { Blame::Unclear })
            .unwrap_or(Blame::Unclear)
    }

    /// Whether a host can be reached that an earlier process could not.
    fn has_host_returned(&self) -> bool {
        self.run.log.with_state(|state| state.ever_unreachable().any(|host| self.run.hosts.link(host).is_some()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_names_a_path_by_whole_words() {
        let named =
            ["ln -sfn r2 /srv/app/current", "cd /srv/app/ && git pull", "rm '/srv/app/current/pid'", "mv new current"];
        let others = ["sleep 1", "touch /srv/app/marker", "echo concurrent", "ls /", "cat /srv/app/current.old"];
        assert_eq!(named.map(|command| names_one_of(command, &["/srv/app/current"])), [true; 4]);
        assert_eq!(others.map(|command| names_one_of(command, &["/srv/app/current"])), [false; 5]);
    }

    #[test]
    fn blame_needs_the_same_thing_or_none() {
        let path = |path: &str| Subject::Path(path.to_owned());
        let write = HostEffects::paths("/srv/raft/peers", ["/srv/raft/peers"]);
        let command = HostEffects::default();
        let moved = HostEffects::paths("/srv/raft", ["/srv/raft", "/srv/old"]).removing("/srv/raft");
        let stop = HostEffects::service("web", false);
        let web = Subject::Service("web".to_owned());
        let log = Subject::Store("/srv/raft".to_owned());
        let rows = [
            (path("/srv/raft/peers"), &write, true, Blame::Own),
            (path("/srv/raft/peers"), &write, false, Blame::Unclear),
            (path("/srv/raft/peers2"), &write, true, Blame::Others),
            (path("/srv/raft"), &write, true, Blame::Unclear),
            (path("/srv/raft/log"), &moved, true, Blame::Own),
            (path("/srv/flag"), &command, false, Blame::Unclear),
            (log.clone(), &write, true, Blame::Others),
            (log, &moved, true, Blame::Own),
            (web.clone(), &stop, true, Blame::Own),
            (web.clone(), &stop, false, Blame::Unclear),
            (web, &write, true, Blame::Others),
            (Subject::Running, &stop, true, Blame::Unclear),
            (Subject::Anything, &write, true, Blame::Unclear),
        ];
        for (subject, makes, here, expected) in rows {
            assert_eq!(subject.blame(makes, here), expected, "{subject:?} after {makes:?}, here: {here}");
        }
    }
}
