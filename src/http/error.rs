//! Errors of HTTP requests.

use std::io;
use std::time::Duration;

use tokio_rustls::rustls;
use tokio_rustls::rustls::pki_types::pem;

use refloat_base::words::seconds;

/// A failed request. It names host and port only: the rest of a URL may be a secret.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("invalid URL: expected https://HOST/PATH")]
    InvalidUrl,
    #[error("{address}: {cause}")]
    Failed { address: String, cause: FailureStage },
}

impl Error {
    /// Whether the network or the other end failed, so that another attempt may succeed.
    pub fn is_temporary(&self) -> bool {
        let Self::Failed { cause, .. } = self else { return false };
        match cause {
            FailureStage::Connect(_)
            | FailureStage::Timeout(_)
            | FailureStage::ProxyUnreachable { .. }
            | FailureStage::Exchange(_) => true,
            FailureStage::ProxyRefused { status, .. } => status.starts_with('5'),
            _ => false,
        }
    }
}

/// The stage at which a request failed.
#[derive(Debug, thiserror::Error)]
pub enum FailureStage {
    #[error(transparent)]
    InvalidRequest(#[from] hyper::http::Error),
    #[error(transparent)]
    Connect(io::Error),
    #[error("no answer within {}", seconds(*.0))]
    Timeout(Duration),
    #[error("invalid HTTPS_PROXY: expected http://[USER:PASSWORD@]HOST:PORT")]
    InvalidProxy,
    #[error("proxy {address}: {error}")]
    ProxyUnreachable { address: String, error: io::Error },
    #[error("proxy {address} answered {status}; check HTTPS_PROXY and NO_PROXY")]
    ProxyRefused { address: String, status: String },
    #[error("this machine has no CA certificates; install them, or name a file with `ca`")]
    NoSystemCa,
    #[error("cannot read {file}: {error}")]
    UnreadableCa { file: String, error: io::Error },
    #[error("`ca`: {place}: {error}")]
    InvalidCa { place: String, error: pem::Error },
    #[error("`ca`: no CA certificate in {0}")]
    EmptyCa(String),
    #[error("`cert`, `key`: {cert}: {why}")]
    InvalidIdentity { cert: String, why: String },
    #[error("invalid host name `{0}`")]
    InvalidHostName(String),
    #[error(transparent)]
    TlsConfig(#[from] rustls::Error),
    /// The text explains the failure and says what to do.
    #[error("{0}")]
    Handshake(String),
    /// The connection broke, or the answer is not HTTP or is too large.
    #[error("{0}")]
    Exchange(String),
}
