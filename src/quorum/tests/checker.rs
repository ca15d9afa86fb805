//! Asks for advice, follows it to a healthy cluster, and collects the rules that it breaks on the way.

use std::collections::{BTreeMap, HashSet};
use std::fmt::Write;

use refloat_quorum::{
    Advice, ClusterReading, QuorumHealth, QuorumRefusal, QuorumWay, RaftPosition, RecoveryNote, advise,
};

use super::judge::{self, ModelVerdict, require};
use super::log::{ServerBits, each, subsets, those};
use super::outputs::facts;
use super::person::mend;
use super::readings::{names, number, position, set};
use super::runbooks::{follow, start_together};
use super::world::{ModelWorld, ReadingDetail};

const REFUSALS: [QuorumRefusal; 12] = [
    QuorumRefusal::Leader,
    QuorumRefusal::NoLeader,
    QuorumRefusal::Needed,
    QuorumRefusal::NoData,
    QuorumRefusal::Unread,
    QuorumRefusal::TwoHistories,
    QuorumRefusal::MayRun,
    QuorumRefusal::Milder,
    QuorumRefusal::Obstacle,
    QuorumRefusal::Partition,
    QuorumRefusal::Damaged,
    QuorumRefusal::OlderMayWin,
];

/// More steps than any recovery of five servers needs.
const PATIENCE: usize = 24;

/// So many cases of one fault end the search.
const ENOUGH: u64 = 100;

#[derive(Default)]
pub struct ModelChecker {
    /// Chooses one form of the readings and of each guard for a cluster. Without it, all forms are checked.
    turn: Option<u64>,
    clusters: u64,
    /// The number of states whose advice was checked.
    states: u64,
    /// The number of cases and the first of them, by the broken rule.
    faults: BTreeMap<String, (u64, String)>,
    /// The number of cases of each of [`REFUSALS`].
    refusals: [u64; REFUSALS.len()],
    done: HashSet<ModelWorld>,
}

impl ModelChecker {
    /// A checker that takes one form of each guard for a cluster.
    pub fn in_turn(seed: u64) -> Self {
        Self { turn: Some(seed), ..Self::default() }
    }

    /// Prints the counts, and fails if a rule was broken.
    pub fn finish(&self, title: &str) {
        // the harness would hide `println!`
        let counts = format!("quorums: {title}: {} clusters, {} states\n", self.clusters, self.states);
        std::io::Write::write_all(&mut std::io::stderr(), counts.as_bytes()).expect("stderr");
        let faults = self.faults.iter().map(|(rule, (count, case))| format!("broken: {rule} ({count})\n{case}\n"));
        assert!(self.faults.is_empty(), "\n{}", faults.collect::<Vec<_>>().concat());
    }

    pub fn check(&mut self, world: ModelWorld) {
        if self.faults.values().any(|(count, _)| *count >= ENOUGH) {
            return;
        }
        self.clusters += 1;
        if self.done.len() > 1_000_000 {
            self.done.clear();
        }
        for detail in
            self.forms(&world, [ReadingDetail::LastEntry, ReadingDetail::Terms, ReadingDetail::TermsAndCommits])
        {
            let world = ModelWorld { detail, ..world };
            self.recover(world, &mut Vec::new());
            for only in self.forms(&world, subsets(world.reachable() & !world.up)) {
                self.guard_start(&world, only);
            }
            for lost in self.forms(&world, subsets(world.all).chain([0])) {
                self.guard_force(&world, lost);
            }
        }
    }

    /// Checks only the forced quorums of a cluster, but for each choice of lost servers.
    pub fn check_forces(&mut self, world: &ModelWorld) {
        self.clusters += 1;
        let advice = self.advise(&world.read());
        self.note(facts(world, &advice, 0), "diagnosis", || format!("{world}{}", gist(&advice)));
        for lost in subsets(world.all).chain([0]) {
            self.guard_force(world, lost);
        }
    }

