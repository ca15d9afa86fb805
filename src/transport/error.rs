//! Errors of requests to a host, classified by whether the request may have run.
//!
//! [`LinkError::NotStarted`] and all errors while connecting prove that it did not, so a retry is safe. After
//! [`LinkError::Lost`] only the host can tell; after [`LinkError::Unknown`] not even the host can.

use std::fmt::Display;
use std::time::Duration;

use refloat_base::privilege::BecomeMethod;
use refloat_base::reason::{Reason, ReasonCode};

#[derive(Clone, Debug, thiserror::Error)]
pub enum LinkError {
    /// The connection was refused or timed out, there is no route, or the name does not resolve.
    #[error("unreachable: {reason}")]
    Unreachable {
        /// The message from ssh.
        reason: String,
    },
    /// The host did not accept our keys.
    #[error("login refused: {reason}")]
    Auth {
        /// The message from ssh.
        reason: String,
    },
    /// The host's key is unknown or has changed.
    #[error("host key not accepted: {text}")]
    HostKey {
        /// The full message from ssh, with file, line and fingerprint.
        text: String,
    },
    /// The login works, but its answers are unreliable.
    #[error("login unusable: {reason}")]
    Unfit {
        /// The cause and the fix.
        reason: String,
    },
    /// sudo, doas or su did not start the runner of another user.
    #[error("{method} refused: {stderr}")]
    SudoRefused { method: BecomeMethod, stderr: String },
    /// sudo, doas or su needs a password, and none works.
    #[error("{method} refused: {reason}")]
    Password { method: BecomeMethod, reason: String },
    /// The connection is up, but no further channel or runner could be opened on it.
    #[error("no channel: {reason}")]
    Channel { reason: String },
    /// The link was lost during the request, so the outcome is unknown.
    #[error("connection lost: {reason}")]
    Lost { reason: String },
    /// The host answered but cannot tell whether the work ran.
    #[error("{reason}")]
    Unknown {
        reason: String,
        /// Whether the host's record shows that the work began.
        begun: bool,
        restarted: bool,
    },
    /// The request certainly did not start.
    #[error("not started: {reason}")]
    NotStarted {
        /// The refusal, by the host or by this process.
        reason: String,
    },
    /// A failure on the controller.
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
            Self::Unreachable { .. } => ReasonCode::Unreachable,
            Self::Auth { .. } => ReasonCode::LoginRefused,
            Self::HostKey { .. } => ReasonCode::HostKey,
            Self::Unfit { .. } => ReasonCode::LoginUnusable,
            Self::SudoRefused { .. } => ReasonCode::BecomeRefused,
            Self::Password { .. } => ReasonCode::PasswordNeeded,
            Self::Channel { .. } => ReasonCode::NoSession,
            Self::Lost { .. } => ReasonCode::ConnectionLost,
            Self::Unknown { .. } => ReasonCode::OutcomeUnknown,
            Self::NotStarted { .. } => ReasonCode::NotStarted,
            Self::Local { .. } => ReasonCode::ControllerError,
        };
        Reason { brief: self.network_fault(), ..Reason::new(code, self.to_string()) }
    }

    /// Why a host is unreachable, in words of our own: ssh may also pass on a banner, or what a login has printed.
    fn network_fault(&self) -> Option<String> {
        const FAULTS: [&str; 6] = [
            "connection refused",
            "connection reset",
            "timed out",
            "no route to host",
            "network is unreachable",
            "could not resolve hostname",
        ];
        let Self::Unreachable { reason } = self else { return None };
        let said = reason.to_lowercase();
        FAULTS.into_iter().find(|fault| said.contains(fault)).map(|fault| format!("unreachable: {fault}"))
    }

    /// Whether the request certainly did not run, so that a retry is safe.
    pub fn not_started(&self) -> bool {
        !matches!(self, Self::Lost { .. } | Self::Unknown { .. })
    }
}

/// Formats a duration as `4s` or `3m 10s`.
pub(super) fn words(time: Duration) -> String {
    let seconds = time.as_secs();
    if seconds < 60 { format!("{seconds}s") } else { format!("{}m {}s", seconds / 60, seconds % 60) }
}
