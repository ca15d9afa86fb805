//! Decides which symptoms are asked again after the last step, and how long each may take to go.

use std::borrow::Cow;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use super::{JudgeKind, Runbook, Step, StepBody, is_live, names_in};
use refloat_action::guard::{Guard, GuardKind};
use refloat_action::probe::Probe;
use refloat_base::diag::Diagnostics;
use refloat_inventory::Selector;
use refloat_template::{AnyText, Expr};
use refloat_text::{self as text, Dur, Tree};

/// The value of `clears_within`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SymptomClearing {
    Within(Duration),
    /// It outlasts a good run, as a dead host does.
    Never,
}

impl SymptomClearing {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        if tree.value.text() == Some("never") {
            return Some(Self::Never);
        }
        text::decode::<Dur>(tree, diags).map(|Dur(within)| Self::Within(within))
    }
}

impl JsonSchema for SymptomClearing {
    fn schema_name() -> Cow<'static, str> {
        "clears-within".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [generator.subschema_for::<Dur>(), { "const": "never" }] })
    }
}

impl Step {
    pub fn is_symptom(&self) -> bool {
        matches!(self.body, StepBody::Judge(JudgeKind::Symptom, _))
    }

    /// Whether the steps inside it run in several passes.
    pub fn has_passes(&self) -> bool {
        self.flow.has_items() || self.flow.rolling.is_some()
    }
}

/// Each of these takes a step of this runbook itself, and not one of a runbook that it uses.
impl Runbook {
    /// Whether a step is a symptom that a good run ends. A runbook with `inspect` verifies its own promise, unless it sets a time.
    pub fn must_clear(&self, step: &Step) -> bool {
        match step.clears_within {
            _ if !step.is_symptom() => false,
            Some(SymptomClearing::Within(_)) => true,
            Some(SymptomClearing::Never) => false,
            None => self.own_steps().iter().all(|other| other.inspection().is_none()),
        }
    }

    /// The guards of a symptom that can tell the present: they ask a host, or rest on readings that can all be repeated.
    pub fn repeatable_guards<'a>(&'a self, symptom: &'a Step) -> Vec<&'a Guard> {
        let is_repeatable = |reading: &Step| {
            let is_over = |outer: &&Step| outer.has_passes() && !outer.encloses(&symptom.path);
            !reading.sensitive && !reading.flow.has_items() && !self.around(reading).iter().any(is_over)
        };
        let can_ask = |guard: &&'a Guard| {
            let mut readings = self.sources_of(guard).into_iter().filter(|source| source.is_reading()).peekable();
            is_live(guard) || readings.peek().is_some() && readings.all(is_repeatable)
        };
        symptom.own_guards().iter().filter(can_ask).collect()
    }

    /// The steps whose results a guard without a probe reads, also through the targets that it names.
    pub fn sources_of<'a>(&'a self, guard: &'a Guard) -> Vec<&'a Step> {
        if is_live(guard) {
            return Vec::new();
        }
        let texts: Vec<_> = expressions_of(guard).into_iter().map(|text| text as &dyn AnyText).collect();
        let selected: Vec<_> = guard.kinds().flat_map(GuardKind::selectors).flat_map(Selector::names).collect();
        let named = texts.iter().flat_map(|text| names_in(*text, "targets"));
        let picked: Vec<&str> = named.chain(selected.iter().map(|name| name.value.as_str())).collect();
        self.sources(&texts, &picked)
    }

    /// The probes of a symptom, and those of the readings that it rests on.
    pub fn symptom_probes<'a>(&'a self, symptom: &'a Step) -> Vec<&'a Probe> {
        let sources = symptom.own_guards().iter().flat_map(|guard| self.sources_of(guard));
        sources.chain([symptom]).flat_map(Step::probes).collect()
    }
}

/// The expressions of a guard that asks no host.
pub fn expressions_of(guard: &Guard) -> Vec<&Expr> {
    let mut expressions = Vec::new();
    match &guard.kind {
        GuardKind::That(that) => expressions.extend(that),
        GuardKind::Every(members, when) => expressions.extend(members.that.iter().chain(when)),
        GuardKind::Count(members, _) => expressions.extend(&members.that),
        GuardKind::Agree(members, value) | GuardKind::Differ(members, value) => {
            expressions.extend(members.that.iter().chain([value]));
        }
        _ => {}
    }
    expressions
}
