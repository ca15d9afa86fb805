//! Checks the rules for the sources that cargo cannot, such as words restricted to certain files.
//! All violations are reported at once, each with its file and line.

mod crates;
mod executor;
mod string_errors;
mod type_names;

use std::fs;
use std::path::{Path, PathBuf};

/// Words that stand in few places only: the word, where it may stand, why only there.
const PLACES: &[(&str, &[&str], &str)] = &[
    ("Permit::grant", &["src/journal/"], "only what is durably started gets hands"),
    ("process::Command::new", &["src/base/process.rs"], "programs are started in one place"),
    ("process::{Command", &["src/base/process.rs"], "programs are started in one place"),
    ("use std::process::Command", &["src/base/process.rs"], "programs are started in one place"),
    ("use tokio::process::Command", &["src/base/process.rs"], "programs are started in one place"),
    (
        "env::var",
        &["src/cli/", "src/controller/env.rs", "src/journal/postgres/address.rs", "src/text/built_in.rs"],
        "the environment is read in few places",
    ),
    ("env::args", &["src/cli/", "src/main.rs"], "the environment is read by the command line"),
    ("env::current_dir", &["src/cli/", "src/controller/project.rs"], "the environment is read in few places"),
    ("env::current_exe", &["src/cli/"], "the environment is read by the command line"),
    ("env::home_dir", &["src/controller/env.rs"], "the environment is read in few places"),
    ("env::temp_dir", &["src/cli/"], "the environment is read by the command line"),
    ("println!", &[], "it panics when nobody can read it any more: outln! and errln! of the command line do not"),
    ("print!", &[], "it panics when nobody can read it any more: outln! and errln! of the command line do not"),
    ("eprintln!", &[], "it panics when nobody can read it any more: outln! and errln! of the command line do not"),
    ("eprint!", &[], "it panics when nobody can read it any more: outln! and errln! of the command line do not"),
    ("SystemTime::now", &["src/base/clock.rs"], "time is a seam"),
    ("std::time::Instant", &["src/base/clock.rs"], "time is a seam; a deadline takes tokio's, which tests can pause"),
    ("use std::time::{Duration, Instant", &["src/base/clock.rs"], "time is a seam"),
    // deadlines of connections, waits, retries and log watches: they race with timers of tokio and must follow the same clock;
    // the rate limits and caches of the server must not jump with the time of day
    (
        "tokio::time::Instant",
        &[
            "src/action/probe/fact/reader.rs",
            "src/exec/",
            "src/transport/",
            "src/watch/",
            "src/lab/sim/",
            "src/serve/",
            "src/notify/retry.rs",
        ],
        "time is a seam",
    ),
    ("#[allow(", &[], "`expect` with a reason notices when it is no longer needed"),
    ("#![allow(", &[], "`expect` with a reason notices when it is no longer needed"),
    ("todo!", &[], "what is not there is refused with a diagnostic"),
    ("unimplemented!", &[], "what is not there is refused with a diagnostic"),
    ("debug_assert", &["src/base/", "src/template/"], "Cargo.toml turns it on only there"),
    ("dbg!", &[], "left over"),
];

