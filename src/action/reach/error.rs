//! Errors of requests that get no response.

use refloat_transport::LinkError;

#[derive(Debug, thiserror::Error)]
pub enum NoResponseCause {
    /// A live host refused the connection.
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    Unasked(String),
    #[error(transparent)]
    Link(#[from] LinkError),
}

impl NoResponseCause {
    /// A summary without the address or any output of the server.
    pub fn brief(&self) -> &'static str {
        match self {
            Self::Refused(_) => "connection refused",
            Self::Unasked(_) | Self::Link(_) => "no response",
        }
    }
}

#[derive(Debug)]
pub(crate) struct UnansweredRequest {
    pub sent: bool,
    pub why: NoResponseCause,
}