    fn forms<T: Copy>(&self, world: &ModelWorld, all: impl IntoIterator<Item = T>) -> Vec<T> {
        let all: Vec<_> = all.into_iter().collect();
        if all.is_empty() {
            return all;
        }
        let Some(turn) = self.turn else { return all };
        // the choice must not depend on the thread that takes this cluster
        let traits = [world.up, world.silent, world.hung, world.far, world.hidden, world.damaged].map(u64::from);
        let numbers = traits.into_iter().chain(world.logs.iter().flatten().map(|log| log.index));
        let numbers = numbers.chain([world.detail as u64]);
        let mixed =
            numbers.fold(turn, |mixed, number| (mixed ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29));
        vec![all[usize::try_from(mixed % all.len() as u64).expect("a small number")]]
    }

    fn advise(&mut self, cluster: &ClusterReading) -> Advice {
        self.states += 1;
        let advice = advise(cluster);
        for refusal in
            advice.force.refused.into_iter().chain(if cluster.lost.is_some() { advice.fence.refused } else { None })
        {
            self.refusals[REFUSALS.iter().position(|listed| *listed == refusal).expect("a listed refusal")] += 1;
        }
        advice
    }

    /// Prints the number of cases of each refusal, and fails if one has none.
    pub fn count_refusals(&self) {
        let counts: Vec<_> =
            REFUSALS.iter().zip(self.refusals).map(|(refusal, count)| format!("{refusal:?} {count}")).collect();
        std::io::Write::write_all(&mut std::io::stderr(), format!("refusals: {}\n", counts.join(", ")).as_bytes())
            .expect("stderr");
        assert!(!self.refusals.contains(&0), "\nbroken: a refusal has no case");
    }

    fn note(&mut self, verdict: ModelVerdict, step: &str, case: impl Fn() -> String) -> bool {
        let Err(rule) = verdict else { return true };
        self.faults.entry(format!("{step}: {rule}")).or_insert_with(|| (0, case())).0 += 1;
        false
    }

    fn recover(&mut self, world: ModelWorld, path: &mut Vec<ModelWorld>) {
        if path.contains(&world) || path.len() > PATIENCE {
            let story = || {
                path.iter()
                    .take(6)
                    .map(|world| format!("{world}{}\n", gist(&advise(&world.read()))))
                    .collect::<Vec<_>>()
            };
            self.note(Err("following the advice does not end"), "diagnosis", || story().concat());
            return;
        }
        if !self.done.insert(world) {
            return;
        }
        let advice = self.advise(&world.read());
        let case = || format!("{world}{}", gist(&advice));
        self.note(judge::claims(&world, &advice).and(facts(&world, &advice, 0)), "diagnosis", case);
        let mut next = Vec::new();
        for (name, way) in advice.ways().into_iter().filter(|(_, way)| !way.hosts.is_empty()) {
            let ends = self.try_way(&world, &advice, (name, way), name, 0);
            if advice.next == Some(name) {
                next = ends;
            }
        }
        if advice.next.is_none() && advice.state != QuorumHealth::Healthy {
            let mended = mend(world, &advice);
            let needs_the_dead = mended.as_ref().is_some_and(|(code, _)| *code == "silent")
                && world.silent & world.up == 0
                && world.reachable() != 0
                && world.leader().is_none();
            self.note(require(mended.is_some(), "there is no way on and no true cause"), "diagnosis", case);
            self.note(require(!needs_the_dead, "there is no way on without the dead"), "diagnosis", case);
            next = mended.map(|(_, ends)| ends).unwrap_or_default();
        }
        path.push(world);
        for end in next {
            self.recover(end, path);
        }
        path.pop();
    }

