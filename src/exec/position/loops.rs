//! The items and rounds of the loops that the walk has entered.

use std::collections::HashMap;

use refloat_base::sync::Mutex;
use refloat_plan::CurrentItems;
use refloat_runbook::{Runbook, Step};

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

    /// Returns the place in which a step was opened in this pass, for these of its hosts.
    pub(crate) fn place_in_pass(&self, at: &WalkPosition, step: &Step, pass: &[u32], hosts: &[&str]) -> WalkPosition {
        let mut item = None;
        let mut depth = 0;
        for group in at.scope.plan().runbook.around(step) {
            if group.flow.has_items() {
                item = pass.get(depth).copied();
            }
            depth += loop_count(group);
        }
        let place = self.place_of(at, step, if step.flow.has_items() { None } else { item });
        place.with(place.scope.back_in_pass(step, pass)).back_at(step, pass, hosts)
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

/// How many indexes a step adds to the pass of the steps inside it: that of its item, and then that of its batch.
pub(crate) fn loop_count(step: &Step) -> usize {
    usize::from(step.flow.has_items()) + usize::from(step.flow.rolling.is_some())
}

/// Sorts as the walk reaches steps, through their items and batches. A group stands after its members, where it ends.
pub(crate) fn walk_order(book: &Runbook, path: &str, mut pass: &[u32]) -> Vec<usize> {
    let mut order = Vec::new();
    for (position, step) in book.all_steps().into_iter().enumerate().filter(|(_, step)| is_within(path, &step.path)) {
        let (own, rest) = pass.split_at(loop_count(step).min(pass.len()));
        order.push(position);
        order.extend(own.iter().map(|index| *index as usize));
        if step.path == path && !step.members().is_empty() {
            order.push(usize::MAX);
        }
        pass = rest;
    }
    order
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
