//! Opens channels: the stdin, stdout and stderr of a program on a host. Transports differ only in their `Opener`.

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};

use super::LinkError;
use super::host_reader::DialResult;
use super::terminal::Door;
use refloat_base::BoxFuture;
use refloat_base::privilege::BecomeMethod;

pub(super) struct Channel {
    pub input: Box<dyn AsyncWrite + Send + Unpin>,
    pub output: Box<dyn AsyncRead + Send + Unpin>,
    pub errors: Box<dyn AsyncRead + Send + Unpin>,
    /// Resources that must live as long as the streams.
    pub guard: Box<dyn Send + Sync>,
}

impl Channel {
    /// Takes the pipes of a child. The caller keeps the child alive.
    pub(super) fn of(child: &mut tokio::process::Child) -> Result<Self, LinkError> {
        let (Some(input), Some(output), Some(errors)) = (child.stdin.take(), child.stdout.take(), child.stderr.take())
        else {
            return Err(LinkError::Channel { reason: "a child without streams".to_owned() });
        };
        Ok(Self { input: Box::new(input), output: Box::new(output), errors: Box::new(errors), guard: Box::new(()) })
    }
}

/// Opens channels on one connection.
pub(super) trait Opener: Send + Sync {
    /// Runs a command line in the login shell.
    fn open(&self, command: String) -> BoxFuture<'_, Result<Channel, LinkError>>;

    /// An opener that never logs in again, if this one might.
    fn without_login(&self) -> Option<&dyn Opener> {
        None
    }

    /// The program that brings this machine's terminal to the host.
    fn door(&self) -> Option<Door> {
        None
    }

    /// Opens a TCP connection from the host.
    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>>;

    /// Closes the connection and waits for its process to exit.
    fn close(&self) -> BoxFuture<'_, ()>;
}

/// The far end of a channel did not answer the greeting.
pub(super) struct NoGreeting {
    pub stderr: String,
    /// Whether it timed out.
    pub silent: bool,
    /// The reason, if the host is unusable and a retry cannot help.
    pub unfit: Option<String>,
}

impl NoGreeting {
    pub(super) fn unfit(reason: String) -> Self {
        Self { stderr: String::new(), silent: false, unfit: Some(reason) }
    }

    /// The program exited with this stderr, or timed out if `silent`.
    pub(super) fn ended(stderr: String, silent: bool) -> Self {
        // cmd.exe and PowerShell
        let is_windows = stderr.contains("'exec' is not recognized");
        Self { stderr, silent, unfit: is_windows.then(|| not_linux("Windows")) }
    }
}

/// The error message for a host that does not run Linux. `system` is the output of `uname -s`.
pub(super) fn not_linux(system: &str) -> String {
    let name: String = system.chars().filter(char::is_ascii_graphic).take(40).collect();
    let name = if name == "Darwin" { "macOS (Darwin)" } else { &name };
    format!("the host runs {name}, and refloat needs Linux; run its steps on a Linux host beside it, with `run_on`")
}

/// The error message for a login that merges stderr into stdout, so that the two cannot be told apart.
pub(super) const MIXED: &str = "standard error is mixed into standard output: a startup file such as ~/.bashrc redirects it \
     (`exec … 2>&1`), or the command that enters the host asks for a terminal. Redirect it in interactive shells only: \
     case $- in *i*) …;; esac";

/// The error message for sudo, doas or su failing without output.
pub(super) const NO_MESSAGE: &str = "no message, and no shell answered in time";

/// How many shells may exit silently before giving up. A host that shuts down kills its shells before its connections.
const SHELLS: usize = 3;

/// Opens a shell of the login user and greets it.
pub(super) async fn login<T, F: Future<Output = Result<T, NoGreeting>>>(
    opener: &dyn Opener,
    shell: &str,
    greet: impl Fn(Channel) -> F,
) -> Result<T, LinkError> {
    answering(opener, None, || opener.open(command(shell)), greet).await
}

/// Opens a channel and greets its shell, which `method` starts (`None`: the login shell). No request has been sent yet, so
/// a retry is safe; if the connection died, the next open reports it.
pub(super) async fn answering<T, O, F>(
    opener: &dyn Opener,
    method: Option<BecomeMethod>,
    open: impl Fn() -> O,
    greet: impl Fn(Channel) -> F,
) -> Result<T, LinkError>
where
    O: Future<Output = Result<Channel, LinkError>>,
    F: Future<Output = Result<T, NoGreeting>>,
{
    let mut ended = 0;
    loop {
        let no = match greet(open().await?).await {
            Ok(answering) => return Ok(answering),
            Err(no) => no,
        };
        if let Some(reason) = no.unfit {
            return Err(LinkError::Unfit { reason });
        }
        ended += 1;
        if no.silent || ended == SHELLS {
            return Err(refused(method, no.stderr));
        }
        if !no.stderr.is_empty() {
            return Err(refused_or_lost(opener, method, no.stderr).await);
        }
    }
}

/// The command line of a shell that reads its script from stdin; valid in every login shell. Some shells read in blocks
/// and lose input after the script, so send nothing more until the script has answered.
pub(super) fn command(shell: &str) -> String {
    // `refloat` labels the process in the host's process list
    format!("exec {shell} -s refloat")
}

/// Classifies a program's early exit. Its stderr is either a refusal, or mere login noise before a lost connection.
pub(super) async fn refused_or_lost(opener: &dyn Opener, method: Option<BecomeMethod>, stderr: String) -> LinkError {
    match opener.open("exit".to_owned()).await {
        Err(lost @ LinkError::Lost { .. }) => lost,
        _ => refused(method, stderr),
    }
}

/// The error for a program that did not answer on an open connection. No request was sent, so nothing has happened.
pub(super) fn refused(method: Option<BecomeMethod>, stderr: String) -> LinkError {
    match method {
        // sudo always prints a refusal, so silence means that it succeeded and the shell did not start in time
        Some(method) if stderr.is_empty() => LinkError::SudoRefused { method, stderr: NO_MESSAGE.to_owned() },
        Some(method) => LinkError::SudoRefused { method, stderr },
        None if stderr.is_empty() => LinkError::Channel { reason: "no answer from the host's shell".to_owned() },
        None => LinkError::Channel { reason: stderr },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn silence_is_told_as_such() {
        let silent = refused(Some(BecomeMethod::Sudo), String::new()).to_string();
        assert_eq!(silent, "sudo refused: no message, and no shell answered in time");
        let told = refused(Some(BecomeMethod::Sudo), "a password is required".to_owned()).to_string();
        assert_eq!(told, "sudo refused: a password is required");
        assert_eq!(refused(None, String::new()).to_string(), "no channel: no answer from the host's shell");
    }
}
