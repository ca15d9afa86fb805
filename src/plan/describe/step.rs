//! Describes the steps of a runbook in sentences.

use std::collections::HashSet;

use refloat_action::guard::Guard;
use refloat_action::probe::Probe;
use refloat_action::{ActionDescription, seconds, written};
use refloat_inventory::Selector;
use refloat_runbook::{
    GateInput, JudgeKind, OnFailure, ParamSetting, Pick, Ranking, ReachPolicy, Repeat, Step, StepBody, Sudo,
    SymptomClearing, UndoEntry, UndoStrategy, UseStep, Wait, Watch, WatchPattern, as_typed,
};
use refloat_template::{Expr, Value};
use refloat_view::{RefusalGroup, StepLine, StepView};

use super::super::procedure::{reasons, refusal_groups};
use super::super::target_resolver::TargetResolver;

/// Describes steps depth-first, including those of parts. `around` has the parent's number and the enclosing group;
/// numbering starts at `first`.
pub(super) fn describe<'a>(
    steps: &'a [Step],
    around: (&str, Option<&Step>),
    first: usize,
    targets: &mut dyn TargetResolver<'a>,
    into: &mut Vec<StepView>,
) {
    let (outer, group) = around;
    for (at, step) in (first..).zip(steps) {
        let on = step.hosts.as_ref().map(|hosts| targets.whom(hosts));
        let view = StepView { lines: lines(step, group, targets), on, ..named(step, outer, at) };
        let number = view.number.clone();
        into.push(view);
        let mut inside = 0;
        match &step.body {
            StepBody::Group(members) => {
                describe(members, (&number, Some(step)), 1, targets, into);
                inside = members.len();
            }
            StepBody::Use(uses) => {
                targets.enter(step, uses);
                describe(uses.steps(), (&number, None), 1, targets, into);
                targets.leave();
            }
            _ => {}
        }
        let always = into.len();
        describe(&step.flow.always, (&number, Some(step)), inside + 1, targets, into);
        if let Some(step) = into.get_mut(always) {
            step.lines.insert(0, say("Always runs, even after a failure."));
        }
    }
}

/// A view with only the names of a step, numbered as the `n`th child of `outer`.
pub(crate) fn named(step: &Step, outer: &str, n: usize) -> StepView {
    StepView {
        number: if outer.is_empty() { n.to_string() } else { format!("{outer}.{n}") },
        step: step.path.clone(),
        title: step.heading().to_owned(),
        action: step.body.key(),
        why: step.why.clone(),
        at: step.id.span,
        is_conditional: !step.when.is_empty() || step.flow.for_each.is_some(),
        ..StepView::default()
    }
}

fn say(words: impl Into<String>) -> StepLine {
    StepLine::Say(words.into())
}

fn capital(words: &str) -> String {
    let mut rest = words.chars();
    rest.next().into_iter().flat_map(char::to_uppercase).collect::<String>() + rest.as_str()
}

fn quoted(expressions: &[Expr], by: &str) -> String {
    expressions.iter().map(|one| format!("`{}`", one.words())).collect::<Vec<_>>().join(by)
}

