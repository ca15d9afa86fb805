//! Gates: the run waits until a user confirms (`confirm`), answers (`ask`), or has done something by hand (`manual`).

use std::time::Duration;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::invalid;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_template::{AnyText, DataTemplate, EvalError, Expr, Plain, Scope, Text, Value};
use refloat_text::{self as text, Dur, Node, Sp, Tree};

use super::approvers::Approvers;
use super::params::{ValueLimits, ValueType, as_typed, has_braces};

/// A gate that the user opens.
#[derive(Clone, Debug)]
pub struct Gate {
    pub message: Text<Plain>,
    pub wants: GateInput,
    /// The time limit for an answer; after it, the gate is refused.
    pub deadline: Option<Duration>,
    /// Further approvals required after the answer.
    pub approvers: Option<Box<Approvers>>,
    /// Whether it may be skipped: a `confirm` by a run without a person at a terminal, and a `manual` by the person.
    pub optional: bool,
    /// The hosts whose writes a `confirm` gives up.
    pub loses: Option<Expr>,
}

/// The input that opens a gate.
#[derive(Clone, Debug)]
pub enum GateInput {
    /// `confirm`: this text is typed; without one, `yes`.
    Consent(Option<Text<Plain>>),
    /// `ask`: any value that fits. It becomes the output `answer`.
    Answer {
        limits: Box<ValueLimits>,
        /// The answer when nobody can be asked, or nothing is typed.
        default: Option<Value>,
        /// Expressions for `values` and `default`, resolved when the question is asked.
        found: Box<AskExpressions>,
    },
    /// `manual`: it was done; the step's `done_when` may see that by itself.
    Deed,
}

/// The `values` and the `default` of an `ask`, where they have expressions.
#[derive(Clone, Debug, Default)]
pub struct AskExpressions {
    values: Option<DataTemplate>,
    default: Option<DataTemplate>,
}

impl AskExpressions {
    /// The limits and the default of the answer at a place. A default that is not among the values is none.
    pub fn resolve(
        &self,
        limits: &ValueLimits,
        default: Option<&Value>,
        scope: &dyn Scope,
    ) -> Result<(ValueLimits, Option<Value>), EvalError> {
        let mut limits = limits.clone();
        if let Some(values) = &self.values {
            limits.values = Some(choices(&shown("values", values, scope)?, &limits)?);
        }
        let found = self.default.as_ref().map(|default| shown("default", default, scope)).transpose()?;
        let default = found.as_ref().or(default).and_then(|default| limits.typed(&plain(default)).ok());
        Ok((limits, default))
    }

    /// Whether the values are found in the run.
    pub fn has_values(&self) -> bool {
        self.values.is_some()
    }
}

/// The value of a key of `ask`, which people are to see.
fn shown(key: &str, data: &DataTemplate, scope: &dyn Scope) -> Result<Value, EvalError> {
    match data.known(scope) {
        Ok(value) if value.holds_secret() => Err(invalid(format!("`{key}` holds a secret, and a question is shown"))),
        Err(error) if error.waits_for().is_none() => Err(invalid(format!("`{key}`: {error}"))),
        other => other,
    }
}

/// A host is answered by its name.
fn plain(value: &Value) -> Value {
    if let Value::Host(name) = value { Value::str(&**name) } else { value.clone() }
}

/// The way to offer each host of a target the list in one of its fields.
pub(super) fn list_of_each(target: &str, field: &str) -> String {
    format!(
        "`ask` is one question for all its hosts; to offer each its own list, add `for_each: targets.{target}`, and \
         write `item.{field}`"
    )
}

/// Whether an item can be typed, which an empty line of a command's output cannot.
fn is_choice(item: &Value) -> bool {
    item.as_str() != Some("")
}

