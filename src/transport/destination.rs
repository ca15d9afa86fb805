//! Finds out where ssh would go for a host, without connecting.

use std::time::Duration;

use tokio::net::lookup_host;
use tokio::time::timeout;

use super::HostAddr;
use crate::base::process;

/// The time for `ssh -G`, and for DNS, which may be part of the outage.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The host name that ssh's configuration gives, and its IP addresses. Empty if ssh cannot tell.
pub async fn destination(host: &HostAddr) -> Vec<String> {
    let mut ssh = process::piped("ssh");
    ssh.arg("-G").args(host.ssh_options()).arg("--").arg(&host.address);
    let Ok(Ok(output)) = timeout(TIMEOUT, ssh.output()).await else { return Vec::new() };
    let settings = String::from_utf8_lossy(&output.stdout);
    let Some(name) = settings.lines().find_map(|line| line.strip_prefix("hostname ")) else { return Vec::new() };
    let resolved = timeout(TIMEOUT, lookup_host((name, 0))).await.into_iter().flatten().flatten();
    std::iter::once(name.to_owned()).chain(resolved.map(|address| address.ip().to_string())).collect()
}
