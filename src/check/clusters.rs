//! Sorts the servers that were found on hosts into clusters, and names the members that are missing. Pure.

use std::collections::BTreeSet;
use std::net::IpAddr;

use refloat_base::address::HostPort;
use serde::Deserialize;

/// An entry of the output `servers` of a runbook `AREA/members`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(expecting = "struct Server")]
pub struct FoundServer {
    pub host: String,
    pub id: Option<String>,
    /// A text that is the same only for two names of one machine.
    pub machine: Option<String>,
    /// The names and addresses by which the others may know it.
    pub addresses: Vec<String>,
    pub members: Vec<FoundMember>,
    /// The machines that may be the members which it lacks.
    #[serde(default)]
    pub hints: Vec<FoundMember>,
    /// The number of servers that there should be.
    #[serde(default)]
    pub expected: usize,
    /// Whether it may know only some of the members.
    #[serde(default)]
    pub partial: bool,
    /// The addresses of servers that serve its cluster, and are no members.
    #[serde(default)]
    pub uses: Vec<String>,
    #[serde(default)]
    pub service: Option<FoundService>,
}

/// The service of a server that runs.
#[derive(Clone, Debug, Deserialize)]
#[serde(expecting = "struct Seen")]
pub struct FoundService {
    pub name: String,
    #[serde(flatten)]
    pub service: refloat_base::service::ServiceDescription,
}

/// A member as a server knows it.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(expecting = "struct Member")]
pub struct FoundMember {
    pub id: Option<String>,
    pub name: Option<String>,
    /// A host name or an IP address, also with a port or as a URL.
    pub address: String,
}

#[derive(Debug, PartialEq, Eq)]
pub struct FoundCluster {
    /// The hosts with its servers.
    pub hosts: Vec<String>,
    /// The members on none of these hosts, with a bare address.
    pub missing: Vec<FoundMember>,
    /// The hints of the same kind, if the cluster lacks servers even with `missing`.
    pub hinted: Vec<FoundMember>,
    pub expected: usize,
    /// Each host with a name, address or ID by which the cluster knows it.
    pub known_as: Vec<(String, String)>,
    /// Whether a server has told all of its members.
    pub is_complete: bool,
    /// Whether it calls a server as ssh does.
    pub uses_host_names: bool,
}

impl FoundCluster {
    /// The cluster of which only clients were found. Its servers are hints, since a client may know a load balancer.
    pub fn named_by_clients(servers: &[FoundMember]) -> Option<Self> {
        let mut hinted: Vec<FoundMember> = Vec::new();
        for member in servers
            .iter()
            .map(|member| FoundMember { address: HostPort::parse(&member.address).host.to_owned(), ..member.clone() })
        {
            if !is_local(&member.address) && !hinted.iter().any(|other| other.is(&member)) {
                hinted.push(member);
            }
        }
        (!hinted.is_empty()).then(|| Self {
            hosts: Vec::new(),
            missing: Vec::new(),
            hinted,
            expected: 0,
            known_as: Vec::new(),
            is_complete: false,
            uses_host_names: false,
        })
    }
}

