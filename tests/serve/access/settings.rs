//! `serve.yaml`: its mistakes, its schema and its encodings.

use std::fs;

use serde_json::{Value, json};

use super::client::{Client, PASSWORD, between, run, settings, team};
use crate::serve::server::Team;

#[test]
fn another_address_needs_logins_and_tls() {
    for (team, words) in [
        (Team::bare(), "needs logins (`users`, `oidc` or `tokens`) and TLS"),
        (team("url: https://refloat.example"), "needs TLS (`tls` or `proxy`);"),
        (team("tls: { cert: a, key: b }"), "needs an https `url`;"),
    ] {
        // no machine has this address, so nothing can ever listen there
        let (code, said) = run(&team, &["serve", "--listen", "192.0.2.1:0"]);
        assert!(code == 3 && said.contains(words), "{said}");
    }
}

#[test]
fn mistakes_are_reported_at_their_line_without_secrets() {
    let hash = "a".repeat(64);
    let token = |more: &str| format!("tokens: {{ ci: {{ sha256: {hash}{more} }} }}");
    for (line, words) in [
        ("  - { users: anna, may: view }", "did you mean `ana`?"),
        ("  - { groups: dba, may: view }", "unknown group `dba`"),
        ("  - { users: ana, may: [aprove] }", "`approve`"),
        ("  - { may: view }", "names nobody"),
        ("  - { users: ana, may: [] }", "gives no role"),
        ("  - { users: ana, may: run, area: db }", "`areas`"),
        ("  - { users: ana, may: run, areas: [] }", "has no area"),
        ("  - { users: ana, may: run, areas: [db, wbe] }", "did you mean `web`?"),
        ("  - { users: ana, may: run, inventories: staging }", "the server's inventories: default"),
        ("  - { users: ana, may: run, inventories: null }", "expected"),
        ("  - { users: ana, may: run, areas: null }", "expected"),
        ("  - { users: ana, may: run, areas: db/health }", "invalid area"),
        (format!("  - {{ users: ci, may: run }}\n{}", token(", user: ana")).as_str(), "acts as `ana`"),
        (token(", user: bob").as_str(), "unknown user `bob`"),
        (token(&format!(" }}, cd: {{ sha256: {hash}")).as_str(), "has the same token"),
        ("tokens: { ci: { sha256: hunter2 } }", "64 hexadecimal digits"),
        ("listen: localhost", "an IP address and a port"),
        ("listen: 192.0.2.1:443", "other machines can reach"),
        ("url: http://refloat.example", "an https URL"),
        ("url: https://example.com/refloat?a=b", "a plain path"),
        ("proxy: 10.0.0.0/33", "or a network"),
        ("proxy: 10.0.0.1", "needs `url`"),
        ("oidc: { issuer: 'http://sso.example', client_id: a }", "an https URL"),
        ("oidc: { client_secret: hunter2, issuer: 'https://sso.example', client_id: a }", "cannot be written"),
        ("limits: { connections: 0 }", "at least 1"),
        ("limits: { session: 9999d }", "1s to 365d"),
    ] {
        let (code, said) = run(&team(line), &["validate"]);
        assert!(code == 3 && said.contains("serve.yaml:5:") && said.contains(words), "{line}\n{said}");
        assert!(!said.contains("hunter2") && !said.contains("$argon2"), "{said}");
    }
    let (code, said) = run(&Team::new("users: { ana: { password: hunter2 } }"), &["validate"]);
    assert!(code == 3 && said.contains("refloat serve password") && !said.contains("hunter2"), "{said}");
}

#[test]
fn the_documented_settings_are_valid_and_fit_the_schema() {
    let team = Team::bare();
    let schema: Value = serde_json::from_str(&run(&team, &["schema", "serve"]).1).expect("JSON");
    let schema = jsonschema::validator_for(&schema).expect("a schema");
    let examples: Vec<&str> = include_str!("../../../docs/access.md").split("# serve.yaml\n").skip(1).collect();
    assert_eq!(examples.len(), 2);
    for text in examples.into_iter().map(|rest| between(rest, "", "```")) {
        team.write("serve.yaml", text);
        let (code, said) = run(&team, &["validate", "serve.yaml"]);
        assert_eq!(code, 0, "{said}");
        assert!(schema.is_valid(&serde_yaml_ng::from_str::<Value>(text).expect("YAML")), "{text}");
    }
    for wrong in
        [json!({ "roles": [{ "users": "a", "may": "fly" }] }), json!({ "tls": { "cert": "a" } }), json!({ "x": 1 })]
    {
        assert!(!schema.is_valid(&wrong), "{wrong}");
    }
}

#[test]
fn settings_are_read_as_editors_save_them() {
    let text = format!("\u{feff}{}", settings("").replace("ana:", "zoë:").replace('\n', "\r\n"));
    let utf16 = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect::<Vec<u8>>();
    for bytes in [text.as_bytes().to_vec(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
        let team = Team::bare();
        fs::write(team.path("serve.yaml"), bytes).expect("written");
        assert_eq!(run(&team, &["validate", "serve.yaml"]).0, 0);
        let server = team.serve(&[]);
        assert_eq!(Client::new(&server.url).log_in("zoë", PASSWORD).status, 303);
    }
}
