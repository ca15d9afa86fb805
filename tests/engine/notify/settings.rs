//! `refloat.yaml`: its mistakes and its schema.

use serde_json::Value;

use super::team::{ALL, has};
use crate::support::TestEnv;

const NOTE: &str = "runbook: test/note\nrisk: read-only\nsteps: [{ id: say, note: hello }]\n";

/// A channel with one mistake, what is said of it, and whether the schema can see it.
const WRONG: [(&str, &str, bool); 13] = [
    ("slak: { url: 'https://localhost/hunter2' }", "`slack`", true),
    ("only: outage", "exactly one", true),
    ("slack: { url: { env: A } }, webhook: { url: { env: A }, secret: { env: A } }", "exactly one", true),
    ("slack: {}", "`url`", true),
    ("slack: { url: { env: A, file: a } }", "either `env` or `file`", true),
    ("slack: { url: { env: A } }, only: outages", "`outage`", true),
    ("webhook: { url: { env: A }, secret: hunter2 }", "a secret cannot be written", true),
    ("slack: { url: localhost/hunter2 }", "invalid URL", false),
    ("teams: { url: 'https://localhost/a#hunter2' }", "what follows `#`", false),
    ("slack: { url: 'https://localhost/triggers/manual/paths/invoke' }", "a Teams workflow", false),
    ("mail: { host: 'localhost:25', from: a@b.org, to: a@b.org }", "with `port`", false),
    ("mail: { host: localhost, from: a@b.org, to: ops }", "invalid mail address `ops`", false),
    ("mail: { host: localhost, from: a@b.org, to: a@b.org, tls: none, user: a, password: { env: A } }", "TLS", false),
];

#[test]
fn all_mistakes_are_found_at_once_with_their_lines_and_without_secrets() {
    let env = TestEnv::with_runbook(NOTE);
    let channels: Vec<_> = WRONG.iter().enumerate().map(|(n, (keys, ..))| format!("  c{n}: {{ {keys} }}")).collect();
    env.write("refloat.yaml", &format!("\u{feff}notify:\r\n{}", channels.join("\r\n")));
    for line in ["validate refloat.yaml", "validate", "notify --test", "check r.yaml -i i.yaml"] {
        let said = env.ends(3, line);
        for (n, (_, words, _)) in WRONG.iter().enumerate() {
            has(&said.err, &[words]);
            assert_eq!(said.err.matches(&format!("refloat.yaml:{}:", n + 2)).count(), 1, "{words}\n{}", said.err);
        }
        assert!(!said.err.contains("hunter2"), "{}", said.err);
        assert_eq!(said.out.contains("test/note"), line.starts_with("check"), "the check runs all the same");
    }
    let json: Value = serde_json::from_str(&env.ends(3, "check r.yaml -i i.yaml --output json").out).expect("JSON");
    assert_eq!([&json["exit"], &json["checks"][0]["exit"]], [3, 0]);
}

#[test]
fn the_schema_agrees() {
    let schema: Value = serde_json::from_str(&TestEnv::with_runbook("").ends(0, "schema config").out).expect("JSON");
    let accepts = |text: &str| jsonschema::is_valid(&schema, &serde_yaml_ng::from_str::<Value>(text).expect("YAML"));
    assert!(accepts(&ALL.replace("$STARTTLS", "587")));
    for (keys, _, seen) in WRONG {
        assert_eq!(accepts(&format!("notify: {{ a: {{ {keys} }} }}")), !seen, "{keys}");
    }
}

#[test]
fn a_file_of_that_name_without_channels_disturbs_no_check() {
    let env = TestEnv::with_runbook(NOTE);
    for text in [NOTE, "notify:\n  # later\n"] {
        env.write("refloat.yaml", text);
        env.ends(0, "check r.yaml -i i.yaml");
        has(&env.ends(3, "notify --test").err, &["no channels are set"]);
    }
    has(&env.ends(3, "check r.yaml -i i.yaml --config gone.yaml").err, &["cannot read gone.yaml"]);
}
