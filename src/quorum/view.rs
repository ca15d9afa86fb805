//! Finds the leader, the copy that counts, and the place of each server in the configuration of that copy.

use super::history::{Fit, fit, has_other_commits, is_misnamed, is_of_other_servers};
use super::host_set::HostSet;
use super::reading::{
    ClusterReading, LogKind, ProcessState, RaftMember, ServerReading, ServerRole, ServingState, majority,
};
use super::stale::{is_stale, successor};

pub(super) type Servers<'a> = Vec<&'a ServerReading>;

pub(super) struct View<'a> {
    pub cluster: &'a ClusterReading,
    /// All but the outsiders.
    pub servers: Servers<'a>,
    /// Those that know a leader which is there, and that a person has not given up.
    pub led: Servers<'a>,
    /// The copy that counts: the leader's, or else the newest.
    pub best: Option<&'a ServerReading>,
    pub members: &'a [RaftMember],
    /// Whether `best` is only the snapshot of a damaged copy, which takes part in no election.
    pub is_rewound: bool,
}

pub(super) fn names(servers: &[&ServerReading]) -> HostSet {
    servers.iter().map(|server| server.name.clone()).collect()
}

impl<'a> View<'a> {
    pub fn new(cluster: &'a ClusterReading) -> Self {
        let servers = cluster.servers.iter().filter(|server| server.role != ServerRole::Outsider).collect();
        let mut view = Self { cluster, servers, led: Vec::new(), best: None, members: &[], is_rewound: false };
        view.led = view.those(|server| !view.is_lost(server) && view.followed(server).is_some());
        // the old majority can take over the survivor of a forced quorum, which then names their leader and stores nothing
        if let Some(leader) = view.leader() {
            view.led.retain(|server| !has_other_commits(server, &leader.log.terms));
            // a misnamed server follows, and cannot help to elect the next leader; it gets a new copy once it can be spared
            let sound = view.those(|server| view.led.contains(&server) && !is_misnamed(server));
            let votes = leader.voters().filter(|voter| sound.iter().any(|server| server.is(voter)));
            if votes.count() >= majority(leader.voters().count()) {
                view.led = sound;
            }
        }
        view.best = view.choose_best();
        view.members = view.best.map_or(&[], |best| &best.log.servers);
        view
    }

    /// The cluster as one leader has it: with its configuration and all of its followers, also those that are given up.
    pub fn side_of(&self, leader: &str) -> Self {
        let led = self.those(|server| self.followed(server) == Some(leader));
        let best = self.servers.iter().copied().find(|server| server.name == leader && server.is_read()).or(self.best);
        let members = best.map_or(&[][..], |best| &best.log.servers);
        Self { cluster: self.cluster, servers: self.servers.clone(), led, best, members, ..*self }
    }

    pub fn those(&self, holds: impl Fn(&'a ServerReading) -> bool) -> Servers<'a> {
        self.servers.iter().copied().filter(|server| holds(server)).collect()
    }

    pub fn is_lost(&self, server: &ServerReading) -> bool {
        self.cluster.lost.as_ref().is_some_and(|lost| lost.contains(&server.name))
    }

    /// The leader that a server follows: the name of its host, or else its address. A leader that can be asked must say so
    /// itself, a hung one must serve, and another must not be known to be down.
    pub fn followed(&self, server: &'a ServerReading) -> Option<&'a str> {
        if server.state != ProcessState::Running {
            return None;
        }
        let leader = server.leader.as_deref()?;
        let is_it = |host: &ServerReading| host.is_at(leader) || host.has_id(leader);
        let host = self.servers.iter().copied().filter(|host| is_it(host)).max_by_key(|host| host.is_reachable());
        if let Some(host) = host.filter(|host| host.is_reachable()) {
            let serves = host.state == ProcessState::Hung && server.serves == Some(ServingState::Ok);
            return (is_leader(host) || serves).then_some(&host.name);
        }
        let address = host.and_then(|host| host.address.as_deref()).unwrap_or(leader);
        let is_down = server.ports.silent.iter().chain(&server.ports.refused).any(|down| down == address);
        (!is_down).then(|| host.map_or(leader, |host| &host.name))
    }

    /// The leaders that are followed, each once.
    pub fn leaders(&self) -> Vec<&'a str> {
        let mut leaders: Vec<&str> = self.led.iter().filter_map(|server| self.followed(server)).collect();
        leaders.sort_unstable();
        leaders.dedup();
        leaders
    }

    /// The only leader, if it can be reached.
    pub fn leader(&self) -> Option<&'a ServerReading> {
        let [name] = self.leaders()[..] else { return None };
        self.servers.iter().copied().find(|server| server.name == name && server.is_reachable())
    }

    /// The leaders that the cluster has gone on without.
    pub fn stale_leaders(&self) -> Servers<'a> {
        self.those(|server| is_stale(server, self.cluster) && is_leader(server))
    }

