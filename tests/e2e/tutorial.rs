//! The README and the tutorial, word for word, from an empty folder.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::support::lab::{consul, web};
use crate::support::manual;
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput, TestEnv};

/// The most lines that a person reads from a lost quorum to three voters.
const MOST_LINES: usize = 140;

fn shell(env: &TestEnv) -> Command {
    let program = Path::new(TestEnv::bin()).parent().expect("a folder").display().to_string();
    let path = std::env::var("PATH").expect("a path");
    let mut shell = env.program("sh", &[]);
    shell.env("PATH", format!("{program}:{path}")).env("HOME", env.root()).env("NO_COLOR", "1");
    shell.env("REFLOAT_STATE", env.path("state")).env_remove("XDG_STATE_HOME");
    shell.env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"));
    shell
}

/// Does all that a page says, from an empty folder on.
fn follow(page: &Path) -> CommandOutput {
    let env = TestEnv::new().folded();
    let lab = Lab(&env);
    let output = shell(&env).arg(manual::root().join("tests/scripts/follow.sh")).arg(page).capture();
    assert!(!lab.is_up() || !output.success(), "the page takes its lab down");
    output
}

/// Follows a page to its end, which is after so many commands.
fn succeeds(page: &str, commands: usize) {
    let output = follow(&manual::root().join(page));
    assert!(output.success(), "{}", output.err);
    let said = output.out;
    assert_eq!(said.lines().filter(|line| line.starts_with("$ ")).count(), commands, "{said}");
}

/// Its second block is typed while the diagnosis waits, its third after the fences, and its fourth at the end.
#[test]
#[ignore = "needs a lab"]
fn the_readme_recovers_a_cluster() {
    if !consul() {
        return;
    }
    let env = TestEnv::new().folded();
    let readme = manual::read("README.md").text;
    let section = readme.split("\n## ").find(|section| section.starts_with("A built-in recovery")).unwrap();
    let blocks: Vec<&str> = section
        .split("```sh\n")
        .skip(1)
        .map(|rest| &rest[rest.find("refloat ").unwrap()..rest.find("```").unwrap()])
        .collect();
    let _lab = Lab(&env);
    let mut power_on = Some(blocks[1]);
    let mut unblock = Some(blocks[2]);
    let mut terminal = Terminal::start_live(shell(&env).args(["-ec", blocks[0]]));
    while let Some(prompt) = terminal.prompt() {
        assert!(!prompt.starts_with("Look again"), "a run has failed");
        if let Some(block) = power_on.take_if(|_| {
            prompt.starts_with("Wait for") && shell(&env).args(["-c", "refloat duty"]).capture().out.contains("fence")
        }) {
            shell(&env).args(["-ec", block]).capture().is(0, "");
        }
        if let Some(block) = unblock.take_if(|_| power_on.is_none() && prompt.starts_with("Wait for a repair")) {
            shell(&env).args(["-ec", block]).capture().is(0, "");
        }
        terminal.types(prompt.strip_prefix("Type ").and_then(|rest| rest.split(' ').next()).unwrap_or("y"));
    }
    let (code, screen) = terminal.end();
    assert!(code == Some(0) && screen.contains("3 of 3 servers vote"), "{screen}");
    let sitting = &screen[screen.find("The cluster also has").expect("a first question")..];
    println!("{sitting}");
    assert!(sitting.lines().all(|line| line.chars().count() <= 80), "a line is too wide");
    assert!(sitting.lines().count() <= MOST_LINES, "{} lines", sitting.lines().count());
    let screen = screen.split_whitespace().collect::<Vec<_>>().join(" ");
    let advice =
        "block ports 8300 and 8301 between them and consul-1, and keep clients away from them, until they are fenced.";
    assert!(screen.contains(&format!("{advice} Wait for consul-2, consul-3?")), "{screen}");
    for words in ["2 fences are pending", "The fence of consul-2, consul-3 is done"] {
        assert!(screen.contains(words), "{screen}");
    }
    let copies = shell(&env).args(["-c", "refloat lab run -- refloat copies consul-1 --all-members"]).capture();
    assert!(copies.out.matches("raft.fenced-").count() == 2 && !copies.out.contains("followed"), "{copies:?}");
    shell(&env).args(["-ec", blocks[3]]).capture().is(0, "consul was without service for");
}

#[test]
#[ignore = "needs a lab"]
fn the_first_runbook_is_written_checked_run_and_drilled() {
    if web() {
        succeeds("docs/getting-started.md", 16);
    }
}

/// The lab of the page, which is taken away also where the page fails.
struct Lab<'a>(&'a TestEnv);

impl Lab<'_> {
    fn is_up(&self) -> bool {
        self.0.path("lab/lab.json").exists()
    }
}

impl Drop for Lab<'_> {
    fn drop(&mut self) {
        if self.is_up() {
            let _ = self.0.command(&["lab", "--dir", "lab", "down"]).status();
        }
        let _ = shell(self.0).args(["-c", "refloat lab down"]).output();
    }
}

#[test]
fn what_a_page_shows_is_compared_piece_by_piece() {
    let folder = tempfile::tempdir().expect("a folder");
    let page = folder.path().join("page.md");
    for (lines, wanted, so) in [
        ("web-01  10.66.0.11:22", "web-01  …", true),
        ("a b c", "a … c", true),
        ("a b c", "… b …", true),
        ("a b c", "a b", false),
        ("a b c", "b c", false),
        ("a b c", "… c b", false),
        ("a [b]* c", "a [b]* …", true),
        ("a b c", "a [b] c", false),
        (r"first\nsecond", "second", true),
        (r"first\nsecond", "second\nfirst", false),
    ] {
        fs::write(&page, format!("```console\n$ printf '{lines}\\n'\n{wanted}\n```\n")).expect("a page");
        assert_eq!(follow(&page).success(), so, "{lines:?} {wanted:?}");
    }
}
