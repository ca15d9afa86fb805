//! A channel to a host: the three streams of a program there. What opens channels is all in which the transports differ.

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};

use super::look::Dialed;
use super::{LinkError, quote};
use crate::base::BoxFuture;
use crate::base::privilege::is_user;

/// The streams of a program on a host.
pub(super) struct Channel {
    pub input: Box<dyn AsyncWrite + Send + Unpin>,
    pub output: Box<dyn AsyncRead + Send + Unpin>,
    pub errors: Box<dyn AsyncRead + Send + Unpin>,
    /// What must live as long as the streams.
    pub guard: Box<dyn Send + Sync>,
}

/// Opens channels on one connection.
pub(super) trait Opener: Send + Sync {
    /// Starts a command line of the login shell.
    fn open(&self, command: String) -> BoxFuture<'_, Result<Channel, LinkError>>;

    /// A TCP connection from the host.
    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<Dialed, LinkError>>;

    /// Ends the connection and waits for what carried it.
    fn close(&self) -> BoxFuture<'_, ()>;
}

/// Why the far end of a channel did not answer.
pub(super) struct NoGreeting {
    /// What came on standard error.
    pub stderr: String,
    /// Nothing came within the time.
    pub silent: bool,
    /// It answered, and its standard error does not arrive as a stream of its own.
    pub mixed: bool,
}

/// Why a login cannot be used whose streams are not apart: of what a command prints nobody could say which is which.
pub(super) const MIXED: &str = "standard error is mixed into standard output: a startup file such as ~/.bashrc redirects it \
     (`exec … 2>&1`), or the command that enters the host asks for a terminal. Redirect it in interactive shells only: \
     case $- in *i*) …;; esac";

/// How many shells may end without a word before that is an answer: a host that goes down ends them before its connections.
const SHELLS: usize = 3;

/// What answers a greeting on a further channel, as this user; none: the login user. Nothing was asked of it yet, so it
/// may be tried again; and where it died of its connection, the next channel says so.
pub(super) async fn answering<T, F: Future<Output = Result<T, NoGreeting>>>(
    opener: &dyn Opener,
    user: Option<&str>,
    shell: &str,
    greet: impl Fn(Channel) -> F,
) -> Result<T, LinkError> {
    let command = command(user, shell)?;
    let mut ended = 0;
    loop {
        let no = match greet(opener.open(command.clone()).await?).await {
            Ok(answering) => return Ok(answering),
            Err(no) => no,
        };
        if no.mixed {
            return Err(LinkError::Unfit { reason: MIXED.to_owned() });
        }
        ended += 1;
        if no.silent || ended == SHELLS {
            return Err(refused(user, no.stderr));
        }
        if !no.stderr.is_empty() {
            // a refusal, or what each login says
            return Err(match opener.open("exit".to_owned()).await {
                Err(lost @ LinkError::Lost { .. }) => lost,
                _ => refused(user, no.stderr),
            });
        }
    }
}

/// The command line of a shell that runs a text from its standard input; every login shell agrees on it. Some shells
/// read in blocks and lose what follows the text, so nothing may follow until the text has said that it runs.
pub(super) fn command(user: Option<&str>, shell: &str) -> Result<String, LinkError> {
    // `refloat` is for those who look at the host's processes
    let run = format!("{shell} -s refloat");
    match user {
        None => Ok(format!("exec {run}")),
        Some(user) if is_user(user) => Ok(format!("exec sudo -n -H -u {} -- {run}", quote::word(user))),
        Some(user) => Err(LinkError::NotStarted { reason: format!("{user:?} is not a user's name") }),
    }
}

/// Why a program on an open connection did not answer: nothing was asked of it yet, so nothing has happened.
fn refused(user: Option<&str>, stderr: String) -> LinkError {
    match user {
        // Sudo refuses in words. Where there are none, it let us in and the shell behind it did not come up in time.
        Some(_) if stderr.is_empty() => {
            LinkError::SudoRefused { stderr: "no message, and no shell answered in time".to_owned() }
        }
        Some(_) => LinkError::SudoRefused { stderr },
        None if stderr.is_empty() => LinkError::Channel { reason: "no answer from the host's shell".to_owned() },
        None => LinkError::Channel { reason: stderr },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_cannot_become_an_option_or_a_command() {
        assert!(command(Some("consul"), "/bin/sh").expect("a name").contains("-u 'consul' --"));
        for bad in ["", "-i", "a b", "a'b", "a;b", "#0", "a\nb"] {
            assert!(command(Some(bad), "/bin/sh").is_err(), "{bad:?}");
        }
    }

    #[test]
    fn silence_is_told_as_such() {
        let silent = refused(Some("consul"), String::new()).to_string();
        assert_eq!(silent, "sudo refused: no message, and no shell answered in time");
        let told = refused(Some("consul"), "a password is required".to_owned()).to_string();
        assert_eq!(told, "sudo refused: a password is required");
        assert_eq!(refused(None, String::new()).to_string(), "no channel: no answer from the host's shell");
    }
}
