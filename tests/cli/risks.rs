//! Risks in `diagnose` and `check`: how they show, their exit codes, and how they are accepted.

use serde_json::{Value, json};

use crate::support::diagnosis::{found, write_runbooks};
use crate::support::{TestEnv, manual, without_inventory};

/// `web-1` and `web-2` are this machine. The vars are those of all hosts, and of `web-2`.
fn inventory(env: &TestEnv, all: &str, second: &str) {
    let connect = |n: u8| format!("connect: {{ via: exec, command: [env, N={n}] }}");
    let hosts = format!("hosts: {{ web-1: {{ {} }}, web-2: {{ {}, vars: {{ {second} }} }} }}", connect(1), connect(2));
    let rest = format!("groups: {{ web: {{ hosts: 'web-*' }} }}\nvars: {{ {all} }}");
    env.write("i.yaml", &format!("inventory: shop\n{hosts}\n{rest}\n"));
}

fn with(risks: &Value) -> TestEnv {
    let env = TestEnv::with_runbook("");
    inventory(&env, "", "");
    write_runbooks(&env);
    found(&env, &json!({ "risks": risks }));
    env
}

fn ending() -> Value {
    json!({
        "key_ends": {
            "hosts": ["web-1", "web-2"], "message": "A key ends.", "remedy": "Renew it.",
            "date": "2030-01-01T00:00:00Z", "figure": 2.5, "unit": "days", "spoils": "web/force",
        },
        "full": "",
    })
}

#[track_caller]
fn document(env: &TestEnv, code: i32, line: &str) -> Value {
    serde_json::from_str(&env.ends(code, &format!("{line} -i i.yaml --output json")).out).expect("JSON")
}

#[test]
fn risk_changes_no_state() {
    let env = with(&ending());
    let said = env.ends(0, "diagnose -i i.yaml").out;
    assert!(
        said.starts_with("✓ healthy") && said.contains("! Risk key_ends on web-1, web-2: A key ends.\n  Renew it.\n"),
        "{said}"
    );
    let wanted = json!([{
        "code": "key_ends", "hosts": ["web-1", "web-2"], "message": "A key ends.", "remedy": "Renew it.",
        "date": "2030-01-01T00:00:00Z", "figure": 2.5, "unit": "days", "spoils": ["web/force"], "accepted": null,
    }]);
    let diagnosis = document(&env, 0, "diagnose");
    let check = document(&env, 0, "check");
    assert_eq!([&diagnosis["risks"], &diagnosis["surveys"][0]["risks"], &check["surveys"][0]["risks"]], [&wanted; 3]);
    assert_eq!(check["ready"], true);
}

#[test]
fn flag_fails_on_a_risk() {
    for (risks, code) in
        [(ending(), 1), (json!({ "full": { "unchecked": "no answer" } }), 1), (json!({ "full": [] }), 0)]
    {
        let env = with(&risks);
        for verb in ["diagnose", "check"] {
            env.ends(code, &format!("{verb} -i i.yaml --fail-on-risk"));
        }
    }
    let env = with(&json!({}));
    env.ends(1, "check web/force -i i.yaml -p lost=web-1 --fail-on-risk").is(1, "no survey has run");
    found(&env, &json!({ "state": "unknown" }));
    env.ends(1, "check -i i.yaml --fail-on-risk");
}

#[test]
fn check_is_brief_and_names_the_spoiled_recovery() {
    let mut risks = ending();
    for code in ["a", "b", "c", "d"] {
        risks[code] = "Long. ".repeat(99).into();
    }
    risks["e"] = json!({ "unchecked": "no answer" });
    let env = with(&risks);
    for line in ["check -i i.yaml", "readiness"] {
        let said = env.ends(0, line).out;
        assert_eq!(said.lines().filter(|line| line.starts_with("  ! ")).count(), 3, "{said}");
        assert!(said.contains("2 more; 1 not checked") && said.contains("It could start, but: A key ends."), "{said}");
        assert!(said.lines().any(|line| line.starts_with("! web/force") && line.contains("at risk")), "{said}");
    }
}

#[test]
fn trouble_gets_one_line_of_risks() {
    let env = with(&json!({}));
    found(&env, &json!({ "state": "outage", "risks": ending() }));
    let said = env.ends(1, "diagnose -i i.yaml").out;
    assert!(said.contains("Risk on web-1, web-2: A key ends.\n") && !said.contains("Renew"), "{said}");
}

