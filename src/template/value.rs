//! The values of expressions: strictly typed, exact for 64-bit integers, and possibly unknown.

use std::sync::Arc;

use indexmap::IndexMap;
use secrecy::{ExposeSecret as _, SecretString};

use super::unknown_reason::UnknownReason;
use super::version::Version;
use refloat_base::secret::MASK;
use refloat_text::{Literal, Node, Scalar, Tree};

/// One value. Cheap to clone.
#[derive(Clone, Debug)]
pub enum Value {
    /// Nothing: an optional probe that had no answer, an output of a skipped step.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number; 64 bits and more stay exact.
    Int(i128),
    /// A number with a point or exponent.
    Float(f64),
    /// A number that was written otherwise than refloat writes it, such as the version `1.10` or the commit `72225e2`. It
    /// computes as a number, and is inserted as it was written.
    Spelled(Arc<Literal>),
    /// Text.
    Str(Arc<str>),
    /// A list.
    List(Arc<Vec<Value>>),
    /// A map in its own order.
    Map(Arc<IndexMap<String, Value>>),
    /// A host: its name in text; its fields are read lazily, by [`Base::Host`](super::ScopeBase::Host).
    Host(Arc<str>),
    /// The result of `version`, with version ordering.
    Version(Arc<Version>),
    /// Not known, and why.
    Unknown(UnknownReason),
    /// May go to env, stdin and files, never to a command line.
    Secret(Arc<SecretString>),
}

