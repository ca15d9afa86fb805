//! `show: true`: output on screen and in every report.

use serde_json::Value;

use crate::support::{Capture as _, TestEnv};

const LOOK: &str = r#"runbook: a/look
risk: read-only
params: { token: { type: secret, env: TOKEN } }
steps:
  - id: look
    hosts: pair
    show: true
    env: { TOKEN: "{{params.token}}" }
    gather:
      odd: { command: "printf '<b>bold</b>\\n```\\n\\033[2Jwiped %s\\n' \"$TOKEN\"" }
      long: { command: seq 1001 1200 }
  - { id: quiet, hosts: pair, gather: { hidden: { command: expr 4700 + 11 } } }
"#;

#[test]
fn gathered_values_are_shown_masked_escaped_and_cut() {
    let env = TestEnv::with_runbook(LOOK).folded().with_var("TOKEN", "s3cret-token");
    for line in
        ["check r.yaml -i i.yaml", "run r.yaml -i i.yaml", "report", "report --format markdown", "report --format html"]
    {
        let said = env.ends(0, line).all();
        for wanted in ["bold", "wiped", "1025\n", "150 lines left out", "1176\n", "--shown"] {
            assert!(said.contains(wanted), "{line}: {wanted:?} is not in {said}");
        }
        for unwanted in ["s3cret", "\u{1b}[2J", "1100\n", "4711\n"] {
            assert!(!said.contains(unwanted), "{line}: {unwanted:?} is in {said}");
        }
    }
    assert!(env.ends(0, "report --format html").out.contains("&lt;b&gt;bold"));
    assert!(env.ends(0, "report --format markdown").out.contains("\n    <b>bold</b>\n    ```\n"));
    assert!(env.ends(0, "report --shown").out.contains("\n1100\n"));
    env.ends(0, "report --verify");
    let report: Value = serde_json::from_str(&env.ends(0, "report --format json").out).expect("JSON");
    assert_eq!(report["shown"].as_array().map(Vec::len), Some(2), "hosts that show the same stand together");
    assert!(env.ends(0, "check r.yaml -i i.yaml --output json").out.contains("150 lines left out"));
}

#[test]
fn a_command_shows_both_streams_also_when_it_fails() {
    let step = "{ id: it, hosts: a-1, show: true, run: 'expr 4700 + 11; expr 4700 + 12 >&2; exit 3' }";
    let env = TestEnv::with_runbook(&format!("runbook: a/b\nrisk: reversible\nsteps: [ {step} ]\n")).folded();
    let said = env.ends(1, "run r.yaml -i i.yaml").out;
    assert!(said.contains("stdout | 4711") && said.contains("stderr | 4712"), "{said}");
    env.write("r.yaml", &format!("runbook: a/b\nrisk: read-only\nsteps: [ {step} ]\n"));
    assert!(env.ends(3, "validate r.yaml").err.contains("`look:"));
}

#[test]
fn failed_gather_shows_all_answers_and_errors() {
    let env = TestEnv::with_runbook(
        "runbook: a/b
risk: read-only
steps:
  - hosts: a-1
    show: true
    gather:
      fails: { command: 'expr 4700 + 11 >&2; exit 3' }
      warns: { command: 'expr 4700 + 12; expr 4700 + 13 >&2' }
      denied: { command: 'expr 4700 + 14 >&2; exit 1', optional: true }
      absent: { read: /no/such/file, optional: true }
",
    )
    .folded();
    for (succeeds, line) in
        [(false, "check r.yaml -i i.yaml"), (false, "run r.yaml -i i.yaml"), (true, "report --shown")]
    {
        let said = env.line(line).capture();
        assert_eq!(said.success(), succeeds, "{said:?}");
        for wanted in
            ["fails (exit 3", "stderr: 4711", "4712\n", "stderr: 4713", "stderr: 4714", "absent (/no/such/file"]
        {
            assert!(said.out.contains(wanted), "{line}: {wanted:?} is not in {}", said.out);
        }
    }
}
