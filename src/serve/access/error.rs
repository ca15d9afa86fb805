//! Errors that keep a server from listening.

use std::net::SocketAddr;

use super::oidc::OidcError;
use super::tls::CertificateError;
use super::validate::ExposedError;

#[derive(Debug, thiserror::Error)]
pub enum SiteError {
    #[error("{0}; or keep to loopback and use `ssh -L`")]
    Exposed(ExposedError),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error(transparent)]
    Oidc(#[from] OidcError),
    #[error("{0} is in use; stop the other server, or choose a port with --listen")]
    InUse(SocketAddr),
    #[error("cannot listen on {address}: {error}")]
    Bind { address: SocketAddr, error: std::io::Error },
}
