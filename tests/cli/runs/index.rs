//! The index of runs and the documents, in journals of any age.

use std::fs;
use std::sync::Arc;

use refloat::base::clock::SystemClock;
use refloat::base::ids::RunId;
use refloat::base::secret::Redactor;
use refloat::event::{EventKind, RunTakeover};
use refloat::journal::{Journal, MemoryStore};
use serde_json::json;

use crate::support::TestEnv;
use crate::support::history::{copy, env, has, ids, json, sql};

const RUN: &str = "run runbooks/one.yaml -i i.yaml";

pub fn open(env: &TestEnv) -> Journal {
    Journal::open(&env.path("state"), Arc::new(SystemClock::default()), Redactor::default()).expect("opens")
}

fn number(env: &TestEnv, query: &str) -> i64 {
    sql(env).query_row(query, [], |row| row.get(0)).expect("a number")
}

#[test]
fn a_journal_without_an_index_gets_one_and_keeps_its_format() {
    let env = env();
    env.ends(0, "check -i i.yaml");
    let earlier = "DROP TRIGGER event_added; DROP TRIGGER event_changed; DROP TRIGGER event_deleted;
        DROP TABLE runs; DROP TABLE stale_runs; DROP TABLE documents";
    sql(&env).execute_batch(earlier).expect("the tables of an earlier version");
    env.ends(0, "readiness");
    let run = &ids(&env, "runs")[0];
    for n in 10..40 {
        copy(&env, run, &format!("00{n}"), "2020-01-01", n);
    }
    let folded = json(&env, 0, "runs -n 99");
    assert_eq!(["SELECT count(*) FROM runs", "PRAGMA user_version"].map(|query| number(&env, query)), [31, 2]);
    assert_eq!(json(&env, 0, "runs -n 99"), folded);
    copy(&env, run, "0038a", "2020-01-01", 1);
    sql(&env).execute("UPDATE runs SET json = '{}' WHERE run = '0038'", []).expect("a row of another version");
    assert_eq!(ids(&env, "runs -n 5"), [run, "0039", "0038a", "0038", "0037"]);
}

#[tokio::test]
async fn a_row_follows_its_run_through_a_duty_and_an_import() {
    let other = env();
    let env = env();
    env.ends(0, RUN);
    let ended = json(&env, 0, "runs");
    let id = ids(&env, "runs").remove(0);
    env.ends(0, &format!("runs --export {id} file"));
    other.ends(0, &format!("runs --import {}/file", env.root().display()));
    assert_eq!(json(&other, 0, "runs"), ended);
    let journal = open(&env);
    let run = RunId::parse(&id).expect("an ID");
    let end: EventKind = journal.events(&run).await.expect("events").pop().expect("an end").kind;
    let duty: RunTakeover =
        serde_json::from_value(json!({ "operator": "", "controller": "", "version": "", "verb": "duty" }))
            .expect("a session");
    let log = journal.resume(&run, duty).await.expect("resumes");
    assert!(json(&env, 0, "runs")[0]["millis"].is_null());
    log.record(vec![end]).await.expect("ends");
    assert_eq!(json(&env, 0, "runs")[0]["millis"], ended[0]["millis"], "a duty is no part of the duration");
}

#[tokio::test]
async fn documents_and_runs_survive_a_damaged_index() {
    let env = env();
    env.ends(0, RUN);
    let before = json(&env, 0, "runs");
    let in_memory = Journal::in_memory(&env.path("other"), MemoryStore::default(), Arc::new(SystemClock::default()));
    let wanted = [("a".to_owned(), json!(3)), ("b".to_owned(), json!(1))];
    for journal in [open(&env), in_memory.expect("opens")] {
        for (kind, key, value) in [("k", "b", 1), ("k", "a", 2), ("k", "a", 3), ("k", "c", 4), ("other", "c", 5)] {
            journal.put(kind, key, &json!(value)).await.expect("stored");
        }
        journal.remove("k", "c").await.expect("removed");
        assert_eq!(journal.documents("k").await.expect("read"), wanted);
        assert_eq!(journal.get("k", "c").await.expect("read"), None);
        assert_eq!(journal.get("other", "c").await.expect("read"), Some(json!(5)));
    }
    let page = number(&env, "SELECT rootpage - 1 FROM sqlite_schema WHERE name = 'runs'");
    let file = env.path("state/journal.db");
    let mut bytes = fs::read(&file).expect("a file");
    bytes[usize::try_from(page).expect("a page") * 4096] = 0xff;
    fs::write(&file, bytes).expect("a file");
    assert_eq!(json(&env, 0, "runs"), before);
    has(&env.ends(0, "runs --repair").out, "1 of 1 runs are intact");
    assert_eq!(json(&env, 0, "runs"), before);
    assert_eq!(open(&env).documents("k").await.expect("read"), wanted);
}
