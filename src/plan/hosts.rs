//! Finds the hosts that a run may touch: all that a step, guard or probe names. A pending pick counts as all its candidates.

use std::collections::{BTreeSet, HashSet};

use indexmap::{IndexMap, IndexSet};

use refloat_action::guard::{Guard, GuardKind};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Span;
use refloat_inventory::{HostName, Inventory, Selector, Via};
use refloat_runbook::{HOSTS, LogName, RiskLevel, Runbook, Step, StepBody, UseStep, Wait};
use refloat_template::Expr;
use refloat_text::Sp;

use super::limit::{self, HostLimit};
use super::model::Plan;
use super::nobody;
use super::params::Static;
use super::part::default_hosts;

/// The hosts that a plan may touch, in inventory order, with the controller first if included.
pub fn touched(plan: &Plan) -> Vec<HostName> {
    in_order(&plan.inventory, &found(&plan.runbook, &plan.inventory, &plan.targets, &plan.limit).touched)
}

/// The same with other targets too, of which the `open` ones hold all their candidates.
pub(super) fn touched_with(
    plan: &Plan,
    targets: IndexMap<String, Vec<HostName>>,
    open: HashSet<String>,
) -> Vec<HostName> {
    let mut walk = Walk { open, ..Walk::new(&plan.inventory, targets, Some(&plan.limit)) };
    walk.found.touched.extend(touched(plan));
    plan.runbook.steps.iter().for_each(|step| walk.step(step));
    in_order(&plan.inventory, &walk.found().touched)
}

/// The hosts for a `--limit` that leaves out these; `None` if the runbook would refuse it.
pub fn limit_without(plan: &Plan, left_out: &[String]) -> Option<Vec<String>> {
    let mut hosts = touched(plan);
    hosts.retain(|host| {
        !host.is_controller() && plan.limit.admits(host) && !left_out.iter().any(|one| one == host.as_str())
    });
    let limit = HostLimit::of(&hosts);
    let found = found(&plan.runbook, &plan.inventory, &plan.targets, &limit);
    let is_refused = found.drops_step || found.refusals(&limit).next().is_some();
    (plan.runbook.risk.value != RiskLevel::Destructive && !is_refused)
        .then(|| hosts.iter().map(ToString::to_string).collect())
}

/// Collects all hosts that the steps of a plan refer to.
pub(super) fn found(
    runbook: &Runbook,
    inventory: &Inventory,
    targets: &IndexMap<String, Vec<HostName>>,
    limit: &HostLimit,
) -> Found {
    let mut walk = Walk::new(inventory, targets.clone(), Some(limit));
    walk.found.read.extend(targets.values().flatten().cloned());
    runbook.steps.iter().for_each(|step| walk.step(step));
    walk.found()
}

/// The same before params are set. A selector that needs one has no hosts.
fn found_without_params(runbook: &Runbook, inventory: &Inventory) -> Found {
    let limit = HostLimit::default();
    let mut walk = Walk::new(inventory, IndexMap::new(), Some(&limit));
    for (name, target) in &runbook.targets {
        let hosts = walk.resolve(&target.selector);
        walk.targets.insert(name.clone(), hosts);
    }
    runbook.steps.iter().for_each(|step| walk.step(step));
    walk.found
}

/// Whether a runbook refers to hosts other than the controller.
pub fn needs_inventory(runbook: &Runbook) -> bool {
    found_without_params(runbook, &Inventory::default()).names_nobody
        || runbook.params.values().any(|param| param.limits.kind.value.is_target())
}

/// Reports what the inventory alone shows to be wrong with the hosts of the steps.
pub fn check_hosts(runbook: &Runbook, inventory: &Inventory, diags: &Diagnostics) {
    found_without_params(runbook, inventory).mistakes.into_iter().for_each(|mistake| diags.push(mistake));
    nobody::warn_of_empty_groups(&runbook.steps, runbook, inventory, diags);
}

