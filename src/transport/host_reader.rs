//! Read-only access to a host.

use std::time::Duration;

use secrecy::SecretString;

use super::LinkError;
use crate::base::{BoxFuture, Stream};

/// A text or a program to be run on a host. Asked by [`HostReader::ask`] it only looks: it leaves no file on the host, and is asked
/// again after a lost link. What changes something is [`Work`](super::Work).
#[derive(Clone, Debug)]
pub struct Command {
    /// Which of refloat's own texts it is; empty: what an author wrote. A simulated host answers by it.
    pub call: &'static str,
    /// Shell text, run with `-e`.
    pub script: String,
    /// Lines that the shell runs before the script.
    pub prelude: &'static str,
    /// With an empty script: the program to run instead, and its arguments. With a script: its `"$@"`.
    pub argv: Option<Vec<String>>,
    /// Standard input; empty: `/dev/null`.
    pub stdin: Vec<u8>,
    /// Its standard input comes by [`Bulk::feed`](super::Bulk::feed) instead.
    pub fed: bool,
    /// As whom, through `sudo -n -u`; none: the login user.
    pub user: Option<String>,
    /// Variables. They travel on standard input, never in an argument vector.
    pub env: Vec<(String, SecretString)>,
    /// The working folder; none: `/`.
    pub cwd: Option<String>,
    /// The shell; none: the host's.
    pub shell: Option<String>,
    /// After this the host ends it, with its whole process group.
    pub timeout: Duration,
    /// What it answers is a secret, and nobody writes it down.
    pub secret: bool,
}

impl Default for Command {
    fn default() -> Self {
        Self {
            call: "",
            script: String::new(),
            prelude: "",
            argv: None,
            stdin: Vec::new(),
            fed: false,
            user: None,
            env: Vec::new(),
            cwd: None,
            shell: None,
            timeout: Duration::from_secs(30),
            secret: false,
        }
    }
}

impl Command {
    /// Its name in the log.
    pub(super) fn label(&self) -> &'static str {
        if self.call.is_empty() { "command" } else { self.call }
    }

    /// A script with the defaults for all else.
    pub fn script(text: impl Into<String>) -> Self {
        Self { script: text.into(), ..Self::default() }
    }
}

/// What a [`Command`] ended with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The exit code, 128 + signal when it was killed.
    pub exit: i32,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    pub timed_out: bool,
    /// Some of the middle of its standard output was left out.
    pub cut_stdout: bool,
    /// Some of the middle of its standard error was left out.
    pub cut_stderr: bool,
}

/// What a TCP connection from a host came to.
pub enum Dialed {
    /// It is open.
    Open(Box<dyn Stream>),
    /// A live machine refused it.
    Refused,
    /// Nothing answered in time, or the network says that nobody is there.
    Silent,
    /// The host makes no connections for us: its sshd forbids forwarding, or it is entered by a command. The reason is
    /// for people.
    Forbidden(String),
    /// Anything else, such as a name that does not resolve.
    Failed(String),
}

impl Dialed {
    /// What a system's words for a connection that was not made mean: those of glibc, musl and OpenSSH.
    pub(super) fn of(reason: &str) -> Self {
        let has = |words: &[&str]| words.iter().any(|word| reason.contains(word));
        let reason = reason.strip_prefix("connect failed: ").unwrap_or(reason);
        if has(&["refused"]) {
            Self::Refused
        } else if has(&["timed out", "No route to host", "Host is unreachable"]) {
            Self::Silent
        } else if has(&["administratively prohibited", "unknown channel type"]) {
            Self::Forbidden("its sshd forbids forwarding".to_owned())
        } else {
            Self::Failed(reason.to_owned())
        }
    }
}

/// The state of a port, seen from a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Port {
    /// It accepts connections.
    Open,
    /// A live machine refuses them.
    Refused,
    /// Nothing answers.
    Silent,
    /// It could not be asked, and why: forwarding is forbidden and the host has nothing to ask with, a name does not
    /// resolve.
    Unasked(String),
}

/// Read-only access to a host.
pub trait HostReader: Send + Sync {
    /// Runs a text in a subshell of the runner: no claim, no file on the host.
    fn ask<'a>(&'a self, ask: &'a Command) -> BoxFuture<'a, Result<Answer, LinkError>>;

    /// A TCP connection from the host to `host:port` as seen from there. Needs no program on the host.
    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<Dialed, LinkError>>;

    /// Says what was answered over such a connection, for those who write down what hosts say.
    fn page(&self, _url: &str, _status: u16, _body: &str) {}

    /// Whether it is a host of a test. Its connections never leave this process, and speak no TLS.
    fn is_simulated(&self) -> bool {
        false
    }
}
