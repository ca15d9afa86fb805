//! Makes an outage from a seed. Faults at random seldom need a dangerous recovery, so most outages follow a plot.

use super::act::{Chore, How, Interruption, Moment, Move, Reaction};
use super::fields::Vital;
use super::file::RandomSettings;
use super::outage::{GeneratedOutage, Hit, InForce, Kind, When, roles};

/// The weights of zero to five faults at random.
const FAULTS: [u32; 6] = [1, 5, 6, 4, 2, 2];
/// A fault during the recovery comes after at most this many changes.
const CHANGES: usize = 10;
/// Sets the dice of the second act apart from those of the first, so that a change to one leaves the other as it is.
const SECOND_ACT: u64 = 0x5ec0_4dac_7000_0000;
/// The weights of an interruption after so many changes: of a recovery from lost hosts, of a milder one, and of a restore.
const LONG: [u32; 10] = [1, 1, 2, 3, 4, 4, 2, 1, 1, 1];
const SHORT: [u32; 2] = [1, 1];
const RESTORE: [u32; 5] = [1, 4, 3, 1, 1];
const HOWS: [(How, u32); 3] = [(How::CtrlC, 2), (How::KillRefloat, 1), (How::LoseLaptop, 1)];
const REACTIONS: [(Reaction, u32); 4] =
    [(Reaction::Resume, 9), (Reaction::Undo, 3), (Reaction::TakeOver, 2), (Reaction::DeleteCopies, 1)];

#[derive(Clone, Copy)]
enum Plot {
    /// The hosts that the service needs are lost, often after another has fallen behind.
    Loss,
    /// A host falls behind, and then the others fail in their own ways.
    Stagger,
    /// Any faults hit any hosts.
    Chance,
    /// One host is sick beside a leader.
    Sick,
}

/// The weights of the plots. The last counts only in a drill with subtle faults.
const PLOTS: [(Plot, u32); 4] = [(Plot::Loss, 62), (Plot::Stagger, 26), (Plot::Chance, 12), (Plot::Sick, 25)];

/// The generator `SplitMix64`, whose outputs for neighbouring seeds are unrelated.
struct Dice(u64);

impl Dice {
    fn roll(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn below(&mut self, n: usize) -> usize {
        usize::try_from(self.roll() % n as u64).expect("less than a usize")
    }

    /// Whether a chance of `n` in `of` comes true.
    fn chance(&mut self, n: usize, of: usize) -> bool {
        self.below(of) < n
    }

    /// `count` of the items, in their order.
    fn some(&mut self, items: &[String], count: usize) -> Vec<String> {
        let mut items = items.to_vec();
        while items.len() > count {
            items.remove(self.below(items.len()));
        }
        items
    }

    /// One of the items, by weight; `None` if none has any.
    fn choose<T>(&mut self, items: impl Iterator<Item = (T, u32)>) -> Option<T> {
        let items: Vec<(T, u64)> = items.map(|(item, weight)| (item, u64::from(weight))).collect();
        let mut left = self.roll().checked_rem(items.iter().map(|(_, weight)| weight).sum())?;
        for (item, weight) in items {
            if left < weight {
                return Some(item);
            }
            left -= weight;
        }
        None
    }
}

/// The outage of a seed; `None` without a lab to choose.
pub fn generate(random: &RandomSettings, seed: u64) -> Option<GeneratedOutage> {
    let mut outage = first_act(random, seed)?;
    let mut writer = Writer::new(random, &outage.lab, Dice(seed ^ SECOND_ACT));
    let is_interrupted = writer.dice.chance(1, 2);
    let is_repeated = writer.dice.chance(1, 3);
    let again = if is_repeated { writer.again() } else { Vec::new() };
    let chore = writer.chore(&outage.before);
    let chore = if is_interrupted { chore } else { None };
    let interruption = writer.interruption(chore, &outage.before);
    let interruption = if is_interrupted { interruption } else { None };
    (outage.chore, outage.interruption, outage.again) = (chore, interruption, again);
    Some(outage)
}

fn first_act(random: &RandomSettings, seed: u64) -> Option<GeneratedOutage> {
    let mut dice = Dice(seed);
    let (lab, world) = dice.choose(random.labs.iter().map(|lab| (lab, lab.1.weight)))?;
    let mut writer = Writer::new(random, lab, dice);
    writer.outage();
    let during = writer.during();
    let is_from_host = random.from_host && world.inventory.is_none() && seed % 2 == 1;
    let from = writer.dice.some(&world.hosts, usize::from(is_from_host)).pop();
    let condition = writer.dice.choose(random.conditions.iter().map(|condition| (*condition, 1)));
    let condition = if seed % 4 < 2 { condition } else { None };
    Some(GeneratedOutage {
        lab: lab.clone(),
        from,
        condition,
        before: writer.hits,
        during,
        ..GeneratedOutage::default()
    })
}

struct Writer<'a> {
    random: &'a RandomSettings,
    lab: &'a str,
    dice: Dice,
    /// The hosts, by their roles.
    all: Vec<String>,
    in_force: InForce,
    hits: Vec<Hit>,
}

