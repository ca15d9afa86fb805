//! Settings: durations and counts that params decide, as in `rolling: "{{params.batch}}"`.
//!
//! Their values are put into the tree before it is decoded. So the model has plain durations and counts, and a value from a
//! param passes the same checks as a written one. While a param has no value, a stand-in takes its place.

use indexmap::{IndexMap, IndexSet};
use schemars::{JsonSchema as _, SchemaGenerator};
use serde_json::{Value as Json, json};

use super::slips::DATA;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_template::{AnyText, Plain, ReadError, RefBase, Scope, ScopeBase, ScopeValue, Text, Value};
use refloat_text::{self as text, HostAmount, Node, Sp, Tree};

/// The values of params that are known.
pub type ParamValues = IndexMap<String, Value>;

/// The type of a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Measure {
    Duration,
    /// A whole number, or a percentage.
    Count,
    /// One count, or a list of them.
    Batches,
    Factor,
}

impl Measure {
    /// The type of a key, if params may set it.
    fn of(key: &str) -> Option<Self> {
        Some(match key {
            "clears_within" | "deadline" | "delay" | "every" | "give_up_after" | "hold" | "idle_timeout"
            | "kill_after" | "max_delay" | "pause" | "settle" | "timeout" | "within" => Self::Duration,
            "at_least" | "at_most" | "attempts" | "confirm_after" | "exactly" | "jitter" | "parallel" | "tolerate" => {
                Self::Count
            }
            "batches" | "rolling" => Self::Batches,
            "backoff" => Self::Factor,
            _ => return None,
        })
    }

    fn stand_in(self) -> Value {
        if self == Self::Duration { Value::str("1s") } else { Value::Int(1) }
    }
}

/// A duration or count that params decide.
#[derive(Clone, Debug)]
pub struct ParamSetting {
    pub key: String,
    pub text: Text<Plain>,
    /// The value in the model. Null omits the key.
    pub value: Value,
    /// Whether that is its value, or a stand-in.
    pub is_known: bool,
    pub(super) measure: Measure,
}

impl ParamSetting {
    pub fn span(&self) -> Span {
        self.text.source().span
    }

    /// The params that it reads.
    pub fn params(&self) -> IndexSet<&str> {
        params_in(&self.text).flatten().collect()
    }
}

/// The param of each name that a text reads; `None` for a name that is no param.
pub(super) fn params_in(text: &dyn AnyText) -> impl Iterator<Item = Option<&str>> {
    let names = text.references().iter().filter(|read| read.base == RefBase::Root);
    names.map(|read| match read.path.as_slice() {
        [root, name, ..] if root == "params" => Some(name.as_str()),
        _ => None,
    })
}

/// Params, and no other names.
pub(super) struct OnlyParams<'a>(pub(super) &'a ParamValues);

impl OnlyParams<'_> {
    /// Whether they have all that a text reads.
    pub(super) fn decide(&self, text: &dyn AnyText) -> bool {
        text.problems().is_empty() && params_in(text).all(|name| name.is_some_and(|name| self.0.contains_key(name)))
    }
}

impl Scope for OnlyParams<'_> {
    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        match (base, path) {
            (ScopeBase::Root, ["params", name, ..]) if self.0.contains_key(*name) => {
                Ok(ScopeValue::new(self.0[*name].clone(), 2))
            }
            _ => Err(ReadError::Missing { path: path.join("."), known: Vec::new() }),
        }
    }
}

/// The tree of a runbook with the values of all settings in it, and the settings.
pub(super) fn fill(mut book: Tree, params: &ParamValues, diags: &Diagnostics) -> (Tree, Vec<ParamSetting>) {
    let mut filler = Filler { params: OnlyParams(params), diags, found: Vec::new() };
    if let Node::Map(sections) = &mut book.value {
        for (key, tree) in sections.iter_mut().filter(|(key, _)| matches!(key.as_str(), "defaults" | "steps")) {
            filler.below(key, tree);
        }
    }
    (book, filler.found)
}