fn lines(step: &Step, group: Option<&Step>, targets: &dyn TargetResolver<'_>) -> Vec<StepLine> {
    let mut lines = Vec::new();
    if let Some(hosts) = &step.hosts {
        let user = match &step.surroundings.sudo {
            Some(Sudo::User(user)) => format!(", as the user {}", user.source().value),
            Some(Sudo::No) | None => String::new(),
        };
        lines.push(say(format!("On {}{user}.", targets.whom(hosts))));
    }
    lines.extend(targets.book().settings_of(step).map(|setting| say(format!("{}.", set_by_params(setting)))));
    if let Some(each) = &step.flow.for_each {
        lines.push(say(format!("Runs for each item of `{}`, in order.", each.words())));
    }
    if !step.when.is_empty() {
        lines.push(say(format!("Only if {}.", quoted(&step.when, " and "))));
    }
    guards("Skipped where this holds already; must hold afterwards:", &step.done_when, &mut lines);
    if !step.still.is_empty() {
        let ids: Vec<&str> = step.still.iter().map(|id| id.value.as_str()).collect();
        lines.push(say(format!("Checked again just before: {}.", ids.join(", "))));
    }
    body(step, targets, &mut lines);
    lines.extend((step.show && !step.body.is_look()).then(|| say("Its output is shown.")));
    if let Some(watch) = &step.watch {
        watched(watch, targets, &mut lines);
    }
    guards("Must hold afterwards:", &step.verify, &mut lines);
    if let Some(Repeat { until, at_most, delay }) = &step.flow.repeat {
        let rounds = refloat_base::words::count(*at_most as usize, "round");
        guards(&format!("Runs in at most {rounds}, {} apart, until this holds:", seconds(*delay)), until, &mut lines);
    }
    let count = step.hosts.as_ref().and_then(|hosts| targets.hosts(hosts)).map_or(0, |hosts| hosts.len());
    let how = how(step, count, &|run_on| targets.whom(run_on)).join(", ");
    if let Some(place) = how.strip_prefix("runs on ") {
        lines.push(say(format!("Runs on {place}.")));
    } else if !how.is_empty() {
        lines.push(say(format!("Hosts: {how}.")));
    }
    lines.extend(step.flow.parallel_steps.then(|| say("Its steps run at the same time.")));
    lines.extend(ends(step, group).map(say));
    guards("The copy counts as a backup where:", &step.backed_up, &mut lines);
    undo(step, &mut lines);
    guards("Point of no return, on a host where it has started:", &step.no_return, &mut lines);
    lines
}

/// Describes a duration or count that comes from params, with its value.
pub(crate) fn set_by_params(setting: &ParamSetting) -> String {
    let ParamSetting { key, text, value, is_known, .. } = setting;
    let value = match value {
        Value::Null => "not set".to_owned(),
        _ if *is_known => as_typed(value),
        _ => format!("{} in this example", as_typed(value)),
    };
    format!("`{key}` is {value}, from `{}`", text.source().value)
}

/// Adds a heading and a list of guards, unless there are none.
fn guards(words: &str, guards: &[Guard], lines: &mut Vec<StepLine>) {
    if !guards.is_empty() {
        lines.push(say(words));
        lines.extend(guards.iter().map(|guard| StepLine::Point(guard.sentence())));
    }
}

fn body(step: &Step, targets: &dyn TargetResolver<'_>, lines: &mut Vec<StepLine>) {
    match &step.body {
        StepBody::Action(action) => told(action.describe(), lines),
        StepBody::Controller(action) => {
            told(action.describe(), lines);
            let groups = refusal_groups(reasons(step, targets.book()), &mut HashSet::new());
            lines.extend((!groups.is_empty()).then(|| say("It refuses in these cases.")));
            lines.extend(groups.iter().flat_map(RefusalGroup::lines));
        }
        StepBody::Gather(probes) => {
            lines.push(say(if step.body.is_look() { "Shows:" } else { "Reads for later steps:" }));
            lines.extend(probes.iter().map(|(name, probe)| {
                let value = probe.value.as_ref().map(|value| format!(", value `{}`", value.words()));
                StepLine::Point(format!("{name}: {}{}", probe.asked(), value.unwrap_or_default()))
            }));
        }
        StepBody::Pick(picks) => {
            lines.push(say("Picks:"));
            lines.extend(picks.iter().map(|pick| StepLine::Point(picked(pick, targets))));
        }
        StepBody::Judge(JudgeKind::Symptom, list) => {
            guards("Continues only if:", list, lines);
            match step.clears_within {
                Some(SymptomClearing::Within(time)) => {
                    lines.push(say(format!("It must be gone within {} after the last step.", seconds(time))));
                }
                Some(SymptomClearing::Never) => lines.push(say("It outlasts the run.")),
                None => {}
            }
        }
        StepBody::Judge(JudgeKind::Require, list) => guards("Requires:", list, lines),
        StepBody::Wait(Wait { until, within, hold, progress, every: _ }) => {
            let hold = if hold.is_zero() { String::new() } else { format!(" for {}", seconds(*hold)) };
            guards(
                &format!("Waits up to {} until this holds{hold}:", time_limit(*within, progress.as_deref())),
                until,
                lines,
            );
        }
        StepBody::Gate(gate) => {
            let itself = match gate.wants {
                GateInput::Deed if !step.done_when.is_empty() && gate.approvers.is_none() => {
                    "; the run continues by itself once it is done"
                }
                _ => "",
            };
            lines.push(say(format!("{}{itself}:", capital(&super::expected(gate)))));
            lines.push(StepLine::Text(gate.message.source().value.trim_end().to_owned()));
        }
        StepBody::Use(uses) => part(uses, lines),
        StepBody::Watch | StepBody::Group(_) => {}
    }
}

