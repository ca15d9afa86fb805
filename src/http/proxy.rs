//! The proxy of this machine for HTTPS: `HTTPS_PROXY` and `NO_PROXY`.

use std::net::IpAddr;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use ipnet::IpNet;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use url::Url;

use super::error::FailureStage;
use super::target::RequestTarget;
use refloat_base::percent;
use refloat_base::words::clip;

/// The most that is read of a proxy's answer.
const MAX_HEAD: usize = 64 * 1024;

/// A proxy that opens tunnels with `CONNECT`.
pub struct Proxy {
    address: String,
    /// `user:password`
    login: Option<String>,
}

impl Proxy {
    /// The proxy for a target, if it has one.
    pub fn to(target: &RequestTarget, variables: fn(&str) -> Option<String>) -> Result<Option<Self>, FailureStage> {
        let either = |name: &str| variables(&name.to_lowercase()).or_else(|| variables(name));
        let exempt = either("NO_PROXY").is_some_and(|list| list.split([',', ' ']).any(|entry| covers(entry, target)));
        if !target.tls || exempt {
            return Ok(None);
        }
        let Some(url) = either("HTTPS_PROXY") else { return Ok(None) };
        let url = if url.contains("://") { url } else { format!("http://{url}") };
        let url = Url::parse(&url).ok().filter(|url| url.scheme() == "http");
        let url = url.ok_or(FailureStage::InvalidProxy)?;
        let login = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        Ok(Some(Self {
            address: format!("{}:{}", url.host_str().unwrap_or_default(), url.port().unwrap_or(80)),
            login: (login != ":").then(|| percent::decode(&login)),
        }))
    }

    /// A connection to the target.
    pub async fn tunnel(&self, target: &RequestTarget) -> Result<TcpStream, FailureStage> {
        let failed = |error| FailureStage::ProxyUnreachable { address: self.address.clone(), error };
        let mut stream = TcpStream::connect(&self.address).await.map_err(failed)?;
        let header = |login: &String| format!("Proxy-Authorization: Basic {}\r\n", BASE64_STANDARD.encode(login));
        let to = target.address();
        let login = self.login.as_ref().map(header).unwrap_or_default();
        let request = format!("CONNECT {to} HTTP/1.1\r\nHost: {to}\r\n{login}\r\n");
        stream.write_all(request.as_bytes()).await.map_err(failed)?;
        // byte by byte: the data after the head belongs to the target
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && head.len() < MAX_HEAD {
            head.push(stream.read_u8().await.map_err(failed)?);
        }
        let head = String::from_utf8_lossy(&head);
        let (_, status) = head.lines().next().and_then(|line| line.split_once(' ')).unwrap_or_default();
        if status.starts_with('2') {
            return Ok(stream);
        }
        Err(FailureStage::ProxyRefused { address: self.address.clone(), status: clip(status) })
    }
}

/// Whether an entry of `NO_PROXY` is `*`, the target, a domain above it, or its network.
fn covers(entry: &str, target: &RequestTarget) -> bool {
    if let Ok(network) = entry.parse::<IpNet>() {
        return target.name.parse().is_ok_and(|address: IpAddr| network.contains(&address));
    }
    let domain = format!(".{}", entry.trim_start_matches(['*', '.'])).to_lowercase();
    let within = |name: &str| format!(".{name}").to_lowercase().ends_with(&domain);
    entry == "*" || !entry.is_empty() && (within(&target.name) || within(&target.address()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_proxy_entries() {
        for (entry, host, covered) in [
            ("10.0.4.0/24", "10.0.4.9", true),
            ("10.0.4.1/24", "10.0.5.9", false),
            ("fd00::/8", "[fd12::1]", true),
            ("::/0", "10.0.4.9", false),
            ("*.example.org", "chat.Example.org", true),
            ("example.org:8443", "example.org:8443", true),
            ("example.org:8443", "example.org", false),
            ("example.org", "badexample.org", false),
        ] {
            assert_eq!(
                covers(entry, &RequestTarget::parse(&format!("https://{host}/")).unwrap()),
                covered,
                "{entry} {host}"
            );
        }
    }
}
