//! Previews a plan offline: every step, host and rendered command, with placeholders for values that depend on a step.
//! A preview at a gate also uses the run's results so far.

use std::sync::Arc;

use refloat_action::ControllerAction;
use refloat_action::fleet::Placement;
use refloat_base::diag::Diagnostics;
use refloat_base::secret::Redactor;
use refloat_base::words::count;
use refloat_inventory::Selector;
use refloat_runbook::{Step, StepBody, UseStep};
use refloat_view::{HostState, HostView, StepView};

use super::at_gate::{AtGate, list_as_done, with_members};
use super::condition::{Condition, condition, excluded_hosts, unknown_condition};
use super::describe::{how, named, set_by_params};
use super::render::{for_review, hole, in_full, log_of, sent_along, sketch, user, watch_spec, what};
use super::target_resolver::enter_part;
use super::{CurrentItems, HostValues, Plan, RunScope};

pub fn preview(plan: &Arc<Plan>) -> Vec<StepView> {
    let redactor = plan.redactor();
    all_steps(RunScope::offline(Arc::clone(plan)), None, false, &redactor)
}

/// The same with whole commands, and with a verb for each other action.
pub fn preview_for_review(plan: &Arc<Plan>) -> Vec<StepView> {
    all_steps(RunScope::offline(Arc::clone(plan)), None, true, &plan.redactor())
}

/// Previews a run that waits at a gate, using its results and showing full commands. Finished steps list no hosts.
pub fn preview_at(gate: &AtGate<'_>, scope: &RunScope, redactor: &Redactor) -> Vec<StepView> {
    all_steps(scope.ahead(), Some(gate), false, redactor)
}

fn all_steps(mut scope: RunScope, gate: Option<&AtGate<'_>>, is_review: bool, redactor: &Redactor) -> Vec<StepView> {
    let plan = Arc::clone(scope.plan());
    let mut steps = Vec::new();
    let around = Around { number: "", perhaps: false, each: &[None], without: &[], gate, is_review };
    walk(&plan.runbook.steps, 1, around, &mut scope, &mut steps);
    let clean = |text: &mut String| *text = redactor.redact(std::mem::take(text)).to_string();
    for step in &mut steps {
        clean(&mut step.title);
        step.why.iter_mut().for_each(clean);
        for host in &mut step.hosts {
            host.step.clone_from(&step.step);
            clean(&mut host.what);
            host.user.iter_mut().chain(&mut host.sends).for_each(clean);
        }
    }
    steps
}

/// Reports an error for each step that can never run, so that the run does not start.
pub fn refuse(steps: &[StepView], diags: &Diagnostics) {
    for step in steps {
        let broken: Vec<&HostView> = step.hosts.iter().filter(|host| host.state == HostState::Impossible).collect();
        let Some(first) = broken.first() else { continue };
        let hosts: Vec<&str> = broken.iter().filter_map(|host| host.host.as_deref()).collect();
        let on = if hosts.is_empty() { String::new() } else { format!(" on {}", hosts.join(", ")) };
        diags.error("not-renderable", step.at, format!("`{}`{on} {}", step.step, first.what));
    }
}

/// Context inherited from enclosing steps.
#[derive(Clone, Copy)]
struct Around<'a> {
    number: &'a str,
    /// Whether an enclosing step may be skipped.
    perhaps: bool,
    /// The items of the enclosing group.
    each: &'a [Option<CurrentItems>],
    /// The hosts that enclosing groups exclude.
    without: &'a [String],
    /// The gate at which the run waits; `None` before the run.
    gate: Option<&'a AtGate<'a>>,
    is_review: bool,
}

impl Around<'_> {
    /// Whether to hide a step because it would mark the run's results as sensitive.
    fn hides(&self, step: &Step) -> bool {
        self.gate.is_some() && step.sensitive && matches!(step.body, StepBody::Controller(_))
    }
}

