//! `refloat test`: the shipped runbooks pass their tests, and failures are reported for people and programs.

mod recorded;
mod sealed;

use std::path::{Path, PathBuf};

use serde_json::Value;

use refloat::project::companion;

use crate::support::{Capture as _, TestEnv};

/// The shipped runbooks.
fn shipped() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("runbooks");
    let inside = |folder: PathBuf| folder.read_dir().expect("a folder").map(|entry| entry.expect("an entry").path());
    // drills and tests have another ending behind their names, and programs have none
    let is_runbook = |path: &PathBuf| {
        let name = path.file_name().expect("a name").to_string_lossy();
        name.split('.').skip(1).eq(["yaml"])
    };
    inside(root).flat_map(inside).filter(is_runbook).collect()
}

#[test]
fn every_shipped_runbook_passes_its_test() {
    let runbooks = shipped();
    let test_of = |runbook: &PathBuf| {
        companion(runbook, "test.yaml").unwrap_or_else(|| panic!("{}: each has a test", runbook.display()))
    };
    let tests: Vec<PathBuf> = runbooks.iter().map(test_of).collect();
    assert!(tests.len() >= 4, "{tests:?}");
    std::thread::scope(|scope| {
        for test in &tests {
            scope.spawn(move || {
                let output = TestEnv::in_repository().command(&["test", "--output", "json"]).arg(test).capture();
                let all: serde_json::Value = serde_json::from_str(&output.out).expect("JSON");
                for case in all["cases"].as_array().expect("cases") {
                    let is_plain = ["{{", "outputs.", "picked at", " => ", "result."]
                        .iter()
                        .all(|it| !case["reason"].to_string().contains(it));
                    assert!(case["passed"] == true && is_plain, "{case:#}");
                }
                assert!(output.success(), "{}", output.out);
            });
        }
    });
}

const RUNBOOK: &str = r#"
runbook: web/again
risk: destructive
vars: { port: { type: int, default: 80 } }
steps:
  - id: sure
    confirm: { message: "Restart them?" }
  - id: reboot
    hosts: web
    sudo: true
    reboot: { within: 5m }
  - id: up
    hosts: web
    require: { service: web, that: eq result.state "running" }
  - id: reload
    hosts: web
    sudo: true
    service: { name: web, state: reloaded }
    watch: { log: "journal:web.service", within: 10s, expect: [ { line: it is ready } ] }
  - id: asked
    hosts: web
    run: "probe {{vars.port}}"
"#;

const TEST: &str = r#"
test: web/again
inventory: { "web-[1:2]": { groups: [ web ] } }
answers: { sure: "yes" }
world:
  web:
    services: { web: running }
    commands: { probe 80: {} }
    after: { reload: { log: [ { after: 3s, line: "now it is ready" } ] } }
cases:
  - name: they come back
    expect: { outcome: ok, within: 4s, commands: { web-1: [ "probe *" ] } }
  - name: nobody is asked
    answers: { sure: null }
    expect: { outcome: refused, step: sure, commands: { web-1: [] } }
  - name: one of them does not come back whole
    world: { web-2: { after: { reboot: { services: { web: stopped } } } } }
    expect: { outcome: failed, step: up }
  - name: another port is not described
    inventory: { "web-[1:2]": { groups: [ web ], vars: { port: 81 } } }
    expect: { outcome: ok, commands: { web-1: [] } }
"#;

fn env() -> TestEnv {
    let env = TestEnv::with_runbook("");
    std::fs::create_dir_all(env.path("runbooks/web")).expect("a folder");
    env.write("runbooks/web/again.yaml", RUNBOOK);
    env.write("runbooks/web/again.test.yaml", TEST);
    env
}