/// Whether an address means another host on each host.
fn is_local(address: &str) -> bool {
    address == "localhost" || address.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

impl FoundMember {
    /// Its bare address, name and ID.
    pub fn names(&self) -> Vec<String> {
        let all = [Some(HostPort::parse(&self.address).host), self.name.as_deref(), self.id.as_deref()];
        all.into_iter().flatten().filter(|name| !name.is_empty() && !is_local(name)).map(str::to_owned).collect()
    }

    /// Whether two servers mean the same machine. It may have moved, but a clone with its ID has another name.
    fn is(&self, other: &Self) -> bool {
        let is_clone = self.name.is_some() && other.name.is_some() && self.name != other.name;
        let is_at = |one: &Self, other: &Self| one.name.as_ref() == Some(&other.address);
        self.address.eq_ignore_ascii_case(&other.address)
            || is_at(self, other)
            || is_at(other, self)
            || self.id.is_some() && self.id == other.id && !is_clone
    }
}

impl FoundServer {
    fn is_at(&self, address: &str) -> bool {
        !is_local(HostPort::parse(address).host)
            && self
                .addresses
                .iter()
                .any(|own| HostPort::parse(own).host.eq_ignore_ascii_case(HostPort::parse(address).host))
    }

    /// Whether it has the ID of a member, and is not shown to be another one that has copied it.
    fn has_id_of(&self, member: &FoundMember) -> bool {
        let is_own = |member: &&FoundMember| {
            self.is_at(&member.address) && member.name.as_ref().is_some_and(|name| self.is_at(name))
        };
        member.id.is_some()
            && self.id == member.id
            && self.members.iter().find(is_own).is_none_or(|member| member.id == self.id)
    }

    fn is_whole(&self) -> bool {
        !self.partial && self.hints.is_empty() && self.members.len() >= self.expected
    }
}

/// The position of a member's server: by its ID, or else by its address.
fn position(member: &FoundMember, servers: &[FoundServer]) -> Option<usize> {
    let fits = servers.iter().map(|server| (server.has_id_of(member), server.is_at(&member.address)));
    fits.enumerate().rev().filter(|(_, fit)| *fit != (false, false)).max_by_key(|(_, fit)| *fit).map(|(at, _)| at)
}

/// Keeps each server under the first name of its machine, and returns the other names.
pub fn merge_twins(servers: &mut Vec<FoundServer>) -> Vec<String> {
    let mut twins = Vec::new();
    for server in std::mem::take(servers) {
        match servers
            .iter_mut()
            .find(|other| other.machine.is_some() && other.machine == server.machine && other.id == server.id)
        {
            Some(first) => {
                first.addresses.extend(server.addresses.into_iter().chain([server.host.clone()]));
                twins.push(server.host);
            }
            None => servers.push(server),
        }
    }
    twins
}

/// Removes each cluster that serves another one, such as the Vault of a transit seal, and returns its hosts.
pub fn remove_used(servers: &mut Vec<FoundServer>) -> Vec<String> {
    let uses = |user: &FoundServer, at: usize| {
        let other = &servers[at];
        let own = named(user, servers);
        let is_meant = |address: &String| other.is_at(address) || HostPort::parse(address).host == other.host;
        user.host != other.host && !own.contains(&at) && user.uses.iter().any(is_meant)
    };
    let used = (0..servers.len()).filter(|at| servers.iter().any(|user| uses(user, *at)));
    let with_members = used.flat_map(|at| named(&servers[at], servers).into_iter().chain([at]));
    let hosts: BTreeSet<String> = with_members.map(|at| servers[at].host.clone()).collect();
    servers.retain(|server| !hosts.contains(&server.host));
    hosts.into_iter().collect()
}

/// The members on none of the hosts, each once and with a bare address.
fn absent<'a>(members: impl Iterator<Item = &'a FoundMember>, servers: &[FoundServer]) -> Vec<FoundMember> {
    let others = members.filter(|member| position(member, servers).is_none());
    let mut others: Vec<FoundMember> = others
        .map(|member| FoundMember { address: HostPort::parse(&member.address).host.into(), ..member.clone() })
        .collect();
    others.retain(|member| !is_local(&member.address) && !member.address.is_empty());
    others.sort_by_key(|member| (member.address.clone(), member.name.is_none()));
    let is_first = |(at, member): &(usize, &FoundMember)| !others[..*at].iter().any(|earlier| earlier.is(member));
    others.iter().enumerate().filter(is_first).map(|(_, member)| member.clone()).collect()
}

/// The servers that one names. A hint does not tie a server with members to a cluster that is whole without it.
fn named(server: &FoundServer, servers: &[FoundServer]) -> Vec<usize> {
    let hinted = server.hints.iter().filter_map(|hint| position(hint, servers));
    let hinted = hinted.filter(|other| server.partial || !servers[*other].is_whole());
    server.members.iter().filter_map(|member| position(member, servers)).chain(hinted).collect()
}