impl Value {
    /// For messages: "a string", "a list", ….
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "a boolean",
            Self::Int(_) => "a whole number",
            Self::Float(_) => "a number",
            Self::Spelled(literal) => literal.kind(),
            Self::Str(_) => "a string",
            Self::List(_) => "a list",
            Self::Map(_) => "a map",
            Self::Host(_) => "a host",
            Self::Version(_) => "a version",
            Self::Unknown(UnknownReason::Until(_)) => "not known yet",
            Self::Unknown(_) => "unknown",
            Self::Secret(_) => "a secret",
        }
    }

    pub fn str(text: impl Into<Arc<str>>) -> Self {
        Self::Str(text.into())
    }

    pub fn host(name: impl Into<Arc<str>>) -> Self {
        Self::Host(name.into())
    }

    /// Something that is not known before a step has run.
    pub fn unknown(step: impl Into<Arc<str>>) -> Self {
        Self::Unknown(UnknownReason::Until(step.into()))
    }

    /// Something that could not be asked.
    pub fn unasked(reason: impl Into<Arc<str>>) -> Self {
        Self::Unknown(UnknownReason::Unasked(reason.into()))
    }

    pub fn secret(text: impl Into<String>) -> Self {
        Self::Secret(Arc::new(SecretString::from(text.into())))
    }

    pub fn map<K: Into<String>>(entries: impl IntoIterator<Item = (K, Self)>) -> Self {
        Self::Map(Arc::new(entries.into_iter().map(|(k, v)| (k.into(), v)).collect()))
    }

    /// A number or boolean of a text. A number keeps its spelling.
    pub fn of_literal(literal: &Literal) -> Self {
        if literal.reads_back() || matches!(literal.scalar(), Scalar::Bool(_)) {
            literal.scalar().into()
        } else {
            Self::Spelled(Arc::new(literal.clone()))
        }
    }

    /// The finite number in a text, with its spelling.
    pub fn number(text: &str) -> Option<Self> {
        let scalar = match refloat_text::whole(text) {
            Some(number) => Scalar::Int(number),
            None => Scalar::Float(text.parse().ok().filter(|number: &f64| number.is_finite())?),
        };
        Some(Self::of_literal(&Literal::new(scalar, text)))
    }

    /// A number that was read from a text. One with a point or an exponent keeps the spelling of that text.
    pub fn float(number: f64, text: &str) -> Self {
        if text.contains(['.', 'e', 'E']) {
            Self::of_literal(&Literal::new(Scalar::Float(number), text))
        } else {
            Self::Float(number)
        }
    }

    /// The text of a number that has a spelling of its own.
    pub fn spelling(&self) -> Option<&str> {
        if let Self::Spelled(literal) = self { Some(literal.written()) } else { None }
    }

    /// The same value for computing: a number without its spelling.
    pub fn unspelled(&self) -> Self {
        if let Self::Spelled(literal) = self { literal.scalar().into() } else { self.clone() }
    }

    /// The same value with each such spelling as a string, however deep: JSON values cannot keep it.
    pub fn with_spellings_as_strings(&self) -> Self {
        match self {
            Self::Spelled(literal) => Self::str(literal.written()),
            Self::List(list) => list.iter().map(Self::with_spellings_as_strings).collect(),
            Self::Map(map) => Self::map(map.iter().map(|(key, value)| (key, value.with_spellings_as_strings()))),
            other => other.clone(),
        }
    }

    pub fn is_number(&self) -> bool {
        matches!(self, Self::Int(_) | Self::Float(_) | Self::Spelled(_))
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    pub fn as_bool(&self) -> Option<bool> {
        if let Self::Bool(b) = self { Some(*b) } else { None }
    }

    pub fn as_str(&self) -> Option<&str> {
        if let Self::Str(s) = self { Some(s) } else { None }
    }

    pub fn as_int(&self) -> Option<i128> {
        match self {
            Self::Int(n) => Some(*n),
            Self::Spelled(_) => self.unspelled().as_int(),
            _ => None,
        }
    }

    pub fn as_list(&self) -> Option<&[Self]> {
        if let Self::List(l) = self { Some(l) } else { None }
    }

    /// Why the first thing in here is unknown that is: the value itself, or anything in its lists and maps.
    pub fn gap(&self) -> Option<&UnknownReason> {
        match self {
            Self::Unknown(gap) => Some(gap),
            Self::List(list) => list.iter().find_map(Self::gap),
            Self::Map(map) => map.values().find_map(Self::gap),
            _ => None,
        }
    }

    /// The same value with null for each part that could not be read. A part that a later step gives stays unknown.
    pub(super) fn known(&self) -> Self {
        match self {
            Self::Unknown(UnknownReason::Unasked(_) | UnknownReason::Cut { .. }) => Self::Null,
            Self::List(list) => list.iter().map(Self::known).collect(),
            Self::Map(map) => Self::map(map.iter().map(|(key, value)| (key.clone(), value.known()))),
            other => other.clone(),
        }
    }

    /// About how much work it is to go through it.
    pub(super) fn weight(&self) -> usize {
        1 + match self {
            Self::Str(text) => text.len() / 64,
            Self::Secret(secret) => secret.expose_secret().len() / 64,
            Self::List(list) => list.iter().map(Self::weight).sum(),
            Self::Map(map) => map.values().map(Self::weight).sum(),
            _ => 0,
        }
    }

    /// Whether a secret is in here, however deep.
    pub fn holds_secret(&self) -> bool {
        match self {
            Self::Secret(_) => true,
            Self::List(list) => list.iter().any(Self::holds_secret),
            Self::Map(map) => map.values().any(Self::holds_secret),
            _ => false,
        }
    }

    /// The same value with its secrets as ordinary texts. Only for computing: the caller marks the result.
    pub(super) fn exposed(&self) -> Self {
        match self {
            Self::Secret(secret) => Self::str(secret.expose_secret()),
            Self::List(list) if self.holds_secret() => list.iter().map(Self::exposed).collect(),
            Self::Map(map) if self.holds_secret() => Self::map(map.iter().map(|(k, v)| (k.clone(), v.exposed()))),
            other => other.clone(),
        }
    }

    /// The same value with its texts as secrets: what was computed of a secret is one, unless it is only an answer.
    pub fn concealed(self) -> Self {
        match self {
            Self::Str(s) => Self::secret(s.as_ref()),
            Self::Unknown(UnknownReason::Cut { reason, .. }) => Self::unasked(reason),
            Self::List(list) => list.iter().cloned().map(Self::concealed).collect(),
            Self::Map(map) => Self::map(map.iter().map(|(k, v)| (k.clone(), v.clone().concealed()))),
            other => other,
        }
    }

    /// An output as it is compared: a string, or each string of a list, without its final newline and byte-order mark.
    pub(super) fn as_line(&self) -> Self {
        match self {
            Self::Str(text) => Self::str(without_newline(text.strip_prefix('\u{feff}').unwrap_or(text))),
            Self::List(list) => list.iter().map(Self::as_line).collect(),
            other => other.clone(),
        }
    }

    /// Every secret in here, however deep.
    pub fn secrets(&self, visit: &mut dyn FnMut(&SecretString)) {
        match self {
            Self::Secret(secret) => visit(secret),
            Self::List(list) => list.iter().for_each(|value| value.secrets(visit)),
            Self::Map(map) => map.values().for_each(|value| value.secrets(visit)),
            _ => {}
        }
    }

    /// A value of a decoded text. Numbers keep their kind; 64-bit integers are exact.
    pub fn from_json(json: &serde_json::Value) -> Self {
        use serde_json::Value as Json;
        match json {
            Json::Null => Self::Null,
            Json::Bool(b) => Self::Bool(*b),
            Json::Number(n) => n
                .as_i64()
                .map(i128::from)
                .or_else(|| n.as_u64().map(i128::from))
                .map_or_else(|| Self::Float(n.as_f64().unwrap_or(f64::NAN)), Self::Int),
            Json::String(s) => Self::str(s.as_str()),
            Json::Array(list) => list.iter().map(Self::from_json).collect(),
            Json::Object(map) => Self::map(map.iter().map(|(k, v)| (k.clone(), Self::from_json(v)))),
        }
    }

    /// For records and machine-readable output. A host is its name, a secret its mask, an unknown value its hole.
    pub fn to_json(&self) -> serde_json::Value {
        use serde_json::Value as Json;
        match self {
            Self::Null => Json::Null,
            Self::Bool(b) => Json::Bool(*b),
            Self::Int(n) => int_to_json(*n),
            Self::Float(f) => serde_json::Number::from_f64(*f).map_or(Json::Null, Json::Number),
            Self::Spelled(_) => self.unspelled().to_json(),
            Self::Str(s) | Self::Host(s) => Json::String(s.to_string()),
            Self::Version(v) => Json::String(v.to_string()),
            Self::List(list) => Json::Array(list.iter().map(Self::to_json).collect()),
            Self::Map(map) => Json::Object(map.iter().map(|(k, v)| (k.clone(), v.to_json())).collect()),
            Self::Unknown(gap) => Json::String(hole(gap)),
            Self::Secret(_) => Json::String(MASK.to_owned()),
        }
    }

    /// Converts a YAML tree, using YAML's types. Numbers keep their spelling.
    pub fn from_tree(tree: &Tree) -> Self {
        Self::read(tree, &Self::of_literal)
    }

    /// Converts a YAML tree whose type is unknown here. A number that does not round-trip, such as the version 1.10 or the
    /// commit 72225e2, becomes a string.
    pub fn as_written(tree: &Tree) -> Self {
        Self::read(tree, &|literal| {
            if literal.reads_back() { literal.scalar().into() } else { Self::str(literal.written()) }
        })
    }

    fn read(tree: &Tree, literal: &dyn Fn(&Literal) -> Self) -> Self {
        match &tree.value {
            Node::Null => Self::Null,
            Node::Literal(one) => literal(one),
            Node::Str(s) => Self::str(s.as_str()),
            Node::List(list) => list.iter().map(|item| Self::read(item, literal)).collect(),
            Node::Map(map) => Self::map(map.iter().map(|(k, v)| (k.value.clone(), Self::read(v, literal)))),
        }
    }

    /// The text inserted for a string, number, boolean, host or version. `None` for a secret.
    pub fn to_text(&self) -> Option<String> {
        Some(match self {
            Self::Bool(b) => b.to_string(),
            Self::Int(n) => n.to_string(),
            // the shortest text that reads back as the same number, always with a point or exponent
            Self::Float(f) => format!("{f:?}"),
            Self::Spelled(literal) => literal.written().to_owned(),
            Self::Str(s) | Self::Host(s) => s.to_string(),
            Self::Version(v) => v.to_string(),
            Self::Null | Self::List(_) | Self::Map(_) | Self::Unknown(_) | Self::Secret(_) => return None,
        })
    }
}

