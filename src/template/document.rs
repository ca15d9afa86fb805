//! Writes values as JSON and YAML, and reads JSON. Numbers keep their spelling, which a `serde_json::Value` would lose.

use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::Value as Json;

use super::value::Value;
use refloat_text::{Literal, yaml};

/// The length from which YAML accepts a key only after a `?`.
const LONG_KEY: usize = 1024;

/// A number for JSON or SQL. They have no `0x1F` or `+1`, so those are written anew.
pub(super) fn decimal(number: &Literal) -> String {
    if number.written().parse::<serde_json::Number>().is_ok() {
        number.written().to_owned()
    } else {
        number.scalar().to_string()
    }
}

/// JSON on one line, without blanks.
pub(super) fn json_line(value: &Value) -> String {
    json_at(value, None)
}

/// Indented JSON with a final newline.
pub(super) fn json(value: &Value) -> String {
    json_at(value, Some(0)) + "\n"
}

fn json_at(value: &Value, column: Option<usize>) -> String {
    let inner = column.map(|column| column + 2);
    let new_line = |column: Option<usize>| column.map(|column| format!("\n{:column$}", "")).unwrap_or_default();
    let enclosed = |open: char, entries: Vec<String>, close: char| {
        let start = new_line(inner);
        format!("{open}{start}{}{}{close}", entries.join(&format!(",{start}")), new_line(column))
    };
    match value {
        Value::Spelled(number) => decimal(number),
        Value::List(list) if !list.is_empty() => {
            enclosed('[', list.iter().map(|item| json_at(item, inner)).collect(), ']')
        }
        Value::Map(map) if !map.is_empty() => {
            let colon = if column.is_some() { ": " } else { ":" };
            let entries =
                map.iter().map(|(key, item)| format!("{}{colon}{}", Json::from(&**key), json_at(item, inner)));
            enclosed('{', entries.collect(), '}')
        }
        other => other.to_json().to_string(),
    }
}

/// YAML in block style, with each entry on its own line. Files on hosts are compared with it, so the layout must stay.
pub(super) fn yaml(value: &Value) -> String {
    // drop what stands between a key and its value
    yaml_after_key(value, 0).split_off(1)
}

fn yaml_after_key(value: &Value, column: usize) -> String {
    let pad = " ".repeat(column);
    let mut text = "\n".to_owned();
    match value {
        Value::List(list) if !list.is_empty() => {
            for item in list.iter() {
                text.extend([&*pad, "-", &yaml_after_key(item, column + 2)]);
            }
        }
        Value::Map(map) if !map.is_empty() => {
            for (key, item) in map.iter() {
                let line = yaml::data(&Json::from(&**key));
                let key = line.trim_end();
                let start = if key.len() < LONG_KEY { format!("{pad}{key}:") } else { format!("{pad}? {key}\n{pad}:") };
                text.extend([start, yaml_after_key(item, column + 2)]);
            }
        }
        Value::Spelled(number) => return format!(" {}\n", number.written()),
        other => return format!(" {}", yaml::data(&other.to_json())),
    }
    text
}

impl Value {
    /// Parses a JSON text. Numbers keep their spelling, and whole ones stay exact.
    pub fn parse_json(text: &str) -> Result<Self, serde_json::Error> {
        static STRING_OR_NUMBER: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r#""(?:[^"\\]|\\.)*"|-?[0-9][0-9.eE+-]*"#).expect("a valid pattern"));
        let json = serde_json::from_str(text)?;
        if !has_float(&json) {
            return Ok(Self::from_json(&json));
        }
        // the parser does not tell how a number is written, so each is replaced by its place in a list
        let mut numbers = Vec::new();
        let numbered = STRING_OR_NUMBER.replace_all(text, |found: &Captures<'_>| {
            if found[0].starts_with('"') {
                return found[0].to_owned();
            }
            numbers.push(Self::number(&found[0]).unwrap_or(Self::Null));
            (numbers.len() - 1).to_string()
        });
        Ok(with_numbers(&serde_json::from_str(&numbered)?, &numbers))
    }
}

fn has_float(json: &Json) -> bool {
    match json {
        Json::Array(list) => list.iter().any(has_float),
        Json::Object(map) => map.values().any(has_float),
        other => other.is_f64(),
    }
}

fn with_numbers(json: &Json, numbers: &[Value]) -> Value {
    match json {
        Json::Array(list) => list.iter().map(|item| with_numbers(item, numbers)).collect(),
        Json::Object(map) => Value::map(map.iter().map(|(key, item)| (key, with_numbers(item, numbers)))),
        _ if let Some(place) = json.as_u64().and_then(|place| usize::try_from(place).ok()) => numbers[place].clone(),
        other => Value::from_json(other),
    }
}
