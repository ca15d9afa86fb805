//! A fixture for tests of `readiness` and `runs`: a workspace with past runs.

use std::fs;

use refloat::base::ids::RunId;
use refloat::journal::Head;
use rusqlite::Connection;
use serde_json::Value;

use super::TestEnv;

/// A runbook that is ready while the file `flag` exists.
pub fn book(env: &TestEnv, name: &str, head: &str) {
    let guard = format!("{{ path: {}/flag, message: only 12 KiB are free }}", env.root().display());
    let text = format!(
        "runbook: t/{name}\nrisk: read-only\n{head}\nsteps:\n  - {{ id: room, hosts: a-1, require: {guard} }}\n"
    );
    env.write(&format!("runbooks/{name}.yaml"), &text);
}

/// With the runbook `t/one`, which is ready.
pub fn env() -> TestEnv {
    let env = TestEnv::with_runbook("");
    fs::create_dir(env.path("runbooks")).expect("a folder");
    book(&env, "one", "");
    env.write("flag", "");
    env
}

pub fn block(env: &TestEnv) {
    fs::remove_file(env.path("flag")).expect("the flag");
}

pub fn json(env: &TestEnv, code: i32, words: &str) -> Value {
    serde_json::from_str(&env.ends(code, &format!("{words} --output json")).out).expect("JSON")
}

pub fn ids(env: &TestEnv, words: &str) -> Vec<String> {
    let runs = json(env, 0, words);
    runs.as_array().expect("runs").iter().map(|run| run["run"].as_str().expect("an ID").to_owned()).collect()
}

pub fn sql(env: &TestEnv) -> Connection {
    Connection::open(env.path("state/journal.db")).expect("opens")
}

#[track_caller]
pub fn has(text: &str, part: &str) {
    let squeezed = text.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    assert!(squeezed.contains(part), "no `{part}` in:\n{text}");
}

/// Copies a run as a version without an index would write it. IDs that begin with `d` become drills.
pub fn copy(env: &TestEnv, run: &str, id: &str, day: &str, seconds: i64) {
    let mut db = sql(env);
    let all = db.transaction().expect("begins");
    let events: Vec<String> = {
        let mut select = all.prepare("SELECT json FROM events WHERE run = ?1 ORDER BY seq").expect("selects");
        select.query_map([run], |row| row.get(0)).expect("rows").collect::<Result<_, _>>().expect("rows")
    };
    let start = format!("{day}T03:00Z").parse::<jiff::Timestamp>().expect("a day").as_millisecond();
    let mut head = Head::start(&RunId::parse(id).expect("an ID"));
    for (event, seq) in events.iter().zip(1..) {
        let mut event: Value = serde_json::from_str(&event.replace(run, id)).expect("JSON");
        event["at"] = (if seq == 1 { start } else { start + seconds * 1000 }).into();
        if seq == 1 && id.starts_with('d') {
            (event["origin"], event["reason"]) = (Value::Null, "drill t/one".into());
        }
        head = head.next(&event.to_string());
        let row = rusqlite::params![id, seq, event.to_string(), head.digest.to_string()];
        all.execute("INSERT INTO events (run, seq, json, head) VALUES (?1, ?2, ?3, ?4)", row).expect("inserts");
    }
    all.commit().expect("commits");
}
