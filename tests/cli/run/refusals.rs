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
