//! Checks the graph of the crates, as their manifests have it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use super::{read, root};

/// Maps each crate to the crates that it depends on. Names lack `refloat-`.
type Graph = BTreeMap<String, BTreeSet<String>>;

fn graph() -> Graph {
    let short = |name: &str| name.strip_prefix("refloat-").map(str::to_owned);
    let crates = read("src", "Cargo.toml").into_iter().filter_map(|file| {
        let manifest: toml_edit::DocumentMut = file.text.parse().expect("TOML");
        let dependencies = manifest["dependencies"].as_table()?.iter().filter_map(|(name, _)| short(name));
        Some((short(manifest["package"]["name"].as_str()?)?, dependencies.collect()))
    });
    crates.collect()
}

fn needs(graph: &Graph, from: &str, to: &str) -> bool {
    graph[from].iter().any(|next| next == to || needs(graph, next, to))
}

/// `REFLOAT_WRITE=1` draws it.
#[test]
fn picture_shows_the_crates() {
    let begin = "```mermaid\ngraph TD\n";
    let end = "```\n";
    let page = root().join("docs/architecture.md");
    let text = fs::read_to_string(&page).expect("the page");
    let (before, rest) = text.split_once(begin).expect("a picture");
    let (picture, after) = rest.split_once(end).expect("its end");

    let graph = graph();
    let mut arrows = Vec::new();
    for (from, all) in &graph {
        let direct = all.iter().filter(|to| !all.iter().any(|other| needs(&graph, other, to)));
        arrows.extend(direct.map(|to| format!("    {from} --> {to}\n")));
    }
    if std::env::var_os("REFLOAT_WRITE").is_some() {
        fs::write(&page, [before, begin, &arrows.concat(), end, after].concat()).expect("written");
    } else {
        assert_eq!(picture, arrows.concat(), "to draw it: REFLOAT_WRITE=1 cargo test --test all picture_shows");
    }
}

#[test]
fn engine_knows_no_product() {
    let graph = graph();
    assert!(needs(&graph, "cli", "inspect") && needs(&graph, "systems", "inspect"));
    assert_eq!(graph.keys().find(|name| needs(&graph, name, "systems")), None);
}

#[test]
fn library_exports_every_crate() {
    let lib = fs::read_to_string(root().join("src/lib.rs")).expect("lib.rs");
    assert_eq!(graph().keys().find(|name| !lib.contains(&format!("pub use refloat_{name} as {name};"))), None);
}
