//! Collects the requirements of the remaining steps on their hosts.
//!
//! Before a run it uses only the steps' text; during a run, also the results so far. A pending pick counts as all its candidates.

use std::collections::{HashMap, HashSet};
use std::net::IpAddr;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use refloat_action::check::{HostEffects, MayCreate};
use refloat_action::fleet::Placement;
use refloat_action::guard::{Guard, GuardKind};
use refloat_action::probe::Probe;
use refloat_action::{Action, InvokedProgram, PlaceholderPolicy, PreparedAction, StartedPrograms, known};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_inventory::Selector;
use refloat_runbook::{OnFailure, Pick, Step, StepBody, UseStep};
use refloat_template::{EvalErrorKind, Expr, TextContext, Value};
use refloat_transport::{LogSource, MAX_SCRIPT};

use super::condition::{Condition, condition};
use super::render::{below, cwd, log_of, prepare, project_folder, source_user, sources, user};
use super::{CurrentItems, HostValues, Plan, RunScope};

/// A requirement of a step on a host.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct StepNeed {
    /// The step's path.
    pub step: String,
    /// The host that must meet it.
    pub on: String,
    /// `None` means the login user.
    pub user: Option<String>,
    pub what: NeedKind,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum NeedKind {
    /// Permission to become the user.
    User,
    /// A folder for claims and output, since the step may change the host.
    Spool,
    /// No other run holds the host's lock.
    Unlocked,
    /// The step's working directory.
    Folder(String),
    /// A program, by name in PATH or by path.
    Program(String),
    /// A program by name, in the PATH that its step sets.
    ProgramIn(String, String),
    /// A shell that notices a failure in a pipe: this one, or else bash.
    Pipefail(String),
    /// A readable log.
    Log(LogSource),
    /// A log that is only evidence: guards decide, so the step continues without it.
    Evidence(LogSource),
    /// An extra session for a log follower.
    Session,
    /// The host itself has the address that the inventory gives it.
    Address(IpAddr),
    /// Secrets reach this user without being recorded on the way.
    Unrecorded(String),
}

/// Maximum number of loop items to inspect; the rest mostly have the same needs.
pub(super) const ITEMS: usize = 20;

/// A step at one of its placements.
#[derive(Debug)]
pub struct PlacedStep<'a> {
    pub step: &'a Step,
    /// The current items, inside a `for_each`.
    pub items: Option<CurrentItems>,
    pub placement: Placement,
    /// `None` means the login user.
    pub user: Option<String>,
    /// Whether it runs there unless a `done_when` holds, and its failure ends the run.
    pub certain: bool,
    /// The pending `pick` that makes the step `certain` if it chooses this host.
    pub if_picked: Option<Arc<PendingPick>>,
    /// The undecided conditions and selectors under which it is `certain` to run in an outage.
    pub only_if: Vec<String>,
    /// Whether an outage may give its action other values.
    pub varies: bool,
    pub role: NeedRole,
    /// The reason why it cannot be sent to any host, or has none to go to.
    pub unsendable: Option<Reason<String>>,
    /// The steps whose `done_when` can skip it.
    pub unless: Vec<&'a Step>,
    pub needs: Vec<NeedKind>,
    /// The programs that its command starts if all goes well.
    pub usually_needs: Vec<NeedKind>,
    /// The programs that its command starts in some cases, and whether it may start others that are not known.
    pub may_need: (Vec<NeedKind>, bool),
    /// The effects of its action, if that cannot be rendered.
    pub(super) sketch: HostEffects,
    /// The rendered action, if all its values are known.
    pub action: Option<Box<dyn PreparedAction>>,
    pub reads: bool,
}

/// The part of a step that has the needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NeedRole {
    Step,
    /// The guards that are judged after it.
    Guards,
    /// The parts of its command that run if all goes well.
    MainPath,
    /// The branches of its command.
    Branch,
    Undo,
}

impl<'a> PlacedStep<'a> {
    /// A step that only reads, needs nothing, and may not run.
    pub(super) fn new(step: &'a Step, placement: Placement, scope: &RunScope) -> Self {
        Self {
            step,
            items: scope.items().cloned(),
            user: user(step, &placement, scope),
            placement,
            certain: false,
            if_picked: None,
            only_if: Vec::new(),
            varies: false,
            role: NeedRole::Step,
            unsendable: None,
            unless: Vec::new(),
            needs: Vec::new(),
            usually_needs: Vec::new(),
            may_need: (Vec::new(), false),
            sketch: HostEffects::default(),
            action: None,
            reads: true,
        }
    }

