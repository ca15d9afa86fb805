//! A team's folder, servers in it, and a plain HTTP client.

use std::fmt::Write as _;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::ops::Deref;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command};

use refloat::base::digest::Digest;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::{Value, json};

use crate::support::{TestEnv, until};

/// Asks for the word `web`, waits for one approver, then adds a line to `restarts` in each host's home.
const RESTART: &str = r"runbook: web/restart
title: Restart the web servers
owner: platform
risk: destructive
params:
  word: { type: string, default: restarted, description: What to write. }
steps:
  - id: sure
    confirm: { message: Restart all web servers?, type: web, approvers: 1 }
  - id: restart
    hosts: web
    run: echo {{params.word}} >> ~/restarts
    undo: none
";

const HEALTH: &str = r"runbook: db/health
title: Look at the database
owner: storage
risk: read-only
steps:
  - id: look
    hosts: web
    gather: { up: { command: 'echo yes' } }
";

/// Who has which roles.
const ROLES: &str = "roles:
  - { users: [vera], may: [view] }
  - { users: [chris], may: [check] }
  - { users: [april], may: [approve] }
  - { users: [ruth], may: [run] }
  - { users: [ada], may: [run, approve] }
  - { users: [dora], may: [run, approve], areas: [db] }
";

pub const PEOPLE: [&str; 6] = ["vera", "chris", "april", "ruth", "ada", "dora"];

/// The token of one of [`PEOPLE`].
pub fn token(name: &str) -> String {
    format!("refloat_token-of-{name}-for-tests-only-0123456789")
}

/// A folder with `web/restart`, `db/health`, and the hosts `web-1` and `web-2`, whose homes are folders in it.
/// Commands run as the user `olga`.
pub struct Team(TestEnv);

impl Deref for Team {
    type Target = TestEnv;

    fn deref(&self) -> &TestEnv {
        &self.0
    }
}

impl Team {
    /// Without `serve.yaml`.
    pub fn bare() -> Self {
        let team = Self(TestEnv::new().isolated().with_home().with_state().with_var("USER", "olga"));
        let mut inventory = "inventory: here\ngroups: { web: { hosts: [web-1, web-2] } }\nhosts:\n".to_owned();
        for host in ["web-1", "web-2"] {
            let home = team.path(host);
            fs::create_dir(&home).expect("made");
            let _ = writeln!(
                inventory,
                "  {host}: {{ connect: {{ via: exec, command: [env, 'HOME={}'] }} }}",
                home.display()
            );
        }
        team.write("inventory.yaml", &inventory);
        team.write("runbooks/web/restart.yaml", RESTART);
        team.write("runbooks/db/health.yaml", HEALTH);
        team
    }

    /// With tokens and roles for [`PEOPLE`], and more keys of `serve.yaml`.
    pub fn new(more: &str) -> Self {
        let mut settings = "tokens:\n".to_owned();
        for name in PEOPLE {
            let _ = writeln!(settings, "  {name}: {{ sha256: '{}' }}", Digest::of(token(name)));
        }
        let team = Self::bare();
        team.write("serve.yaml", &format!("{settings}{ROLES}{more}"));
        team
    }

    /// Starts a server on a free port, with more arguments.
    pub fn serve(&self, words: &[&str]) -> Server {
        Server::start(self.command(&["serve", "--listen", "127.0.0.1:0"]).args(words))
    }
}

/// A running server. Dropped, its process group is killed.
pub struct Server {
    pub process: Child,
    /// Such as `http://127.0.0.1:4711`.
    pub url: String,
    log: tempfile::NamedTempFile,
}

/// An HTTP response.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl Response {
    /// The body of a success.
    #[track_caller]
    pub fn json(&self) -> Value {
        assert!(self.status < 300, "{self:?}");
        serde_json::from_str(&self.body).unwrap_or_else(|_| panic!("{self:?}"))
    }

    #[track_caller]
    pub fn refused(&self, status: u16, words: &str) {
        assert!(self.status == status && self.body.contains(words), "expected {status} {words}: {self:?}");
    }
}

