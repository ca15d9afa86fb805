//! The gate, `make nightly` and `make kills` together run every test and every drill.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use regex::Regex;

use crate::support::manual::{read, root};

fn text(file: &str) -> String {
    fs::read_to_string(root().join(file)).expect(file)
}

/// The table of `nightly.sh`: the name and the command of each piece.
fn pieces() -> Vec<(String, String)> {
    let script = text("tests/scripts/nightly.sh");
    let table = script.lines().skip_while(|line| !line.ends_with("<<'END'")).skip(1).take_while(|line| *line != "END");
    table.filter_map(|line| line.split_once(' ')).map(|(name, command)| (name.into(), command.trim().into())).collect()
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
    let runs = |set: &str| pieces.iter().any(|(_, command)| format!("{command};").contains(&format!("tests {set};")));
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
fn every_system_has_outages() {
    let folders = fs::read_dir(root().join("runbooks")).expect("a folder").flatten();
    let systems: Vec<_> = folders.filter(|folder| folder.path().join("tests/outages.drill.yaml").exists()).collect();
    assert!(!systems.is_empty());
    for system in systems {
        let name = format!("regressions-{}", system.file_name().display());
        assert!(is_piece(&name), "add the piece {name} to tests/scripts/nightly.sh");
    }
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
fn results_name_each_piece_at_most_once() {
    let results = text("tests/nightly.tsv");
    let mut pieces = pieces();
    for name in results.lines().skip(1).filter_map(|row| row.split('\t').nth(2)) {
        let at = pieces.iter().position(|(piece, _)| piece == name);
        pieces.remove(at.unwrap_or_else(|| panic!("{name} is no piece, or has two results")));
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
