//! The error of a request, which pages and the API render.

use axum::http::StatusCode;

use refloat_journal::JournalError;

/// An HTTP status with a message for the user.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct HttpProblem {
    pub status: StatusCode,
    pub message: String,
}

impl HttpProblem {
    pub fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self { status, message: message.into() }
    }

    /// The request has a wrong value.
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, message)
    }

    pub fn not_found(message: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, message)
    }

    /// The request is valid, but conflicts with the current state.
    pub fn conflict(message: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, message)
    }

    /// A dependency of the server does not answer.
    pub fn unavailable(message: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, message)
    }
}

impl From<JournalError> for HttpProblem {
    fn from(error: JournalError) -> Self {
        match error {
            JournalError::NoSuchRun { .. } | JournalError::NoRuns { .. } => Self::not_found(error.to_string()),
            // the candidates may be of areas that the caller cannot see
            JournalError::Ambiguous { .. } => Self::not_found("several runs match; give more of the ID"),
            JournalError::Alive { .. } | JournalError::Away { .. } => Self::conflict(error.to_string()),
            _ => Self::unavailable(error.to_string()),
        }
    }
}
