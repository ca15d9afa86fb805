//! Checks that an action takes one file and one line: no other source names `reboot`.
//! Each action must also appear in `refloat actions` and the schema, and work with `validate`, `plan` and `run`.

use serde_json::Value;

use super::architecture::{code, sources};
use crate::support::local_run::{LocalRun, events};

#[test]
fn nothing_but_its_own_line_names_an_action() {
    let names = |line: &str| {
        let is_part = |c: char| c.is_alphanumeric() || c == '_';
        let mut words = line.match_indices("reboot").map(|(at, word)| (&line[..at], &line[at + word.len()..]));
        // not in a sentence: `"reboot"`, `reboot::ENTRY`, `    reboot,`
        words.any(|(before, after)| {
            before.ends_with('"') && after.starts_with(['"', '-'])
                || !before.ends_with(is_part) && after.starts_with("::")
                || before.trim().is_empty() && after == ","
        })
    };
    let files = sources();
    // simulated hosts know what the action sends to real ones
    let others = files.iter().filter(|file| file.name != "src/action/reboot.rs" && !file.name.starts_with("src/lab/"));
    let lines = others.flat_map(|file| file.text.lines().map(|line| (file.name.as_str(), line)));
    let found: Vec<_> = lines.filter(|(_, line)| names(code(line))).collect();
    assert_eq!(found, [("src/action/lib.rs", "    reboot,")]);
}

#[test]
fn an_action_is_known_everywhere() {
    let env = LocalRun::with("\n  - { id: made, hosts: a, directory: { path: OUT/made } }\n");
    let said = |args: &[&str]| {
        let said = env.refloat(args);
        assert_eq!(said.code, Some(0), "{args:?}: {said:?}");
        said.out
    };
    assert!(said(&["actions"]).lines().any(|line| line.starts_with("directory ")));
    assert!(said(&["actions", "directory"]).contains("\nExample:\n"));
    let schema: Value = serde_json::from_str(&said(&["schema"])).expect("JSON");
    assert!(schema["definitions"]["directory"]["properties"]["path"]["description"].is_string());
    assert!(schema["definitions"]["a-step"]["properties"]["directory"].is_object());
    said(&["validate", "book.yaml", "-i", "inventory.yaml"]);
    assert!(said(&["plan", "book.yaml", "-i", "inventory.yaml"]).contains("[directory]"));
    for outcome in ["changed", "ok"] {
        said(&["run", "book.yaml", "-i", "inventory.yaml"]);
        assert!(env.path("out/made").is_dir());
        assert_eq!(events(&env.report(), "step_closed")[0]["outcome"], outcome);
    }
}