/// Simulated hosts can be silent while one is logged in there, forbid to be asked, and answer nothing that can be used.
#[test]
fn hosts_that_cannot_be_asked() {
    let env = TestEnv::with_runbook("");
    std::fs::create_dir_all(env.path("runbooks/web")).expect("a folder");
    let book = "runbook: web/seen\nrisk: read-only\nsteps:
  - { id: gone, require: { down: { hosts: web, ports: [ 80 ] } } }
  - { id: page, hosts: web, require: { http: \"http://127.0.0.1:81/x\" } }
";
    let test = "test: web/seen\ninventory: { web: {}, db: {} }
world: { web: { ports: { 80: silent }, http: { \"http://127.0.0.1:81/x\": {} } } }
cases:
  - { name: nothing listens, expect: { outcome: ok } }
  - name: forwarding is forbidden
    world: { web: { ports: { 80: forbidden } } }
    expect: { outcome: refused, step: gone, message: is up }
  - name: the answer cannot be had
    world: { web: { http: { \"http://127.0.0.1:81/x\": { unasked: its certificate has expired } } } }
    expect: { outcome: refused, step: page, message: \"81/x: its certificate has expired\" }
";
    env.write("runbooks/web/seen.yaml", book);
    env.write("runbooks/web/seen.test.yaml", test);
    let said = env.refloat(&["test"]);
    assert_eq!(said.code, Some(0), "{}{}", said.out, said.err);
}

#[test]
fn expects_a_code() {
    let env = env();
    let write = |code: &str| {
        let text = TEST.replace("step: sure,", &format!("step: sure, code: {code},"));
        env.write("runbooks/web/again.test.yaml", &text);
    };
    write("gate-refused");
    env.ends(0, "test --case nobody");

    write("guard-failed");
    let said = env.ends(1, "test --case nobody");
    assert!(said.out.contains("expected the code `guard-failed`, got `gate-refused`"), "{}", said.out);
    env.refloat(&["test", "--case", "nobody", "--update"]);
    env.ends(0, "test --case nobody");

    write("gate-refusd");
    let said = env.ends(3, "test --case nobody");
    assert!(said.err.contains("gate-refused"), "{}", said.err);
}

#[test]
fn a_case_that_fails_says_what_was_seen_and_what_was_not_described() {
    let env = env();
    let said = env.refloat(&["test"]);
    assert_eq!(said.code, Some(1), "{}{}", said.out, said.err);
    for (name, mark) in [("they come back", '✓'), ("nobody is asked", '✓'), ("one of them", '✓'), ("another port", '✗')]
    {
        assert!(said.out.contains(&format!("  {mark} {name}")), "{name}: {}", said.out);
    }
    for told in [
        "expected outcome ok, got failed at asked: ",
        "web-1: expected to run no command, but ran: probe 81",
        "web-1: the test does not describe:\n        command probe 81",
        "3 passed, 1 FAILED in ",
    ] {
        assert!(said.out.contains(told), "{told}: {}", said.out);
    }

    let said = env.refloat(&["test", "web/again", "--case", "port", "--output", "json"]);
    let document: Value = serde_json::from_str(&said.out).expect("JSON");
    assert_eq!((said.code, &document["passed"], &document["failed"]), (Some(1), &0.into(), &1.into()));
    let case = &document["cases"][0];
    assert_eq!((&case["runbook"], &case["step"]), (&"web/again".into(), &"asked".into()), "{case:#}");
    assert_eq!(case["unknown"]["web-2"][0], "command probe 81", "{case:#}");
}

#[test]
fn one_case_is_shown_as_a_run_would_be_and_a_wrong_name_lists_them() {
    let env = env();
    let said = env.ends(0, "test --case they --show").out;
    for told in ["web-2  journal:web.service shows \"it is ready\"", "✓ they come back", "1 passed in "] {
        assert!(said.contains(told), "{told}: {said}");
    }
    env.ends(0, "test runbooks/web/again.yaml --case they");
    let said = env.ends(2, "test --case gone");
    assert!(said.err.contains("available: they come back; nobody is asked; "), "{}", said.err);
}
