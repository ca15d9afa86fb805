//! Makes a story from a seed.
//!
//! Each story leaves out a random part of the language and of the accidents, so that the rest meets more often. That is *swarm
//! testing* (Groce et al., 2012). No weight is tuned to a known fault.

use fastrand::Rng;

use super::book::{
    Argument, Body, Book, Change, Check, Condition, Ending, Group, Host, Id, Keys, Loop, OnFailure, Reading, Rerun,
    Selector, Step,
};
use super::{Accident, Blow, Failure, Story, Trigger, WorldChange, WorldChangeKind};

const MOST_STEPS: u8 = 14;
const MOST_DEPTH: u8 = 3;

#[derive(Clone, Copy)]
enum Feature {
    Rolling,
    Tolerate,
    ForEach,
    Repeat,
    Parallel,
    Use,
    RunOn,
    Always,
    OnFailure,
    DoneWhen,
    Verify,
    Still,
    When,
    Pick,
    Gate,
    End,
    Backup,
    Secret,
    Restart,
    Retry,
    Guard,
    Gather,
    OwnHosts,
    Failure,
    Interruption,
    HostTrouble,
    WorldMoves,
    Colleague,
}

pub fn generate(seed: u64) -> Story {
    let mut rng = Rng::with_seed(seed);
    let features = rng.u32(..) | rng.u32(..) & rng.u32(..);
    let mut generator =
        Generator { webs: rng.u8(2..=Story::MOST_WEBS), is_destructive: rng.bool(), last_id: 0, features, rng };
    generator.story()
}

struct Generator {
    rng: Rng,
    /// A bit for each [`Feature`] that this story may have.
    features: u32,
    webs: u8,
    is_destructive: bool,
    last_id: u8,
}

/// What a step may be and read, where it stands.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a limit of the language")]
struct Scope {
    depth: u8,
    hosts: Option<Selector>,
    in_loop: bool,
    in_branch: bool,
    in_always: bool,
    in_use: bool,
    /// The earlier steps that it may refer to.
    earlier: Vec<Earlier>,
}

#[derive(Clone)]
struct Earlier {
    step: Step,
    readers: Readers,
}

/// The steps for which an output has one plain meaning.
#[derive(Clone, Copy, PartialEq)]
enum Readers {
    /// It comes from one host, or from none.
    All,
    /// Each web host has its own.
    OnWeb,
    /// Each host of the group has its own.
    OnSameHosts,
}

impl Scope {
    fn find(&self, wanted: impl Fn(&Step, Readers) -> bool) -> Vec<Id> {
        self.earlier.iter().filter(|it| wanted(&it.step, it.readers)).map(|it| it.step.id).collect()
    }

    fn on(&self, hosts: Option<Selector>) -> Self {
        let Some(hosts) = hosts else { return self.clone() };
        let mut earlier = self.earlier.clone();
        earlier.retain(|it| match it.readers {
            Readers::All => true,
            Readers::OnWeb => hosts != Selector::One(Host::LB),
            Readers::OnSameHosts => false,
        });
        Self { hosts: Some(hosts), earlier, ..self.clone() }
    }

    fn add(&mut self, step: &Step) {
        let readers = match (self.hosts, step.keys.hosts) {
            _ if step.keys.each.is_some() => return,
            (None, None | Some(Selector::One(_))) | (_, Some(Selector::One(Host::LB))) => Readers::All,
            (None, Some(Selector::Web)) => Readers::OnWeb,
            (Some(_), None) => Readers::OnSameHosts,
            _ => return,
        };
        self.earlier.push(Earlier { step: step.clone(), readers });
    }

    /// The `gather` steps whose value a step here can read.
    fn readings(&self, wanted: impl Fn(Reading, Readers) -> bool) -> Vec<Id> {
        self.find(|step, readers| {
            let is_known = self.hosts.is_some() || readers == Readers::All;
            is_known && matches!(step.body, Body::Gather(reading) if wanted(reading, readers))
        })
    }

