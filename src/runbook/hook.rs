//! `hooks` of `refloat.yaml`: runbooks of the project around a recovery. Each becomes a step `use` of the recovery.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::include::FindPart;
use super::link::{self, FindRunbook};
use super::model::{InvalidDeclarations, Runbook, Step};
use super::step::{self, Outer};
use refloat_base::diag::Diagnostics;
use refloat_base::hooks::{self, HookMoment};
use refloat_base::span::Sources;
use refloat_inventory::Selector;
use refloat_text::{OneOrMany, Sp, Tree};

/// Runbooks of the project that run around recoveries.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "hook", deny_unknown_fields)]
pub struct Hook {
    /// The recoveries, by name or by a pattern with `*`; a leading `!` leaves some out.
    pub around: OneOrMany<Sp<String>>,
    /// The runbook to run after the confirmation, before the first change. It must be safe to repeat.
    pub pause: Option<Sp<String>>,
    /// The runbook that ends the pause, on the hosts that are neither half changed nor fenced. It must be safe to repeat.
    pub lift: Option<Sp<String>>,
    /// The runbook to run after a finished recovery. Its failure undoes nothing.
    pub proof: Option<Sp<String>>,
    /// The value of their param `hosts`; default: the servers of the recovery.
    #[schemars(with = "Option<Selector>")]
    pub hosts: Option<Tree>,
    /// Values for their other params.
    #[serde(default)]
    pub params: IndexMap<Sp<String>, Tree>,
}

impl Hook {
    /// The names of its runbooks.
    pub fn runbooks(&self) -> impl Iterator<Item = (HookMoment, &Sp<String>)> {
        let named = HookMoment::ALL.into_iter().zip([&self.pause, &self.proof, &self.lift]);
        named.filter_map(|(moment, name)| Some((moment, name.as_ref()?)))
    }
}

impl Step {
    /// The hook and its moment, if this is the step that uses the hook's runbook.
    pub fn hook(&self) -> Option<(&str, HookMoment)> {
        let found = hooks::of(&self.path);
        if self.path.contains('/') { None } else { found }
    }
}

impl Runbook {
    /// The steps of its hooks for a moment, in order.
    pub fn hooks_at(&self, moment: HookMoment) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(move |step| step.hook().is_some_and(|(_, own)| own == moment))
    }

    /// The step of one hook for a moment.
    pub fn hook_step(&self, hook: &str, moment: HookMoment) -> Option<&Step> {
        self.steps.iter().find(|step| step.hook() == Some((hook, moment)))
    }

    /// Adds the steps of hooks to a linked runbook: pauses before the first step that may change a host, and proofs at
    /// the end. The lifts follow in reverse order.
    pub fn add_hooks(
        &mut self,
        trees: Vec<Tree>,
        (find, parts): (&mut FindRunbook<'_>, &mut FindPart<'_>),
        sources: &mut Sources,
        diags: &Diagnostics,
    ) {
        let mut steps = step::decode_all(&trees, &Outer::default(), diags, &mut InvalidDeclarations::default());
        link::link_steps(&self.name.value, &mut steps, find, parts, sources, diags);
        let at = |moment| steps.iter().filter(move |step| step.hook().is_some_and(|(_, own)| own == moment)).cloned();
        let changes = |step: &Step| step.and_inside().iter().any(|inner| inner.changes_hosts());
        let first = self.steps.iter().position(changes).unwrap_or(self.steps.len());
        self.steps.splice(first..first, at(HookMoment::Pause));
        self.steps.extend(at(HookMoment::Proof).chain(at(HookMoment::Lift).rev()));
        self.hooks = trees;
    }

    /// Puts the hooks of a runbook into the same runbook, decoded anew.
    pub(super) fn copy_hooks(&mut self, from: &Self) {
        for (place, step) in from.steps.iter().enumerate().filter(|(_, step)| step.hook().is_some()) {
            self.steps.insert(place.min(self.steps.len()), step.clone());
        }
        self.hooks.clone_from(&from.hooks);
    }
}