fn told(ActionDescription { what, text }: ActionDescription, lines: &mut Vec<StepLine>) {
    lines.push(say(capital(&what) + if text.is_some() { ":" } else { "." }));
    lines.extend(text.map(StepLine::Text));
}

fn picked(pick: &Pick, targets: &dyn TargetResolver<'_>) -> String {
    let reachable = match pick.reachable {
        Some(true) => " that are reachable",
        Some(false) => " that are unreachable",
        None => "",
    };
    let only = if pick.r#where.is_empty() { "" } else { &format!(" where {}", quoted(&pick.r#where, ", then ")) };
    let from = format!("{}{reachable}{only}", targets.whom(&pick.from));
    let name = &pick.name.value;
    match &pick.ranking {
        Some(Ranking::Highest(by)) => format!("{name}: the one of {from} with the highest {}", quoted(by, ", then ")),
        Some(Ranking::Lowest(by)) => format!("{name}: the one of {from} with the lowest {}", quoted(by, ", then ")),
        None => format!("{name}: those of {from}, {}", pick.amount),
    }
}

fn part(uses: &UseStep, lines: &mut Vec<StepLine>) {
    let with = if uses.params.is_empty() { "." } else { " with:" };
    lines.push(say(format!("Runs the runbook {}{with}", uses.runbook.value)));
    for (name, argument) in &uses.params {
        let mut written = Vec::new();
        argument.data.texts(&mut |text| written.push(text.source().value.clone()));
        let value = match &argument.hosts {
            Some(hosts) => hosts.words(),
            None if written.is_empty() => as_typed(&Value::as_written(&argument.tree)),
            None => written.join(", "),
        };
        lines.push(StepLine::Point(format!("{name}: `{value}`")));
    }
}

fn watched(watch: &Watch, targets: &dyn TargetResolver<'_>, lines: &mut Vec<StepLine>) {
    let said = |pattern: &WatchPattern| match pattern {
        WatchPattern::Line(text) => written(text),
        WatchPattern::Matches(text) => format!("a match of {}", written(text)),
    };
    let hosts = watch.hosts.as_ref().map(|hosts| format!(" of {}", targets.whom(hosts))).unwrap_or_default();
    let since = watch.since.as_ref().map(|since| format!(" since `{}` started", since.value)).unwrap_or_default();
    let within = time_limit(watch.within, watch.progress.as_deref());
    let stays = || format!(" and stay so for {}", seconds(watch.settle));
    let settle = if watch.settle.is_zero() { String::new() } else { stays() };
    let log = format!("log {}{hosts}", written(&watch.log));
    if let Some(until) = &watch.until {
        guards(&format!("Must hold within {within}{settle}:"), &until.until, lines);
    }
    if !watch.expect.is_empty() {
        lines.push(say(match &watch.until {
            Some(_) => format!("Evidence from the {log}{since}:"),
            None => format!("The {log} must show within {within}{since}{settle}:"),
        }));
    }
    for entry in &watch.expect {
        let amount = entry.amount.as_ref().map_or_else(|| "on every host".to_owned(), |n| format!("on {n} of them"));
        let revoked = entry.revoked_by.as_ref().map(|text| format!(", unless {} follows", written(text)));
        let past = if entry.no_return { "; point of no return" } else { "" };
        lines.push(StepLine::Point(format!("{}, {amount}{}{past}", said(&entry.pattern), revoked.unwrap_or_default())));
    }
    if !watch.never.is_empty() {
        let time = if watch.awaits_nothing() { format!(", for {}", seconds(watch.settle)) } else { String::new() };
        lines.push(say(format!("The {log} must not show{since}{time}:")));
    }
    lines.extend(watch.never.iter().map(|entry| StepLine::Point(said(&entry.pattern))));
}

