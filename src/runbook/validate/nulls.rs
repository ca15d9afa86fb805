//! Finds insertions that may be null and suggests `??`, since inserting null fails the run. Optional probes, optional params
//! and the outputs of skippable steps can be null.

use std::collections::HashMap;

use crate::{OnFailure, Runbook, Step, StepBody, Watch};
use refloat_action::guard::Guard;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_inventory::Selector;
use refloat_template::{AnyText, RefBase, Reference, TextContext};
use refloat_text as text;

/// Looks at all texts of all steps.
pub(super) fn check(runbook: &Runbook, sources: &Sources, diags: &Diagnostics) {
    let mut nulls = Nulls {
        runbook,
        sources,
        diags,
        steps: HashMap::new(),
        whens: Vec::new(),
        done: Vec::new(),
        on: Vec::new(),
        ruled_out: Vec::new(),
    };
    nulls.steps(&runbook.steps);
}

/// Why an output may be null.
struct Why {
    words: String,
    /// It is there whenever these hold.
    unless: Vec<String>,
    /// It is there within this step, which then was not done already.
    within: Option<String>,
    /// This output; `None`: all of the step's.
    output: Option<String>,
}

struct Nulls<'a> {
    runbook: &'a Runbook,
    sources: &'a Sources,
    diags: &'a Diagnostics,
    steps: HashMap<String, Vec<Why>>,
    /// The conditions of the step that is looked at, and of the groups around it.
    whens: Vec<String>,
    /// The steps around and with `done_when`, this one too: none of them may run.
    done: Vec<String>,
    /// The targets that this step and those around it run on: they have hosts, or it is skipped.
    on: Vec<String>,
    /// The conditions of earlier `end` steps, which are false here.
    ruled_out: Vec<String>,
}

