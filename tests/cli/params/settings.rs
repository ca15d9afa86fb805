//! Durations and counts from params.

use serde_json::Value;

use super::{env, has, mark, run, write};

const HEAD: &str = "params:
  batch: { type: int, default: 1 }
  patience: { type: duration, default: 10m }";

fn roll(rolling: &str) -> String {
    let stop = mark("id: stop", "stop");
    let start = mark("id: start", "start");
    format!("{{ id: roll, hosts: pair, rolling: {rolling}, steps: [ {stop}, {start} ] }}")
}

const ONE_BY_ONE: [&str; 4] = ["stop", "start", "stop", "start"];
const TOGETHER: [&str; 4] = ["stop", "stop", "start", "start"];

#[test]
fn a_param_sets_the_size_of_a_batch() {
    let env = env(HEAD, &[&roll("'{{params.batch}}'")]);
    assert_eq!(run(&env, ""), ONE_BY_ONE);
    assert_eq!(run(&env, "-p batch=2"), TOGETHER);
}

#[test]
fn batches_are_a_list_or_left_out() {
    let env = env("params: { sizes: { type: list, optional: true } }", &[&roll("'{{params.sizes}}'")]);
    assert_eq!(run(&env, ""), TOGETHER);
    assert_eq!(run(&env, "-p sizes=50%,3"), ONE_BY_ONE);
}

#[test]
fn every_duration_and_count_takes_a_param() {
    let steps = [
        "{ id: a, hosts: pair, parallel: N, tolerate: N, timeout: D, idle_timeout: D, undo: none, why: x, \
         rolling: { batches: [ N, 5 ], pause: D, confirm_after: N }, run: { command: x, idempotent: true }, \
         retry: { attempts: N, delay: D, max_delay: D, backoff: N, jitter: '{{params.n}}%' } }",
        "{ id: b, hosts: pair, wait: { within: D, every: D, hold: D, until: { port: 1, timeout: D } } }",
        "{ id: c, hosts: pair, watch: { log: /x, since: a, within: D, settle: D, expect: [ { line: x, exactly: N } ] } }",
        "{ id: r, hosts: pair, repeat: { until: { port: 1 }, at_most: N, delay: D }, gather: { x: { port: 1 } } }",
        "{ id: d, confirm: { message: x, deadline: D } }",
        "{ id: e, hosts: pair, timeout: 1h, service: { name: x, state: stopped, kill_after: D } }",
        "{ id: f, hosts: pair, reboot: { within: D }, undo: none, why: x }",
        "{ id: g, require: { count: { hosts: pair, port: 1, at_least: N }, within: D } }",
        "{ id: h, pick: { env: { from: pair, at_most: N } } }",
        "{ id: i, hosts: pair, gather: { json: { command: x, timeout: '{{params.n}}s' } } }",
    ];
    let steps = steps.map(|step| step.replace(" N", " '{{params.n}}'").replace(" D", " '{{params.d}}'"));
    let head = "params: { n: { type: int }, d: { type: duration } }\ndefaults: { timeout: '{{params.d}}' }";
    let env = env(head, &steps.each_ref().map(String::as_str));
    env.ends(0, "validate r.yaml -i i.yaml");
    let plan = env.ends(0, "plan r.yaml -i i.yaml -p n=2 -p d=7s").out;
    has(&plan, &["in batches of 2", "7s between them", "up to 2 attempts", "within 7s", "`kill_after` is 7s"]);
    has(&plan, &["`timeout` is 2s, from `{{params.n}}s`"]);
    let schema: Value = serde_json::from_str(&env.ends(0, "schema").out).expect("JSON");
    let book: Value = serde_yaml_ng::from_str(&env.read("r.yaml")).expect("YAML");
    jsonschema::validate(&schema, &book).expect("an editor accepts it");
}

#[test]
fn the_schema_has_no_duration_without_params() {
    let schema: Value = serde_json::from_str(&env("", &[]).ends(0, "schema").out).expect("JSON");
    let definitions = schema["definitions"].as_object().expect("definitions");
    for (name, definition) in definitions.iter().filter(|(name, _)| *name != "applies-to") {
        for (key, property) in definition["properties"].as_object().into_iter().flatten() {
            let is_measured =
                ["1h30m", "25%"].iter().any(|example| property.to_string().contains(&format!("\"{example}\"")));
            assert!(!is_measured || property.to_string().contains(r"\\{\\{"), "`{key}` of {name} takes no param");
        }
    }
}

