//! Equality and ordering of values. Comparing different types is an error, never silently unequal.

use std::cmp::Ordering;
use std::sync::LazyLock;

use regex::Regex;

use super::value::Value;
use super::version::Version;

/// Two values of kinds that cannot be compared.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{left} cannot be compared with {right}{}", cure(left, right))]
pub struct TypeMismatch {
    pub left: &'static str,
    pub right: &'static str,
}

impl TypeMismatch {
    /// Strings of digits whose order as strings is not their order as numbers or versions.
    pub const DIGITS: Self = Self { left: "a number in a string", right: "another one" };
}

/// A hint for comparing a string with a number: command output and file content are strings.
fn cure(left: &str, right: &str) -> &'static str {
    match (left, right) {
        ("a string", "a whole number") | ("a whole number", "a string") => "; write `int(…)` around the string",
        ("a string", "a number") | ("a number", "a string") => "; write `float(…)` around the string",
        ("a number in a string", _) => {
            ", since \"10\" sorts before \"9\"; write `int(…)`, `float(…)`, `size(…)` or `version(…)` around each, or \
             choose with `sort(LIST, \"natural\")` or `sort(LIST, \"text\")`"
        }
        _ => "",
    }
}

impl Value {
    /// Whether two values are equal; `None` when that is not known yet. Null may be compared with everything.
    pub fn equals(&self, other: &Self) -> Result<Option<bool>, TypeMismatch> {
        match (self, other) {
            (Self::Unknown(_), _) | (_, Self::Unknown(_)) => Ok(None),
            (Self::Null, _) | (_, Self::Null) => Ok(Some(self.is_null() && other.is_null())),
            (Self::List(a), Self::List(b)) => {
                if a.len() != b.len() {
                    return Ok(Some(false));
                }
                all_equal(a.iter().zip(b.iter()))
            }
            (Self::Map(a), Self::Map(b)) => {
                if a.len() != b.len() || a.keys().any(|k| !b.contains_key(k)) {
                    return Ok(Some(false));
                }
                all_equal(a.iter().map(|(k, v)| (v, &b[k])))
            }
            (Self::Spelled(number), Self::Str(text)) | (Self::Str(text), Self::Spelled(number)) => {
                Ok(Some(number.written() == &**text))
            }
            _ if comparable(self, other) => Ok(Some(self == other)),
            _ => Err(TypeMismatch { left: self.kind(), right: other.kind() }),
        }
    }

    /// The order of two values; `None` when it is not known yet. Numbers, texts and versions have an order.
    pub fn compare(&self, other: &Self) -> Result<Option<Ordering>, TypeMismatch> {
        let order = match (self, other) {
            (Self::Unknown(_), _) | (_, Self::Unknown(_)) => return Ok(None),
            (Self::Str(a), Self::Str(b)) if is_misleading(a, b) => return Err(TypeMismatch::DIGITS),
            (Self::Str(a), Self::Str(b)) => Some(a.cmp(b)),
            (Self::Version(a), Self::Version(b)) => Some(a.cmp(b)),
            _ => numbers(self, other),
        };
        order.map(Some).ok_or(TypeMismatch { left: self.kind(), right: other.kind() })
    }
}

/// Whether a string is a number or a version. Addresses have more dots.
pub(super) fn looks_like_number(text: &str) -> bool {
    let digits = text.trim().trim_start_matches(['-', 'v']);
    !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit() || b == b'.') && digits.matches('.').count() < 3
}

/// Whether the order of two strings as text is not that of the numbers, versions or amounts in them.
fn is_misleading(a: &str, b: &str) -> bool {
    static AMOUNT: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*\d+(?:\.\d+)? ?(?i:(ms|[smhd]|[kmgt]i?b?|b))\s*$"));
    static ADDRESS: LazyLock<Regex> = LazyLock::new(|| pattern(r"\d+\.\d+\.\d+\.\d"));
    let differs = |order: Option<Ordering>| order.is_some_and(|order| order.is_ne() && order != a.cmp(b));
    if looks_like_number(a) && looks_like_number(b) {
        let as_numbers = || a.trim().parse::<f64>().ok()?.partial_cmp(&b.trim().parse().ok()?);
        let as_versions = || Some(Version::parse(a)?.cmp(&Version::parse(b)?));
        return differs(as_numbers()) || differs(as_versions());
    }
    let unit = |text: &str| AMOUNT.captures(text).map(|amount| amount[1].to_owned());
    if unit(a).zip(unit(b)).is_some_and(|(a, b)| a != b) {
        return true;
    }
    // IDs have one length, and their digits are no numbers
    let first =
        if a.len() != b.len() && !ADDRESS.is_match(a) { runs(a).zip(runs(b)).find(|(a, b)| a != b) } else { None };
    differs(first.and_then(|(a, b)| Some(number(a)?.cmp(&number(b)?))))
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns of this file are valid")
}

