//! Checks the structure of the sources: imports between folders, import cycles, and words restricted to certain files.
//! All violations are reported at once, each with its file and line.

mod imports;
mod string_errors;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use imports::Imports;

/// The files that may import one another in a circle: two halves of one thing, and what they share.
const CIRCLE: usize = 3;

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
    ("dbg!", &[], "left over"),
    ("crate::{", &[], "one path for each import, so that its folder can be read"),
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
    let (mut folders, mut files) = (vec![root().join(folder)], Vec::new());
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

pub fn sources() -> Vec<File> {
    let files = read("src", ".rs");
    assert!(files.len() > 100, "the sources were not found");
    files
}

/// A line without its comment. A text that contains `//` loses its end, which no rule here looks at.
pub fn code(line: &str) -> &str {
    line.split("//").next().unwrap_or_default()
}

/// The folder of `src` in which a file is.
fn folder(name: &str) -> Option<&str> {
    name.strip_prefix("src/")?.split_once('/').map(|(folder, _)| folder)
}

/// The words behind each `crate::`.
fn behind_crate(line: &str) -> impl Iterator<Item = &str> {
    line.match_indices("crate::").filter_map(|(at, prefix)| {
        // `$crate::` and `some_crate::` are others
        let before = line[..at].chars().next_back();
        let rest = &line[at + prefix.len()..];
        let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != '#').unwrap_or(rest.len());
        (!before.is_some_and(|c| c == '_' || c.is_ascii_alphanumeric())).then(|| &rest[..end])
    })
}

/// The imports between the folders of `src`, with the files and lines where they stand.
fn between_folders(files: &[File]) -> Imports {
    let mut all = Imports::new();
    for file in files {
        let Some(from) = folder(&file.name) else { continue };
        let imports = all.entry(from.to_owned()).or_default();
        for (n, line) in file.text.lines().enumerate() {
            // an exported macro is named at the root of the crate
            let folders = behind_crate(code(line)).map(|to| if to == "settings" { "systems" } else { to });
            for to in folders.filter(|to| *to != from) {
                imports.entry(to.to_owned()).or_default().insert(format!("{}:{}", file.name, n + 1));
            }
        }
    }
    all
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

/// The picture is the rule: a folder may import what its arrows lead to. `REFLOAT_WRITE=1` draws it.
#[test]
fn the_picture_of_the_folders_is_what_the_code_does() {
    let (begin, end) = ("```mermaid\ngraph TD\n", "```\n");
    let page = root().join("docs/architecture.md");
    let text = fs::read_to_string(&page).expect("the page");
    let (before, rest) = text.split_once(begin).expect("a picture");
    let (picture, after) = rest.split_once(end).expect("its end");

    let imports = between_folders(&sources());
    let unexplained: Vec<_> = imports.keys().filter(|folder| !after.contains(&format!("\n| `{folder}` |"))).collect();
    assert!(unexplained.is_empty(), "the table below the picture has no line for {unexplained:?}");
    assert!(imports::circles(&imports).is_empty(), "folders import one another: {:?}", imports::circles(&imports));
    let arrows = imports::arrows(&imports);
    let drawn = arrows.iter().map(|(from, to)| format!("    {from} --> {to}\n")).collect::<Vec<_>>().concat();
    if std::env::var_os("REFLOAT_WRITE").is_some() {
        fs::write(&page, [before, begin, &drawn, end, after].concat()).expect("written");
        return;
    }
    let new: Vec<String> = arrows
        .iter()
        .filter(|(from, to)| !picture.contains(&format!(" {from} --> {to}\n")))
        .map(|(from, to)| format!("`{from}` imports `{to}`: {:?}", imports[*from][*to].first()))
        .collect();
    assert!(
        picture == drawn,
        "docs/architecture.md has another picture. New: {new:#?}\nIf that is meant: \
         REFLOAT_WRITE=1 cargo test --test all the_picture"
    );
}

#[test]
fn few_files_import_one_another_in_a_circle() {
    let files = sources();
    let imports = imports::between_files(files.iter().map(|file| (file.name.as_str(), file.text.as_str())));
    let mut found = Vec::new();
    for circle in imports::circles(&imports).into_iter().filter(|circle| circle.len() > CIRCLE) {
        let ties = circle.iter().flat_map(|from| imports[*from].iter().map(move |(to, names)| (from, to, names)));
        let ties = ties.filter(|(_, to, _)| circle.contains(to.as_str()));
        found.push(format!("{} files import one another:", circle.len()));
        found.extend(ties.map(|(from, to, names)| format!("    {from} imports {names:?} from {to}")));
    }
    assert!(found.is_empty(), "move what they share into a file that imports none of them\n{}", found.join("\n"));
}

/// `super::` out of a folder would pass by the picture.
#[test]
fn no_path_leaves_its_folder_by_super() {
    check(&sources(), |file, line| {
        folder(&file.name)?;
        let parts = file.name.trim_start_matches("src/").trim_end_matches(".rs").split('/').collect::<Vec<_>>();
        // modules above the file's items: base/mod.rs is 1 deep, base/span.rs is 2
        let depth = parts.len() - usize::from(parts.last() == Some(&"mod"));
        // inside of `mod tests { … }` one `super` more is the file itself
        let inner = usize::from(line.starts_with(' '));
        let longest = code(line).split("super::").count() - 1;
        let chain = (1..=longest).rev().find(|n| code(line).contains(&"super::".repeat(*n)))?;
        (chain >= depth + inner).then(|| format!("{chain} × `super::` leaves the folder"))
    });
}

#[test]
fn the_crate_root_names_the_folders_and_nothing_else() {
    let lib = fs::read_to_string(root().join("src/lib.rs")).expect("lib.rs");
    let named: BTreeSet<&str> =
        lib.lines().filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';')).collect();
    assert_eq!(named, sources().iter().filter_map(|file| folder(&file.name)).collect());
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
    fields.iter().any(|field| searches.iter().any(|search| code(line).contains(&format!("{field}.as_str().{search}("))))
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
    assert_eq!(behind_crate("use crate::exec::Run;").collect::<Vec<_>>(), ["exec"]);
    assert_eq!(behind_crate("fn f(x: crate::base::Span) -> crate::cli::Y").collect::<Vec<_>>(), ["base", "cli"]);
    assert_eq!(behind_crate("pub(crate) use my_crate::x").count(), 0);
    assert_eq!(folder("src/base/span.rs"), Some("base"));
    assert_eq!(folder("src/main.rs"), None);
    assert_eq!(code("let a = 1; // crate::cli"), "let a = 1; ");
    let broken = File { name: "src/base/x.rs".to_owned(), text: "use crate::cli::Args;".to_owned() };
    let caught = std::panic::catch_unwind(|| {
        check(std::slice::from_ref(&broken), |_, line| behind_crate(line).next().map(str::to_owned));
    });
    assert!(caught.is_err());
}

#[test]
fn every_file_says_what_it_is_for() {
    let mut files = sources();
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
    let mut files = sources();
    for (folder, ending) in [
        ("tests", ""),
        ("runbooks", ""),
        ("templates", ""),
        ("benches", ""),
        ("src", ".sh"),
        ("docs", ""),
        (".ci", ""),
        (".cargo", ""),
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
