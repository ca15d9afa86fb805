//! Keeps the expressions of built-in runbooks short enough to be read. Tests and kits do not count.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::template::{CompiledText, Expr, TemplateProblem, TextContext};
use refloat::text::{self, Node, Tree};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap()
}

/// The files with an ending in a folder and below it. A link counts as its target.
fn files(folder: &str, ending: &str) -> BTreeSet<PathBuf> {
    let mut found = BTreeSet::new();
    let mut paths = vec![root().join(folder)];
    while let Some(path) = paths.pop() {
        let ends = |ending: &str| path.to_string_lossy().ends_with(ending);
        if ["/kits", "/tests", ".test.yaml", ".drill.yaml"].into_iter().any(ends) {
            continue;
        }
        paths.extend(fs::read_dir(&path).into_iter().flatten().map(|entry| entry.unwrap().path()));
        found.extend(ends(ending).then(|| path.canonicalize().unwrap()));
    }
    found
}

/// Each text in the runbooks and parts, with its file and line.
fn texts() -> Vec<(String, String)> {
    let mut found = Vec::new();
    for file in files("runbooks", ".yaml") {
        let yaml = read(&file);
        let source = Sources::default().add("runbook", yaml.as_str());
        let mut trees: Vec<Tree> = vec![text::parse(source, &yaml, &Diagnostics::new()).unwrap()];
        while let Some(Tree { value, span }) = trees.pop() {
            match value {
                Node::List(items) => trees.extend(items),
                Node::Map(entries) => trees.extend(entries.into_iter().map(|(_, value)| value)),
                Node::Str(text) => {
                    found.push((text, format!("{}:{}", file.display(), yaml[..span.start as usize].lines().count())));
                }
                Node::Null | Node::Literal(_) => {}
            }
        }
    }
    found
}

/// The length of the longest expression in a text, which may be one itself.
fn longest_expression(text: &str) -> usize {
    if !Expr::from(text).problems().iter().any(TemplateProblem::is_error) {
        return text.trim().chars().count();
    }
    let places = CompiledText::new(text, TextContext::Plain).expressions();
    places.into_iter().map(|place| text[place].chars().count()).max().unwrap_or(0)
}

#[test]
fn expressions_are_found() {
    assert_eq!(longest_expression("params.a > 1"), 12);
    assert_eq!(longest_expression("{{#if params.a}}a{{else}}{{params.a > 1}}{{/if}}"), 12);
    assert_eq!(longest_expression("A sentence, and no expression."), 0);
}

#[test]
fn expressions_are_short() {
    let all = texts();
    assert!(!all.is_empty());
    let long: Vec<_> = all.iter().filter(|(text, _)| longest_expression(text) > 160).map(|(_, place)| place).collect();
    assert!(long.is_empty(), "expressions of over 160 characters: {long:#?}");
}
