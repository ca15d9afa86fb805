//! Unquoted numbers and booleans. YAML reads the commit `72225e2` as a number and the version `1.10` as 1.1, so each literal
//! keeps its source text, and the field's type decides between them.

use std::fmt;

/// A number or a boolean, and how it is written.
#[derive(Clone, Debug, PartialEq)]
pub struct Literal {
    written: Box<str>,
    scalar: Scalar,
}

/// YAML's interpretation of an unquoted value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scalar {
    /// `true` or `false`.
    Bool(bool),
    /// A whole number; 64 bits and more stay exact.
    Int(i128),
    /// A number with a point or exponent.
    Float(f64),
}

/// As refloat writes it.
impl fmt::Display for Scalar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bool(v) => write!(f, "{v}"),
            Self::Int(n) => write!(f, "{n}"),
            Self::Float(n) => write!(f, "{n:?}"),
        }
    }
}

impl Literal {
    /// Keeps the source text, unless it is not a bare number or boolean (as after a tag): then the value is formatted again.
    pub fn new(scalar: Scalar, written: &str) -> Self {
        let bare = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '+' | '-');
        if written.is_empty() || !written.chars().all(bare) {
            scalar.into()
        } else {
            Self { written: written.into(), scalar }
        }
    }

    pub fn written(&self) -> &str {
        &self.written
    }

    /// The value as YAML interprets it.
    pub const fn scalar(&self) -> Scalar {
        self.scalar
    }

    /// Whether its value, written out again, is the same text: not so of `1.10`, `0x1F` and `True`.
    pub fn reads_back(&self) -> bool {
        *self.written == *self.scalar.to_string()
    }

    /// For messages.
    pub fn kind(&self) -> &'static str {
        match self.scalar {
            Scalar::Bool(_) => "a boolean",
            Scalar::Int(_) => "a whole number",
            Scalar::Float(_) => "a number",
        }
    }
}

impl From<Scalar> for Literal {
    fn from(scalar: Scalar) -> Self {
        Self { written: scalar.to_string().into(), scalar }
    }
}

macro_rules! from {
    ($($type:ty, $scalar:ident;)*) => {$(
        impl From<$type> for super::Node {
            fn from(value: $type) -> Self {
                Self::Literal(Scalar::$scalar(value.into()).into())
            }
        }
    )*};
}
from! { bool, Bool; i64, Int; u64, Int; i128, Int; f64, Float; }

/// Parses a whole number, also in the forms `0x1F`, `0o17` and `0b101` of YAML.
pub fn whole(text: &str) -> Option<i128> {
    let in_radix = |(radix, forms): (u32, [&str; 2])| {
        let digits = forms.iter().find_map(|form| text.strip_prefix(form))?;
        let all = digits.chars().all(|digit| digit.is_digit(radix));
        all.then(|| i128::from_str_radix(digits, radix).ok())?
    };
    let radixes = [(16, ["0x", "0X"]), (8, ["0o", "0O"]), (2, ["0b", "0B"])];
    text.parse().ok().or_else(|| radixes.into_iter().find_map(in_radix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_numbers_have_the_forms_of_yaml() {
        for (text, number) in [
            ("12", Some(12)),
            ("-7", Some(-7)),
            ("0x1F", Some(31)),
            ("0o640", Some(416)),
            ("0b101", Some(5)),
            ("0x", None),
            ("0x+1", None),
            ("0o8", None),
            ("1.0", None),
            ("", None),
        ] {
            assert_eq!(whole(text), number, "{text}");
        }
    }
}
