//! Properties of the parsers, on generated files.

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use serde_json::{Value, json};

use super::super::format::parse;
use super::super::tree::Node;

fn tree() -> impl Strategy<Value = Value> {
    let map = |inner| btree_map("k[a-z_-]{0,4}", inner, 0..4).prop_map(|map| json!(map));
    let text = "[ -#%-~é😀\n\t]{0,12}".prop_map(Value::from);
    let leaf = prop_oneof![text, any::<i64>().prop_map(Value::from), any::<bool>().prop_map(Value::from)];
    let inner =
        move |inner: BoxedStrategy<Value>| prop_oneof![vec(inner.clone(), 0..4).prop_map(Value::from), map(inner)];
    map(leaf.prop_recursive(4, 24, 4, inner).boxed())
}

/// Writes the entries of a map. A block with one inner block gets that as a label.
fn hcl(map: &Value) -> String {
    fn block(map: &Value) -> String {
        match map.as_object().unwrap().iter().collect::<Vec<_>>()[..] {
            [(label, inner)] if inner.is_object() => format!("\"{label}\" {}", block(inner)),
            _ => format!("{{ {} }}", hcl(map)),
        }
    }
    fn value(one: &Value) -> String {
        match one {
            Value::Array(items) => format!("[{}]", items.iter().map(value).collect::<Vec<_>>().join(", /* , */")),
            Value::Object(_) => format!("{{ {} }}", hcl(one)),
            _ => one.to_string(),
        }
    }
    let entry = |(key, one): (&String, &Value)| match one {
        Value::Object(_) if key.len() % 2 == 0 => format!("{key} {} # }}\n", block(one)),
        _ => format!("{key} = {},", value(one)),
    };
    map.as_object().unwrap().iter().map(entry).collect()
}

/// Pieces with a meaning in some format, and any others.
fn noise() -> impl Strategy<Value = Vec<u8>> {
    let signs = r#"{ } [ ] " \ \u \x \3 ${ = : , # /* */ << <<- E a 0x 0 - . é "a" null"#;
    let signs = signs.split(' ').chain(["\n", " "]);
    let piece = prop_oneof![30 => select(signs.collect::<Vec<_>>()).prop_map(Vec::from), 1 => vec(any::<u8>(), 0..4)];
    vec(piece, 0..12).prop_map(|pieces| pieces.concat())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn all_formats_give_one_tree(tree in tree()) {
        let yaml = serde_yaml_ng::to_string(&tree).unwrap();
        for (name, text) in [("a.hcl", hcl(&tree)), ("a.json", format!("{tree:#}")), ("a.yaml", yaml)] {
            for name in [name, "a"] {
                prop_assert_eq!(parse(name, text.as_bytes()), Ok(Node::from(tree.clone())), "{}", text);
            }
        }
    }

    #[test]
    fn no_bytes_cause_a_panic(bytes in vec(any::<u8>(), 0..64), noise in noise(), at: Index) {
        let sample = include_bytes!("tricky.hcl");
        let (start, end) = sample.split_at(at.index(sample.len()));
        let json = [b"{\"a\":", &*noise].concat();
        for bytes in [bytes, [start, &noise, end].concat(), [start, &noise].concat(), json, noise] {
            if let Ok(tree) = parse("a", &bytes) {
                tree.find(&["a.*", "ports.http"]);
            }
        }
    }
}