/// Previews sibling steps, numbering them from `first`.
fn walk(steps: &[Step], first: usize, around: Around<'_>, scope: &mut RunScope, into: &mut Vec<StepView>) {
    for (at, step) in (first..).zip(steps) {
        match around.gate {
            None => visit(step, at, around, scope, into),
            Some(gate) if gate.is_in(step) => {
                visit(step, at, around, scope, into);
                // after a loop, later steps read what all of its passes have found
                if gate.pass_of(step).is_some() {
                    with_members(step, scope, RunScope::unlearn);
                }
            }
            Some(gate) if (gate.is_over)(step) => {
                with_members(step, scope, RunScope::settle);
                list_as_done(step, around.number, at, into);
            }
            Some(_) => {
                scope.unlearn(step);
                visit(step, at, around, scope, into);
            }
        }
    }
}

/// Previews a step and then its nested steps.
fn visit(step: &Step, at: usize, around: Around<'_>, scope: &mut RunScope, into: &mut Vec<StepView>) {
    let perhaps = around.perhaps || !step.when.is_empty() || !step.done_when.is_empty();
    let (mut shown, own) = one(step, at, around, scope);
    let each = own.as_deref().unwrap_or(around.each);
    let has_nobody = without_hosts(step, scope).is_some();
    // a step's hosts are resolved before its own `when` is evaluated
    if around.perhaps || (perhaps && !has_nobody) {
        let broken = shown.hosts.iter_mut().filter(|host| host.state == HostState::Impossible);
        broken.for_each(|host| host.state = HostState::Planned);
    }
    let number = shown.number.clone();
    into.push(shown);
    if has_nobody {
        return;
    }
    if let (StepBody::Controller(action), false, [None]) = (&step.body, perhaps || around.hides(step), each) {
        foresee(&**action, step, scope);
    }
    // steps that enclose the waiting gate have already begun
    let has_begun = around.gate.is_some_and(|gate| gate.is_in(step));
    let mut inner = Around { number: &number, perhaps: perhaps && !has_begun, each, ..around };
    let without;
    let mut members = 0;
    if matches!(step.body, StepBody::Group(_) | StepBody::Use(_)) {
        let hosts = step.hosts.as_ref().and_then(|hosts| scope.subjects(hosts).ok()).unwrap_or_default();
        let mut skipped = excluded_hosts(step, &hosts, scope);
        let nobody = !hosts.is_empty() && skipped.len() == hosts.len();
        if !has_begun && (nobody || matches!(condition(step, None, scope), Condition::Fails(_))) {
            // all nested steps are skipped
            return;
        }
        if let Some(batch) = around.gate.and_then(|gate| gate.batch_of(step)) {
            skipped.extend(hosts.into_iter().filter(|host| !batch.contains(host)));
        }
        without = [&skipped, around.without].concat();
        inner.without = &without;
    }
    match &step.body {
        StepBody::Use(uses) => part(step, uses, inner, scope, into),
        StepBody::Group(steps) => {
            walk(steps, 1, inner, scope, into);
            members = steps.len();
        }
        _ => {}
    }
    walk(&step.flow.always, members + 1, inner, scope, into);
}

/// Previews the steps of a part in its own namespace. Arguments that are unknown at its start stay unknown.
fn part(step: &Step, uses: &UseStep, inner: Around<'_>, scope: &mut RunScope, into: &mut Vec<StepView>) {
    let (before, begun) = match inner.gate {
        Some(gate) if gate.is_in(step) => (scope.enter(&step.path), Ok(())),
        _ => enter_part(scope, step, uses),
    };
    if let Err(why) = begun
        && let Some(shown) = into.last_mut()
    {
        let what = format!("cannot start: {why}");
        shown.hosts = vec![on(None, what, !inner.perhaps)];
    }
    walk(uses.steps(), 1, inner, scope, into);
    scope.enter(&before);
    // unknown outputs stay unknown, and the run reports evaluation errors
    let _ = scope.end(&step.path, &step.id.value);
}

