//! Traverses the steps of a runbook as one tree, including groups and used runbooks.

use std::collections::HashMap;
use std::sync::Arc;

use super::{ParamSetting, Pick, Runbook, Step, StepBody, UseStep};
use refloat_action::guard::Guard;
use refloat_action::probe::Probe;
use refloat_action::transfer::Transfer;
use refloat_inventory::Selector;
use refloat_template::{Plain, Text};

impl Step {
    /// The file that its action reads and writes elsewhere, if it does.
    pub fn transfer(&self) -> Option<&Transfer> {
        if let StepBody::Action(action) = &self.body { action.transfer() } else { None }
    }

    /// The host that has this file, if the step names one.
    pub fn source_host(&self) -> Option<&Selector> {
        self.transfer()?.selector()
    }

    /// The paths that it and its `undo` copy from and to, and whether each is on the controller.
    pub fn transferred(&self) -> impl Iterator<Item = (&Text<Plain>, bool)> {
        let all = std::iter::once(self).chain(self.undo.steps()).filter_map(Self::transfer);
        all.flat_map(|transfer| transfer.paths(self.hosts.as_ref(), self.flow.run_on.as_ref()))
    }

    /// Itself and all steps inside of it, in the order in which they run.
    pub fn and_inside(&self) -> Vec<&Self> {
        let mut all = Vec::new();
        self.walk(true, &mut all);
        all
    }

    /// Adds itself and the steps inside of it. `parts`: those of the runbooks that it uses too.
    pub fn walk<'a>(&'a self, parts: bool, all: &mut Vec<&'a Self>) {
        all.push(self);
        let members = if parts || matches!(self.body, StepBody::Group(_)) { self.members() } else { &[] };
        members.iter().chain(&self.flow.always).for_each(|step| step.walk(parts, all));
    }

    pub fn picks(&self) -> &[Pick] {
        if let StepBody::Pick(picks) = &self.body { picks } else { &[] }
    }

    /// The probe that shows the progress of its wait or watch.
    pub fn progress(&self) -> Option<&Probe> {
        match &self.body {
            StepBody::Wait(wait) => wait.progress.as_deref(),
            _ => self.watch.as_ref()?.progress.as_deref(),
        }
    }

    /// The probes that it asks by itself, those of its guards too.
    pub fn probes(&self) -> Vec<&Probe> {
        let bodies = std::iter::once(&self.body).chain(&self.besides);
        let mut probes: Vec<&Probe> = Vec::new();
        let mut guards: Vec<&Guard> = Vec::new();
        guards.extend(self.done_when.iter().chain(&self.verify).chain(self.flow.until()));
        for body in bodies.chain(self.undo.steps().map(|step| &step.body)) {
            match body {
                StepBody::Gather(all) => probes.extend(all.values()),
                StepBody::Judge(_, all) => guards.extend(all),
                StepBody::Wait(wait) => guards.extend(&wait.until),
                _ => {}
            }
        }
        probes.extend(guards.into_iter().filter_map(Guard::probe));
        probes.extend(std::iter::once(self).chain(self.undo.steps()).filter_map(Self::progress));
        probes
    }
}

/// Gives each step the last stage that has begun. A used runbook has stages of its own only where none has begun.
fn assign_stages<'a>(steps: &'a [Step], stage: &mut Option<&'a str>, all: &mut HashMap<&'a str, &'a str>) {
    for step in steps {
        // the stage of a hook ends with it
        let stage = if step.hook().is_some() { &mut None } else { &mut *stage };
        *stage = step.stage.as_deref().or(*stage);
        match (&step.body, *stage) {
            (StepBody::Use(_), Some(stage)) => {
                all.extend(step.and_inside().iter().map(|one| (one.path.as_str(), stage)));
            }
            (StepBody::Use(_), None) => assign_stages(step.members(), &mut None, all),
            (_, own) => {
                all.extend(own.map(|own| (step.path.as_str(), own)));
                assign_stages(step.members(), stage, all);
                assign_stages(&step.flow.always, stage, all);
            }
        }
    }
}

impl Runbook {
    /// The stage of each step that has one, by its path.
    pub fn stages(&self) -> HashMap<&str, &str> {
        let mut all = HashMap::new();
        assign_stages(&self.steps, &mut None, &mut all);
        all
    }

    /// All steps, groups before their members and those of parts with them, in the order in which they run.
    pub fn all_steps(&self) -> Vec<&Step> {
        self.walk(true)
    }

    /// The steps of this runbook itself: not those of the runbooks that it uses, which have names of their own.
    pub fn own_steps(&self) -> Vec<&Step> {
        self.walk(false)
    }

    fn walk(&self, parts: bool) -> Vec<&Step> {
        let mut all = Vec::new();
        for step in &self.steps {
            step.walk(parts, &mut all);
        }
        all
    }

    /// The picks of the runbook's own steps, each with its step.
    pub fn picks(&self) -> impl Iterator<Item = (&Step, &Pick)> {
        self.own_steps().into_iter().flat_map(|step| step.picks().iter().map(move |pick| (step, pick)))
    }

    /// The `ask` steps whose answers are neither shown nor stored, those of parts too.
    pub fn sensitive_asks(&self) -> impl Iterator<Item = &Step> {
        self.all_steps().into_iter().filter(|step| step.sensitive && step.body.key() == "ask")
    }

    /// The settings that are written in one of its own steps, and the `timeout` that an action inherits.
    pub fn settings_of<'a>(&'a self, step: &'a Step) -> impl Iterator<Item = &'a ParamSetting> {
        self.settings.iter().filter(move |setting| {
            let has = |step: &Step| step.span.contains(setting.span());
            let is_default =
                || matches!(step.body, StepBody::Action(_)) && step.surroundings.timeout_at == Some(setting.span());
            if has(step) { !step.members().iter().chain(&step.flow.always).any(has) } else { is_default() }
        })
    }

    /// The own step of an id.
    pub fn step(&self, id: &str) -> Option<&Step> {
        self.own_steps().into_iter().find(|step| step.id.value == id)
    }

    /// The parts: what uses them, the path of the step first, the outer before the inner.
    pub fn parts(&self) -> impl Iterator<Item = (&Step, &UseStep, &Arc<Self>)> {
        self.all_steps().into_iter().filter_map(|step| match &step.body {
            StepBody::Use(uses) => Some((step, uses, uses.book.as_ref()?)),
            _ => None,
        })
    }

    /// This runbook and its parts.
    pub fn books(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(self.parts().map(|(_, _, book)| &**book))
    }

    /// Whether a var of this name is a secret, here or in a part. `None`: nobody declares it.
    pub fn var_is_secret(&self, name: &str) -> Option<bool> {
        self.books()
            .filter_map(|book| book.vars.get(name))
            .map(|var| var.limits.kind.value == super::ValueType::Secret)
            .max()
    }
}
