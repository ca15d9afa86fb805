//! Judges earlier choices again: the hosts of a `pick`, and the `when` and `for_each` of an irreversible change.

use crate::position::when;
use refloat_plan::CurrentItems;
use refloat_runbook::Pick;
use refloat_template::Value;

use super::Recheck;
use super::blame::Blame;
use super::grounds::Ground;
use super::verdict::{Doubt, Finding};

impl<'a> Recheck<'a> {
    /// Doubts a pick that would now leave out one of its hosts.
    pub(super) fn judge_pick(&self, ground: &Ground<'a>, pick: &Pick) -> Option<Finding<'a>> {
        let name = &pick.name.value;
        let picked =
            self.run.log.with_state(|state| Some(state.targets().get(&ground.at.scope.qualified(name))?.0.clone()))?;
        let (hosts, now) = match self.run.choose(&self.renewed(ground), pick) {
            Ok((hosts, _)) if hosts.is_empty() => (hosts, "no host".to_owned()),
            Ok((hosts, _)) => (hosts.clone(), hosts.join(", ")),
            Err(stop) => (Vec::new(), stop.reason.text),
        };
        let dropped = picked.iter().filter(|host| !hosts.contains(host)).map(|host| Some(host.as_str()));
        let text = format!("The choice of `{name}` would differ now.\n  Before: {}\n  Now: {now}", picked.join(", "));
        self.doubt_choice(ground, dropped, text)
    }

    /// Doubts a change that would now be left out, on a host or for an item that is still to come.
    pub(super) fn judge_condition(&self, ground: &Ground<'a>) -> Option<Finding<'a>> {
        let step = ground.step;
        let now = self.renewed(ground);
        let hosts = self.hosts.iter().filter(|host| ground.hosts.contains(host)).map(|host| Some(host.as_str()));
        let hosts: Vec<Option<&str>> = if step.hosts.is_some() { hosts.collect() } else { vec![None] };
        let listed = CurrentItems::of(step, &ground.hosts, &now.scope).ok().flatten().unwrap_or_default();
        let first = if step.flow.for_each.is_some() { self.at.scope.index() } else { None };
        let coming = first.into_iter().flat_map(|first| first..);
        let coming: Vec<CurrentItems> =
            coming.map_while(|index| self.run.progress.loops.items_of(step, Some(index))).collect();
        let mut dropped = Vec::new();
        for host in hosts {
            let key = host.unwrap_or_default();
            let on = host.map(|host| format!(" on {host}")).unwrap_or_default();
            let is_listed = |item: &&Value| listed.iter().any(|items| items.of.get(key) == Some(item));
            let gone = coming.iter().filter_map(|items| items.of.get(key)).filter(|item| !is_listed(item));
            dropped.extend(gone.map(|item| (host, format!("the item {}{on}", item.to_json()))));
            if !when::holds(&now, step, host).unwrap_or(false) {
                dropped.push((host, format!("the step{on}")));
            }
        }
        let what = dropped.iter().map(|(_, what)| what.as_str()).collect::<Vec<_>>().join(", ");
        let text = format!("\"{}\" rests on an earlier reading. A new one would leave out {what}.", step.heading());
        self.doubt_choice(ground, dropped.iter().map(|(host, _)| *host), text)
    }

    /// Doubts a change that an earlier `end` would now keep the run from.
    pub(super) fn judge_end(&self, ground: &Ground<'a>) -> Option<Finding<'a>> {
        let step = ground.step;
        let now = self.renewed(ground);
        let hosts = ground.hosts.iter().map(|host| Some(host.as_str())).chain(step.hosts.is_none().then_some(None));
        let ending = hosts.filter(|host| when::holds(&now, step, *host).unwrap_or(true));
        let text = format!("\"{}\" rests on an earlier reading. A new one would end the run there.", step.heading());
        self.doubt_choice(ground, ending, text)
    }

    fn doubt_choice<'h>(
        &self,
        ground: &Ground<'a>,
        mut dropped: impl Iterator<Item = Option<&'h str>>,
        text: String,
    ) -> Option<Finding<'a>> {
        let changes = self.changes_since_read(ground);
        let is_open = dropped.any(|host| self.blame_readings(ground, host, &changes) != Blame::Own)
            && !self.run.progress.gaps.is_settled(&text);
        is_open.then(|| Finding::Doubt(Doubt { keys: vec![text.clone()], text }))
    }
}
