//! Table tests of the values that each param type accepts.

use super::*;
use refloat_base::span::{Sources, Span};

fn limits(yaml: &str) -> ValueLimits {
    let mut sources = Sources::default();
    let source = sources.add("limits", yaml);
    let diags = Diagnostics::new();
    let tree = text::parse(source, yaml, &diags).expect("yaml");
    let param = Param::decode(Sp::new("x".to_owned(), Span::default()), &tree, &diags).expect("a param");
    assert!(!diags.has_errors(), "{yaml}: {:?}", diags.sorted());
    param.limits
}

/// The value as JSON, or why not.
fn typed(limits: &ValueLimits, value: &Value) -> Result<String, String> {
    limits.typed(value).map(|value| value.to_json().to_string()).map_err(|error| error.to_string())
}

#[test]
fn text_of_the_command_line_takes_the_type_of_its_param() {
    let rows: &[(&str, &str, Result<&str, &str>)] = &[
        ("{ type: string }", "12", Ok("\"12\"")),
        ("{ type: int }", "9223372036854775808", Ok("9223372036854775808")),
        ("{ type: int }", "1.5", Err("expected a whole number, found `1.5`")),
        ("{ type: int }", "", Err("expected a whole number, found ``")),
        ("{ type: float }", "1.5", Ok("1.5")),
        ("{ type: bool }", "true", Ok("true")),
        ("{ type: bool }", "yes", Err("expected true or false, found `yes`")),
        ("{ type: duration }", "1m30s", Ok("\"1m30s\"")),
        ("{ type: duration }", "30", Err("missing unit: write `30s` for seconds, `30m` for minutes")),
        ("{ type: size }", "10MiB", Ok("10485760")),
        ("{ type: path }", "/srv/größe", Ok("\"/srv/größe\"")),
        ("{ type: path }", "srv", Err("expected an absolute path, found `srv`")),
        ("{ type: list }", "a, b,ä", Ok("[\"a\",\"b\",\"ä\"]")),
        ("{ type: list }", "", Ok("[]")),
        ("{ type: int, min: 2, max: 3 }", "1", Err("expected 2 or more, found 1")),
        ("{ type: int, min: 2, max: 3 }", "4", Err("expected 3 or less, found 4")),
        ("{ type: int, values: [2, 3] }", "3", Ok("3")),
        ("{ type: int, values: [2, 3] }", "4", Err("expected one of `2`, `3`, found `4`")),
        ("{ type: string, pattern: \"[a-z]+\" }", "abc", Ok("\"abc\"")),
        ("{ type: string, pattern: \"[a-z]+\" }", "abc1", Err("`abc1` does not match /^(?:[a-z]+)$/")),
        ("{ type: secret }", "abc", Err("a secret needs at least 4 characters; a shorter one cannot be masked")),
    ];
    for (yaml, text, expected) in rows {
        let found = typed(&limits(yaml), &Value::str(*text));
        let expected = expected.map(str::to_owned).map_err(str::to_owned);
        assert_eq!(found, expected, "{yaml} given {text}");
    }
}

#[test]
fn null_is_a_value_only_of_what_is_optional() {
    for kind in ["string", "path", "int", "secret"] {
        assert!(typed(&limits(&format!("{{ type: {kind} }}")), &Value::Null).is_err(), "{kind}");
        let optional = limits(&format!("{{ type: {kind}, optional: true }}"));
        assert_eq!(typed(&optional, &Value::Null), Ok("null".to_owned()), "{kind}");
    }
}

#[test]
fn values_of_a_file_are_taken_as_they_are() {
    assert_eq!(
        typed(&limits("{ type: string }"), &Value::Int(7)),
        Ok("\"7\"".to_owned()),
        "a bare number may be a name"
    );
    assert_eq!(typed(&limits("{ type: string }"), &Value::Bool(true)), Ok("\"true\"".to_owned()));
    assert!(typed(&limits("{ type: string }"), &Value::Null).is_err());
    assert!(typed(&limits("{ type: int }"), &Value::Bool(true)).is_err());
    assert!(typed(&limits("{ type: int }"), &Value::from(1.5)).is_err());
    assert_eq!(typed(&limits("{ type: float }"), &Value::Int(2)), Ok("2".to_owned()));
    assert_eq!(typed(&limits("{ type: size }"), &Value::Int(2)), Ok("2".to_owned()));
    assert!(typed(&limits("{ type: duration }"), &Value::Int(30)).is_err(), "a duration has a unit");
    assert!(typed(&limits("{ type: list }"), &Value::Null).is_err());
}

/// A YAML number stays a number only where the type expects one.
#[test]
fn a_value_of_a_file_is_what_stands_there() {
    for (kind, written, json) in [
        ("string", "72225e2", "\"72225e2\""),
        ("string", "1.10", "\"1.10\""),
        ("string", "1.5", "\"1.5\""),
        ("string", "True", "\"True\""),
        ("list", "[1.10, 0x1F, 80]", "[\"1.10\",\"0x1F\",80]"),
        ("float", "1.10", "1.1"),
        ("int", "0x1F", "31"),
        ("size", "0x1F", "31"),
        ("bool", "True", "true"),
    ] {
        let diags = Diagnostics::new();
        let tree = text::parse(refloat_base::span::SourceId(0), written, &diags).expect("yaml");
        let value = limits(&format!("{{ type: {kind} }}")).typed_or_say(&tree, &diags).expect("of its type");
        assert_eq!(value.to_json().to_string(), json, "{kind}: {written}");
    }
}

#[test]
fn a_secret_becomes_one_and_is_not_shown() {
    let value = limits("{ type: secret }").typed(&Value::str("hunter2")).expect("long enough");
    assert!(matches!(value, Value::Secret(_)));
    assert!(!format!("{value:?}").contains("hunter2"));
}
