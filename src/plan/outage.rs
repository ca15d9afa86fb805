//! Places each step on every host on which an outage could run it, so that a check can look at what it needs there.
//!
//! An outage changes what probes find, whom a `pick` chooses, and the params that `rehearse` or a diagnosis sets. The
//! inventory, the other params and a host's operating system are steady: a condition on these alone can rule a host out.

use std::collections::HashSet;
use std::sync::{Arc, LazyLock};

use indexmap::{IndexMap, IndexSet};
use regex::Regex;

use refloat_action::fleet::Placement;
use refloat_action::guard::GuardKind;
use refloat_action::probe::{Probe, ProbeKind};
use refloat_action::{PlaceholderPolicy, PreparedAction, ServiceAction};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_inventory::{HostName, Inventory, Selector};
use refloat_runbook::{HOSTS, Pick, Step, StepBody, UseStep};
use refloat_template::{Expr, Reference, Value};

use super::needs::{ITEMS, NeedRole, PlacedStep, placed, placed_after, watched};
use super::params::Static;
use super::part::default_hosts;
use super::render::prepare;
use super::{CurrentItems, HostValues, Plan, RunScope, hosts};

/// Places the steps. `today` is the scope at the end of a dry run, and `rehearsed` are the params that `rehearse` set.
pub fn in_outage<'a>(steps: &'a [Step], today: &RunScope, rehearsed: &[String]) -> Vec<PlacedStep<'a>> {
    let plan = Arc::clone(today.plan());
    let varying = varying(&plan, rehearsed);
    let names = Candidates::of(&plan, &varying);
    let steady =
        RunScope::offline(Arc::clone(&plan)).without(|name| varying.contains(name) || names.open.contains_key(name));
    let mut walk = Walk { today: today.ahead(), steady, names, all: Vec::new() };
    walk.steps(steps, &Around::default());
    walk.all
}

/// The hosts that a plan may touch today or in an outage, in the order of [`touched`](super::touched).
pub fn touched_in_outage(plan: &Plan, rehearsed: &[String]) -> Vec<HostName> {
    let Candidates { targets, open, .. } = Candidates::of(plan, &varying(plan, rehearsed));
    hosts::touched_with(plan, targets, open.into_keys().collect())
}

/// The params that `rehearse`, a diagnosis or an alert sets.
fn varying<'a>(plan: &'a Plan, rehearsed: &'a [String]) -> HashSet<&'a String> {
    let proposed = plan.runbook.diagnose.iter().flat_map(|proposal| proposal.params.keys()).map(|name| &name.value);
    rehearsed.iter().chain(proposed).chain(&plan.awaited).collect()
}

/// The names of a runbook or part, each with all the hosts that it may come to mean.
struct Candidates<'i> {
    inventory: &'i Inventory,
    targets: IndexMap<String, Vec<HostName>>,
    /// The names whose hosts depend on the outage, with the conditions that choose them.
    open: IndexMap<String, Vec<Expr>>,
}

impl<'i> Candidates<'i> {
    fn of(plan: &'i Plan, varying: &HashSet<&String>) -> Self {
        let mut names = Self { inventory: &plan.inventory, targets: plan.targets.clone(), open: IndexMap::new() };
        for (name, param) in &plan.runbook.params {
            if param.limits.kind.value.is_target() && varying.contains(name) {
                let now = plan.targets.get(name).cloned().unwrap_or_default();
                names.choose(name, param.of.as_ref().map_or(now, |of| names.resolve(of)), Vec::new());
            }
        }
        names.add_targets(&plan.runbook.targets, |name, names| {
            plan.runbook.targets.get(name).is_some_and(|target| names.is_open(&target.selector))
        });
        names
    }

    fn resolve(&self, selector: &Selector) -> Vec<HostName> {
        let names = Static { inventory: self.inventory, targets: &self.targets };
        selector.candidates(&names, &|name| self.open.contains_key(name)).unwrap_or_default()
    }

    fn is_open(&self, selector: &Selector) -> bool {
        selector.names().iter().any(|name| self.open.contains_key(&name.value))
    }

    fn conditions(&self, selector: &Selector) -> Vec<Expr> {
        selector.names().iter().filter_map(|name| self.open.get(&name.value)).flatten().cloned().collect()
    }

    fn choose(&mut self, name: &str, hosts: Vec<HostName>, conditions: Vec<Expr>) {
        self.targets.insert(name.to_owned(), hosts);
        self.open.insert(name.to_owned(), conditions);
    }

    /// Gives a name the hosts of a selector.
    fn define(&mut self, name: &str, hosts: Vec<HostName>, is_open: bool) {
        self.targets.insert(name.to_owned(), hosts);
        self.open.extend(is_open.then(|| (name.to_owned(), Vec::new())));
    }