/// The answers in a list, each once.
fn choices(list: &Value, limits: &ValueLimits) -> Result<Vec<Value>, EvalError> {
    let Value::List(items) = list else {
        let hint = if matches!(list, Value::Null) {
            format!("; {}", list_of_each("NAME", "outputs…"))
        } else {
            String::new()
        };
        return Err(invalid(format!("`values`: expected a list, found {}{hint}", list.kind())));
    };
    let mut all = IndexMap::new();
    for item in items.iter().filter(|item| is_choice(item)) {
        // a comma in an item that was found divides nothing
        let item = if limits.is_list() && item.as_list().is_none() { vec![plain(item)].into() } else { plain(item) };
        let value = limits.typed(&item).map_err(|why| invalid(format!("an item of `values`: {why}")))?;
        all.insert(as_typed(&value), value);
    }
    if all.is_empty() {
        return Err(invalid("nothing to choose from: the list of `values` is empty".to_owned()));
    }
    Ok(all.into_values().collect())
}

/// Data as its author wrote it.
fn written(data: &DataTemplate) -> String {
    match data {
        DataTemplate::Literal(value) => as_typed(value),
        DataTemplate::Text(text) => text.source().value.clone(),
        DataTemplate::List(items) => items.iter().map(written).collect::<Vec<_>>().join(", "),
        DataTemplate::Map(_) => "a map".to_owned(),
    }
}

impl GateInput {
    /// Which answers an `ask` accepts, and its default, in the author's words.
    pub fn as_written(&self) -> Option<(String, Option<String>)> {
        let Self::Answer { limits, default, found } = self else { return None };
        let values = found.values.as_ref().map(|values| limits.among(&written(values)));
        let default = found.default.as_ref().map(written).or_else(|| default.as_ref().map(as_typed));
        Some((values.unwrap_or_else(|| limits.in_words()), default))
    }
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
    /// An expression for the hosts whose writes may be lost. The question names each of them.
    loses: Option<Expr>,
    /// Ask only at a terminal; an unattended run continues.
    optional: Option<Sp<bool>>,
    /// How many other people must approve with `refloat approve`, and who may.
    #[schemars(with = "Option<super::approvers::ApproversForm>")]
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
    /// The allowed answers: a list, or an expression in braces that gives one. With `type: list`, several may be chosen.
    #[schemars(with = "Option<super::schema::ValuesForm>")]
    values: Option<Tree>,
    /// The type of the answer; default: `string`.
    r#type: Option<Sp<ValueType>>,
    /// The answer when nobody can be asked.
    default: Option<Tree>,
    /// How many other people must approve with `refloat approve`, and who may.
    #[schemars(with = "Option<super::approvers::ApproversForm>")]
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
    /// A person may answer `skip`; the report says so.
    optional: Option<Sp<bool>>,
    /// How many other people must approve with `refloat approve`, and who may.
    #[schemars(with = "Option<super::approvers::ApproversForm>")]
    approvers: Option<Tree>,
    /// The time limit for an answer; after it, the run is refused.
    deadline: Option<Sp<Dur>>,
}

impl Gate {
    /// The keys under which an author writes one.
    pub(super) const KEYS: &[&str] = &["confirm", "ask", "manual"];