#[test]
fn accepted_risk_stays_visible() {
    let env = with(&ending());
    inventory(&env, "", "web_accepted_risks: { key_ends: 'Soon \"gone\"' }");
    let risks = document(&env, 1, "diagnose --fail-on-risk")["risks"].take();
    let sides = json!([risks[0]["hosts"], risks[0]["accepted"], risks[1]["hosts"], risks[1]["accepted"]]);
    assert_eq!(sides, json!([["web-1"], null, ["web-2"], "Soon \"gone\""]));
    env.ends(0, "check -i i.yaml --textfile m.prom");
    let metrics = without_inventory(&env.read("m.prom"));
    for series in [
        r#"refloat_risk{survey="web/survey",code="key_ends",host="web-1",accepted="false"} 1"#,
        r#"refloat_risk{survey="web/survey",code="key_ends",host="web-2",accepted="true"} 1"#,
        r#"refloat_risk_timestamp_seconds{survey="web/survey",code="key_ends",host="web-1",accepted="false"} 1893456000"#,
        r#"host="web-1",accepted="false",unit="days"} 2.5"#,
    ] {
        assert!(metrics.contains(series), "{series}: {metrics}");
    }
    inventory(&env, "web_accepted_risks: { key_ends: Soon gone, full: Never }", "");
    env.ends(0, "diagnose -i i.yaml --fail-on-risk").is(0, "Accepted: key_ends (Soon gone)");
    assert!(!env.ends(0, "check -i i.yaml --fail-on-risk").out.contains("risk"));
}

#[test]
fn wrong_acceptance_is_an_error() {
    let env = with(&ending());
    for (value, error) in [
        (
            "{ key_end: Soon gone }",
            "`web_accepted_risks` of web-1: there is no risk `key_end`; did you mean `key_ends`?",
        ),
        ("{ key_ends: true }", "`key_ends` needs a reason"),
        ("{ key_ends: ' ' }", "`key_ends` needs a reason"),
        ("[ key_ends ]", "expected a reason for each code"),
    ] {
        inventory(&env, &format!("web_accepted_risks: {value}"), "");
        for verb in ["diagnose", "check"] {
            let said = env.ends(3, &format!("{verb} -i i.yaml"));
            assert!(said.err.matches(error).count() == 1 && said.out.contains("A key ends."), "{said:?}");
        }
    }
}

#[test]
fn wrong_entry_is_an_error() {
    for (entry, error) in [
        (json!({ "mesage": "x" }), "it has no key `mesage`"),
        (json!({ "remedy": "x" }), "expected a text as its `message`"),
        (json!({ "message": "x", "date": "soon" }), "RFC 3339"),
        (json!(7), "found a whole number"),
    ] {
        with(&json!({ "odd": entry })).ends(3, "diagnose -i i.yaml").is(3, error);
    }
}

#[test]
fn example_of_the_manual_works() {
    let env = TestEnv::with_runbook("");
    let page = manual::read("docs/risks.md");
    let (_, survey) = page.blocks().into_iter().find(|(language, _)| *language == "yaml").expect("an example");
    let mend = "runbook: queue/mend\nrisk: read-only\ndiagnose: { survey: queue/survey, rank: start, does: Mend }\n";
    env.write("runbooks/queue/mend.yaml", &format!("{mend}steps: [{{ id: say, note: Hello }}]\n"));
    env.write("i.yaml", "inventory: shop\nconnect: { via: local }\nhosts: { web-01: {} }\n");
    let diagnosis = |old: &str, new: &str| {
        env.write("runbooks/queue/survey.yaml", &survey.replace(old, new));
        document(&env, 0, "diagnose")
    };
    let risk = &diagnosis("< 20", "< 101")["risks"][0];
    assert!(risk["hosts"] == json!(["web-01"]) && risk["figure"].is_number(), "{risk}");
    assert_eq!(diagnosis("< 20", "< 0")["risks"], json!([]));
}

#[test]
fn backups_may_lie_on_the_controller() {
    let env = TestEnv::with_runbook("");
    let hosts = "hosts: { a: { connect: { via: exec, command: ['false'] } } }\ngroups: { etcd: { hosts: a } }";
    let file = env.path("backups/etcd.db").display().to_string();
    let codes = |vars: &str| {
        env.write("i.yaml", &format!("inventory: shop\n{hosts}\nvars: {{ {vars} }}\n"));
        let risks = document(&env, 1, "diagnose")["risks"].take();
        risks.as_array().expect("a list").iter().map(|it| it["code"].to_string()).collect::<String>()
    };
    let both = [format!("etcd_backup: {file}"), format!("etcd_backups: {file}, etcd_backups_on: controller")];
    assert_eq!([codes(""), codes(&both[0]), codes(&both[1])], ["", "\"backup_missing\"", "\"backup_missing\""]);
    env.write("backups/etcd.db", "x");
    assert_eq!([codes(&both[0]), codes(&both[1])], ["", ""]);
}

#[test]
fn mistake_in_a_backup_var_stops_no_diagnosis() {
    let env = TestEnv::with_runbook("");
    let hosts = "hosts: { a: { connect: { via: exec, command: ['false'] } } }\ngroups: { etcd: { hosts: a } }";
    for var in ["etcd_backups: [/a, /b]", "etcd_backups: ~/b", "etcd_backups_on: a", "etcd_backups_max_age: 86400"] {
        env.write("i.yaml", &format!("inventory: shop\n{hosts}\nvars: {{ {var} }}\n"));
        let unchecked = document(&env, 1, "diagnose")["unchecked_risks"].to_string();
        let name = var.split(':').next().expect("a name");
        assert!(unchecked.contains(&format!("the var `{name}` must be")), "{unchecked}");
    }
}
