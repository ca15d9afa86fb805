//! Decodes the control flow of a step over hosts and items: location, batches, concurrency, tolerated failures, retries and
//! `always`.

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_inventory::Selector;
use refloat_template::Expr;
use refloat_text::{self as text, HostAmount, Node, Sp, Tree};

use super::model::StepFlow;
use super::repeat::{self, Repeat};
use super::retry::{self, Retry};
use super::rolling::{Rolling, at_least_one};

/// The fields that are decoded here.
pub(super) const KEYS: &[&str] = &[
    "run_on",
    "for_each",
    "repeat",
    "rolling",
    "parallel",
    "parallel_steps",
    "tolerate",
    "retry",
    "terminal",
    "always",
];

/// How a step goes over its hosts and items.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "flow", deny_unknown_fields)]
pub(super) struct Fields {
    /// The host that runs the action instead, once for each of `hosts`.
    #[schemars(with = "Option<Selector>")]
    run_on: Option<Tree>,
    /// A list, or an expression that gives one; the step runs once for each `item`, in order.
    #[schemars(with = "Option<super::schema::ItemsForm>")]
    for_each: Option<Expr>,
    /// Run the step again and again until guards hold; `index` counts the rounds from 0.
    #[schemars(with = "Option<repeat::Fields>")]
    repeat: Option<Tree>,
    /// Run on the hosts in batches of these sizes; a group finishes one batch before the next.
    #[schemars(with = "Option<super::schema::RollingForm>")]
    rolling: Option<Tree>,
    /// The most hosts at once.
    parallel: Option<Sp<u32>>,
    /// On a group: run its steps at the same time. They must not depend on each other.
    #[serde(default)]
    parallel_steps: bool,
    /// How many hosts may fail before the run stops.
    tolerate: Option<HostAmount>,
    /// How to retry the step when it fails.
    retry: Option<retry::Fields>,
    /// Give the command of `run` your terminal, on one host at a time. Without one, a person runs it by hand.
    #[serde(default)]
    terminal: bool,
}

impl StepFlow {
    /// From a step's text; `always` and what is inherited are added by the step.
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Self {
        let keys: Vec<&str> = KEYS.iter().copied().filter(|key| *key != "always").collect();
        let (own, _) = text::split(tree, &keys);
        let list = tree.get("for_each").filter(|list| matches!(list.value, Node::List(_)));
        let own = if list.is_some() { text::split(&own, &["for_each"]).1 } else { own };
        let Some(fields) = text::decode::<Fields>(&own, diags) else {
            return Self { broken: true, ..Self::default() };
        };
        let repeat = fields.repeat.map(|tree| Repeat::decode(&tree, diags));
        Self {
            broken: matches!(repeat, Some(None)),
            run_on: fields.run_on.map(|tree| Selector::decode_anyway(&tree, diags)),
            for_each: list.map(Expr::of_list).or(fields.for_each),
            repeat: repeat.flatten(),
            rolling: fields.rolling.and_then(|tree| Rolling::decode(&tree, diags)),
            parallel: fields.parallel.and_then(|n| at_least_one(&n, "host", diags)).or(fields.terminal.then_some(1)),
            terminal: fields.terminal,
            parallel_steps: fields.parallel_steps,
            tolerate: fields.tolerate,
            retry: fields.retry.map(|fields| Retry::of(fields, diags)),
            always: Vec::new(),
        }
    }
}
