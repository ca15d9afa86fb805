//! Drives one invocation of sudo, doas or su that may prompt for a password (`assets/become.sh`).
//! Nothing is written to the program until it prompts, and then only one line.

use std::time::Duration;

use secrecy::{ExposeSecret as _, SecretString};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::timeout;

use super::LinkError;
use super::channel::{Channel, Opener};
use super::quote::word;
use refloat_base::ids;
use refloat_base::privilege::BecomeMethod;
use refloat_base::secret::MASK;

const SCRIPT: &str = include_str!("assets/become.sh");

/// The time that the program may take to prompt, or to check a password against a slow directory server.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Maximum bytes to read of a banner or a refusal.
const MAX_TEXT: usize = 64 << 10;

/// The program's next action.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Reaction {
    /// The shell is running.
    Ready,
    /// It waits for a password.
    Prompt,
    /// It ended because the password is wrong.
    Rejected,
    /// It ended with this message, which may be empty, or timed out.
    Failed(String),
}

/// A started program that has not granted access yet.
pub(super) struct Dialog {
    channel: Channel,
    mark: String,
    /// The program's PID. `None` while the login's startup files run, whose output is never a prompt.
    pid: Option<u32>,
    /// The stderr since the last answer.
    text: String,
}

impl Dialog {
    /// Starts the program in a login shell. `user` must be a valid name.
    pub(super) async fn start(mut channel: Channel, method: BecomeMethod, user: &str, shell: &str) -> Self {
        let mark = ids::nonce();
        let script = format!("{SCRIPT}rf_become {method} {} {} {mark}; exit\n", word(user), word(shell));
        send(&mut channel, &script).await;
        Self { channel, mark, pid: None, text: String::new() }
    }

    pub(super) async fn next(&mut self) -> Reaction {
        timeout(TIMEOUT, self.read()).await.unwrap_or_else(|_| {
            let last = self.text.lines().last().map(|line| format!(" after `{}`", line.trim())).unwrap_or_default();
            Reaction::Failed(format!("no answer within {} s{last}", TIMEOUT.as_secs()))
        })
    }

    async fn read(&mut self) -> Reaction {
        let mut bytes = Vec::with_capacity(4096);
        while self.text.len() < MAX_TEXT && self.channel.errors.read_buf(&mut bytes).await.is_ok_and(|n| n > 0) {
            self.text.push_str(&String::from_utf8_lossy(&bytes));
            bytes.clear();
            let begun =
                self.text.split_once(&format!("{} pid ", self.mark)).and_then(|(_, rest)| rest.split_once('\n'));
            if let Some((pid, rest)) = begun {
                (self.pid, self.text) = (pid.parse().ok(), rest.to_owned());
            }
            if let Some(reaction) = self.pid.and_then(|_| reaction(&self.text, &self.mark)) {
                return reaction;
            }
        }
        ended(&self.text, &self.mark)
    }

    pub(super) async fn answer(&mut self, password: &SecretString) -> Reaction {
        self.text.clear();
        // write it in one piece, since su reads only once
        let line = SecretString::from([password.expose_secret(), "\n"].concat());
        send(&mut self.channel, line.expose_secret()).await;
        match self.next().await {
            // a terminal may have echoed it
            Reaction::Failed(text) => Reaction::Failed(text.replace(password.expose_secret(), MASK)),
            reaction => reaction,
        }
    }

    /// Whether the program is at a prompt of any kind.
    pub(super) fn is_waiting(&self) -> bool {
        self.pid.is_some() && !self.text.is_empty() && !self.text.ends_with('\n')
    }

    /// Kills the program if it is at a prompt: PAM would count the end of its input as another wrong password.
    pub(super) async fn abandon(self, opener: &dyn Opener) {
        let (Some(pid), mark) = (if self.is_waiting() { self.pid } else { None }, &self.mark) else { return };
        let kill = async {
            // grep exits with 1 if the PID was reused, and with 2 if the process is gone or hidden by `hidepid`
            let command =
                format!("exec /bin/sh -c 'grep -qs {mark} /proc/{pid}/cmdline; [ $? = 1 ] || kill -KILL {pid}'");
            let mut channel = opener.open(command).await?;
            let _ = tokio::io::copy(&mut channel.output, &mut tokio::io::sink()).await;
            Ok::<(), LinkError>(())
        };
        let _ = timeout(TIMEOUT, kill).await;
    }

    /// Returns the channel. Call this once the shell is running.
    pub(super) fn into_channel(self) -> Channel {
        self.channel
    }
}

/// Ignores write errors: if the program has exited, its stderr explains why.
async fn send(channel: &mut Channel, text: &str) {
    let _ = channel.input.write_all(text.as_bytes()).await;
    let _ = channel.input.flush().await;
}

/// Interprets the program's stderr so far. `None` means that more is needed.
fn reaction(text: &str, mark: &str) -> Option<Reaction> {
    if text.contains(&format!("{mark} ready\n")) {
        return Some(Reaction::Ready);
    }
    if let Some((message, _)) = text.split_once(&format!("{mark} ended\n")) {
        return Some(ended(message, mark));
    }
    let line = text.rsplit('\n').next()?.trim().to_ascii_lowercase();
    let changes_it = line.split([' ', '(', ')']).any(|word| matches!(word, "new" | "current" | "old"));
    (line.contains("password") && line.ends_with(':'))
        .then(|| if changes_it { Reaction::Failed("the password has expired".to_owned()) } else { Reaction::Prompt })
}

/// Whether the rules of sudo or sudo-rs forbid the command, whatever the password.
pub(super) fn is_forbidden(text: &str) -> bool {
    ["is not allowed to", "is not in the sudoers", "may not run sudo", "I'm afraid I can't"]
        .iter()
        .any(|words| text.contains(words))
}

/// The messages of sudo, sudo-rs, doas and su for a wrong password. With `pam_faillock` it can be "permission denied".
const REJECTIONS: [&str; 6] = [
    "authentication fail",
    "authorization failed",
    "incorrect password",
    "incorrect authentication",
    "pam error: permission denied",
    "su: permission denied",
];

fn ended(text: &str, mark: &str) -> Reaction {
    let lower = text.to_ascii_lowercase();
    if REJECTIONS.iter().any(|words| lower.contains(words)) && !is_forbidden(text) {
        return Reaction::Rejected;
    }
    // sudo quotes the refused command; remove the random mark so that repeated checks give the same result
    Reaction::Failed(text.replace(mark, "…").trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unfinished_line_that_asks_for_the_password_is_a_prompt() {
        for (text, expected) in [
            ("We trust you have received the usual lecture.\n\nPassword: ", Some(Reaction::Prompt)),
            ("[sudo: Password: ] Password: ", Some(Reaction::Prompt)),
            ("\rdoas (ops@new) password: ", Some(Reaction::Prompt)),
            ("Password for ops@EXAMPLE.COM: ", Some(Reaction::Prompt)),
            ("Rules for your password:\n", None),
            ("Verification code: ", None),
            ("New password: ", Some(Reaction::Failed("the password has expired".to_owned()))),
            ("ops is not allowed to execute '/bin/sh -c echo M ready >&2'\n", None),
            ("\r\nM ready\n", Some(Reaction::Ready)),
            ("doas: Authentication failed\nM ended\n", Some(Reaction::Rejected)),
        ] {
            assert_eq!(reaction(text, "M"), expected, "{text:?}");
        }
    }
}
