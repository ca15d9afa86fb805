//! `give_up_after`: a run does not wait for a host that has vanished, or for a service that has ended.

use crate::support::TestEnv;

/// Runs these steps on a host that can no longer be reached once they have called `vanish`.
fn on_vanishing_host(steps: &str) -> (Option<i32>, String) {
    let env = TestEnv::with_runbook("");
    let here = env.root().display().to_string();
    let enter = format!("cd {here}; [ ! -e gone ] || exit 1; echo $$ >>shells; exec \"$@\"");
    env.write(
        "i.yaml",
        &format!("inventory: one\nhosts: {{ a: {{ connect: {{ via: exec, command: [sh, -c, '{enter}', sh] }} }} }}\n"),
    );
    let vanish = format!("cd {here}; touch gone; for shell in $(cat shells); do kill -9 -$shell || true; done");
    let steps = steps.replace("vanish", &vanish);
    env.write(
        "book.yaml",
        &format!("runbook: test/gone\nrisk: reversible\ndefaults: {{ give_up_after: 1s }}\nsteps:\n{steps}"),
    );
    let said = env.refloat(&["run", "book.yaml", "-i", "i.yaml"]);
    (said.code, said.all())
}

#[test]
fn a_command_gives_up_on_a_vanished_host() {
    let (code, said) = on_vanishing_host("  - { id: long, hosts: a, timeout: 1h, run: 'vanish' }\n");
    assert!(code == Some(5) && said.contains("refloat resume"), "{said}");
}

#[test]
fn a_wait_gives_up_on_a_vanished_host() {
    let (code, said) =
        on_vanishing_host("  - { id: long, hosts: a, wait: { within: 3m, until: { command: 'vanish; false' } } }\n");
    assert!(code != Some(0) && said.contains("connection lost") && !said.contains("not met within"), "{said}");
}

#[test]
fn a_wait_gives_up_on_an_ended_service() {
    let env = TestEnv::with_runbook("");
    let steps = "steps:
  - { id: start, hosts: a, sudo: true, service: { name: web, state: started } }
  - { id: other, hosts: a, sudo: true, service: { name: db, state: started } }
  - { id: ready, hosts: a, wait: { within: 10m, until: { port: 80 } } }
";
    let test = |expect: &str| {
        format!(
            "test: web/start\ninventory: {{ a: {{}} }}\ncases:\n  - name: it ends
    world: {{ a: {{ services: {{ web: stopped, db: stopped }}, after: {{ other: {{ services: {{ web: stopped }} }} }} }} }}
    expect: {{ outcome: failed, step: ready, message: '{expect}' }}\n"
        )
    };
    for (defaults, expect) in [("defaults: { give_up_after: 10s }\n", "a: web no longer runs"), ("", "not met within")]
    {
        env.write("runbooks/web/start.yaml", &format!("runbook: web/start\nrisk: reversible\n{defaults}{steps}"));
        env.write("runbooks/web/start.test.yaml", &test(expect));
        env.ends(0, "test web/start");
    }
}
