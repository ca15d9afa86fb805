//! A server and its jobs behind `PgBouncer`.

use crate::serve::server::Team;
use crate::support::pgbouncer::PgBouncer;
use crate::support::postgres::Postgres;

#[test]
fn a_busy_server_keeps_to_five_connections_behind_pgbouncer() {
    let Some(postgres) = Postgres::start() else { return };
    let Some(pooler) = PgBouncer::before(&postgres) else { return };
    let team = Team::new("");
    let server = team.serve(&["--store", &pooler.url()]);
    std::thread::scope(|scope| {
        for _ in 0..12 {
            scope.spawn(|| server.get("vera", "/runs").json());
        }
    });
    let lanes = "SELECT DISTINCT split_part(worker_type, ' ', 2) FROM apalis.workers ORDER BY 1";
    crate::support::until("every lane is served", || postgres.sql(lanes) == "checks\ndiagnoses\ndrills\nruns");
    // a pooler keeps what was ever open at once
    let open = postgres.sql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'team'");
    assert!((2..=5).contains(&open.parse::<u8>().expect("a number")), "{open}\n{}", pooler.log());
    let run = server.start_run("ruth", "db/health");
    server.wait_for(&format!("/runs/{run}"), |run| run["summary"]["verdict"] == "recovered");
}
