//! Formats the settings and vars of one host, each with its origin.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value as Json, json};

use refloat_base::named_secrets::looks_secret;
use refloat_base::span::{Sources, Span};
use refloat_inventory::{Host, HostVar, InVault};
use refloat_template::Value;
use refloat_text::Tree;

const HIDDEN: &str = "(hidden)";

/// `FILE:LINE`, or `$VARIABLE`.
pub fn origin(span: Span, sources: &Sources) -> String {
    if span.is_nowhere() {
        return String::new();
    }
    let source = sources.get(span.source);
    if source.name.starts_with("$ANSIBLE_") {
        return source.name.to_string();
    }
    format!("{}:{}", source.name, source.line(span.start as usize) + 1)
}

/// Whether `refloat hosts` hides the value of a var.
pub fn is_hidden(host: &Host, name: &str, var: &HostVar) -> bool {
    var.may_be_secret() || host.details.hidden.contains(name) || looks_secret(name)
}

/// The keys that the JSON of a host has for its values.
pub fn document(host: &Host, sources: &Sources) -> Map<String, Json> {
    let [mut vars, mut origins, mut resolved, mut unresolved] = std::array::from_fn(|_| Map::new());
    for (name, var) in host.vars.iter() {
        let is_hidden = is_hidden(host, name, &var);
        let written = shown(&var.written, is_hidden);
        let value = var.value.as_ref().ok().filter(|value| **value != var.written);
        let value = value.map(|value| shown(value, is_hidden)).filter(|value| *value != written);
        resolved.extend(value.map(|value| (name.to_owned(), value)));
        unresolved.extend(var.value.as_ref().err().map(|why| (name.to_owned(), json!(why.value))));
        origins.insert(name.to_owned(), origin(var.written.span, sources).into());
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

/// Tables of settings and vars, each with its heading. The value is last, since it may be long.
pub fn tables(host: &Host, sources: &Sources) -> [Vec<Vec<String>>; 2] {
    let settings =
        host.details.settings.iter().map(|(key, set)| vec![key.clone(), origin(set.span, sources), set.value.clone()]);
    let vars = host.vars.iter().map(|(name, var)| {
        let value = match &var.value {
            Err(_) if var.vault == InVault::Yes => "(in Ansible Vault)".to_owned(),
            Err(why) => format!("(no value: {})", why.value),
            Ok(_) if is_hidden(host, name, &var) => HIDDEN.to_owned(),
            Ok(tree) => tree.text().map_or_else(|| shown(tree, false).to_string(), without_url_passwords),
        };
        vec![name.to_owned(), origin(var.written.span, sources), value]
    });
    let heading = |words: &[&str]| std::iter::once(words.iter().map(ToString::to_string).collect());
    [
        heading(&["setting", "from", "value"]).chain(settings).collect(),
        heading(&["var", "from", "value"]).chain(vars).collect(),
    ]
}

/// The unusable or ignored settings and files of a host, apart from single vars.
pub fn notes(host: &Host) -> impl Iterator<Item = (&str, Span)> {
    let details = &host.details;
    let files = host
        .vars
        .encrypted_files()
        .map(|file| ("the file is encrypted with Ansible Vault, so its vars are not listed", file));
    details.unusable.iter().chain(&details.ignored).map(|why| (why.as_str(), why.span)).chain(files)
}

fn shown(tree: &Tree, is_hidden: bool) -> Json {
    if is_hidden { HIDDEN.into() } else { without_secrets(Value::from_tree(tree).to_json()) }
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
