//! Lists the clusters: each past, with every copy and condition of each server, and every choice of leaders.

use super::log::{ModelLog, ServerBits, each, has, subsets, those};
use super::pasts::{ModelPast, pasts};
use super::world::{Dialling, ModelWorld};

/// The conditions of a server: it runs, is stopped or is dead; then the faults; then the complications.
pub const CONDITIONS: [fn(&mut ModelWorld, ServerBits); 21] = [
    |w, bit| w.up |= bit,
    |_, _| {},
    |w, bit| w.silent |= bit,
    |w, bit| (w.up, w.hung) = (w.up | bit, w.hung | bit),
    |w, bit| (w.up, w.silent) = (w.up | bit, w.silent | bit),
    |w, bit| (w.up, w.far) = (w.up | bit, w.far | bit),
    |w, bit| w.hidden |= bit,
    |w, bit| w.damaged |= bit,
    |w, bit| (w.up, w.hidden) = (w.up | bit, w.hidden | bit),
    |w, bit| (w.damaged, w.hidden) = (w.damaged | bit, w.hidden | bit),
    |w, bit| (w.up, w.hung, w.hidden) = (w.up | bit, w.hung | bit, w.hidden | bit),
    |w, bit| w.blocked |= bit,
    |w, bit| w.moved |= bit,
    |w, bit| (w.up, w.silent, w.far) = (w.up | bit, w.silent | bit, w.far | bit),
    |w, bit| (w.up, w.full) = (w.up | bit, w.full | bit),
    |w, bit| (w.up, w.stalled) = (w.up | bit, w.stalled | bit),
    |w, bit| (w.up, w.moved) = (w.up | bit, w.moved | bit),
    |w, bit| w.far |= bit,
    |w, bit| (w.up, w.deaf) = (w.up | bit, w.deaf | bit),
    |w, bit| w.deaf |= bit,
    |w, bit| (w.damaged, w.torn) = (w.damaged | bit, w.torn | bit),
];
const STOPPED: usize = 1;
const FIRST_FAULT: usize = 3;
const FIRST_COMPLICATION: usize = 11;

/// The most servers of a cluster that have a fault or a complication, and the most of these that have a complication.
#[derive(Clone, Copy)]
pub struct ModelLimits {
    pub faults: usize,
    pub complications: usize,
}

impl ModelLimits {
    fn after(self, condition: usize) -> Option<Self> {
        Some(Self {
            faults: self.faults.checked_sub(usize::from(condition >= FIRST_FAULT))?,
            complications: self.complications.checked_sub(usize::from(condition >= FIRST_COMPLICATION))?,
        })
    }
}

/// A server's copy and condition.
type Choice = (Option<ModelLog>, usize);

fn choices(past: &ModelPast, server: usize) -> Vec<Choice> {
    let logs = past.logs.iter().filter(|(_, holders)| has(*holders, server)).map(|(log, _)| Some(*log));
    logs.chain([None]).flat_map(|log| (0..CONDITIONS.len()).map(move |condition| (log, condition))).collect()
}

fn build(past: &ModelPast, chosen: &[Choice]) -> ModelWorld {
    let mut world = ModelWorld { all: (1 << chosen.len()) - 1, observers: past.observers, ..ModelWorld::default() };
    for (server, (log, condition)) in chosen.iter().enumerate() {
        world.logs[server] = *log;
        CONDITIONS[*condition](&mut world, 1 << server);
    }
    world
}

/// Whether nothing in the past tells a server from the one before it.
fn is_twin(past: &ModelPast, server: usize) -> bool {
    let sets = past.logs.iter().flat_map(|(log, holders)| [*holders, log.config.members, log.config.voters]);
    server > 0 && sets.chain([past.observers]).all(|set| has(set, server) == has(set, server - 1))
}

/// Visits every cluster of a size within the limits, once for all orders of its twins. `takes` chooses the pasts by number.
pub fn every(size: usize, limits: ModelLimits, takes: impl Fn(usize) -> bool, visit: &mut dyn FnMut(ModelWorld)) {
    let pasts = pasts(size);
    for (number, past) in pasts.iter().enumerate().filter(|(number, _)| takes(*number)) {
        let choices: Vec<_> = (0..size).map(|server| (choices(past, server), is_twin(past, server))).collect();
        choose(&choices, 0, limits, &mut Vec::new(), &mut |chosen| {
            let explains = |other: &ModelPast| {
                let may_have = |server, log| other.logs.iter().any(|held| held.0 == log && has(held.1, server));
                let mut logs = chosen.iter().enumerate();
                other.observers == past.observers && logs.all(|(at, held)| held.0.is_none_or(|log| may_have(at, log)))
            };
            if !pasts[..number].iter().any(explains) {
                variants(build(past, chosen), visit);
            }
        });
    }
}

