//! YAML data in which every string is a template. It renders to a value that is serialized to JSON or YAML as a whole, so an
//! inserted value cannot become syntax.

use indexmap::IndexMap;

use super::context::Plain;
use super::document;
use super::error::{EvalError, EvalErrorKind};
use super::scope::Scope;
use super::text::{AnyText, Text};
use super::value::Value;
use refloat_text::{Node, Scalar, Sp, Tree};

/// A value of the file, with its texts not yet rendered.
#[derive(Clone, Debug)]
pub enum DataTemplate {
    /// A literal that is no text.
    Literal(Value),
    /// A text. One that is an insertion and nothing else becomes what is inserted, a list for example.
    Text(Text<Plain>),
    /// A list.
    List(Vec<Self>),
    /// A map; the keys are texts as well.
    Map(Vec<(Text<Plain>, Self)>),
}

impl DataTemplate {
    /// A document: its numbers are numbers.
    pub fn from_tree(tree: &Tree) -> Self {
        Self::read(tree, Value::from_tree)
    }

    /// Values that may be wanted as texts ([`Value::as_written`]).
    pub fn as_written(tree: &Tree) -> Self {
        Self::read(tree, Value::as_written)
    }

    /// The same where nothing says of which type they are to be: `True` is a boolean.
    pub fn untyped(tree: &Tree) -> Self {
        Self::read(tree, |tree| match &tree.value {
            Node::Literal(literal) if matches!(literal.scalar(), Scalar::Bool(_)) => literal.scalar().into(),
            _ => Value::as_written(tree),
        })
    }

    fn read(tree: &Tree, literal: fn(&Tree) -> Value) -> Self {
        match &tree.value {
            Node::Str(text) => Self::Text(Text::new(Sp::new(text.clone(), tree.span))),
            Node::List(items) => Self::List(items.iter().map(|item| Self::read(item, literal)).collect()),
            Node::Map(entries) => {
                let entry = |(key, value): &(Sp<String>, Tree)| (Text::new(key.clone()), Self::read(value, literal));
                Self::Map(entries.iter().map(entry).collect())
            }
            Node::Null | Node::Literal(_) => Self::Literal(literal(tree)),
        }
    }

    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        match self {
            Self::Literal(_) => {}
            Self::Text(text) => visit(text),
            Self::List(items) => items.iter().for_each(|item| item.texts(visit)),
            Self::Map(entries) => {
                for (key, value) in entries {
                    visit(key);
                    value.texts(visit);
                }
            }
        }
    }

    /// The value. Parts of it may be unknown ([`Value::gap`]) or secret.
    pub fn value(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        match self {
            Self::Literal(value) => Ok(value.clone()),
            Self::Text(text) => text.value(scope),
            Self::List(items) => items.iter().map(|item| item.value(scope)).collect(),
            Self::Map(entries) => {
                let mut map = IndexMap::new();
                for (key, value) in entries {
                    let rendered = key.render(scope)?;
                    if let Some(hole) = rendered.unknown.first() {
                        return Err(EvalError::unknown(hole.range.clone(), &hole.gap));
                    }
                    if map.insert(rendered.text.clone(), value.value(scope)?).is_some() {
                        return Err(invalid(format!("duplicate key `{}`", rendered.text)));
                    }
                }
                Ok(Value::map(map))
            }
        }
    }

    /// The value with nothing unknown in it.
    pub fn known(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        let value = self.value(scope)?;
        match value.gap() {
            None => Ok(value),
            Some(gap) => Err(EvalError::unknown(0..0, gap)),
        }
    }
}

impl Value {
    /// The value as an indented JSON text with a final newline. Secrets stand in it: it is for files and bodies.
    pub fn json_text(&self) -> Result<String, EvalError> {
        finite(self)?;
        Ok(document::json(&self.exposed()))
    }

    /// The value as a YAML text in block style. Every text that YAML 1.1 or 1.2 could take for something else stands in
    /// quotes. Secrets stand in it: it is for files.
    pub fn yaml_text(&self) -> Result<String, EvalError> {
        finite(self)?;
        Ok(document::yaml(&self.exposed()))
    }
}

fn invalid(reason: String) -> EvalError {
    EvalError::new(0..0, EvalErrorKind::Convert { reason })
}

/// JSON has no infinity, and nothing beyond 64 bits that every reader takes as it is.
fn finite(value: &Value) -> Result<(), EvalError> {
    match value {
        Value::Float(f) if !f.is_finite() => Err(invalid(format!("JSON has no such number: {f}"))),
        Value::Int(n) if i64::try_from(*n).is_err() && u64::try_from(*n).is_err() => {
            Err(invalid(format!("{n} has more than 64 bits; write it as a string")))
        }
        Value::List(items) => items.iter().try_for_each(finite),
        Value::Map(entries) => entries.values().try_for_each(finite),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use refloat_base::diag::Diagnostics;
    use refloat_base::span::SourceId;
    use refloat_text::parse;

    fn read(text: &str) -> Value {
        let diags = Diagnostics::new();
        let tree = parse(SourceId(0), text, &diags).unwrap_or_else(|| panic!("{text}: {:?}", diags.sorted()));
        // any text may hold an invisible character, which is worth a warning
        assert!(diags.sorted().iter().all(|found| found.code == "no-break-space"), "{text}: {:?}", diags.sorted());
        Value::from_tree(&tree)
    }

    #[test]
    fn yaml_is_as_a_person_would_write_it() {
        let value = read("{ server: true, name: web-1, empty: [], list: [ 1, { a: x, b: [ no, 2.5 ] } ], n: null }");
        assert_eq!(
            value.yaml_text().expect("a text"),
            "server: true\nname: web-1\nempty: []\nlist:\n  - 1\n  -\n    a: x\n    b:\n      - \"no\"\n      - 2.5\n\"n\": null\n"
        );
        assert_eq!(value.json_text().expect("a text").lines().count(), 16);
    }

    #[test]
    fn what_no_reader_takes_as_it_is_is_refused() {
        for value in [Value::Float(f64::NAN), Value::Int(i128::MAX), vec![Value::Float(f64::INFINITY)].into()] {
            assert!(value.json_text().is_err() && value.yaml_text().is_err(), "{value:?}");
        }
    }

    fn values() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            any::<i64>().prop_map(Value::from),
            any::<u64>().prop_map(Value::from),
            ".*".prop_map(Value::from),
            "[a-z0-9:#\\-?,&*!|>'\"%@`{}\\[\\] \\n\\t]{0,8}".prop_map(Value::from),
            prop_oneof!["yes", "~", "1e3", "0x1f", "2026-11-22", "1:30", "-", "null", ".inf"].prop_map(Value::from),
        ];
        leaf.prop_recursive(4, 24, 4, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
                prop::collection::vec((".{0,6}", inner), 0..4).prop_map(Value::map),
            ]
        })
    }

    proptest! {
        #[test]
        fn whatever_is_written_is_read_back(value in values()) {
            let json = value.to_json();
            prop_assert_eq!(&serde_json::from_str::<serde_json::Value>(&value.json_text().expect("JSON")).expect("JSON"), &json);
            prop_assert_eq!(value.json_text().expect("JSON"), format!("{json:#}\n"));
            prop_assert_eq!(value.yaml_text().expect("YAML"), refloat_text::yaml::data(&json));
            prop_assert_eq!(read(&value.yaml_text().expect("YAML")).to_json(), json);
        }
    }
}
