//! Finds the changes that cannot be undone, and the earlier steps that allow them.

use indexmap::IndexSet;

use super::{Gate, GateInput, Runbook, Step, StepBody, UndoStrategy};
use refloat_action::guard::Guard;
use refloat_action::probe::ProbeKind;
use refloat_base::hooks::is_hook;
use refloat_template::AnyText;

impl Step {
    /// Whether an undo takes its change back.
    pub fn can_be_undone(&self) -> bool {
        let itself = || matches!(&self.body, StepBody::Action(action) if action.undoes_itself());
        matches!(self.undo, UndoStrategy::List(_)) && (!self.undo.has_auto() || itself())
    }

    /// Whether it has a point of no return, by guards or by a log line.
    pub fn has_no_return(&self) -> bool {
        let mut entries = self.watch.iter().flat_map(|watch| watch.expect.iter().chain(&watch.never));
        !self.no_return.is_empty() || entries.any(|entry| entry.no_return)
    }

    /// Whether it makes a change that cannot be undone.
    pub fn is_irreversible(&self) -> bool {
        !is_hook(&self.path) && (self.has_no_return() || self.changes_hosts() && !self.can_be_undone())
    }

    /// Whether it reads the hosts for later steps.
    pub fn is_reading(&self) -> bool {
        matches!(self.body, StepBody::Gather(_)) || self.inspection().is_some()
    }

    /// Whether it is a `confirm`.
    pub fn is_confirmation(&self) -> bool {
        matches!(self.body, StepBody::Gate(Gate { wants: GateInput::Consent(_), .. }))
    }

    /// The guards that must have held for the run to pass it. Those of work by hand are its `done_when`.
    pub fn passed_guards(&self) -> &[Guard] {
        if let StepBody::Gate(Gate { wants: GateInput::Deed, .. }) = self.body {
            &self.done_when
        } else {
            self.own_guards()
        }
    }

    /// Whether the steps inside it run several times, or for hosts that come back later.
    fn is_loop_or_duty(&self) -> bool {
        self.flow.has_items() || self.flow.rolling.is_some() || self.is_late()
    }
}

impl Runbook {
    /// Whether a change that cannot be undone may come with this step or after it. If the runbook marks none, any may be one.
    pub fn has_irreversible_from(&self, step: &Step) -> bool {
        if !self.all_steps().into_iter().any(Step::is_irreversible) {
            return true;
        }
        let outermost = self.around(step).into_iter().find(|group| group.is_loop_or_duty() || group.has_no_return());
        let first = &outermost.unwrap_or(step).path;
        self.all_steps().into_iter().skip_while(|other| other.path != *first).any(Step::is_irreversible)
    }

    /// The steps that come before a step on its way: none of another loop, duty or hook.
    pub fn leading_to(&self, step: &Step) -> Vec<&Step> {
        let all = self.all_steps();
        let is_apart = |group: &&&Step| group.is_loop_or_duty() && !group.encloses(&step.path);
        let apart: Vec<&Step> = all.iter().filter(is_apart).copied().collect();
        let earlier = all.into_iter().take_while(|other| other.path != step.path);
        earlier
            .filter(|other| !is_hook(&other.path) && !apart.iter().any(|group| group.encloses(&other.path)))
            .collect()
    }

    /// Whether a step can allow a later change: a guard, a confirmation, a choice of hosts or a backup.
    pub fn is_ground(&self, step: &Step) -> bool {
        match &step.body {
            _ if !step.passed_guards().is_empty() => true,
            // the refusal of an inspection speaks for the hosts that it picks
            StepBody::Pick(_) => self.inspection_of(step, "-hosts").is_none(),
            _ => step.is_confirmation() || self.is_backup(step),
        }
    }

    /// The inspection that has added this step, whose ID has this suffix.
    pub fn inspection_of(&self, step: &Step, suffix: &str) -> Option<&Step> {
        let path = step.path.strip_suffix(suffix)?;
        self.all_steps().into_iter().find(|other| other.path == path && other.inspection().is_some())
    }

    /// Whether a step copies data, so that its copy can become old. A move takes the data itself.
    ///
    /// Restores in stored plans have no `backed_up`. There, the file that a step writes is in the `no_return` of the next.
    pub fn is_backup(&self, step: &Step) -> bool {
        let StepBody::Action(action) = &step.body else { return false };
        if !step.backed_up.is_empty() {
            return step.changes_hosts() && action.key() != "move";
        }
        let mut named = Vec::new();
        action
            .texts(&mut |text| named.extend(Some(text.source().value.as_str()).filter(|text| text.contains("run.id"))));
        if named.is_empty() || !matches!(step.undo, UndoStrategy::None) {
            return false;
        }
        let next = self.all_steps().into_iter().skip_while(|other| other.path != step.path).nth(1);
        let mut probes = next.into_iter().flat_map(|next| &next.no_return).filter_map(Guard::probe);
        probes.any(|probe| {
            let ProbeKind::Path(path) = &probe.kind else { return false };
            named.iter().any(|text| text.contains(path.source().value.as_str()))
        })
    }

    /// The steps of this runbook that some texts read, also through `set` and `pick`, in the order in which they run.
    /// Of the targets, only `picked` count.
    pub fn sources<'a>(&'a self, texts: &[&'a dyn AnyText], picked: &[&str]) -> Vec<&'a Step> {
        let picks = |step: &&Step| step.picks().iter().any(|pick| picked.contains(&pick.name.value.as_str()));
        let picking = self.own_steps().into_iter().filter(picks).map(|step| step.id.value.as_str());
        self.with_sources(texts.iter().flat_map(|text| self.outputs_in(*text)).chain(picking).collect())
    }

    /// The readings, `set` and `pick` steps among these, and those that they read, in the order in which they run.
    pub fn with_sources<'a: 'i, 'i>(&'a self, mut ids: IndexSet<&'i str>) -> Vec<&'a Step> {
        let mut found = Vec::new();
        for step in self.own_steps().into_iter().rev() {
            if !ids.contains(step.id.value.as_str()) {
                continue;
            }
            let mut read = |text: &'a dyn AnyText| ids.extend(self.outputs_in(text));
            match &step.body {
                _ if step.is_reading() => {}
                StepBody::Controller(action) => action.texts(&mut read),
                StepBody::Pick(picks) => picks.iter().for_each(|pick| pick.texts(&mut read)),
                _ => continue,
            }
            found.push(step);
        }
        found.reverse();
        found
    }

    /// The IDs of the steps whose outputs a text reads, also as those of a target's hosts, or in the default of a var.
    fn outputs_in<'a>(&'a self, text: &'a dyn AnyText) -> Vec<&'a str> {
        let mut texts = vec![text];
        let mut vars = IndexSet::new();
        let mut ids = Vec::new();
        while let Some(text) = texts.pop() {
            ids.extend(names_in(text, "outputs"));
            for var in names_in(text, "vars").filter(|name| vars.insert(*name)).filter_map(|name| self.vars.get(name)) {
                var.texts(&mut |text| texts.push(text));
            }
        }
        ids
    }
}

/// The names that a text reads below a root such as `params`.
pub fn names_in<'a>(text: &'a dyn AnyText, root: &'a str) -> impl Iterator<Item = &'a str> {
    let pairs = text.references().iter().flat_map(|reference| reference.path.windows(2));
    pairs.filter(move |pair| pair[0] == root).map(|pair| pair[1].as_str())
}

/// Whether a guard asks a host itself, and does not only read what earlier steps have found.
pub fn is_live(guard: &Guard) -> bool {
    guard.observes() != refloat_action::check::ObservedChanges::Nothing
}
