//! The recent states of a cluster, and how long it was in them. Pure.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use refloat_base::clock::Timestamp;
use refloat_base::health::Health;

/// The most changes that a reading keeps.
const KEPT: usize = 100;

/// The first reading of each state, the oldest first. Before those, the cluster counts as healthy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spells(Vec<(Timestamp, Health)>);

impl Spells {
    /// Notes a reading, if its state is new.
    pub fn add(&mut self, at: Timestamp, state: Health) {
        // a clock may have been set back
        self.0.retain(|(began, _)| *began <= at);
        if self.0.last().map_or(Health::Healthy, |(_, last)| *last) != state {
            self.0.push((at, state));
            self.0.drain(..self.0.len().saturating_sub(KEPT));
        }
    }

    pub fn last_change(&self) -> Option<Timestamp> {
        self.0.last().map(|(began, _)| *began)
    }

    /// The length of each unbroken time in this state or a worse one, between two moments.
    pub fn at_least(&self, state: Health, from: Timestamp, to: Timestamp) -> Vec<Duration> {
        let mut turns: Vec<_> = self.0.iter().map(|(began, own)| (*began, *own >= state)).collect();
        turns.dedup_by_key(|(_, is_bad)| *is_bad);
        let ends = turns.iter().skip(1).map(|(began, _)| *began).chain([to]);
        let bad = turns.iter().zip(ends).filter(|((_, is_bad), end)| *is_bad && *end >= from);
        bad.map(|((began, _), end)| end.since(from.max(*began))).collect()
    }
}
