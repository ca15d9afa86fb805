//! `note`: adds a text to the timeline.

use crate::words::clip;
use refloat_base::diag::Diagnostics;
use refloat_base::secret::MASK;
use refloat_template::{AnyText, EvalError, Plain, Scope, Text};
use refloat_text::{self as text, Tree};

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome};
use super::leaf::{ActionEntry, Decode};

#[derive(Debug)]
pub struct NoteAction(Text<Plain>);

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "note",
    about: "Adds a note to the timeline.",
    effect: "changes nothing",
    example: "id: said\nnote: The old release is still there.\n",
    schema: |g| g.subschema_for::<Text<Plain>>(),
    decode: Decode::Controller(decode),
    simulated: &[],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    text::decode(tree, diags).map(|text| Box::new(NoteAction(text)) as Box<dyn ControllerAction>)
}

impl ControllerAction for NoteAction {
    fn key(&self) -> &'static str {
        "note"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.0);
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::with("adds this note to the timeline", self.0.source())
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        // before a run, unknown values are shown as placeholders
        let rendered = self.0.render(scope)?;
        let summary = if rendered.secret { MASK.to_owned() } else { clip(&rendered.text) };
        let note_parts = rendered.parts();
        Ok(ControllerOutcome { summary, note: Some(rendered.text), note_parts, ..ControllerOutcome::default() })
    }
}