/// Splits a string into runs of digits and runs of other bytes.
fn runs(text: &str) -> impl Iterator<Item = &[u8]> {
    text.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit())
}

/// Gives a run of digits, of any length, the order of its number.
fn number(run: &[u8]) -> Option<(usize, &[u8])> {
    let digits = &run[run.iter().take_while(|byte| **byte == b'0').count()..];
    run[0].is_ascii_digit().then_some((digits.len(), digits))
}

/// Orders strings by their letters, and by the numbers between them: `r9` is less than `r10`.
pub(super) fn natural(a: &str, b: &str) -> Ordering {
    let key = |run| number(run).ok_or(run);
    runs(a).map(key).cmp(runs(b).map(key)).then(a.cmp(b))
}

fn comparable(a: &Value, b: &Value) -> bool {
    std::mem::discriminant(a) == std::mem::discriminant(b) || a.is_number() && b.is_number()
}

fn all_equal<'a>(pairs: impl Iterator<Item = (&'a Value, &'a Value)>) -> Result<Option<bool>, TypeMismatch> {
    let mut known = true;
    for (a, b) in pairs {
        match a.equals(b)? {
            Some(false) => return Ok(Some(false)),
            Some(true) => {}
            None => known = false,
        }
    }
    Ok(known.then_some(true))
}

/// The exact order of two numbers, whole or not; `None` for other values.
pub(super) fn numbers(a: &Value, b: &Value) -> Option<Ordering> {
    match (a, b) {
        (Value::Spelled(_), _) | (_, Value::Spelled(_)) => numbers(&a.unspelled(), &b.unspelled()),
        (Value::Int(a), Value::Int(b)) => Some(a.cmp(b)),
        (Value::Float(a), Value::Float(b)) => a.partial_cmp(b),
        (Value::Int(a), Value::Float(b)) => mixed(*a, *b),
        (Value::Float(a), Value::Int(b)) => mixed(*b, *a).map(Ordering::reverse),
        _ => None,
    }
}

/// Compares without rounding the whole number to a float: member ids pass 2^53.
#[expect(clippy::cast_possible_truncation, reason = "the bounds are checked first, and only the whole part is taken")]
fn mixed(int: i128, float: f64) -> Option<Ordering> {
    const LIMIT: f64 = 1e38;
    if float.is_nan() {
        return None;
    }
    if float.abs() >= LIMIT {
        return Some(if float > 0.0 { Ordering::Less } else { Ordering::Greater });
    }
    let whole = float.trunc();
    let fraction = float - whole;
    let rest = 0.0_f64.partial_cmp(&fraction)?;
    Some(int.cmp(&(whole as i128)).then(rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_compared_exactly() {
        let big = 9_007_199_254_740_993_i64; // 2^53 + 1, which no float can hold
        assert_eq!(Value::from(big).compare(&Value::Float(9_007_199_254_740_992.0)), Ok(Some(Ordering::Greater)));
        assert_eq!(Value::from(1).equals(&Value::Float(1.0)), Ok(Some(true)));
        assert_eq!(Value::from(1).compare(&Value::Float(1.5)), Ok(Some(Ordering::Less)));
        assert_eq!(Value::from(-1).compare(&Value::Float(-1.5)), Ok(Some(Ordering::Greater)));
    }

    #[test]
    fn numbers_inside_strings_have_no_order_as_text() {
        let compare = |pair: &str| pair.split_once(' ').map(|(a, b)| Value::from(a).compare(&b.into())).unwrap();
        for pair in ["r-8 r-11", "100% 90%", "9G 10G", "900ms 2s", "0/9000000 0/10000000", "1.9.0-rc1 1.10.0"] {
            assert_eq!(compare(pair), Err(TypeMismatch::DIGITS), "{pair}");
        }
        for pair in
            ["r-08 r-11", "r-1 r-10", "01k10a 01k9ab", "10.0.0.10 10.0.0.9", "2026-09-30 2026-10-01T00:00", "a b"]
        {
            assert_eq!(compare(pair), Ok(Some(Ordering::Less)), "{pair}");
        }
    }

    #[test]
    fn kinds_do_not_mix_and_null_compares_with_all() {
        let error = Value::from(5432).equals(&"5432".into()).expect_err("kinds differ");
        assert_eq!(
            error.to_string(),
            "a whole number cannot be compared with a string; write `int(…)` around the string"
        );
        assert_eq!(Value::Null.equals(&"x".into()), Ok(Some(false)));
        assert_eq!(Value::Null.equals(&Value::Null), Ok(Some(true)));
        assert_eq!(Value::unknown("s").equals(&"x".into()), Ok(None));
        let lists = |a: Value, b: Value| Value::from(vec![a, 1.into()]).equals(&vec![b, 2.into()].into());
        assert_eq!(lists(Value::unknown("s"), 1.into()), Ok(Some(false)), "false whatever the unknown one is");
    }
}
