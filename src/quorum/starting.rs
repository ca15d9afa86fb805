//! The mild ways on: which servers to ask, start, join, replace or remove, and in which order.

use std::cmp::Reverse;

use super::advice::{QuorumWay, warning};
use super::election::{may_win, unknown_may_win};
use super::history::{Fit, fit, is_alone, is_misnamed};
use super::host_set::HostSet;
use super::reading::{
    LogKind, LogReading, MovedVotes, ProcessState, ServerReading, ServerRole, ServingState, majority,
};
use super::stale::is_stale;
use super::view::{Servers, View, names};

#[derive(Default)]
pub(super) struct MildWays<'a> {
    pub ask: QuorumWay,
    pub start: QuorumWay,
    pub readdress: QuorumWay,
    pub join: QuorumWay,
    pub replace: QuorumWay,
    pub remove: QuorumWay,
    /// The servers that elect a leader, once they all run.
    pub electors: Servers<'a>,
}

impl QuorumWay {
    /// A way for these servers, which may overrule these copies.
    pub(super) fn new(first: &[&ServerReading], later: &[&ServerReading], overruled: &[(&ServerReading, Fit)]) -> Self {
        let those = |holds: fn(&ServerReading, Fit) -> bool| -> HostSet {
            overruled.iter().filter(|(copy, fit)| holds(copy, *fit)).map(|(copy, _)| copy.name.clone()).collect()
        };
        let loses = those(|_, fit| fit >= Fit::Doubtful);
        Self {
            hosts: names(first).union(&names(later)),

            backup: those(|copy, fit| copy.is_reachable() && fit >= Fit::Stale),
            first: names(first),
            later: names(later),
            gives_up: those(|copy, fit| copy.is_reachable() && fit >= Fit::Unknown),
            warning: warning(&loses),
            loses,
            ..Self::default()
        }
    }

    /// Adds the members whose copies cannot be compared. No reading shows that a disk went back in time, but a person may know.
    fn without(mut self, silent: &HostSet) -> Self {
        let silent = silent.without(&self.loses);
        if !silent.is_empty() {
            let doubt = format!("{}, if another disk was restored from a backup or an image", warning(&silent));
            self.warning = if self.warning.is_empty() { doubt } else { format!("{}, and {doubt}", self.warning) };
        }
        Self { silent, ..self }
    }
}

