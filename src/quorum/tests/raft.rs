//! Raft's rules: elections, replication and commits.

use super::log::{ModelConfig, ServerBits, each, has, those};
use super::world::{Dialling, ModelWorld};

impl ModelWorld {
    /// The running members that a server reaches by its own configuration, with itself.
    pub fn peers(&self, server: usize) -> ServerBits {
        let config = self.log(server).config;
        let in_place = !(config.moved ^ self.moved);
        // a snapshot goes to the address in the configuration
        let needs_snapshot = |other: usize| self.logs[other].map_or(0, |log| log.index) < self.snapshot_of(server);
        let found = match (self.dialling, has(in_place, server)) {
            (Dialling::Always, _) => self.all,
            (Dialling::WithUnmoved, true) => in_place | !those(self.all, needs_snapshot),
            (Dialling::WithUnmoved, false) | (Dialling::Never, true) => in_place,
            (Dialling::Never, false) => 0,
        };
        (found & config.members & self.side(server) | 1 << server) & self.up
    }

    /// The servers that take themselves for leaders.
    pub fn claiming(&self) -> ServerBits {
        those(self.up, |server| self.leaders[server] == Some(server))
    }

    pub fn followers(&self, leader: usize) -> ServerBits {
        those(self.peers(leader), |server| self.leaders[server] == Some(leader))
    }

    /// Whether a leader has a majority among these servers, and is one of them.
    pub fn leads_with(&self, leader: usize, servers: ServerBits) -> bool {
        has(servers & self.up, leader)
            && self.leaders[leader] == Some(leader)
            && self.log(leader).config.is_quorum(self.followers(leader) & servers)
    }

    /// The leaders that take writes.
    pub fn writers(&self) -> ServerBits {
        those(self.up, |server| self.leads_with(server, self.storing()))
    }

    /// The servers whose leader has a majority.
    pub fn led(&self) -> ServerBits {
        each(those(self.up, |server| self.leads_with(server, self.up)))
            .fold(0, |led, server| led | self.followers(server))
    }

    fn lists(&self, server: usize, other: usize) -> bool {
        self.logs[server].is_some_and(|log| has(log.config.voters, other))
    }

    fn is_elected_by(&self, candidate: usize, is_willing: impl Fn(usize) -> bool) -> bool {
        let log = self.log(candidate);
        let grants = |server: usize| self.logs[server].is_none_or(|own| own.last() <= log.last()) && is_willing(server);
        let votes = those(self.peers(candidate) & self.storing(), grants);
        has(votes & log.config.voters, candidate) && log.config.is_quorum(votes)
    }

    /// The servers that may be elected. Empty servers vote for anybody, and those with a leader for any voter they know.
    pub fn may_win(&self) -> ServerBits {
        let led = self.led();
        those(self.with_data() & self.up & !led, |server| {
            self.is_elected_by(server, |voter| !has(led, voter) || self.lists(voter, server))
        })
    }

    /// The servers that every product would elect: by voters that have data of the same cluster, and know them.
    pub fn must_win(&self) -> ServerBits {
        let free = self.with_data() & self.up & !self.led() & !self.hung;
        let is_kin = |one: usize, other: usize| {
            self.log(one).mark.zip(self.log(other).mark).is_none_or(|(one, other)| one == other)
        };
        those(free, |server| {
            self.is_elected_by(server, |voter| has(free, voter) && self.lists(voter, server) && is_kin(voter, server))
        })
    }

    /// Elects a server, which takes a write. Its term is new, as the same term would need marks.
    fn elect(mut self, winner: usize) -> Self {
        let term = self.logs.iter().flatten().map(|log| log.term).max().unwrap_or(0) + 1;
        let log = self.log(winner);
        self.forget_lost_snapshot();
        self.logs[winner] = Some(log.grow(term, log.index + 1));
        self.leaders[winner] = Some(winner);
        self.lead(winner);
        self.replicate()
    }

    /// Overwrites the logs of a leader's members. One that has another leader stays, unless it knows this one, of a later term.
    pub fn lead(&mut self, leader: usize) {
        let log = self.log(leader);
        let led = self.led();
        for member in each(self.peers(leader)) {
            let is_taken = has(led, member) && self.leaders[member] != Some(leader);
            if !is_taken || self.lists(member, leader) && self.log(member).term < log.term {
                self.leaders[member] = Some(leader);
                if has(self.storing(), member) {
                    self.logs[member] = Some(log);
                }
            }
        }
    }

    /// Lets the leaders with a majority send their logs. The others step down.
    pub fn replicate(mut self) -> Self {
        for leader in each(self.claiming()) {
            if self.leads_with(leader, self.up) {
                self.lead(leader);
            }
        }
        let led = self.led();
        each(self.all & !led).for_each(|server| self.leaders[server] = None);
        (self.hung, self.stalled) = (self.hung | self.stalled & !led, self.stalled & led);
        self
    }

    /// Appends a configuration to the log of a leader.
    pub fn reconfigure(&mut self, leader: usize, config: ModelConfig) {
        if self.log(leader).config != config {
            self.logs[leader] = Some(self.log(leader).change(config));
        }
        self.lead(leader);
    }

    /// Every state that elections can lead to, with the one in which none takes place.
    pub fn unfold(self, found: &mut Vec<Self>) {
        for winner in each(self.may_win()) {
            self.elect(winner).unfold(found);
        }
        let next = self.replicate();
        if next != self {
            next.unfold(found);
        } else if !found.contains(&self) {
            found.push(self);
        }
    }

    /// Whether it can stay so. Beside a leader, an election that may take place does: it is no fault of the next advice.
    pub fn is_settled(&self) -> bool {
        0 == if self.led() == 0 { self.must_win() } else { self.may_win() }
    }

    /// Every state that waiting can end in.
    pub fn wait(self) -> Vec<Self> {
        let mut found = Vec::new();
        self.unfold(&mut found);
        found.retain(Self::is_settled);
        found
    }
}