pub struct File {
    /// Relative to the project.
    pub name: String,
    pub text: String,
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(folder: &str, ending: &str) -> Vec<File> {
    let mut folders = vec![root().join(folder)];
    let mut files = Vec::new();
    while let Some(folder) = folders.pop() {
        let Ok(entries) = fs::read_dir(&folder) else { continue };
        for entry in entries {
            let path: PathBuf = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.to_string_lossy().ends_with(ending)
                && let Ok(text) = fs::read_to_string(&path)
            {
                let name = path.strip_prefix(root()).expect("below the project").display().to_string();
                files.push(File { name, text });
            }
        }
    }
    files.sort_by(|a, b| a.name.cmp(&b.name));
    files
}

/// The code of all crates, without their integration tests.
pub fn sources() -> Vec<File> {
    let is_test = |file: &File| {
        root().join(&file.name).with_file_name("../tests/main.rs").exists() && file.name.contains("/tests/")
    };
    let mut files = read("src", ".rs");
    files.retain(|file| !is_test(file));
    assert!(files.len() > 100, "the sources were not found");
    files
}

/// A line without its comment. A text that contains `//` loses its end, which no rule here looks at.
pub fn code(line: &str) -> &str {
    line.split("//").next().unwrap_or_default()
}

fn check(files: &[File], mut rule: impl FnMut(&File, &str) -> Option<String>) {
    let mut breaches = Vec::new();
    for file in files {
        for (n, line) in file.text.lines().enumerate() {
            if let Some(breach) = rule(file, line) {
                breaches.push(format!("{}:{}: {breach}\n    {}", file.name, n + 1, line.trim()));
            }
        }
    }
    assert!(breaches.is_empty(), "{} breaches\n{}", breaches.len(), breaches.join("\n"));
}

#[test]
fn some_words_stand_in_few_places() {
    check(&sources(), |file, line| {
        let code = code(line);
        PLACES
            .iter()
            .filter(|(word, places, _)| {
                let whole = |at: usize| !code[..at].ends_with(|c: char| c.is_ascii_alphanumeric() || c == '_');
                code.match_indices(word).any(|(at, _)| whole(at))
                    && !places.iter().any(|place| file.name.starts_with(place))
            })
            .map(|(word, places, why)| format!("`{word}` stands only in {places:?}: {why}"))
            .next()
    });
}

/// Whether a line searches a sentence of an event.
fn searches_sentence(line: &str) -> bool {
    let searches = ["starts_with", "ends_with", "strip_prefix", "strip_suffix", "contains", "split_once", "find"];
    let fields = ["reason", "text", "message", "summary", "note", "why"];
    let has = |field, search| code(line).contains(&format!("{field}.as_str().{search}("));
    line.contains(".as_str().") && fields.iter().any(|field| searches.iter().any(|search| has(field, search)))
}

#[test]
fn only_legacy_reader_parses_sentences() {
    check(&sources(), |file, line| {
        // a user's test may expect a part of a reason
        let allowed = ["src/event/legacy.rs", "src/lab/drill/compare.rs"].contains(&file.name.as_str());
        (!allowed && searches_sentence(line)).then(|| "read a code; only event/legacy.rs parses sentences".to_owned())
    });
}

/// A caller can decide on a variant, but not on a sentence.
#[test]
fn shared_errors_are_typed() {
    let files = sources();
    let found: Vec<String> = files
        .iter()
        .filter(|file| !file.name.ends_with("tests.rs"))
        .flat_map(|file| string_errors::find(&file.text).into_iter().map(|name| format!("{}: {name}", file.name)))
        .collect();
    assert!(found.is_empty(), "return an error type instead of a string, or make it private: {found:#?}");
}

#[test]
fn the_rules_can_fail() {
    assert!(searches_sentence("if reason.as_str().starts_with(SKIPPED_BY) {"));
    assert_eq!(code("let a = 1; // crate::cli"), "let a = 1; ");
    let broken = File { name: "src/base/x.rs".to_owned(), text: "use crate::cli::Args;".to_owned() };
    let caught = std::panic::catch_unwind(|| {
        check(std::slice::from_ref(&broken), |_, line| Some(line.to_owned()));
    });
    assert!(caught.is_err());
}

#[test]
fn every_file_says_what_it_is_for() {
    let mut files = read("src", ".rs");
    files.extend(read("tests", ".rs"));
    let silent: Vec<&str> =
        files.iter().filter(|file| !file.text.starts_with("//!")).map(|file| file.name.as_str()).collect();
    assert!(silent.is_empty(), "files begin with `//!`: {silent:#?}");
}

/// What belongs to one machine stays there: paths of a build, hosts that serve packages.
#[test]
fn nothing_names_a_machine_or_a_mirror() {
    // written in parts, so that this file does not name them
    let words = [["/wo", "rk/"], ["/tmp/", "wt"], ["artif", "actory"], ["jf", "rog"], ["pypi", ".org"], ["dl-", "cdn"]];
    let words: Vec<String> = words.iter().map(|parts| parts.concat()).collect();
    let mut files = Vec::new();
    for (folder, ending) in [
        ("tests", ""),
        ("runbooks", ""),
        ("templates", ""),
        ("benches", ""),
        ("src", ""),
        ("docs", ""),
        (".ci", ""),
        (".github", ""),
    ] {
        files.extend(read(folder, ending));
    }
    for name in ["README.md", "CHANGELOG.md", "Makefile", "Cargo.toml", "clippy.toml"] {
        if let Ok(text) = fs::read_to_string(root().join(name)) {
            files.push(File { name: name.to_owned(), text });
        }
    }
    check(&files, |_, line| words.iter().find(|word| line.contains(*word)).map(|word| format!("names {word}")));
}
