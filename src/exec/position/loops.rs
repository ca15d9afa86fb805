//! The items and rounds of the loops that the walk has entered.

use std::collections::HashMap;

use refloat_base::sync::Mutex;
use refloat_plan::CurrentItems;
use refloat_runbook::Step;

use super::{WalkPosition, is_within};

/// The items of each `for_each` and the rounds of each `repeat` so far, by the path of its step.
#[derive(Debug, Default)]
pub(crate) struct LoopItems(Mutex<HashMap<String, Vec<CurrentItems>>>);

impl LoopItems {
    /// Adds items, in order. Those of an earlier batch stay, since its hosts may be undone.
    pub(crate) fn insert(&self, path: &str, lists: impl IntoIterator<Item = CurrentItems>) {
        let mut loops = self.0.lock();
        let known = loops.entry(path.to_owned()).or_default();
        for items in lists {
            match known.get_mut(items.index as usize) {
                Some(known) => known.of.extend(items.of),
                None => known.push(items),
            }
        }
    }

    /// The place of a round. Of the step's `hosts`, only those of the round take part.
    pub(crate) fn enter_round(
        &self,
        at: &WalkPosition,
        step: &Step,
        hosts: &[String],
        round: CurrentItems,
    ) -> WalkPosition {
        self.insert(&step.path, [round.clone()]);
        let own = hosts_with(step, hosts, &round);
        let at = at.of_item(round).without(hosts.iter().filter(|host| !own.contains(host)).cloned());
        for id in ids_within(&at, step) {
            at.scope.open(id, if id == step.id.value { &own } else { &[] });
        }
        at
    }

    /// Returns the place in the scope of a step, for one of its items.
    pub(crate) fn place_of(&self, at: &WalkPosition, step: &Step, item: Option<u32>) -> WalkPosition {
        let scope = at.scope.around(&step.path);
        at.with(
            self.find(step, item)
                .map_or_else(|| scope.of_items(None), |(path, items)| scope.back_at_item(&path, items)),
        )
    }

    /// Returns the item with this index in the innermost loop around a step.
    pub(crate) fn items_of(&self, step: &Step, item: Option<u32>) -> Option<CurrentItems> {
        Some(self.find(step, item)?.1)
    }

    /// The same with the path of that loop.
    fn find(&self, step: &Step, item: Option<u32>) -> Option<(String, CurrentItems)> {
        let loops = self.0.lock();
        let around = loops.iter().filter(|(path, _)| is_within(&step.path, path));
        let (path, lists) = around.max_by_key(|(path, _)| path.len())?;
        Some((path.clone(), lists.get(usize::try_from(item?).ok()?)?.clone()))
    }
}

/// Returns the IDs of a step and its members, whose outputs are kept for each item.
pub(crate) fn ids_within<'a>(at: &'a WalkPosition, step: &Step) -> Vec<&'a str> {
    let within = at.scope.book().own_steps().into_iter().filter(|other| is_within(&other.path, &step.path));
    within.map(|other| other.id.value.as_str()).collect()
}

/// Returns the hosts that have this item.
pub(crate) fn hosts_with(step: &Step, hosts: &[String], items: &CurrentItems) -> Vec<String> {
    let has = |host: &&String| step.hosts.is_some() && items.of.contains_key(*host);
    hosts.iter().filter(has).cloned().collect()
}