    fn within(self, around: &Around<'a>) -> Self {
        Self { certain: around.certain, unless: around.unless.clone(), ..self }
    }

    pub fn is_own(&self) -> bool {
        self.role == NeedRole::Step
    }

    /// The possible changes of an action whose values depend on the outage.
    pub fn unrendered(&self) -> HostEffects {
        let (StepBody::Action(action), true) = (&self.step.body, self.varies) else { return self.sketch.clone() };
        let brings = match action.invoked() {
            Some(invoked) => invoked.brings(),
            None if ["copy", "file", "link"].contains(&action.key()) => MayCreate::Files(vec![String::new()]),
            None => MayCreate::Files(Vec::new()),
        };
        HostEffects { brings, ..self.sketch.clone() }
    }
}

/// A pending `pick`, which chooses at least one of these hosts or ends the run.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct PendingPick {
    /// The target's name, qualified by its part.
    pub name: String,
    /// The candidates.
    pub hosts: Vec<String>,
    /// Whether it skips unreachable hosts.
    pub only_reachable: bool,
}

/// All requirements of the given steps, in step order.
pub fn needs<'a>(plan: &Plan, coming: impl Iterator<Item = &'a PlacedStep<'a>>) -> Vec<StepNeed> {
    let mut all: Vec<StepNeed> = coming.flat_map(each).collect();
    all.extend(unlocked(&all));
    all.extend(of_the_login(plan, &all));
    all
}

/// The requirements that only the login user can check.
fn of_the_login(plan: &Plan, all: &[StepNeed]) -> Vec<StepNeed> {
    let mut seen = HashSet::new();
    let secrets = plan.params.values().chain(plan.parts.values().flat_map(IndexMap::values));
    let has_secrets = secrets.into_iter().any(|value| matches!(value, Value::Secret(_)));
    let of_host = |need: &StepNeed| {
        let address = plan.inventory.host(&need.on).and_then(|host| host.address.parse().ok()).map(NeedKind::Address);
        let recorded = if has_secrets { need.user.clone().map(NeedKind::Unrecorded) } else { None };
        let found: Vec<NeedKind> = address.into_iter().chain(recorded).collect();
        found.into_iter().map(|what| StepNeed { user: None, what, ..need.clone() }).collect::<Vec<_>>()
    };
    let mut found: Vec<StepNeed> = all.iter().flat_map(of_host).collect();
    found.retain(|need| seen.insert((need.on.clone(), need.what.clone())));
    found
}

fn each(one: &PlacedStep<'_>) -> Vec<StepNeed> {
    let need = |what: &NeedKind| StepNeed {
        step: one.step.path.clone(),
        on: one.placement.executor.clone(),
        user: one.user.clone(),
        what: what.clone(),
    };
    one.needs.iter().map(need).collect()
}

/// One `Unlocked` need for each host: the login user takes the lock at the first step that may change the host.
fn unlocked(all: &[StepNeed]) -> Vec<StepNeed> {
    let mut locked = HashSet::new();
    let first = all.iter().filter(|need| need.what == NeedKind::Spool && locked.insert(need.on.as_str()));
    first.map(|need| StepNeed { user: None, what: NeedKind::Unlocked, ..need.clone() }).collect()
}

/// Places the steps on their hosts, as far as `scope` knows them. Skips steps that match `left_out`.
pub fn coming<'a>(steps: &'a [Step], scope: &mut RunScope, left_out: &dyn Fn(&Step) -> bool) -> Vec<PlacedStep<'a>> {
    let mut walk = Walk { scope, left_out, renders: true, guessed: HashMap::new(), all: Vec::new() };
    walk.steps(steps, &Around { certain: true, unless: Vec::new() });
    walk.all
}

