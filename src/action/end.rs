//! `end`: finishes the run early, as done or as handed over to a person.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::clip;
use refloat_base::diag::Diagnostics;
use refloat_base::secret::MASK;
use refloat_template::{AnyText, EvalError, Plain, Scope, Text};
use refloat_text::{self as text, Tree};

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome, RunEnding};
use super::leaf::{ActionEntry, Decode};

/// Finish the run early.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "end", deny_unknown_fields)]
struct End {
    /// `done`, or `handed-over` if a person must take it from here. That exits with 7, and notifies.
    r#as: RunEnding,
    /// Why the run ends, or what to do next.
    message: Option<Text<Plain>>,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "end",
    about: "Finishes the run early, as done or as handed over; `always` steps still run.",
    effect: "changes nothing",
    example: "id: escalate\nend: { as: handed-over, message: Page the owner. }\n",
    schema: |g| g.subschema_for::<End>(),
    decode: Decode::Controller(decode),
    simulated: &[],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    text::decode::<End>(tree, diags).map(|end| Box::new(end) as Box<dyn ControllerAction>)
}

impl ControllerAction for End {
    fn key(&self) -> &'static str {
        "end"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.message.iter().for_each(|text| visit(text));
    }

    fn ending(&self) -> Option<RunEnding> {
        Some(self.r#as)
    }

    fn needs_link(&self) -> bool {
        false
    }

    fn describe(&self) -> ActionDescription {
        let what = self.r#as.words();
        self.message
            .as_ref()
            .map_or_else(|| ActionDescription::new(what), |text| ActionDescription::with(what, text.source()))
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let message = self.message.as_ref().map(|text| text.render(scope)).transpose()?;
        let summary = match &message {
            Some(text) if text.secret => format!("{}: {MASK}", self.r#as.words()),
            Some(text) => format!("{}: {}", self.r#as.words(), clip(&text.text)),
            None => self.r#as.words().to_owned(),
        };
        Ok(ControllerOutcome { summary, note: message.map(|message| message.text), ..ControllerOutcome::default() })
    }
}