    /// Resolves the `wanted` ones of a runbook's targets, in order.
    fn add_targets(
        &mut self,
        targets: &IndexMap<String, refloat_runbook::Target>,
        wanted: impl Fn(&str, &Self) -> bool,
    ) {
        for (name, target) in targets {
            if wanted(name, self) {
                self.define(name, self.resolve(&target.selector), self.is_open(&target.selector));
            }
        }
    }
}

/// The conditions inherited from enclosing steps.
#[derive(Clone, Default)]
struct Around<'a> {
    /// The hosts that a steady condition rules out.
    out: HashSet<String>,
    /// The conditions that the outage decides.
    conditions: Vec<Expr>,
    /// The selectors whose hosts the outage decides.
    chosen: Vec<String>,
    /// The steps whose `done_when` can skip what is inside.
    unless: Vec<&'a Step>,
}

struct Walk<'a, 'i> {
    /// Today's values, without picks.
    today: RunScope,
    /// Only the values that no outage changes.
    steady: RunScope,
    names: Candidates<'i>,
    all: Vec<PlacedStep<'a>>,
}

impl<'a> Walk<'a, '_> {
    fn steps(&mut self, steps: &'a [Step], around: &Around<'a>) {
        for step in steps {
            let hosts = step.hosts.iter().flat_map(|hosts| self.names.resolve(hosts)).map(|host| host.to_string());
            let admitted = |host: &String| !around.out.contains(host) && self.today.plan().limit.admits(host);
            let hosts: Vec<String> = hosts.filter(admitted).collect();
            // with several hosts, none reads the outputs of another
            self.today.open(&step.id.value, &hosts);
            self.steady.open(&step.id.value, &hosts);
            if self.today.items().is_some() || !step.picks().is_empty() {
                self.today.unlearn(step);
            }
            let outside = (self.today.items().cloned(), self.steady.items().cloned());
            for (today, steady) in self.items(step, &hosts).unwrap_or_else(|| vec![outside.clone()]) {
                let own = |host: &&String| {
                    step.flow.for_each.is_none() || today.iter().any(|items| items.of.contains_key(*host))
                };
                let hosts: Vec<String> = hosts.iter().filter(own).cloned().collect();
                self.today.each(today);
                self.steady.each(steady);
                self.step(step, hosts, around);
            }
            self.today.each(outside.0);
            self.steady.each(outside.1);
        }
    }

    /// The items of a loop for both scopes. A list that depends on the outage has today's items, or one unknown item.
    fn items(&self, step: &Step, hosts: &[String]) -> Option<Vec<(Option<CurrentItems>, Option<CurrentItems>)>> {
        step.flow.for_each.as_ref()?;
        let of = |scope| CurrentItems::of(step, hosts, scope).ok().flatten();
        let is_known =
            |all: &Vec<CurrentItems>| all.iter().flat_map(|items| items.of.values()).all(|item| item.gap().is_none());
        if let Some(all) = of(&self.steady).filter(is_known) {
            return Some(all.into_iter().take(ITEMS).map(|items| (Some(items.clone()), Some(items))).collect());
        }
        let mut all = of(&self.today).unwrap_or_default();
        all.truncate(ITEMS);
        if all.is_empty() {
            all.push(CurrentItems::default());
        }
        for place in step.hosts.as_ref().map_or(&[String::new()][..], |_| hosts) {
            all[0].of.entry(place.clone()).or_insert_with(|| Value::unknown(step.id.value.as_str()));
        }
        Some(all.into_iter().map(|items| (Some(items), None)).collect())
    }

    /// The conditions that the outage decides; `None` if a steady one is false.
    fn undecided<'e>(&self, conditions: &'e [Expr], host: Option<&str>) -> Option<Vec<&'e Expr>> {
        let mut open = Vec::new();
        for condition in conditions {
            let reads_run =
                condition.references().iter().any(|read| read.path.first().is_some_and(|root| root == "run"));
            match condition.eval(&HostValues::new(&self.steady, host, None)) {
                Ok(Value::Bool(true)) if !reads_run => {}
                Ok(Value::Bool(false)) if !reads_run => return None,
                _ => open.push(condition),
            }
        }
        Some(open)
    }

    fn step(&mut self, step: &'a Step, hosts: Vec<String>, around: &Around<'a>) {
        let mut here = around.clone();
        let mut places: Vec<Option<String>> =
            if step.hosts.is_some() { hosts.into_iter().map(Some).collect() } else { vec![None] };
        places.retain(|place| {
            let undecided = self.undecided(&step.when, place.as_deref());
            if undecided.is_none() {
                here.out.extend(place.clone());
            }
            let new = undecided.iter().flatten().filter(|one| !here.conditions.contains(one));
            here.conditions.extend(new.map(|one| (*one).clone()).collect::<Vec<_>>());
            undecided.is_some()
        });
        let inside = || if places.is_empty() { None } else { self.steady.nobody_inside(step) };
        if let Some(why) = self.steady.unasked(step).or_else(inside) {
            let one = PlacedStep::new(step, Placement::at(HostName::CONTROLLER), &self.today);
            self.all.push(PlacedStep { unsendable: Some(Reason::new(ReasonCode::GuardUnknown, why)), ..one });
        }
        if places.is_empty() {
            step.picks().iter().for_each(|pick| self.names.define(&pick.name.value, Vec::new(), false));
            return self.steady.settle(step);
        }
        if let Some(hosts) = step.hosts.as_ref().filter(|hosts| self.names.is_open(hosts)) {
            here.conditions.extend(self.names.conditions(hosts));
            here.chosen.push(hosts.text());
        }
        here.unless.extend((!step.done_when.is_empty()).then_some(step));
        let hosts: Vec<String> = places.iter().flatten().cloned().collect();
        match &step.body {
            StepBody::Pick(picks) => picks.iter().for_each(|pick| self.pick(pick)),
            StepBody::Group(members) => self.steps(members, &here),
            StepBody::Use(uses) => self.part(step, uses, &hosts, &here),
            _ => places.iter().for_each(|place| self.learn(step, place.as_deref(), here.conditions.is_empty())),
        }
        self.place(step, &hosts, &here);
        self.steps(&step.flow.always, &here);
    }

    fn pick(&mut self, pick: &Pick) {
        let mut hosts = self.names.resolve(&pick.from);
        hosts.retain(|host| self.undecided(&pick.r#where, Some(host.as_str())).is_some());
        let conditions = [self.names.conditions(&pick.from), pick.r#where.clone()].concat();
        self.names.choose(&pick.name.value, hosts, conditions);
    }

    fn part(&mut self, step: &Step, uses: &'a UseStep, hosts: &[String], around: &Around<'a>) {
        let Some(book) = &uses.book else { return };
        let mut names = Candidates { inventory: self.names.inventory, targets: IndexMap::new(), open: IndexMap::new() };
        for (name, param) in book.params.iter().filter(|(_, param)| param.limits.kind.value.is_target()) {
            let given = uses.params.get(name).and_then(|argument| argument.hosts.clone());
            if let Some(selector) = given.or_else(|| default_hosts(param)) {
                names.define(name, self.names.resolve(&selector), self.names.is_open(&selector));
            }
        }
        let given = uses.hosts.map(|_| hosts.to_vec());
        if given.is_some() {
            let is_open = !around.chosen.is_empty() || !around.conditions.is_empty();
            names.define(HOSTS, hosts.iter().map(|host| host.as_str().into()).collect(), is_open);
        }
        names.add_targets(&book.targets, |name, names| !names.targets.contains_key(name));
        let outside = std::mem::replace(&mut self.names, names);
        // what cannot be evaluated is unknown inside the part
        let before = [&mut self.today, &mut self.steady].map(|scope| {
            let _ = scope.begin(&step.path, given.clone());
            scope.enter(&step.path)
        });
        self.steady = self.steady.without(|name| self.names.open.contains_key(name));
        self.steps(uses.steps(), around);
        self.today.enter(&before[0]);
        self.steady.enter(&before[1]);
        let _ = self.steady.end(&step.path, &step.id.value);
        self.names = outside;
    }

    /// Keeps the steady outputs of a step, and computes those of a `set` that was skipped today.
    fn learn(&self, step: &Step, host: Option<&str>, is_certain: bool) {
        let id = &step.id.value;
        let place = host.unwrap_or_default();
        match &step.body {
            StepBody::Gather(probes) => {
                self.steady.foresee(id, place);
                for (name, _) in probes.iter().filter(|(_, probe)| is_certain && is_steady(probe)) {
                    self.steady.output(id, place, name, &self.today.read_output(id, host, Some(name)));
                }
            }
            StepBody::Controller(action) => {
                let is_missing = matches!(self.today.read_output(id, host, None), Value::Unknown(_));
                for (scope, _) in
                    [(&self.steady, is_certain), (&self.today, is_missing)].iter().filter(|(_, wanted)| *wanted)
                {
                    let outputs = action.render(&HostValues::new(scope, host, None)).map(|done| done.outputs);
                    outputs.iter().flatten().for_each(|(name, value)| scope.output(id, place, name, value));
                }
            }
            _ => {}
        }
    }

    /// Adds a step at each of its placements, followed by its guards and its undo.
    fn place(&mut self, step: &'a Step, hosts: &[String], around: &Around<'a>) {
        let elsewhere: Option<Vec<String>> =
            step.flow.run_on.as_ref().map(|on| self.names.resolve(on).iter().map(ToString::to_string).collect());
        let only_if: Vec<String> = around.conditions.iter().map(Expr::words).chain(around.chosen.clone()).collect();
        let mut all = Vec::new();
        if step.touches_hosts() {
            for host in hosts {
                for on in elsewhere.as_deref().unwrap_or(std::slice::from_ref(host)) {
                    let placement = Placement { subject: host.clone(), executor: on.clone() };
                    if step.members().is_empty() {
                        let one = self.one(step, &placement, around);
                        let part = |role, needs: &Vec<_>| PlacedStep {
                            role,
                            needs: needs.clone(),
                            ..PlacedStep::new(step, placement.clone(), &self.today)
                        };
                        all.extend([
                            part(NeedRole::MainPath, &one.usually_needs),
                            part(NeedRole::Branch, &one.may_need.0),
                            one,
                        ]);
                    }
                    all.extend(placed_after(step, &placement, &self.today));
                    all.extend(self.services(step, &placement));
                    let entries = step.undo_entries();
                    all.extend(entries.map(|entry| PlacedStep {
                        role: NeedRole::Undo,
                        reads: true,
                        ..self.one(entry, &placement, around)
                    }));
                }
            }
        }
        let logs = step.watch.iter().flat_map(|watch| &watch.hosts).map(|hosts| self.names.resolve(hosts));
        let logs: Option<Vec<String>> = logs.map(|hosts| hosts.iter().map(ToString::to_string).collect()).next();
        all.extend(logs.as_deref().unwrap_or(hosts).iter().filter_map(|host| watched(step, host, &self.today)));
        let given = |one| PlacedStep { certain: true, unless: around.unless.clone(), only_if: only_if.clone(), ..one };
        self.all.extend(all.into_iter().map(given));
    }

    /// The services that a step's guards expect to run, each as an action that starts it.
    fn services(&self, step: &'a Step, placement: &Placement) -> Vec<PlacedStep<'a>> {
        let guards = step.own_guards().iter().chain(&step.verify);
        let actions = guards.filter_map(|guard| match &guard.kind {
            GuardKind::Here(Probe { kind: ProbeKind::Service(name), from: None, optional: false, .. }, that)
                if that.is_empty() =>
            {
                prepare(&ServiceAction::started(name.clone()), step, placement, &self.today, PlaceholderPolicy::No).ok()
            }
            _ => None,
        });
        let one = || PlacedStep { role: NeedRole::Guards, ..PlacedStep::new(step, placement.clone(), &self.today) };
        actions.map(|action| PlacedStep { action: Some(action), ..one() }).collect()
    }

    fn one(&self, step: &'a Step, placement: &Placement, around: &Around<'a>) -> PlacedStep<'a> {
        let StepBody::Action(action) = &step.body else { return placed(step, placement.clone(), &self.today, false) };
        let steady: Option<Box<dyn PreparedAction>> =
            prepare(&**action, step, placement, &self.steady, PlaceholderPolicy::Contents).ok();
        // a value that decides whether the step runs will be another one then
        let deciding: IndexSet<&[String]> =
            around.conditions.iter().flat_map(Expr::references).filter_map(output).collect();
        let mut is_decided = false;
        action.texts(&mut |text| {
            is_decided |= text.references().iter().filter_map(output).any(|name| deciding.contains(name));
        });
        let mut one = placed(step, placement.clone(), &self.today, !is_decided);
        if one.action.is_none() && !is_decided {
            one.action = prepare(&**action, step, placement, &self.today, PlaceholderPolicy::Contents).ok();
        }
        PlacedStep { varies: steady.is_none(), unsendable: if steady.is_some() { one.unsendable } else { None }, ..one }
    }
}

/// The path of the output that a reference reads.
fn output(read: &Reference) -> Option<&[String]> {
    read.path.get(..3).filter(|path| path[0] == "outputs")
}

/// Whether a probe asks which operating system a host has, or whether a program is installed.
fn is_steady(probe: &Probe) -> bool {
    static STEADY: LazyLock<Regex> = LazyLock::new(|| {
        let system = r"/etc/[\w-]*(release|_version)\b|/run/systemd/system/?(\s|$)";
        let installed =
            r"^\s*(if |! )?(uname|lsb_release|command -v|which|type)\s|^uname$|^(/usr(/local)?)?/s?bin/[^/ ]+$";
        Regex::new(&format!("{system}|{installed}")).expect("a valid pattern")
    });
    let mut is_steady = false;
    let is_path = probe.kind.key() == "path";
    probe.texts(&mut |text| {
        is_steady |= STEADY.is_match(text.source())
            && (is_path || !text.source().starts_with('/') || text.source().starts_with("/etc/"));
    });
    is_steady
}
