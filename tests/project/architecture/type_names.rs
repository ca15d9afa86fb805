//! Checks that no two public types share a name. It relies on the layout that rustfmt gives.

use std::collections::BTreeMap;

use super::{File, code, read};

/// The names that Rust code repeats by custom, and writes with their module.
const IDIOMS: [&str; 3] = ["Args", "Error", "Result"];

/// The public types that a line declares, also through the macros `markers!` and `forms!`.
fn declared(line: &str, has_forms: bool) -> Vec<&str> {
    let line = code(line).trim();
    if let Some(names) = line.strip_prefix("markers!(") {
        return names.trim_end_matches(");").split(", ").collect();
    }
    let rest = match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["pub" | "pub(crate)", "struct" | "enum" | "trait" | "type", rest, ..] => rest,
        [rest, word, "=>", ..] if has_forms && word.starts_with('"') => rest,
        _ => "",
    };
    rest.split(|c: char| !c.is_alphanumeric()).take(1).filter(|name| name.starts_with(char::is_uppercase)).collect()
}

/// Each name that several types have, with their files.
fn duplicates(files: &[File]) -> Vec<String> {
    let mut places: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for file in files {
        let has_forms = file.text.contains("forms! {");
        for name in file.text.lines().flat_map(|line| declared(line, has_forms)) {
            places.entry(name).or_default().push(&file.name);
        }
    }
    places.retain(|name, files| files.len() > 1 && !IDIOMS.contains(name));
    places.iter().map(|(name, files)| format!("{name}: {}", files.join(", "))).collect()
}

#[test]
fn public_types_have_unique_names() {
    let found = duplicates(&read("src", ".rs"));
    assert!(found.is_empty(), "name each type for what it is of: {found:#?}");
}

#[test]
fn a_duplicate_is_shown_with_both_files() {
    let file = |name: &str, text: &str| File { name: name.to_owned(), text: text.to_owned() };
    let files = [
        file("a.rs", "pub struct Found<'a>(&'a str);\npub enum Error {}\npub trait Probe {}\nstruct Own;"),
        file("b.rs", "    pub(crate) enum Found {}\npub enum Error {}\npub struct Own;\npub type Json = ();"),
        file("c.rs", "forms! {\n    Probe, \"probe\" => make;\n}\nmarkers!(Shell, Json);"),
    ];
    assert_eq!(duplicates(&files), ["Found: a.rs, b.rs", "Json: b.rs, c.rs", "Probe: a.rs, c.rs"]);
}