/// Records the outputs of a controller action whose inputs are all known, so that later steps show them.
/// Call it only for a step that certainly runs: a skipped step sets nothing.
fn foresee(action: &dyn ControllerAction, step: &Step, scope: &mut RunScope) {
    let Ok(hosts) = step.hosts.as_ref().map_or(Ok(Vec::new()), |hosts| scope.subjects(hosts)) else { return };
    let places: Vec<Option<&str>> = match hosts.as_slice() {
        [] => vec![None],
        hosts => hosts.iter().map(|host| Some(host.as_str())).collect(),
    };
    let said = places.iter().map(|place| action.render(&HostValues::new(scope, *place, None)));
    let Ok(said) = said.collect::<Result<Vec<_>, _>>() else { return };
    scope.open(&step.id.value, &hosts);
    for (place, said) in places.iter().zip(said) {
        for (name, value) in said.outputs {
            scope.output(&step.id.value, place.unwrap_or_default(), &name, &value);
        }
    }
}

/// Returns the view of a step, and its own items if it loops.
fn one(
    step: &Step,
    at: usize,
    around: Around<'_>,
    scope: &mut RunScope,
) -> (StepView, Option<Vec<Option<CurrentItems>>>) {
    let (mut hosts, later) = match &step.hosts {
        None => (Vec::new(), None),
        Some(selector) => match scope.subjects(selector) {
            Ok(hosts) => (hosts, None),
            Err(_) => (Vec::new(), Some(selector.words())),
        },
    };
    if let Some(row) = without_hosts(step, scope) {
        return (StepView { hosts: vec![row], ..named(step, around.number, at) }, None);
    }
    let some = !hosts.is_empty();
    hosts.retain(|host| !around.without.contains(host));
    let nobody = some && hosts.is_empty();
    let approved = around.gate.and_then(|gate| gate.items_of(step));
    let (own, wrong) = match CurrentItems::of(step, &hosts, scope) {
        _ if approved.is_some() => (Some(vec![approved.cloned()]), None),
        // a review must also show the steps of later rounds
        Ok(None) if step.flow.repeat.is_some() && !around.is_review => {
            (Some(vec![Some(CurrentItems::first_round(step, &hosts))]), None)
        }
        Ok(items) => (items.map(|items| items.into_iter().map(Some).collect::<Vec<_>>()), None),
        Err(wrong) => (Some(Vec::new()), Some(wrong)),
    };
    let mut rows = Vec::new();
    if let Some(wrong) = wrong {
        rows.push(on(wrong.host.as_deref(), wrong.to_string(), true));
    }
    if nobody {
        let what = "skipped: its group leaves out all of its hosts".to_owned();
        rows.push(left_out(None, what));
    }
    if !nobody {
        for items in own.as_deref().unwrap_or(around.each) {
            if matches!(step.body, StepBody::Group(_)) {
                match skipped(step, None, scope) {
                    Some(skipped) => rows.push(skipped),
                    None => rows.extend(hosts.iter().filter_map(|host| skipped(step, Some(host), scope))),
                }
                break;
            }
            scope.each(items.clone());
            let about = |host: &&String| {
                items.as_ref().is_none_or(|items| items.round_of.is_some() || items.of.contains_key(*host))
            };
            if hosts.is_empty() || matches!(step.body, StepBody::Use(_)) {
                rows.push(row(step, None, around, scope));
                continue;
            }
            rows.extend(hosts.iter().filter(about).map(|host| row(step, Some(host), around, scope)));
        }
    }
    if !rows.is_empty() {
        rows.extend(unwatchable(step, &hosts, scope));
    }
    scope.each(None);
    let whom = |run_on: &Selector| scope.resolve(run_on).map_or_else(|_| run_on.words(), |hosts| hosts.join(", "));
    let unknown = unknown_condition(step, &hosts, scope);
    let mut items = own.iter().flatten().flatten().flat_map(|items| items.of.values());
    let is_conditional = !unknown.is_empty() || step.flow.for_each.is_some() && items.all(|item| item.gap().is_some());
    let mut how = [unknown, how(step, hosts.len(), &whom)].concat();
    how.extend(step.flow.repeat.as_ref().map(|repeat| format!("at most {}", count(repeat.at_most as usize, "round"))));
    how.extend(step.flow.parallel_steps.then(|| "its steps run at the same time".to_owned()));
    how.extend(scope.book().settings_of(step).map(set_by_params));
    how.extend(around.gate.and_then(|gate| gate.pass_of(step)));
    let shown = StepView { on: later, is_conditional, how, hosts: rows, ..named(step, around.number, at) };
    (shown, own)
}