struct Filler<'a> {
    params: OnlyParams<'a>,
    diags: &'a Diagnostics,
    found: Vec<ParamSetting>,
}

impl Filler<'_> {
    /// Fills the value of the key `parent`. Returns whether the key stays.
    fn below(&mut self, parent: &str, tree: &mut Tree) -> bool {
        match &mut tree.value {
            Node::List(items) => items.retain_mut(|item| self.below(parent, item)),
            Node::Map(entries) => entries.retain_mut(|(key, value)| match (parent, key.as_str()) {
                // the keys are the author's names
                ("gather" | "look" | "pick", _) => self.below("", value),
                // who starts a run does not choose how many must approve it
                (_, "approvers") => true,
                // the step `pause` is rendered when it runs
                (_, "pause") if parent != "rolling" => true,
                (_, key) => DATA.contains(&key) || self.below(key, value),
            }),
            Node::Str(written) if written.contains("{{") => {
                let Some(measure) = Measure::of(parent) else { return true };
                let setting = self.setting(parent, measure, Sp::new(written.clone(), tree.span));
                // nothing is reported about a value that is nowhere
                *tree = node(&setting.value, if setting.is_known { tree.span } else { Span::NOWHERE });
                self.found.push(setting);
                return tree.value != Node::Null;
            }
            _ => {}
        }
        true
    }

    fn setting(&self, key: &str, measure: Measure, written: Sp<String>) -> ParamSetting {
        let text = Text::<Plain>::new(written);
        let value = self.params.decide(&text).then(|| text.value(&self.params)).and_then(|value| {
            value.map_err(|why| self.diags.error("wrong-value", text.source().span, why.to_string())).ok()
        });
        let is_known = value.is_some();
        ParamSetting {
            key: key.to_owned(),
            text,
            value: value.unwrap_or_else(|| measure.stand_in()),
            is_known,
            measure,
        }
    }
}

/// A value as if it were written at a place, without quotes.
fn node(value: &Value, at: Span) -> Tree {
    let node = match value {
        Value::Null => Node::Null,
        Value::Float(number) => (*number).into(),
        Value::Spelled(number) => Node::Literal((**number).clone()),
        Value::List(items) => Node::List(items.iter().map(|item| node(item, at)).collect()),
        other => {
            let word = other.to_text().unwrap_or_else(|| other.to_json().to_string());
            text::whole(&word).map_or(Node::Str(word), Node::from)
        }
    };
    Tree::new(node, at)
}

/// Lets the schema of a runbook take a template for each setting.
pub(super) fn allow_in(mut schema: Json) -> Json {
    let amount = HostAmount::json_schema(&mut SchemaGenerator::default());
    let definitions = schema.get_mut("definitions").and_then(Json::as_object_mut).into_iter().flatten();
    for (name, definition) in definitions.filter(|(name, _)| !matches!(name.as_str(), "approvers" | "applies-to")) {
        let properties = definition.get_mut("properties").and_then(Json::as_object_mut).into_iter().flatten();
        for (key, property) in properties.filter(|(key, _)| Measure::of(key).is_some()) {
            // the guard `every` and the step `pause` only share a name with settings
            if (key == "every" && name.contains("guard")) || (key == "pause" && name != "rolling") {
                continue;
            }
            let description = property.as_object_mut().and_then(|property| property.shift_remove("description"));
            let template = json!({ "type": "string", "pattern": "\\{\\{" });
            let mut forms = vec![property.take(), template.clone()];
            if Measure::of(key) == Some(Measure::Batches) {
                forms.push(json!({ "type": "array", "items": { "anyOf": [amount, template] } }));
            }
            *property = json!({ "anyOf": forms });
            if let Some(description) = description {
                property["description"] = description;
            }
        }
    }
    schema
}
