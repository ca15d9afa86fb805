//! Captures ssh's own log, separately from the host's output.
//!
//! `ssh -E` writes to a pipe, so no file can be left behind. Only this log says why a stream failed to open, and it does not
//! say which stream.

use std::collections::VecDeque;
use std::fmt::Write as _;
use std::io::{self, ErrorKind, PipeReader};
use std::sync::Arc;

use tokio::net::unix::pipe::Receiver;
use tracing::Instrument as _;

use super::LinkError;
use refloat_base::clock::{Clock as _, SystemClock, millis};
use refloat_base::sync::Mutex;
use refloat_base::task;

/// The number of failure reasons to keep. Older ones are reported as unknown.
const KEPT: usize = 1024;

/// Prefixes of the lines that end each connection phase, at [`level`] `DEBUG1`.
const PHASES: [(&str, &str); 6] = [
    ("debug1: Executing proxy command", "proxy started"),
    ("debug1: Connecting to ", "name resolved"),
    ("debug1: Connection established", "TCP connected"),
    ("debug1: Remote protocol version", "sshd answered"),
    ("debug1: SSH2_MSG_NEWKEYS received", "keys exchanged"),
    ("Authenticated to ", "logged in"),
];

/// Prefixes of the other lines that `DEBUG1` adds. They are dropped, since they may quote variables and commands.
const CHATTER: [&str; 4] = ["debug1: ", "Authenticated ", "Transferred: ", "Bytes per second: "];

/// ssh's `LogLevel`: verbose only if the connection phases will be logged.
pub(super) fn level() -> &'static str {
    if tracing::enabled!(tracing::Level::DEBUG) { "DEBUG1" } else { "INFO" }
}

/// The log of one ssh process.
pub(super) struct SshLog {
    pipe: Receiver,
    said: Mutex<Said>,
}

#[derive(Default)]
struct Said {
    /// Measures the time since ssh started.
    clock: SystemClock,
    text: String,
    /// The incomplete last line.
    rest: Vec<u8>,
    /// The reasons why streams failed to open, oldest first.
    reasons: VecDeque<String>,
    count: usize,
}

impl SshLog {
    /// Reads the pipe line by line until its last writer is gone.
    pub(super) fn listen(reader: PipeReader) -> Result<Arc<Self>, LinkError> {
        let pipe = Receiver::from_owned_fd(reader.into()).map_err(|e| LinkError::local("read ssh's log", e))?;
        let log = Arc::new(Self { pipe, said: Mutex::default() });
        let listener = Arc::clone(&log);
        let listening = async move {
            while listener.pipe.readable().await.is_ok() {
                if listener.take_in(|bytes| listener.pipe.try_read(bytes)).is_err() {
                    break;
                }
            }
        };
        task::spawn(listening.in_current_span());
        Ok(log)
    }

    /// Reads all available data. An error means that no more will come.
    fn take_in(&self, mut read: impl FnMut(&mut [u8]) -> io::Result<usize>) -> io::Result<()> {
        let mut said = self.said.lock();
        let mut bytes = [0; 4096];
        loop {
            match read(&mut bytes) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(n) => said.take_in(bytes.get(..n).unwrap_or_default()),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// The whole log after ssh has exited.
    pub(super) fn last_words(&self) -> String {
        let _ = self.take_in(|bytes| Ok(rustix::io::read(&self.pipe, bytes)?));
        self.said.lock().text.clone()
    }

    /// The number of failure reasons so far.
    pub(super) fn reasons(&self) -> usize {
        self.said.lock().count
    }

    /// The reasons after the first `count`, or `None` if some were already discarded. Drains the pipe first, since ssh logs
    /// a reason before it answers.
    pub(super) fn reasons_since(&self, count: usize) -> Option<Vec<String>> {
        // bypass tokio, which reads only after a readiness event
        let _ = self.take_in(|bytes| Ok(rustix::io::read(&self.pipe, bytes)?));
        let said = self.said.lock();
        let new = said.count - count;
        let known = said.reasons.len().checked_sub(new)?;
        Some(said.reasons.iter().skip(known).cloned().collect())
    }
}

impl Said {
    fn take_in(&mut self, bytes: &[u8]) {
        self.rest.extend_from_slice(bytes);
        while let Some(end) = self.rest.iter().position(|b| *b == b'\n') {
            let line: Vec<u8> = self.rest.drain(..=end).collect();
            self.line(String::from_utf8_lossy(&line).trim_end());
        }
        self.rest.truncate(4096);
    }

    fn line(&mut self, line: &str) {
        let millis = millis(self.clock.elapsed());
        if let Some((_, phase)) = PHASES.iter().find(|(start, _)| line.starts_with(start)) {
            tracing::debug!(millis, "{phase}");
        }
        if CHATTER.iter().any(|start| line.starts_with(start)) {
            return;
        }
        tracing::debug!(millis, "ssh said: {line}");
        // since 10.1, ssh warns about every server without post-quantum key exchange; that explains no failure
        if line.starts_with("** ") {
            return;
        }
        if let Some((_, reason)) = line.split_once(": open failed: ") {
            self.count += 1;
            self.reasons.push_back(reason.to_owned());
            if self.reasons.len() > KEPT {
                self.reasons.pop_front();
            }
        }
        if self.text.len() < 16 << 10 {
            let _ = writeln!(self.text, "{line}");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn verbose_lines_stay_out_of_errors() {
        let mut said = Said::default();
        said.take_in(b"debug1: Connecting to a port 22.\r\nAuthenticated to a.\r\nBroken pipe\r\nTransferred: 1\r\n");
        assert_eq!(said.text, "Broken pipe\n");
    }

    #[tokio::test]
    async fn what_was_written_is_known_at_once() {
        let (reader, mut ssh) = std::io::pipe().expect("a pipe");
        let log = SshLog::listen(reader).expect("a log");
        let before = log.reasons();
        ssh.write_all(b"Warning: no\r\nchannel 2: open failed: connect failed: Connection ").expect("written");
        assert_eq!(log.reasons_since(before), Some(Vec::new()));
        ssh.write_all(b"refused\r\nchannel 3: open failed: unknown\r\n").expect("written");
        let refused = "connect failed: Connection refused".to_owned();
        assert_eq!(log.reasons_since(before), Some(vec![refused, "unknown".to_owned()]));
        assert_eq!(log.reasons_since(1), Some(vec!["unknown".to_owned()]));
        assert_eq!(log.reasons_since(2), Some(Vec::new()));
        for _ in 0..KEPT {
            ssh.write_all(b"channel 3: open failed: many\n").expect("written");
        }
        assert_eq!(log.reasons_since(1), None);
        assert_eq!(log.reasons_since(3).map(|all| all.len()), Some(KEPT - 1));
        drop(ssh);
        assert!(log.last_words().starts_with("Warning: no\nchannel 2: open failed: connect failed"));
    }
}
