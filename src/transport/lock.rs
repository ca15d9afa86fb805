//! The host lock, which lets at most one run change a host.
//!
//! The lock is in the login user's claims folder, and lasts until it is freed or taken over. It never expires, since its owner
//! may still be working. Each changing request carries its run's token, and the runner refuses it if the lock has another.
//!
//! A run may also share its lock: it then takes root's too, which every login meets. See `runner/shared.rs`.

use std::fmt;
use std::time::Duration;

use super::error::words;
use super::quote::word;

/// A request for a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockTicket {
    /// `RUN.SESSION`, carried by all later requests. A later session of a run takes over the lock of an earlier one.
    pub token: String,
    /// The requesting user and machine, shown to any run that is refused.
    pub owner: String,
    /// The run whose lock to take over, if it holds it.
    pub over: Option<String>,
}

/// The result of a lock request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LockResult {
    Taken,
    /// Taken over from another run, which can start nothing more on this host.
    Over {
        run: String,
        /// The number of that run's steps that are still running.
        running: u64,
    },
    /// Held by another run.
    Held(LockHolder),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockHolder {
    pub run: String,
    /// The holder's user and machine.
    pub owner: String,
    /// The lock's age by the host's clock; `None` if the host has restarted since.
    pub since: Option<Duration>,
}

/// The locks and records on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LockListing {
    pub holders: Vec<LockHolder>,
    pub records: Vec<RunRecord>,
    /// The run that has taken the host over from ours.
    pub successor: Option<String>,
}

/// The text that a run has given to [`super::Link::leave_record`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunRecord {
    pub run: String,
    /// The folder of that run on the host.
    pub folder: String,
    pub text: String,
    /// The run that has taken the host over from it.
    pub successor: Option<String>,
}

/// The path of the lock file, given the login user's claims folder.
pub(super) fn file(root: &str) -> String {
    format!("{root}/lock")
}

/// The request line that tells the runner which lock to check.
pub(super) fn line(root: &str, token: &str) -> String {
    format!("{token} {}", file(root))
}

/// A script that fails unless the lock has this token.
pub(super) fn check(root: &str, token: &str) -> String {
    format!("IFS=' ' read -r t rest <{} && [ \"$t\" = {} ]", word(&file(root)), word(token))
}

impl fmt::Display for LockHolder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "locked by run {} of {}", self.run, self.owner)?;
        match self.since {
            Some(since) => write!(f, ", for {}", words(since)),
            None => write!(f, ", since before the host was restarted"),
        }
    }
}
