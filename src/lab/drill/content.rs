//! The expected content of a file on a host after a run.

use schemars::{JsonSchema, json_schema};
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_template::Value;
use refloat_text::schema::{fields, forms};
use refloat_text::{self as text, Node, Tree};

/// The expected content.
#[derive(Clone, Debug)]
pub(super) enum Content {
    Absent,
    Text(String),
    Json(serde_json::Value),
}

#[derive(Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
struct Json {
    /// Its content as a value; blanks and the order of keys are ignored.
    json: Tree,
}

forms! {
    /// The forms in which an author can write it.
    ContentForm, "file-content" => |g| {
        let json = fields::<Json>(g);
        json_schema!({ "anyOf": [{ "type": ["string", "null"] }, json] })
    };
}

impl Content {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        match (&tree.value, tree.value.text()) {
            (Node::Null, _) => Some(Self::Absent),
            (_, Some(text)) => Some(Self::Text(text.to_owned())),
            _ => text::decode::<Json>(tree, diags).map(|form| Self::Json(Value::from_tree(&form.json).to_json())),
        }
    }

    pub(super) fn unmet(&self, seen: Option<String>) -> Option<String> {
        match (self, seen) {
            (Self::Absent, None) => None,
            (Self::Absent, Some(_)) => Some("expected no file, found one".to_owned()),
            (_, None) => Some("expected a file, found none".to_owned()),
            (Self::Text(wanted), Some(seen)) => {
                (*wanted != seen).then(|| format!("expected {wanted:?}, found {seen:?}"))
            }
            (Self::Json(wanted), Some(seen)) => match serde_json::from_str::<serde_json::Value>(&seen) {
                Ok(value) if value == *wanted => None,
                Ok(value) => Some(format!("expected {wanted}, found {value}")),
                Err(_) => Some(format!("expected JSON, found {seen:?}")),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_as_expected_is_told_with_what_was_seen() {
        let json = Content::Json(serde_json::json!([{ "id": 1 }]));
        for (content, seen, unmet) in [
            (&Content::Absent, None, None),
            (&Content::Absent, Some("x"), Some("found one")),
            (&Content::Text("a".to_owned()), Some("a"), None),
            (&Content::Text("a".to_owned()), Some("b"), Some("found \"b\"")),
            (&Content::Text("a".to_owned()), None, Some("found none")),
            (&json, Some("[ { \"id\": 1 } ]"), None),
            (&json, Some("[]"), Some("found []")),
            (&json, Some("["), Some("expected JSON")),
        ] {
            let said = content.unmet(seen.map(str::to_owned));
            assert_eq!(said.is_some(), unmet.is_some(), "{content:?} {seen:?}");
            assert!(said.unwrap_or_default().contains(unmet.unwrap_or_default()), "{content:?} {seen:?}");
        }
    }
}
