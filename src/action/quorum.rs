//! `quorum`: gives the readings of a cluster's servers to [`refloat_quorum`], and makes its advice the outputs.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{clip, invalid};
use refloat_base::diag::Diagnostics;
use refloat_template::{AnyText, DataTemplate, EvalError, Scope, Value};
use refloat_text::{self as text, Tree};

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome};
use super::leaf::{ActionEntry, Decode};

#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "quorum", deny_unknown_fields)]
#[expect(dead_code, reason = "the keys are checked here, and their values are read as a whole")]
struct Fields {
    /// A list with the reading of each server.
    servers: Tree,
    /// The name of the product, for the summary.
    product: Option<Tree>,
    /// Whether a server votes from a new address: `always`, `with_unmoved` or `never`.
    moved_votes: Option<Tree>,
    /// Whether a running server tells its last entry, so that an unknown copy can be started and asked.
    can_ask: Option<Tree>,
    /// The only stopped servers that may be started.
    only: Option<Tree>,
    /// The servers that a person gives up.
    lost: Option<Tree>,
    /// The server whose history stays, if there are two.
    history: Option<Tree>,
    /// The `term` and `index` of the copy that a recovery kept, for its duties.
    recovered_at: Option<Tree>,
    /// The `checksums` of that copy.
    recovered_checksums: Option<Tree>,
}

#[derive(Debug)]
pub struct QuorumAction(DataTemplate);

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "quorum",
    about: "Works out the state of a Raft cluster from the readings of its servers, and what to do.",
    effect: "changes nothing",
    example: "id: quorum\nquorum:\n  servers: [ { name: web1, state: silent } ]\n",
    schema: |g| g.subschema_for::<Fields>(),
    decode: Decode::Controller(decode),
    simulated: &[],
};

/// The fields of [`refloat_quorum::Advice`].
const OUTPUTS: [&str; 25] = [
    "state",
    "summary",
    "leads",
    "serves",
    "leader",
    "newest",
    "majority",
    "members",
    "gone",
    "survivors",
    "lost",
    "are",
    "table",
    "causes",
    "next",
    "ask",
    "start",
    "readdress",
    "join",
    "replace",
    "remove",
    "force",
    "restore",
    "fence",
    "at_risk",
];

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    text::decode::<Fields>(tree, diags)?;
    Some(Box::new(QuorumAction(DataTemplate::from_tree(tree))))
}

impl ControllerAction for QuorumAction {
    fn key(&self) -> &'static str {
        "quorum"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.0.texts(visit);
    }

    fn outputs(&self) -> Vec<&str> {
        OUTPUTS.to_vec()
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::new("compares the servers by the rules of Raft".to_owned())
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let advice = refloat_quorum::advise_json(self.0.known(scope)?.to_json()).map_err(invalid)?;
        let outputs = OUTPUTS.map(|name| (name.to_owned(), Value::from_json(&advice[name]))).into_iter().collect();
        let summary = clip(advice["summary"].as_str().unwrap_or_default());
        Ok(ControllerOutcome { summary, outputs, ..ControllerOutcome::default() })
    }
}
