//! The proxy of this machine for HTTPS: `HTTPS_PROXY` and `NO_PROXY`.

use std::net::IpAddr;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use url::{Url, form_urlencoded};

use super::target::Target;
use crate::action::words::clip;
use crate::base::base64;

/// The most that is read of a proxy's answer.
const MAX_HEAD: usize = 64 * 1024;

/// A proxy that opens tunnels with `CONNECT`.
pub(super) struct Proxy {
    address: String,
    /// `user:password`
    login: Option<String>,
}

impl Proxy {
    /// The proxy for a target, if it has one.
    pub(super) fn to(target: &Target, variables: fn(&str) -> Option<String>) -> Result<Option<Self>, String> {
        let either = |name: &str| variables(&name.to_lowercase()).or_else(|| variables(name));
        let exempt = either("NO_PROXY").is_some_and(|list| list.split([',', ' ']).any(|entry| covers(entry, target)));
        let Some(url) = either("HTTPS_PROXY").filter(|_| target.tls && !exempt) else { return Ok(None) };
        let url = if url.contains("://") { url } else { format!("http://{url}") };
        let url = Url::parse(&url).ok().filter(|url| url.scheme() == "http");
        let url = url.ok_or("invalid HTTPS_PROXY: expected http://[USER:PASSWORD@]HOST:PORT")?;
        let login = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        Ok(Some(Self {
            address: format!("{}:{}", url.host_str().unwrap_or_default(), url.port().unwrap_or(80)),
            login: (login != ":").then(|| percent_decoded(&login)),
        }))
    }

    /// A connection to the target.
    pub(super) async fn tunnel(&self, target: &Target) -> Result<TcpStream, String> {
        let failed = |error: std::io::Error| format!("proxy {}: {error}", self.address);
        let mut stream = TcpStream::connect(&self.address).await.map_err(failed)?;
        let header = |login: &String| format!("Proxy-Authorization: Basic {}\r\n", base64::encode(login.as_bytes()));
        let (to, login) = (target.address(), self.login.as_ref().map(header).unwrap_or_default());
        let request = format!("CONNECT {to} HTTP/1.1\r\nHost: {to}\r\n{login}\r\n");
        stream.write_all(request.as_bytes()).await.map_err(failed)?;
        // byte by byte: what follows the head belongs to the target
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && head.len() < MAX_HEAD {
            head.push(stream.read_u8().await.map_err(failed)?);
        }
        let head = String::from_utf8_lossy(&head);
        let (_, status) = head.lines().next().and_then(|line| line.split_once(' ')).unwrap_or_default();
        if status.starts_with('2') {
            return Ok(stream);
        }
        Err(format!("proxy {} answered {}; check HTTPS_PROXY and NO_PROXY", self.address, clip(status)))
    }
}

/// The decoder is that of forms, in which `+` and `&` mean more.
fn percent_decoded(text: &str) -> String {
    let form = format!("={}", text.replace('+', "%2B").replace('&', "%26"));
    form_urlencoded::parse(form.as_bytes()).map(|(_, value)| value).collect()
}

/// Whether an entry of `NO_PROXY` is `*`, the target, a domain above it, or its network.
fn covers(entry: &str, target: &Target) -> bool {
    if let Some((network, bits)) = entry.split_once('/') {
        let shared = match (network.parse(), target.name.parse()) {
            (Ok(IpAddr::V4(a)), Ok(IpAddr::V4(b))) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
            (Ok(IpAddr::V6(a)), Ok(IpAddr::V6(b))) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
            _ => return false,
        };
        return bits.parse().is_ok_and(|bits: u32| shared >= bits);
    }
    let domain = format!(".{}", entry.trim_start_matches(['*', '.'])).to_lowercase();
    let within = |name: &str| format!(".{name}").to_lowercase().ends_with(&domain);
    entry == "*" || !entry.is_empty() && (within(&target.name) || within(&target.address()))
}
