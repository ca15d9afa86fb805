//! What a run asks or refuses by itself before it changes a host.

use crate::support::TestEnv;

const RUN: &str = "run r.yaml -i i.yaml";

/// A runbook on `a-1` with this risk and these steps, beside the file `data`.
fn runbook(risk: &str, steps: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let text = format!("runbook: shop/work\nrisk: {risk}\ndefaults: {{ hosts: a-1 }}\nsteps: [ {steps} ]\n");
    env.write("r.yaml", &text.replace("HERE", &env.root().display().to_string()));
    env.chmod("r.yaml", 0o644);
    env.write("data", "");
    env
}

#[test]
fn the_deepest_runbook_is_checked_and_run() {
    let leaf = "{ id: leaf, run: touch HERE/deep, undo: none }".to_owned();
    let env = runbook("reversible", &(0..29).fold(leaf, |inner, n| format!("{{ id: g{n}, steps: [ {inner} ] }}")));
    env.ends(0, "check r.yaml -i i.yaml");
    env.ends(0, RUN);
    assert!(env.path("deep").exists());
}

#[test]
fn missing_program_refuses_after_an_unknown_command_unless_it_is_overruled() {
    let env = runbook(
        "reversible",
        "{ id: work, steps: [ { id: stop, run: HERE/stop-app, undo: none }, { id: repair, run: no-such-tool, undo: none } ], \
         always: [ { id: tidy, run: touch HERE/tidied, undo: none } ] }",
    );
    env.write("stop-app", &format!("#!/bin/sh\ntouch {}\n", env.path("stopped").display()));
    env.chmod("stop-app", 0o755);
    env.ends(4, RUN).is(4, "--overrule work/repair");
    assert!(!env.path("stopped").exists() && !env.path("tidied").exists());
    env.ends(2, &format!("{RUN} --overrule repiar"));
    env.ends(1, &format!("{RUN} --overrule repair"));
    assert!(env.path("stopped").exists());
}

const THERE: &str = "{ id: there, require: { path: HERE/data } }";
const DROP: &str = "{ id: drop, run: rm HERE/data }";

/// The option that gives this answer to the question of a run without a terminal.
fn answer(env: &TestEnv, word: &str) -> String {
    let said = env.ends(4, RUN).all();
    let (_, rest) = said.split_once("--confirm 'yes@").unwrap_or_else(|| panic!("no question: {said}"));
    format!("--confirm {word}@{}", rest.split('\'').next().unwrap_or_default())
}

#[test]
fn destructive_run_asks_if_no_gate_has() {
    for steps in [
        DROP.to_owned(),
        "{ id: drop, still: [ there ], run: rm HERE/data, on_failure: continue }".to_owned(),
        format!("{{ id: agree, when: 'false', confirm: {{ message: Drop? }} }}, {DROP}"),
        format!("{{ id: both, parallel_steps: true, steps: [ {DROP}, {{ id: other, run: touch HERE/other }} ] }}"),
    ] {
        let env = runbook("destructive", &format!("{THERE}, {steps}"));
        env.ends(4, &format!("{RUN} {}", answer(&env, "no")));
        assert!(env.path("data").exists() && !env.path("other").exists(), "{steps}");
        env.ends(0, &format!("{RUN} {}", answer(&env, "yes")));
        assert!(!env.path("data").exists(), "{steps}");
    }
}

#[test]
fn gate_after_the_loss_does_not_count() {
    let env = runbook("destructive", &format!("{THERE}, {DROP}, {{ id: agree, confirm: {{ message: Tidy up? }} }}"));
    env.ends(4, RUN).is(4, "Run the destructive runbook shop/work?");
    assert!(env.path("data").exists());
}

#[test]
fn nothing_goes_on_after_a_no() {
    for gate in [
        "{ id: agree, confirm: { message: Drop? }, on_failure: continue }",
        "{ id: group, on_failure: continue, steps: [ { id: agree, confirm: { message: Drop? } } ] }",
        "{ id: group, hosts: a-1, tolerate: 1, steps: [ { id: agree, confirm: { message: Drop? } } ] }",
    ] {
        let env = runbook("reversible", &format!("{gate}, {DROP}"));
        env.ends(4, &format!("{RUN} {}", answer(&env, "no")));
        assert!(env.path("data").exists(), "{gate}");
    }
}
