//! Computes the blast radius of a runbook: the hosts that it may change, and the changes that cannot be undone.
//! Descriptions and confirmation prompts share this code.

use std::collections::HashMap;

use indexmap::IndexMap;

use refloat_action::guard::Guard;
use refloat_inventory::Selector;
use refloat_runbook::{OnFailure, Step, StepBody, WatchPattern};

use super::RunScope;
use super::target_resolver::{RunTargets, TargetResolver};
use refloat_view::{AffectedHosts, BlastRadius};

fn add(affected: &mut AffectedHosts, step: &Step, selector: &Selector, targets: &dyn TargetResolver<'_>) {
    match targets.hosts(selector) {
        Some(hosts) => {
            affected.hosts.extend(hosts.into_iter().filter(|host| step.flow.run_on.is_some() || targets.admits(host)));
        }
        None => drop(affected.later.insert(targets.later(selector))),
    }
}

pub fn blast_radius<'a>(steps: &'a [Step], targets: &mut dyn TargetResolver<'a>) -> BlastRadius {
    let mut walk = Walk::default();
    walk.steps(steps, targets);
    walk.done()
}

impl RunScope {
    /// The blast radius from step `path` on. Inside a loop, the whole outermost loop counts. `in_duty`: only the
    /// rest of the duty around it follows.
    pub fn blast_after(&self, path: &str, in_duty: bool) -> BlastRadius {
        let runbook = &self.plan().runbook;
        let loops = |step: &&Step| step.flow.rolling.is_some() || step.flow.has_items();
        let from = runbook.all_steps().into_iter().filter(loops).find(|step| step.encloses(path));
        let from = from.map_or(path, |step| &step.path);
        let duty = runbook
            .all_steps()
            .into_iter()
            .find(|step| in_duty && step.is_late() && (step.path == path || step.encloses(path)));
        let mut walk = Walk { from: Some(from.to_owned()), duty, stages: runbook.stages(), ..Walk::default() };
        walk.steps(&runbook.steps, &mut RunTargets::new(self));
        walk.done()
    }
}

#[derive(Default)]
struct Walk<'r> {
    blast: BlastRadius,
    /// The stage of each step that has one.
    stages: HashMap<&'r str, &'r str>,
    /// The groups with `reach: later` so far: how the paths of their steps begin, and their hosts.
    late: Vec<(String, Selector)>,
    /// The changed hosts by stage.
    changed: IndexMap<Option<&'r str>, AffectedHosts>,
    /// Steps before this path are ignored.
    from: Option<String>,
    /// Steps outside of this one are ignored.
    duty: Option<&'r Step>,
}

