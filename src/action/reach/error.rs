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

/// A request that was not answered.
#[derive(Debug)]
pub(in crate::action) struct Unanswered {
    pub sent: bool,
    pub why: Why,
}
