//! `use`: runs another runbook as a step. That runbook has its own namespace, takes params and `hosts`, and returns outputs.

use std::sync::Arc;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_template::DataTemplate;
use refloat_text::{self as text, Sp, Tree};

use super::model::{PartArgument, Runbook, Step, StepBody, UseStep};

/// The target of a part that `hosts` of the step becomes.
pub const HOSTS: &str = "hosts";

/// Run another runbook as a step of this one.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "use", deny_unknown_fields)]
pub(super) struct Fields {
    /// Its name.
    runbook: Sp<String>,
    /// Values for its params.
    #[serde(default)]
    params: IndexMap<Sp<String>, Tree>,
}

impl UseStep {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let fields: Fields = text::decode(tree, diags)?;
        let argument = |(name, tree): (Sp<String>, Tree)| {
            (name.value, PartArgument { name: name.span, data: DataTemplate::as_written(&tree), tree, hosts: None })
        };
        let params = fields.params.into_iter().map(argument).collect();
        Some(Self { runbook: fields.runbook, params, hosts: None, book: None })
    }
}

impl Runbook {
    /// Whether a step that uses it can choose its hosts.
    pub fn takes_hosts(&self) -> bool {
        self.targets.contains_key(HOSTS)
            || self.params.get(HOSTS).is_some_and(|param| param.limits.kind.value.is_target())
    }

    /// Gives each `use` only its own `hosts`, and no `env`. Plans before format 5 began so, and their undo must meet the same hosts.
    pub fn without_inheritance(mut self) -> Self {
        disinherit(&mut self.steps);
        self
    }
}

fn disinherit(steps: &mut [Step]) {
    for step in steps {
        disinherit(&mut step.flow.always);
        match &mut step.body {
            StepBody::Group(members) => disinherit(members),
            StepBody::Use(uses) => {
                step.surroundings.env.clear();
                if !step.names_hosts {
                    uses.hosts = None;
                }
                if let Some(book) = &mut uses.book {
                    disinherit(&mut Arc::make_mut(book).steps);
                }
            }
            _ => {}
        }
    }
}