fn cluster(own: &[&FoundServer], servers: &[FoundServer]) -> FoundCluster {
    let members = own.iter().flat_map(|server| &server.members);
    let hints = own.iter().flat_map(|server| &server.hints);
    let missing = absent(members.clone(), servers);
    let mut hinted = absent(hints, servers);
    let is_complete = own.iter().any(|server| !server.partial);
    let expected = own.iter().map(|server| server.expected).max().unwrap_or(0);
    let is_short = !is_complete || own.len() + missing.len() < expected;
    hinted.retain(|hint| is_short && !missing.iter().any(|member| member.is(hint)));
    let mut found = members.filter_map(|member| Some((&servers[position(member, servers)?].host, member)));
    let known_as = found.clone().flat_map(|(host, member)| member.names().into_iter().map(|name| (host.clone(), name)));
    FoundCluster {
        hosts: own.iter().map(|server| server.host.clone()).collect(),
        missing,
        hinted,
        expected,
        known_as: known_as.collect(),
        is_complete,
        uses_host_names: found.any(|(host, member)| member.name.as_ref() == Some(host)),
    }
}

/// Servers are of one cluster if one names the other, or both name the same member. One that knows none joins the first.
pub fn clusters(servers: &[FoundServer]) -> Vec<FoundCluster> {
    let missing: Vec<_> = servers.iter().map(|server| absent(server.members.iter(), servers)).collect();
    let mut labels: Vec<usize> = (0..servers.len()).collect();
    let mut join = |one: usize, other: usize| {
        let from = labels[one].max(labels[other]);
        let to = labels[one].min(labels[other]);
        labels.iter_mut().filter(|label| **label == from).for_each(|label| *label = to);
    };
    let named: Vec<Vec<usize>> = servers.iter().map(|one| named(one, servers)).collect();
    for (one, server) in servers.iter().enumerate() {
        let shares =
            |other: &usize| missing[*other].iter().any(|its| missing[one].iter().any(|own| own.address == its.address));
        let is_unplaced =
            server.members.is_empty() && named[one].is_empty() && named.iter().all(|all| !all.contains(&one));
        let first = is_unplaced.then(|| servers.iter().position(|other| !other.members.is_empty()).unwrap_or(0));
        named[one].iter().copied().chain((0..one).filter(shares)).chain(first).for_each(|other| join(one, other));
    }
    let with =
        |label: usize| servers.iter().zip(&labels).filter(move |(_, own)| **own == label).map(|(server, _)| server);
    let firsts = (0..servers.len()).filter(|one| labels[*one] == *one);
    firsts.map(|label| cluster(&with(label).collect::<Vec<_>>(), servers)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A server at `10.0.0.N`, which names the servers with these numbers.
    fn server(number: u8, members: &[u8]) -> FoundServer {
        let member =
            |n: &u8| FoundMember { id: Some(format!("id-{n}")), name: None, address: format!("10.0.0.{n}:8300") };
        FoundServer {
            host: format!("h{number}"),
            id: Some(format!("id-{number}")),
            addresses: vec![format!("10.0.0.{number}")],
            members: members.iter().map(member).collect(),
            partial: members.is_empty(),
            ..FoundServer::default()
        }
    }

    /// The same with hints, in a cluster that should have three servers.
    fn hinting(number: u8, members: &[u8], hints: &[u8]) -> FoundServer {
        FoundServer { hints: server(number, hints).members, expected: 3, ..server(number, members) }
    }

    /// Each cluster as `HOSTS + MISSING`.
    fn sorted(servers: &[FoundServer]) -> Vec<String> {
        let missing = |cluster: &FoundCluster| {
            cluster.missing.iter().chain(&cluster.hinted).map(|one| one.address.clone()).collect::<Vec<_>>()
        };
        clusters(servers).iter().map(|one| format!("{} + {}", one.hosts.join(" "), missing(one).join(" "))).collect()
    }

    #[test]
    fn one_server_names_the_others() {
        assert_eq!(sorted(&[server(1, &[1, 2, 3])]), ["h1 + 10.0.0.2 10.0.0.3"]);
    }

    #[test]
    fn clients_only_hint_at_servers() {
        let at = |address: &str| FoundMember { id: None, name: None, address: address.to_owned() };
        let named =
            FoundCluster::named_by_clients(&["10.0.0.1:4647", "10.0.0.1:8300", "127.0.0.1", "10.0.0.2"].map(at))
                .unwrap();
        assert_eq!(named.hinted.iter().map(|member| &member.address).collect::<Vec<_>>(), ["10.0.0.1", "10.0.0.2"]);
        assert!(named.missing.is_empty() && !named.is_complete);
        assert!(FoundCluster::named_by_clients(&[at("localhost:8301")]).is_none());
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
        let moved = FoundServer { addresses: vec!["10.9.9.9".to_owned()], ..server(1, &[1, 2]) };
        let wiped = FoundServer { id: Some("new".to_owned()), ..server(2, &[]) };
        assert_eq!(sorted(&[moved, wiped]), ["h1 h2 + "]);
    }

    #[test]
    fn an_empty_server_tells_no_members() {
        let complete = |members: &[u8]| clusters(&[server(1, members)])[0].is_complete;
        assert_eq!([complete(&[]), complete(&[1])], [false, true]);
    }

    #[test]
    fn hints_count_only_while_servers_lack() {
        assert_eq!(sorted(&[hinting(1, &[1, 2], &[3])]), ["h1 + 10.0.0.2 10.0.0.3"]);
        assert_eq!(sorted(&[hinting(1, &[], &[2, 9]), server(2, &[1, 2, 3])]), ["h1 h2 + 10.0.0.3"]);
    }

    #[test]
    fn hints_join_halves_but_no_whole_cluster() {
        assert_eq!(sorted(&[hinting(1, &[1], &[2, 3]), hinting(2, &[2, 3], &[1])]), ["h1 h2 + 10.0.0.3"]);
        assert_eq!(sorted(&[hinting(1, &[1], &[5]), server(5, &[5])]), ["h1 + ", "h5 + "]);
    }

    #[test]
    fn a_dead_server_that_moved_is_missing_once() {
        let mut later = server(2, &[1, 2, 3]);
        later.members[2].address = "10.9.9.9:8300".into();
        assert_eq!(sorted(&[server(1, &[1, 2, 3]), later]), ["h1 h2 + 10.0.0.3"]);
    }

    #[test]
    fn a_copied_id_hides_no_member() {
        let mut clone = FoundServer { id: Some("id-2".into()), ..server(1, &[1, 2]) };
        clone.addresses.push("h1".into());
        clone.members[0].name = Some("h1".into());
        assert_eq!(sorted(&[clone]), ["h1 + 10.0.0.2"]);
    }

    #[test]
    fn only_names_of_one_machine_are_merged() {
        let on = |host: &str, machine: Option<&str>| FoundServer {
            host: host.into(),
            machine: machine.map(Into::into),
            ..server(1, &[1])
        };
        let mut all =
            vec![on("a", Some("m")), on("b", Some("clone")), on("c", Some("m")), on("d", None), on("e", None)];
        assert_eq!(merge_twins(&mut all), ["c"]);
    }

    #[test]
    fn used_cluster_is_left_out() {
        let sealed = |address: &str| FoundServer { uses: vec![address.into()], ..server(1, &[1, 2]) };
        let removed = |mut all: Vec<FoundServer>| (remove_used(&mut all).join(" "), sorted(&all).join("; "));
        let alone = vec![sealed("http://h7:8200"), server(2, &[1, 2]), server(7, &[])];
        assert_eq!(removed(alone), ("h7".into(), "h1 h2 + ".into()));
        let pair = vec![sealed("https://10.0.0.7:8200"), server(7, &[7, 8]), server(8, &[7, 8])];
        assert_eq!(removed(pair), ("h7 h8".into(), "h1 + 10.0.0.2".into()));
        // a seal may run on a member's machine
        for own in ["http://10.0.0.1:8100", "http://10.0.0.2:8100", "http://127.0.0.1:8100"] {
            assert_eq!(removed(vec![sealed(own), server(2, &[1, 2])]).0, "");
        }
    }
}