fn stops(kind: Kind) -> bool {
    matches!(kind, Kind::Kill | Kind::Stop)
}

impl<'a> Writer<'a> {
    fn new(random: &'a RandomSettings, lab: &'a str, dice: Dice) -> Self {
        let all = roles(random.labs[lab].hosts.len()).collect();
        Self { random, lab, dice, all, in_force: InForce::default(), hits: Vec::new() }
    }

    /// Adds the faults before a recovery.
    fn outage(&mut self) {
        let plots = PLOTS.len() - usize::from(!self.has(Kind::is_subtle));
        let plot = self.dice.choose(PLOTS.into_iter().take(plots));
        let plot = if self.all.len() > 1 { plot } else { None };
        if self.dice.chance(1, 3) {
            self.add(|kind| kind == Kind::Load, vec![self.all[0].clone()]);
        }
        let before = self.hits.len();
        match plot {
            Some(Plot::Loss) => self.loss(),
            Some(Plot::Stagger) => self.stagger(),
            Some(Plot::Sick) => self.sick(),
            Some(Plot::Chance) | None => {}
        }
        // also if the drill has no fault for the plot
        if self.hits.len() == before {
            for _ in 0..self.dice.choose(FAULTS.into_iter().enumerate()).unwrap_or_default() {
                self.add_any(self.all.len());
            }
        }
        self.try_by_hand();
    }

    fn has(&self, such: impl Fn(Kind) -> bool) -> bool {
        self.random.faults_of(self.lab).any(|(_, rule)| rule.weight > 0 && such(rule.kind))
    }

    /// A fault of such a kind, still without hosts.
    fn choose(&mut self, such: impl Fn(Kind) -> bool) -> Option<Hit> {
        let faults = self.random.faults_of(self.lab).filter(|(_, rule)| such(rule.kind));
        let (name, kind) = self.dice.choose(faults.map(|(name, rule)| ((name, rule.kind), rule.weight)))?;
        Some(Hit { kind, name: name.clone(), hosts: Vec::new() })
    }

    fn push(&mut self, fault: Option<Hit>, hosts: Vec<String>) {
        if !hosts.is_empty()
            && let Some(hit) = fault.map(|fault| Hit { hosts, ..fault })
        {
            self.in_force.add(&hit);
            self.hits.push(hit);
        }
    }

    /// Adds a fault of such a kind, if the drill has one. Repairs by hand come last, so they are left out.
    fn add(&mut self, such: impl Fn(Kind) -> bool, hosts: Vec<String>) {
        let fault = self.choose(|kind| such(kind) && !kind.is_by_hand());
        self.push(fault, hosts);
    }

    /// Adds any fault on at most `most` hosts that have power. A bad setting hits them all.
    fn add_any(&mut self, most: usize) {
        let all = self.all.len();
        let mut hosts = self.all.clone();
        hosts.retain(|host| !self.in_force.is_off(host));
        let fits = |kind: Kind| kind != Kind::Load && !kind.is_by_hand() && (all > 1 || !kind.has_sides());
        let Some(Hit { kind, .. }) = self.choose(fits) else { return };
        let most = most.min(hosts.len()).min(all - usize::from(kind.has_sides()));
        // a fault on all hosts leaves little to decide
        let count = self.dice.choose((1..=most).map(|count| (count, if count == all { 1 } else { 3 })));
        let hosts = self.dice.some(&hosts, if kind == Kind::BadSetting { all } else { count.unwrap_or(0) });
        self.add(|other| other == kind, hosts);
    }

    fn sick(&mut self) {
        let sick = self.dice.some(&self.all[1..], 1);
        self.add(|kind| kind.is_subtle() || kind.damages() || kind == Kind::BadSetting, sick);
    }