#[test]
fn show_has_the_default_the_given_value_or_an_example() {
    let wait = "{ id: up, hosts: pair, wait: { within: '{{params.patience}}', until: { port: 1 } } }";
    let env = env(HEAD, &[wait]);
    has(&env.ends(0, "show r.yaml --full").out, &["`within` is 10m, from `{{params.patience}}`", "up to 10m"]);
    has(&env.ends(0, "show r.yaml --full -p patience=3m").out, &["`within` is 3m", "up to 3m"]);
    write(&env, "r.yaml", "test/params", "params: { patience: { type: duration } }", &[wait]);
    has(&env.ends(0, "show r.yaml --full").out, &["`within` is 1s in this example"]);
}

#[test]
fn a_bad_value_is_refused_by_name_before_any_change() {
    let wait = "{ id: up, hosts: pair, wait: { within: '{{params.patience}}', hold: 5s, until: { port: 1 } } }";
    let env = env(HEAD, &[&mark("id: first, hosts: pair", "first"), &roll("'{{params.batch}}'"), wait]);
    for (param, words) in [
        ("batch=0", "param `batch`: expected at least 1 host in a batch"),
        ("batch=-1", "param `batch`: expected a number of hosts"),
        ("patience=1s", "param `patience`: `hold` is longer than `within`"),
    ] {
        has(&env.ends(3, &format!("run r.yaml -i i.yaml -p {param}")).err, &[words]);
    }
    assert_eq!(env.read("marks"), "");
}

#[test]
fn validate_refuses_what_no_value_can_mend() {
    let head = format!(
        "{HEAD}\n  zero: {{ type: int, default: 0 }}\n  token: {{ type: secret }}\nvars: {{ n: {{ type: int }} }}"
    );
    for (keys, words) in [
        ("timeout: '{{params.batch}}'", "`timeout` cannot be set by a param of type `int`"),
        ("parallel: '{{params.patience}}'", "`parallel` cannot be set by a param of type `duration`"),
        ("timeout: '{{params.token}}s'", "of type `secret`"),
        ("parallel: '{{vars.n}}'", "`parallel` can only read params"),
        ("parallel: '{{params.bach}}'", "did you mean `batch`?"),
        ("parallel: '{{params.zero}}'", "param `zero`: expected at least 1 host"),
    ] {
        has(
            &env(&head, &[&mark(&format!("id: a, hosts: pair, {keys}"), "x")]).ends(3, "validate r.yaml").err,
            &[words],
        );
    }
    env(HEAD, &["{ id: a, confirm: { message: x, approvers: { at_least: '{{params.batch}}' } } }"])
        .ends(3, "validate r.yaml");
}

#[test]
fn a_part_gets_its_settings_from_each_use() {
    let uses = |id: &str, params: &str| format!("{{ id: {id}, use: {{ runbook: test/part, params: {params} }} }}");
    let env = env(HEAD, &[&uses("given", "{ size: '{{params.batch}}' }"), &uses("own", "{}")]);
    let head = "params: { size: { type: int, default: 1, max: 5 } }";
    write(&env, "runbooks/test/part.yaml", "test/part", head, &[&roll("'{{params.size}}'")]);
    assert_eq!(run(&env, "-p batch=2"), [TOGETHER, ONE_BY_ONE].concat());
    has(&env.ends(3, "plan r.yaml -i i.yaml -p batch=6").err, &["param `size`: expected 5 or less"]);
    let late = ["{ id: see, set: { n: 2 } }", &uses("late", "{ size: '{{outputs.see.n}}' }")];
    write(&env, "r.yaml", "test/params", "", &late);
    has(&env.ends(3, "validate r.yaml").err, &["`size` sets a duration or count of `test/part`"]);
}

#[test]
fn a_resumed_run_keeps_its_settings() {
    let go = "{ id: go, hosts: a-1, run: 'test -e \"$HOME/go\"', undo: none, why: x }";
    let env = env(HEAD, &[go, &roll("'{{params.batch}}'")]);
    env.ends(1, "run r.yaml -i i.yaml -p batch=2");
    env.write("go", "");
    env.ends(0, "resume @1 --retry-failed");
    assert_eq!(env.read("marks").lines().collect::<Vec<_>>(), TOGETHER);
}

#[test]
fn a_saved_plan_notices_another_default() {
    let env = env(HEAD, &[&roll("'{{params.batch}}'")]);
    env.ends(0, "plan r.yaml -i i.yaml --out plan.json");
    env.write("r.yaml", &env.read("r.yaml").replace("default: 1 ", "default: 2 "));
    has(&env.ends(4, "run --plan plan.json").err, &["rolling: 1", "rolling: 2"]);
}
