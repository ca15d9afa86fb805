//! `pause`: waits for a fixed time; a cancel ends it at once. Prefer `wait` if a condition can be checked: it continues
//! as soon as the condition holds, and fails if it never does.

use crate::words::seconds;
use refloat_base::diag::Diagnostics;
use refloat_template::{AnyText, DurText, EvalError, Scope};
use refloat_text::{self as text, Dur, Tree};

use super::controller_action::{ControllerAction, ControllerOutcome};
use super::leaf::{ActionEntry, Decode};
use super::{ActionDescription, written};

#[derive(Debug)]
pub struct PauseAction(DurText);

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "pause",
    about: "Pauses the run; prefer `wait` where a condition can be checked.",
    effect: "changes nothing",
    example: "id: breathe\npause: 30s\n",
    schema: |g| g.subschema_for::<DurText>(),
    decode: Decode::Controller(decode),
    simulated: &[],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    text::decode(tree, diags).map(|duration| Box::new(PauseAction(duration)) as Box<dyn ControllerAction>)
}

impl ControllerAction for PauseAction {
    fn key(&self) -> &'static str {
        "pause"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.0);
    }

    fn describe(&self) -> ActionDescription {
        match self.0.literal() {
            Some(Dur(pause)) => ActionDescription::new(format!("pauses for {}", seconds(*pause))),
            None => ActionDescription::new(format!("pauses for {}", written(&self.0))),
        }
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let Dur(pause) = self.0.get(scope)?;
        Ok(ControllerOutcome { summary: format!("for {}", seconds(pause)), pause, ..ControllerOutcome::default() })
    }
}