/// The hosts that these steps' guards and probes query, not counting the steps' own `hosts`. `targets` must include
/// earlier picks.
pub fn asked_by<'a>(
    steps: impl IntoIterator<Item = &'a Step>,
    inventory: &Inventory,
    targets: &IndexMap<String, Vec<HostName>>,
) -> Vec<HostName> {
    let mut walk = Walk::new(inventory, targets.clone(), None);
    steps.into_iter().for_each(|step| walk.step(step));
    in_order(inventory, &walk.found().touched)
}

fn in_order(inventory: &Inventory, hosts: &IndexSet<HostName>) -> Vec<HostName> {
    let controller = hosts.iter().filter(|host| host.is_controller()).cloned();
    let rest = inventory.hosts().map(|host| host.name.clone()).filter(|name| hosts.contains(name));
    controller.chain(rest).collect()
}

/// The hosts that steps refer to.
#[derive(Debug, Default)]
pub(super) struct Found {
    /// Hosts that the run may touch.
    pub(super) touched: IndexSet<HostName>,
    /// Members of targets: templates may read their inventory data.
    pub(super) read: IndexSet<HostName>,
    /// Hosts that selectors name, even if only to exclude them.
    pub(super) named: IndexSet<HostName>,
    /// Empty groups that selectors name.
    pub(super) empty: BTreeSet<String>,
    /// Whether a step is about a host of the inventory, within the limit.
    has_work: bool,
    /// Whether the limit leaves a change or a gate without hosts.
    drops_step: bool,
    /// Whether any selector matches no host.
    names_nobody: bool,
    /// Errors for guards, picks, watches and approvals that need hosts outside the limit.
    refused: Vec<Diagnostic>,
    /// Mistakes that show only once the hosts are known.
    pub(super) mistakes: Vec<Diagnostic>,
}

impl Found {
    /// Whether templates may read the vars of a host. The controller often only runs a step or a probe for other hosts.
    pub(super) fn has_vars_read(&self, host: &HostName) -> bool {
        self.read.contains(host) || self.touched.contains(host) && !host.is_controller()
    }

    /// The errors that keep the runbook from running under this limit.
    pub(super) fn refusals(&self, limit: &HostLimit) -> impl Iterator<Item = Diagnostic> {
        let idle = !limit.is_none() && !self.has_work && self.refused.is_empty();
        self.refused.iter().cloned().chain(idle.then(limit::no_hosts))
    }
}

struct Walk<'a> {
    inventory: &'a Inventory,
    targets: IndexMap<String, Vec<HostName>>,
    /// Targets that depend on a pick, and so hold all its candidates.
    open: HashSet<String>,
    found: Found,
    /// The limit on the steps' own hosts. With `None`, only queried hosts are collected.
    about: Option<&'a HostLimit>,
    /// Whether a watch may read a container's log.
    container_logs: bool,
}

impl<'a> Walk<'a> {
    fn new(inventory: &'a Inventory, targets: IndexMap<String, Vec<HostName>>, about: Option<&'a HostLimit>) -> Self {
        Self { inventory, targets, open: HashSet::new(), found: Found::default(), about, container_logs: false }
    }

    fn found(self) -> Found {
        let Self { mut found, inventory, .. } = self;
        let entered = |name: &HostName| inventory.host(name).is_some_and(|host| host.connect.via == Via::Exec);
        if self.container_logs && found.touched.iter().any(entered) {
            found.touched.insert(HostName::controller());
        }
        found
    }

    fn resolve(&mut self, selector: &Selector) -> Vec<HostName> {
        let names = Static { inventory: self.inventory, targets: &self.targets };
        self.found.named.extend(selector.mentions(&names));
        let is_empty = |name: &Sp<String>| self.inventory.group(name).is_some_and(|group| group.hosts.is_empty());
        self.found.empty.extend(selector.names().into_iter().filter(is_empty).map(|name| name.value));
        // `validate` has reported selectors that do not resolve
        let hosts = selector.candidates(&names, &|name| self.open.contains(name)).unwrap_or_default();
        self.found.names_nobody |= hosts.is_empty();
        hosts
    }

    fn is_open(&self, selector: &Selector) -> bool {
        selector.names().iter().any(|name| self.open.contains(&name.value))
    }