    fn shared_lists(&self) -> Vec<Id> {
        self.readings(|reading, readers| reading.is_list && readers == Readers::All)
    }
}

impl Generator {
    fn one_in(&mut self, count: u8) -> bool {
        self.rng.u8(..count) == 0
    }

    fn has(&self, feature: Feature) -> bool {
        self.features >> feature as u32 & 1 == 1
    }

    fn wants(&mut self, feature: Feature, one_in: u8) -> bool {
        self.has(feature) && self.one_in(one_in)
    }

    fn choose<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        self.rng.choice(all).copied()
    }

    fn any_host(&mut self) -> Host {
        Host(self.rng.u8(..=self.webs))
    }

    fn story(&mut self) -> Story {
        let mut scope = Scope::default();
        let mut steps = Vec::new();
        // most runbooks look first
        while steps.len() < 3 && self.has(Feature::Gather) && !self.one_in(3) {
            let id = self.new_id();
            steps.push(self.gather(id, &scope));
            scope.add(steps.last().expect("this step"));
        }
        let count = self.rng.u8(1..=5);
        steps.extend(self.steps(count, &mut scope));
        let last = self.new_id();
        steps.push(self.command(last, &scope));
        let undoes_on_failure = self.wants(Feature::OnFailure, 3);
        let book = Book { is_destructive: self.is_destructive, undoes_on_failure, steps };
        let start = (0..self.rng.u8(..4)).filter_map(|_| self.world_change(&book, false)).collect();
        let accidents = (0..self.rng.u8(..12)).filter_map(|_| self.accident(&book)).collect();
        let decisions = (0..12).map(|_| if self.one_in(3) { self.rng.u8(..12) } else { 0 }).collect();
        Story { webs: self.webs, book, start, accidents, decisions }
    }

    fn new_id(&mut self) -> Id {
        self.last_id += 1;
        Id(self.last_id)
    }

    fn steps(&mut self, count: u8, scope: &mut Scope) -> Vec<Step> {
        let mut steps = Vec::new();
        while steps.is_empty() || steps.len() < count.into() && self.last_id < MOST_STEPS {
            let step = self.step(scope);
            scope.add(&step);
            steps.push(step);
        }
        steps
    }

    fn step(&mut self, scope: &Scope) -> Step {
        let id = self.new_id();
        loop {
            let step = match self.rng.u8(..16) {
                _ if scope.in_always => Some(self.command(id, scope)),
                0..3 => Some(self.command(id, scope)),
                3..6 if scope.depth < MOST_DEPTH => Some(self.group(id, scope)),
                6 if self.has(Feature::Use) && !scope.in_use && !scope.in_loop => Some(self.used(id, scope)),
                7 | 8 if self.has(Feature::Guard) => Some(self.guard(id, scope)),
                9 if self.has(Feature::Gather) => Some(self.gather(id, scope)),
                10..13 if self.has(Feature::Gate) && !scope.in_branch => self.gate(id, scope),
                13 | 14 if self.has(Feature::Pick) && !scope.in_branch => self.pick(id, scope),
                15 if self.has(Feature::End) && !scope.in_branch => self.end(id, scope),
                _ => None,
            };
            if let Some(step) = step {
                return step;
            }
        }
    }

    /// The hosts of a step that needs some. `None` leaves them to its group.
    fn hosts(&mut self, scope: &Scope) -> Option<Selector> {
        if scope.in_use || scope.hosts.is_some() && !self.wants(Feature::OwnHosts, 3) {
            return None;
        }
        let picks = scope.find(|step, _| !step.inherits_hosts());
        Some(match self.rng.u8(..6) {
            0 | 1 => Selector::One(Host::LB),
            2 => Selector::One(self.any_host()),
            _ => self.choose(&picks).map_or(Selector::Web, Selector::Picked),
        })
    }

    fn when(&mut self, scope: &Scope) -> Option<Condition> {
        let readings = scope.readings(|reading, _| !reading.is_list).into_iter().map(Condition::Usual);
        let changes = scope.find(|step, readers| {
            matches!(step.body, Body::Change(_)) && (scope.hosts.is_some() || readers == Readers::All)
        });
        self.choose(&readings.chain(changes.into_iter().map(Condition::Changed)).collect::<Vec<_>>())
    }

    fn items(&mut self, keys: &Keys, scope: &Scope) -> Option<Loop> {
        if scope.in_loop || keys.rolling.is_some() || !self.wants(Feature::ForEach, 3) {
            return None;
        }
        Some(self.choose(&scope.shared_lists()).map_or(Loop::Items(2), Loop::ItemsOf))
    }

    /// The keys that commands and groups share. `scope` has their hosts.
    fn keys(&mut self, hosts: Option<Selector>, scope: &Scope) -> Keys {
        let mut keys = Keys { hosts, ..Keys::default() };
        if self.wants(Feature::When, 3) {
            keys.when = self.when(scope);
        }
        if scope.in_always {
            return keys;
        }
        if scope.hosts.is_some() {
            keys.rolling = self.wants(Feature::Rolling, 2).then(|| self.rng.usize(1..=2));
            keys.tolerate = self.wants(Feature::Tolerate, 3).then(|| self.rng.usize(1..=2));
            keys.verify = self.wants(Feature::Verify, 6).then_some(Check::Healthy);
        }
        if self.wants(Feature::OnFailure, 3) {
            keys.on_failure =
                Some(if scope.in_branch || self.rng.bool() { OnFailure::Continue } else { OnFailure::Undo });
        }
        if self.wants(Feature::Still, 2) {
            let guards = scope.find(|step, readers| step.body == Body::Require && readers != Readers::OnSameHosts);
            keys.still = self.choose(&guards);
        }
        keys
    }

    fn command(&mut self, id: Id, scope: &Scope) -> Step {
        let hosts = self.hosts(scope);
        let scope = &scope.on(hosts);
        let mut keys = self.keys(hosts, scope);
        if !scope.in_always && self.wants(Feature::Restart, 4) {
            return Step { id, keys, body: Body::Restart };
        }
        if self.is_destructive && !scope.in_always && self.wants(Feature::Backup, 3) {
            return Step { id, keys: Keys { hosts, ..Keys::default() }, body: Body::Backup };
        }
        keys.each = self.items(&keys, scope);
        if !scope.in_loop && keys.each.is_none() && keys.rolling.is_none() && self.wants(Feature::Repeat, 4) {
            keys.each = Some(Loop::Rounds { until: id, last: self.rng.u8(..Loop::MOST_ROUNDS) });
        } else {
            keys.done_when = self.wants(Feature::DoneWhen, 3).then_some(id);
        }
        if self.wants(Feature::Verify, 3) {
            keys.verify = Some(Check::Effect(id));
        }
        let change = Change {
            runs_on_lb: self.wants(Feature::RunOn, 4),
            rerun: match self.rng.u8(..4) {
                0 | 1 => Rerun::Never,
                2 if self.has(Feature::Retry) => Rerun::Retried,
                _ => Rerun::Idempotent,
            },
            has_undo: !scope.in_always && !self.one_in(3),
            argument: self.argument(scope),
        };
        Step { id, keys, body: Body::Change(change) }
    }

    fn argument(&mut self, scope: &Scope) -> Option<Argument> {
        if !scope.in_use && self.wants(Feature::Secret, 6) {
            return Some(Argument::Token);
        }
        let outputs = scope.find(|step, _| match step.body {
            Body::Change(_) => true,
            Body::Gather(reading) => !reading.is_list,
            Body::Choose(_) | Body::AskSecret => !scope.in_always,
            _ => false,
        });
        if self.one_in(3) { None } else { self.choose(&outputs).map(Argument::Output) }
    }

    fn group(&mut self, id: Id, scope: &Scope) -> Step {
        let hosts = if self.one_in(4) { None } else { self.hosts(scope) };
        let mut inner = Scope { depth: scope.depth + 1, ..scope.on(hosts) };
        let mut keys = self.keys(hosts, &inner);
        keys.each = self.items(&keys, scope);
        let may_repeat = !scope.in_loop && keys.each.is_none() && keys.rolling.is_none() && inner.hosts.is_some();
        let repeats = may_repeat && self.wants(Feature::Repeat, 3);
        inner.in_loop |= repeats || keys.each.is_some();
        let is_parallel = self.wants(Feature::Parallel, 3);
        let count = self.rng.u8(2..=4);
        let mut steps: Vec<Step> = if is_parallel {
            let branch = Scope { in_branch: true, ..inner.clone() };
            (0..count.min(3)).map(|_| self.step(&branch)).collect()
        } else {
            self.steps(count, &mut inner)
        };
        let is_plain = |step: &&Step| {
            matches!(step.body, Body::Change(_)) && step.keys.hosts.is_none() && step.keys.each.is_none()
        };
        let plain: Vec<Id> = steps.iter().filter(is_plain).map(|step| step.id).collect();
        if repeats {
            let until = self.new_id();
            steps.push(Step { id: until, keys: Keys::default(), body: Body::Change(Change::default()) });
            keys.each = Some(Loop::Rounds { until, last: self.rng.u8(..Loop::MOST_ROUNDS) });
        } else if self.wants(Feature::DoneWhen, 2) {
            keys.done_when = self.choose(&plain);
        }
        let mut always = Vec::new();
        if self.wants(Feature::Always, 2) {
            let count = self.rng.u8(1..=2);
            always = self.steps(count, &mut Scope { in_always: true, ..inner });
        }
        Step { id, keys, body: Body::Group(Group { is_parallel, steps, always }) }
    }

    fn used(&mut self, id: Id, scope: &Scope) -> Step {
        let hosts = self.hosts(scope);
        let Keys { when, on_failure, .. } = self.keys(hosts, &scope.on(hosts));
        let mut inner = Scope { in_use: true, earlier: Vec::new(), depth: scope.depth + 1, ..scope.on(hosts) };
        let count = self.rng.u8(1..=3);
        let steps = self.steps(count, &mut inner);
        Step { id, keys: Keys { hosts, when, on_failure, ..Keys::default() }, body: Body::Use(steps) }
    }

    fn guard(&mut self, id: Id, scope: &Scope) -> Step {
        Step { id, keys: Keys { hosts: self.hosts(scope), ..Keys::default() }, body: Body::Require }
    }

    fn gather(&mut self, id: Id, scope: &Scope) -> Step {
        let reading = Reading { is_list: self.one_in(3), is_number: self.rng.bool() };
        Step { id, keys: Keys { hosts: self.hosts(scope), ..Keys::default() }, body: Body::Gather(reading) }
    }

    fn gate(&mut self, id: Id, scope: &Scope) -> Option<Step> {
        let shown = scope.readings(|reading, readers| !reading.is_list && readers == Readers::All);
        let body = match self.rng.u8(..6) {
            0 => Body::Manual,
            1 if self.has(Feature::Secret) => Body::AskSecret,
            2 | 3 => Body::Choose(self.choose(&scope.shared_lists())?),
            _ => Body::Confirm(self.choose(&shown)),
        };
        Some(Step { id, keys: Keys::default(), body })
    }

    fn pick(&mut self, id: Id, scope: &Scope) -> Option<Step> {
        let readings = scope.earlier.iter().filter_map(|it| match it.step.body {
            Body::Gather(reading) if scope.depth == 0 && it.readers == Readers::OnWeb && !reading.is_list => {
                Some((it.step.id, reading))
            }
            _ => None,
        });
        let (by, reading) = self.choose(&readings.collect::<Vec<_>>())?;
        let is_highest = reading.is_number && self.rng.bool();
        Some(Step {
            id,
            keys: Keys::default(),
            body: if is_highest { Body::PickHighest(by) } else { Body::PickUsual(by) },
        })
    }

    fn end(&mut self, id: Id, scope: &Scope) -> Option<Step> {
        let ending = if scope.hosts.is_none() && self.rng.bool() { Ending::Done } else { Ending::HandedOver };
        Some(Step { id, keys: Keys { when: Some(self.when(scope)?), ..Keys::default() }, body: Body::End(ending) })
    }

    /// A host that a step may well work on.
    fn host_of(&mut self, step: &Step) -> Host {
        match step.keys.hosts {
            Some(Selector::One(host)) => host,
            Some(Selector::Web | Selector::Picked(_)) => Host(self.rng.u8(1..=self.webs)),
            None => self.any_host(),
        }
    }

    /// A change of something that the runbook reads, before the run or while it is under way.
    fn world_change(&mut self, book: &Book, is_under_way: bool) -> Option<WorldChange> {
        let mut all = Vec::new();
        for step in book.all_steps() {
            let effects = [step.keys.done_when, step.keys.verify.and_then(Check::change)].into_iter().flatten();
            let of_effect = if is_under_way { WorldChangeKind::LosesEffect } else { WorldChangeKind::GainsEffect };
            all.extend(effects.map(|change| (step, change, of_effect)));
            if step.body == Body::Require || step.keys.verify == Some(Check::Healthy) {
                all.push((step, step.id, WorldChangeKind::FallsSick));
            }
            match step.body {
                Body::Gather(_) => all.push((step, step.id, WorldChangeKind::Reads(self.rng.u8(..Reading::VARIANTS)))),
                Body::Backup if is_under_way => all.push((step, step.id, WorldChangeKind::TakesWrites)),
                _ => {}
            }
        }
        let (reader, step, kind) = self.choose(&all)?;
        Some(WorldChange { step, host: self.host_of(reader), kind })
    }

    fn accident(&mut self, book: &Book) -> Option<Accident> {
        let steps = book.all_steps();
        let blow = match self.rng.u8(..12) {
            0..3 if self.has(Feature::Failure) => {
                let changes: Vec<&Step> = steps.into_iter().filter(|step| step.change().is_some()).collect();
                let step = self.choose(&changes)?;
                let after = if self.one_in(3) { self.rng.u8(..3) } else { 0 };
                let host = self.host_of(step);
                let failure =
                    Failure { step: step.id, host, after, has_effect: self.one_in(3), is_of_undo: self.one_in(8) };
                return Some(Accident::CommandFails(failure));
            }
            3..6 if self.has(Feature::WorldMoves) => {
                return Some(Accident::WorldMoves { gap: self.rng.u8(..3), change: self.world_change(book, true)? });
            }
            6..9 if self.has(Feature::Interruption) => {
                self.choose(&[Blow::Kill, Blow::Kill, Blow::CtrlC, Blow::HangUp])?
            }
            9 | 10 if self.has(Feature::HostTrouble) => {
                let host = self.any_host();
                self.choose(&[Blow::Blip(host), Blow::Outage(host), Blow::Reboot(host), Blow::Amnesia(host)])?
            }
            11 if self.has(Feature::Colleague) => Blow::Colleague { takes_over: self.rng.bool() },
            _ => return None,
        };
        let at = Trigger {
            step: if self.one_in(12) { None } else { self.choose(&steps).map(|step| step.id) },
            after: if self.one_in(3) { self.rng.u8(..3) } else { 0 },
            writes: self.rng.u8(..8),
            delay: self.rng.bool().then(|| if self.rng.bool() { 0 } else { self.rng.u8(..) }),
        };
        Some(Accident::Strikes { at, blow })
    }
}
