//! Finds out where ssh would go for a host, without connecting.

use std::net::IpAddr;
use std::time::Duration;

use tokio::net::lookup_host;
use tokio::time::timeout;

use super::{HostAddr, HostCommand, HostReader, TransportKind};
use refloat_base::address::last_jump;
use refloat_base::process;

const SSH_TIMEOUT: Duration = Duration::from_secs(5);
/// DNS may be part of the outage.
const DNS_TIMEOUT: Duration = Duration::from_secs(1);

/// The way to a host by the SSH settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SshDestination {
    /// `None` if ssh cannot tell, or goes to a port of this machine.
    pub host: Option<String>,
    pub port: Option<u16>,
    /// Whether a jump host or a proxy command is in between.
    pub is_relayed: bool,
    /// The last jump host, as ssh calls it.
    pub jump: Option<String>,
    pub connect_timeout: Option<Duration>,
}

/// The IP addresses that a name has for a host. Empty if it cannot tell.
pub async fn lookup_on(host: &dyn HostReader, name: &str) -> Vec<String> {
    let argv = Some(["getent", "ahosts", "--", name].map(Into::into).into());
    let answer =
        host.ask(&HostCommand { argv, timeout: 2 * DNS_TIMEOUT, ..HostCommand::default() }).await.unwrap_or_default();
    let text = String::from_utf8_lossy(&answer.stdout);
    let found = text.split_whitespace().filter_map(|word| word.parse::<IpAddr>().ok()).filter(|ip| !ip.is_loopback());
    found.map(|ip| ip.to_string()).collect::<indexmap::IndexSet<_>>().into_iter().collect()
}

impl SshDestination {
    pub async fn of(host: &HostAddr) -> Self {
        if host.connect.via != TransportKind::Ssh {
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
            jump: value("proxyjump").filter(|hops| *hops != "none").map(|hops| last_jump(hops).to_owned()),
            connect_timeout: value("connecttimeout").and_then(|seconds| seconds.parse().ok()).map(Duration::from_secs),
        }
    }

    /// Like [`Self::names`]. A name behind a jump host may mean nothing here, so a `neighbour` looks that up.
    pub async fn names_by(&self, neighbour: Option<&dyn HostReader>) -> Vec<String> {
        let mut names = self.names().await;
        if let ([name], Some(neighbour), true) = (&names[..], neighbour, self.is_relayed) {
            let found = lookup_on(neighbour, name).await;
            names.extend(found);
        }
        names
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
    use super::SshDestination;

    #[test]
    fn a_jump_host_relays() {
        let found = SshDestination::parse("host db\nhostname 10.0.0.1\nport 2222\nproxyjump outer,ops@bastion:22\n");
        assert_eq!(
            found,
            SshDestination {
                host: Some("10.0.0.1".into()),
                port: Some(2222),
                is_relayed: true,
                jump: Some("bastion".into()),
                connect_timeout: None
            }
        );
    }

    #[test]
    fn a_forwarded_port_is_no_address() {
        assert_eq!(SshDestination::parse("hostname 127.0.0.1\nproxyusefdpass no\n"), SshDestination::default());
    }
}
