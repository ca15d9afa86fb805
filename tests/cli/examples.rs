//! The built-in examples: their text, their copies, and when a check takes them.

use std::os::unix::fs::MetadataExt as _;

use refloat::base::diag::Diagnostics;
use refloat::base::span::Sources;
use refloat::project;
use refloat::runbook::RiskLevel;
use serde_json::Value;

use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv, manual, tier};

/// The everyday examples. The destructive ones delete a file, a pod, a transaction or a resource.
const EVERYDAY: [(&str, RiskLevel); 9] = [
    ("certificate-expires", RiskLevel::Reversible),
    ("deployment-down", RiskLevel::Destructive),
    ("disk-full", RiskLevel::Destructive),
    ("long-queries", RiskLevel::Destructive),
    ("pod-not-ready", RiskLevel::ReadOnly),
    ("replace-resource", RiskLevel::Destructive),
    ("rolling-reboot", RiskLevel::Reversible),
    ("rotate-token", RiskLevel::Reversible),
    ("too-many-series", RiskLevel::ReadOnly),
];

const HERE: &str = "{ inventory: one, hosts: { h-1: { connect: { via: local } } } }";

fn examples() -> Vec<String> {
    refloat::register();
    project::built_in_files().filter(|file| project::is_example(file)).map(|it| project::runbook_name(&it)).collect()
}

/// What a runbook does only to get around the language.
fn detours(text: &str) -> Vec<&'static str> {
    fn walk(value: &Value, parent: &str, found: &mut Vec<&'static str>) {
        let has = |key: &str| value.get(key).is_some();
        found.extend((has("optional") && parent != "manual").then_some("optional"));
        found.extend((has("when") && !has("end")).then_some("when"));
        found.extend((has("why") && value["undo"] == "none").then_some("why"));
        value.as_array().into_iter().flatten().for_each(|item| walk(item, parent, found));
        value.as_object().into_iter().flatten().for_each(|(key, item)| walk(item, key, found));
    }
    let mut found: Vec<_> = ["2>", "|| ", "allow("].into_iter().filter(|words| text.contains(words)).collect();
    walk(&serde_yaml::from_str(text).expect("YAML"), "", &mut found);
    found
}

#[test]
fn detours_are_found() {
    let text = "steps: # refloat: allow(x)
      - gather: { log: { command: log 2>&1 || true, optional: true } }
      - steps: [ { when: chosen, run: restart, undo: none, why: None. } ]
      - { when: chosen, end: { as: done } }
      - manual: { optional: true }";
    assert_eq!(detours(text), ["2>", "|| ", "allow(", "optional", "when", "why"]);
}

#[test]
fn everyday_examples_need_no_detour() {
    assert_eq!(examples().len(), EVERYDAY.len() + ["peers-json", "web/rolling-restart"].len());
    for (name, risk) in EVERYDAY {
        let file = format!("runbooks/examples/{name}.yaml");
        let text = manual::read(&file).text;
        assert_eq!(detours(&text), [""; 0], "{name}");
        assert!(text.lines().count() <= 75, "{name} is long");
        let diags = Diagnostics::new();
        let loaded = project::runbook(&manual::root().join(file), None, &mut Sources::default(), &diags);
        let findings: Vec<String> = diags.into_sorted().into_iter().map(|finding| finding.message).collect();
        assert_eq!(findings, [""; 0], "{name}");
        let book = loaded.expect("a runbook").runbook;
        let changes = book.all_steps().iter().any(|step| step.changes_hosts());
        assert_eq!((book.risk.value, changes), (risk, risk != RiskLevel::ReadOnly), "{name}");
    }
}

#[test]
fn copies_work_under_a_new_name() {
    for name in examples() {
        let env = TestEnv::new();
        env.ends(0, &format!("runbooks copy {name} team/ours")).is(0, "refloat test team/ours");
        assert_eq!(env.ends(0, "validate").err, "", "{name}");
        let text = env.read("runbooks/team/ours.yaml");
        let tested = env.ends(0, "test team/ours").out;
        assert!(text.contains("\nrunbook: team/ours\n") && tested.starts_with("team/ours\n"), "{name}: {tested}");
        if name != "examples/replace-resource" {
            let drill = env.read("runbooks/team/tests/ours.drill.yaml");
            assert!(drill.starts_with("drill: team/ours\n") && drill.contains("\nrunbook: team/ours\n"), "{name}");
        }
    }
}