/// A row that explains why a step has no hosts, unless a pick could still change that.
fn without_hosts(step: &Step, scope: &RunScope) -> Option<HostView> {
    let selector = step.hosts.as_ref().filter(|selector| scope.waits_for(selector).is_none())?;
    match scope.resolve(selector) {
        Ok(hosts) if hosts.is_empty() => Some(left_out(None, format!("skipped: `{}` has no hosts", selector.text()))),
        Ok(_) => None,
        Err(why) => Some(on(None, format!("has no hosts: {why}"), true)),
    }
}

/// A row for a host. `broken` marks the step as impossible there.
fn on(host: Option<&str>, what: String, broken: bool) -> HostView {
    let state = if broken { HostState::Impossible } else { HostState::Planned };
    HostView { host: host.map(str::to_owned), state, mark: state.mark(), what, ..HostView::default() }
}

fn left_out(host: Option<&str>, why: String) -> HostView {
    HostView { state: HostState::Skipped, ..on(host, why, false) }
}

/// An error row if a watch's log or patterns can never be rendered.
fn unwatchable(step: &Step, about: &[String], scope: &RunScope) -> Option<HostView> {
    let watch = step.watch.as_ref()?;
    let hosts = watch.hosts.as_ref().map_or_else(|| Ok(about.to_vec()), |selector| scope.resolve(selector)).ok()?;
    if hosts.is_empty() {
        return None;
    }
    let log = |host: &String| log_of(watch, host, scope).err().map(|error| (Some(host.clone()), error));
    let spec = || watch_spec(watch, &hosts, scope).err().map(|error| (None, error));
    let (host, error) = hosts.iter().find_map(log).or_else(spec)?;
    let (what, broken) = hole(&error, false);
    broken.then(|| on(host.as_deref(), format!("watches a log: {what}"), true))
}

/// A "skipped" row if `when` is known to be false.
fn skipped(step: &Step, host: Option<&str>, scope: &RunScope) -> Option<HostView> {
    let Condition::Fails(when) = condition(step, host, scope) else { return None };
    Some(left_out(host, format!("skipped: `{when}` is false")))
}

fn row(step: &Step, host: Option<&str>, around: Around<'_>, scope: &RunScope) -> HostView {
    if let Some(skipped) = skipped(step, host, scope) {
        return skipped;
    }
    let elsewhere = step.flow.run_on.as_ref().and_then(|on| scope.resolve(on).ok()?.into_iter().next());
    let user = host.and_then(|host| {
        let executor = elsewhere.unwrap_or_else(|| host.to_owned());
        user(step, &Placement { subject: host.to_owned(), executor }, scope)
    });
    if let (StepBody::Action(action), Some(_)) = (&step.body, around.gate) {
        let what = in_full(&**action, step, host, scope);
        let sends = sent_along(&**action, step, host, scope);
        return HostView { user, sends, ..on(host, what, false) };
    }
    if let (StepBody::Action(action), true) = (&step.body, around.is_review) {
        return HostView { user, ..on(host, for_review(&**action, step, host, scope), false) };
    }
    let (what, broken) = match what(step, host, scope) {
        _ if around.hides(step) => ("not shown: the step is sensitive".to_owned(), false),
        Ok(what) => (what, false),
        Err(error) => match (hole(&error, host.is_none() && step.hosts.is_some()), &step.body) {
            ((_, false), StepBody::Action(action)) => {
                (sketch(&**action, step, Some(&HostValues::new(scope, host, None))), false)
            }
            (why, _) => why,
        },
    };
    HostView { user, ..on(host, what, broken) }
}