/// A text without its final `\n` or `\r\n`.
pub fn without_newline(text: &str) -> &str {
    text.strip_suffix('\n').map_or(text, |line| line.strip_suffix('\r').unwrap_or(line))
}

/// The placeholder rendered for an unknown value.
pub fn hole(gap: &UnknownReason) -> String {
    format!("⟨{gap}⟩")
}

fn int_to_json(n: i128) -> serde_json::Value {
    if let Ok(n) = i64::try_from(n) {
        return n.into();
    }
    // Beyond 64 bits JSON numbers are not exact anywhere; a text is.
    u64::try_from(n).map_or_else(|_| n.to_string().into(), serde_json::Value::from)
}

/// Structural equality, for tests and records: no type errors, and a whole number equals the same number with a point.
/// Expressions use [`Value::equals`].
impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Null, Self::Null) => true,
            (Self::Bool(a), Self::Bool(b)) => a == b,
            _ if self.is_number() && other.is_number() => {
                super::order::numbers(self, other) == Some(std::cmp::Ordering::Equal)
            }
            (Self::Str(a), Self::Str(b)) | (Self::Host(a), Self::Host(b)) => a == b,
            (Self::Unknown(a), Self::Unknown(b)) => a == b,
            (Self::List(a), Self::List(b)) => a == b,
            (Self::Map(a), Self::Map(b)) => a == b,
            (Self::Version(a), Self::Version(b)) => a == b,
            (Self::Secret(a), Self::Secret(b)) => a.expose_secret() == b.expose_secret(),
            _ => false,
        }
    }
}

