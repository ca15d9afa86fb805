//! Writes a value as readable YAML: in block style, with quotes only where needed.

use std::fmt::Write as _;

use serde_json::Value;

/// The length from which YAML accepts a key only after a `?`.
const LONG_KEY: usize = 1024;

/// For whom a text is laid out.
#[derive(Clone, Copy, PartialEq, Eq)]
enum For {
    /// Each entry has its own line, and each string is on one. Files on hosts are compared with it, so it stays as it is.
    Programs,
    /// Lists of scalars are on one line, a map in a list begins behind its dash, and strings of several lines are blocks.
    People,
}

/// The text for a program.
pub fn data(value: &Value) -> String {
    let mut text = String::new();
    behind(&mut text, value, 0, For::Programs);
    // what stands between a key and its value
    text.remove(0);
    text
}

/// The text of a map or list for people, from a column on.
pub fn block(value: &Value, column: usize) -> String {
    let mut text = String::new();
    entries(&mut text, value, column, For::People);
    text
}

/// Writes each entry of a map or list from a new line on.
fn entries(text: &mut String, value: &Value, column: usize, style: For) {
    let pad = " ".repeat(column);
    for (key, value) in value.as_object().into_iter().flatten() {
        let key = string(key, style);
        let _ = if key.len() < LONG_KEY { write!(text, "{pad}{key}:") } else { write!(text, "{pad}? {key}\n{pad}:") };
        behind(text, value, column + 2, style);
    }
    for item in value.as_array().into_iter().flatten() {
        if style == For::People && item.as_object().is_some_and(|map| !map.is_empty()) {
            // the first key is on the line of the dash
            let _ = write!(text, "{pad}- {}", &block(item, column + 2)[column + 2..]);
        } else {
            let _ = write!(text, "{pad}-");
            behind(text, item, column + 2, style);
        }
    }
}

/// Writes the value after a colon or a dash.
fn behind(text: &mut String, value: &Value, column: usize, style: For) {
    let nested = |value: &Value| value.is_object() || value.is_array();
    let on_lines = match value {
        Value::Object(map) => !map.is_empty(),
        Value::Array(list) if style == For::Programs => !list.is_empty(),
        Value::Array(list) => list.iter().any(nested),
        _ => false,
    };
    let _ = match value {
        _ if on_lines => {
            text.push('\n');
            entries(text, value, column, style);
            return;
        }
        Value::Array(list) if !list.is_empty() => {
            let items: Vec<String> = list.iter().map(|item| scalar(item, style)).collect();
            writeln!(text, " [ {} ]", items.join(", "))
        }
        Value::String(long) if style == For::People && is_block(long) => {
            let _ = writeln!(text, " |{}", if long.ends_with('\n') { "" } else { "-" });
            let pad = " ".repeat(column);
            long.lines().try_for_each(|line| writeln!(text, "{}{line}", if line.is_empty() { "" } else { &pad }))
        }
        other => writeln!(text, " {}", scalar(other, style)),
    };
}

/// Whether a string can be a block scalar.
fn is_block(text: &str) -> bool {
    let plain = |line: &str| !line.ends_with(' ') && !line.chars().any(char::is_control);
    text.trim_end().contains('\n')
        && !text.starts_with([' ', '\n'])
        && !text.ends_with("\n\n")
        && text.lines().all(plain)
}

fn scalar(value: &Value, style: For) -> String {
    value.as_str().map_or_else(|| value.to_string(), |text| string(text, style))
}

fn string(text: &str, style: For) -> String {
    if is_plain(text) && (style == For::People || !text.contains(' ')) {
        return text.to_owned();
    }
    // a JSON string is valid in YAML, except for some characters that must be escaped
    let mut quoted = String::new();
    for c in Value::from(text).to_string().chars() {
        if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}') {
            let _ = write!(quoted, "\\u{:04x}", u32::from(c));
        } else {
            quoted.push(c);
        }
    }
    quoted
}

/// Whether a text is one without quotes, for every reader of YAML.
pub fn is_plain(text: &str) -> bool {
    let inner = |b: u8| b.is_ascii_alphanumeric() || b"_-./ ".contains(&b);
    let reserved = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];
    text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/')
        && text.bytes().all(inner)
        && !text.ends_with(' ')
        && !reserved.contains(&text.to_lowercase().as_str())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn it_is_read_back_as_it_was() {
        let value = json!({
            "plain": "a b", "odd": "no", "time": "12:30", "empty": {}, "none": null, "n": 3,
            "lines": "one\n  two\n\nthree\n", "cut": "a\nb", "wild": " x\n\t\u{1}\u{7f}\u{9b}\u{2028}\u{feff}é😀",
            "list": [ "a", 1 ], "deep": [ { "a": { "b": [ [ 1 ], { "c": "*" } ] } } ],
            "ls [0-9]* | x": { "exit": 1 },
        });
        let text = block(&value, 0);
        for text in [&text, &data(&value)] {
            let back: Value = serde_yaml_ng::from_str(text).unwrap_or_else(|why| panic!("{why}\n{text}"));
            assert_eq!(back, value, "{text}");
        }
        assert!(text.contains("plain: a b\n") && text.contains("lines: |\n  one\n    two\n"), "{text}");
    }

    #[test]
    fn long_keys_are_read_back() {
        for length in LONG_KEY - 4..LONG_KEY + 4 {
            let plain = "k".repeat(length);
            let script = format!("{}\n", "k".repeat(length));
            let value = json!({ &plain: 1, "list": [ { &script: { "exit": 1 }, "next": 2 } ] });
            for text in [block(&value, 0), data(&value)] {
                assert_eq!(serde_yaml_ng::from_str::<Value>(&text).ok(), Some(value.clone()), "{length}");
                assert!(crate::syntax::events(&text).all(|event| event.is_ok()), "{length}");
            }
        }
    }
}
