//! `repeat`: rounds of a step or a group until guards hold.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::guard::Guard;
use refloat_base::diag::Diagnostics;
use refloat_text::{self as text, Dur, Sp, Tree};

use super::rolling::at_least_one;

/// The pause between two rounds when `delay` is not written.
const DEFAULT_DELAY: Duration = Duration::from_secs(1);

/// Rounds until guards hold. Each round is an item, as in a `for_each`.
#[derive(Clone, Debug)]
pub struct Repeat {
    /// Guards that end the loop when they hold after a round.
    pub until: Vec<Guard>,
    /// The most rounds.
    pub at_most: u32,
    /// The pause between two rounds.
    pub delay: Duration,
}

/// Run the step again and again, until guards hold.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "repeat", deny_unknown_fields)]
pub(super) struct Fields {
    /// The guards to check after each round. A host for which they hold is done.
    #[schemars(with = "refloat_action::schema::GuardsForm")]
    until: Tree,
    /// The most rounds; after them, the step fails.
    at_most: Sp<u32>,
    /// The pause between two rounds; default: 1s.
    delay: Option<Dur>,
}

impl Repeat {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let Fields { until, at_most, delay } = text::decode(tree, diags)?;
        if !at_most.span.is_nowhere() {
            at_least_one(&at_most, "round", diags);
        }
        Some(Self {
            until: if until.span.is_nowhere() { Vec::new() } else { Guard::decode_all(&until, diags) },
            at_most: at_most.value,
            delay: delay.map_or(DEFAULT_DELAY, |delay| delay.0),
        })
    }
}
