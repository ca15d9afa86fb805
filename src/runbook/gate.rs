//! Gates: the run waits until a user confirms (`confirm`), answers (`ask`), or has done something by hand (`manual`).

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::diag::{Diagnostic, Diagnostics};
use crate::template::{AnyText, Plain, Text, Value};
use crate::text::{self, Dur, Sp, Tree};

use super::approvers::Approvers;
use super::params::{Limits, ValueType};

/// A gate that the user opens.
#[derive(Debug)]
pub struct Gate {
    pub message: Text<Plain>,
    pub wants: Wants,
    /// The time limit for an answer; after it, the gate is refused.
    pub deadline: Option<Duration>,
    /// Who else must approve, after the answer.
    pub approvers: Option<Box<Approvers>>,
}

/// What opens a gate.
#[derive(Debug)]
pub enum Wants {
    /// `confirm`: this text is typed; without one, `yes`.
    Consent(Option<Text<Plain>>),
    /// `ask`: any value that fits. It becomes the output `answer`.
    Answer {
        limits: Box<Limits>,
        /// The answer when nobody can be asked, or nothing is typed.
        default: Option<Value>,
    },
    /// `manual`: it was done; the step's `done_when` may see that by itself.
    Deed,
}

/// The output of an `ask` step.
pub const ANSWER: &str = "answer";

/// Wait for a confirmation.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "confirm", deny_unknown_fields)]
pub(super) struct ConfirmFields {
    /// What to confirm.
    message: Text<Plain>,
    /// What to type; default: `yes`.
    r#type: Option<Text<Plain>>,
    /// How many other people must approve with `refloat approve`, and who may.
    #[schemars(with = "Option<super::approvers::Form>")]
    approvers: Option<Tree>,
    /// The time limit for an answer; after it, the run is refused.
    deadline: Option<Sp<Dur>>,
}

/// Ask for a value.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "ask", deny_unknown_fields)]
pub(super) struct AskFields {
    /// The question.
    message: Text<Plain>,
    /// The allowed answers.
    values: Option<Sp<Vec<Tree>>>,
    /// The type of the answer; default: `string`.
    r#type: Option<Sp<ValueType>>,
    /// The answer when nobody can be asked.
    default: Option<Tree>,
    /// How many other people must approve with `refloat approve`, and who may.
    #[schemars(with = "Option<super::approvers::Form>")]
    approvers: Option<Tree>,
    /// The time limit for an answer; after it, the run is refused.
    deadline: Option<Sp<Dur>>,
}

/// Wait for something done by hand.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "manual", deny_unknown_fields)]
pub(super) struct ManualFields {
    /// What to do.
    instructions: Text<Plain>,
    /// How many other people must approve with `refloat approve`, and who may.
    #[schemars(with = "Option<super::approvers::Form>")]
    approvers: Option<Tree>,
    /// The time limit for an answer; after it, the run is refused.
    deadline: Option<Sp<Dur>>,
}

impl Gate {
    /// The keys under which an author writes one.
    pub(super) const KEYS: &[&str] = &["confirm", "ask", "manual"];

    #[must_use]
    pub fn key(&self) -> &'static str {
        match self.wants {
            Wants::Consent(_) => "confirm",
            Wants::Answer { .. } => "ask",
            Wants::Deed => "manual",
        }
    }

    pub(super) fn decode(key: &str, tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let (message, wants, deadline, approvers) = match key {
            "ask" => {
                let fields: AskFields = text::decode(tree, diags)?;
                let wants = answer(fields.values.as_ref(), fields.r#type, fields.default.as_ref(), tree, diags);
                (fields.message, wants, fields.deadline, fields.approvers)
            }
            "manual" => {
                let fields: ManualFields = text::decode(tree, diags)?;
                (fields.instructions, Wants::Deed, fields.deadline, fields.approvers)
            }
            _ => {
                let fields: ConfirmFields = text::decode(tree, diags)?;
                (fields.message, Wants::Consent(fields.r#type), fields.deadline, fields.approvers)
            }
        };
        let approvers = approvers.and_then(|tree| Approvers::decode(&tree, diags)).map(Box::new);
        Some(Self { message, wants, deadline: deadline.map(|deadline| deadline.value.0), approvers })
    }

    /// What is expected of the user, followed by what is expected of others.
    #[must_use]
    pub fn and_approvers(&self, expected: &str) -> String {
        let others = self.approvers.as_ref().map(|approvers| format!("; then {}", approvers.words()));
        format!("{expected}{}", others.unwrap_or_default())
    }

    /// Every text, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.message);
        if let Wants::Consent(Some(text)) = &self.wants {
            visit(text);
        }
    }
}

fn answer(
    values: Option<&Sp<Vec<Tree>>>,
    kind: Option<Sp<ValueType>>,
    default: Option<&Tree>,
    tree: &Tree,
    diags: &Diagnostics,
) -> Wants {
    let kind = kind.unwrap_or_else(|| Sp::new(ValueType::String, text::head(tree)));
    let help = match kind.value {
        ValueType::Host | ValueType::Hosts => Some("use a param, or choose hosts with `pick`"),
        ValueType::Secret => {
            Some("remove `type`, and set `sensitive: true` on the step: the answer is then neither shown nor stored")
        }
        ValueType::Log => Some("declare logs under `vars`"),
        _ => None,
    };
    if let Some(help) = help {
        let message = format!("`ask` does not support the type `{}`", kind.value.word());
        diags.error("ask-type", kind.span, message).help(help);
    }
    let mut limits = Limits { kind, values: None, min: None, max: None, pattern: None, optional: false };
    if let Some(values) = values {
        if values.value.is_empty() && !diags.has_errors_within(values.span) {
            let empty = Diagnostic::error("ask-values", values.span, "expected at least one value, found none");
            diags.push(empty.help("remove `values` to accept any answer"));
        }
        let typed: Vec<_> = values.value.iter().map(|tree| limits.typed_or_say(tree, diags)).collect();
        limits.values = typed.into_iter().collect();
    }
    let default = default.and_then(|tree| limits.typed_or_say(tree, diags));
    Wants::Answer { limits: Box::new(limits), default }
}
