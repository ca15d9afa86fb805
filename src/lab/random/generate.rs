//! Makes an outage from a seed.

use super::file::Random;
use super::outage::{Hit, InForce, Kind, Outage};

/// The weights of zero to five faults.
const FAULTS: [u32; 6] = [1, 5, 6, 4, 2, 2];
/// One in this many outages has a fault during its recovery.
const DURING: usize = 6;
/// That fault comes after at most this many changes.
const CHANGES: usize = 3;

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
    let (all, mut in_force, mut before) = (&world.hosts, InForce::default(), Vec::new());
    for _ in 0..dice.choose(FAULTS.into_iter().enumerate())? {
        let Some(hit) = hit(&mut dice, random, all, &in_force, all.len()) else { break };
        in_force.add(&hit);
        before.push(hit);
    }
    let is_disturbed = !before.is_empty() && dice.below(DURING) == 0;
    let during = if is_disturbed { hit(&mut dice, random, all, &in_force, 1) } else { None };
    Some(Outage { lab: lab.clone(), before, during: during.map(|hit| (1 + dice.below(CHANGES), hit)) })
}

/// A fault on at most `most` hosts that have power; `None` if there can be none.
fn hit(dice: &mut Dice, random: &Random, all: &[String], in_force: &InForce, most: usize) -> Option<Hit> {
    let possible = random.faults.iter().filter(|(kind, _)| **kind != Kind::Partition || all.len() > 1);
    let kind = dice.choose(possible.map(|(kind, rule)| (*kind, rule.weight)))?;
    let mut hosts: Vec<String> = all.iter().filter(|host| !in_force.is_off(host)).cloned().collect();
    let most = most.min(hosts.len()).min(all.len() - usize::from(kind == Kind::Partition));
    // a fault on all hosts leaves little to decide
    let count = dice.choose((1..=most).map(|count| (count, if count == all.len() { 1 } else { 3 })))?;
    while hosts.len() > count {
        hosts.remove(dice.below(hosts.len()));
    }
    Some(Hit { kind, hosts })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn outages(random: &Random) -> Vec<Outage> {
        (0..500).map(|seed| generate(random, seed).unwrap()).collect()
    }

    #[test]
    fn seed_fixes_outage() {
        let random = Random::example();
        assert_eq!(outages(&random), outages(&random));
        let different: BTreeSet<String> = outages(&random).iter().map(Outage::to_string).collect();
        assert!(different.len() > 300, "{}", different.len());
    }

    #[test]
    fn outages_cover_all_faults() {
        let all = outages(&Random::example());
        let lengths: BTreeSet<usize> = all.iter().map(|outage| outage.before.len()).collect();
        assert_eq!(lengths, (0..=5).collect::<BTreeSet<_>>());
        for kind in Kind::ALL {
            assert!(all.iter().flat_map(|outage| &outage.before).any(|hit| hit.kind == kind), "{kind:?}");
        }
        assert!((40..130).contains(&all.iter().filter(|outage| outage.during.is_some()).count()));
    }

    #[test]
    fn outages_are_possible() {
        let random = Random::example();
        for outage in outages(&random) {
            assert_eq!(random.outage(&outage.to_string()).unwrap(), outage);
            let mut in_force = InForce::default();
            for hit in outage.before.iter().chain(outage.during.iter().map(|(_, hit)| hit)) {
                assert!(!hit.hosts.iter().any(|host| in_force.is_off(host)), "{outage}");
                in_force.add(hit);
            }
        }
    }

    #[test]
    fn weight_zero_is_never_chosen() {
        let mut random = Random::example();
        random.labs["one"].weight = 0;
        random.faults[&Kind::Kill].weight = 0;
        for outage in outages(&random) {
            assert!(outage.lab == "three" && outage.before.iter().all(|hit| hit.kind != Kind::Kill), "{outage}");
        }
    }
}
