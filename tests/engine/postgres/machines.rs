//! A run that one machine starts is visible to another, which can continue it.

use std::fs;

use refloat::journal::{JournalError, LockName};
use rustix::process::Signal;

use super::events::{at, begin, id, note, open, unit};
use super::team::{EACH_ONCE, RUN, Team};
use crate::support::lab::namespaces;
use crate::support::postgres::Postgres;
use crate::support::until;

#[test]
fn another_machine_resumes_reports_and_undoes_a_killed_run() {
    let Some(team) = Team::new() else { return };
    let first = team.half_way();
    let run = team.newest("run");
    team.on("two", RUN).ends(4, &format!("`web` is locked by run {run}"));
    team.on("two", "note @1 seen-from-afar").ends(0, "");
    let clients = || team.store.sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'refloat'");
    until("a run has few connections", || ["2", "3", "4"].contains(&clients().as_str()));
    drop(first);
    until("its connections are closed", || clients() == "0");
    team.store.sql("UPDATE refloat.sessions SET heartbeat = now() + interval '1 hour'");
    assert_eq!(team.newest("status"), "cut off", "without a wait for the heartbeat");
    team.write("go", "");
    team.on("two", "resume @1").ends(0, "every step is done");
    assert_eq!(team.read("steps"), EACH_ONCE);
    for (words, expected) in [
        ("report --verify", "intact"),
        ("report --format html", "\n17\n18\n"),
        ("report --as-test", "as it went"),
        ("report --downloads saved", "steps.txt"),
        ("attach", "seen-from-afar"),
        ("why first", "first"),
        ("undo @1 --yes", ""),
        ("check r.yaml -i i.yaml", ""),
        ("readiness", "web/restart"),
    ] {
        team.on("three", words).ends(0, expected);
    }
    assert_eq!(team.read("steps"), format!("{EACH_ONCE}undone\n"));
    let saved =
        fs::read_dir(team.path("saved")).expect("made").flatten().flat_map(|file| fs::read_to_string(file.path()));
    assert_eq!(saved.collect::<Vec<_>>(), ["first\n"]);
    assert!(["one", "two", "three"].iter().all(|state| !team.path(state).exists()));
    assert_eq!(team.store.sql("SELECT count(*) FROM refloat.sessions"), "0");
    team.store.sql("UPDATE refloat.chunks SET bytes = 'x' WHERE file = 'output'");
    team.on("three", &format!("report {run} --verify")).ends(1, "missing or changed");
}

#[test]
fn a_frozen_process_loses_its_run_and_leaves_the_hosts_to_its_successor() {
    let Some(team) = Team::new() else { return };
    let frozen = team.half_way();
    let run = id(&team.newest("run"));
    let journal = open(&at(&team.store.url()));
    let runtime = tokio::runtime::Runtime::new().expect("starts");
    let is_alive = || runtime.block_on(async { journal.alive(&run).await }).expect("answers");
    frozen.signal(Signal::STOP);
    assert!(is_alive());
    until("it counts as dead", || !is_alive());
    let successor = team.on("two", "resume @1");
    let locked = || team.read(".refloat/lock").starts_with(&format!("{run}.2 "));
    until("the successor has the host", locked);
    frozen.signal(Signal::CONT);
    frozen.ends(5, "has lost its locks");
    assert!(locked() && team.path(&format!(".refloat/{run}")).exists() && is_alive());
    team.write("go", "");
    successor.ends(0, "every step is done");
    assert_eq!(team.read("steps"), EACH_ONCE);
    team.on("three", "report --verify").ends(0, "intact");
}

#[tokio::test]
async fn who_has_lost_one_lock_gets_no_permit_and_frees_nothing() {
    let Some(server) = Postgres::start() else { return };
    let one = open(&at(&server.url()));
    let other = open(&at(&server.url()));
    let web = LockName::Runbook("web");
    let lock = one.try_lock(web, "r1").await.unwrap();
    let log = begin(&one, "r1").await;
    // in place of 15 s without a heartbeat
    let dead = server.sql("SELECT id FROM refloat.sessions");
    server.sql(&format!(
        "CREATE OR REPLACE FUNCTION refloat.lives(session refloat.sessions) RETURNS boolean
         LANGUAGE sql AS $$ SELECT session.id <> '{dead}' $$"
    ));
    let _taken = other.try_lock(web, "r2").await.unwrap().expect("its holder is dead");
    assert!(matches!(log.start(unit("r1")).await, Err(JournalError::Fenced)));
    assert!(matches!(log.start(Vec::new()).await, Err(JournalError::Fenced)));
    // the same process can take the run again, and its old log stays fenced
    one.note(&id("r1"), "ada", "new").await.unwrap();
    assert!(matches!(log.record(note("old")).await, Err(JournalError::Fenced)));
    drop((lock, log));
    assert_eq!(other.holder(web).await.unwrap().as_deref(), Some("r2"));
    assert_eq!(other.events(&id("r1")).await.unwrap().len(), 3);
}

#[test]
#[ignore = "needs a lab"]
fn a_drill_reaches_the_store_from_its_lab() {
    let Some(team) = namespaces().then(Team::new).flatten() else { return };
    team.write(
        "runbooks/test/mend.yaml",
        "runbook: test/mend\nrisk: reversible\nsteps: [ { id: mend, hosts: a, run: 'true', undo: none, why: a test } ]\n",
    );
    team.write(
        "runbooks/test/mend.drill.yaml",
        "drill: test/mend\nrunbook: test/mend\nlab: { kit: bare, hosts: { a: {} } }\nfaults: []\n",
    );
    team.on("one", "drill").ends(0, "");
    team.on("two", "drill --history").ends(0, "1 of 1");
    team.on("two", "report --verify").ends(0, "intact");
    assert!(!team.path("one/journal.db").exists());
}