/// The steps that run as a user other than the login user, with an extra entry for each such user of their `undo`.
pub fn as_other_users<'a>(
    steps: &'a [Step],
    scope: &mut RunScope,
    left_out: &dyn Fn(&Step) -> bool,
) -> Vec<PlacedStep<'a>> {
    let mut walk = Walk { scope, left_out, renders: false, guessed: HashMap::new(), all: Vec::new() };
    walk.steps(steps, &Around { certain: true, unless: Vec::new() });
    let mut undos = Vec::new();
    for one in &walk.all {
        for entry in one.step.undo.steps() {
            let user = user(entry, &one.placement, &walk.scope.around(&one.step.path));
            undos.push(PlacedStep { user, ..placed(one.step, one.placement.clone(), walk.scope, false) });
        }
    }
    // `run_on` also lets a step compute values for hosts that cannot be reached
    let only_computes = |step: &Step| step.flow.run_on.is_some() && !step.touches_hosts();
    walk.all.into_iter().chain(undos).filter(|one| one.user.is_some() && !only_computes(one.step)).collect()
}

/// The requirements of the next step on these hosts, for the current items.
pub fn needs_now(step: &Step, hosts: &[String], scope: &mut RunScope) -> Vec<StepNeed> {
    let mut walk = Walk { scope, left_out: &|_| false, renders: false, guessed: HashMap::new(), all: Vec::new() };
    let around = Around { certain: true, unless: Vec::new() };
    walk.at(step, hosts, &around);
    walk.log(step, hosts, &around);
    walk.all.iter().flat_map(each).collect()
}

/// Context inherited from enclosing steps.
#[derive(Clone)]
struct Around<'a> {
    certain: bool,
    unless: Vec<&'a Step>,
}

struct Walk<'a, 'w> {
    scope: &'w mut RunScope,
    left_out: &'w dyn Fn(&Step) -> bool,
    /// Whether to render actions.
    renders: bool,
    /// Pending picks, by qualified name. The scope has all their candidates in their place.
    guessed: HashMap<String, Option<Arc<PendingPick>>>,
    all: Vec<PlacedStep<'a>>,
}

