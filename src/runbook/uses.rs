//! `use`: runs another runbook as a step. That runbook has its own namespace, takes params and `hosts`, and returns outputs.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_template::DataTemplate;
use refloat_text::{self as text, Sp, Tree};

use super::model::{PartArgument, UseStep};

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
