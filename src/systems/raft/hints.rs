//! Works out how many servers a cluster should have, and which machines it lacks. Pure.
//!
//! Raft's configuration alone does not tell: an autopilot drops a dead server within seconds, and gossip then says that it has
//! left. But a join list may be out of date or name a load balancer, and gossip remembers servers that were replaced. So both
//! only ever ask for an odd size, and a cluster of that size is whole, whichever machines it has.

use std::collections::BTreeMap;

use crate::address::ip;
use crate::members::KnownMember;
use refloat_base::address::HostPort;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GossipStanding {
    /// It is alive, or has failed.
    Present,
    Left,
    /// It is a client, or of another region.
    Foreign,
}

/// The hints of one server.
#[derive(Clone, Debug, Default)]
pub struct MemberHints {
    /// The size in the inventory. It overrules all else.
    pub given: Option<usize>,
    /// The size in its settings.
    pub size: usize,
    pub gossip: Vec<(KnownMember, GossipStanding)>,
    pub joins: Vec<KnownMember>,
    /// Its own names and addresses.
    pub own: Vec<String>,
    /// The IP addresses of host names.
    pub resolved: BTreeMap<String, Vec<String>>,
}

/// The hint that asks for most servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HintKind {
    Gossip,
    JoinList,
    Size,
    Inventory,
}

fn odd_at_most(count: usize) -> usize {
    count.saturating_sub(1 - count % 2)
}

/// The machines of a join list: `HOST`, `HOST:PORT`, a URL, or etcd's `NAME=URL,…`. A cloud's query names none.
pub fn joins(list: &[String]) -> Vec<KnownMember> {
    let member = |item: &str| {
        let (name, at) = item.trim().split_once('=').map_or((None, item.trim()), |(name, url)| (Some(name), url));
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        let is_name = HostPort::parse(at).host.starts_with(|c: char| c.is_ascii_alphanumeric())
            && HostPort::parse(at).host.chars().all(is_plain);
        let is_machine =
            (is_name || ip(HostPort::parse(at).host).is_some()) && (name.is_none() || at.starts_with("http"));
        is_machine.then(|| KnownMember {
            id: None,
            name: name.map(Into::into),
            address: HostPort::parse(at).host.into(),
        })
    };
    list.iter()
        .filter(|entry| !entry.contains("provider="))
        .flat_map(|entry| entry.split(','))
        .filter_map(member)
        .collect()
}

impl MemberHints {
    /// The address of a machine as it is written, and its IP addresses.
    pub fn places<'a>(&'a self, member: &'a KnownMember) -> Vec<&'a str> {
        let at = HostPort::parse(&member.address).host;
        std::iter::once(at).chain(self.resolved.get(at).into_iter().flatten().map(String::as_str)).collect()
    }

    fn is_same(&self, one: &KnownMember, other: &KnownMember) -> bool {
        let names = |member| [self.places(member), member.name.as_deref().into_iter().collect()].concat();
        one.id.is_some() && one.id == other.id || names(one).iter().any(|name| names(other).contains(name))
    }

    /// Those that are neither this server nor `known`, each once.
    fn new_ones<'a>(&self, all: impl IntoIterator<Item = &'a KnownMember>, known: &[KnownMember]) -> Vec<KnownMember> {
        let is_local = |at: &str| at == "localhost" || ip(at).is_some_and(|ip| ip.is_loopback() || ip.is_unspecified());
        let mut new: Vec<KnownMember> = Vec::new();
        for member in all {
            let is_own = self
                .places(member)
                .iter()
                .any(|at| is_local(at) || self.own.iter().any(|address| HostPort::parse(address).host == *at));
            if !is_own && !known.iter().chain(&new).any(|other| self.is_same(other, member)) {
                new.push(member.clone());
            }
        }
        new
    }

    fn in_gossip(&self, standing: GossipStanding, known: &[KnownMember]) -> Vec<KnownMember> {
        self.new_ones(self.gossip.iter().filter(|(_, own)| *own == standing).map(|(member, _)| member), known)
    }

    /// The other servers of its join list. A name with several addresses is no one machine.
    fn listed(&self) -> Vec<KnownMember> {
        let is_one = |member: &&KnownMember| {
            self.places(member).into_iter().filter_map(ip).filter(std::net::IpAddr::is_ipv4).count() < 2
        };
        let is_foreign = |member: &KnownMember| {
            self.gossip.iter().any(|(one, is)| *is == GossipStanding::Foreign && self.is_same(one, member))
        };
        self.new_ones(self.joins.iter().filter(is_one).filter(|member| !is_foreign(member)), &[])
    }

    /// Whether its join list or its gossip has this machine.
    pub fn has(&self, machine: &KnownMember) -> bool {
        let present = self.gossip.iter().filter(|(_, standing)| *standing == GossipStanding::Present);
        present.map(|(member, _)| member).chain(&self.joins).any(|member| self.is_same(member, machine))
    }

    /// The number of servers that there should be, where `count` machines are `known`.
    pub fn expected(&self, known: &[KnownMember], count: usize) -> (usize, HintKind) {
        let [present, left] =
            [GossipStanding::Present, GossipStanding::Left].map(|standing| self.in_gossip(standing, known).len());
        let by_gossip = (odd_at_most(count + present.max(left.min(1))), HintKind::Gossip);
        let most =
            by_gossip.max((odd_at_most(self.listed().len() + 1), HintKind::JoinList)).max((self.size, HintKind::Size));
        self.given.map_or(most, |size| (size, HintKind::Inventory))
    }

    /// The machines that fill so many places, the surest first. A kind of hint that names too many is not followed.
    pub fn suspects(&self, known: &[KnownMember], places: usize) -> Vec<KnownMember> {
        let left = self.in_gossip(GossipStanding::Left, known);
        let listed = self.listed();
        let both =
            left.iter().filter(|member| listed.iter().any(|other| self.is_same(member, other))).cloned().collect();
        // a lone entry is usually a load balancer or a name for all servers
        let listed = if self.joins.len() > 1 { listed } else { Vec::new() };
        let mut found = Vec::new();
        for kind in [self.in_gossip(GossipStanding::Present, known), both, left, listed] {
            let new = self.new_ones(&kind, &[known, &found].concat());
            if found.len() + new.len() <= places {
                found.extend(new);
            }
        }
        found
    }
}
