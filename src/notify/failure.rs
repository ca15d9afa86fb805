//! Errors of delivery, classified by whether to retry.

use std::time::Duration;

use super::source::SettingError;

/// The timeout for one message.
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);

/// Why a message was not accepted. The text holds no secret.
#[derive(Debug, thiserror::Error)]
pub enum DeliveryFailure {
    /// The channel does not work now, so the next message would fail too.
    #[error("{0}")]
    Channel(String),
    /// It may be due to this message, so the next one is worth a try.
    #[error("{0}")]
    Message(String),
    /// The service or the way to it is down. Another attempt may succeed; the next message would fare no better.
    #[error("{0}")]
    Unavailable(String),
    /// The service has failed at this message. Another attempt may succeed, and so may the next message.
    #[error("{0}")]
    ServerError(String),
    /// Some recipients have the message, and the others are refused for good.
    #[error("{0}")]
    Undeliverable(String),
    /// These recipients have the message, and others may take it later.
    #[error("{why}")]
    Deferred { why: String, reached: Vec<String> },
    /// The service asks for a pause.
    #[error("rate limited: the service asks to wait {} s", .0.as_secs())]
    RateLimited(Duration),
}

impl From<refloat_http::Error> for DeliveryFailure {
    fn from(error: refloat_http::Error) -> Self {
        if error.is_temporary() { Self::Unavailable(error.to_string()) } else { Self::Channel(error.to_string()) }
    }
}

impl From<String> for DeliveryFailure {
    fn from(why: String) -> Self {
        Self::Channel(why)
    }
}

impl From<SettingError> for DeliveryFailure {
    fn from(error: SettingError) -> Self {
        Self::Channel(error.to_string())
    }
}
