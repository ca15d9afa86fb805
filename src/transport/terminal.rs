//! Runs a command at the terminal of this process, on any host. Nothing that is typed or shown passes through refloat.
//!
//! The command may hold secrets, so it travels through a named pipe among the run's claims, which a shell at the terminal reads
//! as its script. That shell removes the pipe first, and notes the exit code last. So the host can tell a command that never
//! started from one whose end is unknown, whatever ssh or sudo exit with.

use std::ffi::OsString;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use tokio::process::Child;

use super::host_reader::{CommandAnswer, HostCommand};
use super::proxy_shell::ProxyShell;
use super::quote::word;
use super::work::UnitWork;
use super::{HostWriter, LinkError};
use refloat_base::privilege::BecomeMethod;
use refloat_base::process;

/// The time that a login and a password for sudo may take.
const ENTERING: Duration = Duration::from_hours(1);
/// The time for a command to end after its terminal was taken away.
const GRACE: Duration = Duration::from_secs(5);

const MAKE_PIPE: &str = r#"pipe=${refloat_kept%.kept}.terminal; mkfifo -m 600 "$pipe"; printf %s "$pipe""#;
const FEED: &str = r#"umask 077; [ ! -p "$1" ] || cat >"$1""#;
/// Prints `never`, or the exit code. Opening the pipe releases a feed that still waits.
const COLLECT: &str = r#"if [ -p "$1" ]; then { rm -f -- "$1"; } <>"$1"; echo never; else cat -- "$1.exit"; fi"#;
/// Ctrl-C reaches every process at the terminal. A shell with a trap leaves it to its command.
const OUTLIVE: &str = "trap : INT QUIT\n";

/// The way from this machine's terminal to a shell of one user on a host.
#[derive(Clone, Debug, Default)]
pub struct ShellEntrance {
    pub(super) door: Door,
    /// The user to become there, and how.
    pub(super) user: Option<(BecomeMethod, String)>,
    /// The `PATH` that the inventory sets.
    pub(super) path: Option<String>,
}

/// The program that brings a terminal to a host.
#[derive(Clone, Debug, Default)]
pub(super) struct Door {
    /// The program and its arguments; none for this machine.
    pub(super) words: Vec<OsString>,
    /// Whether it takes its command as one line for a login shell.
    pub(super) is_ssh: bool,
    /// The `SHELL` of ssh.
    pub(super) proxy_shell: Option<Arc<ProxyShell>>,
}

impl ShellEntrance {
    /// The words that run the script at this path.
    fn words(&self, script: &str) -> Vec<OsString> {
        let inside = match &self.user {
            None => vec!["/bin/sh", script],
            Some((BecomeMethod::Sudo, user)) => vec!["sudo", "-H", "-u", user, "--", "/bin/sh", script],
            Some((BecomeMethod::Doas, user)) => vec!["doas", "-u", user, "--", "/bin/sh", script],
            // with `-c`, su would take the terminal away
            Some((BecomeMethod::Su, user)) => vec!["su", "-s", "/bin/sh", user, script],
        };
        let inside: Vec<OsString> = if self.door.is_ssh {
            vec![format!("exec {}", inside.into_iter().map(word).collect::<Vec<_>>().join(" ")).into()]
        } else {
            inside.into_iter().map(Into::into).collect()
        };
        [self.door.words.clone(), inside].concat()
    }

    /// The script of the shell at the terminal. It is one block, so that a part of it runs nothing.
    /// It leaves the pipe if it has no terminal: ssh goes on when a server refuses one.
    fn script(&self, command: &HostCommand) -> Result<String, LinkError> {
        let text = command.text(if command.script.is_empty() { "" } else { OUTLIVE })?;
        let usual = r#""${PATH:-/usr/local/bin:/usr/bin:/bin}":/usr/local/sbin:/usr/sbin:/sbin"#;
        Ok(format!(
            r#"{{
[ -t 0 ] || exit
rm -f -- "$0"; {OUTLIVE}PATH={}; export PATH; unset CDPATH ENV BASH_ENV
[ -n "${{LC_ALL-}}${{LC_CTYPE-}}${{LANG-}}" ] || export LANG=C.UTF-8
(umask go-w; cd /; set -e; eval {})
code=$?; echo "$code" >"$0.exit"; exit "$code"
}}
"#,
            self.path.as_deref().map_or_else(|| usual.to_owned(), word),
            word(&text)
        ))
    }

    fn start(&self, script: &str) -> Result<Session, LinkError> {
        let words = self.words(script);
        let mut program = process::piped(&words[0]);
        program.args(&words[1..]).kill_on_drop(false);
        program.stdin(Stdio::inherit()).stdout(Stdio::inherit()).stderr(Stdio::inherit());
        if let Some(shell) = &self.door.proxy_shell {
            program.env("SHELL", shell.path());
        }
        program.spawn().map(Session).map_err(|error| LinkError::local(format!("start {}", words[0].display()), error))
    }
}

