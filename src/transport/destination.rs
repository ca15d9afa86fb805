//! Finds out where ssh would go for a host, without connecting.

use std::net::IpAddr;
use std::time::Duration;

use tokio::net::lookup_host;
use tokio::time::timeout;

use super::{HostAddr, Via};
use crate::base::process;

const SSH_TIMEOUT: Duration = Duration::from_secs(5);
/// DNS may be part of the outage.
const DNS_TIMEOUT: Duration = Duration::from_secs(1);

/// The way to a host by the SSH settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Destination {
    /// `None` if ssh cannot tell, or goes to a port of this machine.
    pub host: Option<String>,
    pub port: Option<u16>,
    /// Whether a jump host or a proxy command is in between.
    pub is_relayed: bool,
}

impl Destination {
    pub async fn of(host: &HostAddr) -> Self {
        if host.connect.via != Via::Ssh {
            return Self::default();
        }
        let mut ssh = process::piped("ssh");
        ssh.arg("-G").args(host.ssh_options()).arg("--").arg(&host.address);
        let Ok(Ok(output)) = timeout(SSH_TIMEOUT, ssh.output()).await else { return Self::default() };
        Self::parse(&String::from_utf8_lossy(&output.stdout))
    }

    /// Reads the output of `ssh -G`.
    fn parse(settings: &str) -> Self {
        let value = |key: &str| settings.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(' '));
        let is_here = |name: &str| name == "localhost" || name.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        Self {
            host: value("hostname").filter(|name| !is_here(name)).map(str::to_owned),
            port: value("port").and_then(|port| port.parse().ok()),
            is_relayed: ["proxyjump", "proxycommand"].into_iter().filter_map(value).any(|relay| relay != "none"),
        }
    }

    /// The host name, and then its IP addresses.
    pub async fn names(&self) -> Vec<String> {
        let Some(name) = self.host.as_deref() else { return Vec::new() };
        let resolved = timeout(DNS_TIMEOUT, lookup_host((name, 0))).await.into_iter().flatten().flatten();
        std::iter::once(name.to_owned()).chain(resolved.map(|address| address.ip().to_string())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Destination;

    #[test]
    fn a_jump_host_relays() {
        let found = Destination::parse("host db\nhostname 10.0.0.1\nport 2222\nproxyjump bastion\n");
        assert_eq!(found, Destination { host: Some("10.0.0.1".into()), port: Some(2222), is_relayed: true });
    }

    #[test]
    fn a_forwarded_port_is_no_address() {
        assert_eq!(Destination::parse("hostname 127.0.0.1\nproxyusefdpass no\n"), Destination::default());
    }
}
