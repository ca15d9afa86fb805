//! `causes`: turns a list of conditions with messages into the causes of a survey.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::words::{clip, invalid};
use refloat_base::diag::Diagnostics;
use refloat_template::{AnyText, EvalError, Expr, Plain, Scope, Text, Value};
use refloat_text::{self as text, OneOrMany, Sp, Tree};

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome};
use super::leaf::{ActionEntry, Decode};

/// Something that may be wrong.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "cause", deny_unknown_fields)]
struct Cause {
    /// The name of its output. Of several entries with one code, the first that holds counts.
    code: Sp<String>,
    /// Conditions that must all hold.
    when: OneOrMany<Expr>,
    /// The finding, and what to do about it.
    message: Text<Plain>,
}

#[derive(Debug)]
pub struct CausesAction(Vec<Cause>);

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "causes",
    about: "Gives each code the message of its first condition that holds, and else an empty text.",
    effect: "changes nothing",
    example: "id: causes\ncauses:\n  - { code: few_hosts, when: 1 < 2, message: Add a second host. }\n",
    schema: |g| g.subschema_for::<Vec<Cause>>(),
    decode: Decode::Controller(decode),
    simulated: &[],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    let causes: Vec<Cause> = text::decode(tree, diags)?;
    for cause in causes.iter().filter(|cause| !cause.code.span.is_nowhere() && !text::is_snake(&cause.code.value)) {
        diags.push(text::not_snake(&cause.code));
    }
    Some(Box::new(CausesAction(causes)))
}

impl Cause {
    /// Its message if it holds. A condition that is unknown makes the message unknown, unless another one is false.
    fn message(&self, scope: &dyn Scope) -> Result<Option<Value>, EvalError> {
        let mut unknown = None;
        for condition in &self.when {
            match condition.eval(scope)? {
                Value::Bool(true) => {}
                Value::Bool(false) => return Ok(None),
                gap @ Value::Unknown(_) => unknown = unknown.or(Some(gap)),
                other => {
                    let code = &self.code.value;
                    let written = &condition.source().value;
                    let kind = other.kind();
                    return Err(invalid(format!("cause `{code}`: `{written}` is {kind}, not true or false")));
                }
            }
        }
        Ok(Some(match unknown {
            Some(gap) => gap,
            None => Value::str(self.message.render(scope)?.text),
        }))
    }
}

impl ControllerAction for CausesAction {
    fn key(&self) -> &'static str {
        "causes"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        for cause in &self.0 {
            for condition in &cause.when {
                visit(condition);
            }
            visit(&cause.message);
        }
    }

    fn outputs(&self) -> Vec<&str> {
        let codes: indexmap::IndexSet<&str> = self.0.iter().map(|cause| cause.code.value.as_str()).collect();
        codes.into_iter().collect()
    }

    fn describe(&self) -> ActionDescription {
        ActionDescription::new(format!("looks for these causes: {}", self.outputs().join(", ")))
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let mut found: IndexMap<&str, Value> = IndexMap::new();
        for cause in &self.0 {
            if !found.contains_key(cause.code.value.as_str())
                && let Some(message) = cause.message(scope)?
            {
                if let Some(gap) = message.gap().filter(|gap| gap.step().is_some()) {
                    return Err(EvalError::unknown(0..0, gap));
                }
                found.insert(&cause.code.value, message);
            }
        }
        let codes: Vec<&str> = found.keys().copied().collect();
        let summary = if codes.is_empty() { "no cause".to_owned() } else { clip(&codes.join(", ")) };
        let output = |code: &str| (code.to_owned(), found.get(code).cloned().unwrap_or_else(|| Value::str("")));
        let outputs = self.outputs().into_iter().map(output).collect();
        Ok(ControllerOutcome { summary, outputs, ..ControllerOutcome::default() })
    }
}
