//! The recent states of a cluster, and how long it was in them. Pure.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use refloat_base::clock::Timestamp;
use refloat_base::health::Health;

/// The most changes that a reading keeps.
const KEPT: usize = 100;

/// The states, the oldest first. Before those, the cluster counts as healthy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HealthSpells(Vec<Spell>);

/// The first and the last of the readings in a row that found one state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Spell {
    state: Health,
    first: Timestamp,
    last: Timestamp,
}

impl HealthSpells {
    /// Notes a reading.
    pub fn add(&mut self, at: Timestamp, state: Health) {
        // a clock may have been set back
        self.0.retain(|spell| spell.first <= at);
        match self.0.last_mut() {
            Some(spell) if spell.state == state => spell.last = at,
            None if state == Health::Healthy => {}
            _ => self.0.push(Spell { state, first: at, last: at }),
        }
        self.0.drain(..self.0.len().saturating_sub(KEPT));
    }

    pub fn last_change(&self) -> Option<Timestamp> {
        self.0.last().map(|spell| spell.first)
    }

    /// The length of each unbroken time in this state or a worse one, between two moments. Such a time ends with the
    /// next better reading, but at most `unseen` after its own last one.
    pub fn at_least(&self, state: Health, [from, to]: [Timestamp; 2], unseen: Duration) -> Vec<Duration> {
        let turns: Vec<&[Spell]> = self.0.chunk_by(|one, next| (one.state >= state) == (next.state >= state)).collect();
        let ends = turns.iter().skip(1).map(|turn| turn[0].first).chain([to]);
        let bad = turns.iter().zip(ends).filter(|(turn, end)| turn[0].state >= state && *end >= from);
        bad.map(|(turn, end)| {
            let unwatched = end.since(turn[turn.len() - 1].last).saturating_sub(unseen);
            end.since(from.max(turn[0].first)).saturating_sub(unwatched)
        })
        .collect()
    }
}
