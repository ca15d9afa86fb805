//! The `parse` option, which turns output into a value.

use regex::Regex;

use crate::OutputText;
use refloat_base::diag::Diagnostics;
use refloat_base::nearest::nearest;
use refloat_template::{Value, without_newline};
use refloat_text::{self as text, Node, Tree};

use super::pairs::pairs;
use super::table::table;

/// A text is not in the expected format. `found` is its beginning.
#[derive(Debug, thiserror::Error)]
pub enum ParseError {
    #[error("expected {expected}, found `{found}`")]
    Scalar { expected: &'static str, found: String },
    #[error("expected {format}, found `{found}` ({detail})")]
    Syntax { format: &'static str, found: String, detail: String },
    #[error("expected a match of /{regex}/, found `{found}`")]
    NoMatch { regex: Regex, found: String },
}

/// An output format.
#[derive(Clone, Debug)]
pub enum ParseFormat {
    /// The text without one final newline.
    Text,
    Int,
    Float,
    Bool,
    /// JSON; numbers keep their spelling.
    Json,
    /// YAML, one document; numbers keep their spelling.
    Yaml,
    Lines,
    /// `key = value`, `key: value` or `key<TAB>value`, one a line.
    Kv,
    /// Columns; the first line names them, a leading `#` is dropped.
    Table,
    /// Named groups of a pattern.
    Regex(Regex),
}

pub(crate) const WORDS: &[&str] = &["text", "int", "float", "bool", "json", "yaml", "lines", "kv", "table"];

impl ParseFormat {
    /// Decodes the value of a `parse` key.
    pub fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        match &tree.value {
            Node::Str(word) => match word.as_str() {
                "text" => Some(Self::Text),
                "int" => Some(Self::Int),
                "float" => Some(Self::Float),
                "bool" => Some(Self::Bool),
                "json" => Some(Self::Json),
                "yaml" => Some(Self::Yaml),
                "lines" => Some(Self::Lines),
                "kv" => Some(Self::Kv),
                "table" => Some(Self::Table),
                other => {
                    let help = nearest(other, WORDS.iter().copied()).map_or_else(
                        || format!("write one of {}, or {{regex: …}}", WORDS.join(", ")),
                        |name| format!("did you mean `{name}`?"),
                    );
                    diags.error("unknown-parse", tree.span, format!("unknown format `{other}`")).help(help);
                    None
                }
            },
            Node::Map(entries) if entries.len() == 1 && entries[0].0.value == "regex" => {
                let (_, pattern) = &entries[0];
                let Some(text) = pattern.value.text() else {
                    diags.error("wrong-type", pattern.span, "the pattern of `regex` must be a string");
                    return None;
                };
                match refloat_template::pattern(text) {
                    Ok(regex) => Some(Self::Regex(regex)),
                    Err(words) => {
                        diags.error("bad-regex", pattern.span, words.to_string());
                        None
                    }
                }
            }
            other => {
                diags.error(
                    "wrong-type",
                    tree.span,
                    format!("`parse` must be a format or {{regex: …}}, found {}", other.kind()),
                );
                None
            }
        }
    }

    /// Parses the output of a host. Parts with invalid UTF-8 become unknown.
    pub fn read(&self, output: &OutputText<'_>) -> Result<Value, ParseError> {
        self.apply(output.text()).map(|value| output.exact(value))
    }

    pub fn apply(&self, text: &str) -> Result<Value, ParseError> {
        let whole = without_newline(text);
        let [text, line] = [text, whole].map(|text| text.strip_prefix('\u{feff}').unwrap_or(text));
        let misfit = |expected| ParseError::Scalar { expected, found: beginning(line) };
        let syntax = |format, detail| ParseError::Syntax { format, found: beginning(line), detail };
        match self {
            Self::Text => Ok(Value::str(whole)),
            Self::Int => line.trim().parse().map(Value::Int).map_err(|_| misfit("a whole number")),
            Self::Float => {
                let number = line.trim().parse().ok().filter(|number: &f64| number.is_finite());
                number.map(|number| Value::float(number, line.trim())).ok_or_else(|| misfit("a number"))
            }
            Self::Bool => line.trim().parse().map(Value::Bool).map_err(|_| misfit("`true` or `false`")),
            Self::Json => Value::parse_json(text).map_err(|error| syntax("JSON", error.to_string())),
            Self::Yaml => text::foreign(text)
                .map(|tree| tree.map_or(Value::Null, |tree| Value::from_tree(&tree)))
                .map_err(|why| syntax("YAML", why.message)),
            Self::Lines => Ok(line.lines().map(Value::str).collect()),
            Self::Kv => pairs(line).map_err(|why| syntax("pairs such as `key = value`", why.to_string())),
            Self::Table => table(line).map_err(|why| syntax("a table", why.to_string())),
            Self::Regex(regex) => {
                let no_match = || ParseError::NoMatch { regex: regex.clone(), found: beginning(line) };
                let found = regex.captures(text).ok_or_else(no_match)?;
                let group = |name: &str| found.name(name).map_or(Value::Null, |group| Value::str(group.as_str()));
                Ok(Value::map(regex.capture_names().flatten().map(|name| (name, group(name)))))
            }
        }
    }
}

fn beginning(text: &str) -> String {
    let mut start: String = text.chars().take(60).collect();
    if start.len() < text.len() {
        start.push('…');
    }
    start
}

#[cfg(test)]
mod tests {
    use super::*;

