//! Compares what the coming changes do by the recorded readings with what they would do by new ones.

use indexmap::IndexMap;

use crate::position::WalkPosition;
use crate::position::when::{self, WhenResult};
use refloat_action::PlaceholderPolicy;
use refloat_inventory::HostName;
use refloat_plan::{self as plan, CurrentItems, HostValues};
use refloat_runbook::{Step, StepBody};

use super::Recheck;
use super::readings::keep;

/// What a step does: each of its hosts and items, with the rendered action.
type Effects = Vec<(Option<String>, String)>;

impl<'a> Recheck<'a> {
    /// The first coming step that would do something else at the `renewed` place.
    pub(super) fn first_outdated_step(&self, renewed: &WalkPosition) -> Option<&'a Step> {
        let recorded = self.coming_effects(self.at);
        let differing = self.coming_effects(renewed).into_iter().find(|(n, now)| recorded.get(n) != Some(now));
        differing.map(|(n, _)| self.all[n])
    }

    /// The effects of the coming steps, by their position. All that follows from the readings is computed anew.
    fn coming_effects(&self, at: &WalkPosition) -> IndexMap<usize, Effects> {
        let scope = at.scope.ahead().of_items(at.scope.items().cloned());
        let first = self.position(&self.step.path);
        let mut all = IndexMap::new();
        for (n, step) in self.all.iter().enumerate().filter(|(_, step)| self.run.skips.reason(step).is_none()) {
            let at = &at.with(scope.around(&step.path));
            let hosts = wanted_hosts(at, step);
            self.derive(at, step, &hosts);
            let is_coming = n >= first || step.encloses(&self.step.path);
            if is_coming && step.and_inside().iter().any(|inner| inner.changes_hosts()) {
                all.insert(n, self.effects(at, step, hosts));
            }
        }
        all
    }

    /// Sets what a step derives from earlier values: the outputs of a `set`, the hosts of a `pick`, or the params of a `use`.
    fn derive(&self, at: &WalkPosition, step: &Step, hosts: &[Option<String>]) {
        match &step.body {
            StepBody::Controller(action) if !step.is_reading() && !step.flow.has_items() => {
                for host in hosts {
                    let made = action.render(&HostValues::new(&at.scope, host.as_deref(), None));
                    keep(at, step, host.as_deref(), made.map(|made| made.outputs).map_err(|why| why.to_string()));
                }
            }
            StepBody::Pick(picks) if !hosts.is_empty() => {
                for pick in picks {
                    if let Ok((chosen, _)) = self.run.choose(at, pick) {
                        at.scope.pick(&pick.name.value, chosen.into_iter().map(HostName::from).collect());
                    }
                }
            }
            StepBody::Use(uses) => {
                // a param that is not known yet keeps its value
                let _ = at.scope.begin(&step.path, uses.hosts.map(|_| hosts.iter().flatten().cloned().collect()));
            }
            _ => {}
        }
    }

    fn effects(&self, at: &WalkPosition, step: &Step, hosts: Vec<Option<String>>) -> Effects {
        let names: Vec<String> = hosts.iter().flatten().cloned().collect();
        let places = match CurrentItems::of(step, &names, &at.scope) {
            Ok(Some(lists)) => lists.into_iter().map(|items| at.of_item(items)).collect(),
            _ => vec![at.same()],
        };
        let mut effects: Effects = hosts.into_iter().map(|host| (host, String::new())).collect();
        for at in places {
            let items = at.scope.items().into_iter().flat_map(|items| &items.of);
            effects.extend(items.map(|(host, item)| (Some(host.clone()), item.to_json().to_string())));
            // a backup is made again anyway, with whatever the host has by then
            let StepBody::Action(action) = &step.body else { continue };
            if self.run.plan.runbook.is_backup(step) {
                continue;
            }
            for placement in at.placements(step, &names).unwrap_or_default() {
                let ready = plan::prepare(&**action, step, &placement, &at.scope, PlaceholderPolicy::Anywhere);
                effects.push((Some(placement.to_string()), ready.map(|ready| ready.body()).unwrap_or_default()));
            }
        }
        effects
    }
}

/// The hosts of a step that its `when` does not rule out; `None` stands for a step without hosts.
fn wanted_hosts(at: &WalkPosition, step: &Step) -> Vec<Option<String>> {
    let mut hosts = match &step.hosts {
        Some(hosts) => at.scope.subjects(hosts).unwrap_or_default().into_iter().map(Some).collect(),
        None => vec![None],
    };
    hosts.retain(|host| !matches!(when::eval(at, step, host.as_deref()), Ok(WhenResult::False)));
    hosts
}
