//! A check of healthy hosts looks at the steps that an outage would run.

use serde_json::Value;

use crate::support::{Capture as _, TestEnv};

/// Knows the service `web` alone.
const SYSTEMCTL: &str = r#"#!/bin/sh
case "$*" in
show*web*) printf 'LoadState=loaded\nActiveState=active\nMainPID=7\nUnitFileState=enabled\n';;
*) printf 'LoadState=not-found\nActiveState=inactive\nMainPID=0\n';;
esac
"#;

const HEAD: &str = "runbook: app/repair
risk: destructive
params: { wipe: { type: bool, default: false }, lost: { type: hosts, of: pair } }
rehearse: { params: { lost: a-1 } }
vars: { kind: { type: string, default: new } }
defaults: { hosts: pair }
steps:
  - id: see
    gather:
      works: { path: HERE/broken, optional: true, value: result.exists != true }
      stuck: { command: 'true', parse: lines }
      unit: { command: echo none }
      system: { command: uname }
      lock: { path: HERE/app/lock, optional: true, value: result.exists == true }
  - { id: sick, symptom: { that: not outputs.see.works } }
  - { id: choose, pick: { broken: { from: pair, where: not outputs.see.works, at_least: 0 } } }
  - { id: agree, confirm: { message: Sure? } }
";

/// The check of two healthy hosts, of which only `a-1` has the program `tool`.
fn check(steps: &str) -> (TestEnv, Value) {
    let env = TestEnv::with_runbook("");
    let here = env.root().display().to_string();
    env.write("r.yaml", &format!("{HEAD}{steps}\n").replace("HERE", &here));
    for (name, text) in [("bin/systemctl", SYSTEMCTL), ("first/tool", "#!/bin/sh\n"), ("app.conf", "a = 1\n")] {
        env.write(name, text);
        env.chmod(name, 0o755);
    }
    let host = |via: &str, first: &str| {
        format!("{{ connect: {{ {via}, service_manager: systemd, path: '{here}/{first}:{here}/bin:/usr/bin:/bin' }} }}")
    };
    let other = format!("via: exec, command: [ env, 'HOME={here}/other-home' ]");
    let hosts = format!("a-1: {}, a-2: {}", host("via: local", "first"), host(&other, "none"));
    env.write(
        "i.yaml",
        &format!(
            "inventory: here\nhosts: {{ {hosts} }}\ngroups: {{ pair: {{ hosts: 'a-*' }}, spare: {{ hosts: [] }} }}\n"
        ),
    );
    let said = env.line("check r.yaml -i i.yaml --output json").capture();
    let document: Value = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
    let check = document["checks"][0]["check"].clone();
    assert_eq!(check["symptom"], "absent", "{steps}\n{said:?}");
    assert_eq!(said.code, Some(i32::from(check["ready"] != true)), "{said:?}");
    (env, check)
}

fn listed(check: &Value, key: &str, fields: &[&str]) -> Vec<String> {
    let words = |one: &Value| fields.iter().map(|field| one[field].to_string().replace('"', "")).collect::<Vec<_>>();
    check[key].as_array().expect("a list").iter().map(|one| words(one).join(" ")).collect()
}

const SICK: &str = "when: not outputs.see.works";

#[test]
fn skipped_step_is_checked_on_each_host_that_could_run_it() {
    for skipped in [SICK, "hosts: broken", "hosts: lost", "for_each: outputs.see.stuck", "hosts: 'broken[0]'"] {
        for step in [
            format!("  - {{ id: mend, {skipped}, run: tool --now }}"),
            format!("  - {{ id: all, {skipped}, steps: [ {{ id: mend, run: tool --now }} ] }}"),
        ] {
            let (_, check) = check(&step);
            assert_eq!(listed(&check, "reasons", &["host", "code", "subject"]), ["a-2 missing-program tool"], "{step}");
        }
    }
}