    /// Adds a repair that somebody has tried on a host within reach, in one of four outages that have lost a host.
    fn try_by_hand(&mut self) {
        let mut hosts = self.all.clone();
        hosts.retain(|host| self.in_force.reaches(host));
        if hosts.len() < self.all.len() && self.has(Kind::is_by_hand) && self.dice.chance(1, 4) {
            let fault = self.choose(Kind::is_by_hand);
            let hosts = self.dice.some(&hosts, 1);
            self.push(fault, hosts);
        }
    }

    fn without(&self, some: &[String]) -> Vec<String> {
        self.all.iter().filter(|host| !some.contains(host)).cloned().collect()
    }

    fn loss(&mut self) {
        let most = if self.random.vital == Vital::Leader { self.all.len() - 1 } else { self.all.len() / 2 };
        let count = if self.dice.chance(4, 5) { most } else { 1 };
        let spares_leader = self.random.vital == Vital::Majority && self.dice.chance(1, 4);
        let survivors = self.dice.some(&self.all[usize::from(!spares_leader)..], count);
        // roles change with the leader, so it does not fall behind
        let followers: Vec<String> = survivors.iter().filter(|host| **host != self.all[0]).cloned().collect();
        if self.dice.chance(if count > 1 { 7 } else { 3 }, 8) {
            let late = self.dice.some(&followers, 1);
            self.add(|kind| stops(kind) || matches!(kind, Kind::Pause | Kind::Partition | Kind::Drop), late);
        }
        let mut lost = self.without(&survivors);
        let last = if lost.len() > 1 && self.dice.chance(1, 4) { lost.pop() } else { None };
        self.add(Kind::hides, lost);
        self.add(Kind::takes_data, last.into_iter().collect());
        if self.dice.chance(1, 5) {
            self.add_any(1);
        }
    }

    fn stagger(&mut self) {
        let late = self.dice.some(&self.all[1..], 1);
        self.add(stops, late.clone());
        let others = self.without(&late);
        self.add(stops, others.clone());
        let spoilt = self.dice.some(&others, others.len() / 2);
        self.add(|kind| kind.takes_data() || matches!(kind, Kind::ReadOnly | Kind::ChangeOwner), spoilt);
        if self.dice.chance(1, 2) {
            self.add_any(self.all.len());
        }
    }

    /// A fault during the recovery, in one outage of three.
    fn during(&mut self) -> Option<(When, Hit)> {
        if self.hits.is_empty() || !self.dice.chance(1, 3) {
            return None;
        }
        let when = if self.dice.chance(1, 4) { When::Duty } else { When::Changes(1 + self.dice.below(CHANGES)) };
        let all = self.all.len();
        let fault = self.choose(|kind| !kind.needs_command() && !kind.is_subtle() && (all > 1 || !kind.has_sides()))?;
        let mut hosts = self.all.clone();
        hosts.retain(|host| when == When::Duty || !self.in_force.is_off(host));
        let hosts = self.dice.some(&hosts, 1);
        (!hosts.is_empty()).then_some((when, Hit { hosts, ..fault }))
    }

    /// Takes the faults so far, and begins anew with a whole cluster.
    fn take(&mut self) -> Vec<Hit> {
        self.in_force = InForce::default();
        std::mem::take(&mut self.hits)
    }

    /// The faults of a second outage.
    fn again(&mut self) -> Vec<Hit> {
        self.outage();
        if self.hits.is_empty() {
            self.add_any(1);
        }
        self.take()
    }

    /// The chore that is interrupted in place of the recovery. Only some faults need a run, and fewer leave copies.
    fn chore(&mut self, first: &[Hit]) -> Option<Chore> {
        let has = |such: fn(Kind) -> bool| first.iter().any(|hit| such(hit.kind));
        let needs_run = has(|kind| stops(kind) || kind.takes_data());
        let has_copies = has(Kind::takes_data);
        // lost servers that can return are the greatest danger to an interrupted recovery
        let may_return = has(|kind| kind.hides() && kind.heals());
        let chores = [
            (None, 1 + 10 * u32::from(needs_run) + 15 * u32::from(may_return)),
            (Some(Chore::DeleteCopies), 3 * u32::from(has_copies && self.random.commands.kept.is_some())),
            (Some(Chore::RestoreBackup), 3 * u32::from(self.random.restore.is_some())),
        ];
        self.dice.choose(chores.into_iter()).flatten()
    }

