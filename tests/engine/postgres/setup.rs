//! First use of a store: the URL, TLS, the schema and existing history.

use std::fs;
use std::path::Path;

use refloat::journal::{DrillResult, JournalLocation};
use serde_json::json;

use super::events::{at, begin, open};
use super::team::{Process, Team};
use crate::support::closed;
use crate::support::postgres::PASSWORD;

const TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests");

#[test]
fn processes_that_start_together_make_one_schema_and_refuse_a_newer_one() {
    let Some(team) = Team::new() else { return };
    let location = at(&team.store.url());
    std::thread::scope(|scope| {
        for _ in 0..6 {
            scope.spawn(|| open(&location));
        }
    });
    assert_eq!(team.store.sql("SELECT DISTINCT schemaname FROM pg_tables WHERE tableowner = 'team'"), "refloat");
    team.on("one", "report").ends(6, "there are no runs in postgres://127.0.0.1");
    team.store.sql("INSERT INTO refloat.formats VALUES (2)");
    team.on("one", "runs").ends(6, "newer refloat (format 2");
}

#[test]
fn the_url_chooses_tls_and_its_password_never_shows() {
    let Some(team) = Team::new() else { return };
    let url = team.store.url();
    let tls = format!("{TESTS}/fixtures/tls");
    let runs = |url: &str| Process::start(team.command("one", "runs -vv").env("REFLOAT_STORE", url));
    team.on("one", "runs --help").ends(0, "REFLOAT_STORE");
    team.on("one", "runs --repair").ends(2, "--store ''");
    for (wrong, words) in [
        (url.replace('@', "x@"), "password authentication failed"),
        (url.replace("postgres://", "mysql://"), "expected postgres://"),
        (url.replace("team:", &format!("127.0.0.1:{}/", team.store.port)), "percent-encoded"),
        (format!("{url}?pasword={PASSWORD}"), "unknown parameter `pasword`"),
        (format!("{url}?sslmode={PASSWORD}"), "verify-full"),
        (format!("{url}?sslmode=require"), "does not support TLS"),
    ] {
        runs(&wrong).ends(6, words);
    }
    let without = url.replace(&format!(":{PASSWORD}"), "");
    Process::start(team.command("one", "runs").env("REFLOAT_STORE", without).env("PGPASSWORD", PASSWORD))
        .ends(0, "No runs");

    let install = |from: &str, to: &str| {
        fs::write(team.store.path().join(from), fs::read(format!("{tls}/{from}")).unwrap()).unwrap();
        team.store.run("/usr/bin/install", &["-m", "600", from, to]);
    };
    let serve = |certificate: &str| {
        install(certificate, "data/server.crt");
        team.store.run("pg_ctl", &["restart", "-l", "log", "-o", "-c ssl=on"]);
    };
    let with = |query: &str| runs(&format!("{url}?{}", query.replace("TLS", &tls)));
    let rules = |method: &str| {
        fs::write(team.store.path().join("data/pg_hba.conf"), format!("hostssl all all 127.0.0.1/32 {method}\n"))
    };
    install("server.key", "data/server.key");
    rules("scram-sha-256").unwrap();
    serve("server.pem");
    with("sslmode=verify-full&sslrootcert=TLS/ca.pem").ends(0, "No runs yet");
    with("sslmode=verify-full").ends(6, "certificate");
    with("sslmode=verify-full&sslrootcert=TLS/ca.pem&host=db.example&hostaddr=127.0.0.1").ends(6, "not valid for name");
    let mut trusting = team.command("one", "runs");
    trusting.env("REFLOAT_STORE", format!("{url}?sslmode=require&sslrootcert={tls}/other.pem"));
    Process::start(trusting.env("SSL_CERT_FILE", format!("{tls}/ca.pem"))).ends(6, "not signed by an authority in");

    rules("password").unwrap();
    serve("self-signed.pem");
    with("sslmode=verify-full&sslrootcert=TLS/self-signed.pem").ends(0, "No runs yet");
    with("sslmode=require&sslrootcert=TLS/ca.pem").ends(6, "not among the trusted ones");
    serve("version-1.pem");
    with("sslmode=allow").ends(0, "No runs yet");
    with("sslmode=verify-ca&sslrootcert=TLS/ca.pem").ends(6, "X.509 version 1");
}

