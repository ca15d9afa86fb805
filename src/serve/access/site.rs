//! Where a server is reached, and by whom.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use ipnet::IpNet;
use url::Url;

use super::network;
use super::oidc::{OidcError, Provider};
use super::people::People;
use super::settings::{Limits, each};
use super::tls::{Certificate, CertificateError};
use super::validate::{self, Exposed};
use crate::notify::Context;
use crate::serve::settings::Settings;

const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 7380);

/// Why a server cannot listen.
#[derive(Debug, thiserror::Error)]
pub enum SiteError {
    #[error("{0}; or keep to loopback and use `ssh -L`")]
    Exposed(Exposed),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error(transparent)]
    Oidc(#[from] OidcError),
    #[error("{0} is in use; stop the other server, or choose a port with --listen")]
    InUse(SocketAddr),
    #[error("cannot listen on {address}: {error}")]
    Bind { address: SocketAddr, error: std::io::Error },
}

/// Settings that are safe to listen with.
pub struct Site {
    pub(super) address: SocketAddr,
    url: Option<Url>,
    pub(super) certificate: Option<Arc<Certificate>>,
    pub(super) proxies: Vec<IpNet>,
    pub(super) people: People,
    pub(super) provider: Option<Provider>,
    pub(super) limits: Limits,
}

impl Site {
    /// From valid settings. `listen` counts more than their address.
    pub fn new(settings: &Settings, listen: Option<SocketAddr>, context: &Context) -> Result<Self, SiteError> {
        let address = listen.or_else(|| settings.listen.as_ref()?.value.parse().ok()).unwrap_or(DEFAULT_ADDRESS);
        validate::exposure(settings, address).map_err(SiteError::Exposed)?;
        let certificate =
            settings.tls.as_ref().map(|tls| Certificate::load(context.path(&tls.cert), context.path(&tls.key)));
        Ok(Self {
            address,
            url: settings.url.as_ref().and_then(|url| network::secure_url(&url.value)),
            certificate: certificate.transpose()?.map(Arc::new),
            proxies: each(settings.proxy.as_ref()).iter().filter_map(|proxy| network::parse(&proxy.value)).collect(),
            people: People::new(settings, Self::allows_links(settings) && validate::is_private(settings, address)),
            provider: settings.oidc.as_ref().map(|oidc| Provider::new(oidc.clone(), context.clone())).transpose()?,
            limits: settings.limits.unwrap_or_default(),
        })
    }

    /// Whether a server with these settings accepts one-time links when it listens on loopback.
    #[must_use]
    pub fn allows_links(settings: &Settings) -> bool {
        !validate::has_logins(settings) && validate::is_private(settings, DEFAULT_ADDRESS)
    }

    #[must_use]
    pub fn accepts_links(&self) -> bool {
        self.people.accepts_links
    }

    /// The URL of the socket.
    #[must_use]
    pub fn local_url(&self) -> String {
        format!("{}://{}", if self.certificate.is_some() { "https" } else { "http" }, self.address)
    }

    /// The URL that people open, without a final slash.
    #[must_use]
    pub fn url(&self) -> String {
        self.url.as_ref().map_or_else(|| self.local_url(), |url| url.origin().ascii_serialization())
    }

    pub(super) fn is_https(&self) -> bool {
        self.url.as_ref().map_or(self.certificate.is_some(), |url| url.scheme() == "https")
    }

    pub(super) fn is_proxy(&self, peer: IpAddr) -> bool {
        self.proxies.iter().any(|proxy| network::contains(proxy, peer))
    }

    /// Where a proxy does the TLS, nobody goes around it.
    pub(super) fn accepts_peer(&self, peer: IpAddr) -> bool {
        self.certificate.is_some() || self.proxies.is_empty() || self.is_proxy(peer)
    }

    /// Refuses a name that a foreign site has pointed at this address (DNS rebinding); with TLS, the browser does.
    /// Any port will do, for tunnels.
    pub(super) fn accepts_host(&self, host: &str) -> bool {
        let is_ours = |name: &str| name == "localhost" || Some(name) == self.url.as_ref().and_then(Url::domain);
        self.certificate.is_some()
            || Url::parse(&format!("http://{host}")).is_ok_and(|url| url.domain().is_none_or(is_ours))
    }
}
