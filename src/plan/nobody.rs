//! Finds guards that would ask no host, and changes that would reach none. Both refuse a run, unless the runbook allows none.

use refloat_action::guard::GuardKind;
use refloat_base::diag::Diagnostics;
use refloat_inventory::{Inventory, Selector};
use refloat_runbook::{HOSTS, Runbook, Step, StepBody};
use refloat_template::Expr;

use super::RunScope;
use super::condition::{Condition, condition};
use super::part::default_hosts;

fn vacant(hosts: &str) -> String {
    format!(
        "`{hosts}` has no hosts, so nobody was asked; if that is right, choose its hosts with `pick` and `at_least: 0`"
    )
}

/// The group or target to which an expression narrows a guard: `"backup" in host.groups`, or `targets.backup.all(…)`.
fn hosts_of(expression: &str) -> Option<&str> {
    let group = expression.trim().strip_suffix(" in host.groups").map(|name| name.trim_matches(['"', '\'']));
    group.or_else(|| Some(expression.trim().strip_prefix("targets.")?.split_once(".all(")?.0))
}

/// The empty group that is all of a selector, by its own name or by that of a target.
fn empty_group<'a>(selector: &'a Selector, book: &'a Runbook, inventory: &Inventory) -> Option<&'a str> {
    let name = selector.single_name().filter(|name| !book.params.contains_key(*name))?;
    match book.targets.get(name) {
        Some(target) if target.selector.single_name() != Some(name) => empty_group(&target.selector, book, inventory),
        _ => inventory.group(name)?.hosts.is_empty().then_some(name),
    }
}

/// Only warnings, since the group may have hosts by the time of the run.
pub(super) fn warn_of_empty_groups(steps: &[Step], book: &Runbook, inventory: &Inventory, diags: &Diagnostics) {
    for step in steps.iter().filter(|step| step.when.is_empty() && step.must_not_be_dropped()) {
        if let Some(group) = step.hosts.as_ref().and_then(|hosts| empty_group(hosts, book, inventory)) {
            diags
                .warning("empty-group", step.id.span, format!("`{group}` has no hosts, so a run would be refused"))
                .help("if it may be empty, choose its hosts with `pick` and `at_least: 0`");
        } else if let StepBody::Group(members) = &step.body {
            warn_of_empty_groups(members, book, inventory, diags);
        }
    }
}

impl RunScope {
    /// Why a guard on these hosts would ask nobody; `None` if there are some, or if the runbook allows none.
    pub fn nobody(&self, selector: &Selector) -> Option<String> {
        let is_vacant = self.resolve(selector).is_ok_and(|hosts| hosts.is_empty()) && !self.may_be_empty(selector);
        is_vacant.then(|| vacant(&selector.text()))
    }

    /// The same for the hosts that a step's guards name in any other way than by its `hosts`.
    pub fn nobody_inside(&self, step: &Step) -> Option<String> {
        let mut selectors = step.own_guards().iter().filter_map(|guard| guard.kind.judged()).chain(&step.flow.run_on);
        selectors.find_map(|hosts| self.nobody(hosts)).or_else(|| self.nobody_named(step))
    }

    /// The same for the hosts that a guard names in an expression.
    pub fn nobody_named(&self, step: &Step) -> Option<String> {
        if step.own_guards().is_empty() { None } else { self.empty_name(step).map(vacant) }
    }

    /// Why a change, a gate or a group with one would be left out for want of hosts, though the runbook does not allow that.
    pub fn dropped(&self, step: &Step) -> Option<String> {
        if !step.must_not_be_dropped() || matches!(condition(step, None, self), Condition::Fails(_)) {
            return None;
        }
        let mut selectors = step.hosts.iter().filter(|hosts| !self.is_rest_of_some(hosts)).chain(&step.flow.run_on);
        let empty = selectors.find(|hosts| self.nobody(hosts).is_some()).map(Selector::text);
        if let Some(name) = empty.or_else(|| self.empty_name(step).map(str::to_owned)) {
            return Some(format!(
                "`{name}` has no hosts, so this step would be left out; if it may be empty, choose its hosts with `pick` and `at_least: 0`"
            ));
        }
        let hosts = step.hosts.as_ref()?;
        let all = self.resolve(hosts).ok()?;
        let is_cut = !all.is_empty() && !all.iter().any(|host| self.plan().limit.admits(host));
        is_cut.then(|| format!("--limit leaves out all of `{}`, so this step would be left out", hosts.text()))
    }

    /// Whether a selector takes positions in a name that has hosts, as `web[1:]` does after a canary. One host leaves no rest.
    fn is_rest_of_some(&self, selector: &Selector) -> bool {
        match (selector.positions_in(), selector.single_name()) {
            (Some(name), _) => {
                self.resolve(&Selector::named(name, selector.span())).is_ok_and(|hosts| !hosts.is_empty())
            }
            (None, Some(name)) => self.book().targets.get(name).is_some_and(|target| {
                target.selector.single_name() != Some(name) && self.is_rest_of_some(&target.selector)
            }),
            (None, None) => false,
        }
    }