impl<'a> View<'a> {
    pub fn mild_ways(&self) -> MildWays<'a> {
        match self.leaders().len() {
            _ if self.cluster.stores_elsewhere => {
                let start = QuorumWay::new(&self.those(|server| !server.runs() && self.is_available(server)), &[], &[]);
                MildWays { start, ..MildWays::default() }
            }
            0 => self.without_leader(),
            1 => self.with_leader(),
            _ => MildWays::default(),
        }
    }

    /// Whether it runs or may be started.
    fn is_available(&self, server: &ServerReading) -> bool {
        let is_named = |only: &HostSet| only.contains(&server.name) && !is_stale(server, self.cluster);
        let is_wanted = self.cluster.only.as_ref().is_none_or(is_named);
        server.is_able() && !self.is_lost(server) && (server.runs() || is_wanted)
    }

    /// The reachable copies, each with how it stands to the worst leader that these servers may get. An unknown one may have
    /// any log.
    fn at_stake(
        &self,
        intended: Option<&'a ServerReading>,
        running: &[&'a ServerReading],
    ) -> Vec<(&'a ServerReading, Fit)> {
        let winners =
            self.those(|server| Some(server) == intended || running.contains(&server) && may_win(server, running));
        let is_blind = running.iter().any(|server| server.kind() == LogKind::Unknown);
        let worst = |copy: &ServerReading| {
            let blind = (is_blind && copy.kind() != LogKind::Empty).then(|| self.fit(copy).max(Fit::Doubtful));
            winners.iter().map(|winner| fit(copy, winner)).chain(blind).max().unwrap_or(Fit::Covered)
        };
        self.those(ServerReading::is_reachable).into_iter().map(|copy| (copy, worst(copy))).collect()
    }

    /// Whether one of these servers, which cannot be asked or read, may lead a cluster without this copy.
    fn may_lead_apart(kept: &ServerReading, running: &[&ServerReading]) -> bool {
        let is_unlisted = |server: &ServerReading| !kept.log.servers.iter().any(|member| server.may_answer_for(member));
        let may_lead = |server: &ServerReading| match server.kind() {
            LogKind::Unknown => server.role == ServerRole::Server && is_unlisted(server),
            _ => {
                server.state == ProcessState::Hung
                    && may_win(server, running)
                    && (is_unlisted(server) || fit(server, kept) == Fit::Forked)
            }
        };
        running.iter().any(|server| may_lead(server))
    }

    /// The way for the only voter, if it has moved. It can elect itself, and nobody can correct its address.
    fn readdress(&self) -> Option<MildWays<'a>> {
        let moved = self.best.filter(|best| is_alone(best) && self.has_moved(best) && best.is_able())?;
        let running = self.those(|server| server.runs() || self.is_alive(server) || server == moved);
        if !self.is_available(moved) || Self::may_lead_apart(moved, &running) {
            return Some(MildWays::default());
        }
        let rivals = self.those(|server| {
            server != moved && server.runs() && (may_win(server, &running) || server.kind() == LogKind::Unknown)
        });
        let overruled = if self.led.is_empty() { self.at_stake(Some(moved), &[]) } else { Vec::new() };
        let readdress = QuorumWay { stop: names(&rivals), ..QuorumWay::new(&[moved], &[], &overruled) };
        let readdress = if self.led.is_empty() { readdress.without(&self.left_out()) } else { readdress };
        Some(MildWays { readdress, ..MildWays::default() })
    }

    /// Whether the copies have two histories, and no person has chosen one.
    pub fn is_split(&self) -> bool {
        self.history().is_none() && self.ahead().iter().any(|copy| self.fit(copy) == Fit::Forked)
    }

    fn without_leader(&self) -> MildWays<'a> {
        let unknown = self.those(|server| {
            server.state == ProcessState::Stopped && server.kind() == LogKind::Unknown && self.is_available(server)
        });
        if self.is_split() {
            return MildWays::default();
        }
        let unseen = self.unseen();
        if self.cluster.can_ask && !unknown.is_empty() && unseen.is_empty() && self.strangers().is_empty() {
            // a server that runs alone overrules nobody
            let ask = QuorumWay { stop: names(&self.those(ServerReading::runs)), ..QuorumWay::new(&[], &unknown, &[]) };
            return MildWays { ask, ..MildWays::default() };
        }
        if let Some(ways) = self.readdress() {
            return ways;
        }
        let usable =
            self.those(|server| server.is_read() && self.is_available(server) && self.fit(server) != Fit::Forked);
        let keeps_history =
            |candidate: &ServerReading| self.best.is_some_and(|best| fit(best, candidate) != Fit::Forked);
        let candidates =
            usable.iter().copied().filter(|server| keeps_history(server) && self.wins(server, &usable, true));
        let ways = match candidates.rev().max_by_key(|candidate| (candidate.position(), candidate.runs())) {
            Some(winner) => self.elect(winner, &usable, &unseen),
            None => self.start_blindly(&[usable, unknown].concat()),
        };
        if ways.start.hosts.is_empty() && ways.electors.is_empty() {
            return ways;
        }
        MildWays { start: ways.start.without(&self.left_out()), ..ways }
    }

    /// The servers whose copies an election cannot compare. A disk that went back in time may not list them as members.
    fn left_out(&self) -> HostSet {
        let unlisted = self.unlisted().filter(|member| member.voter).map(|member| member.address.clone());
        names(&self.those(|server| !server.is_reachable() || server.is_blind()))
            .iter()
            .cloned()
            .chain(unlisted)
            .collect()
    }

    /// Starts the servers so that no copy but the winner's can be elected: first no more than leave it so, then the rest.
    fn elect(
        &self,
        winner: &'a ServerReading,
        usable: &[&'a ServerReading],
        unseen: &[&'a ServerReading],
    ) -> MildWays<'a> {
        let needs_mending = |copy: &ServerReading| copy.is_read() && !copy.is_able() && fit(copy, winner) == Fit::Newer;
        if self.cluster.only.is_none() && self.servers.iter().any(|copy| needs_mending(copy) && !self.is_lost(copy)) {
            return MildWays::default();
        }
        let is_safe = |first: &[&'a ServerReading]| {
            let running = [first, unseen].concat();
            let is_rival = |server: &&ServerReading| may_win(server, &running) && fit(winner, server) != Fit::Covered;
            !running.iter().any(is_rival) && !unknown_may_win(winner, &running)
        };
        let is_member = |server: &ServerReading| {
            usable.contains(&server)
                && !is_misnamed(server)
                && fit(server, winner) < Fit::Newer
                && winner.log.servers.iter().any(|member| server.may_answer_for(member))
        };
        let mut others =
            self.those(|server| server != winner && (server.state == ProcessState::Running || is_member(server)));
        others.sort_by_key(|server| Reverse((server.runs(), server.position())));

        let mut first = vec![winner];
        for voter in others.iter().filter(|server| usable.contains(server) && server.is_linked_to(winner)) {
            if !self.wins(winner, &first, true) && winner.voters().any(|member| self.backs(voter, member, winner)) {
                first.push(voter);
            }
        }
        let mut stop = Vec::new();
        let mut later = Vec::new();
        for other in others {
            if first.contains(&other) {
                continue;
            }
            // an older copy waits, since it could win if another disk went back in time during the start
            let can_wait = !other.runs() && other.position() < winner.position();
            if !can_wait && is_safe(&[&first[..], &[other]].concat()) {
                first.push(other);
                continue;
            }
            stop.extend(other.runs().then_some(other));
            later.extend(is_member(other).then_some(other));
        }
        let electors = self.those(|server| first.contains(&server) && is_member(server));
        let sleepers = self.those(|server| first.contains(&server) && !server.runs());
        if sleepers.is_empty() {
            return MildWays { electors, ..MildWays::default() };
        }
        let running = [&first, unseen].concat();
        if Self::may_lead_apart(winner, &running) {
            return MildWays::default();
        }
        let start = QuorumWay {
            stop: names(&stop),
            ..QuorumWay::new(&sleepers, &later, &self.at_stake(Some(winner), &running))
        };
        MildWays { start, electors, ..MildWays::default() }
    }

    /// Starts servers that are not certain to elect the newest copy: unknown ones that nobody can ask, or those that a
    /// person has chosen.
    fn start_blindly(&self, available: &[&'a ServerReading]) -> MildWays<'a> {
        let is_chosen = self.cluster.only.is_some();
        let sleepers = self
            .those(|server| !server.runs() && (available.contains(&server) || is_chosen && self.is_available(server)));
        let running = self.those(|server| server.runs() || self.is_alive(server) || sleepers.contains(&server));
        let voters = available.iter().filter(|server| self.members.is_empty() || self.is_voter(server)).count();
        let may_help = sleepers.iter().any(|sleeper| sleeper.kind() == LogKind::Unknown) && voters >= self.majority();
        let winners = self.those(|server| running.contains(&server) && may_win(server, &running));
        let has_rival = |winner: &ServerReading| winners.iter().any(|other| fit(other, winner) == Fit::Forked);
        let may_split = winners.iter().any(|winner| has_rival(winner) || Self::may_lead_apart(winner, &running));
        if sleepers.is_empty() || !(is_chosen || may_help) || may_split {
            return MildWays::default();
        }
        MildWays { start: QuorumWay::new(&sleepers, &[], &self.at_stake(None, &running)), ..MildWays::default() }
    }

    /// Whether it names a leader that runs and does not answer. That one may lead a second cluster.
    fn names_hung_leader(&self, server: &ServerReading) -> bool {
        if server.state != ProcessState::Running {
            return false;
        }
        let Some(leader) = server.leader.as_deref() else {
            return false;
        };
        self.servers.iter().any(|host| host.state == ProcessState::Hung && (host.is_at(leader) || host.has_id(leader)))
    }

    fn with_leader(&self) -> MildWays<'a> {
        let Some(best) = self.best else { return MildWays::default() };
        // servers that join a moved leader need no restart of it
        let takes_members = self.cluster.moved_votes == MovedVotes::Always && self.commits();
        let readdress = match self.readdress() {
            Some(ways) if ways.readdress.hosts.is_empty() || !takes_members => return ways,
            ways => ways.unwrap_or_default().readdress,
        };
        let cut = self.cut();
        let ahead = self.ahead();
        let apart = self.those(|server| {
            !self.led.contains(&server) && (server.runs() || self.is_alive(server) && self.entry(server).is_none())
        });
        // servers from before a change of the configuration could elect a leader of their own
        let elect_apart = |started: &[&ServerReading]| {
            let running = [&apart[..], started].concat();
            let is_unknown =
                |server: &&ServerReading| server.kind() == LogKind::Unknown && self.entry(server).is_none();
            running.iter().any(|candidate| may_win(candidate, &running))
                || apart.iter().any(is_unknown) && running.len() >= majority(self.servers.len())
        };
        let mut first = Vec::new();
        let mut later = Vec::new();
        let mut join = Vec::new();
        let mut replace = Vec::new();
        for server in self.those(|server| {
            self.is_available(server) && ![&self.led, &cut, &ahead].iter().any(|set| set.contains(&server))
        }) {
            let is_resting = server.state == ProcessState::Stopped && self.is_in_place(server);
            let is_unfit = server.kind() == LogKind::Damaged
                || is_misnamed(server)
                || server.is_read() && !server.runs() && (server.too_old || is_alone(server));
            match server.kind() {
                _ if self.names_hung_leader(server) => {}
                _ if is_unfit && elect_apart(&[&ServerReading { log: LogReading::default(), ..server.clone() }]) => {}
                _ if is_unfit => replace.push(server),
                _ if !server.runs() && elect_apart(&[server]) => {}
                LogKind::Read if is_resting && !elect_apart(&[&first[..], &[server]].concat()) => first.push(server),
                LogKind::Read | LogKind::Unknown if is_resting => later.push(server),
                LogKind::Read | LogKind::Empty => join.push(server),
                LogKind::Unknown | LogKind::Damaged => {}
            }
        }
        join.sort_by_key(|server| !server.runs());
        let way = |first: &[&ServerReading], later: &[&ServerReading]| {
            let mut overruled: Vec<_> = first.iter().chain(later).map(|copy| (*copy, self.fit(copy))).collect();
            // an unknown copy may have a later term, and beat the leader
            if later.iter().any(|copy| copy.kind() == LogKind::Unknown) {
                overruled.push((best, Fit::Doubtful));
            }
            QuorumWay::new(first, later, &overruled)
        };
        // a leader that does not answer takes no new member
        let is_mute = self.leader().is_some_and(|leader| leader.state == ProcessState::Hung);
        if is_mute
            || !self.commits()
            || self.fails_clients() && self.led.iter().any(|server| server.serves == Some(ServingState::Hung))
        {
            // the start decides which copy counts, and the leader may step down meanwhile
            let running = self.those(|server| server.runs() || self.is_alive(server) || first.contains(&server));
            let overruled = self.at_stake(self.best, &running);
            let is_safe = !first.is_empty() && ahead.is_empty() && !Self::may_lead_apart(best, &running);
            let start = if is_safe {
                QuorumWay::new(&first, &later, &overruled).without(&self.left_out())
            } else {
                QuorumWay::default()
            };
            return MildWays { start, readdress, ..MildWays::default() };
        }
        let start = way(&first, &later);
        let dead =
            self.those(|server| !server.is_reachable() && !self.is_alive(server) && self.entry(server).is_some());
        let remove = QuorumWay::new(&[], &dead, &[]);
        let join = way(&[], &join);
        let replace = way(&[], &replace);
        MildWays { start, readdress, join, replace, remove, ..MildWays::default() }
    }
}