#[test]
fn each_need_of_a_skipped_step_counts() {
    let file = "file: { path: HERE/new, content: x }";
    for (action, wanted) in [
        ("service: { name: wbe, state: restarted }", "wbe: unknown to the service manager"),
        ("sudo: nobody-of-that-name, run: 'true'", "nobody-of-that-name"),
        ("file: { path: HERE/no/folder, content: x }", "/no"),
        ("cwd: HERE/nowhere, run: 'true'", "where the step runs"),
        ("run: \"gone-{{vars.kind}} --now\"", "no program gone-new"),
        ("run: { command: \"#!/bin/sh\\ngone\\n\", args: [ a ] }", "no program gone"),
        ("run: 'if true; then date; fi; now=$(gone)'", "no program gone"),
        ("env: { PATH: HERE/bin }, run: tool", "no program tool in"),
        ("edit: { path: HERE/app.conf, line: b, validate: gone -t %s }", "no program gone"),
        (&format!("{file}, verify: {{ command: gone }}"), "for its guards: no program gone"),
        (&format!("{file}, undo: [ auto, {{ run: gone }} ]"), "for its undo: no program gone"),
        (&format!("{file}, undo: [ auto, {{ service: {{ name: wbe, state: started }} }} ]"), "for its undo: wbe"),
        ("require: { command: gone --ready }", "no program gone"),
        ("run: 'true', verify: { service: wbe }", "for its guards: wbe"),
        ("wait: { within: 1s, until: { service: wbe } }", "wbe: unknown to the service manager"),
        ("steps: [ { id: ask, hosts: spare, require: { path: /etc } } ]", "`spare` has no hosts"),
        ("require: { every: { hosts: spare, path: /etc } }", "`spare` has no hosts"),
        ("run_on: a-2, run: tool", "on a-2: no program tool"),
        ("run_on: spare, run: 'true'", "`spare` has no hosts"),
        ("steps: [ { id: a, run: rm -f HERE/x }, { id: b, run: gone } ]", "no program gone"),
        (
            "steps: [ { id: a, service: { name: web, state: stopped } }, { id: b, service: { name: web, state: reloaded } } ]",
            "web cannot be reloaded",
        ),
    ] {
        let step = format!("  - {{ id: mend, hosts: a-1, {SICK}, {action} }}\n  - {{ id: last, run: 'true' }}");
        let reasons = listed(&check(&step).1, "reasons", &["reason"]);
        assert!(
            reasons.iter().any(|one| one.starts_with("in an outage: ") && one.contains(wanted)),
            "{action}: {reasons:?}"
        );
    }
}

#[test]
fn step_that_waits_for_an_earlier_one_is_checked() {
    let steps = "  - { id: first, hosts: a-1, run: date }
  - { id: mend, hosts: a-1, when: outputs.first.value != \"\", service: { name: wbe, state: restarted } }";
    assert_eq!(listed(&check(steps).1, "reasons", &["step", "subject"]), ["mend service wbe"]);
}

#[test]
fn what_depends_on_the_outage_is_unchecked_and_ready() {
    for (step, wanted) in [
        ("when: params.wipe, run: gone", "ruled-out"),
        ("when: [ vars.kind == \"old\", not outputs.see.works ], run: gone", "ruled-out"),
        ("when: outputs.see.system == \"FreeBSD\", run: gone", "ruled-out"),
        (
            "when: outputs.see.unit != \"none\", service: { name: '{{outputs.see.unit}}', state: started }",
            "unknown-values",
        ),
        ("for_each: outputs.see.stuck, service: { name: '{{item}}', state: started }", "unknown-values"),
        (&format!("{SICK}, run: 'if true; then gone; fi'"), "in-doubt"),
        (&format!("{SICK}, run: '$TOOL --now'"), "unknown-programs"),
        (&format!("{SICK}, run: 'echo a | xargs gone'"), "unknown-programs"),
        (&format!("{SICK}, run: 'cp /bin/true HERE/new; HERE/new'"), "unknown-programs"),
        (&format!("{SICK}, move: {{ from: HERE/core, to: HERE/core.old }}"), "in-doubt"),
        ("when: outputs.see.lock, edit: { path: HERE/app/lock, line: b }", "in-doubt"),
        (&format!("{SICK}, run: tool --install, verify: {{ command: gone }}"), "in-doubt"),
    ] {
        let (_, check) = check(&format!("  - {{ id: mend, hosts: a-1, {step} }}"));
        assert_eq!(check["ready"], true, "{step}: {check:#}");
        assert_eq!(listed(&check, "unchecked", &["step", "code"]), [format!("mend {wanted}")], "{step}");
    }
}

#[test]
fn screen_and_metrics_count_unchecked_steps() {
    let (env, check) = check(&format!(
        "  - {{ id: wipe, when: params.wipe, run: gone }}\n  - {{ id: mend, {SICK}, service: {{ name: web, state: restarted }} }}"
    ));
    assert_eq!((&check["ready"], &check["unchecked_steps"]), (&true.into(), &1.into()));
    let said = env.ends(0, "check r.yaml -i i.yaml --textfile m.prom");
    said.is(
        0,
        "unchecked: 1 of 2 changing steps\n      no host can run it with these params and vars:\n        wipe\n",
    );
    assert!(
        env.read("m.prom")
            .lines()
            .any(|line| line.starts_with("refloat_check_unchecked_steps{") && line.ends_with(" 1"))
    );
    env.ends(0, "readiness").is(0, "1 ready, 1 step unchecked");
}

#[test]
fn run_is_refused_without_the_program_of_its_proof() {
    let step = "{ id: write, hosts: a-1, file: { path: HERE/new, content: x }, verify: { command: gone } }";
    let env = TestEnv::with_runbook("");
    let step = step.replace("HERE", &env.root().display().to_string());
    env.write("r.yaml", &format!("runbook: app/write\nrisk: reversible\nsteps: [ {step} ]\n"));
    env.ends(1, "check r.yaml -i i.yaml").is(1, "no program gone");
    env.ends(4, "run r.yaml -i i.yaml").is(4, "no program gone");
    assert!(!env.path("new").exists());
}
