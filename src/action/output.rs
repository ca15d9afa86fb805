//! Converts bytes from a host to values. Bytes that are not UTF-8 make a value unknown; they are never silently replaced.

use std::borrow::Cow;

use refloat_template::{UnknownReason, Value};

/// The output of a program, the content of a file, or the body of a response.
#[derive(Debug)]
pub struct OutputText<'a> {
    /// Owned if bytes were replaced.
    text: Cow<'a, str>,
}

impl<'a> OutputText<'a> {
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { text: String::from_utf8_lossy(bytes) }
    }

    /// The text for searching, parsing or display, with U+FFFD for invalid bytes.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether all of it is UTF-8.
    pub fn is_text(&self) -> bool {
        matches!(self.text, Cow::Borrowed(_))
    }

    /// The whole output as a value.
    pub fn value(&self) -> Value {
        self.exact(Value::str(self.text()))
    }

    /// Takes a value derived from [`OutputText::text`], and makes the parts with replaced bytes unknown.
    pub fn exact(&self, value: Value) -> Value {
        if self.is_text() { value } else { Self::unless_replaced(value) }
    }

    /// Like [`OutputText::exact`] without the original bytes, so that every U+FFFD counts as replaced.
    pub fn unless_replaced(value: Value) -> Value {
        const WHY: &str =
            "it has bytes that are not UTF-8; convert text with `iconv`, and pass other data through `base64`";
        let is_replaced = |text: &str| text.contains(char::REPLACEMENT_CHARACTER);
        match value {
            Value::Str(left) if is_replaced(&left) => Value::Unknown(UnknownReason::Cut { reason: WHY.into(), left }),
            Value::Map(map) if map.keys().any(|key| is_replaced(key)) => Value::unasked(WHY),
            Value::Map(map) => Value::map(map.iter().map(|(key, item)| (key, Self::unless_replaced(item.clone())))),
            Value::List(list) => list.iter().cloned().map(Self::unless_replaced).collect(),
            other => other,
        }
    }
}