/// Describes a step's flow: `run_on`, batches, concurrency, tolerated failures and retries. `hosts` is the number of
/// hosts, or 0 if not known yet.
pub(crate) fn how(step: &Step, hosts: usize, whom: &dyn Fn(&Selector) -> String) -> Vec<String> {
    let flow = &step.flow;
    let run_on = if matches!(step.body, StepBody::Group(_)) { None } else { flow.run_on.as_ref() };
    let mut how: Vec<String> = run_on.map(|run_on| format!("runs on {}", whom(run_on))).into_iter().collect();
    if let Some(rolling) = &flow.rolling {
        let known: Vec<String> = rolling.sizes(hosts).iter().map(ToString::to_string).collect();
        let written = || rolling.batches.iter().map(ToString::to_string).collect();
        // the hosts are picked later, so show the sizes as written
        let sizes = if known.is_empty() { written() } else { known };
        how.push(format!("in batches of {}", sizes.join(", ")));
        if !rolling.pause.is_zero() {
            how.push(format!("{} between them", seconds(rolling.pause)));
        }
        how.extend(rolling.confirm_after.map(|n| format!("you are asked after {n}")));
    }
    how.extend(flow.parallel.map(|n| {
        if flow.terminal { "one at a time, at your terminal".to_owned() } else { format!("at most {n} at once") }
    }));
    how.extend(flow.tolerate.map(|amount| match hosts {
        0 => format!("{amount} may fail"),
        all => format!("{} may fail", amount.of(all)),
    }));
    how.extend(flow.retry.as_ref().map(|retry| format!("up to {} attempts", retry.attempts)));
    how
}

/// Notes on unreachable hosts, failures and sensitive output. Omits a `reach` that the group already has.
fn ends(step: &Step, group: Option<&Step>) -> impl Iterator<Item = &'static str> {
    let reach = match step.reach {
        _ if step.body.is_look() => None,
        reach if group.is_some_and(|group| group.reach == reach) => None,
        ReachPolicy::Required => None,
        ReachPolicy::BestEffort => Some("Unreachable hosts are skipped."),
        ReachPolicy::Later => Some("For an unreachable host it becomes a duty, to be done when the host is back."),
    };
    let failure = match step.on_failure.as_ref().map(|on_failure| on_failure.value) {
        None | Some(OnFailure::Stop) => None,
        Some(OnFailure::Continue) => Some("A failure here does not stop the run."),
        Some(OnFailure::Undo) => Some("When this fails, it is undone, newest first."),
        Some(OnFailure::Ask) => Some("When this fails, you are asked what to do."),
    };
    let hidden = step.sensitive.then_some("Its output is not shown or kept.");
    reach.into_iter().chain(failure).chain(hidden)
}

fn undo(step: &Step, lines: &mut Vec<StepLine>) {
    if !step.changes_hosts() {
        return;
    }
    match &step.undo {
        _ if step.is_undone_by_itself() => lines.push(say("An undo runs it again, after it has restored the files.")),
        UndoStrategy::List(entries) if !step.undo.is_auto() => {
            lines.push(say("Undo:"));
            for entry in entries {
                match entry {
                    UndoEntry::Auto => lines.push(say("Restores what was there before.")),
                    UndoEntry::Step(entry) => match &entry.body {
                        StepBody::Action(action) => told(action.describe(), lines),
                        StepBody::Controller(action) => told(action.describe(), lines),
                        StepBody::Wait(wait) => guards("waits until this holds:", &wait.until, lines),
                        _ => {}
                    },
                }
            }
        }
        _ if step.can_be_undone() => lines.push(say("Can be undone: restores what was there before.")),
        _ => lines.push(say("Has no undo.")),
    }
}

fn time_limit(within: std::time::Duration, progress: Option<&Probe>) -> String {
    let since = progress.map(|probe| format!(" after the last progress ({})", probe.asked()));
    seconds(within) + &since.unwrap_or_default()
}