    pub fn key(&self) -> &'static str {
        match self.wants {
            GateInput::Consent(_) => "confirm",
            GateInput::Answer { .. } => "ask",
            GateInput::Deed => "manual",
        }
    }

    pub(super) fn decode(key: &str, tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let mut optional = None;
        let mut loses = None;
        let (message, wants, deadline, approvers) = match key {
            "ask" => {
                let fields: AskFields = text::decode(tree, diags)?;
                let wants = answer(fields.values.as_ref(), fields.r#type, fields.default.as_ref(), tree, diags);
                (fields.message, wants, fields.deadline, fields.approvers)
            }
            "manual" if tree.value.text().is_some() => (text::decode(tree, diags)?, GateInput::Deed, None, None),
            "manual" => {
                let fields: ManualFields = text::decode(tree, diags)?;
                optional = fields.optional.filter(|optional| optional.value);
                (fields.instructions, GateInput::Deed, fields.deadline, fields.approvers)
            }
            _ => {
                let fields: ConfirmFields = text::decode(tree, diags)?;
                (optional, loses) = (fields.optional.filter(|optional| optional.value), fields.loses);
                (fields.message, GateInput::Consent(fields.r#type), fields.deadline, fields.approvers)
            }
        };
        if let (Some(optional), Some(_)) = (&optional, &approvers) {
            let what = if matches!(wants, GateInput::Deed) { "step" } else { "confirmation" };
            let message = format!("a {what} with `approvers` cannot be optional");
            diags.error("optional", optional.span, message).help("remove `optional`");
        }
        let approvers = approvers.and_then(|tree| Approvers::decode(&tree, diags)).map(Box::new);
        let deadline = deadline.map(|deadline| deadline.value.0);
        Some(Self { message, wants, deadline, approvers, optional: optional.is_some(), loses })
    }

    /// Appends to `expected` who else must approve, or that it is optional.
    pub fn with_terms(&self, expected: &str) -> String {
        let others = self.approvers.as_ref().map(|approvers| format!("; then {}", approvers.words()));
        let optional = match self.wants {
            _ if !self.optional => "",
            GateInput::Deed => " (may be skipped)",
            _ => ", at a terminal only",
        };
        format!("{expected}{optional}{}", others.unwrap_or_default())
    }

    /// Every text, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.message);
        if let GateInput::Consent(Some(text)) = &self.wants {
            visit(text);
        }
        self.answer_texts(visit);
    }

    /// The texts of the `values` and the `default` of an `ask`.
    pub(crate) fn answer_texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        if let GateInput::Answer { found, .. } = &self.wants {
            found.values.iter().chain(&found.default).for_each(|data| data.texts(visit));
        }
    }

    /// The same gate without its `values`, if there is nothing to choose from at this place.
    pub fn without_empty_values(&self, scope: &dyn Scope) -> Option<Self> {
        let GateInput::Answer { limits, found, .. } = &self.wants else { return None };
        let values = found.values.as_ref()?.known(scope).ok()?;
        let wants = GateInput::Answer { limits: limits.clone(), default: None, found: Box::default() };
        (!values.as_list()?.iter().any(is_choice)).then(|| Self { wants, ..self.clone() })
    }

    /// The text that is to give the list of `values`.
    pub(super) fn list(&self) -> Option<&Text<Plain>> {
        let GateInput::Answer { found, .. } = &self.wants else { return None };
        if let Some(DataTemplate::Text(text)) = &found.values { Some(text) } else { None }
    }
}

fn answer(
    values: Option<&Tree>,
    kind: Option<Sp<ValueType>>,
    default: Option<&Tree>,
    tree: &Tree,
    diags: &Diagnostics,
) -> GateInput {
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
    let mut limits = ValueLimits { kind, values: None, min: None, max: None, pattern: None, optional: false };
    let later = |tree: Option<&Tree>| tree.filter(|tree| has_braces(tree)).map(DataTemplate::as_written);
    let found = Box::new(AskExpressions { values: later(values), default: later(default) });
    let values = if found.values.is_none() { values.and_then(|tree| listed(tree, diags)) } else { None };
    if let Some(values) = values {
        if values.value.is_empty() && !diags.has_errors_within(values.span) {
            let empty = Diagnostic::error("ask-values", values.span, "expected at least one value, found none");
            diags.push(empty.help("remove `values` to accept any answer"));
        }
        limits.list(&values.value, diags);
    }
    let default =
        if found.default.is_none() { default.and_then(|tree| limits.typed_or_say(tree, diags)) } else { None };
    GateInput::Answer { limits: Box::new(limits), default, found }
}

/// The values that are written out.
fn listed(tree: &Tree, diags: &Diagnostics) -> Option<Sp<Vec<Tree>>> {
    if let Node::Str(text) = &tree.value {
        let help = format!("write a list in [ ], or an expression in braces: `\"{{{{{text}}}}}\"`");
        diags.error("wrong-type", tree.span, "expected a list, found a string").help(help);
        return None;
    }
    text::decode(tree, diags)
}
