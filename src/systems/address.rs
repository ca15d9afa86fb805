//! Addresses and ports.

use std::net::IpAddr;

/// `HOST:PORT`, with brackets around an IPv6 address.
pub fn place(host: &str, port: &str) -> String {
    if host.contains(':') && !host.starts_with('[') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

pub fn ip(text: &str) -> Option<IpAddr> {
    text.trim().trim_matches(['[', ']']).parse().ok()
}
