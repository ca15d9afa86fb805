//! Sorts the servers that were found on hosts into clusters, and names the members that are missing. Pure.

use std::net::IpAddr;

use serde::Deserialize;

/// An entry of the output `servers` of a runbook `AREA/members`.
#[derive(Clone, Debug, Deserialize)]
pub struct Server {
    pub host: String,
    pub id: Option<String>,
    /// The names and addresses by which the others may know it.
    pub addresses: Vec<String>,
    pub members: Vec<Member>,
    /// Whether it may know only some of the members.
    #[serde(default)]
    pub partial: bool,
}

/// A member as a server knows it.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
pub struct Member {
    pub id: Option<String>,
    pub name: Option<String>,
    /// A host name or an IP address, also with a port or as a URL.
    pub address: String,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The hosts with its servers.
    pub hosts: Vec<String>,
    /// The members on none of these hosts, with a bare address.
    pub missing: Vec<Member>,
    /// Whether a server has told all of its members.
    pub is_complete: bool,
    /// Whether it calls a server as ssh does.
    pub uses_host_names: bool,
}

/// The host of `HOST`, `HOST:PORT` or a URL.
fn bare(address: &str) -> &str {
    let place = address.rsplit("://").next().unwrap_or(address).trim_end_matches('/');
    let host =
        if place.parse::<IpAddr>().is_ok() { place } else { place.rsplit_once(':').map_or(place, |(host, _)| host) };
    host.trim_start_matches('[').trim_end_matches(']')
}

/// Whether an address means another host on each host.
fn is_local(address: &str) -> bool {
    address == "localhost" || address.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

/// The position of a member's server: by its ID, or else by its address.
fn position(member: &Member, servers: &[Server]) -> Option<usize> {
    let address = bare(&member.address);
    let is_there = |server: &Server| server.addresses.iter().any(|own| bare(own).eq_ignore_ascii_case(address));
    let by_id = servers.iter().position(|server| member.id.is_some() && server.id == member.id);
    by_id.or_else(|| servers.iter().position(|server| !is_local(address) && is_there(server)))
}

/// Servers are of one cluster if one names the other, or both name the same member. One that knows none joins the first.
pub fn clusters(servers: &[Server]) -> Vec<Cluster> {
    let missing = |server: &Server| -> Vec<Member> {
        let others = server.members.iter().filter(|member| position(member, servers).is_none());
        let others = others.map(|member| Member { address: bare(&member.address).to_owned(), ..member.clone() });
        others.filter(|member| !is_local(&member.address) && !member.address.is_empty()).collect()
    };
    let missing: Vec<_> = servers.iter().map(missing).collect();
    let mut labels: Vec<usize> = (0..servers.len()).collect();
    let mut join = |one: usize, other: usize| {
        let (from, to) = (labels[one].max(labels[other]), labels[one].min(labels[other]));
        labels.iter_mut().filter(|label| **label == from).for_each(|label| *label = to);
    };
    let named: Vec<Vec<usize>> =
        servers.iter().map(|one| one.members.iter().filter_map(|member| position(member, servers)).collect()).collect();
    for (one, server) in servers.iter().enumerate() {
        let shares =
            |other: &usize| missing[*other].iter().any(|its| missing[one].iter().any(|own| own.address == its.address));
        let is_unplaced = server.members.is_empty() && named.iter().all(|all| !all.contains(&one));
        let first = is_unplaced.then(|| servers.iter().position(|other| !other.members.is_empty()).unwrap_or(0));
        named[one].iter().copied().chain((0..one).filter(shares)).chain(first).for_each(|other| join(one, other));
    }
    let cluster = |label: usize| {
        let own: Vec<usize> = (0..servers.len()).filter(|one| labels[*one] == label).collect();
        let mut all: Vec<Member> = own.iter().flat_map(|one| missing[*one].clone()).collect();
        all.sort_by_key(|member| (member.address.clone(), member.name.is_none()));
        all.dedup_by(|one, other| one.address == other.address);
        let is_host_name = |member: &Member| {
            position(member, servers).is_some_and(|at| member.name.as_ref() == Some(&servers[at].host))
        };
        let own = own.iter().map(|one| &servers[*one]);
        Cluster {
            hosts: own.clone().map(|server| server.host.clone()).collect(),
            missing: all,
            is_complete: own.clone().any(|server| !server.partial),
            uses_host_names: own.flat_map(|server| &server.members).any(is_host_name),
        }
    };
    (0..servers.len()).filter(|one| labels[*one] == *one).map(cluster).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server at `10.0.0.N`, which names the servers with these numbers.
    fn server(number: u8, members: &[u8]) -> Server {
        let member = |n: &u8| Member { id: Some(format!("id-{n}")), name: None, address: format!("10.0.0.{n}:8300") };
        Server {
            host: format!("h{number}"),
            id: Some(format!("id-{number}")),
            addresses: vec![format!("10.0.0.{number}")],
            members: members.iter().map(member).collect(),
            partial: members.is_empty(),
        }
    }

    /// Each cluster as `HOSTS + MISSING`.
    fn sorted(servers: &[Server]) -> Vec<String> {
        let missing = |cluster: &Cluster| cluster.missing.iter().map(|one| one.address.clone()).collect::<Vec<_>>();
        clusters(servers).iter().map(|one| format!("{} + {}", one.hosts.join(" "), missing(one).join(" "))).collect()
    }

    #[test]
    fn one_server_names_the_others() {
        assert_eq!(sorted(&[server(1, &[1, 2, 3])]), ["h1 + 10.0.0.2 10.0.0.3"]);
    }

    #[test]
    fn unrelated_servers_are_two_clusters() {
        assert_eq!(sorted(&[server(1, &[1, 2]), server(5, &[5]), server(2, &[1, 2])]), ["h1 h2 + ", "h5 + "]);
    }

    #[test]
    fn both_sides_of_a_forced_quorum_are_one_cluster() {
        assert_eq!(sorted(&[server(1, &[1]), server(2, &[1, 2, 3]), server(4, &[])]), ["h1 h2 h4 + 10.0.0.3"]);
    }

    #[test]
    fn standbys_of_one_primary_are_one_cluster() {
        assert_eq!(sorted(&[server(2, &[1]), server(3, &[1])]), ["h2 h3 + 10.0.0.1"]);
    }

    #[test]
    fn moved_and_wiped_servers_are_not_missing() {
        let moved = Server { addresses: vec!["10.9.9.9".to_owned()], ..server(1, &[1, 2]) };
        let wiped = Server { id: Some("new".to_owned()), ..server(2, &[]) };
        assert_eq!(sorted(&[moved, wiped]), ["h1 h2 + "]);
    }

    #[test]
    fn an_empty_server_tells_no_members() {
        let complete = |members: &[u8]| clusters(&[server(1, members)])[0].is_complete;
        assert_eq!([complete(&[]), complete(&[1])], [false, true]);
    }

    #[test]
    fn addresses_lose_their_scheme_and_port() {
        let all = ["db", "db:5432", "https://10.0.0.1:2380/", "[fd00::1]:8300", "fd00::1"];
        assert_eq!(all.map(bare), ["db", "db", "10.0.0.1", "fd00::1", "fd00::1"]);
    }
}
