//! Runs the SSH master: an `ssh -M` whose own session is the first runner.
//!
//! When this process dies, the runner's stdin closes, so the runner and then the master exit, and the socket is removed. Only
//! an unanswered stream can keep the master alive; see `control`.

use std::fmt::Write as _;
use std::os::fd::AsRawFd as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use tokio::process::Child;
use tokio::time::timeout;

use super::channel::{Channel, Opener};
use super::control::ControlDir;
use super::host_reader::DialResult;
use super::limits::{Files, OF_SSH};
use super::mux::{self, Forwarded};
use super::proxy_shell::{LOGIN_RULES, ProxyShell};
use super::ssh::TransportOptions;
use super::ssh_errors::typed;
use super::ssh_log::{self, SshLog};
use super::{HostAddr, LinkError};
use refloat_base::{BoxFuture, crash, process};

/// The number of serialized retries of a stream whose failure reason is ambiguous.
const AGAIN: usize = 8;

pub(super) struct Master {
    child: tokio::sync::Mutex<Child>,
    socket: PathBuf,
    pub(super) log: Arc<SshLog>,
    session: Arc<openssh::Session>,
    /// Held while a stream is retried.
    alone: tokio::sync::Mutex<()>,
    /// ssh opens the log pipe by its path in `/proc`, so it must stay open until then.
    _pipe: std::io::PipeWriter,
    _control: Arc<ControlDir>,
    _files: Files,
}

impl Master {
    /// Starts ssh with `command` as its own session.
    pub(super) fn start(
        host: &HostAddr,
        options: &TransportOptions,
        control: Arc<ControlDir>,
        proxy_shell: &ProxyShell,
        command: String,
    ) -> Result<(Self, Channel), LinkError> {
        tracing::debug!("connecting; to try it yourself: {}", typed("-v", host));
        let files = Files::take(OF_SSH)?;
        let socket = control.socket();
        let (reader, writer) = std::io::pipe().map_err(|e| LinkError::local("make a pipe", e))?;
        let log = SshLog::listen(reader)?;
        let mut ssh = process::piped(&options.ssh);
        ssh.env("SHELL", proxy_shell.path());
        ssh.arg("-M").arg("-S").arg(&socket);
        ssh.arg("-E").arg(format!("/proc/{}/fd/{}", std::process::id(), writer.as_raw_fd()));
        let own =
            ["ControlPersist=no".to_owned(), format!("LogLevel={}", ssh_log::level()), "RequestTTY=no".to_owned()];
        for option in own.into_iter().chain(settings(options)) {
            ssh.arg("-o").arg(option);
        }
        // ssh uses the first value of an option, so those above win
        ssh.args(host.ssh_options());
        // Its own process group keeps the terminal's Ctrl-C from reaching it.
        ssh.arg("--").arg(&host.address).arg(command).stderr(Stdio::piped()).process_group(0);
        let mut child = ssh.spawn().map_err(|e| LinkError::local("start ssh", e))?;
        let channel = Channel::of(&mut child)?;
        let session = Arc::new(openssh::Session::resume_mux(socket.clone().into_boxed_path(), None));
        let child = tokio::sync::Mutex::new(child);
        let alone = tokio::sync::Mutex::new(());
        Ok((Self { child, socket, log, session, alone, _pipe: writer, _control: control, _files: files }, channel))
    }

    /// Whether the login has succeeded.
    pub(super) fn listens(&self) -> bool {
        self.socket.exists()
    }