    /// The server whose history stays: by the choice of a person, or else by that of an earlier recovery.
    pub fn history(&self) -> Option<&'a String> {
        let stands = |_: &&ServerReading| self.cluster.lost.is_none() && self.stale_leaders().is_empty();
        self.cluster
            .history
            .as_ref()
            .or(successor(&self.servers, self.cluster).filter(stands).map(|successor| &successor.name))
    }

    fn choose_best(&self) -> Option<&'a ServerReading> {
        let history = self.history();
        let chosen = |server: &&ServerReading| history == Some(&server.name) && server.is_read();
        let anchor = self.servers.iter().copied().find(chosen);
        let is_kin = |one: &ServerReading, other: &ServerReading| fit(one, other).max(fit(other, one)) != Fit::Forked;
        // a leader has settled the choice of a history; a follower with a full or hanging disk may still have another
        let stores = |server: &ServerReading| !server.full && server.serves != Some(ServingState::Hung);
        let has_leaders_log =
            |server: &ServerReading| self.led.contains(&server) && (stores(server) || is_leader(server));
        let counts = |server: &ServerReading| {
            if self.led.is_empty() {
                anchor.is_none_or(|anchor| is_kin(server, anchor))
            } else {
                has_leaders_log(server)
            }
        };
        let copies = self.those(|server| server.is_read() && !self.is_lost(server) && counts(server));
        // a forced copy without a new entry does not beat the old side; of equals, the first counts
        copies.into_iter().rev().max_by_key(|server| {
            let has_vote = server.voters().any(|voter| server.is(voter));
            (is_leader(server), server.position(), server.voters().count(), server.is_able(), has_vote)
        })
    }

    /// How a copy stands to the one that counts.
    pub fn fit(&self, server: &ServerReading) -> Fit {
        match (self.best, server.kind()) {
            (Some(best), _) => match fit(server, best) {
                Fit::Doubtful if self.led.is_empty() && !is_misnamed(server) && self.has_wiped_voter(server) => {
                    Fit::Forked
                }
                Fit::Stale | Fit::Doubtful if is_of_other_servers(server, best) => Fit::Forked,
                // the cluster may have been restored since, and then counts its terms and indexes anew
                Fit::Stale if server.since.is_some() && self.entry(server).is_none() => Fit::Doubtful,
                // it follows, and was read after the leader
                Fit::Newer
                    if is_misnamed(server)
                        && is_leader(best)
                        && server.leader == best.leader
                        && server.log.term == best.log.term =>
                {
                    Fit::Doubtful
                }
                other => other,
            },
            (None, LogKind::Empty) => Fit::Covered,
            (None, _) => Fit::Unknown,
        }
    }

    /// Whether one of a copy's voters has started anew, and has followed a leader since. It may have elected that leader
    /// without the writes that it had acknowledged.
    fn has_wiped_voter(&self, copy: &ServerReading) -> bool {
        let is_gone = |voter: &RaftMember| !self.servers.iter().any(|host| host.has_id(&voter.id));
        let is_anew =
            |host: &ServerReading, voter: &RaftMember| host.is_read() && host.is_at(&voter.address) && !host.is(voter);
        copy.voters().any(|voter| is_gone(voter) && self.servers.iter().any(|host| is_anew(host, voter)))
    }

    /// Its entry in the configuration: by its ID, or else by an address whose ID no other host has.
    pub fn entry(&self, server: &ServerReading) -> Option<&'a RaftMember> {
        let is_claimed = |member: &RaftMember| self.servers.iter().any(|host| host.has_id(&member.id));
        let by_id = self.members.iter().find(|member| server.has_id(&member.id));
        by_id.or_else(|| self.members.iter().find(|member| server.is_at(&member.address) && !is_claimed(member)))
    }

    pub fn is_voter(&self, server: &ServerReading) -> bool {
        self.entry(server).is_some_and(|entry| entry.voter)
    }

    pub fn has_moved(&self, server: &ServerReading) -> bool {
        let is_elsewhere = |entry: &RaftMember| server.address.is_some() && !server.is_at(&entry.address);
        let is_alone = self.cluster.servers.len() == 1 && self.members.len() == 1;
        server.is_reachable()
            && self.entry(server).is_some_and(is_elsewhere)
            && !(self.cluster.addresses_change && is_alone)
    }

    /// Whether the configuration has it with its ID and its address.
    pub fn is_in_place(&self, server: &ServerReading) -> bool {
        self.entry(server).is_some_and(|entry| server.is(entry)) && !self.has_moved(server)
    }

    /// Whether it follows the leader, in place and with the vote that it is meant to have.
    pub fn is_working(&self, server: &ServerReading) -> bool {
        self.led.contains(&server)
            && self.is_in_place(server)
            && server.kind() != LogKind::Empty
            && (self.is_voter(server) || server.role == ServerRole::Observer)
    }

    pub fn voters(&self) -> usize {
        self.members.iter().filter(|member| member.voter).count()
    }

    pub fn majority(&self) -> usize {
        majority(if self.voters() == 0 {
            self.those(|server| server.role == ServerRole::Server).len()
        } else {
            self.voters()
        })
    }

    /// Whether a Raft port answers a server, or could not be tried.
    pub fn may_answer(&self, address: &str) -> bool {
        let mut tried = self.servers.iter().flat_map(|server| server.ports.not_down.iter().chain(&server.ports.open));
        tried.any(|other| other == address)
    }

    /// Whether only its host is silent, while its server may run.
    pub fn is_alive(&self, server: &ServerReading) -> bool {
        server.state == ProcessState::Silent
            && server.address.as_deref().is_some_and(|address| self.may_answer(address))
    }

    /// The members that are no host of the readings.
    pub fn unlisted(&self) -> impl Iterator<Item = &'a RaftMember> {
        self.members.iter().filter(|member| !self.servers.iter().any(|server| self.entry(server) == Some(member)))
    }

    /// The unlisted members that may run. An address that a host has taken over is not theirs.
    pub fn strangers(&self) -> Vec<&'a RaftMember> {
        let is_taken = |member: &RaftMember| self.servers.iter().any(|server| server.is_at(&member.address));
        self.unlisted().filter(|member| self.may_answer(&member.address) && !is_taken(member)).collect()
    }

    pub fn gone(&self) -> Vec<RaftMember> {
        let strangers = self.strangers();
        self.unlisted().filter(|member| !strangers.contains(member)).cloned().collect()
    }

    /// The number of voters that may run and cannot be asked.
    pub fn unseen_votes(&self) -> usize {
        let hosts = self.unseen().into_iter().filter(|server| self.is_voter(server));
        hosts.count() + self.strangers().iter().filter(|member| member.voter).count()
    }

    /// Whether there is one leader, with enough voters to commit. A voter with a full disk answers it, and stores nothing.
    pub fn commits(&self) -> bool {
        let [leader] = self.leaders()[..] else { return false };
        let full = self.those(|server| server.full && self.is_voter(server) && self.followed(server) == Some(leader));
        let writers = self.led.iter().filter(|server| self.is_voter(server) && !server.full);
        let writers = writers.filter(|writer| writer.serves != Some(ServingState::Hung) || self.fails_clients());
        let is_shown = self.members.is_empty() || self.led.iter().any(|server| server.serves == Some(ServingState::Ok));
        let unseen = if self.fails_clients() { 0 } else { self.unseen_votes() };
        !self.leader().is_some_and(|leader| leader.full)
            && (is_shown && full.is_empty() || writers.count() + unseen >= self.majority())
    }

    /// Whether requests were sent, and none has worked.
    pub fn fails_clients(&self) -> bool {
        let mut answers = self.led.iter().filter_map(|server| server.serves).peekable();
        answers.peek().is_some() && answers.all(|serves| serves != ServingState::Ok)
    }

    /// The servers that may run and cannot be asked.
    pub fn unseen(&self) -> Servers<'a> {
        self.those(|server| server.state == ProcessState::Hung || self.is_alive(server))
    }

    /// The server from which the network is judged: the leader, or else the copy that reaches most others.
    pub fn hub(&self) -> Option<&'a ServerReading> {
        self.those(|server| server.is_reachable() && !self.is_lost(server)).into_iter().rev().max_by_key(|server| {
            let reached = self.those(|other| other.is_reachable() && other.is_linked_to(server)).len();
            (self.leader() == Some(server), self.led.contains(server), server.is_read(), reached, server.position())
        })
    }

    /// The servers that the hub does not reach, or that do not reach it. One that follows it and serves is not cut off.
    pub fn cut(&self) -> Servers<'a> {
        let Some(hub) = self.hub() else { return Vec::new() };
        let works = |server: &ServerReading| {
            self.led.contains(&server) && server.serves.is_none_or(|serves| serves == ServingState::Ok)
        };
        self.those(|server| server.is_reachable() && !works(server) && !server.is_linked_to(hub))
    }

    /// The servers outside the cluster whose data must not be overruled without a person.
    pub fn ahead(&self) -> Servers<'a> {
        self.those(|server| !self.led.contains(&server) && !self.is_lost(server) && self.fit(server) >= Fit::Newer)
    }
}

pub(super) fn is_leader(server: &ServerReading) -> bool {
    server.state == ProcessState::Running
        && server.leader.as_deref().is_some_and(|leader| server.is_at(leader) || server.has_id(leader))
}