    fn add(&mut self, selector: &Selector) {
        let hosts = self.resolve(selector);
        self.found.touched.extend(hosts);
    }

    /// Collects the hosts that a part may touch, resolving names in its namespace.
    fn part(&mut self, step: &Step, uses: &UseStep) {
        let Some(book) = &uses.book else { return };
        let mut targets = IndexMap::new();
        let mut open = HashSet::new();
        for (name, param) in book.params.iter().filter(|(_, param)| param.limits.kind.value.is_target()) {
            let given = uses.params.get(name).and_then(|argument| argument.hosts.clone());
            if let Some(selector) = given.or_else(|| default_hosts(param)) {
                targets.insert(name.clone(), self.resolve(&selector));
                open.extend(self.is_open(&selector).then(|| name.clone()));
            }
            param.of.iter().for_each(|of| drop(self.resolve(of)));
        }
        if let (Some(_), Some(hosts)) = (uses.hosts, &step.hosts) {
            targets.insert(HOSTS.to_owned(), self.resolve(hosts));
            open.extend(self.is_open(hosts).then(|| HOSTS.to_owned()));
        }
        let around = step.hosts.as_ref().map(|hosts| self.resolve(hosts)).unwrap_or_default();
        let mut walk =
            Walk { open, found: std::mem::take(&mut self.found), ..Walk::new(self.inventory, targets, self.about) };
        for (name, target) in &book.targets {
            if !walk.targets.contains_key(name) {
                let hosts = walk.resolve(&target.selector);
                walk.targets.insert(name.clone(), hosts);
                walk.open.extend(walk.is_open(&target.selector).then(|| name.clone()));
            }
        }
        let read: Vec<HostName> = walk.targets.values().flatten().cloned().collect();
        walk.found.read.extend(read);
        book.steps.iter().for_each(|step| walk.step(step));
        if uses.hosts.is_none() && uses.params.values().all(|argument| argument.hosts.is_none()) {
            walk.stays_within(&around, step, book);
        }
        self.container_logs |= walk.container_logs;
        self.found = walk.found;
    }

    /// Refuses a used runbook that takes no hosts, and would change those of its group and others like them.
    fn stays_within(&mut self, around: &[HostName], user: &Step, book: &Runbook) {
        for step in book.own_steps().into_iter().filter(|step| step.changes_hosts()) {
            let Some(selector) = &step.hosts else { continue };
            let (inside, outside): (Vec<_>, Vec<_>) =
                self.resolve(selector).into_iter().partition(|host| around.contains(host));
            if let (Some(_), Some(other)) = (inside.first(), outside.first()) {
                let message = format!(
                    "`{}` would also change {other}, which is not among the hosts of this step",
                    book.name.value
                );
                let help = format!(
                    "in `{}`, declare `targets: {{ hosts: {} }}`, and write `hosts: hosts` on its steps",
                    book.name.value,
                    selector.text()
                );
                let found = Diagnostic::warning("use-ignores-hosts", user.id.span, message);
                self.found.mistakes.push(found.and(selector.span(), "it chooses its own hosts").help(help));
                return;
            }
        }
    }