#[test]
fn wrong_names_copy_nothing() {
    let env = TestEnv::new();
    for (names, words) in [
        ("peers-json", "did you mean examples/peers-json?"),
        ("consul/quorum-loss team/ours", "is no example"),
        ("examples/peers-json consul/quorum-loss", "would hide the built-in runbook"),
        ("examples/peers-json ../Ours", "expected AREA/NAME"),
    ] {
        env.line(&format!("runbooks copy {names}")).capture().is(2, words);
    }
    assert!(!env.path("runbooks").exists());
}

#[test]
fn examples_are_listed() {
    let list = TestEnv::new().ends(0, "runbooks").out;
    let page = manual::read("docs/examples.md").text;
    assert!(list.contains("refloat runbooks copy examples/"), "{list}");
    for name in examples() {
        assert!(list.contains(&format!("\n{name} ")) && page.contains(&format!("[`{name}`]")), "{name}");
    }
}

#[test]
fn manual_quotes_the_shipped_example() {
    let text = manual::read("runbooks/examples/disk-full.yaml").text.replace("examples/", "host/");
    assert!(manual::read("docs/getting-started.md").text.contains(&text));
}

#[test]
fn check_takes_no_example_unasked() {
    let env = TestEnv::new().with_state();
    env.write("i.yaml", HERE);
    // with a limit, it does not search this machine for servers
    let checked = |words: &str| env.line(&format!("check -i i.yaml --limit h-1 --output json {words}")).capture().all();
    let all = checked("-p lost=h-1");
    assert!(all.contains("consul/quorum-loss") && !all.contains("examples/"), "{all}");
    let own = "runbook: web/own\nrisk: read-only\nparams: { release: { type: path } }\nsteps: [ { note: hello } ]\n";
    env.write("runbooks/web/own.yaml", own);
    let area = checked("web -p release=/srv");
    assert!(area.contains("web/own") && !area.contains("rolling-restart"), "{area}");
}

#[test]
fn check_takes_named_and_copied_examples() {
    let env = TestEnv::new().with_state();
    env.write("i.yaml", HERE);
    env.write("site/healthz", "ok");
    let checked = |words: &str| env.line(&format!("check -i i.yaml --limit h-1 --output json {words}")).capture().out;
    let params = format!("-p host=h-1 -p mount={}", env.path("site").display());
    assert!(checked(&format!("examples/disk-full {params}")).contains("\"examples/disk-full\""));
    env.ends(0, "runbooks copy examples/disk-full");
    assert!(checked(&params).contains("\"examples/disk-full\""));
}

/// A drill has no terminal, so this test stands in for one.
#[test]
#[ignore = "needs Terraform"]
fn terraform_asks_at_the_terminal() {
    let env = TestEnv::new().with_state().with_var("CHECKPOINT_DISABLE", "1");
    let found = env.program("terraform", &["version"]).output();
    if !tier("terraform", found.map(drop).map_err(|error| error.to_string())) {
        return;
    }
    let config = r#"resource "terraform_data" "cache" {
      for_each = toset(["a b", "c"])
      provisioner "local-exec" { command = "touch new && mv new '${each.key}'" }
    }"#;
    env.write("infra/main.tf", config);
    env.program("terraform", &["-chdir=infra", "apply", "-auto-approve", "-parallelism=1"]).capture().is(0, "");
    let made = || ["a b", "c"].map(|key| env.path("infra").join(key).metadata().expect("a file").ino());
    let folder = format!("folder={}", env.path("infra").display());
    let words = ["run", "examples/replace-resource", "-p", &folder, "-p", r#"resource=terraform_data.cache["a b"]"#];
    for (answer, code) in [("no", 1), ("yes", 0)] {
        let before = made();
        let mut terminal = Terminal::start(&mut env.command(&words));
        terminal.answers("Enter a value:", answer);
        let (ended, screen) = terminal.end();
        let after = made();
        assert_eq!((ended, before[0] != after[0], before[1]), (Some(code), answer == "yes", after[1]), "{screen}");
    }
}