/// The program that has the terminal. Dropping it hangs up on it.
struct Session(Child);

impl Session {
    /// Sends SIGHUP to the program and to all below it, as a closed terminal would.
    fn hang_up(&self) {
        let mut all = Vec::from_iter(self.0.id().map(|pid| pid.to_string()));
        let mut next = 0;
        while let Some(pid) = all.get(next) {
            let children = std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
            all.extend(children.split_whitespace().map(str::to_owned));
            next += 1;
        }
        for pid in all.iter().filter_map(|pid| Pid::from_raw(pid.parse().ok()?)) {
            let _ = kill_process(pid, Signal::HUP);
        }
    }

    /// Waits for its end, and hangs up at an interruption or after `limit`. Says how it has ended.
    async fn end(&mut self, writer: &HostWriter<'_>, limit: Option<Duration>) -> Result<(), String> {
        let why = tokio::select! {
            status = self.0.wait() => return match status {
                Ok(status) if status.success() => Ok(()),
                Ok(status) => Err(format!("the session ended with {status}")),
                Err(error) => Err(error.to_string()),
            },
            () = writer.interrupted() => "the session was cancelled",
            () = tokio::time::sleep(limit.unwrap_or(Duration::MAX)) => "the session was ended at its timeout",
        };
        self.hang_up();
        let _ = tokio::time::timeout(GRACE, self.0.wait()).await;
        Err(why.to_owned())
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.hang_up();
    }
}

impl HostWriter<'_> {
    /// Runs a command at the terminal of this process, and returns its exit code. Call it once for a unit.
    pub async fn at_terminal(&self, command: &HostCommand, limit: Option<Duration>) -> Result<i32, LinkError> {
        let not_started = |reason: String| LinkError::NotStarted { reason };
        let own = |script| HostCommand { call: "terminal", user: command.user.clone(), ..HostCommand::script(script) };
        // the claim checks that this run still has the host's lock
        let make = UnitWork { part: "terminal", kept: vec![*self.key()], ..own(MAKE_PIPE).into() };
        let made = self
            .run(&make, None)
            .await
            .map_err(|error| if error.not_started() { error } else { not_started(error.to_string()) })?;
        if made.exit != 0 {
            return Err(not_started(String::from_utf8_lossy(&made.stderr).trim().to_owned()));
        }
        let pipe = String::from_utf8_lossy(&made.stdout).into_owned();
        let entrance =
            self.entrance(command.user.as_deref()).ok_or_else(|| not_started("no way to its terminal".to_owned()))?;
        let argv = Some(vec![pipe.clone()]);
        let stdin = entrance.script(command)?.into_bytes();
        let feed = HostCommand { argv: argv.clone(), stdin, timeout: ENTERING, secret: true, ..own(FEED) };
        let collect = HostCommand { argv, ..own(COLLECT) };
        let mut session = entrance.start(&pipe)?;
        let ended = async {
            let how = session.end(self, limit).await;
            Ok((how, self.look().ask(&collect).await))
        };
        let (_, (how, noted)) =
            tokio::try_join!(self.look().ask(&feed), ended).map_err(|error: LinkError| unknown(&error.to_string()))?;
        outcome(how, noted.ok().as_ref())
    }
}

/// Decides by the host's note. Without one, only a session that has ended well tells the exit code.
fn outcome(session: Result<(), String>, noted: Option<&CommandAnswer>) -> Result<i32, LinkError> {
    let noted = noted.map(|answer| String::from_utf8_lossy(&answer.stdout)).unwrap_or_default();
    match (noted.trim(), session) {
        ("never", how) => {
            Err(LinkError::NotStarted { reason: how.err().unwrap_or_else(|| "its shell did not start".to_owned()) })
        }
        (code, _) if let Ok(code) = code.parse() => Ok(code),
        (_, Ok(())) => Ok(0),
        (_, Err(how)) => Err(unknown(&how)),
    }
}

fn unknown(why: &str) -> LinkError {
    LinkError::Unknown { reason: format!("{why}, and the command's own end is unknown"), begun: true, restarted: false }
}
