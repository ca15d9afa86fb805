//! Stores of earlier server versions still open. Each folder of `tests/fixtures/served` was written by one version through
//! `make.py`.

use std::fs;
use std::path::Path;

use refloat::base::clock::{Clock as _, SystemClock};
use refloat::journal::{Journal, JournalLocation};
use serde_json::{Value, json};

use super::server::{Server, token};
use crate::engine::stored::copy;
use crate::support::history::sql;
use crate::support::postgres::Postgres;
use crate::support::{TestEnv, until};

/// Jobs belong to the folder of their server.
const FOLDER: &str = "refloat-served";

/// Each check of it hears 20 kB that it has never heard before.
const NOISE: &str = "runbook: web/noise
risk: read-only
steps: [ { id: look, hosts: b, gather: { noise: { command: head -c 20000 /dev/urandom | base64 } } } ]
";

#[test]
fn an_earlier_store_goes_on_and_retention_stops_its_growth() {
    let here = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/served"));
    let versions = fs::read_dir(here).expect("a folder").flatten().map(|entry| entry.path());
    let versions: Vec<_> = versions.filter(|version| version.join("local").exists()).collect();
    assert!(!versions.is_empty(), "nothing is stored in {}", here.display());
    for version in versions {
        for database in [None].into_iter().chain(Postgres::start().map(Some)) {
            let _ = fs::remove_dir_all(Path::new("/tmp").join(FOLDER));
            let folder = tempfile::Builder::new().prefix(FOLDER).rand_bytes(0).tempdir_in("/tmp").expect("a folder");
            let store = database.as_ref().map(Postgres::url);
            let env = TestEnv::in_folder(folder).isolated().with_home().with_state();
            let env =
                env.with_var("REFLOAT_STORE", store.clone().unwrap_or_default()).with_var("REFLOAT_WARN_SIZE", "1K");
            copy(&here.join("project"), env.root());
            copy(&version.join(if database.is_some() { "postgresql" } else { "local" }), env.root());
            if let (Some(database), Some(url)) = (&database, &store) {
                fs::copy(version.join("postgresql/store.sql"), database.path().join("store.sql")).expect("a copy");
                database.run("psql", &["-Xq", "-v", "ON_ERROR_STOP=1", "-f", "store.sql", url]);
            }
            as_if_in_place(&JournalLocation { store, ..JournalLocation::local(&env.path("state")) });
            let server = Server::start(&mut env.command(&["serve", "--listen", "127.0.0.1:0"]));
            goes_on(&env, &server);
            warns_of_its_size(&server);
            stops_growing(&env, &server, || size(&env, database.as_ref()));
        }
    }
}

/// Hides that the store is an old copy: no session lasts longer than a year, and no job goes on in another journal.
fn as_if_in_place(location: &JournalLocation) {
    let journal = Journal::write_at(location).expect("it opens");
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        for (key, mut session) in journal.documents("sessions").await.expect("read") {
            session["began"] = json!(SystemClock::default().now());
            journal.put("sessions", &key, &session).await.expect("written");
        }
        for kind in journal.kinds("open job").await.expect("read") {
            for (key, mut job) in journal.documents(&kind).await.expect("read") {
                if job["journal"].is_string() {
                    job["journal"] = json!(journal.identity().await.expect("an identity"));
                    journal.put(&kind, &key, &job).await.expect("written");
                }
            }
        }
    });
}

fn goes_on(env: &TestEnv, server: &Server) {
    let made: Value = serde_json::from_str(&env.read("made.json")).expect("JSON");
    let text = |value: &Value| value.as_str().expect("a text").to_owned();
    let me = server.send("GET", "/api/v1/me", &[("Cookie", &text(&made["cookie"]))], "").expect("an answer");
    assert_eq!(me.json()["name"], "ana");

    let waiting = text(&made["waiting"]);
    let finished = text(&made["finished"]);
    let question = server.wait_for(&format!("/runs/{waiting}/approval"), |_| true)["gate"]["question"].take();
    assert_eq!(env.read("hosts/a/steps"), "before\n");
    let vote = json!({ "question": question, "approved": true, "reason": "I read it" });
    server.post("april", &format!("/runs/{waiting}/votes"), &vote).json();
    for job in made["jobs"].as_array().expect("jobs") {
        let job = server.wait_for(&format!("/jobs/{}", text(job)), |job| job["state"] == "ended");
        assert_eq!(job["exit"], 0, "{job}");
    }
    assert_eq!(env.read("hosts/a/steps"), "before\nafter\n");

    env.ends(0, &format!("undo {finished} --yes"));
    assert_eq!(env.read("hosts/b/marks"), "done\nundone\n");
    for run in [waiting, finished] {
        env.ends(0, &format!("report {run} --verify"));
    }
}

fn warns_of_its_size(server: &Server) {
    let login = format!("Bearer {}", token("vera"));
    let page = |path| server.send("GET", path, &[("Authorization", &login)], "").expect("an answer").body;
    until("the warning", || {
        page("/metrics").lines().any(|line| line.starts_with("refloat_store_low") && line.ends_with(" 1"))
    });
    assert!(page("/").contains("Low on space: the journal in ") && server.output().contains("has grown to"));
}

/// The bytes in use. Both stores reuse the others.
fn size(env: &TestEnv, database: Option<&Postgres>) -> i64 {
    let Some(database) = database else {
        let used = "SELECT (page_count - freelist_count) * 4096 FROM pragma_page_count, pragma_freelist_count";
        return sql(env).query_row(used, [], |row| row.get(0)).expect("a size");
    };
    let tables = ["events", "runs", "chunks", "packs", "bases", "documents"];
    let sums = tables.map(|table| format!("(SELECT coalesce(sum(length(t::text)), 0) FROM refloat.{table} t)"));
    database.sql(&format!("SELECT {}", sums.join(" + "))).parse().expect("a size")
}

fn stops_growing(env: &TestEnv, server: &Server, size: impl Fn() -> i64) {
    env.write("runbooks/web/noise.yaml", NOISE);
    let check = || {
        let job = server.post("ruth", "/checks", &json!({ "runbooks": ["web/noise"] })).json();
        server.wait_for(&format!("/jobs/{}", job["id"].as_str().expect("an ID")), |job| job["state"] == "ended");
    };
    // the first and the last stay, for the board
    let pruned = || {
        server.wait_for("/runs?runbook=web/noise", |page| page["runs"].as_array().is_some_and(|runs| runs.len() == 2));
        server.wait_for("/acts", |page| page["acts"] == json!([]));
    };
    (0..2).for_each(|_| check());
    let before = size();
    check();
    let round = size() - before;
    assert!(round > 15_000, "without retention, a check adds only {round} bytes");

    env.write("serve.yaml", &(env.read("serve.yaml") + "retention: { checks: 0s, acts: 0s }\n"));
    pruned();
    let before = size();
    for _ in 0..3 {
        check();
        pruned();
    }
    assert!(size() - before < round, "from {before} to {} bytes", size());
    assert_eq!(server.get("vera", "/runs?kind=run").json()["runs"].as_array().map(Vec::len), Some(2));
}