    fn interruption(&mut self, chore: Option<Chore>, first: &[Hit]) -> Option<Interruption> {
        let moments: &[u32] = match chore {
            Some(Chore::DeleteCopies) => &[1],
            Some(Chore::RestoreBackup) => &RESTORE,
            None if first.iter().any(|hit| hit.kind.hides()) => &LONG,
            None => &SHORT,
        };
        let moment = Moment::After(self.dice.choose(moments.iter().copied().enumerate())?);
        let how = self.dice.choose(HOWS.into_iter())?;
        let has_copies = self.random.commands.kept.is_some();
        let fits = |reaction: Reaction| match reaction {
            Reaction::Undo => chore != Some(Chore::DeleteCopies),
            Reaction::DeleteCopies => has_copies,
            Reaction::Resume | Reaction::TakeOver => true,
        };
        let reaction = self
            .dice
            .choose(REACTIONS.into_iter().filter(|(reaction, _)| reaction.can_follow(how) && fits(*reaction)))?;
        let meanwhile = match chore {
            Some(Chore::DeleteCopies) => self.need_copies(),
            Some(Chore::RestoreBackup) => self.move_on(&[]),
            None => self.move_on(first),
        };
        Some(Interruption { moment, how, meanwhile, reaction })
    }

    /// An outage, which often leaves only the kept copies.
    fn need_copies(&mut self) -> Vec<Move> {
        if self.dice.chance(1, 2) {
            self.add(|kind| kind == Kind::WipeData, self.all.clone());
        }
        let hits = if self.hits.is_empty() { self.again() } else { self.take() };
        hits.into_iter().map(Move::Hit).collect()
    }

