//! The step `quorum`: values of the language go in, and all of the advice comes out. The reasoning has tests of its own.

use serde_json::{Value, json};

use crate::support::local_run::LocalRun;

const RUN: &str = "run book.yaml -i inventory.yaml";

/// Three stopped voters, of which `s2` has the newest copy.
fn stopped() -> Value {
    let address = |n: u64| format!("10.0.0.{n}:7000");
    let members = [1, 2, 3].map(|n| json!({ "id": format!("id-{n}"), "address": address(n), "voter": true }));
    let server = |n: u64| {
        json!({
            "name": format!("s{n}"), "state": "stopped", "id": format!("id-{n}"), "address": address(n),
            "log": { "state": "read", "term": 2, "index": if n == 2 { 9 } else { 7 }, "servers": members },
        })
    };
    json!([1, 2, 3].map(server))
}

/// A runbook that gives the readings to the step by a template, and shows its outputs.
fn with(servers: &Value, more: &str) -> LocalRun {
    LocalRun::with(&format!(
        "
  - {{ id: read, set: {{ all: {servers} }} }}
  - {{ id: it, quorum: {{ servers: '{{{{outputs.read.all}}}}', {more} }} }}
outputs: {{ it: outputs.it }}
"
    ))
}

#[test]
fn the_outputs_are_the_whole_advice() {
    let env = with(&stopped(), "product: Store");
    env.ends(0, RUN);
    let outputs = env.report()["outputs"]["it"].take();
    let advice = refloat::quorum::advise_json(json!({ "servers": stopped(), "product": "Store" })).expect("advice");
    assert_eq!(outputs, advice);
    assert_eq!([&outputs["state"], &outputs["newest"], &outputs["next"]], ["outage", "s2", "start"]);
}

#[test]
fn null_and_an_empty_text_are_missing_keys() {
    let mut servers = stopped();
    servers[0]["log"] = Value::Null;
    servers[0]["obstacle"] = json!("");
    let env = with(&servers, "history: ''");
    env.ends(0, RUN);
    assert_eq!(env.report()["outputs"]["it"]["are"]["unknown"], json!(["s1"]));
}

#[test]
fn readings_that_cannot_be_used_are_refused() {
    for (key, value, words) in
        [("name", "s2", "two servers named s2"), ("state", "down", "`down`"), ("rol", "x", "`rol`")]
    {
        let mut servers = stopped();
        servers[0][key] = json!(value);
        with(&servers, "").ends(3, RUN).is(3, words);
    }
    with(&stopped(), "lost: [ s9 ]").ends(3, RUN).is(3, "no reading of s9");
}

#[test]
fn wrong_keys_and_outputs_are_found_offline() {
    with(&stopped(), "prodct: Store").ends(3, "validate book.yaml").is(3, "did you mean `product`");
    let env = with(&stopped(), "");
    env.write("book.yaml", &env.read("book.yaml").replace("it: outputs.it", "it: outputs.it.leder"));
    env.ends(3, "validate book.yaml").is(3, "did you mean `leader`");
}
