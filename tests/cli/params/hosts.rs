//! Hosts selected by params, positions and `defaults`.

use super::{env, has, mark, run, write};

fn on(hosts: &str) -> String {
    mark(&format!("id: on-{}, hosts: '{hosts}'", refloat::text::slug(hosts)), "{{host.name}}")
}

#[test]
fn steps_on_an_optional_host_are_skipped_without_one() {
    let name = mark("id: name, hosts: a-1", "{{targets.seed.one.name ?? \"nobody\"}}");
    let env = env("params: { seed: { type: host, of: pair, optional: true } }", &[&on("seed"), &name]);
    assert!(!env.ends(0, "validate r.yaml -i i.yaml").err.contains("null"));
    has(&env.ends(0, "plan r.yaml -i i.yaml").out, &["skipped: `seed` has no hosts"]);
    env.ends(0, "check r.yaml -i i.yaml");
    assert_eq!(run(&env, ""), ["nobody"]);
    assert_eq!(run(&env, "-p seed="), ["nobody"]);
    assert_eq!(run(&env, "-p seed=a-2"), ["a-2", "a-2"]);
    env.ends(3, "plan r.yaml -i i.yaml -p seed=pair");
}

#[test]
fn a_missing_host_is_never_inserted() {
    let env = env(
        "params: { seed: { type: host, optional: true } }",
        &[&mark("id: a, hosts: a-1", "{{targets.seed.one.name}}")],
    );
    has(&env.ends(0, "validate r.yaml").err, &["`targets.seed.one.name` may be null"]);
    env.ends(3, "run r.yaml -i i.yaml");
}

#[test]
fn a_part_has_optional_hosts_too() {
    let steps = [
        "{ id: none, use: { runbook: test/part } }",
        "{ id: one, use: { runbook: test/part, params: { more: a-2 } } }",
    ];
    let env = env("", &steps);
    write(
        &env,
        "runbooks/test/part.yaml",
        "test/part",
        "params: { more: { type: hosts, min: 1, optional: true } }",
        &[&on("more")],
    );
    assert_eq!(run(&env, ""), ["a-2"]);
}

#[test]
fn positions_follow_the_params() {
    let head = "params: { lost: { type: hosts, of: pair } }\ntargets: { rest: 'pair:!lost' }";
    let env = env(head, &[&on("rest[0]"), &on("rest[1:]")]);
    assert_eq!(run(&env, "-p lost=a-1"), ["a-2"]);
    assert_eq!(run(&env, "-p lost="), ["a-1", "a-2"]);
    has(&env.ends(3, "run r.yaml -i i.yaml -p lost=pair").err, &["`rest` has no host, so there is no [0]"]);
}

#[test]
fn positions_follow_a_pick_into_a_part() {
    let pick = "{ id: choose, pick: { lead: { from: pair, lowest: host.name } } }";
    let env = env("", &[pick, "{ id: part, hosts: 'pair:!lead', use: { runbook: test/part } }", &on("lead[-1:]")]);
    write(&env, "runbooks/test/part.yaml", "test/part", "params: { hosts: { type: hosts } }", &[&on("hosts[0]")]);
    assert_eq!(run(&env, ""), ["a-2", "a-1"]);
}

#[test]
fn default_hosts_go_to_the_steps_that_need_hosts() {
    let group = format!("{{ id: roll, rolling: 1, steps: [ {}, {} ] }}", mark("id: c", "c"), mark("id: d", "d"));
    let steps = [
        "{ id: sure, confirm: { message: x } }",
        "{ id: once, set: { word: w } }",
        "{ id: hello, note: '{{outputs.once.word}}' }",
        "{ id: math, require: { that: 1 == 1 } }",
        "{ id: see, gather: { home: { command: echo $HOME } } }",
        "{ id: seen, note: '{{outputs.see.home}}' }",
        "{ id: own, set: { name: '{{host.name}}' } }",
        "{ title: Safe, require: { path: / } }",
        "{ id: plain, steps: [ { id: inner, note: x }, { id: ask, wait: { within: 5s, until: { path: / } } } ] }",
        &mark("id: other, hosts: a-2", "{{outputs.own.name}}"),
        &group,
    ];
    let env = env("defaults: { hosts: pair }", &steps);
    let plan: serde_json::Value =
        serde_json::from_str(&env.ends(0, "plan r.yaml -i i.yaml --output json").out).expect("JSON");
    let steps = plan["steps"].as_array().expect("steps").iter();
    let on_both = steps.filter(|step| step["hosts"].as_array().is_some_and(|hosts| hosts.len() == 2));
    let on_both: Vec<_> = on_both.filter_map(|step| step["step"].as_str()).collect();
    assert_eq!(on_both, ["see", "seen", "own", "safe", "plain/ask", "roll/c", "roll/d"]);
    assert_eq!(run(&env, "--yes"), ["a-2", "c", "d", "c", "d"]);
}

#[test]
fn a_part_keeps_its_own_default_hosts() {
    let env = env("defaults: { hosts: a-1 }", &["{ id: part, use: { runbook: test/part } }"]);
    write(&env, "runbooks/test/part.yaml", "test/part", "defaults: { hosts: a-2 }", &[&mark("id: a", "{{host.name}}")]);
    assert_eq!(run(&env, ""), ["a-2"]);
}