    /// The events beside these faults while a run is interrupted: their repair, a reboot, and another fault.
    fn move_on(&mut self, in_force: &[Hit]) -> Vec<Move> {
        for hit in in_force {
            self.in_force.add(hit);
        }
        let mut hosts = self.all.clone();
        hosts.retain(|host| !self.in_force.is_off(host));
        if self.dice.chance(1, 3) {
            let host = self.dice.some(&hosts, 1);
            self.add(|kind| kind == Kind::Reboot, host);
        }
        if self.dice.chance(1, 4) {
            let host = self.dice.some(&hosts, 1);
            let is_alone = self.all.len() == 1;
            // a run keeps the addresses of its plan
            let is_out = |kind: Kind| kind == Kind::NewAddress || kind.needs_command() || kind.is_subtle();
            self.add(|kind| !(is_out(kind) || is_alone && kind.has_sides()), host);
        }
        let mut moves: Vec<Move> = self.take().into_iter().map(Move::Hit).collect();
        if in_force.iter().any(|hit| hit.kind.is_evident()) && self.dice.chance(4, 5) {
            moves.insert(self.dice.below(moves.len() + 1), Move::Repair);
        }
        moves
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn outages(random: &RandomSettings) -> Vec<GeneratedOutage> {
        (0..1000).map(|seed| generate(random, seed).unwrap()).collect()
    }

    #[test]
    fn seed_fixes_outage() {
        let random = RandomSettings::example();
        assert_eq!(outages(&random), outages(&random));
        let different: BTreeSet<String> = outages(&random).iter().map(GeneratedOutage::to_string).collect();
        assert!(different.len() > 500, "{}", different.len());
    }

    #[test]
    fn words_read_back() {
        let random = RandomSettings::example();
        for outage in outages(&random) {
            assert_eq!(random.outage(&outage.to_string()).unwrap(), outage);
        }
    }

    #[test]
    fn only_faults_with_weight_happen() {
        let mut random = RandomSettings::example();
        let kinds = |random: &RandomSettings| -> BTreeSet<&str> {
            outages(random).iter().flat_map(|outage| outage.hits().map(|hit| hit.kind.name())).collect()
        };
        assert_eq!(kinds(&random).len(), Kind::all().count());
        random.faults.values_mut().for_each(|rule| rule.weight = u32::from(rule.kind == Kind::Reboot));
        assert_eq!(kinds(&random), ["reboot"].into());
    }

    #[test]
    fn most_outages_lose_what_the_service_needs() {
        let mut random = RandomSettings::example();
        random.labs["one"].weight = 0;
        random.faults.retain(|_, rule| !rule.kind.is_subtle() && !rule.kind.is_by_hand());
        let lose = |random: &RandomSettings, is_fatal: fn(&[bool]) -> bool| {
            let is_lost = |outage: &GeneratedOutage, role: String| {
                outage.before.iter().any(|hit| hit.kind.takes_data() && hit.hosts.contains(&role))
            };
            let lost = |outage: &GeneratedOutage| roles(3).map(|role| is_lost(outage, role)).collect::<Vec<_>>();
            outages(random).iter().filter(|outage| is_fatal(&lost(outage))).count()
        };
        assert!(lose(&random, |lost| lost.iter().filter(|is| **is).count() == 2) > 550);
        random.vital = Vital::Leader;
        assert!(lose(&random, |lost| lost[0] && lost.contains(&false)) > 550);
    }

    #[test]
    fn half_start_from_one_host() {
        let mut random = RandomSettings::example();
        let from_host = |random: &RandomSettings| outages(random).iter().filter(|outage| outage.from.is_some()).count();
        assert_eq!(from_host(&random), 500);
        random.from_host = false;
        assert_eq!(from_host(&random), 0);
    }

    #[test]
    fn half_have_a_condition() {
        let all: Vec<&str> =
            outages(&RandomSettings::example()).iter().filter_map(|outage| Some(outage.condition?.name())).collect();
        assert_eq!((all.len(), BTreeSet::from_iter(all).len()), (500, 3));
    }

    #[test]
    fn one_host_is_often_sick_beside_a_leader() {
        let mut random = RandomSettings::example();
        random.labs["one"].weight = 0;
        let is_sick = |outage: &&GeneratedOutage| {
            let faults: Vec<&Hit> = outage.before.iter().filter(|hit| hit.kind != Kind::Load).collect();
            matches!(faults[..], [hit] if hit.kind.is_subtle() && hit.hosts.len() == 1 && hit.hosts[0] != "leader")
        };
        assert!(outages(&random).iter().filter(is_sick).count() > 40);
    }

    #[test]
    fn repair_by_hand_follows_a_loss() {
        let mut all = outages(&RandomSettings::example());
        all.retain(|outage| outage.before.iter().any(|hit| hit.kind.is_by_hand()));
        assert!(all.len() > 40, "{}", all.len());
        for outage in all {
            let (last, earlier) = outage.before.split_last().unwrap();
            assert!(last.kind.is_by_hand() && earlier.iter().any(|hit| hit.kind.hides()), "{outage}");
        }
    }

    #[test]
    fn faults_come_late_and_in_duties() {
        let moments: Vec<When> =
            outages(&RandomSettings::example()).into_iter().filter_map(|outage| Some(outage.during?.0)).collect();
        assert!(moments.contains(&When::Duty) && moments.contains(&When::Changes(CHANGES)));
    }

    #[test]
    fn seeds_keep_their_first_act() {
        for (seed, words) in [
            (3, "three from h-3: load leader; power_off leader follower-1; online_change follower-2"),
            (5, "one from h-1 with agent: read_only leader; wipe_data leader; @duty damage_data leader"),
            (6, "one: load leader; kill leader; wipe_data leader; @duty stop leader"),
        ] {
            assert!(generate(&RandomSettings::example(), seed).unwrap().to_string().starts_with(words), "{seed}");
        }
    }

    #[test]
    fn half_are_interrupted_and_a_third_come_again() {
        let all = outages(&RandomSettings::example());
        let interrupted = all.iter().filter(|outage| outage.interruption.is_some()).count();
        let again = all.iter().filter(|outage| !outage.again.is_empty()).count();
        assert!((460..540).contains(&interrupted) && (300..370).contains(&again), "{interrupted} {again}");
    }

    #[test]
    fn second_acts_have_the_known_accidents() {
        let all: Vec<String> = outages(&RandomSettings::example()).iter().map(GeneratedOutage::to_string).collect();
        for accident in [
            r"power_off[^@]*; @[2-5] ctrl-c; repair; resume",
            r"; restore-backup; @1 ctrl-c; resume",
            r"; delete-copies; @0 ctrl-c; wipe_data leader follower-1 follower-2; resume",
            r"lose-laptop; reboot [^;]*; take-over",
            r"kill-refloat; .*undo",
            r"restore-backup; .*; delete-copies",
            r"resume; then: .*destroy",
        ] {
            let pattern = regex::Regex::new(accident).unwrap();
            assert!(all.iter().any(|words| pattern.is_match(words)), "{accident}");
        }
    }

    #[test]
    fn chores_need_their_commands() {
        let mut random = RandomSettings::example();
        (random.restore, random.commands.kept) = (None, None);
        let all: Vec<String> = outages(&random).iter().map(GeneratedOutage::to_string).collect();
        assert!(all.iter().all(|words| !words.contains("restore-backup") && !words.contains("delete-copies")));
        assert!(all.iter().any(|words| words.contains("resume")));
    }
}