    fn guards<'g>(&mut self, guards: impl IntoIterator<Item = &'g Guard>) {
        for guard in guards {
            guard.kind.selectors().into_iter().for_each(|selector| self.add(selector));
            let judged = self.judged(&guard.kind);
            self.needs("guard", guard.span, &judged);
        }
    }

    /// The hosts that a guard judges as a set: those that it names, except those that it only probes from.
    fn judged(&mut self, guard: &GuardKind) -> Vec<HostName> {
        match guard {
            GuardKind::That(that) | GuardKind::Here(_, that) => {
                let paths = that.iter().flat_map(Expr::references).map(|reference| &reference.path[..]);
                let targets = paths.filter_map(|path| match path {
                    [root, name, ..] if root == "targets" => self.targets.get(name),
                    _ => None,
                });
                targets.flatten().cloned().collect()
            }
            GuardKind::Every(of, _) | GuardKind::Count(of, _) | GuardKind::Agree(of, _) | GuardKind::Differ(of, _) => {
                self.resolve(&of.hosts)
            }
            GuardKind::Down(ports) | GuardKind::Up(ports) => self.resolve(&ports.hosts),
            GuardKind::Quorum(some, all) | GuardKind::NoQuorum(some, all) => {
                [self.resolve(some), self.resolve(all)].concat()
            }
        }
    }

    fn needs(&mut self, what: &str, at: Span, hosts: &[HostName]) {
        self.found.read.extend(hosts.iter().filter(|host| host.is_controller()).cloned());
        self.found.refused.extend(self.about.and_then(|limit| limit.refusal(what, at, hosts)));
    }

    /// Collects a step's own hosts, within the limit.
    fn subjects(&mut self, step: &Step, selector: &Selector, limit: &HostLimit) {
        let all = self.resolve(selector);
        self.found.read.extend(all.iter().filter(|host| host.is_controller()).cloned());
        let admitted: Vec<HostName> = all.iter().filter(|host| limit.admits(host)).cloned().collect();
        // the limit may drop some hosts of a per-host guard, but with none left it would pass unchecked
        if let (StepBody::Judge(_, guards) | StepBody::Wait(Wait { until: guards, .. }), []) =
            (&step.body, &admitted[..])
        {
            for guard in guards {
                self.needs("guard", guard.span, &all);
            }
        }
        self.found.drops_step |= admitted.is_empty() && !all.is_empty() && step.must_not_be_dropped();
        if admitted.is_empty() && step.needs_approval() {
            self.needs("approval", step.id.span, &all);
        }
        let own_watch = step.watch.iter().filter(|watch| watch.hosts.is_none());
        for counted in own_watch.flat_map(|watch| &watch.expect).filter(|line| line.amount.is_some()) {
            self.needs("watch", counted.span, &all);
        }
        self.found.has_work |= admitted.iter().any(|host| !host.is_controller());
        self.found.touched.extend(admitted);
    }

    fn step(&mut self, step: &Step) {
        if let Some(limit) = self.about {
            step.hosts.iter().for_each(|selector| self.subjects(step, selector, limit));
            step.flow.always.iter().for_each(|member| self.step(member));
        }
        step.flow.run_on.iter().for_each(|selector| self.add(selector));
        step.source_host().into_iter().for_each(|selector| self.add(selector));
        if let Some(watch) = &step.watch {
            let hosts = watch.hosts.as_ref().map(|selector| self.resolve(selector)).unwrap_or_default();
            self.needs("watch", watch.span, &hosts);
            self.found.touched.extend(hosts);
            // container logs are read on the controller
            if !watch.log.is_literal() || watch.log.source().value == LogName::CONTAINER {
                self.container_logs = true;
            }
        }
        if let Some(inspect) = step.inspection() {
            let hosts = self.resolve(&inspect.servers);
            self.needs("inspection", step.id.span, &hosts);
            self.found.touched.extend(hosts);
        }
        self.guards(step.guards());
        step.progress().iter().filter_map(|probe| probe.from.as_ref()).for_each(|selector| self.add(selector));
        step.undo.steps().for_each(|entry| self.step(entry));
        match &step.body {
            StepBody::Judge(_, guards) => self.guards(guards),
            StepBody::Wait(wait) => self.guards(&wait.until),
            StepBody::Gather(probes) => {
                probes.values().filter_map(|probe| probe.from.as_ref()).for_each(|selector| self.add(selector));
            }
            StepBody::Pick(picks) => {
                for pick in picks {
                    let hosts = self.resolve(&pick.from);
                    self.needs("pick", pick.name.span, &hosts);
                    self.found.touched.extend(hosts.iter().cloned());
                    self.targets.insert(pick.name.value.clone(), hosts);
                    self.open.insert(pick.name.value.clone());
                }
            }
            StepBody::Use(uses) => self.part(step, uses),
            StepBody::Group(members) => members.iter().for_each(|member| self.step(member)),
            StepBody::Action(_) | StepBody::Watch | StepBody::Controller(_) | StepBody::Gate(_) => {}
        }
    }
}