impl Walk<'_> {
    fn done(mut self) -> BlastRadius {
        let by_stage = self.changed.into_iter().filter(|(_, hosts)| !hosts.is_empty());
        let by_stage: Option<Vec<_>> = by_stage.map(|(stage, hosts)| Some((stage?.to_owned(), hosts))).collect();
        self.blast.stages = by_stage.unwrap_or_default();
        let changed = &self.blast.changes;
        self.blast.looks_at.hosts.retain(|host| !changed.hosts.contains(host));
        self.blast.looks_at.later.retain(|host| !changed.later.contains(host));
        self.blast
    }

    fn steps<'a>(&mut self, steps: &'a [Step], targets: &mut dyn TargetResolver<'a>) {
        for step in steps {
            if self.from.as_ref() == Some(&step.path) {
                self.from = None;
            }
            if self.from.is_none() && self.duty.is_none_or(|duty| duty.path == step.path || duty.encloses(&step.path)) {
                self.step(step, targets);
            }
            match &step.body {
                StepBody::Group(members) => {
                    if step.is_late() {
                        self.late.extend(step.hosts.clone().map(|on| (format!("{}/", step.path), on)));
                    }
                    self.steps(members, targets);
                }
                StepBody::Use(uses) => {
                    targets.enter(step, uses);
                    self.steps(uses.steps(), targets);
                    targets.leave();
                }
                _ => {}
            }
            self.steps(&step.flow.always, targets);
        }
    }

    fn step(&mut self, step: &Step, targets: &dyn TargetResolver<'_>) {
        let changes = step.changes_hosts();
        let stage = self.stages.get(step.path.as_str()).copied();
        let on = step.flow.run_on.as_ref().or(step.hosts.as_ref());
        let idle = on.and_then(|on| targets.hosts(on)).is_some_and(|hosts| hosts.is_empty());
        if let Some(on) = on
            && !matches!(step.body, StepBody::Group(_) | StepBody::Use(_))
        {
            add(if changes { &mut self.blast.changes } else { &mut self.blast.looks_at }, step, on, targets);
            if changes {
                // a duty is about its hosts, whoever helps with it
                let late = self.late.iter().find(|(path, _)| step.path.starts_with(path));
                add(self.changed.entry(stage).or_default(), step, late.map_or(on, |(_, hosts)| hosts), targets);
            }
        }
        if let Some(source) = step.source_host()
            && !idle
        {
            match targets.hosts(source) {
                Some(hosts) => self.blast.looks_at.hosts.extend(hosts),
                None => drop(self.blast.looks_at.later.insert(targets.later(source))),
            }
        }
        if changes && !step.can_be_undone() {
            self.blast.for_good.push(step.path.clone());
            self.blast.for_good_words.extend((!idle).then(|| step.title.as_ref().unwrap_or(&step.path).clone()));
        }
        add_point(&mut self.blast.no_return_words, if idle { None } else { no_return_words(step, stage) });
        let told =
            |guard: &Guard| guard.message.as_ref().map_or_else(|| guard.sentence(), |text| text.source().value.clone());
        let guards = step.no_return.iter().map(|guard| (step.path.clone(), told(guard)));
        self.blast.no_return_when.extend(guards);
        let entries = step.watch.iter().flat_map(|watch| watch.expect.iter().chain(&watch.never));
        for entry in entries.filter(|entry| entry.no_return) {
            let line = match &entry.pattern {
                WatchPattern::Line(text) => &text.source().value,
                WatchPattern::Matches(text) => &text.source().value,
            };
            self.blast.no_return.push((step.path.clone(), line.clone()));
        }
    }
}

/// Adds a point of no return, in place of an earlier one that it repeats.
pub(super) fn add_point(points: &mut Vec<String>, words: Option<String>) {
    if let Some(words) = words {
        points.retain(|earlier| *earlier != words && !words.starts_with(&format!("{earlier}, or ")));
        points.push(words);
    }
}

/// Describes a step's point of no return, if any, by its guards' messages or its log lines.
pub(super) fn no_return_words(step: &Step, stage: Option<&str>) -> Option<String> {
    let entries = step.watch.iter().flat_map(|watch| watch.expect.iter().chain(&watch.never));
    let patterns: Vec<&WatchPattern> = entries.filter(|entry| entry.no_return).map(|entry| &entry.pattern).collect();
    if patterns.is_empty() && step.no_return.is_empty() {
        return None;
    }
    let messages = step.no_return.iter().map(|guard| Some(guard.message.as_ref()?.source().value.trim().to_owned()));
    let lines = patterns.iter().map(|pattern| match pattern {
        WatchPattern::Line(text) => Some(format!("the log says \"{}\"", text.source().value)),
        WatchPattern::Matches(_) => None,
    });
    // any one of them rules out an undo, so list all or none
    let mut plain: Option<Vec<String>> =
        messages.chain(lines).map(|words| words.filter(|w| !w.contains("{{"))).collect();
    plain.iter_mut().for_each(Vec::dedup);
    Some(match plain {
        Some(all) if stage.is_some() => all.join(", or "),
        Some(all) => format!("{} ({})", all.join(", or "), step.path),
        None => format!("{} takes effect", stage.map_or_else(|| step.path.clone(), |stage| format!("\"{stage}\""))),
    })
}

/// Whether a failure leads to an undo, automatically or after a prompt.
pub(super) fn asks_for_undo(on_failure: OnFailure) -> bool {
    matches!(on_failure, OnFailure::Undo | OnFailure::Ask)
}
