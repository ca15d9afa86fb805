//! Reads pairs from the output of programs. A line that cannot be accounted for is an error.

use indexmap::IndexMap;

use refloat_template::Value;

/// The number of a line that is no pair.
#[derive(Debug, thiserror::Error)]
#[error("line {0} has no `=`, `:` or tab after its key")]
pub(super) struct NoSeparator(usize);

/// `key = value`, `key: value` or `key<TAB>value` in each line. Comments, `[headings]` and rules say nothing. A
/// key with two values is unknown: some programs take the first, some the last, and some one for each heading.
pub(super) fn pairs(text: &str) -> Result<Value, NoSeparator> {
    let says_nothing = |line: &str| {
        line.starts_with(['#', ';'])
            || line.starts_with('[') && line.ends_with(']')
            || !line.contains(char::is_alphanumeric)
    };
    let mut all = IndexMap::new();
    for (n, line) in (1..).zip(text.lines()) {
        match pair(line.trim_start()) {
            Some((key, value)) => {
                let known = all.entry(key).or_insert_with(|| Value::str(value));
                if known.as_str() != Some(value) {
                    *known =
                        Value::unasked(format!("`{key}` has several values; keep one of its lines, as with `grep`"));
                }
            }
            None if says_nothing(line.trim()) => {}
            None => return Err(NoSeparator(n)),
        }
    }
    Ok(Value::map(all))
}

fn pair(line: &str) -> Option<(&str, &str)> {
    let (key, rest) = line.split_at(line.find(['=', ':', '\t'])?);
    // tabs may only line up the signs
    let aligned = rest.trim_start().strip_prefix(['=', ':']);
    let value = aligned.filter(|value| !rest.starts_with('\t') || !value.starts_with(':'));
    Some((key.trim(), value.unwrap_or(rest).trim())).filter(|(key, _)| !key.is_empty())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn key_with_two_values_is_unknown() {
        let Value::Map(all) = pairs("[a]\nport = 1\nx = 1\n[b]\nport = 2\nx = 1\n").expect("pairs") else { panic!() };
        assert!(all["port"].gap().is_some());
        assert_eq!(all["x"], Value::str("1"));
    }

    #[test]
    fn pairs_account_for_each_line() {
        let text = "# Server\n[main]\nstate\tPrimary\nurl\thttp://a\nnone\t\nip\t::1\nlag\t= 3\n---\na: b\tc\n";
        let all = json!({ "state": "Primary", "url": "http://a", "none": "", "ip": "::1", "lag": "3", "a": "b\tc" });
        assert_eq!(pairs(text).expect("pairs").to_json(), all);
        assert_eq!(
            pairs("a=1\nstate Primary\n").expect_err("no sign").to_string(),
            "line 2 has no `=`, `:` or tab after its key"
        );
    }
}
