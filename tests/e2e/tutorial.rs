//! The README and the tutorial, word for word, from an empty folder: `tests/scripts/follow.sh` does what they say.

use std::fs;
use std::path::Path;

use crate::support::lab::{consul, web};
use crate::support::manual;
use crate::support::{Capture as _, CommandOutput, TestEnv};

/// Does all that a page says, from an empty folder on.
fn follow(page: &Path) -> CommandOutput {
    let env = TestEnv::new().folded();
    let lab = Lab(&env);
    let program = Path::new(TestEnv::bin()).parent().expect("a folder").display().to_string();
    let path = std::env::var("PATH").expect("a path");
    let mut shell = env.program("sh", &[]);
    shell.arg(manual::root().join("tests/scripts/follow.sh")).arg(page);
    shell.env("PATH", format!("{program}:{path}")).env("HOME", env.root()).env("NO_COLOR", "1");
    shell.env("REFLOAT_STATE", env.path("state")).env_remove("XDG_STATE_HOME");
    shell.env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"));
    let output = shell.capture();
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

#[test]
fn the_readme_recovers_a_cluster() {
    if consul() {
        succeeds("README.md", 4);
    }
}

#[test]
fn the_first_runbook_is_written_checked_run_and_drilled() {
    if web() {
        succeeds("docs/getting-started.md", 10);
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
