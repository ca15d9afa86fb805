//! Why a request has no answer.

use crate::transport::LinkError;

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
pub enum Why {
    /// A live machine refused the connection.
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    Unasked(String),
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl Why {
    /// The same without the address, or anything that came from there.
    pub fn brief(&self) -> &'static str {
        match self {
            Self::Refused(_) => "connection refused",
            Self::Unasked(_) | Self::Link(_) => "no response",
        }
    }
}

/// A request that was not answered.
#[derive(Debug)]
pub(in crate::action) struct Unanswered {
    pub sent: bool,
    pub why: Why,
}
