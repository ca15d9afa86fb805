//! Addresses, networks and URLs.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use url::{Host, Url};

/// An address, or a range such as `10.0.4.0/24`.
#[derive(Clone, Copy, Debug)]
pub struct Network {
    address: IpAddr,
    host_bits: u32,
}

impl Network {
    pub fn parse(text: &str) -> Option<Self> {
        let Some((address, prefix)) = text.split_once('/') else {
            return Some(Self { address: text.parse().ok()?, host_bits: 0 });
        };
        let address: IpAddr = address.parse().ok()?;
        let bits: u32 = if address.is_ipv4() { 32 } else { 128 };
        Some(Self { address, host_bits: bits.checked_sub(prefix.parse().ok()?)? })
    }

    pub fn contains(self, other: IpAddr) -> bool {
        let prefix = |address: IpAddr| match address {
            IpAddr::V4(address) => address.to_ipv6_mapped().to_bits().checked_shr(self.host_bits),
            IpAddr::V6(address) => address.to_bits().checked_shr(self.host_bits),
        };
        prefix(self.address) == prefix(other)
    }
}

/// What limits count as one address: a subscriber to IPv6 has a whole /64.
pub fn subscriber(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address @ IpAddr::V4(_) => address,
    }
}

/// Who sent a request. `X-Forwarded-For` is believed from its end, and only as far as proxies wrote it.
pub fn client(peer: IpAddr, forwarded_for: &str, proxies: &[Network]) -> IpAddr {
    let parse = |hop: &str| hop.parse::<IpAddr>().or_else(|_| hop.parse::<SocketAddr>().map(|hop| hop.ip())).ok();
    let mut hops = forwarded_for.rsplit(',').map(str::trim).map_while(parse);
    let mut client = peer;
    while proxies.iter().any(|proxy| proxy.contains(client))
        && let Some(hop) = hops.next()
    {
        client = hop;
    }
    client
}

pub fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

/// A URL to which secrets may be sent: https, or http on this machine.
pub fn secure_url(text: &str) -> Option<Url> {
    Url::parse(text).ok().filter(|url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(url)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_proxies_say_who_the_client_is() {
        let proxies = ["10.0.4.0/24", "fd00::/8"].map(|text| Network::parse(text).unwrap());
        for (peer, header, expected) in [
            ("10.0.5.1", "192.0.2.1", "10.0.5.1"),
            ("10.0.4.1", "192.0.2.9, 192.0.2.1", "192.0.2.1"),
            ("::ffff:10.0.4.255", "192.0.2.1:4711, fd12::1", "192.0.2.1"),
            ("10.0.4.1", "192.0.2.1, unknown", "10.0.4.1"),
            ("10.0.4.1", "", "10.0.4.1"),
        ] {
            assert_eq!(client(peer.parse().unwrap(), header, &proxies).to_string(), expected);
        }
    }

    #[test]
    fn a_subscriber_is_one_address() {
        let of = |address: &str| subscriber(address.parse().unwrap());
        assert_eq!(of("2001:db8::1"), of("2001:db8::ffff:2"));
        assert_ne!(of("2001:db8::1"), of("2001:db8:0:1::1"));
        assert_ne!(of("::ffff:192.0.2.1"), of("::ffff:192.0.2.2"));
    }
}
