//! The IP addresses of a host, from what its tools print.

use std::net::{IpAddr, Ipv6Addr};

use indexmap::IndexSet;
use serde::{Deserialize, Serialize};

/// An IP address of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct InterfaceAddress {
    pub interface: String,
    pub ip: String,
}

/// Reads the lines of `ip -o addr`, such as `2: eth0 inet 10.0.0.1/24 …`.
pub(super) fn from_ip(said: &str) -> Vec<InterfaceAddress> {
    usable(said.lines().filter_map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [_, interface, "inet" | "inet6", ip, ..] => Some((interface, ip.split('/').next()?.parse().ok()?)),
        _ => None,
    }))
}

/// Reads the addresses among any words: those of `hostname -I`, or the kernel's, which has IPv6 as 32 hex digits.
pub(super) fn from_words(said: &str) -> Vec<InterfaceAddress> {
    let hex =
        |word: &str| if word.len() == 32 { u128::from_str_radix(word, 16).ok().map(Ipv6Addr::from) } else { None };
    usable(said.split_whitespace().filter_map(|word| Some(("", word.parse().ok().or(hex(word).map(IpAddr::V6))?))))
}

fn usable<'a>(all: impl Iterator<Item = (&'a str, IpAddr)>) -> Vec<InterfaceAddress> {
    let is_local = |ip: &IpAddr| match ip {
        IpAddr::V4(ip) => ip.is_loopback() || ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unicast_link_local(),
    };
    let distinct: IndexSet<_> = all.filter(|(_, ip)| !is_local(ip)).collect();
    distinct
        .into_iter()
        .map(|(interface, ip)| InterfaceAddress { interface: interface.into(), ip: ip.to_string() })
        .collect()
}
