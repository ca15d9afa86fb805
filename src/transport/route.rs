//! Routes each host of an inventory to its transport, with reconnection.

use std::sync::{Arc, OnceLock};

use super::local::LocalTransport;
use super::reconnecting::ReconnectingTransport;
use super::ssh::{SshTransport, TransportOptions};
use super::{HostAddr, Link, LinkError, PodContainer, Transport, TransportKind, trace};
use refloat_base::BoxFuture;

/// All transports of a run.
pub struct RoutingTransport(ReconnectingTransport);

/// Chooses a transport by [`TransportKind`]. Barred hosts are not tried, and ssh is set up on first use.
struct Transports {
    options: TransportOptions,
    local: LocalTransport,
    ssh: OnceLock<Result<SshTransport, LinkError>>,
}

impl RoutingTransport {
    pub fn new(options: TransportOptions) -> Self {
        let ways = Transports { local: LocalTransport::new(options.clone()), options, ssh: OnceLock::new() };
        Self(ReconnectingTransport::new(Arc::new(ways)))
    }
}

impl Transport for RoutingTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        self.0.connect(host)
    }
}

impl Transport for Transports {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        if let Some(reason) = (self.options.barred)(host) {
            return Box::pin(std::future::ready(Err(LinkError::Unreachable { reason })));
        }
        let connecting = match &host.connect.via {
            TransportKind::Local => self.local.connect(host),
            TransportKind::Ssh => match self.ssh.get_or_init(|| SshTransport::new(self.options.clone())) {
                Ok(ssh) => ssh.connect(host),
                Err(error) => Box::pin(std::future::ready(Err(error.clone()))),
            },
            TransportKind::Exec { command } => Box::pin(async move {
                let open = |command: Vec<String>| {
                    let through = LocalTransport::through(self.options.clone(), &command);
                    async move { through.connect(host).await }
                };
                match PodContainer::entered_by(command) {
                    Some(pod) => pod.enter(command, open).await,
                    None => open(command.clone()).await,
                }
            }),
        };
        trace::connection(&host.name, connecting)
    }
}
