//! The runbook and the inventory of the README, word for word, on this machine.

use std::fs;
use std::path::Path;

use crate::support::{Capture as _, TestEnv, manual};

/// Writes the files of the README's example, and runs its commands.
fn followed() -> TestEnv {
    let readme = manual::read("README.md").text;
    let section = readme.split("\n## ").find(|section| section.starts_with("An everyday runbook\n"));
    let program = Path::new(TestEnv::bin()).parent().expect("a folder");
    let path = format!("{}:{}", program.display(), std::env::var("PATH").expect("a path"));
    let env = TestEnv::new().isolated().folded().with_home().with_state().with_var("PATH", path);
    env.write("page.md", section.expect("the example"));
    let said = env.program("sh", &[]).arg(manual::root().join("tests/scripts/follow.sh")).arg("page.md").capture();
    assert!(said.success(), "{}{}", said.out, said.err);
    env
}

fn current(env: &TestEnv) -> String {
    let target = fs::read_link(env.path("site/current")).expect("a link");
    target.file_name().expect("a name").display().to_string()
}

#[test]
fn example_recovers_the_site_and_can_be_undone() {
    let env = followed();
    assert_eq!(current(&env), "previous");
    assert_eq!(env.read("site/current/index.html"), "hello\n");
    env.ends(0, "undo @1 --yes");
    assert_eq!(current(&env), "new");
}

#[test]
fn example_refuses_where_it_cannot_help() {
    let env = followed();
    let run = format!("run roll-back.yaml -i inventory.yaml -p site={}", env.path("site").display());
    // the site works
    env.ends(4, &run);
    env.ends(0, "undo @2 --yes");
    // both releases are broken
    fs::remove_file(env.path("site/previous/index.html")).expect("removed");
    env.ends(4, &run);
    assert_eq!(current(&env), "new");
}

#[test]
fn example_has_no_warning() {
    let said = followed().ends(0, "validate roll-back.yaml -i inventory.yaml");
    assert!(said.err.is_empty(), "{}", said.err);
}

#[test]
fn peers_example_is_the_shipped_one() {
    let shipped = |file: &str| fs::read_to_string(manual::root().join(file)).expect("a shipped file");
    let readme = manual::read("README.md");
    let (_, excerpt) = readme.blocks().into_iter().find(|(_, text)| text.contains("peers.json")).expect("an excerpt");
    assert!(excerpt.contains("cluster leadership acquired"), "{excerpt}");
    assert!(shipped("runbooks/examples/peers-json.yaml").contains(&excerpt), "copy these steps into the README again");
    let template = shipped("templates/examples/peers.json.hbs");
    assert!(manual::read("docs/templates.md").text.contains(&template), "copy the template into docs/templates.md");
}
