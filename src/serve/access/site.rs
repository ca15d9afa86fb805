//! A server's address and URL, and the peers and host names that it accepts.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use ipnet::IpNet;
use url::Url;

use super::error::SiteError;
use super::logins::Logins;
use super::mount::MountPath;
use super::network;
use super::people::AllowedUsers;
use super::settings::{ServerLimits, each};
use super::tls::ServerCertificate;
use super::validate::{self, DEFAULT_ADDRESS};
use crate::settings::ServeSettings;
use refloat_notify::ChannelContext;

/// Settings that are safe to listen with.
pub struct Site {
    pub(super) address: SocketAddr,
    url: Option<Url>,
    pub(super) certificate: Option<Arc<ServerCertificate>>,
    pub(super) proxies: Vec<IpNet>,
    pub(super) mount: MountPath,
    pub logins: Arc<Logins>,
    pub(super) limits: ServerLimits,
}

impl Site {
    /// Expects valid settings. `listen` overrides their address.
    pub fn new(
        settings: &ServeSettings,
        listen: Option<SocketAddr>,
        context: &ChannelContext,
    ) -> Result<Self, SiteError> {
        let address = listen.or_else(|| settings.listen.as_ref()?.value.parse().ok()).unwrap_or(DEFAULT_ADDRESS);
        let logins = Arc::new(Logins::new(settings, address, context.clone())?);
        let url = settings.url.as_ref().and_then(|url| network::secure_url(&url.value));
        let certificate =
            settings.tls.as_ref().map(|tls| ServerCertificate::load(context.path(&tls.cert), context.path(&tls.key)));
        Ok(Self {
            address,
            mount: url.as_ref().and_then(MountPath::of).unwrap_or_default(),
            url,
            certificate: certificate.transpose()?.map(Arc::new),
            proxies: each(settings.proxy.as_ref()).iter().filter_map(|proxy| network::parse(&proxy.value)).collect(),
            logins,
            limits: settings.limits.unwrap_or_default(),
        })
    }

    /// Whether a server with these settings accepts one-time links when it listens on loopback.
    pub fn allows_links(settings: &ServeSettings) -> bool {
        validate::allows_links(settings, DEFAULT_ADDRESS)
    }

    pub fn accepts_links(&self) -> bool {
        self.people().accepts_links
    }

    pub(super) fn people(&self) -> Arc<AllowedUsers> {
        self.logins.people()
    }

    /// The URL of the socket.
    pub fn local_url(&self) -> String {
        format!("{}://{}", if self.certificate.is_some() { "https" } else { "http" }, self.address)
    }

    /// The URL that people open, without a final slash.
    pub fn url(&self) -> String {
        self.url.as_ref().map_or_else(|| self.local_url(), |url| url.as_str().trim_end_matches('/').to_owned())
    }

    pub(super) fn is_https(&self) -> bool {
        self.url.as_ref().map_or(self.certificate.is_some(), |url| url.scheme() == "https")
    }

    pub(super) fn is_proxy(&self, peer: IpAddr) -> bool {
        self.proxies.iter().any(|proxy| network::contains(proxy, peer))
    }

    /// If a proxy terminates TLS, clients must not bypass it.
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
