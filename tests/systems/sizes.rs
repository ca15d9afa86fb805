//! Keeps the built-in runbooks short enough to be read. Tests and kits do not count. `--nocapture` prints the figures.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::project;
use refloat::template::{Compiled, Context, Expr, Problem};
use refloat::text::{self, Node, Tree};
use regex::Regex;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap()
}

fn lines(files: &BTreeSet<PathBuf>) -> usize {
    files.iter().map(|file| read(file).lines().count()).sum()
}

/// The files with an ending in a folder and below it. A link counts as its target.
fn files(folder: &str, ending: &str) -> BTreeSet<PathBuf> {
    let (mut found, mut paths) = (BTreeSet::new(), vec![root().join(folder)]);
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
    if !Expr::from(text).problems().iter().any(Problem::is_error) {
        return text.trim().chars().count();
    }
    let places = Compiled::new(text, Context::Plain).expressions();
    places.into_iter().map(|place| text[place].chars().count()).max().unwrap_or(0)
}

fn at_most(limit: usize, sizes: impl IntoIterator<Item = (usize, String)>) {
    let sizes: BTreeSet<_> = sizes.into_iter().collect();
    println!("{:?} of {limit}", sizes.last().expect("something was measured"));
    let over: Vec<_> = sizes.iter().filter(|it| it.0 > limit).map(|(size, name)| format!("{size} {name}")).collect();
    assert!(over.is_empty(), "over {limit}: {over:#?}");
}

#[test]
fn quorum_loss_is_short() {
    let (path, diags) = (root().join("runbooks/consul/quorum-loss.yaml"), Diagnostics::new());
    let loaded = project::runbook(&path, None, &mut Sources::default(), &diags).unwrap();
    let files = loaded.files.iter().map(|file| file.canonicalize().unwrap()).collect();
    at_most(450, [(lines(&files), format!("lines of consul/quorum-loss, in {} files", files.len()))]);
    assert!(files.len() <= 8, "{files:#?}");
}

#[test]
fn the_library_is_short() {
    let all = lines(&files("runbooks", ".yaml")) + lines(&files("runbooks", ".sh"));
    // the goal is 7,000: lower this as the library shrinks
    at_most(7500, [(all, "lines of YAML and shell".to_owned())]);
}

#[test]
fn expressions_are_short() {
    at_most(160, texts().into_iter().map(|(text, place)| (longest_expression(&text), place)));
}

#[test]
fn expressions_are_found() {
    assert_eq!(longest_expression("params.a > 1"), 12);
    assert_eq!(longest_expression("{{#if params.a}}a{{else}}{{params.a > 1}}{{/if}}"), 12);
    assert_eq!(longest_expression("A sentence, and no expression."), 0);
}

/// Scripts in YAML and in the raw strings of Rust count too.
#[test]
fn scripts_are_short() {
    let whole = |file: PathBuf| (read(&file), file.display().to_string());
    let mut scripts = texts();
    scripts.extend(["runbooks", "src/systems"].into_iter().flat_map(|folder| files(folder, ".sh")).map(whole));
    let raw = Regex::new(r##"(?s) r#".*?"#| r".*?""##).unwrap();
    for (code, file) in files("src/systems", ".rs").into_iter().map(whole) {
        scripts.extend(raw.find_iter(&code).map(|script| (script.as_str().to_owned(), file.clone())));
    }
    at_most(100, scripts.into_iter().map(|(text, place)| (text.lines().count(), place)));
}