fn choose(
    choices: &[(Vec<Choice>, bool)],
    previous: usize,
    limits: ModelLimits,
    chosen: &mut Vec<Choice>,
    visit: &mut dyn FnMut(&[Choice]),
) {
    let [(own, is_twin), rest @ ..] = choices else { return visit(chosen) };
    for (number, choice) in own.iter().enumerate().skip(if *is_twin { previous } else { 0 }) {
        if let Some(left) = limits.after(choice.1) {
            chosen.push(*choice);
            choose(rest, number, left, chosen, visit);
            chosen.pop();
        }
    }
}

/// Visits the clusters of three servers with one history, in which each server is stopped or has this one condition.
pub fn with_condition(condition: usize, visit: &mut dyn FnMut(ModelWorld)) {
    let past = &pasts(3)[0];
    let own = |server| {
        let mut all = choices(past, server);
        all.retain(|(_, other)| [STOPPED, condition].contains(other));
        (all, is_twin(past, server))
    };
    let limits = ModelLimits { faults: 3, complications: 3 };
    choose(&[0, 1, 2].map(own), 0, limits, &mut Vec::new(), &mut |chosen| variants(build(past, chosen), visit));
}

/// Visits the clusters of so many random choices. Half of their servers may have any condition.
pub fn sample(size: usize, count: usize, mut seed: u64, visit: &mut dyn FnMut(ModelWorld)) {
    let mut below = |limit: usize| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(seed >> 33).expect("31 bits") % limit
    };
    let pasts = pasts(size);
    for _ in 0..count {
        let past = &pasts[below(pasts.len())];
        let pick = |server| {
            let choices = choices(past, server);
            let conditions = [FIRST_FAULT, CONDITIONS.len()][below(2)];
            (choices[below(choices.len())].0, below(conditions))
        };
        variants(build(past, &(0..size).map(pick).collect::<Vec<_>>()), visit);
    }
}

/// Visits a cluster with each kind of product that makes a difference to it.
fn variants(world: ModelWorld, visit: &mut dyn FnMut(ModelWorld)) {
    if world.damaged & !world.with_data() != 0 || world.far == world.all || world.all == 1 && world.deaf != 0 {
        return;
    }
    let last = world.logs.iter().flatten().copied().max_by_key(|log| log.last());
    let lags = each(world.moved & world.with_data())
        .any(|server| last.is_some_and(|last| world.log(server).index < last.index));
    let products = [
        (Dialling::Never, None),
        (Dialling::WithUnmoved, None),
        (Dialling::Always, None),
        (Dialling::WithUnmoved, last),
    ];
    for (dialling, snapshot) in products.into_iter().take(if world.moved == 0 { 1 } else { 3 + usize::from(lags) }) {
        for can_ask in [false, true].into_iter().take(if world.hidden == 0 { 1 } else { 2 }) {
            with_leaders(ModelWorld { can_ask, dialling, snapshot, ..world }, visit);
        }
    }
}

/// Visits a cluster without a leader, and with each set of leaders that it may have. One that has just lost its majority, or
/// has just failed, is still named by the servers that have its log.
fn with_leaders(world: ModelWorld, visit: &mut dyn FnMut(ModelWorld)) {
    let mut visit = |world: ModelWorld| {
        if each(world.stalled).all(|server| world.leaders[server].is_some()) {
            visit(world);
        }
    };
    visit(world);
    let with_log = |log| those(world.all, |server| world.logs[server] == Some(log));
    let may_lead = |server: usize| {
        let log = world.log(server);
        // a leader has the last entry of its term, and nobody has led a forced configuration before an election
        let is_last =
            world.logs.iter().flatten().all(|other| *other == log || other.term != log.term || !other.holds(log));
        let alike = |set: ServerBits| if has(set, server) { set } else { !set };
        let ModelWorld { up, hung, stalled, full, silent, far, deaf, blocked, damaged, hidden, moved, .. } = world;
        let traits = [up, hung, stalled, full, silent, far, deaf, blocked, damaged, hidden, moved, log.config.voters];
        let equals = traits.into_iter().fold(with_log(log), |equals, set| equals & alike(set));
        has(log.config.voters, server)
            && is_last
            && log.writes().next() == Some(log)
            && each(equals).next() == Some(server)
    };
    for leaders in subsets(those(world.with_data(), may_lead)) {
        let mut led = world;
        for leader in each(leaders) {
            let log = world.log(leader);
            each(with_log(log) & log.config.members & world.up).for_each(|server| led.leaders[server] = Some(leader));
        }
        let is_named = each(leaders).all(|server| led.leaders.contains(&Some(server)));
        let has_failed = leaders.is_power_of_two() && led.led() == 0;
        if is_named && has_failed {
            visit(led);
        } else if is_named && led.claiming() == leaders {
            let next = led.replicate();
            if (next.logs, next.hung) == (led.logs, led.hung) && next.claiming() == leaders && next.is_settled() {
                visit(next);
            }
        }
    }
}
