//! Defines `Link`, a connection to a host, and the types of its requests.

use std::time::Duration;

use tokio::sync::oneshot;

use super::host_reader::{CommandAnswer, HostCommand, HostReader};
use super::lock::{LockListing, LockResult, LockTicket, RunRecord};
use super::work::{UnitWork, WorkResult, WorkStart};
use super::{LinkError, ShellEntrance};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;

/// Facts that the host reports when the link is made.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkFacts {
    /// Changes when the host restarts.
    pub boot_id: String,
    /// Identifies the installation, to detect one machine under two names. Empty if the host has none.
    pub machine_id: String,
    /// The login user's name.
    pub login: String,
    /// The host's uptime when the link was made.
    pub uptime: Duration,
    /// The implementation of `/bin/sh`: `dash`, `bash`, `busybox`, or its path.
    pub shell: String,
}

/// The cleanup of a run's claims and lock on a host when the run finishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClaimCleanup {
    /// Keeps the claims and the lock, so that `resume` can query the outcomes.
    Keep,
    /// Keeps the claims for their backups, and frees the lock, since no more work can start.
    Free,
    /// Keeps only the backups, until another run has acted on the host and ended. Frees the lock.
    Leave,
    /// Like `Leave`, but no other run removes the backups.
    Hold,
    /// Like `Hold`, and the run's record stays too, since the run is unfinished.
    Halt,
    /// Removes the claims and frees the lock: all outcomes are known and durable.
    Remove,
}

/// The state of a key on a host after it was fenced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FencedUnit {
    /// It never ran, and never will.
    Never,
    /// It is still running.
    Running,
    /// It ended, and its exit code was recorded.
    Ended { exit: i32 },
    /// It began, but its end was not recorded.
    Lost,
}

/// Streaming output over a dedicated channel.
pub trait BulkStream: Send {
    /// The next bytes of stdout, or empty at its end.
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>>;

    /// Like `next`, but replaces the contents of `block` without scanning each byte. Only for commands that leave no
    /// background process that prints.
    fn next_block<'a>(&'a mut self, block: &'a mut Vec<u8>) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async move {
            *block = self.next().await?;
            Ok(())
        })
    }

    /// Sends input to a [fed](HostCommand::fed) command and discards its output. Returns `false` if the command accepts no more;
    /// `end` then gives the reason.
    fn feed<'a>(&'a mut self, _bytes: &'a [u8]) -> BoxFuture<'a, bool> {
        Box::pin(async { false })
    }

    /// Discards the remaining output, and waits for the exit code and stderr.
    fn end(self: Box<Self>) -> BoxFuture<'static, Result<CommandAnswer, LinkError>>;
}

/// A change in a link's state, to be shown to the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkNotice {
    /// The link was lost and is reconnecting.
    Lost { why: String },
    /// The link is still down, and work is waiting for it.
    Still {
        /// The state of the outage and the remaining wait.
        how: String,
    },
    /// The link is up again.
    Back,
    /// The host does not forward connections, so port and HTTP probes run on the host itself.
    Forbidden { why: String },
}

/// Receives a host's name and a notice about its link.
pub type NoticeHandler = Box<dyn Fn(&str, LinkNotice) + Send + Sync>;

/// The latest output of a running command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OutputTail {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// Whether it wrote to stderr last.
    pub stderr_is_newer: bool,
}

/// A connection to a host. Work needs a permit: see [`super::HostWriter`].
pub trait Link: HostReader {
    /// The host's name in the inventory.
    fn host(&self) -> &str;

    fn facts(&self) -> &LinkFacts;

    /// A read-only view of this link.
    fn look(&self) -> &dyn HostReader;

    /// Starts work under the permit's key, or returns the earlier result for that key.
    fn claim<'a>(
        &'a self,
        permit: &'a Permit,
        work: &'a UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> BoxFuture<'a, Result<WorkResult, LinkError>>;

    /// The last bytes printed by the author's command that runs under this key; empty if none is running.
    fn tail<'a>(&'a self, _key: &'a UnitKey, _bytes: usize) -> BoxFuture<'a, Result<OutputTail, LinkError>> {
        Box::pin(async { Ok(OutputTail::default()) })
    }

    /// The way from this machine's terminal to a shell of this user; `None` if the host has none now.
    fn entrance(&self, _user: Option<&str>) -> Option<ShellEntrance> {
        None
    }

    /// Opens a shell as this user for later requests. Unlike those, it may prompt the operator for a password.
    fn become_user<'a>(&'a self, _user: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Records that earlier links of this run worked as this user, so that `cancel` and `finish` cover that user too.
    fn worked_as(&self, user: Option<&str>);

    /// Takes the host's lock, which all later claims need and [`Link::finish`] frees. Idempotent. If the request fails, a
    /// reconnecting link retries it before its next claim.
    fn lock<'a>(&'a self, ticket: &'a LockTicket) -> BoxFuture<'a, Result<LockResult, LinkError>>;

    /// Tries the lock and sends `ask` in one round trip. The next [`Link::lock`] and [`HostReader::ask`] return the results,
    /// or query the host if a result is missing. Never takes over a lock.
    fn lock_ahead<'a>(
        &'a self,
        _ticket: &'a LockTicket,
        _ask: &'a HostCommand,
    ) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Records that an earlier link of this run may hold the lock, with this token or that of an earlier session.
    fn holds(&self, token: &str);

    /// Makes the lock one for all logins: from now on, it is also root's. It stays the login's alone if root is out of reach.
    fn share_lock(&self) {}

    /// Writes the record of this run beside the shared lock, or replaces the record `of` any run. It is on disk afterwards.
    fn leave_record<'a>(&'a self, _of: Option<&'a RunRecord>, _text: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Reads the login's lock, and the shared one and the records if this link has become root.
    fn locks(&self) -> BoxFuture<'_, Result<LockListing, LinkError>> {
        Box::pin(async { Ok(LockListing::default()) })
    }

    /// Connects anew, since another container of the pod is now the one to enter.
    fn reenter(&self) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Sets the listener for notices. Only a reconnecting link sends any.
    fn told(&self, _tell: NoticeHandler) {}

    /// Kills the process groups of all parts of a key's work, over another channel: SIGTERM, then SIGKILL after `grace`.
    /// Covers the login user and every user this link has worked as (see [`Link::worked_as`]). `Ok` means that none is left.
    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>>;

    /// Ensures that work that has not begun under a key never will, and returns the key's state. `user` is the work's user;
    /// `None` means the login user.
    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<FencedUnit, LinkError>>;

    /// Like `ask`, but streams the output over a dedicated channel. Dropping the stream ends the command.
    fn bulk<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<Box<dyn BulkStream>, LinkError>>;

    /// Ends the run on this host: removes scratch files, handles the claims as requested, and closes the runners and the
    /// connection. Returns `false` if the host could not be reached.
    fn finish(&self, claims: ClaimCleanup) -> BoxFuture<'_, bool>;
}
