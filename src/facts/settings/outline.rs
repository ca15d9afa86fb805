//! The keys that files and flags set, for a comparison of servers. No value that may be a secret or an address leaves here.

use indexmap::IndexMap;

use super::tree::Node;

const MOST: usize = 300;
const MAX_PATH: usize = 120;
const SECRET: [&str; 6] = ["pin", "pass", "token", "secret", "key", "credential"];

pub(super) fn of(trees: &[Node], args: &[String]) -> IndexMap<String, String> {
    let mut found = IndexMap::new();
    for tree in trees {
        add(tree, "", &mut found);
    }
    for (place, arg) in args.iter().enumerate() {
        let next = args.get(place + 1).filter(|next| !next.starts_with('-')).map_or("", String::as_str);
        let (name, value) = arg.split_once('=').unwrap_or((arg, next));
        if is_flag(name) {
            add(&Node::Text(value.to_owned()), name, &mut found);
        }
    }
    found
}

/// Whether an argument is the name of a flag. A secret may begin with a dash too.
fn is_flag(name: &str) -> bool {
    name.starts_with('-') && name.len() < MAX_PATH && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-')
}

fn add(node: &Node, path: &str, found: &mut IndexMap<String, String>) {
    for item in node.items() {
        match item {
            Node::Map(entries) => {
                for (key, value) in entries.iter().filter(|(key, _)| path.len() + key.len() < MAX_PATH) {
                    add(value, format!("{path}.{key}").trim_start_matches('.'), found);
                }
            }
            Node::Text(text) if found.len() < MOST => {
                found.insert(path.to_owned(), if is_plain(path, text) { text.clone() } else { String::new() });
            }
            _ => {}
        }
    }
}

fn is_plain(path: &str, text: &str) -> bool {
    let number = text.trim_end_matches(['m', 's', 'h']).trim_start_matches('-');
    let is_amount = (1..=12).contains(&number.len()) && number.bytes().all(|byte| byte.is_ascii_digit());
    let is_secret = SECRET.iter().any(|word| path.to_lowercase().contains(word));
    matches!(text, "true" | "false") || is_amount && !is_secret
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_amounts_have_values() {
        let first =
            json!({ "limits": { "conns": 200, "wait": "5s" }, "seal": [{ "pin": 1234 }], "encrypt": "c2VjcmV0" });
        let second = json!({ "limits": { "conns": 5 }, "server": true, "bind": "10.0.0.1" });
        let expected = json!({ "limits.conns": "5", "limits.wait": "5s", "seal.pin": "", "encrypt": "", "server": "true", "bind": "" });
        assert_eq!(json!(of(&[first.into(), second.into()], &[])), expected);
    }

    #[test]
    fn flags_count_as_keys() {
        let args = ["--max-txn-ops=1", "--heartbeat", "50", "-ui", "--token", "-Xy7", "--token-ttl=9", "--name", "a"];
        let expected = json!({ "--max-txn-ops": "1", "--heartbeat": "50", "-ui": "", "--token": "", "--token-ttl": "", "--name": "" });
        assert_eq!(json!(of(&[], &args.map(String::from))), expected);
    }
}
