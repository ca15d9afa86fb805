//! A fixture for tests of `readiness` and `runs`: a workspace with past runs.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use refloat::base::ids::RunId;
use refloat::journal::{ChainHead, Journal};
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

/// Asks the journal of a state folder, also from an asynchronous test.
fn ask<T: Send>(state: &Path, question: impl AsyncFnOnce(&Journal) -> T + Send) -> T {
    let answer = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(question(&Journal::read(state).expect("a journal")))
    };
    std::thread::scope(|scope| scope.spawn(answer).join().expect("no panic"))
}

/// The events of a run as JSON, packed or not.
pub fn events(state: &Path, run: &str) -> Vec<String> {
    let run = RunId::parse(run).expect("an ID");
    let events = ask(state, async |journal| journal.events(&run).await.expect("events"));
    events.iter().map(|event| serde_json::to_string(event).expect("JSON")).collect()
}

/// Adds each run to a state folder as a plain file, so that a search for secrets also covers what is compressed.
pub fn unpacked(state: &Path) -> &Path {
    ask(state, async |journal| {
        for run in journal.ids(usize::MAX).await.expect("runs") {
            fs::write(state.join(format!("{run}.refloat")), journal.export(&run).await.expect("a run"))
                .expect("a file");
        }
    });
    state
}

/// The bytes that a folder takes on its disk.
pub fn size(path: &Path) -> u64 {
    let inside = fs::read_dir(path).into_iter().flatten().flatten().map(|entry| size(&entry.path()));
    path.metadata().map_or(0, |own| own.blocks() * 512) + inside.sum::<u64>()
}

/// Copies a run as a version without an index would write it. IDs that begin with `d` become drills.
pub fn copy(env: &TestEnv, run: &str, id: &str, day: &str, seconds: i64) {
    let events = events(&env.path("state"), run);
    let mut db = sql(env);
    let all = db.transaction().expect("begins");
    let start = format!("{day}T03:00Z").parse::<jiff::Timestamp>().expect("a day").as_millisecond();
    let mut head = ChainHead::start(&RunId::parse(id).expect("an ID"));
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