impl Server {
    pub fn start(command: &mut Command) -> Self {
        let log = tempfile::NamedTempFile::new().expect("a file");
        let output = || log.as_file().try_clone().expect("open");
        let process = command.stdout(output()).stderr(output()).process_group(0).spawn().expect("it starts");
        let mut server = Self { process, url: String::new(), log };
        until("the server listens", || {
            assert!(server.process.try_wait().expect("a child").is_none(), "{}", server.output());
            let output = server.output();
            let line = output.split_once("Listening on ").and_then(|(_, rest)| rest.split_once('\n'));
            line.is_some_and(|(url, _)| {
                url.clone_into(&mut server.url);
                true
            })
        });
        server
    }

    /// All that it has printed.
    pub fn output(&self) -> String {
        fs::read_to_string(self.log.path()).unwrap_or_default()
    }

    /// One request; `None` if the server does not answer.
    pub fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Option<Response> {
        let address = self.url.trim_start_matches("http://");
        let mut request = format!("{method} {path} HTTP/1.0\r\nContent-Length: {}\r\n", body.len());
        let host = headers.iter().all(|(name, _)| *name != "Host").then_some(("Host", address));
        for (name, value) in host.iter().chain(headers) {
            let _ = write!(request, "{name}: {value}\r\n");
        }
        let mut stream = TcpStream::connect(address).ok()?;
        let mut response = Vec::new();
        // a server may refuse and close before it has read everything
        let _ = stream.write_all(format!("{request}\r\n{body}").as_bytes());
        let _ = stream.read_to_end(&mut response);
        let response = String::from_utf8_lossy(&response);
        let (head, body) = response.split_once("\r\n\r\n")?;
        Some(Response { status: head.split(' ').nth(1)?.parse().ok()?, head: head.to_owned(), body: body.to_owned() })
    }

    /// A request below `/api/v1`, with the token of one of [`PEOPLE`].
    pub fn api(&self, who: &str, method: &str, path: &str, body: &str) -> Option<Response> {
        let headers = [("Authorization", &*format!("Bearer {}", token(who))), ("Content-Type", "application/json")];
        self.send(method, &format!("/api/v1{path}"), &headers, body)
    }

    pub fn get(&self, who: &str, path: &str) -> Response {
        self.api(who, "GET", path, "").expect("an answer")
    }

    pub fn post(&self, who: &str, path: &str, body: &Value) -> Response {
        self.api(who, "POST", path, &body.to_string()).expect("an answer")
    }

    /// Reads a path until its JSON passes a test, and returns that.
    pub fn wait_for(&self, path: &str, so: impl Fn(&Value) -> bool) -> Value {
        let mut last = Value::Null;
        until(path, || {
            let response = self.get("vera", path);
            last = serde_json::from_str(&response.body).unwrap_or_default();
            response.status == 200 && so(&last)
        });
        last
    }

    /// Plans a runbook and starts it. Returns the ID of the run.
    pub fn start_run(&self, who: &str, runbook: &str) -> String {
        let subject = json!({ "runbook": runbook });
        let plan = self.post(who, "/plans", &subject).json();
        let job = self.post(who, "/runs", &json!({ "subject": subject, "plan": plan["plan"] })).json();
        let path = format!("/jobs/{}", job["id"].as_str().expect("an ID"));
        let job = self.wait_for(&path, |job| job["runs"][0].is_string() || job["state"] == "ended");
        job["runs"][0].as_str().unwrap_or_else(|| panic!("{job}")).to_owned()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if self.process.try_wait().is_ok_and(|ended| ended.is_none()) {
            let _ = kill_process_group(Pid::from_child(&self.process), Signal::KILL);
            let _ = self.process.wait();
        }
        if std::thread::panicking() {
            eprintln!("the server printed:\n{}", self.output());
        }
    }
}
