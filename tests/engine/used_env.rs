//! A used runbook gets the `env` of its caller, or the caller is refused.

use crate::support::TestEnv;

const RUN: &str = "run r.yaml -i i.yaml";

/// A caller with this text, and the runbooks `shop/wipe`, which notes `$STAGE` and has these defaults, and `shop/outer`, which uses it.
fn caller(text: &str, defaults: &str) -> TestEnv {
    let env = TestEnv::with_runbook(&format!("runbook: shop/reset\nrisk: reversible\n{text}\n"));
    let note = format!("echo \"${{STAGE:-production}}\" >> {}", env.path("wiped").display());
    let step = format!("{{ id: wipe, run: '{note}', undo: [ {{ run: '{note}' }} ] }}");
    let wipe =
        format!("runbook: shop/wipe\nrisk: reversible\ndefaults: {{ hosts: a-1, {defaults} }}\nsteps: [ {step} ]\n");
    env.write("runbooks/shop/wipe.yaml", &wipe);
    env.write(
        "runbooks/shop/outer.yaml",
        "runbook: shop/outer\nrisk: reversible\nsteps: [ { id: inner, use: { runbook: shop/wipe } } ]\n",
    );
    env
}

const DEFAULTS: &str = "defaults: { env: { STAGE: staging } }\nsteps: [ { id: go, use: { runbook: shop/wipe } } ]";

#[test]
fn steps_and_their_undo_get_the_variable() {
    for text in [
        DEFAULTS,
        &DEFAULTS.replace("shop/wipe", "shop/outer"),
        "steps: [ { id: go, env: { STAGE: staging }, use: { runbook: shop/wipe } } ]",
        "params: { stage: { type: string, default: staging } }\n\
         steps: [ { id: group, env: { STAGE: '{{params.stage}}' }, steps: [ { id: go, use: { runbook: shop/wipe } } ] } ]",
    ] {
        let env = caller(text, "");
        env.ends(0, RUN);
        env.ends(0, "undo @1 --yes");
        assert_eq!(env.read("wiped"), "staging\nstaging\n", "{text}");
    }
}

#[test]
fn variable_may_come_from_a_used_runbook() {
    let steps = "steps: [ { id: find, use: { runbook: shop/find } }, { id: go, use: { runbook: shop/wipe } } ]";
    let env = caller(&format!("defaults: {{ env: {{ STAGE: '{{{{outputs.find.stage}}}}' }} }}\n{steps}"), "");
    let find = "steps: [ { id: see, hosts: a-1, gather: { it: { command: echo test } } } ]";
    let outputs = "outputs: { stage: outputs.see.it }";
    env.write("runbooks/shop/find.yaml", &format!("runbook: shop/find\nrisk: read-only\n{find}\n{outputs}\n"));
    env.ends(0, RUN);
    assert_eq!(env.read("wiped"), "test\n");
}

#[test]
fn another_value_in_the_used_runbook_is_refused() {
    caller(DEFAULTS, "env: { STAGE: production }").ends(3, RUN).is(3, "has its own value for `STAGE`");
    caller(DEFAULTS, "env: { STAGE: staging }").ends(0, RUN);
}

#[test]
fn variable_that_would_lead_a_recovery_elsewhere_is_refused() {
    let with = |variable: &str, recovery: &str| {
        let text = format!(
            "defaults: {{ env: {{ {variable}: other }} }}\nsteps: [ {{ id: go, use: {{ runbook: {recovery} }} }} ]"
        );
        caller(&text, "")
    };
    for (variable, recovery) in [("CONSUL_HTTP_ADDR", "consul/healthy"), ("PGHOST", "postgres/survey")] {
        with(variable, recovery).ends(3, "validate r.yaml").is(3, "to another cluster than it has read");
        with("STAGE", recovery).ends(0, "validate r.yaml");
    }
}