#[test]
fn of_several_hosts_the_one_that_takes_writes_is_used() {
    let (Some(team), Some(standby)) = (Team::new(), Team::new()) else { return };
    standby.store.sql("ALTER USER team SET default_transaction_read_only = on");
    let (_held, down) = closed(0);
    let others = format!("127.0.0.1:{down},127.0.0.1:{}", standby.store.port);
    team.write(".pgpass", &format!("127.0.0.1:*:postgres:team:{PASSWORD}\n"));
    team.chmod(".pgpass", 0o600);
    let runs = |hosts: &str| {
        let url = format!("postgres://team@{hosts}/postgres?target_session_attrs=read-write&connect_timeout=20");
        Process::start(team.command("one", "runs").env("REFLOAT_STORE", url).env("HOME", team.root()))
    };
    runs(&format!("{others},127.0.0.1:{}", team.store.port)).ends(0, "No runs yet");
    assert!(runs(&others).ends(6, "it is read-only").contains("Connection refused"));
}

#[tokio::test]
async fn what_an_earlier_version_has_stored_is_migrated_once_and_goes_on() {
    let Some(team) = Team::new() else { return };
    crate::engine::stored::copy(&Path::new(TESTS).join("fixtures/stored/0.1"), &team.path(""));
    let drill = |name: &str| DrillResult { drill: name.into(), at: name.into(), ..DrillResult::default() };
    team.write("state/drills.jsonl", &format!("{}\n", json!(drill("earlier"))));
    team.on("state", "runs --migrate --store=").ends(2, "needs a store");
    assert!(team.on("state", "runs --migrate").ends(0, "3 copied and verified").contains("3 of 3 runs"));
    for words in ["runs --output json", "report @1 --verify", "report @2 --format html", "report @3 --as-test", "duty"]
    {
        assert_eq!(team.on("two", words).ends(0, ""), team.on("state", &format!("{words} --store=")).ends(0, ""));
    }
    team.on("state", "resume @1 --store=").ends(4, "exported to postgres://");
    team.on("two", "resume @1").ends(0, "every step is done");
    assert_eq!(team.read("hosts/a/steps"), "first\nsecond\nthird 1\n");
    team.write("hosts/b/there", "");
    team.on("two", "duty @3").ends(0, "b/fence: done");

    let local = open(&JournalLocation::local(&team.path("state")));
    let shared = open(&at(&team.store.url()));
    local.add_drill(&drill("later")).await.unwrap();
    local.put("outbox", "mail", &json!("unsent")).await.unwrap();
    let running = begin(&local, "running").await;
    begin(&local, "damaged").await;
    team.write("state/blobs/damaged/plan", "changed");
    let output = team.on("state", "runs --migrate").ends(4, "0 copied and verified, 3 already there, 2 skipped");
    assert!(output.contains("run damaged is corrupt") && output.contains("run running is running"), "{output}");
    assert!(shared.swap("outbox", "mail", Some(&json!("unsent")), None).await.unwrap());
    drop(running);
    team.on("state", "runs --migrate").ends(4, "1 copied and verified, 3 already there, 1 skipped");
    assert_eq!(shared.get("outbox", "mail").await.unwrap(), None, "what was sent does not come back");
    assert_eq!(shared.drills().await.unwrap(), [drill("earlier"), drill("later")]);
}

#[test]
fn lab_run_says_that_it_drops_the_store() {
    let said = |store: &str| {
        let env = crate::support::TestEnv::new().isolated().with_var("REFLOAT_STORE", store);
        env.refloat(&["lab", "--dir", "no-lab", "run", "--", "true"]).err
    };
    assert!(said("postgres:///team").contains("does not inherit the store") && !said("").contains("store"));
}
