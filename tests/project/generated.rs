//! Checks the generated parts of the documentation: the command reference and the tables.

use std::fmt::Write as _;
use std::fs;
use std::process::Command;

use crate::support::TestEnv;
use crate::support::manual;

/// The global options, each verb with the rest of its help, and the actions.
fn commands() -> String {
    let env = TestEnv::with_runbook("");
    let mut page =
        "# Command reference\n\nEvery command with its options, as `refloat COMMAND --help` prints it.\n".to_owned();
    // the section ends before the next line that is not indented
    let global = regex::Regex::new(r"Global options:\n((?: .*\n|\n)+)").expect("a pattern");
    let any = env.ends(0, "run --help").out;
    let options = global.captures(&any).expect("global options")[1].trim_end().to_owned();
    let _ = write!(page, "\n## Global options\n\nEvery command takes these.\n\n```text\n{options}\n```\n");
    for verb in crate::cli::help::verbs(&env) {
        let help = env.ends(0, &format!("{verb} --help")).out;
        let help = global.replace(&help, "");
        let _ = write!(page, "\n## refloat {verb}\n\n```text\n{}\n```\n", help.trim_end());
    }
    let actions = env.ends(0, "actions").out;
    let _ = write!(page, "\n## Actions\n\n```text\n{}\n```\n", actions.trim_end());
    let lines: Vec<&str> = page.lines().map(str::trim_end).collect();
    lines.join("\n") + "\n"
}

/// A page with the table of sizes between its marks.
fn limits(page: &str) -> String {
    let begin = "<!-- limits -->\n";
    let end = "<!-- end of limits -->";
    let (before, rest) = page.split_once(begin).expect("the first mark");
    let (_, after) = rest.split_once(end).expect("the second mark");
    [before, begin, &refloat::cli::limits(), end, after].concat()
}

/// `REFLOAT_WRITE=1` writes it.
#[test]
fn the_reference_is_what_the_program_says() {
    let is = |name: &str| manual::read(name).text;
    for (name, wanted) in [("docs/reference.md", commands()), ("docs/limits.md", limits(&is("docs/limits.md")))] {
        if std::env::var_os("REFLOAT_WRITE").is_some() {
            fs::write(manual::root().join(name), &wanted).expect("written");
        }
        let is = is(name);
        let differs = wanted.lines().zip(is.lines()).find(|(wanted, is)| wanted != is);
        assert!(
            is == wanted,
            "{name} is of another version, at {differs:?}; to write it: \
             REFLOAT_WRITE=1 cargo test --test all the_reference_is"
        );
    }
}

/// `REFLOAT_WRITE=1` writes them.
#[test]
fn tables_are_current() {
    let script = manual::root().join("tests/manual/generate.py");
    let output = Command::new("python3").arg(script).arg(TestEnv::bin()).output().expect("python3");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