impl Nulls<'_> {
    fn steps(&mut self, steps: &[Step]) {
        for step in steps {
            let outer = self.whens.len();
            let done = self.done.len();
            self.done.extend((!step.done_when.is_empty()).then(|| step.id.value.clone()));
            self.whens.extend(step.when.iter().map(|when| when.source().value.clone()));
            let on = self.on.len();
            self.on.extend(step.hosts.as_ref().and_then(Selector::single_name).map(str::to_owned));
            self.step(step);
            self.on.truncate(on);
            self.add(step);
            self.whens.truncate(outer);
            self.done.truncate(done);
        }
    }

    fn step(&mut self, step: &Step) {
        self.rule_out(step);
        step.surroundings.texts(&mut |text| self.look(text));
        match &step.body {
            StepBody::Action(action) => action.texts(&mut |text| self.look(text)),
            StepBody::Controller(action) => action.texts(&mut |text| self.look(text)),
            StepBody::Gate(gate) => gate.texts(&mut |text| self.look(text)),
            StepBody::Use(uses) => uses.params.values().for_each(|given| given.data.texts(&mut |text| self.look(text))),
            StepBody::Gather(probes) => probes.values().for_each(|probe| probe.texts(&mut |text| self.look(text))),
            StepBody::Judge(_, guards) => self.guards(guards),
            StepBody::Wait(wait) => self.guards(&wait.until),
            StepBody::Group(members) => self.steps(members),
            StepBody::Pick(_) | StepBody::Watch => {}
        }
        self.rule_out(step);
        self.guards(step.guards());
    }

    fn rule_out(&mut self, step: &Step) {
        self.ruled_out = self.runbook.ruled_out(&step.path).iter().map(|when| when.source().value.clone()).collect();
    }

    /// Whether a condition on the way to this step reads a name.
    fn is_asked(&self, name: &str) -> bool {
        self.whens.iter().chain(&self.ruled_out).any(|when| when.contains(name))
    }

    /// Whether a condition holds here: the step has it too, or an `end` has its opposite.
    fn holds(&self, when: &String) -> bool {
        self.whens.contains(when) || self.ruled_out.iter().any(|other| negates(other, when) || negates(when, other))
    }

    fn add(&mut self, step: &Step) {
        let mut all = Vec::new();
        if !self.whens.is_empty() {
            let words = format!("`{}` may be skipped", step.id.value);
            all.push(Why { words, unless: self.whens.clone(), within: None, output: None });
        }
        if let Some(around) = self.done.last() {
            let words = format!("`{around}` is skipped if it is done already");
            all.push(Why { words, unless: Vec::new(), within: Some(around.clone()), output: None });
        }
        if step.on_failure.as_ref().is_some_and(|on| on.value == OnFailure::Continue) {
            let words = format!("`{}` may have failed", step.id.value);
            all.push(Why { words, unless: Vec::new(), within: None, output: None });
        }
        // in a group the host that failed has left it
        if step.flow.tolerate.is_some() && !matches!(step.body, StepBody::Group(_)) {
            let words = format!("`{}` may have failed on this host", step.id.value);
            all.push(Why { words, unless: Vec::new(), within: None, output: None });
        }
        if step.watch.as_ref().is_some_and(|watch| watch.until.is_some()) {
            for name in step.watch.iter().flat_map(Watch::groups) {
                let words = format!("the log may not have the lines of `{}`", step.id.value);
                all.push(Why { words, unless: Vec::new(), within: None, output: Some(name) });
            }
        }
        if step.flow.terminal {
            for name in ["stdout", "stderr", "value", "exit"] {
                let words = format!("`{}` runs at a terminal, or by hand", step.id.value);
                all.push(Why { words, unless: Vec::new(), within: None, output: Some(name.to_owned()) });
            }
        }
        if let StepBody::Gather(probes) = &step.body {
            for (name, _) in probes.iter().filter(|(_, probe)| probe.optional) {
                let words = format!("`{name}` of `{}` is optional", step.id.value);
                all.push(Why { words, unless: Vec::new(), within: None, output: Some(name.clone()) });
            }
        }
        self.steps.insert(step.id.value.clone(), all);
    }

    fn guards<'g>(&self, guards: impl IntoIterator<Item = &'g Guard>) {
        for guard in guards {
            guard.message.iter().for_each(|text| self.look(text));
            guard.probe().into_iter().for_each(|probe| probe.texts(&mut |text| self.look(text)));
            guard.kind.ports().iter().for_each(|port| self.look(port));
        }
    }

    fn look(&self, text: &dyn AnyText) {
        let source = text.source();
        if source.span.is_nowhere() {
            return;
        }
        let Some(context) = text.context() else { return };
        // a value by itself may be left out, or is kept as it is, where no shell reads it
        let trimmed = source.value.trim();
        let alone = trimmed.starts_with("{{") && trimmed.ends_with("}}") && trimmed.matches("{{").count() == 1;
        if alone && context == TextContext::Plain {
            return;
        }
        for reference in text.references().iter().filter(|reference| !reference.allows_null) {
            let Some((why, name)) = self.why(reference) else { continue };
            let whole = &self.sources.get(source.span.source).text;
            let at = text::place(whole, source.span, &source.value, reference.range.clone());
            self.diags
                .warning("maybe-null", at, format!("`{name}` may be null"))
                .label(why)
                .help(format!("write `{name} ?? \"…\"`, or skip the step with `when`"));
        }
    }

    fn why(&self, reference: &Reference) -> Option<(String, String)> {
        let path: Vec<&str> = reference.path.iter().map(String::as_str).collect();
        let name = reference.dotted();
        if reference.base != RefBase::Root {
            return None;
        }
        match path.as_slice() {
            ["params", param, ..] => {
                let optional = self.runbook.params.get(*param).is_some_and(|param| param.limits.optional);
                let guarded = self.is_asked(&name);
                (optional && !guarded).then(|| (format!("`{param}` is optional"), name))
            }
            ["targets", param, "one", ..] if self.runbook.params.get(*param).is_some_and(|p| p.limits.optional) => {
                let guarded = self.is_asked(&format!("targets.{param}"));
                (!guarded && !self.on.iter().any(|on| on == param)).then(|| (format!("`{param}` is optional"), name))
            }
            ["outputs", step, output, ..] | ["targets", _, _, "outputs", step, output, ..] => {
                if self.is_asked(&format!("outputs.{step}")) || self.is_asked(&format!("outcomes.{step}")) {
                    return None;
                }
                let why = self.steps.get(*step)?.iter().find(|why| {
                    let known = !why.unless.is_empty() && why.unless.iter().all(|when| self.holds(when));
                    let known = known || why.within.as_ref().is_some_and(|around| self.done.contains(around));
                    why.output.as_ref().is_none_or(|name| name == output) && !known
                })?;
                Some((why.words.clone(), name))
            }
            _ => None,
        }
    }
}

/// Whether one simple condition is written as the opposite of another.
fn negates(one: &str, other: &str) -> bool {
    let is_simple = ![" and ", " or ", " if "].iter().any(|word| other.contains(word));
    is_simple && (one.strip_prefix("not ") == Some(other) || one != other && one.replacen("!=", "==", 1) == other)
}