impl<'a> Walk<'a, '_> {
    fn steps(&mut self, steps: &'a [Step], around: &Around<'a>) {
        let mut may_be_over = false;
        for step in steps {
            if (self.left_out)(step) {
                continue;
            }
            let mut here = around.clone();
            here.certain &= !may_be_over;
            may_be_over |= step.may_end() && !matches!(condition(step, None, self.scope), Condition::Fails(_));
            here.certain &= step.flow.tolerate.is_none()
                && step.on_failure.as_ref().is_none_or(|on_failure| on_failure.value != OnFailure::Continue);
            if !step.done_when.is_empty() {
                here.unless.push(step);
            }
            match &step.body {
                StepBody::Pick(picks) => {
                    let certain = here.certain && matches!(condition(step, None, self.scope), Condition::Holds);
                    for pick in picks {
                        self.guess(pick, certain);
                    }
                }
                StepBody::Use(_) | StepBody::Group(_) => match condition(step, None, self.scope) {
                    Condition::Fails(_) => continue,
                    Condition::Unknown(_) => here.certain = false,
                    Condition::Holds => {}
                },
                _ => self.leaf(step, &here),
            }
            if let StepBody::Group(members) = &step.body {
                self.steps(members, &here);
            }
            if let StepBody::Use(uses) = &step.body {
                self.part(step, uses, &here);
            }
            self.steps(&step.flow.always, &here);
        }
    }

    fn part(&mut self, step: &Step, uses: &'a UseStep, around: &Around<'a>) {
        let hosts = uses.hosts.and(step.hosts.as_ref()).map(|hosts| self.scope.subjects(hosts).unwrap_or_default());
        // values that cannot be evaluated yet are unknown inside the part
        let _ = self.scope.begin(&step.path, hosts);
        let before = self.scope.enter(&step.path);
        self.steps(uses.steps(), around);
        self.scope.enter(&before);
        let _ = self.scope.end(&step.path, &step.id.value);
    }

    /// Substitutes all candidates for a target that is not picked yet.
    fn guess(&mut self, pick: &Pick, certain: bool) {
        if self.scope.target(&pick.name.value).is_some_and(|known| known.is_ok()) {
            return;
        }
        let name = self.scope.qualified(&pick.name.value);
        let hosts = self.resolve(&pick.from);
        self.scope.pick(&pick.name.value, hosts.iter().map(|host| host.as_str().into()).collect());
        // if the candidates are themselves guessed, a share of them may be zero hosts
        let fewest = if self.is_guessed(&pick.from) { 0 } else { hosts.len() };
        let some = certain && !pick.amount.holds(0, fewest);
        self.guessed.insert(
            name.clone(),
            some.then(|| Arc::new(PendingPick { name, hosts, only_reachable: pick.reachable == Some(true) })),
        );
    }

    fn resolve(&self, selector: &Selector) -> Vec<String> {
        self.scope.resolve(selector).unwrap_or_default()
    }

    fn is_guessed(&self, selector: &Selector) -> bool {
        selector.names().into_iter().any(|name| self.guessed.contains_key(&self.scope.qualified(&name.value)))
    }

    fn leaf(&mut self, step: &'a Step, around: &Around<'a>) {
        let about = step.hosts.as_ref().and_then(|hosts| self.scope.subjects(hosts).ok()).unwrap_or_default();
        let guessed = step.hosts.iter().chain(&step.flow.run_on).any(|hosts| self.is_guessed(hosts));
        let items = match CurrentItems::of(step, &about, self.scope) {
            Ok(None) if step.flow.repeat.is_some() => vec![Some(CurrentItems::first_round(step, &about))],
            Ok(None) => vec![self.scope.items().cloned()],
            Ok(Some(items)) => items.into_iter().map(Some).collect(),
            Err(_) if self.renders => return,
            // its user may be known even if its items are not
            Err(_) => return self.at(step, &about, &Around { certain: false, ..around.clone() }),
        };
        let target =
            if step.flow.run_on.is_none() { step.hosts.as_ref().and_then(Selector::single_name) } else { None };
        let choice = target.and_then(|name| self.guessed.get(&self.scope.qualified(name))?.clone());
        let first = self.all.len();
        let around_it = self.scope.items().cloned();
        for items in items.into_iter().take(ITEMS) {
            self.scope.each(items);
            self.at(step, &about, around);
        }
        self.scope.each(around_it);
        self.log(step, &about, around);
        if guessed {
            for one in &mut self.all[first..] {
                one.if_picked =
                    if one.certain && about.contains(&one.placement.subject) { choice.clone() } else { None };
                one.certain = false;
            }
        }
    }

    /// Adds a step at every placement of these hosts, for the current items.
    fn at(&mut self, step: &'a Step, about: &[String], around: &Around<'a>) {
        let elsewhere = step.flow.run_on.as_ref().map(|selector| self.resolve(selector));
        for host in about {
            let certain = match condition(step, Some(host), self.scope) {
                Condition::Fails(_) => continue,
                Condition::Unknown(_) => false,
                Condition::Holds => around.certain,
            };
            let here = Around { certain, unless: around.unless.clone() };
            for on in elsewhere.as_deref().unwrap_or(std::slice::from_ref(host)) {
                let placement = Placement { subject: host.clone(), executor: on.clone() };
                self.all.extend(self.readers(step, &placement, &here));
                let after = if self.renders { placed_after(step, &placement, self.scope) } else { None };
                let own = placed(step, placement, self.scope, self.renders);
                self.all.extend(std::iter::once(own).chain(after).map(|one| one.within(&here)));
            }
        }
    }

    /// Places a transfer on its source host, if it reads there as a user other than the login user.
    fn readers(&self, step: &'a Step, placement: &Placement, around: &Around<'a>) -> Vec<PlacedStep<'a>> {
        let Some(transfer) = step.transfer() else { return Vec::new() };
        let certain = around.certain && !transfer.selector().is_some_and(|host| self.is_guessed(host));
        let reader = |executor| {
            let placement = Placement { subject: placement.subject.clone(), executor };
            let user = Some(source_user(transfer, step, &placement, self.scope).ok()??);
            Some(PlacedStep { user, certain, ..PlacedStep::new(step, placement, self.scope).within(around) })
        };
        sources(transfer, placement, self.scope).unwrap_or_default().into_iter().filter_map(reader).collect()
    }

    /// Adds the log of a step's watch on each host that it follows.
    fn log(&mut self, step: &'a Step, about: &[String], around: &Around<'a>) {
        let Some(watch) = &step.watch else { return };
        let wishes: Vec<Condition> = about.iter().map(|host| condition(step, Some(host), self.scope)).collect();
        if !wishes.is_empty() && wishes.iter().all(|wish| matches!(wish, Condition::Fails(_))) {
            return;
        }
        let certain = around.certain && wishes.iter().all(|wish| matches!(wish, Condition::Holds));
        let hosts = watch.hosts.as_ref().map_or_else(|| about.to_vec(), |hosts| self.resolve(hosts));
        let logs = hosts.iter().filter_map(|host| watched(step, host, self.scope));
        self.all.extend(logs.map(|one| PlacedStep { certain, ..one.within(around) }));
    }
}