impl From<Scalar> for Value {
    fn from(scalar: Scalar) -> Self {
        match scalar {
            Scalar::Bool(b) => Self::Bool(b),
            Scalar::Int(n) => Self::Int(n),
            Scalar::Float(f) => Self::Float(f),
        }
    }
}

impl From<bool> for Value {
    fn from(b: bool) -> Self {
        Self::Bool(b)
    }
}

impl From<f64> for Value {
    fn from(f: f64) -> Self {
        Self::Float(f)
    }
}

impl From<&str> for Value {
    fn from(s: &str) -> Self {
        Self::str(s)
    }
}

impl From<String> for Value {
    fn from(s: String) -> Self {
        Self::str(s)
    }
}

impl FromIterator<Value> for Value {
    fn from_iter<I: IntoIterator<Item = Self>>(iter: I) -> Self {
        Self::List(Arc::new(iter.into_iter().collect()))
    }
}

impl From<Vec<Value>> for Value {
    fn from(list: Vec<Self>) -> Self {
        Self::List(Arc::new(list))
    }
}

macro_rules! from_int {
    ($($t:ty)*) => {$(
        impl From<$t> for Value {
            fn from(n: $t) -> Self {
                Self::Int(i128::from(n))
            }
        }
    )*};
}
from_int!(i32 i64 u8 u16 u32 u64 i128);

impl From<usize> for Value {
    fn from(n: usize) -> Self {
        // A length in memory always fits.
        Self::Int(i128::try_from(n).unwrap_or(i128::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_is_exact_for_64_bits() {
        let json = serde_json::json!({"id": u64::MAX, "low": i64::MIN, "f": 1.5, "n": null, "l": [true, "x"]});
        let value = Value::from_json(&json);
        assert_eq!(value.to_json(), json);
        let Value::Map(map) = &value else { panic!("a map") };
        assert_eq!(map["id"].as_int(), Some(i128::from(u64::MAX)));
    }

    #[test]
    fn a_secret_is_never_shown() {
        let value: Value = vec![Value::secret("hunter22")].into();
        assert!(!format!("{value:?} {}", value.to_json()).contains("hunter22"));
        assert!(value.holds_secret());
    }
}
