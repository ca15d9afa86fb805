//! The gate, `make nightly` and `make kills` together run every test and every drill.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use regex::Regex;

use crate::support::manual::{read, root};

fn text(file: &str) -> String {
    fs::read_to_string(root().join(file)).expect(file)
}

fn python(args: &[&str]) -> String {
    let mut python = Command::new("python3");
    let output =
        python.arg("-B").args(args).current_dir(root()).env_remove("CONTINUE").output().expect("Python starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// The name and the command of each piece.
fn pieces() -> &'static [(String, String)] {
    static PIECES: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
        let list = python(&["tests/scripts/nightly", "--all", "--list"]);
        let cells = list.lines().map(|line| line.split('\t').collect::<Vec<_>>());
        cells.map(|cells| (cells[0].to_owned(), cells[2].to_owned())).collect()
    });
    &PIECES
}

fn is_piece(name: &str) -> bool {
    pieces().iter().any(|(piece, _)| piece == name || piece.starts_with(&format!("{name}-")))
}

/// The profiles of nextest that choose tests: each name with its filter.
fn sets() -> Vec<(String, String)> {
    let config: toml_edit::DocumentMut = text(".config/nextest.toml").parse().expect("TOML");
    let profiles = config["profile"].as_table().expect("profiles").iter();
    profiles.filter_map(|(name, it)| Some((name.into(), it.get("default-filter")?.as_str()?.into()))).collect()
}

#[test]
fn every_set_of_tests_runs() {
    let pieces = pieces();
    let runs = |set: &str| pieces.iter().any(|(_, command)| command.ends_with(&format!("test.sh {set}")));
    assert_eq!(
        sets().into_iter().map(|(set, _)| set).filter(|set| !runs(set)).collect::<Vec<_>>(),
        ["gate", "kills-random"]
    );
}

#[test]
fn every_ignored_test_has_one_set() {
    let list = Command::new(std::env::current_exe().unwrap()).args(["--list", "--ignored"]).output().unwrap();
    let list = String::from_utf8(list.stdout).unwrap();
    let ignored: Vec<&str> = list.lines().filter_map(|line| line.strip_suffix(": test")).collect();
    let mut chosen = Vec::new();
    for (set, filter) in sets() {
        let mut tests = BTreeSet::new();
        for term in filter.lines() {
            let pattern = Regex::new(term.split('/').nth(1).expect(term)).unwrap();
            let found: BTreeSet<&str> = ignored.iter().copied().filter(|test| pattern.is_match(test)).collect();
            assert!(!found.is_empty(), "{set}: no ignored test is left for {term}");
            tests = if term.starts_with('-') { &tests - &found } else { &tests | &found };
        }
        chosen.extend(tests);
    }
    let others: Vec<_> =
        ignored.into_iter().filter(|test| chosen.iter().filter(|it| *it == test).count() != 1).collect();
    // another test starts this one
    assert_eq!(others, ["e2e::lab::as_an_ordinary_user"], "give each one profile in .config/nextest.toml");
}

#[test]
fn the_queue_plans_stops_and_goes_on() {
    python(&["-m", "unittest", "discover", "tests/scripts/nightly"]);
}

#[test]
fn each_night_has_an_outage_that_reaches_each_recovery() {
    let fixed = text("tests/outages/fixed.tsv");
    let reached: BTreeSet<&str> =
        fixed.lines().filter_map(|row| row.split('\t').nth(3)).flat_map(|names| names.split(' ')).collect();
    let mut missing = BTreeSet::new();
    for system in fs::read_dir(root().join("runbooks")).expect("a folder").flatten() {
        if !system.path().join("tests/outages.drill.yaml").exists() {
            continue;
        }
        for file in fs::read_dir(system.path()).expect("a folder").flatten() {
            let book = fs::read_to_string(file.path()).unwrap_or_default();
            let name = format!("{}/{}", system.file_name().display(), file.path().file_stem().unwrap().display());
            let changes = book.contains("\nrisk: destructive") || book.contains("\nrisk: reversible");
            if changes && !reached.contains(name.as_str()) {
                missing.insert(name);
            }
        }
    }
    // pods have outages of their own, and a proof runs inside each recovery
    let others = ["consul/kubernetes-quorum-loss", "consul/proof", "nomad/proof"];
    assert_eq!(Vec::from_iter(missing), others, "name each under `reaches` in tests/outages/fixed.tsv");
}

#[test]
fn each_difference_is_in_one_world() {
    let merged = text("tests/scripts/worlds/merged.txt");
    let mut used: Vec<&str> =
        merged.lines().filter(|line| !line.starts_with('#')).flat_map(|line| line.split('+')).collect();
    used.sort_unstable();
    let files = fs::read_dir(root().join("tests/scripts/worlds")).expect("a folder").flatten();
    let names = files.filter_map(|file| Some(file.file_name().to_str()?.strip_suffix(".sh")?.to_owned()));
    // the drills run in the plain lab
    let names: BTreeSet<String> = names.filter(|name| !name.ends_with(".controller") && name != "plain").collect();
    assert_eq!(used, Vec::from_iter(names), "add each to a line of tests/scripts/worlds/merged.txt");
}

#[test]
fn worlds_run_every_consul_runbook() {
    let script = text("tests/scripts/worlds.sh");
    let files = fs::read_dir(root().join("runbooks/consul")).expect("a folder").flatten();
    let books = files.filter_map(|file| Some(file.file_name().to_str()?.strip_suffix(".yaml")?.to_owned()));
    let missing: Vec<_> = books.filter(|book| !script.contains(&format!("\n{book}|"))).collect();
    // pods have no service manager: tests/e2e/recovery/pods.rs has their worlds
    assert_eq!(missing, ["kubernetes-quorum-loss"], "add each to `books` in tests/scripts/worlds.sh");
}

#[test]
fn each_result_is_of_a_piece() {
    let names: BTreeSet<&str> = pieces().iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(names.len(), pieces().len(), "two pieces have one name");
    let results = text("tests/nightly.tsv");
    for name in results.lines().skip(1).filter_map(|row| row.split('\t').next()) {
        assert!(names.contains(name), "{name} is no piece: delete its line");
    }
}

#[test]
fn contributing_names_real_pieces() {
    let page = read("CONTRIBUTING.md").text.replace("-SYSTEM", "");
    let rows =
        page.lines().skip_while(|line| !line.starts_with("| if you touched")).take_while(|line| !line.is_empty());
    let quoted = rows.filter_map(|row| row.split('|').nth(2)).flat_map(|cell| cell.split('`').skip(1).step_by(2));
    let names: Vec<&str> = quoted.filter(|word| !word.contains(['/', ' '])).collect();
    assert!(!names.is_empty());
    assert_eq!(names.into_iter().filter(|name| !is_piece(name)).collect::<Vec<_>>(), [""; 0]);
}
