//! Why a request to a host has no answer. The distinction that matters: what is *proved* not to have started
//! ([`LinkError::NotStarted`] and all that fails while connecting) may be tried again; [`LinkError::Lost`] may have
//! happened, and only the host can tell; after [`LinkError::Unknown`] not even the host can.

use std::fmt::Display;
use std::time::Duration;

use crate::base::privilege::Method;
use crate::base::reason::{Code, Reason};

/// A request to a host that was not answered.
#[derive(Clone, Debug, thiserror::Error)]
pub enum LinkError {
    /// Refused, timed out, no route, unknown name.
    #[error("unreachable: {reason}")]
    Unreachable {
        /// In ssh's words.
        reason: String,
    },
    /// The host did not accept our keys.
    #[error("login refused: {reason}")]
    Auth {
        /// In ssh's words.
        reason: String,
    },
    /// The host's key is unknown or has changed.
    #[error("host key not accepted: {text}")]
    HostKey {
        /// All that ssh says about it: file, line, fingerprint.
        text: String,
    },
    /// The login works, and what it answers cannot be relied on.
    #[error("login unusable: {reason}")]
    Unfit {
        /// Why, and what to change.
        reason: String,
    },
    /// sudo, doas or su did not start the runner of another user.
    #[error("{method} refused: {stderr}")]
    SudoRefused { method: Method, stderr: String },
    /// The same, for want of a password that works.
    #[error("{method} refused: {reason}")]
    Password { method: Method, reason: String },
    /// The connection stands, but no further channel or no runner could be opened on it.
    #[error("no channel: {reason}")]
    Channel { reason: String },
    /// The link was lost while it was asked: the outcome is unknown.
    #[error("connection lost: {reason}")]
    Lost { reason: String },
    /// The host answered, and cannot tell either: the work may have happened.
    #[error("{reason}")]
    Unknown {
        reason: String,
        /// Its record says that the work was begun.
        begun: bool,
        restarted: bool,
    },
    /// Proved not to have started.
    #[error("not started: {reason}")]
    NotStarted {
        /// What the host, or we, refused.
        reason: String,
    },
    /// Something on this machine.
    #[error("{reason}")]
    Local { reason: String },
}

impl LinkError {
    pub(super) fn local(what: impl Display, cause: impl Display) -> Self {
        Self::Local { reason: format!("cannot {what}: {cause}") }
    }

    pub(super) fn lost(reason: impl Into<String>) -> Self {
        Self::Lost { reason: reason.into() }
    }

    pub fn reason(&self) -> Reason<String> {
        let code = match self {
            Self::Unreachable { .. } => Code::Unreachable,
            Self::Auth { .. } => Code::LoginRefused,
            Self::HostKey { .. } => Code::HostKey,
            Self::Unfit { .. } => Code::LoginUnusable,
            Self::SudoRefused { .. } => Code::BecomeRefused,
            Self::Password { .. } => Code::PasswordNeeded,
            Self::Channel { .. } => Code::NoSession,
            Self::Lost { .. } => Code::ConnectionLost,
            Self::Unknown { .. } => Code::OutcomeUnknown,
            Self::NotStarted { .. } => Code::NotStarted,
            Self::Local { .. } => Code::ControllerError,
        };
        Reason::new(code, self.to_string())
    }

    /// Proved not to have happened: it may be tried again.
    pub fn not_started(&self) -> bool {
        !matches!(self, Self::Lost { .. } | Self::Unknown { .. })
    }
}

/// A duration for people: `4s`, `3m 10s`.
pub(super) fn words(time: Duration) -> String {
    let seconds = time.as_secs();
    if seconds < 60 { format!("{seconds}s") } else { format!("{}m {}s", seconds / 60, seconds % 60) }
}
