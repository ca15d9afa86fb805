//! The values that a query asks for, picked from the sources. Nothing else leaves them.

use serde_json::{Map, Value};

use super::query::{BlocksQuery, SettingsQuery};
use super::sources::{LATE, Sources};
use super::tree::Node;
use crate::launch::UNRESOLVED;

/// The most blocks under one name.
const MAX_BLOCKS: usize = 1000;

#[derive(Clone, Copy)]
enum Kind {
    Text,
    Switch,
    Path,
}

/// The reason why a setting has no value. It follows the name of the setting.
struct Unusable(&'static str);

/// Every name of the query with its value. One that cannot be used is null, and adds a problem.
pub(super) fn all(sources: &Sources, query: &SettingsQuery, problems: &mut Vec<String>) -> Map<String, Value> {
    let mut values = Map::new();
    for (keys, kind) in [(&query.keys, Kind::Text), (&query.switches, Kind::Switch), (&query.paths, Kind::Path)] {
        for (name, from) in keys {
            let value = strongest(sources, from).map_or(Ok(Value::Null), |text| convert(text?, kind, sources));
            values.insert(name.clone(), or_null(value, name, problems));
        }
    }
    for (name, from) in &query.lists {
        values.insert(name.clone(), or_null(list(sources, from), name, problems));
    }
    for (name, asked) in &query.blocks {
        values.insert(name.clone(), blocks(sources, name, asked, problems));
    }
    values
}

/// The values that are paths, also those in blocks.
pub(super) fn paths_in<'a>(values: &'a mut Map<String, Value>, query: &SettingsQuery) -> Vec<&'a mut Value> {
    let mut paths = Vec::new();
    for (name, value) in values {
        if let Some(asked) = query.blocks.get(name) {
            let entries = value.as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut).flatten();
            paths.extend(entries.filter(|(key, _)| asked.paths.contains(key)).map(|(_, value)| value));
        } else if query.paths.contains_key(name) {
            paths.push(value);
        }
    }
    paths
}

fn or_null(value: Result<Value, Unusable>, name: &str, problems: &mut Vec<String>) -> Value {
    value.unwrap_or_else(|Unusable(why)| {
        problems.push(format!("the setting `{name}` {why}"));
        Value::Null
    })
}

/// The value from the first source that sets one.
fn strongest<'a>(sources: &'a Sources, from: &[String]) -> Option<Result<&'a str, Unusable>> {
    from.iter().find_map(|source| match sources.given(source) {
        Some(mut given) => given.pop().filter(|text| !text.is_empty()).map(Ok),
        None => sources.trees.iter().rev().find_map(|tree| last(tree, source)),
    })
}

/// The last value that is set at a path.
fn last<'a>(tree: &'a Node, path: &str) -> Option<Result<&'a str, Unusable>> {
    tree.find(&[path]).into_iter().rev().find_map(|(_, node)| text(node))
}

fn text(node: &Node) -> Option<Result<&str, Unusable>> {
    match node {
        Node::Null => None,
        Node::Text(text) => (!text.is_empty()).then_some(Ok(text)),
        Node::List(items) => (!items.is_empty()).then_some(Err(Unusable("is a list, and not one value"))),
        Node::Map(_) => Some(Err(Unusable("is a block, and not a value"))),
    }
}

fn convert(text: &str, kind: Kind, sources: &Sources) -> Result<Value, Unusable> {
    match kind {
        _ if text.contains(UNRESOLVED) => Err(Unusable(LATE)),
        Kind::Text => Ok(text.into()),
        Kind::Switch => match text.to_ascii_lowercase().as_str() {
            "true" | "t" | "1" | "yes" | "on" => Ok(true.into()),
            "false" | "f" | "0" | "no" | "off" => Ok(false.into()),
            _ => Err(Unusable("is neither true nor false")),
        },
        Kind::Path if !sources.has_paths() => Ok(Value::Null),
        // A path with `${NAME}` is a template. Taken as it is, it would look like a folder without data.
        Kind::Path if text.contains("${") => Err(Unusable("has a variable that is not filled in")),
        Kind::Path if text.contains('\0') => Err(Unusable("is not a path")),
        Kind::Path => sources.absolute(text).map(Value::from).ok_or(Unusable(LATE)),
    }
}

fn list(sources: &Sources, from: &[String]) -> Result<Value, Unusable> {
    let mut texts = Vec::new();
    for source in from {
        if let Some(given) = sources.given(source) {
            texts.extend(given.into_iter().filter(|text| !text.is_empty()).map(Ok));
        } else {
            let found = sources.trees.iter().flat_map(|tree| tree.find(&[source]));
            texts.extend(found.flat_map(|(_, node)| node.items()).filter_map(text));
        }
    }
    texts.into_iter().map(|text| convert(text?, Kind::Text, sources)).collect()
}

fn blocks(sources: &Sources, name: &str, asked: &BlocksQuery, problems: &mut Vec<String>) -> Value {
    let at: Vec<&str> = asked.at.iter().map(String::as_str).collect();
    let found = sources.trees.iter().flat_map(|tree| tree.find(&at));
    let found = found.flat_map(|(label, node)| node.items().into_iter().map(move |item| (label, item)));
    let mut maps = Vec::new();
    for (label, block) in found.filter(|(_, item)| matches!(item, Node::Map(_))) {
        if maps.len() == MAX_BLOCKS {
            return or_null(Err(Unusable("has too many blocks")), name, problems);
        }
        let mut map = Map::new();
        if at.iter().any(|path| path.ends_with('*')) {
            let label = label.map_or(Ok(Value::Null), |label| convert(label, Kind::Text, sources));
            map.insert("label".into(), or_null(label, name, problems));
        }
        for (keys, kind) in [(&asked.keys, Kind::Text), (&asked.switches, Kind::Switch), (&asked.paths, Kind::Path)] {
            for key in keys {
                let value = last(block, key).map_or(Ok(Value::Null), |text| convert(text?, kind, sources));
                map.insert(key.clone(), or_null(value, &format!("{name}.{key}"), problems));
            }
        }
        maps.push(Value::Object(map));
    }
    maps.into()
}
