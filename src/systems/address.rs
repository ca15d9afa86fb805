//! Addresses and ports.

use std::net::IpAddr;

/// `HOST:PORT`, with brackets around an IPv6 address.
pub fn place(host: &str, port: &str) -> String {
    if host.contains(':') && !host.starts_with('[') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The host, without brackets, and the port of a place.
pub fn split_place(place: &str) -> (&str, &str) {
    let (host, port) = place.rsplit_once(':').unwrap_or((place, ""));
    (host.trim_matches(['[', ']']), port)
}

pub fn ip(text: &str) -> Option<IpAddr> {
    text.trim().trim_matches(['[', ']']).parse().ok()
}