/// A step at a placement, with its needs. With `renders`, also with its action, if its values are known.
pub(super) fn placed<'a>(step: &'a Step, placement: Placement, scope: &RunScope, renders: bool) -> PlacedStep<'a> {
    let mut one = PlacedStep::new(step, placement, scope);
    let action: Option<&dyn Action> = if let StepBody::Action(action) = &step.body { Some(&**action) } else { None };
    one.reads = !step.changes_hosts();
    let render =
        |holes| if renders { action.map(|action| prepare(action, step, &one.placement, scope, holes)) } else { None };
    let too_large = |why: String| Reason::new(ReasonCode::Unsendable, why);
    let (ready, unsendable) = match render(PlaceholderPolicy::No) {
        Some(Ok(ready)) => {
            let unsendable = ready.unsendable().map(too_large);
            (Some(ready), unsendable)
        }
        Some(Err(error)) => match *error.kind {
            EvalErrorKind::TooLarge { .. } => (None, Some(too_large(error.to_string()))),
            EvalErrorKind::Widens { .. } | EvalErrorKind::DropsFromQuery { .. } => {
                (None, Some(Reason::new(ReasonCode::BadExpression, error.to_string())))
            }
            // a request that is too large with holes is also too large with their values
            _ => (None, render(PlaceholderPolicy::Anywhere).and_then(|ready| ready.ok()?.unsendable()).map(too_large)),
        },
        None => (None, None),
    };
    let written = action.and_then(Action::invoked).map(|invoked| invoked.programs(|name| scope.file(name)));
    let StartedPrograms { certain, usual, possible, has_more } =
        ready.as_ref().and_then(|ready| ready.programs()).or(written).unwrap_or_default();
    let is_lost = certain.iter().chain(&usual).chain(&possible).any(|name| need(&one, name.clone(), scope).is_none());
    one.usually_needs = found(&one, usual.into_iter(), scope);
    if let (Some(action), None) = (action, &ready) {
        one.sketch = HostEffects::of_unrendered(action, |name| scope.file(name));
    }
    one.may_need = (found(&one, possible.into_iter(), scope), has_more || is_lost);
    let programs = action.map(Action::programs).unwrap_or_default().into_iter().chain(certain);
    let gathered = if let StepBody::Gather(probes) = &step.body { probes.values().collect() } else { Vec::new() };
    let probes =
        gathered.into_iter().map(|probe| (probe, &[][..])).chain(step.own_guards().iter().filter_map(own_probe));
    let programs = programs.chain(probes.flat_map(|probe| of_probe(probe, scope)));
    one.needs.push(NeedKind::User);
    one.needs.extend(cwd(step, &one.placement, scope).map(NeedKind::Folder));
    one.needs.extend((!one.reads).then_some(NeedKind::Spool));
    one.needs.extend(found(&one, programs, scope));
    one.needs.extend(of_pipes(step, &one.placement, scope));
    PlacedStep { action: ready, unsendable: unsendable.or_else(|| oversized_probe(step).map(too_large)), ..one }
}

/// The shells that the pipes of a step need. Those of its guards and its undo count too, since they run after its change.
fn of_pipes(step: &Step, placement: &Placement, scope: &RunScope) -> IndexSet<NeedKind> {
    let host = scope.plan().inventory.host(&placement.executor);
    let default = host.and_then(|host| host.connect.shell.as_deref()).unwrap_or("/bin/sh");
    let actions = std::iter::once(step).chain(step.undo.steps()).filter_map(|one| match &one.body {
        StepBody::Action(action) if !one.flow.terminal => action.invoked(),
        _ => None,
    });
    let probes = step.probes().into_iter().filter(|probe| !probe.in_look && probe.from.is_none());
    let commands = actions.chain(probes.filter_map(Probe::invoked));
    let shells = commands
        .filter_map(|command| command.shell_of_pipe(scope.plan().shell_rules, default, |name| scope.file(name)));
    shells.map(NeedKind::Pipefail).collect()
}

