//! The settings and vars of one host, each with its origin.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value as Json, json};

use crate::base::span::{Sources, Span};
use crate::inventory::{Host, looks_secret};
use crate::template::Value;
use crate::text::Tree;

const HIDDEN: &str = "(hidden)";

/// `FILE:LINE`.
pub fn origin(span: Span, sources: &Sources) -> String {
    if span.is_nowhere() {
        return String::new();
    }
    let source = sources.get(span.source);
    format!("{}:{}", source.name, source.line(span.start as usize) + 1)
}

/// Whether `refloat hosts` keeps the value of a var to itself.
pub fn is_hidden(host: &Host, name: &str) -> bool {
    host.details.passwords.contains(name) || host.details.hidden.contains(name) || looks_secret(name)
}

/// The keys that the JSON of a host has for its values.
pub fn document(host: &Host, sources: &Sources) -> Map<String, Json> {
    let [mut vars, mut origins, mut resolved, mut unresolved] = std::array::from_fn(|_| Map::new());
    for (name, tree) in host.written() {
        let written = shown(host, name, tree);
        let value = host.vars.get(name).map(|tree| shown(host, name, tree)).filter(|value| *value != written);
        resolved.extend(value.map(|value| (name.to_owned(), value)));
        unresolved.extend(host.details.unresolved.get(name).map(|why| (name.to_owned(), json!(why.value))));
        origins.insert(name.to_owned(), origin(tree.span, sources).into());
        vars.insert(name.to_owned(), written);
    }
    let settings = host.details.settings.iter();
    let settings =
        settings.map(|(key, set)| (key.clone(), json!({ "value": set.value, "origin": origin(set.span, sources) })));
    let notes = notes(host).map(|(reason, span)| json!({ "reason": reason, "origin": origin(span, sources) }));
    let keys = [
        ("connect", settings.collect()),
        ("vars", vars.into()),
        ("origins", origins.into()),
        ("resolved", resolved.into()),
        ("unresolved", unresolved.into()),
        ("unsupported", notes.collect()),
    ];
    keys.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}

/// Tables of settings, vars and what is not supported, each with its heading. The value is last, since it may be long.
pub fn tables(host: &Host, sources: &Sources) -> [Vec<Vec<String>>; 3] {
    let settings =
        host.details.settings.iter().map(|(key, set)| vec![key.clone(), origin(set.span, sources), set.value.clone()]);
    let vars = host.written().into_iter().map(|(name, tree)| {
        let value = match (host.details.unresolved.get(name), host.vars.get(name).unwrap_or(tree)) {
            (Some(why), _) => format!("(no value: {})", why.value),
            _ if is_hidden(host, name) => HIDDEN.to_owned(),
            (None, tree) => tree.text().map_or_else(|| shown(host, name, tree).to_string(), without_url_passwords),
        };
        vec![name.to_owned(), origin(tree.span, sources), value]
    });
    let notes = notes(host).map(|(reason, span)| vec![origin(span, sources), reason.to_owned()]);
    let heading = |words: &[&str]| std::iter::once(words.iter().map(ToString::to_string).collect());
    [
        heading(&["setting", "from", "value"]).chain(settings).collect(),
        heading(&["var", "from", "value"]).chain(vars).collect(),
        heading(&["not supported", "reason"]).chain(notes).collect(),
    ]
}

/// What refloat cannot use of a host, apart from single vars.
pub fn notes(host: &Host) -> impl Iterator<Item = (&str, Span)> {
    let details = &host.details;
    let files = details.encrypted.iter().map(|file| ("the file is encrypted with Ansible Vault", *file));
    details.unusable.iter().chain(&details.ignored).map(|why| (why.as_str(), why.span)).chain(files)
}

fn shown(host: &Host, name: &str, tree: &Tree) -> Json {
    if is_hidden(host, name) { HIDDEN.into() } else { without_secrets(Value::from_tree(tree).to_json()) }
}

/// Hides the entries of maps whose keys suggest a secret, and passwords in URLs.
pub fn without_secrets(value: Json) -> Json {
    let entry = |(key, value): (String, Json)| {
        let value = if looks_secret(&key) { HIDDEN.into() } else { without_secrets(value) };
        (key, value)
    };
    match value {
        Json::Object(map) => map.into_iter().map(entry).collect(),
        Json::Array(items) => items.into_iter().map(without_secrets).collect(),
        Json::String(text) => without_url_passwords(&text).into(),
        other => other,
    }
}

fn without_url_passwords(text: &str) -> String {
    static LOGIN: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(://[^/:@ \n]*:)[^/ \n]+@").expect("a valid pattern"));
    LOGIN.replace_all(text, format!("${{1}}{HIDDEN}@")).into_owned()
}
