//! The database restarts, disappears, stops answering or loses data.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::future::join_all;
use refloat::journal::{JournalError, JournalLocation, StorePatience};
use rustix::process::Signal;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::events::{at, begin, id, note, open, unit};
use super::team::{EACH_ONCE, Process, RUN, Team};
use crate::support::postgres::Postgres;
use crate::support::proxy::Proxy;
use crate::support::until;

#[test]
fn a_run_rides_out_a_restart_and_never_looks_dead() {
    let Some(team) = Team::new() else { return };
    let run = team.half_way();
    team.on("two", "note @1 told-as-done").ends(0, "");
    team.store.stop();
    team.write("go", "");
    until("it says that it waits", || run.output().contains("waiting up to 30 s for postgres://127.0.0.1"));
    // so that it cannot connect again before it is looked at
    run.signal(Signal::STOP);
    assert_eq!(team.read("steps"), "first\nsecond\n");
    team.store.start_again();
    assert_eq!(team.newest("status"), "running");
    run.signal(Signal::CONT);
    run.ends(0, "every step is done");
    team.store.stop();
    team.store.start_again();
    assert_eq!(team.read("steps"), EACH_ONCE);
    team.on("two", "attach").ends(0, "told-as-done");
    team.on("two", "report --verify").ends(0, "intact");
}

#[tokio::test]
async fn a_long_outage_ends_a_run_safely_and_a_local_journal_works_meanwhile() {
    let Some(team) = Team::new() else { return };
    let server = open(&at(&team.store.url()));
    let log = begin(&server, "0").await;
    let run = team.half_way();
    team.store.stop();
    team.write("go", "");
    assert!(matches!(server.alive(&id("0")).await, Err(JournalError::Postgres { .. })));
    assert!(!team.on("one", RUN).ends(6, "add --store ''").contains("waiting"));
    team.write(
        "look.yaml",
        "runbook: web/look\nrisk: read-only\nsteps: [ { id: look, hosts: a, require: { path: / } } ]\n",
    );
    team.on("one", "run look.yaml -i i.yaml --store=").ends(0, "every step is done");
    Process::start(team.command("one", "runs").env("REFLOAT_STORE", "")).ends(0, "web/look");
    run.ends(5, "continue: refloat resume");
    assert!(matches!(log.lost().await, JournalError::Postgres { .. }));
    assert_eq!(team.read("steps"), "first\nsecond\n");

    team.store.start_again();
    begin(&server, "00").await;
    assert!(log.start(unit("0")).await.is_err());
    // in place of the 15 s in which processes may connect again
    team.store.sql("UPDATE refloat.starts SET reached = reached - interval '15 s'");
    team.on("two", "resume @1").ends(0, "every step is done");
    assert_eq!(team.read("steps"), EACH_ONCE);
}

fn through(port: u16, server: &Postgres) -> JournalLocation {
    at(&server.url().replace(&format!(":{}/", server.port), &format!(":{port}/")))
}

/// Carries a connection, and closes it in place of the answer to every other commit.
async fn lose_answers(mut near: TcpStream, port: u16, commits: Arc<AtomicUsize>) -> std::io::Result<()> {
    let mut far = TcpStream::connect(("127.0.0.1", port)).await?;
    let (mut questions, mut client) = near.split();
    let (mut answers, mut server) = far.split();
    let back = async {
        let mut bytes = vec![0; 1 << 16];
        while let Ok(n @ 1..) = answers.read(&mut bytes).await {
            let commit = bytes[..n].windows(7).any(|word| word == b"COMMIT\0");
            let lost = commit && commits.fetch_add(1, Ordering::SeqCst).is_multiple_of(2);
            if lost || client.write_all(&bytes[..n]).await.is_err() {
                break;
            }
        }
    };
    tokio::select! {
        copied = tokio::io::copy(&mut questions, &mut server) => copied.map(drop),
        () = back => Ok(()),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_commit_without_an_answer_counts_once_and_a_forgotten_one_ends_the_run() {
    let Some(server) = Postgres::start() else { return };
    let direct = open(&at(&server.url()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let lossy = JournalLocation {
        patience: StorePatience::OnceOpen,
        ..through(listener.local_addr().unwrap().port(), &server)
    };
    let port = server.port;
    let commits = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&commits);
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            tokio::spawn(lose_answers(near, port, Arc::clone(&counted)));
        }
    });
    let log = begin(&open(&lossy), "r1").await;
    assert_eq!(log.start(unit("r1")).await.unwrap().len(), 1);
    assert_eq!(direct.verify(&id("r1"), None).await.unwrap(), log.head());
    assert!(commits.load(Ordering::SeqCst) >= 10);
    // as on a standby that was behind
    server.sql("UPDATE refloat.sessions SET commits = 3; DELETE FROM refloat.events WHERE seq > 1");
    assert!(matches!(log.record(note("after a gap")).await, Err(JournalError::Fenced)));
    assert_eq!(direct.verify(&id("r1"), None).await.unwrap().seq, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn reads_of_a_server_end_while_the_database_is_silent_and_work_afterwards() {
    let Some(server) = Postgres::start() else { return };
    let wire = Proxy::to(server.port).await;
    let journal = open(&through(wire.port, &server));
    wire.cut();
    for read in join_all((0..50).map(|_| journal.ids(1))).await {
        let error = read.expect_err("no answer").to_string();
        assert!(error.contains("no answer within 5 s"), "{error}");
    }
    wire.mend();
    assert!(join_all((0..50).map(|_| journal.ids(1))).await.iter().all(Result::is_ok));
    let few = "SELECT count(*) <= 4 FROM pg_stat_activity WHERE application_name = 'refloat'";
    until("it has few connections", || server.sql(few) == "t");
}