    /// Follows a way, and gives the ends that break no rule.
    fn try_way(
        &mut self,
        world: &ModelWorld,
        advice: &Advice,
        way: (&str, &QuorumWay),
        step: &str,
        lost: ServerBits,
    ) -> Vec<ModelWorld> {
        let (name, way) = way;
        let case = || format!("{world}  lost: {:?}\n{}", names(lost), gist(advice));
        self.note(judge::choice(world, name, way, lost), step, case);
        let mut ends = follow(*world, name, way, advice);
        let must_lead = name == "force" || step == "start" && world.unread() == 0 && world.leaders == [None; 5];
        ends.retain(|end| {
            let leads = require(!must_lead || world.stalled != 0 || end.writers() != 0, "no leader comes");
            self.note(judge::outcome(world, end, way).and(leads), step, || format!("{}\n{end}", case()))
        });
        if name == "force" {
            self.roll_back(world, advice);
            let pending = set(&advice.lost) & world.silent;
            let kept = each(set(&way.hosts)).map(|server| world.log(server).last()).max().expect("a survivor");
            for end in ends.iter().copied() {
                self.duty(end, pending, RaftPosition { term: kept.0, index: kept.1 });
            }
        }
        ends
    }

    /// Breaks a forced quorum off after its fence, and takes the last write from the disk of each survivor.
    fn roll_back(&mut self, before: &ModelWorld, advice: &Advice) {
        let mut world = *before;
        let survivors = set(&advice.survivors);
        world.wipe(set(&advice.lost) & world.reachable());
        world.stop(survivors);
        each(survivors).for_each(|server| world.logs[server] = before.log(server).writes().nth(1));
        let mut cluster = world.replicate().read();
        for reading in cluster.servers.iter_mut().filter(|reading| advice.survivors.contains(&reading.name)) {
            reading.noted = Some(RecoveryNote::Entry(position(before.log(number(&reading.name)))));
        }
        let again = self.advise(&cluster);
        let keeps_all = |kept| each(survivors).all(|server| world.log(kept).last() >= before.log(server).last());
        let holds = again.force.hosts.is_empty() || each(set(&again.force.hosts)).any(keeps_all);
        let case = || format!("{before}\n{world}{}", gist(&again));
        self.note(require(holds, "a copy that went back is forced"), "second force", case);
    }

    /// Lets lost servers return in every order, after their side has taken a write if it can, and fences them.
    fn duty(&mut self, mut world: ModelWorld, pending: ServerBits, kept: RaftPosition) {
        if pending == 0 || world.stalled != 0 || !self.done.insert(ModelWorld { torn: pending, ..world }) {
            return;
        }
        let at_recovery = world;
        for leader in each(world.writers() & pending) {
            let log = world.log(leader);
            world.logs[leader] = Some(log.grow(log.term, log.index + 1));
            world.lead(leader);
        }
        self.late_leader(at_recovery, pending, kept);
        for back in subsets(pending) {
            let returned = ModelWorld { silent: world.silent & !back, up: world.up | back, far: 0, ..world };
            // they may name the leader of the survivors before they store any of its entries
            let courted = |mut world: ModelWorld| {
                let leader = each(world.writers() & !pending).next()?;
                each(back).for_each(|server| world.leaders[server] = Some(leader));
                Some(world)
            };
            for now in returned.wait().into_iter().flat_map(|world| [Some(world), courted(world)]).flatten() {
                let cluster =
                    ClusterReading { lost: Some(names(pending).into()), recovered_at: Some(kept), ..now.read() };
                let advice = self.advise(&cluster);
                let mut fenced = now;
                fenced.wipe(set(&advice.fence.hosts));
                let fenced = fenced.replicate();
                let verdict =
                    judge::spares_others(&now, &advice).and(fence(&at_recovery, &now, &fenced, back, &advice));
                if self.note(verdict, "duty", || format!("{at_recovery}\n{now}  {:?}", advice.fence)) {
                    self.duty(fenced, pending & !back, kept);
                }
            }
        }
    }

