//! Applies the waits of an inventory to the findings of a round. Pure.
//!
//! Only a check that the server can repeat waits, since nothing would confirm another one.

use std::collections::{BTreeMap, HashSet};

use super::findings::{CheckRound, Finding, RunbookCheck};
use super::message::Topic;
use super::served::ServerNote;
use super::waits::{CheckNews, RepeatableCheck, Waits};
use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::secret::MASK;

/// The waits of an inventory, and the server that repeats their checks.
pub(super) struct Waiting<'a> {
    pub waits: &'a mut Waits,
    pub server: &'a ServerNote,
}

/// A check of the round that can wait.
struct Repeatable {
    id: Digest,
    repeat: RepeatableCheck,
    /// Its own end. A call may report a check twice.
    at: Timestamp,
}

impl Waiting<'_> {
    /// Lets no new finding lead whose check has yet to fail for long enough. An outage that nothing doubts does not wait.
    pub(super) fn keep_failures_back(&mut self, round: &CheckRound<'_>, told: &[&Finding], found: &mut [Finding]) {
        let told: HashSet<_> = told.iter().map(|old| old.identity()).collect();
        let mut new: Vec<&mut Finding> =
            found.iter_mut().filter(|one| one.leads && !told.contains(&one.identity())).collect();
        let checks = self.repeatable(round);
        let mut waiting = HashSet::new();
        for Repeatable { id, repeat, at } in &checks {
            let own = || new.iter().filter(|one| one.check == *id);
            let can_wait = own().next().is_some() && own().all(|one| one.topic != Topic::Outage || one.is_doubted);
            if can_wait && !self.waits.confirm(repeat, CheckNews::Failure, *at, self.server.lasting) {
                waiting.insert(*id);
            }
        }
        // a message names all runbooks that its cause blocks
        let certain = new.iter().filter(|one| !waiting.contains(&one.check));
        let certain: HashSet<(Topic, String)> = certain.map(|one| (one.topic, one.cause.clone())).collect();
        new.retain(|one| !certain.contains(&(one.topic, one.cause.clone())));
        for check in checks.iter().filter(|check| new.iter().all(|one| one.check != check.id)) {
            self.waits.end(&check.repeat, CheckNews::Failure);
        }
        for one in new {
            one.leads = false;
        }
    }

    /// Finds each outage again that the round `ends`, until it has been over for long enough.
    pub(super) fn keep_pages_open(
        &mut self,
        round: &CheckRound<'_>,
        told: &[&Finding],
        found: &mut Vec<Finding>,
        ends: impl Fn(&Finding) -> bool,
    ) {
        for Repeatable { id, repeat, at } in self.repeatable(round) {
            let outages = told.iter().copied().filter(|old| old.topic == Topic::Outage && old.check == id);
            let is_over = |old: &&Finding| {
                ends(old) && !found.iter().any(|one| one.check == id && one.identity() == old.identity())
            };
            let over: Vec<Finding> = outages.filter(is_over).cloned().collect();
            if over.is_empty() {
                self.waits.end(&repeat, CheckNews::Recovery);
            } else if !self.waits.confirm(&repeat, CheckNews::Recovery, at, self.server.lasting) {
                found.extend(over);
            }
        }
    }

    fn repeatable(&self, round: &CheckRound<'_>) -> Vec<Repeatable> {
        let offered = round.checks.iter().filter(|check| self.server.runbooks.iter().any(|name| name == check.runbook));
        offered.filter_map(|check| Repeatable::of(check, round)).collect()
    }
}

impl Repeatable {
    /// A terminal may have given options that the server lacks: a limit, a secret, or what has made its files invalid.
    fn of(check: &RunbookCheck<'_>, round: &CheckRound<'_>) -> Option<Self> {
        let mut params = BTreeMap::new();
        let mut at = round.at;
        let mut is_plain = false;
        if check.result.is_ok() {
            let state = check.complete()?;
            let origin = state.header().origin.as_ref()?;
            let pairs = origin.params.iter().filter_map(|pair| pair.as_str().split_once('='));
            if origin.params.iter().any(|pair| pair.as_str().contains(MASK)) {
                return None;
            }
            params.extend(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
            at = state.last_at();
            is_plain = origin.params.is_empty() && origin.limit.is_none();
        }
        let repeat = RepeatableCheck { runbook: check.runbook.to_owned(), params };
        (is_plain || round.server.is_some()).then(|| Self { id: check.id(), repeat, at })
    }
}
