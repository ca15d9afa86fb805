//! `set`: computes values once, and makes them outputs of the step for later steps to share.

use indexmap::IndexMap;
use schemars::json_schema;

use crate::words::clip;
use refloat_base::diag::Diagnostics;
use refloat_template::{AnyText, DataTemplate, EvalError, Scope, UnknownReason};
use refloat_text::{self as text, Sp, Tree};

use super::ActionDescription;
use super::controller_action::{ControllerAction, ControllerOutcome};
use super::leaf::{ActionEntry, Decode};

#[derive(Debug)]
pub struct SetAction(IndexMap<String, DataTemplate>);

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "set",
    about: "Computes values once; later steps read them as outputs.",
    effect: "changes nothing",
    example: "id: names\nset:\n  release: \"/srv/web/releases/{{run.id}}\"\n",
    schema: |_| json_schema!({ "type": "object", "minProperties": 1 }),
    decode: Decode::Controller(decode),
    simulated: &[],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn ControllerAction>> {
    let entries: IndexMap<Sp<String>, Tree> = text::decode(tree, diags)?;
    if entries.is_empty() {
        if !diags.has_errors_within(tree.span) {
            diags
                .error("nothing-set", tree.span, "no value is set here")
                .help("write `name: value`; later steps read it as `outputs.<step>.<name>`");
        }
        return None;
    }
    for name in entries.keys().filter(|name| !text::is_snake(&name.value)) {
        diags.push(text::not_snake(name));
    }
    let values = entries.into_iter().map(|(name, tree)| (name.value, DataTemplate::untyped(&tree)));
    Some(Box::new(SetAction(values.collect())))
}

/// A value on one line, with its templates.
fn as_written(data: &DataTemplate) -> String {
    let joined = |items: Vec<String>| items.join(", ");
    match data {
        DataTemplate::Literal(value) => value.to_json().to_string(),
        DataTemplate::Text(text) => text.source().split_whitespace().collect::<Vec<_>>().join(" "),
        DataTemplate::List(items) => format!("[ {} ]", joined(items.iter().map(as_written).collect())),
        DataTemplate::Map(entries) => {
            let entries = entries.iter().map(|(key, value)| format!("{}: {}", key.source().value, as_written(value)));
            format!("{{ {} }}", joined(entries.collect()))
        }
    }
}

impl ControllerAction for SetAction {
    fn key(&self) -> &'static str {
        "set"
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.0.values().for_each(|data| data.texts(visit));
    }

    fn outputs(&self) -> Vec<&str> {
        self.0.keys().map(String::as_str).collect()
    }

    fn data(&self, name: &str) -> Option<&DataTemplate> {
        self.0.get(name)
    }

    fn describe(&self) -> ActionDescription {
        let names: Vec<String> = self.0.keys().map(|name| format!("`{name}`")).collect();
        let values: Vec<String> = self.0.iter().map(|(name, data)| format!("{name}: {}", as_written(data))).collect();
        ActionDescription::with(format!("computes {} for later steps", names.join(", ")), &values.join("\n"))
    }

    fn render(&self, scope: &dyn Scope) -> Result<ControllerOutcome, EvalError> {
        let mut outputs = IndexMap::new();
        for (name, data) in &self.0 {
            let value = data.value(scope)?;
            if let Some(gap @ UnknownReason::Until(_)) = value.gap() {
                return Err(EvalError::unknown(0..0, gap));
            }
            outputs.insert(name.clone(), value);
        }
        let words = outputs.iter().map(|(name, value)| match value.as_str().or(value.spelling()) {
            Some(text) => format!("{name} = {text}"),
            None => format!("{name} = {}", value.to_json()),
        });
        let summary = clip(&words.collect::<Vec<_>>().join(", "));
        Ok(ControllerOutcome { summary, outputs, ..ControllerOutcome::default() })
    }
}
