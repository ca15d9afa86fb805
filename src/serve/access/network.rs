//! Addresses, networks and URLs.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use ipnet::IpNet;
use url::{Host, Url};

/// An address, or a range such as `10.0.4.0/24`.
pub fn parse(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

/// An IPv4 address matches in either spelling: plain, or mapped to IPv6.
pub fn contains(network: &IpNet, address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(plain) => [IpAddr::V4(plain), plain.to_ipv6_mapped().into()].iter().any(|ip| network.contains(ip)),
        IpAddr::V6(_) => network.contains(&address),
    }
}

/// The key for per-address limits. An IPv6 subscriber has a whole /64.
pub fn subscriber(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address @ IpAddr::V4(_) => address,
    }
}

/// The client's address. Reads `X-Forwarded-For` from its end, and only as far as trusted proxies wrote it.
pub fn client(peer: IpAddr, forwarded_for: &str, proxies: &[IpNet]) -> IpAddr {
    let parse = |hop: &str| hop.parse::<IpAddr>().or_else(|_| hop.parse::<SocketAddr>().map(|hop| hop.ip())).ok();
    let mut hops = forwarded_for.rsplit(',').map(str::trim).map_while(parse);
    let mut client = peer;
    while proxies.iter().any(|proxy| contains(proxy, client))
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
        let proxies = ["10.0.4.0/24", "fd00::/8"].map(|text| parse(text).unwrap());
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
