//! Defines work: a command that changes a host, claimed there under its unit's key.

use std::ops::Deref;
use std::time::Duration;

use super::host_reader::HostCommand;
use super::log::{LogCursor, LogSource};
use refloat_base::ids::UnitKey;

/// A command for one unit on one host. Resending it with the same key and part never runs it twice, but returns the first result.
#[derive(Clone, Debug)]
pub struct UnitWork {
    pub command: HostCommand,
    /// Kills the command after this long without output.
    pub idle: Option<Duration>,
    /// `""`, or the name of a part of the unit such as `stage`: the claim is `KEY` or `KEY-part`.
    pub part: &'static str,
    /// Absolute paths that the runner removes when its stdin closes or the run ends.
    pub scratch: Vec<String>,
    /// Logs whose cursors to take in the same request, before the command starts.
    pub cursors: Vec<LogSource>,
    /// Units of this run and user whose backup the script writes or reads. `$refloat_kept` is the backup path of the first
    /// that has one, or else of the last. Backups are removed with the run's claims. Requires a script.
    pub kept: Vec<UnitKey>,
    /// The time between the first signal and SIGKILL after a timeout.
    pub grace: Duration,
    /// The only host boot on which the work may start; `None` means the link's boot. On any other, the host only reports its
    /// record.
    pub boot: Option<String>,
    /// The longest wait for a lost connection; `None` means until the work's timeout.
    pub reconnect_within: Option<Duration>,
    /// Whether it may end its own connection, so that a long outage is no reason to give up.
    pub ends_connection: bool,
    /// Maximum bytes to fetch of each stream; beyond that the middle is cut.
    pub cap: u64,
}

impl Default for UnitWork {
    fn default() -> Self {
        Self {
            command: HostCommand { timeout: Duration::from_mins(5), ..HostCommand::default() },
            idle: None,
            part: "",
            scratch: Vec::new(),
            cursors: Vec::new(),
            kept: Vec::new(),
            grace: Duration::from_secs(5),
            boot: None,
            reconnect_within: None,
            ends_connection: false,
            cap: 512 << 10,
        }
    }
}

impl From<HostCommand> for UnitWork {
    fn from(command: HostCommand) -> Self {
        Self { command, ..Self::default() }
    }
}

impl Deref for UnitWork {
    type Target = HostCommand;

    fn deref(&self) -> &HostCommand {
        &self.command
    }
}

impl UnitWork {
    pub fn script(text: impl Into<String>) -> Self {
        let Self { command, .. } = Self::default();
        HostCommand { script: text.into(), ..command }.into()
    }
}

/// The claim is taken and the work is about to run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorkStart {
    /// One for each source of [`UnitWork::cursors`], in that order.
    pub cursors: Vec<LogCursor>,
}

/// The result of work.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each says something of its own about the end")]
pub struct WorkResult {
    /// The exit code, 128 + signal when it was killed.
    pub exit: i32,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    pub timed_out: bool,
    /// Whether the timeout was that of [`UnitWork::idle`].
    pub idle: bool,
    /// Whether this process or an earlier one cancelled it.
    pub cancelled: bool,
    /// Whether the middle of a stream was cut.
    pub truncated: bool,
    /// The bytes cut from stdout and stderr; a lower bound if the host could not count them.
    pub omitted: [u64; 2],
    /// Whether it left a process running.
    pub background: bool,
    /// The duration by the host's clock.
    pub millis: u64,
}
