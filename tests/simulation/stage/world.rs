//! The state of all hosts, as far as the commands of a generated runbook see it.

use std::collections::{BTreeMap, BTreeSet};

use crate::story::book::{Host, Id, Loop};
use crate::story::{WorldChange, WorldChangeKind, yaml};

/// What a change leaves behind: its step, the host that it is about, and its item.
pub type Effect = (Id, Host, String);

#[derive(Clone, Debug, Default)]
pub struct World {
    pub effects: BTreeSet<Effect>,
    /// The effects that have gone without an undo.
    pub lost: BTreeSet<Effect>,
    /// The guards that do not hold.
    pub sick: BTreeSet<(Id, Host)>,
    readings: BTreeMap<(Id, Host), u8>,
    /// The backups whose data has been written to since their last copy.
    pub unsaved: BTreeSet<(Id, Host)>,
    /// The number of changes that no run has made, since the first run began.
    pub moves: usize,
}

impl World {
    pub fn at_start(changes: &[WorldChange]) -> Self {
        let mut world = Self::default();
        for change in changes {
            world.apply(*change);
        }
        Self { moves: 0, ..world }
    }

    pub fn reading(&self, gather: Id, host: Host) -> u8 {
        self.readings.get(&(gather, host)).copied().unwrap_or_default()
    }

    pub fn apply(&mut self, WorldChange { step, host, kind }: WorldChange) {
        self.moves += 1;
        match kind {
            WorldChangeKind::FallsSick => drop(self.sick.insert((step, host))),
            WorldChangeKind::Reads(variant) => drop(self.readings.insert((step, host), variant)),
            WorldChangeKind::TakesWrites => drop(self.unsaved.insert((step, host))),
            WorldChangeKind::GainsEffect => {
                let items = Loop::written_items(1).into_iter().chain([yaml::NOTHING.to_owned()]);
                self.effects.extend(items.map(|item| (step, host, item)));
            }
            WorldChangeKind::LosesEffect => {
                self.lost.extend(self.effects.extract_if(.., |(of, on, _)| (*of, *on) == (step, host)));
            }
        }
    }

    /// A person mends what makes guards fail.
    pub fn mend(&mut self) {
        self.moves += usize::from(!self.is_sound());
        self.sick.clear();
        self.effects.append(&mut self.lost);
    }

    pub fn is_sound(&self) -> bool {
        self.sick.is_empty() && self.lost.is_empty()
    }
}
