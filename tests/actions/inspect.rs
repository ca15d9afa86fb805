//! The step `inspect` in a user's runbook, on simulated hosts. The products have tests of their own.

use crate::support::TestEnv;

const BOOK: &str = "runbook: own/look
risk: read-only
params: { datacenter: { type: string, optional: true } }
steps:
  - { id: it, inspect: { system: consul, servers: pair, require: settings, pick: up } }
  - { id: sick, symptom: { that: len(targets.up) == 1 } }
outputs:
  up: targets.up.map(h => h.name)
  ids: targets.up.map(h => h.outputs.server.node_id)
  silent: outputs.it.each.b.data_dir
";

#[test]
fn gives_servers_targets_and_refusal() {
    let env = TestEnv::with_runbook("");
    env.write("runbooks/own/look.yaml", BOOK);
    env.write(
        "runbooks/own/look.test.yaml",
        "test: own/look
inventory: { a: { groups: [ pair ] }, b: { groups: [ pair ] } }
world:
  a: { files: { /d/node-id: one }, facts: { settings *: { values: { server: true, data_dir: /d } } } }
  b: { unreachable: true }
cases:
  - { name: one is silent, expect: { outputs: { up: [ a ], ids: [ one ], silent: /d } } }
  - { name: refused, params: &other { datacenter: x }, expect: { outcome: refused, step: it-safe, message: but in dc1 } }
  - { name: symptom first, params: *other, world: { b: { unreachable: false } }, expect: { outcome: refused, step: sick } }
",
    );
    env.ends(0, "test own/look");
}

#[test]
fn wrong_names_are_reported() {
    for (right, wrong, words) in [
        ("system: consul", "system: redis", "no system `redis`"),
        ("system: consul", "again: sick", "no earlier `inspect` step"),
        ("require: settings", "require: all", "no way `all`"),
        ("require: settings", "params: { tokn: x }", "no param `tokn`"),
        ("pick: up", "pick: [ up, down ]", "no target `down`"),
        ("it.each", "it.every", "every"),
    ] {
        let env = TestEnv::with_runbook("");
        env.write("look.yaml", &BOOK.replace(right, wrong));
        env.ends(3, "validate look.yaml").is(3, words);
    }
}
