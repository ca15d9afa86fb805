//! Joins a host and its port, and takes them apart.

use std::net::IpAddr;

/// The parts of an address. The host has no brackets, and a missing port is empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HostPort<'a> {
    pub host: &'a str,
    pub port: &'a str,
}

impl<'a> HostPort<'a> {
    /// Splits `HOST:PORT` at its last colon.
    pub fn split(place: &'a str) -> Self {
        let (host, port) = place.rsplit_once(':').unwrap_or((place, ""));
        Self { host: host.trim_matches(['[', ']']), port }
    }

    /// Reads `HOST`, `HOST:PORT` or a URL. An IPv6 address without a port needs no brackets.
    pub fn parse(address: &'a str) -> Self {
        let place = address.rsplit("://").next().and_then(|rest| rest.split('/').next()).unwrap_or_default();
        let is_ip = place.trim().trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        if is_ip { Self { host: place.trim_matches(['[', ']']), port: "" } } else { Self::split(place) }
    }

    pub fn pair(self) -> (&'a str, &'a str) {
        (self.host, self.port)
    }
}

/// `host:port`; an IPv6 address goes into brackets, so that its last group is not taken for the port.
pub fn with_port(address: &str, port: impl std::fmt::Display) -> String {
    let bare = address.contains(':') && !address.starts_with('[');
    if bare { format!("[{address}]:{port}") } else { format!("{address}:{port}") }
}

/// The host of the last hop in a `ProxyJump` of ssh.
pub fn last_jump(hops: &str) -> &str {
    let hop = hops.rsplit([',', '@', '/']).next().unwrap_or(hops);
    hop.strip_prefix('[').map_or_else(|| hop.split(':').next(), |rest| rest.split(']').next()).unwrap_or(hop)
}

#[cfg(test)]
mod tests {
    use super::{HostPort, with_port};

    #[test]
    fn host_and_port_are_read_from_any_address() {
        for (address, wanted) in [
            ("consul-1", ("consul-1", "")),
            ("10.0.0.1:8300", ("10.0.0.1", "8300")),
            ("fd00::1", ("fd00::1", "")),
            ("[fd00::1]", ("fd00::1", "")),
            ("[fd00::1]:8300", ("fd00::1", "8300")),
            ("https://vault.example:8200/v1/", ("vault.example", "8200")),
        ] {
            assert_eq!(HostPort::parse(address).pair(), wanted);
        }
    }

    #[test]
    fn an_address_with_colons_goes_into_brackets() {
        for (address, wanted) in [
            ("10.0.0.1", "10.0.0.1:8300"),
            ("consul-1.example", "consul-1.example:8300"),
            ("fd00::1", "[fd00::1]:8300"),
            ("[fd00::1]", "[fd00::1]:8300"),
            ("fe80::1%eth0", "[fe80::1%eth0]:8300"),
        ] {
            assert_eq!(with_port(address, 8300), wanted);
        }
        let port = |address: &str| with_port(address, 1).parse::<std::net::SocketAddr>().map(|at| at.port()).ok();
        assert_eq!((port("::1"), port("127.0.0.1")), (Some(1), Some(1)));
    }
}
