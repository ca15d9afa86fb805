//! A real PostgreSQL on loopback, with its data in a temporary folder.

use std::fs;
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use rustix::net::{AddressFamily, SocketFlags, SocketType, bind, getsockname, socket_with, sockopt};

use super::tier;

pub const PASSWORD: &str = "password-of-the-store";

/// PostgreSQL refuses to run as root.
const NOBODY: u32 = 65534;

/// A server. Dropped, it is stopped.
pub struct Postgres {
    programs: PathBuf,
    folder: tempfile::TempDir,
    pub port: u16,
    /// Keeps the port from other tests while the server is stopped.
    _reserved: OwnedFd,
}

impl Postgres {
    /// None if PostgreSQL is not installed.
    pub fn start() -> Option<Self> {
        let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        let programs =
            versions.map(|version| version.path().join("bin")).filter(|bin| bin.join("initdb").exists()).max();
        if !tier("postgres", programs.as_ref().map(drop).ok_or_else(|| "PostgreSQL is not installed".to_owned())) {
            return None;
        }
        let socket =
            socket_with(AddressFamily::INET, SocketType::STREAM, SocketFlags::CLOEXEC, None).expect("a socket");
        sockopt::set_socket_reuseaddr(&socket, true).expect("set");
        bind(&socket, &SocketAddr::from(([127, 0, 0, 1], 0))).expect("a port");
        let port = SocketAddr::try_from(getsockname(&socket).expect("bound")).expect("an address").port();
        let folder = tempfile::tempdir_in("/tmp").expect("a folder");
        if rustix::process::geteuid().is_root() {
            std::os::unix::fs::chown(folder.path(), Some(NOBODY), Some(NOBODY)).expect("given");
        }
        let server = Self { programs: programs?, folder, port, _reserved: socket };
        server.run(
            "initdb",
            &[
                "--no-sync",
                "--no-locale",
                "-E",
                "UTF8",
                "-U",
                "admin",
                // SCRAM takes a debug build seconds on a busy machine
                "--auth-host=password",
                "--auth-local=trust",
            ],
        );
        // Only processes are killed here, so no fsync is needed. refloat must turn synchronous commits on by itself.
        let settings = format!(
            "port = {port}\nlisten_addresses = '127.0.0.1'\nunix_socket_directories = '{}'\nshared_buffers = 32MB\n\
             fsync = off\nsynchronous_commit = off\nwal_writer_delay = 10s\n",
            server.path().display()
        );
        fs::write(server.path().join("data/postgresql.conf"), settings).expect("written");
        server.start_again();
        server.sql(&format!("CREATE USER team PASSWORD '{PASSWORD}'; ALTER DATABASE postgres OWNER TO team"));
        Some(server)
    }

    /// For an ordinary user who owns the database.
    pub fn url(&self) -> String {
        format!("postgres://team:{PASSWORD}@127.0.0.1:{}/postgres", self.port)
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Stops it at once, as a crash does.
    pub fn stop(&self) {
        self.run("pg_ctl", &["stop", "-m", "immediate"]);
    }

    /// Starts it, and waits until it answers.
    pub fn start_again(&self) {
        self.run("pg_ctl", &["start", "-l", "log"]);
    }

    /// Runs SQL as the administrator, and returns what it prints.
    pub fn sql(&self, sql: &str) -> String {
        let host = self.path().display().to_string();
        let port = self.port.to_string();
        let sql = format!("SET synchronous_commit = on; {sql}");
        self.run("psql", &["-XqAt", "-h", &host, "-p", &port, "-U", "admin", "-c", &sql, "postgres"])
    }

    /// Runs a program as the server's user, in its folder.
    pub fn run(&self, program: &str, words: &[&str]) -> String {
        let output = self.command(program).args(words).output().expect("it starts");
        assert!(output.status.success(), "{program}: {output:?}\n{:?}", fs::read_to_string(self.path().join("log")));
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    /// One of its programs, or another by its whole path, as the server's user and in its folder.
    pub fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        command.current_dir(self.path()).env_clear().env("PGDATA", self.path().join("data")).stdin(Stdio::null());
        if rustix::process::geteuid().is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let _ = self.command("pg_ctl").args(["stop", "-m", "immediate"]).output();
    }
}
