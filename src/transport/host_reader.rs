//! Read-only access to a host.

use std::time::Duration;

use secrecy::SecretString;

use super::LinkError;
use refloat_base::{BoxFuture, ByteStream};

/// A script or program to run on a host. With [`HostReader::ask`] it must be read-only: it leaves no file on the host and is
/// retried after a lost link. Changes use [`Work`](super::UnitWork).
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct HostCommand {
    /// The name of a built-in script, or empty for an author's command. Simulated hosts dispatch on it.
    pub call: &'static str,
    /// Shell text, run with `-e`.
    pub script: String,
    /// The text that the shell gets in place of the script. Records and simulated hosts go by the script.
    pub rewritten: Option<String>,
    /// Whether the umask is that of the login, where that is stricter than the usual 022.
    pub has_login_umask: bool,
    /// With an empty script, the program to run and its arguments. Otherwise the script's `"$@"`.
    pub argv: Option<Vec<String>>,
    /// Empty means `/dev/null`.
    pub stdin: Vec<u8>,
    /// Whether stdin comes from [`Bulk::feed`](super::BulkStream::feed) instead.
    pub fed: bool,
    /// The user to become by sudo, doas or su; `None` means the login user.
    pub user: Option<String>,
    /// Environment variables. They are sent over stdin, never as arguments.
    pub env: Vec<(String, SecretString)>,
    /// The working directory; `None` means `/`.
    pub cwd: Option<String>,
    /// `None` means the host's shell.
    pub shell: Option<String>,
    /// After this time the host kills the command's whole process group.
    pub timeout: Duration,
    /// Whether the output is secret and must not be recorded.
    pub secret: bool,
    /// Whether it may open a runner beyond the usual limit, instead of waiting for its turn.
    pub eager: bool,
}

impl Default for HostCommand {
    fn default() -> Self {
        Self {
            call: "",
            script: String::new(),
            rewritten: None,
            has_login_umask: false,
            argv: None,
            stdin: Vec::new(),
            fed: false,
            user: None,
            env: Vec::new(),
            cwd: None,
            shell: None,
            timeout: Duration::from_secs(30),
            secret: false,
            eager: false,
        }
    }
}

impl HostCommand {
    /// The command's name in the log.
    pub(super) fn label(&self) -> &'static str {
        if self.call.is_empty() { "command" } else { self.call }
    }

    pub fn script(text: impl Into<String>) -> Self {
        Self { script: text.into(), ..Self::default() }
    }
}

/// The result of a [`HostCommand`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandAnswer {
    /// The exit code, 128 + signal when it was killed.
    pub exit: i32,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    pub timed_out: bool,
    /// Whether the middle of stdout was cut.
    pub cut_stdout: bool,
    /// Whether the middle of stderr was cut.
    pub cut_stderr: bool,
}

/// The result of a TCP connection attempt from a host.
pub enum DialResult {
    Open(Box<dyn ByteStream>),
    /// A live machine refused it.
    Refused,
    /// It timed out, or the network reports the host as unreachable.
    Silent,
    /// The host cannot forward connections: its sshd forbids it, or the host is entered by a command. Holds a message.
    Forbidden(String),
    /// Anything else, such as a name that does not resolve.
    Failed(String),
}

impl DialResult {
    /// Classifies a connect error by its message, as worded by glibc, musl or OpenSSH.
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
pub enum PortStatus {
    /// It accepts connections.
    Open,
    /// A live machine refuses them.
    Refused,
    /// Nothing answers.
    Silent,
    /// The port could not be checked, for this reason: for example, the name does not resolve, or forwarding is forbidden
    /// and the host has no program to check with.
    Unasked(String),
}

/// Read-only access to a host.
pub trait HostReader: Send + Sync {
    /// Runs a command in a subshell of the runner, without a claim or any file on the host.
    fn ask<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>>;

    /// Opens a TCP connection from the host to `host:port`. Needs no program on the host.
    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>>;

    /// Connects in a slower way, where `dial` is forbidden. `None` if the host can send the request itself, or has no such way.
    fn tunnel<'a>(
        &'a self,
        _address: &'a str,
        _tls: bool,
        _timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<DialResult>, LinkError>> {
        Box::pin(std::future::ready(Ok(None)))
    }

    /// Reports an HTTP response received over a dialed connection, for recorders.
    fn page(&self, _url: &str, _status: u16, _body: &str) {}

    /// Reports a fact that was read, by its probe and subject, for recorders.
    fn fact(&self, _name: &str, _result: &serde_json::Value) {}

    /// The pod that this host is.
    fn pod(&self) -> Option<&super::PodContainer> {
        None
    }

    /// Whether this is a simulated host, whose connections stay in this process and use no TLS.
    fn is_simulated(&self) -> bool {
        false
    }
}
