//! Channels get no text from a host's files or output, and still say what is wrong, and where.

use serde_json::Value;

use super::api::answer_question;
use super::notices::Inbox;
use super::server::Team;

const TEXT: &str = "Marten-12";

const SEE: &str = "{ id: see, hosts: web-1, gather: { said: { command: cat ~/said } } }";

fn runbook(team: &Team, name: &str, steps: &str) {
    team.write("web-1/said", &format!("{TEXT}\n"));
    team.write(
        &format!("runbooks/web/{name}.yaml"),
        &format!("runbook: web/{name}\nrisk: reversible\nsteps: [{steps}]\n"),
    );
}

#[track_caller]
fn assert_says(message: &Value, parts: &[&str]) {
    let all = message.to_string();
    assert!(!all.contains(TEXT), "{all}");
    for part in parts {
        assert!(all.contains(part), "{part:?} is not in {all}");
    }
}

#[test]
fn failed_run_names_its_step_and_host() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let first = "{ id: first, hosts: web-1, run: 'touch ~/log', undo: none }";
    let never = format!(
        "watch: {{ log: {}, never: [ {{ line: ten- }} ], expect: [ {{ line: ready }} ] }}",
        team.path("web-1/log").display()
    );
    team.write("web-1/log", "");
    let cases = [
        ("stderr", "run: 'cat ~/said >&2; exit 3', undo: none".to_owned(), "command failed with exit 3"),
        ("log", format!("run: 'cat ~/said >> ~/log', undo: none, {never}"), "has a line of `never`"),
        ("guard", "require: { command: cat ~/said, that: result.value == 'ok' }".to_owned(), "result.value == 'ok'"),
        (
            "over",
            "end: { as: handed-over, message: 'Ask about {{outputs.see.said}} on {{host.name}}' }".to_owned(),
            "Ask about … on web-1",
        ),
    ];
    for (name, step, _) in &cases {
        runbook(&team, name, &format!("{SEE}, {first}, {{ id: last, hosts: web-1, {step} }}"));
    }
    let server = team.serve(&[]);
    for (name, _, expected) in cases {
        let run = server.start_run("ruth", &format!("web/{name}"));
        assert_says(&inbox.message(&format!("web/{name} on default")), &["step `last`", "on web-1", expected, &run]);
    }
}

#[test]
fn question_keeps_the_words_of_its_author() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let said = "{{targets.one.one.outputs.see.said}}";
    let gate = format!(
        "{{ id: sure, confirm: {{ message: 'Drop {said} on {{{{targets.one}}}}?', type: web, approvers: 1 }} }}"
    );
    let drop = format!("{{ id: drop, hosts: web-1, run: 'echo {said}', undo: none }}");
    runbook(&team, "gate", &format!("{SEE}, {gate}, {drop}"));
    runbook(&team, "asks", &format!("{SEE}, {{ id: which, ask: {{ message: 'Keep {said}?' }} }}"));
    for name in ["gate", "asks"] {
        let file = format!("runbooks/web/{name}.yaml");
        team.write(&file, &(team.read(&file) + "targets: { one: web-1 }\n"));
    }
    let server = team.serve(&[]);
    answer_question(&server, &server.start_run("ruth", "web/gate"));
    assert_says(&inbox.message("waits for approval"), &["Drop … on web-1?", "drop on web-1", "/approvals/"]);
    server.start_run("ruth", "web/asks");
    assert_says(&inbox.message("waits for an answer"), &["Keep …?"]);
}

#[test]
fn diagnosis_keeps_the_words_of_its_survey() {
    let (mut inbox, team, _silent) = Inbox::with_team("watch: { for: 0s, healthy: 1s }");
    team.write("web-1/said", TEXT);
    let survey = format!(
        "runbook: app/survey
risk: read-only
steps:
  - {SEE}
  - id: causes
    hosts: web-1
    causes: [ {{ code: stuck, when: 1 < 2, message: 'The log of {{{{host.name}}}} says {{{{outputs.see.said}}}}' }} ]
targets: {{ one: web-1 }}
outputs:
  state: '\"outage\"'
  summary: concat('No orders since ', targets.one.one.outputs.see.said)
  causes: targets.one.one.outputs.causes
  queue: targets.one.one.outputs.see.said
"
    );
    team.write("runbooks/app/survey.yaml", &survey);
    let mend = "runbook: app/mend
risk: read-only
params: { queue: { type: string, default: orders } }
diagnose: { survey: app/survey, rank: start, params: { queue: '{{found.queue}}' }, does: 'Empty {{found.queue}}' }
steps: [{ id: down, symptom: { that: 1 < 2 } }]
";
    team.write("runbooks/app/mend.yaml", mend);
    let _server = team.serve(&[]);
    let parts = ["No orders since …", "stuck: The log of web-1 says …", "Recovery: Empty …", "Recommended: app/mend"];
    assert_says(&inbox.message("Outage on default"), &parts);
}

#[test]
fn check_tells_channels_and_hooks_what_was_expected() {
    let (mut inbox, team, _silent) = Inbox::with_team("");
    let file = team.path("web-1/said").display().to_string();
    let steps = [
        format!("{{ id: file, hosts: web-1, require: {{ read: {file}, that: result.value == 'ok' }} }}"),
        "{ id: own, hosts: web-1, require: { that: outputs.see.said == 'ok', message: 'It says {{outputs.see.said}}' } }".to_owned(),
        "{ id: probe, hosts: web-1, gather: { it: { command: 'cat ~/said >&2; false' } } }".to_owned(),
    ];
    runbook(&team, "blocked", &format!("{SEE}, {}", steps.join(", ")));
    team.write(
        "refloat.yaml",
        &format!(
            "notify:\n{}\n",
            team.read("serve.yaml").lines().find(|line| line.contains("bot:")).expect("the channel")
        ),
    );
    let hook = r#"cat > told; echo "$REFLOAT_CHANGE" >> told"#;
    team.refloat(&["check", "web/blocked", "-i", "inventory.yaml", "--notify", hook]).is(1, TEXT);
    let expected = ["result.value == 'ok'", "It says …", "probe failed: exit 1", "web-1"];
    assert_says(
        &inbox.message("web/blocked is not ready"),
        &[&expected[..], &["step `file`", "refloat report"]].concat(),
    );
    assert_says(&team.read("told").into(), &expected);
}