    fn json(value: &Value) -> serde_json::Value {
        value.to_json()
    }

    #[test]
    fn consul_info_as_pairs() {
        let text = "agent:\n\tcheck_monitors = 0\nraft:\n\tlast_log_index = 14\n\tleader_addr = \n";
        let value = ParseFormat::Kv.apply(text).expect("pairs");
        assert_eq!(json(&value)["last_log_index"], "14");
        assert_eq!(json(&value)["leader_addr"], "");
    }

    #[test]
    fn whole_numbers_of_json_stay_exact() {
        let value = ParseFormat::Json.apply(r#"{"id": 9372538179322589801}"#).expect("json");
        assert_eq!(json(&value)["id"].to_string(), "9372538179322589801");
    }

    #[test]
    fn yaml_with_its_own_types() {
        let text = "---\nid: 9372538179322589801\nlist: [ a, 1.5, null ]\nyes: no\nmore: &m { x: \"1\" }\nsame: *m\n";
        let value = json(&ParseFormat::Yaml.apply(text).expect("yaml"));
        assert_eq!(value["id"].to_string(), "9372538179322589801");
        assert_eq!(value["list"], serde_json::json!(["a", 1.5, null]));
        assert_eq!((&value["yes"], &value["same"]["x"]), (&"no".into(), &"1".into()));
        let error = ParseFormat::Yaml.apply("a: [ 1").expect_err("cut off").to_string();
        assert!(error.starts_with("expected YAML, found `a: [ 1` ("), "{error}");
    }

    #[test]
    fn a_table_with_a_hash() {
        let value = ParseFormat::Table.apply("# bkname svname\nweb web-1\nweb web-2\n").expect("table");
        assert_eq!(json(&value)[1]["svname"], "web-2");
    }

    #[test]
    fn one_final_newline_is_removed_and_no_more() {
        assert_eq!(json(&ParseFormat::Text.apply("a\n\n").expect("text")), "a\n");
        assert_eq!(
            ParseFormat::Int.apply("1 x").expect_err("no number").to_string(),
            "expected a whole number, found `1 x`"
        );
    }

    #[test]
    fn named_groups() {
        let parse = ParseFormat::Regex(Regex::new("id=(?<id>[0-9]+)").expect("a pattern"));
        assert_eq!(json(&parse.apply("x id=7").expect("a match"))["id"], "7");
        assert!(parse.apply("x").is_err());
    }
}
