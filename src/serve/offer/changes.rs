//! Finds the hosts that a runbook can change, whatever its params and picks come to be. Pure.

use std::collections::HashSet;

use indexmap::{IndexMap, IndexSet};

use refloat_base::diag::Diagnostics;
use refloat_inventory::{HostName, Inventory, NameMeaning, Selector, SelectorNames};
use refloat_plan::named_hosts;
use refloat_runbook::{HOSTS, OnFailure, Param, Runbook, Step, StepBody, UseStep};

/// The hosts of the groups that a runbook applies to.
pub(super) fn in_groups(book: &Runbook, inventory: &Inventory) -> Vec<HostName> {
    book.applies_to.iter().filter_map(|needed| named_hosts(&needed.group, inventory)).flatten().collect()
}

/// The hosts that it is meant to change. A param without `of` stands for its default, or else for the runbook's groups.
pub(super) fn meant(book: &Runbook, inventory: &Inventory) -> Vec<HostName> {
    let usual =
        |scope: &Scope<'_>, param: &Param| scope.default_of(param).unwrap_or_else(|| in_groups(book, inventory));
    Changes::of(book, inventory, usual).all.into_iter().collect()
}

/// The hosts that one person can change with it. A param without `of` stands for any host.
pub(super) fn unapproved(book: &Runbook, inventory: &Inventory) -> Vec<HostName> {
    Changes::of(book, inventory, |_, _| inventory.all_hosts()).unapproved.into_iter().collect()
}

#[derive(Default)]
struct Changes {
    all: IndexSet<HostName>,
    /// Those that a run can change before it has passed a gate with approvers.
    unapproved: IndexSet<HostName>,
}

impl Changes {
    /// `unbounded` gives the hosts of a param without `of`.
    fn of(book: &Runbook, inventory: &Inventory, unbounded: impl Fn(&Scope<'_>, &Param) -> Vec<HostName>) -> Self {
        let mut scope = Scope::new(book, inventory, None, |scope, param| {
            param.of.as_ref().map_or_else(|| unbounded(scope, param), |of| scope.candidates(of))
        });
        let mut changes = Self::default();
        changes.steps(&book.steps, &mut scope, false);
        changes
    }

    /// Returns whether a run is certainly approved after these steps.
    fn steps(&mut self, steps: &[Step], scope: &mut Scope<'_>, is_approved: bool) -> bool {
        steps.iter().fold(is_approved, |is_approved, step| self.step(step, scope, is_approved))
    }

    fn step(&mut self, step: &Step, scope: &mut Scope<'_>, is_approved: bool) -> bool {
        if let Some(on) = step.flow.run_on.as_ref().or(step.hosts.as_ref())
            && step.changes_hosts()
        {
            let hosts = scope.candidates(on);
            if !is_approved {
                self.unapproved.extend(hosts.iter().cloned());
            }
            self.all.extend(hosts);
        }
        for pick in step.picks() {
            scope.choose(&pick.name.value, scope.candidates(&pick.from));
        }
        let approves = match &step.body {
            StepBody::Gate(gate) => gate.approvers.is_some(),
            StepBody::Group(members) if step.flow.parallel_steps => {
                members.iter().filter(|member| self.step(member, scope, is_approved)).count() > 0
            }
            StepBody::Group(members) => self.steps(members, scope, is_approved),
            StepBody::Use(uses) => {
                scope.enter(step, uses).is_some_and(|mut inner| self.steps(uses.steps(), &mut inner, is_approved))
            }
            _ => false,
        };
        self.steps(&step.flow.always, scope, is_approved);
        is_approved || approves && !can_be_passed_over(step)
    }
}

/// Whether a run can get past a step without the approval that is in it.
fn can_be_passed_over(step: &Step) -> bool {
    let is_done = !step.done_when.is_empty() && !matches!(step.body, StepBody::Gate(_));
    let goes_on = step.on_failure.as_ref().is_some_and(|then| then.value == OnFailure::Continue);
    !step.when.is_empty() || step.flow.for_each.is_some() || is_done || goes_on
}

/// The names of one runbook, each with all hosts that it may come to mean.
struct Scope<'a> {
    inventory: &'a Inventory,
    targets: IndexMap<String, Vec<HostName>>,
    /// The names that may mean only some of their hosts.
    chosen: HashSet<String>,
}

impl<'a> Scope<'a> {
    /// `given` has the hosts that a step passes to its part.
    fn new(
        book: &Runbook,
        inventory: &'a Inventory,
        given: Option<Vec<HostName>>,
        hosts_of: impl Fn(&Self, &Param) -> Vec<HostName>,
    ) -> Self {
        let mut scope = Self { inventory, targets: IndexMap::new(), chosen: HashSet::new() };
        // a param may be of a target, and a target may name a param
        scope.add_targets(book);
        for (name, param) in book.params.iter().filter(|(_, param)| param.limits.kind.is_target()) {
            scope.choose(name, hosts_of(&scope, param));
        }
        if let Some(hosts) = given {
            scope.choose(HOSTS, hosts);
        }
        scope.add_targets(book);
        scope
    }

    fn add_targets(&mut self, book: &Runbook) {
        for (name, target) in &book.targets {
            if !self.chosen.contains(name) {
                self.targets.insert(name.clone(), self.candidates(&target.selector));
            }
            if target.selector.names().iter().any(|used| self.chosen.contains(&used.value)) {
                self.chosen.insert(name.clone());
            }
        }
    }

    fn choose(&mut self, name: &str, hosts: Vec<HostName>) {
        self.targets.insert(name.to_owned(), hosts);
        self.chosen.insert(name.to_owned());
    }

    /// The scope of the runbook that a step uses.
    fn enter(&self, step: &Step, uses: &UseStep) -> Option<Self> {
        let given = uses.hosts.and(step.hosts.as_ref()).map(|hosts| self.candidates(hosts));
        Some(Self::new(uses.book.as_ref()?, self.inventory, given, |inner, param| {
            let argument = uses.params.get(&param.name.value).and_then(|argument| argument.hosts.as_ref());
            argument.map(|hosts| self.candidates(hosts)).or_else(|| inner.default_of(param)).unwrap_or_default()
        }))
    }

    fn default_of(&self, param: &Param) -> Option<Vec<HostName>> {
        Some(self.candidates(&Selector::decode(param.default.as_ref()?, &Diagnostics::new())?))
    }

    /// An unknown name adds no host.
    fn candidates(&self, selector: &Selector) -> Vec<HostName> {
        selector.candidates(self, &|name| self.chosen.contains(name)).unwrap_or_else(|_| selector.mentions(self))
    }
}

impl SelectorNames for Scope<'_> {
    fn look_up(&self, name: &str) -> Vec<NameMeaning> {
        let target = self.targets.get(name).map(|hosts| NameMeaning { kind: "target", hosts: hosts.clone() });
        target.map_or_else(|| self.inventory.look_up(name), |target| vec![target])
    }

    fn known(&self) -> Vec<String> {
        self.targets.keys().cloned().chain(self.inventory.known()).collect()
    }

    fn all_hosts(&self) -> Vec<HostName> {
        self.inventory.all_hosts()
    }
}
