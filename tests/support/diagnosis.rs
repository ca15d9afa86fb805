//! A small system for diagnoses: its survey reports what the test has written to `found.json`.

use serde_json::{Value, json};

use super::TestEnv;

const SURVEY: &str = "runbook: web/survey
risk: read-only
applies_to: { group: web }
params:
  servers: { type: hosts, default: web }
  token: { type: secret, optional: true }
steps:
  - id: see
    hosts: controller
    gather: { all: { command: 'echo read >> HERE/reads; cat HERE/found.json', parse: json } }
  - { id: reach, hosts: servers, reach: best-effort, gather: { name: { command: echo } } }
outputs:
  state: outputs.see.all.state
  summary: outputs.see.all.summary
  hosts: outputs.see.all.hosts
  causes: outputs.see.all.causes
  risks: outputs.see.all.risks
  stopped: outputs.see.all.stopped
  lost: outputs.see.all.lost
  # channels get only those words of a summary that the survey has written
  summaries: '\"There is no leader. The disks are full.\"'
";

/// Its symptom holds with any params, also rehearsed ones.
const START: &str = "runbook: web/start
risk: reversible
params:
  stopped: { type: hosts, min: 1 }
rehearse: { params: { stopped: web-1 } }
diagnose:
  survey: web/survey
  rank: start
  when: not (empty found.stopped)
  params: { stopped: '{{found.stopped}}' }
  does: Start {{join found.stopped}}
steps:
  - { id: outage, symptom: { that: gt (len targets.stopped) 0 } }
  - { id: start, hosts: stopped, run: touch HERE/started, undo: none, why: a test }
";

/// Its name sorts first, and its rank last.
const FORCE: &str = "runbook: web/force
risk: destructive
params:
  servers: { type: hosts, default: web }
  lost: { type: hosts, min: 1 }
  note: { type: string, optional: true }
  discard: { type: bool, default: false }
  token: { type: secret, optional: true }
rehearse: { params: { lost: web-2 } }
diagnose:
  - survey: web/survey
    rank: force
    when: [ 'eq found.state \"outage\"', not (empty found.lost) ]
    params: { lost: '{{found.lost}}', discard: false, note: null }
    does: Go on without {{join found.lost}}
    loses: writes that only they have
    loses_hosts: found.lost
steps:
  - { id: outage, symptom: { that: gt (len targets.lost) 0 } }
  - { id: agree, confirm: { message: Sure?, type: force } }
  - { id: force, hosts: 'servers:!lost', run: 'echo {{join targets.lost}} > HERE/forced', undo: none, why: a test }
";

/// Writes the runbooks `web/survey`, `web/start` and `web/force`. The inventory needs a group `web` with `web-1` and `web-2`.
pub fn write_runbooks(env: &TestEnv) {
    for (name, text) in [("survey", SURVEY), ("start", START), ("force", FORCE)] {
        env.write(&format!("runbooks/web/{name}.yaml"), &text.replace("HERE", &env.root().display().to_string()));
    }
    found(env, &json!({}));
}

/// Sets what the survey finds; other outputs are those of a healthy system.
pub fn found(env: &TestEnv, outputs: &Value) {
    let mut all = json!({ "state": "healthy", "summary": "All is well.", "hosts": [], "causes": {}, "risks": {}, "stopped": [], "lost": [] });
    for (name, value) in outputs.as_object().expect("a map") {
        all[name] = value.clone();
    }
    env.write("found.json", &all.to_string());
}

/// An outage for which only `web/force` fits.
pub fn lose(env: &TestEnv, hosts: &[&str]) {
    found(env, &json!({ "state": "outage", "summary": "There is no leader.", "lost": hosts }));
}