    /// The empty group or target to which an expression narrows a step.
    fn empty_name<'s>(&self, step: &'s Step) -> Option<&'s str> {
        let guards = step.own_guards();
        let each = step.flow.for_each.iter().flat_map(Expr::references).filter_map(|read| match read.path.as_slice() {
            [root, name] if root == "targets" => Some(name.as_str()),
            _ => None,
        });
        let said = guards.iter().flat_map(|guard| match &guard.kind {
            GuardKind::That(all) | GuardKind::Every(_, all) => all.as_slice(),
            _ => &[],
        });
        let mut names = each.chain(said.chain(&step.when).filter_map(|one| hosts_of(one.source())));
        let name = names.find(|name| self.allows_none(name) == Some(false))?;
        (!matches!(condition(step, None, self), Condition::Fails(_))).then_some(name)
    }

    /// The same for a step: a guard, or a group or part that only asks. A `wait` for a change on the same hosts needs none.
    pub fn unasked(&self, step: &Step) -> Option<String> {
        let hosts = step.hosts.as_ref()?;
        let inside = step.and_inside();
        let why = self.nobody(hosts)?;
        let asks = inside.iter().any(|one| !one.own_guards().is_empty());
        let has_change =
            |other: &&Step| other.hosts.as_ref().is_some_and(|own| own.text() == hosts.text()) && other.changes_hosts();
        let mut earlier = self.book().own_steps().into_iter().take_while(|other| other.path != step.path);
        let follows_change = matches!(step.body, StepBody::Wait(_)) && earlier.any(|other| has_change(&other));
        let is_wanted = !matches!(condition(step, None, self), Condition::Fails(_));
        (asks && is_wanted && !follows_change && !inside.iter().any(|one| one.changes_hosts())).then_some(why)
    }

    /// Whether a step is certain to come: its `when` holds, or only chooses among its hosts.
    pub fn is_certain(&self, step: &Step) -> bool {
        let reads = step.when.iter().flat_map(Expr::references);
        let mut roots = reads.filter_map(|read| read.path.first());
        match condition(step, None, self) {
            Condition::Holds => true,
            Condition::Fails(_) => false,
            Condition::Unknown(_) => roots.all(|root| ["host", "vars", "params"].contains(&root.as_str())),
        }
    }

    /// Whether a selector depends on a choice that may be none, and on no empty group of the inventory.
    pub fn may_be_empty(&self, selector: &Selector) -> bool {
        let names = selector.names();
        let allowed: Vec<Option<bool>> = names.iter().map(|name| self.allows_none(name)).collect();
        selector.text().is_empty() || allowed.contains(&Some(true)) && !allowed.contains(&Some(false))
    }

    /// Whether the runbook allows a name to have no hosts; `None` if the name says nothing about that.
    fn allows_none(&self, name: &str) -> Option<bool> {
        let book = self.book();
        let hosts = self.target(name).and_then(Result::ok);
        let is_empty = hosts.as_ref().is_some_and(Vec::is_empty);
        // a name that has hosts is not the cause of an empty selector, but another outage may leave it none
        let through = |scope: &Self, selector: &Selector| {
            if scope.may_be_empty(selector) { Some(true) } else { is_empty.then_some(false) }
        };
        // a pick may choose none, or leave none over, as in `members:!up`
        if book.picks().any(|(_, pick)| pick.name.value == name) {
            return Some(true);
        }
        let param = book.params.get(name).filter(|param| param.limits.kind.value.is_target());
        if param.is_some_and(|param| param.limits.optional || param.limits.min == Some(0.0)) {
            return Some(true);
        }
        if let Some((step, uses, _)) = self.plan().runbook.parts().find(|(step, ..)| step.path == self.part) {
            let given = if name == HOSTS { uses.hosts.and(step.hosts.as_ref()) } else { None };
            if let Some(selector) = given.or_else(|| uses.params.get(name)?.hosts.as_ref()) {
                return through(&self.around(&step.path), selector);
            }
        }
        match (param, book.targets.get(name)) {
            // the operator has given none, unless the default is an empty group
            (Some(param), _) => {
                let is_empty_group =
                    |name: &str| self.plan().inventory.group(name).is_some_and(|group| group.hosts.is_empty());
                let default = default_hosts(param).map(|default| default.names()).unwrap_or_default();
                is_empty.then(|| !default.iter().any(|name| is_empty_group(name)))
            }
            (None, Some(target)) if target.selector.names().iter().all(|own| own.value != name) => {
                through(self, &target.selector)
            }
            _ => self.plan().inventory.group(name).filter(|group| group.hosts.is_empty()).map(|_| false),
        }
    }
}