    /// Waits until the login succeeds (`true`) or ssh exits (`false`).
    pub(super) async fn is_let_in(&self) -> bool {
        // ssh listens on the socket after the login, and exits if the login fails
        while self.session.check().await.is_err() {
            let ended = self.child.lock().await.try_wait().is_ok_and(|status| status.is_none());
            if !ended {
                return false;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        true
    }

    /// Waits briefly for a failed master to exit, and returns its complete log.
    pub(super) async fn post_mortem(&self) -> String {
        let mut child = self.child.lock().await;
        if timeout(Duration::from_secs(1), child.wait()).await.is_err() {
            let _ = child.start_kill();
            let _ = child.wait().await;
        }
        drop(child);
        self.log.last_words()
    }

    async fn dial_one(&self, address: &str, patience: Duration) -> Result<DialResult, LinkError> {
        let split = address.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
        let Some((host, port)) = split else {
            return Ok(DialResult::Failed(format!("{address:?} is not host:port")));
        };
        let host = host.trim_start_matches('[').trim_end_matches(']');
        if let Some(dialed) = self.dial_once(host, port, patience).await? {
            return Ok(dialed);
        }
        let _alone = self.alone.lock().await;
        for _ in 0..AGAIN {
            if let Some(dialed) = self.dial_once(host, port, patience).await? {
                return Ok(dialed);
            }
        }
        Ok(DialResult::Failed("the host could not open the stream, and ssh gave more than one reason".to_owned()))
    }

    /// Returns `None` if the failure reason is ambiguous. Streams open concurrently and an abandoned one may fail late, so a
    /// logged reason applies only if all reasons logged meanwhile agree.
    async fn dial_once(&self, host: &str, port: u16, patience: Duration) -> Result<Option<DialResult>, LinkError> {
        let before = self.log.reasons();
        crash::point("before a stream");
        let forwarded = timeout(patience, mux::forward(&self.socket, host, port)).await;
        crash::point("after a stream");
        let forwarded = match forwarded {
            Err(_) => return Ok(Some(DialResult::Silent)),
            Ok(forwarded) => forwarded.map_err(|e| LinkError::lost(format!("asking ssh for a stream: {e}")))?,
        };
        Ok(match forwarded {
            Forwarded::Open(stream) => Some(DialResult::Open(Box::new(stream))),
            Forwarded::Denied(reason) => Some(DialResult::Failed(reason)),
            // ssh logs the reason before it answers
            Forwarded::Failed => self.log.reasons_since(before).and_then(|reasons| meaning(&reasons)),
        })
    }

    async fn open_channel(&self, command: String) -> Result<Channel, LinkError> {
        let mut command = openssh::Session::to_raw_command(Arc::clone(&self.session), command);
        command.stdin(openssh::Stdio::piped()).stdout(openssh::Stdio::piped()).stderr(openssh::Stdio::piped());
        let mut child = match command.spawn().await {
            Ok(child) => child,
            // Nothing was sent yet, so the error depends only on whether the connection is still up.
            Err(error) => {
                let reason = error_text(&error);
                return Err(match self.session.check().await {
                    Ok(()) => LinkError::Channel { reason },
                    Err(_) => LinkError::Lost { reason },
                });
            }
        };
        let (Some(input), Some(output), Some(errors)) =
            (child.stdin().take(), child.stdout().take(), child.stderr().take())
        else {
            return Err(LinkError::Channel { reason: "a channel without streams".to_owned() });
        };
        let input = Box::new(input);
        let output = Box::new(output);
        let errors = Box::new(errors);
        Ok(Channel { input, output, errors, guard: Box::new(child) })
    }
}

impl Opener for Master {
    fn open(&self, command: String) -> BoxFuture<'_, Result<Channel, LinkError>> {
        Box::pin(self.open_channel(command))
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        Box::pin(self.dial_one(address, timeout))
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let mut child = self.child.lock().await;
            // SIGTERM lets ssh remove its socket and tell the host.
            terminate(&child);
            if timeout(Duration::from_secs(3), child.wait()).await.is_err() {
                let _ = child.start_kill();
                let _ = child.wait().await;
            }
            let _ = std::fs::remove_file(&self.socket);
        })
    }
}

impl Drop for Master {
    fn drop(&mut self) {
        if let Ok(child) = self.child.try_lock() {
            terminate(&child);
        }
        let _ = std::fs::remove_file(&self.socket);
    }
}

/// The options of ssh for every login, which overrule the user's.
pub(super) fn settings(options: &TransportOptions) -> impl Iterator<Item = String> {
    let for_hosts = [
        "ClearAllForwardings=yes".to_owned(),
        "RemoteCommand=none".to_owned(),
        "PermitLocalCommand=no".to_owned(),
        "ServerAliveCountMax=3".to_owned(),
        format!("ServerAliveInterval={}", options.keepalive.as_secs().max(1)),
        format!("ConnectTimeout={}", options.connect_timeout.as_secs().max(1)),
    ];
    LOGIN_RULES.map(str::to_owned).into_iter().chain(for_hosts)
}

/// Sends SIGTERM. The PID still belongs to the child, which has not been reaped.
fn terminate(child: &Child) {
    let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(rustix::process::Pid::from_raw);
    if let Some(pid) = pid {
        let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
    }
}

fn error_text(error: &openssh::Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(inner) = source {
        let _ = write!(text, ": {inner}");
        source = inner.source();
    }
    text
}

/// Classifies the logged reasons, one of which is ours. Returns `None` if they differ.
fn meaning(reasons: &[String]) -> Option<DialResult> {
    let Some((reason, others)) = reasons.split_first() else {
        return Some(DialResult::Failed("the host could not open the stream".to_owned()));
    };
    if others.iter().any(|other| other != reason) {
        return None;
    }
    Some(DialResult::of(reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_that_may_be_anothers_is_none() {
        let word = |reasons: &[&str]| {
            let reasons: Vec<_> = reasons.iter().map(|&reason| reason.to_owned()).collect();
            match meaning(&reasons)? {
                DialResult::Open(_) => Some("open".to_owned()),
                DialResult::Refused => Some("refused".to_owned()),
                DialResult::Silent => Some("silent".to_owned()),
                DialResult::Forbidden(why) | DialResult::Failed(why) => Some(why),
            }
        };
        let refused = "connect failed: Connection refused";
        let timed_out = "connect failed: Connection timed out";
        let no_route = "connect failed: No route to host";
        let no_name = "connect failed: Name or service not known";
        let forbidden = "administratively prohibited: open failed";
        for (reasons, expected) in [
            (&[refused][..], Some("refused")),
            (&[refused, refused], Some("refused")),
            (&[timed_out], Some("silent")),
            (&[no_route, no_route], Some("silent")),
            (&[no_name], Some("Name or service not known")),
            (&[forbidden], Some("its sshd forbids forwarding")),
            (&[refused, no_route], None),
            (&[timed_out, refused], None),
            (&[], Some("the host could not open the stream")),
        ] {
            assert_eq!(word(reasons).as_deref(), expected, "{reasons:?}");
        }
    }
}