/// The programs of the guards that are judged after a step, if there are any. The step itself may install them.
pub(super) fn placed_after<'a>(step: &'a Step, placement: &Placement, scope: &RunScope) -> Option<PlacedStep<'a>> {
    let one = PlacedStep { role: NeedRole::Guards, ..PlacedStep::new(step, placement.clone(), scope) };
    let needs = found(&one, step.guards().filter_map(own_probe).flat_map(|probe| of_probe(probe, scope)), scope);
    (!needs.is_empty()).then_some(PlacedStep { needs, ..one })
}

/// The log that a step watches on a host.
pub(super) fn watched<'a>(step: &'a Step, host: &str, scope: &RunScope) -> Option<PlacedStep<'a>> {
    let watch = step.watch.as_ref()?;
    let (_, log) = log_of(watch, host, scope).ok()?;
    let needs = match watch.until {
        Some(_) => vec![NeedKind::Evidence(log)],
        None => vec![NeedKind::Log(log), NeedKind::Session],
    };
    Some(PlacedStep { needs, ..PlacedStep::new(step, Placement::at(host), scope) })
}

/// The probe of a guard on the step's own host, with the expressions that read it.
fn own_probe(guard: &Guard) -> Option<(&Probe, &[Expr])> {
    if let GuardKind::Here(probe, that) = &guard.kind { Some((probe, that)) } else { None }
}

/// The programs without which a probe fails. One that may fail needs only the interpreter of its script.
fn of_probe((probe, readers): (&Probe, &[Expr]), scope: &RunScope) -> Vec<String> {
    if probe.from.is_some() || probe.optional {
        return Vec::new();
    }
    let Some(invoked) = probe.invoked() else { return Vec::new() };
    match invoked.program {
        _ if probe.must_succeed(readers) => invoked.programs(|name| scope.file(name)).certain,
        InvokedProgram::Script(source) if invoked.shell.is_none() => {
            let script = source.load(|name| scope.file(name)).ok();
            script.and_then(|script| script.program().map(str::to_owned)).into_iter().collect()
        }
        _ => Vec::new(),
    }
}

fn found(one: &PlacedStep<'_>, programs: impl Iterator<Item = String>, scope: &RunScope) -> Vec<NeedKind> {
    programs.filter_map(|name| need(one, name, scope)).collect::<IndexSet<_>>().into_iter().collect()
}

/// A program as the host looks for it; `None` if the step's PATH or folder is not known.
fn need(PlacedStep { step, placement, user, .. }: &PlacedStep<'_>, name: String, scope: &RunScope) -> Option<NeedKind> {
    let folder = || match &step.surroundings.cwd {
        Some(_) => cwd(step, placement, scope).map(Some),
        None => Some(project_folder(placement, user.as_deref(), scope)),
    };
    Some(match (name.find('/'), scope.env_of(step).get("PATH")) {
        (Some(0), _) | (None, None) => NeedKind::Program(name),
        (Some(_), _) => NeedKind::Program(below(folder()?.as_deref(), name)),
        (None, Some((path, scope))) => {
            match path.render_unless_null(&HostValues::new(scope, Some(&placement.subject), None)).ok()? {
                Some(path) => {
                    NeedKind::ProgramIn(name, Some(path).filter(|path| !path.secret).and_then(|path| known(path).ok())?)
                }
                None => NeedKind::Program(name),
            }
        }
    })
}

/// Returns an error message if a literal probe command is too long to send.
fn oversized_probe(step: &Step) -> Option<String> {
    let mut longest = 0;
    for probe in step.probes() {
        probe.texts(&mut |text| {
            if text.context() == Some(TextContext::Shell) && text.references().is_empty() {
                longest = longest.max(text.source().value.len());
            }
        });
    }
    (longest > MAX_SCRIPT).then(|| format!("a script of {longest} bytes; the limit is {MAX_SCRIPT}"))
}
