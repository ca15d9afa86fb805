//! Bytes from a host as values. Values are text: what is not UTF-8 is unknown, and is never replaced by something else.

use std::borrow::Cow;

use crate::template::{UnknownReason, Value};

/// What a program printed, a file holds or a server sent.
#[derive(Debug)]
pub struct Output<'a> {
    /// Owned if bytes were replaced.
    text: Cow<'a, str>,
}

impl<'a> Output<'a> {
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { text: String::from_utf8_lossy(bytes) }
    }

    /// To search, parse or show; it has U+FFFD for what is not UTF-8.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether all of it is UTF-8.
    pub fn is_text(&self) -> bool {
        matches!(self.text, Cow::Borrowed(_))
    }

    /// All of it.
    pub fn value(&self) -> Value {
        self.exact(Value::str(self.text()))
    }

    /// A value that was made of [`Output::text`], with those parts unknown in which bytes were replaced.
    pub fn exact(&self, value: Value) -> Value {
        if self.is_text() { value } else { Self::unless_replaced(value) }
    }

    /// The same where the bytes are gone, so that every U+FFFD counts as replaced.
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
