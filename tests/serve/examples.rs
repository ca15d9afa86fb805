//! A server offers a built-in example only if its settings name it.

use std::collections::BTreeSet;
use std::fs;

use refloat::base::health::area;
use serde_json::json;

use super::server::{Server, Team};

fn without_runbooks(settings: &str) -> Team {
    let team = Team::new(settings);
    fs::remove_dir_all(team.path("runbooks")).expect("removed");
    // a role of `Team` names this area
    team.write("serve.yaml", &team.read("serve.yaml").replace(", areas: [db]", ""));
    team
}

fn offers(server: &Server, runbook: &str) -> bool {
    server.get("ada", &format!("/runbooks/{runbook}")).status == 200
}

#[test]
fn examples_are_not_offered_by_default() {
    let team = without_runbooks("");
    let server = team.serve(&[]);
    refloat::register();
    let names: Vec<String> = refloat::project::built_in().map(|listed| listed.name()).collect();
    for area in names.iter().map(|name| area(name)).collect::<BTreeSet<_>>() {
        let first = names.iter().find(|name| name.starts_with(&format!("{area}/"))).expect("a runbook");
        assert_eq!(offers(&server, first), names.contains(&format!("{area}/survey")), "{first}");
    }
    let subject = json!({ "runbook": "examples/peers-json", "params": { "lost": "web-2" } });
    server.post("ada", "/plans", &subject).refused(404, "no runbook `examples/peers-json`");
}

#[test]
fn named_examples_are_offered() {
    for named in ["examples/peers-json", "examples"] {
        let team = without_runbooks(&format!("runbooks: [consul, {named}]\n"));
        let server = team.serve(&[]);
        assert!(offers(&server, "examples/peers-json") && !offers(&server, "web/rolling-restart"), "{named}");
    }
}

#[test]
fn own_area_brings_no_example() {
    let team = Team::new("runbooks: [web, db]\n");
    let server = team.serve(&[]);
    assert!(offers(&server, "web/restart") && !offers(&server, "web/rolling-restart"));
}
