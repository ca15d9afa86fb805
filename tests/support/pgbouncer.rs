//! A real PgBouncer before a [`Postgres`], with its defaults: session mode, and a pool of 20.

use std::fs;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::Child;

use super::postgres::{PASSWORD, Postgres};
use super::{tier, until};

const PROGRAM: &str = "/usr/sbin/pgbouncer";

/// It listens on a Unix socket, which a process in a lab reaches too. Dropped, it is stopped.
pub struct PgBouncer {
    process: Child,
    folder: PathBuf,
}

impl PgBouncer {
    /// None if PgBouncer is not installed.
    pub fn before(postgres: &Postgres) -> Option<Self> {
        let installed = Path::new(PROGRAM).exists().then_some(());
        if !tier("pgbouncer", installed.ok_or_else(|| "PgBouncer is not installed".to_owned())) {
            return None;
        }
        let folder = postgres.path().to_owned();
        let settings = format!(
            "[databases]\npostgres = host=127.0.0.1 port={}\n\
             [pgbouncer]\nunix_socket_dir = {}\nauth_file = users.txt\nlogfile = pgbouncer.log\n",
            postgres.port,
            folder.display()
        );
        fs::write(folder.join("pgbouncer.ini"), settings).expect("written");
        fs::write(folder.join("users.txt"), format!("\"team\" \"{PASSWORD}\"\n")).expect("written");
        let process = postgres.command(PROGRAM).args(["--quiet", "pgbouncer.ini"]).spawn().expect("it starts");
        let pooler = Self { process, folder };
        until("PgBouncer listens", || UnixStream::connect(pooler.folder.join(".s.PGSQL.6432")).is_ok());
        Some(pooler)
    }

    /// For the user of [`Postgres::url`].
    pub fn url(&self) -> String {
        format!("postgres:///postgres?host={}&port=6432&user=team&password={PASSWORD}", self.folder.display())
    }

    pub fn log(&self) -> String {
        fs::read_to_string(self.folder.join("pgbouncer.log")).expect("a log")
    }
}

impl Drop for PgBouncer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
