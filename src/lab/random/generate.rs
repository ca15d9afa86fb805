//! Makes an outage from a seed. Faults at random seldom need a dangerous recovery, so most outages follow a plot.

use super::fields::Vital;
use super::file::Random;
use super::outage::{Hit, InForce, Kind, Outage, When, roles};

/// The weights of zero to five faults at random.
const FAULTS: [u32; 6] = [1, 5, 6, 4, 2, 2];
/// A fault during the recovery comes after at most this many changes.
const CHANGES: usize = 10;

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
pub fn generate(random: &Random, seed: u64) -> Option<Outage> {
    let mut dice = Dice(seed);
    let (lab, world) = dice.choose(random.labs.iter().map(|lab| (lab, lab.1.weight)))?;
    let all = roles(world.hosts.len()).collect();
    let mut writer = Writer { random, lab, dice, all, in_force: InForce::default(), hits: Vec::new() };
    let plots = PLOTS.len() - usize::from(!writer.has(Kind::is_subtle));
    let plot = writer.dice.choose(PLOTS.into_iter().take(plots)).filter(|_| world.hosts.len() > 1);
    if writer.dice.chance(1, 3) {
        writer.add(|kind| kind == Kind::Load, vec![writer.all[0].clone()]);
    }
    let before = writer.hits.len();
    match plot {
        Some(Plot::Loss) => writer.loss(),
        Some(Plot::Stagger) => writer.stagger(),
        Some(Plot::Sick) => writer.sick(),
        Some(Plot::Chance) | None => {}
    }
    // also if the drill has no fault for the plot
    if writer.hits.len() == before {
        for _ in 0..writer.dice.choose(FAULTS.into_iter().enumerate())? {
            writer.add_any(writer.all.len());
        }
    }
    writer.try_by_hand();
    let during = writer.during();
    let is_from_host = random.from_host && world.inventory.is_none() && seed % 2 == 1;
    let from = writer.dice.some(&world.hosts, usize::from(is_from_host)).pop();
    let condition = writer.dice.choose(random.conditions.iter().map(|it| (*it, 1))).filter(|_| seed % 4 < 2);
    Some(Outage { lab: lab.clone(), from, condition, before: writer.hits, during, chosen: Vec::new() })
}

struct Writer<'a> {
    random: &'a Random,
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

impl Writer<'_> {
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
        if let Some(hit) = fault.filter(|_| !hosts.is_empty()).map(|fault| Hit { hosts, ..fault }) {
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
        let (all, mut hosts) = (self.all.len(), self.all.clone());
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
            let (fault, hosts) = (self.choose(Kind::is_by_hand), self.dice.some(&hosts, 1));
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
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn outages(random: &Random) -> Vec<Outage> {
        (0..1000).map(|seed| generate(random, seed).unwrap()).collect()
    }

    #[test]
    fn seed_fixes_outage() {
        let random = Random::example();
        assert_eq!(outages(&random), outages(&random));
        let different: BTreeSet<String> = outages(&random).iter().map(Outage::to_string).collect();
        assert!(different.len() > 500, "{}", different.len());
    }

    #[test]
    fn words_read_back() {
        let random = Random::example();
        for outage in outages(&random) {
            assert_eq!(random.outage(&outage.to_string()).unwrap(), outage);
        }
    }

    #[test]
    fn only_faults_with_weight_happen() {
        let mut random = Random::example();
        let kinds = |random: &Random| -> BTreeSet<&str> {
            outages(random).iter().flat_map(|outage| outage.hits().map(|hit| hit.kind.name())).collect()
        };
        assert_eq!(kinds(&random).len(), Kind::all().count());
        random.faults.values_mut().for_each(|rule| rule.weight = u32::from(rule.kind == Kind::Reboot));
        assert_eq!(kinds(&random), ["reboot"].into());
    }

    #[test]
    fn most_outages_lose_what_the_service_needs() {
        let mut random = Random::example();
        random.labs["one"].weight = 0;
        random.faults.retain(|_, rule| !rule.kind.is_subtle() && !rule.kind.is_by_hand());
        let lose = |random: &Random, is_fatal: fn(&[bool]) -> bool| {
            let is_lost = |outage: &Outage, role: String| {
                outage.before.iter().any(|hit| hit.kind.takes_data() && hit.hosts.contains(&role))
            };
            let lost = |outage: &Outage| roles(3).map(|role| is_lost(outage, role)).collect::<Vec<_>>();
            outages(random).iter().filter(|outage| is_fatal(&lost(outage))).count()
        };
        assert!(lose(&random, |lost| lost.iter().filter(|is| **is).count() == 2) > 550);
        random.vital = Vital::Leader;
        assert!(lose(&random, |lost| lost[0] && lost.contains(&false)) > 550);
    }

    #[test]
    fn half_start_from_one_host() {
        let mut random = Random::example();
        let from_host = |random: &Random| outages(random).iter().filter(|outage| outage.from.is_some()).count();
        assert_eq!(from_host(&random), 500);
        random.from_host = false;
        assert_eq!(from_host(&random), 0);
    }

    #[test]
    fn half_have_a_condition() {
        let all: Vec<&str> = outages(&Random::example()).iter().filter_map(|it| Some(it.condition?.name())).collect();
        assert_eq!((all.len(), BTreeSet::from_iter(all).len()), (500, 3));
    }

    #[test]
    fn one_host_is_often_sick_beside_a_leader() {
        let mut random = Random::example();
        random.labs["one"].weight = 0;
        let is_sick = |outage: &&Outage| {
            let faults: Vec<&Hit> = outage.before.iter().filter(|hit| hit.kind != Kind::Load).collect();
            matches!(faults[..], [hit] if hit.kind.is_subtle() && hit.hosts.len() == 1 && hit.hosts[0] != "leader")
        };
        assert!(outages(&random).iter().filter(is_sick).count() > 40);
    }

    #[test]
    fn repair_by_hand_follows_a_loss() {
        let mut all = outages(&Random::example());
        all.retain(|outage| outage.hits().any(|hit| hit.kind.is_by_hand()));
        assert!(all.len() > 40, "{}", all.len());
        for outage in all {
            let (last, earlier) = outage.before.split_last().unwrap();
            assert!(last.kind.is_by_hand() && earlier.iter().any(|hit| hit.kind.hides()), "{outage}");
        }
    }

    #[test]
    fn faults_come_late_and_in_duties() {
        let moments: Vec<When> = outages(&Random::example()).into_iter().filter_map(|it| Some(it.during?.0)).collect();
        assert!(moments.contains(&When::Duty) && moments.contains(&When::Changes(CHANGES)));
    }
}