    /// Lets the lost servers elect a leader on their own, and brings one back alone. Its log may be shorter than the kept one.
    fn late_leader(&mut self, at_recovery: ModelWorld, pending: ServerBits, kept: RaftPosition) {
        for mut apart in start_together(ModelWorld { silent: 0, far: pending, ..at_recovery }, pending) {
            apart.stop(pending);
            for back in each(pending).map(|server| 1 << server) {
                let now = ModelWorld { silent: at_recovery.silent & !back, far: 0, ..apart };
                let advice = self.advise(&ClusterReading {
                    lost: Some(names(pending).into()),
                    recovered_at: Some(kept),
                    ..now.read()
                });
                let mut fenced = now;
                fenced.wipe(set(&advice.fence.hosts));
                let verdict = fence(&at_recovery, &now, &fenced.replicate(), back, &advice);
                self.note(verdict, "duty", || format!("{at_recovery}\n{now}  {:?}", advice.fence));
            }
        }
    }

    fn guard_start(&mut self, world: &ModelWorld, only: ServerBits) {
        let advice = self.advise(&ClusterReading { only: Some(names(only).into()), ..world.read() });
        for (name, way) in advice.ways().into_iter().take(5).filter(|(_, way)| !way.hosts.is_empty()) {
            let step = format!("{name} with only");
            let others = set(&way.hosts) & !world.up & !only;
            let case = || format!("{world}  only: {:?}\n{}", names(only), gist(&advice));
            self.note(require(others == 0, "another server is started"), &step, case);
            self.try_way(world, &advice, (name, way), &step, 0);
        }
    }

    fn guard_force(&mut self, world: &ModelWorld, lost: ServerBits) {
        let advice = self.advise(&ClusterReading { lost: Some(names(lost).into()), ..world.read() });
        let case = || format!("{world}  lost: {:?}\n{}\n  {:?}", names(lost), gist(&advice), advice.fence);
        self.note(judge::spares_others(world, &advice).and(facts(world, &advice, lost)), "force with lost", case);
        if !advice.force.hosts.is_empty() {
            self.note(require(set(&advice.force.hosts) & lost == 0, "a lost server survives"), "force with lost", case);
            self.try_way(world, &advice, ("force", &advice.force), "force with lost", lost);
        }
        if advice.fence.refused.is_none() && world.leader().is_some() && world.stalled == 0 {
            let fenced = set(&advice.fence.hosts);
            let goes_on = |leader| {
                let staying = world.followers(leader) & world.storing() & !fenced;
                world.log(leader).config.without(fenced).is_quorum(staying)
            };
            let verdict = require(those(world.writers(), goes_on) != 0, "a working cluster is interrupted");
            self.note(verdict, "fence with lost", case);
        }
    }
}

/// Checks the fence of the servers that have come back.
fn fence(
    at_recovery: &ModelWorld,
    now: &ModelWorld,
    fenced: &ModelWorld,
    back: ServerBits,
    advice: &Advice,
) -> ModelVerdict {
    require(advice.fence.refused.is_none() && set(&advice.fence.hosts) == back, "a returned server is not fenced")?;
    require(fenced.leader().is_some(), "a working cluster is interrupted")?;
    require(fenced.silent != 0 || fenced.writers().is_power_of_two(), "two sides take writes")?;
    let ours = fenced.log(fenced.leader().expect("a leader"));
    let has_written =
        |server: usize| now.logs[server].is_some_and(|log| at_recovery.holding(log) == 0 && !ours.covers(log));
    let written = those(back, has_written);
    require(written == 0 || written & set(&advice.fence.loses) != 0, "a write is lost without a word")
}

fn gist(advice: &Advice) -> String {
    let mut text = format!("  {:?}, force refused: {:?}", advice.state, advice.force.refused);
    for (code, hosts) in advice.causes.iter().filter(|(_, hosts)| !hosts.is_empty()) {
        write!(text, ", {code} {}", hosts.concat()).expect("a string");
    }
    for (name, way) in advice.ways().into_iter().filter(|(_, way)| !way.hosts.is_empty()) {
        let [stop, backup, first, later, loses] =
            [&way.stop, &way.backup, &way.first, &way.later, &way.loses].map(|hosts| hosts.concat());
        write!(text, "\n  {name}: stop [{stop}] backup [{backup}] first [{first}] later [{later}] loses [{loses}]")
            .expect("a string");
    }
    text
}
