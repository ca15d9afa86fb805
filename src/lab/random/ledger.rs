//! Accounts for the acknowledged values: which are missing, and why.

use std::collections::BTreeSet;

use super::record::Disks;

#[derive(Default)]
pub(super) struct Ledger {
    /// The last listing, and how many values were acknowledged before it.
    listed: Option<(usize, Disks)>,
    /// The values on no reachable intact disk.
    out_of_reach: BTreeSet<u32>,
    /// The values that were out of reach when a person agreed to lose data.
    given_up: BTreeSet<u32>,
    /// The values that a working service lost without refloat.
    by_itself: BTreeSet<u32>,
    /// The values that the last read lacked.
    missing: BTreeSet<u32>,
}

/// The missing values, by reason.
#[derive(Default)]
pub(super) struct Losses {
    pub(super) by_itself: usize,
    pub(super) announced: usize,
    /// Out of reach, but lost without a warning.
    pub(super) unannounced: usize,
    /// A reachable intact disk had them.
    pub(super) avoidable: usize,
}

/// Whether refloat has changed a host.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Changed {
    #[default]
    Never,
    BeforeLastFault,
    SinceLastFault,
}

impl Ledger {
    /// Records a listing. A fault has just taken the data of the hosts in `taken`. A value that is absent for any other reason
    /// is still expected: a runbook may have moved it.
    pub(super) fn list(&mut self, acknowledged: &[u32], disks: &Disks, taken: &[String]) {
        for (at, value) in acknowledged.iter().enumerate() {
            let had = |disks: &Disks, host: &String| disks.get(host).is_some_and(|values| values.contains(value));
            let is_excused =
                |(known, before): &(usize, Disks)| taken.iter().any(|host| at >= *known || had(before, host));
            if disks.values().any(|values| values.contains(value)) {
                self.out_of_reach.remove(value);
            } else if self.listed.as_ref().is_none_or(is_excused) {
                self.out_of_reach.insert(*value);
            }
        }
        self.listed = Some((acknowledged.len(), disks.clone()));
    }

    /// Records that a person agreed to lose the values that are out of reach.
    pub(super) fn give_up(&mut self) {
        self.given_up.extend(&self.out_of_reach);
    }

    /// Records the values of a working service.
    pub(super) fn read(&mut self, acknowledged: &[u32], values: &BTreeSet<u32>, changed: Changed) {
        self.missing = acknowledged.iter().copied().filter(|value| !values.contains(value)).collect();
        self.by_itself.retain(|value| self.missing.contains(value));
        match changed {
            Changed::Never => self.by_itself.extend(&self.missing),
            Changed::BeforeLastFault => {
                let taken = self.missing.intersection(&self.out_of_reach);
                self.by_itself.extend(taken.filter(|value| !self.given_up.contains(*value)));
            }
            Changed::SinceLastFault => {}
        }
    }

    pub(super) fn losses(&self) -> Losses {
        let mut losses = Losses::default();
        for value in &self.missing {
            if self.by_itself.contains(value) {
                losses.by_itself += 1;
            } else if self.given_up.contains(value) {
                losses.announced += 1;
            } else if self.out_of_reach.contains(value) {
                losses.unannounced += 1;
            } else {
                losses.avoidable += 1;
            }
        }
        losses
    }
}
