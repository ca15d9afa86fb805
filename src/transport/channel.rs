//! A channel to a host: the three streams of a program there. What opens channels is all in which the transports differ.

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};

use super::LinkError;
use super::host_reader::Dialed;
use crate::base::BoxFuture;
use crate::base::privilege::Method;

/// The streams of a program on a host.
pub(super) struct Channel {
    pub input: Box<dyn AsyncWrite + Send + Unpin>,
    pub output: Box<dyn AsyncRead + Send + Unpin>,
    pub errors: Box<dyn AsyncRead + Send + Unpin>,
    /// What must live as long as the streams.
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
    /// Starts a command line of the login shell.
    fn open(&self, command: String) -> BoxFuture<'_, Result<Channel, LinkError>>;

    /// What opens channels without logging in again, if this opener may log in again.
    fn without_login(&self) -> Option<&dyn Opener> {
        None
    }

    /// A TCP connection from the host.
    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<Dialed, LinkError>>;

    /// Ends the connection and waits for what carried it.
    fn close(&self) -> BoxFuture<'_, ()>;
}

/// Why the far end of a channel did not answer.
pub(super) struct NoGreeting {
    pub stderr: String,
    /// Nothing came within the time.
    pub silent: bool,
    /// Why it cannot be used, however often it is tried.
    pub unfit: Option<String>,
}

impl NoGreeting {
    pub(super) fn unfit(reason: String) -> Self {
        Self { stderr: String::new(), silent: false, unfit: Some(reason) }
    }

    /// It ended with these words, or stayed silent.
    pub(super) fn ended(stderr: String, silent: bool) -> Self {
        // cmd.exe and PowerShell
        let is_windows = stderr.contains("'exec' is not recognized");
        Self { stderr, silent, unfit: is_windows.then(|| not_linux("Windows")) }
    }
}

/// Why a host of this system, as `uname -s` names it, cannot be used.
pub(super) fn not_linux(system: &str) -> String {
    let name: String = system.chars().filter(char::is_ascii_graphic).take(40).collect();
    let name = if name == "Darwin" { "macOS (Darwin)" } else { &name };
    format!("the host runs {name}, and refloat needs Linux; run its steps on a Linux host beside it, with `run_on`")
}

/// Why a login cannot be used whose streams are not apart: of what a command prints nobody could say which is which.
pub(super) const MIXED: &str = "standard error is mixed into standard output: a startup file such as ~/.bashrc redirects it \
     (`exec … 2>&1`), or the command that enters the host asks for a terminal. Redirect it in interactive shells only: \
     case $- in *i*) …;; esac";

/// The refusal of a program that has said nothing.
pub(super) const NO_MESSAGE: &str = "no message, and no shell answered in time";

/// How many shells may end without a word before that is an answer: a host that goes down ends them before its connections.
const SHELLS: usize = 3;

/// Opens a shell of the login user and greets it.
pub(super) async fn login<T, F: Future<Output = Result<T, NoGreeting>>>(
    opener: &dyn Opener,
    shell: &str,
    greet: impl Fn(Channel) -> F,
) -> Result<T, LinkError> {
    answering(opener, None, || opener.open(command(shell)), greet).await
}

/// What answers a greeting on a further channel, whose shell is started by `method`; none: by the login. Nothing was asked
/// of it yet, so it may be tried again; and where it died of its connection, the next channel says so.
pub(super) async fn answering<T, O, F>(
    opener: &dyn Opener,
    method: Option<Method>,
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

/// The command line of a shell that runs a text from its standard input; every login shell agrees on it. Some shells
/// read in blocks and lose what follows the text, so nothing may follow until the text has said that it runs.
pub(super) fn command(shell: &str) -> String {
    // `refloat` is for those who look at the host's processes
    format!("exec {shell} -s refloat")
}

/// Why a program ended with this text: it is a refusal, or what each login prints, and the connection was lost.
pub(super) async fn refused_or_lost(opener: &dyn Opener, method: Option<Method>, stderr: String) -> LinkError {
    match opener.open("exit".to_owned()).await {
        Err(lost @ LinkError::Lost { .. }) => lost,
        _ => refused(method, stderr),
    }
}

/// Why a program on an open connection did not answer: nothing was asked of it yet, so nothing has happened.
pub(super) fn refused(method: Option<Method>, stderr: String) -> LinkError {
    match method {
        // Sudo refuses in words. Where there are none, it let us in and the shell behind it did not come up in time.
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
        let silent = refused(Some(Method::Sudo), String::new()).to_string();
        assert_eq!(silent, "sudo refused: no message, and no shell answered in time");
        let told = refused(Some(Method::Sudo), "a password is required".to_owned()).to_string();
        assert_eq!(told, "sudo refused: a password is required");
        assert_eq!(refused(None, String::new()).to_string(), "no channel: no answer from the host's shell");
    }
}
