//! The ways that give up servers: a forced quorum with its fence, and a restored backup.

use super::advice::{LateFence, QuorumRefusal, QuorumWay, warning};
use super::history::{Fit, fit, have_spoilt_entry, is_alone};
use super::host_set::HostSet;
use super::reading::{LogKind, ProcessState, RaftPosition, RecoveryNote, ServerReading, ServerRole, majority};
use super::starting::MildWays;
use super::view::{Servers, View, names};

pub(super) struct Forced<'a> {
    pub way: QuorumWay,
    pub survivors: Servers<'a>,
    pub lost: Servers<'a>,
}

impl<'a> View<'a> {
    /// The forced quorum that loses least, or the one that a person has chosen with `lost`.
    pub fn force(&self, mild: &MildWays<'_>) -> Forced<'a> {
        let survivors = match &self.cluster.lost {
            _ if self.is_rewound => self.best.into_iter().collect(),
            Some(_) => {
                self.those(|server| !self.is_lost(server) && (!self.is_observer(server) || self.best == Some(server)))
            }
            None => self.choose_survivors(),
        };
        let lost = self.those(|server| !survivors.contains(&server) && !self.is_observer(server));
        // without a majority, a damaged copy that does not show its last entry may be the only one with a write
        let worst = |copy: &ServerReading| if copy.is_blind() { Fit::Unknown } else { self.fit(copy) };
        let overruled: Vec<_> = self.servers.iter().map(|copy| (*copy, worst(copy))).collect();
        let mut way =
            QuorumWay { refused: self.refusal(&survivors, mild), ..QuorumWay::new(&survivors, &[], &overruled) };
        // a voter whose disk was wiped may have had the only copy of a write
        let was_wiped = |server: &ServerReading| server.kind() == LogKind::Empty && self.is_voter(server);
        way.loses = names(&self.those(|server| way.loses.contains(&server.name) || was_wiped(server)));
        let gone = self.gone().into_iter().filter(|member| member.voter).map(|member| member.address);
        way.warning = warning(&way.loses.iter().cloned().chain(gone).collect::<Vec<_>>());
        if let Some(survivor) = self.best
            && self.is_rewound
        {
            way = self.giving_up_log(survivor, way);
        }
        if way.refused.is_some() {
            way.hosts = HostSet::new();
            way.first = HostSet::new();
        }
        Forced { way, survivors, lost }
    }

    /// Whether it is meant not to vote, and has no vote by any configuration that it may have.
    fn is_observer(&self, server: &ServerReading) -> bool {
        server.role == ServerRole::Observer && !self.is_voter(server) && !server.voters().any(|voter| server.is(voter))
    }

    /// The newest copy, and those that agree with it as long as it is certain to win among them.
    fn choose_survivors(&self) -> Servers<'a> {
        let Some(best) = self.best else { return Vec::new() };
        let agrees = |server: &ServerReading| {
            server.is_read()
                && server.is_able()
                && self.is_in_place(server)
                && self.is_voter(server)
                && server.has_members_of(best)
                && fit(server, best) <= Fit::Stale
        };
        let mut others = self.those(|server| server != best && agrees(best) && agrees(server));
        others.sort_by_key(|server| std::cmp::Reverse(server.position()));
        let mut survivors = vec![best];
        for other in others {
            let more = [&survivors[..], &[other]].concat();
            if survivors.iter().all(|server| server.is_linked_to(other)) && !older_may_win(&more, best) {
                survivors = more;
            }
        }
        self.those(|server| survivors.contains(&server))
    }

    fn refusal(&self, survivors: &[&'a ServerReading], mild: &MildWays<'_>) -> Option<QuorumRefusal> {
        if !self.led.is_empty() {
            return Some(QuorumRefusal::Leader);
        }
        let kept = self.those(|server| !self.is_lost(server));
        let is_unread = |server: &ServerReading| server.is_reachable() && server.kind() == LogKind::Unknown;
        let Some(best) = self.best else {
            return Some(if kept.iter().any(|server| is_unread(server)) {
                QuorumRefusal::Unread
            } else {
                QuorumRefusal::NoData
            });
        };
        let copies = self.those(|server| server.is_read() && !self.is_lost(server) && self.fit(server) != Fit::Forked);
        let has_log = !self.is_rewound;
        let keeps_history = |candidate: &ServerReading| has_log && fit(best, candidate) != Fit::Forked;
        let elect = |links_count: bool| {
            copies.iter().any(|server| keeps_history(server) && self.wins(server, &copies, links_count))
        };
        let is_mild = [&mild.ask, &mild.readdress, &mild.start].iter().any(|way| !way.hosts.is_empty());
        let may_run = kept.iter().any(|server| server.state == ProcessState::Hung)
            || self.servers.iter().any(|server| self.is_alive(server));
        let is_damaged = |server: &ServerReading| server.kind() == LogKind::Damaged && self.fit(server) >= Fit::Newer;
        let reasons = [
            (self.is_split(), QuorumRefusal::TwoHistories),
            (is_mild || !mild.electors.is_empty(), QuorumRefusal::Milder),
            (kept.iter().any(|server| is_unread(server)), QuorumRefusal::Unread),
            (may_run || !self.strangers().is_empty(), QuorumRefusal::MayRun),
            (survivors.iter().any(|survivor| !survivor.is_read()), QuorumRefusal::NoData),
            (
                elect(true) || has_log && is_alone(best) || survivors.iter().any(|survivor| !survivor.is_able()),
                QuorumRefusal::Obstacle,
            ),
            (!self.rolled_back().is_empty() || !self.with_unread_note().is_empty(), QuorumRefusal::Obstacle),
            (has_log && kept.iter().any(|server| is_damaged(server)), QuorumRefusal::Damaged),
            (
                elect(false) || survivors.iter().any(|survivor| survivors.iter().any(|to| survivor.misses(to))),
                QuorumRefusal::Partition,
            ),
            (older_may_win(survivors, best), QuorumRefusal::OlderMayWin),
            (self.is_impractical(survivors, best), QuorumRefusal::Obstacle),
        ];
        reasons.into_iter().find(|(holds, _)| *holds).map(|(_, refusal)| refusal)
    }

    /// Whether peers.json would lack an address, a fence would fail, or disks that nobody has given up can be brought back.
    fn is_impractical(&self, survivors: &[&ServerReading], best: &ServerReading) -> bool {
        let is_stuck =
            |server: &&ServerReading| server.unfenceable && !survivors.contains(server) && !self.is_observer(server);
        // a server that was made anew accounts for one member that is gone
        let lacks_voters = self.gone().iter().filter(|member| member.voter).count()
            > self.those(|server| self.entry(server).is_none()).len();
        let may_return = self.servers.iter().any(|server| server.parked) || self.cluster.scaled_down && lacks_voters;
        best.address_guessed && self.has_moved(best)
            || self.servers.iter().any(is_stuck)
            || may_return && self.cluster.lost.is_none()
    }

    /// The servers that had entries, when an earlier recovery read them, which no copy in use has now. That recovery may
    /// have set such a copy aside.
    pub fn rolled_back(&self) -> Servers<'a> {
        let positions = self
            .those(|server| server.is_read() && !self.is_lost(server))
            .into_iter()
            .filter_map(ServerReading::position);
        let is_gone =
            |noted: RaftPosition| positions.clone().all(|now| now.term <= noted.term && now.index < noted.index);
        self.with_note(|note| matches!(note, RecoveryNote::Entry(noted) if is_gone(noted)))
    }

    pub fn with_unread_note(&self) -> Servers<'a> {
        self.with_note(|note| matches!(note, RecoveryNote::Unread(_)))
    }

    fn with_note(&self, holds: impl Fn(RecoveryNote) -> bool) -> Servers<'a> {
        self.those(|server| server.is_reachable() && !self.is_lost(server) && server.noted.is_some_and(&holds))
    }

    /// A backup is the way on if every server that can be reached is shown to have no usable copy.
    pub fn restore(&self) -> QuorumWay {
        if !self.lacks_copies() {
            return QuorumWay::default();
        }
        let overruled: Vec<_> = self.servers.iter().map(|copy| (*copy, self.fit(copy))).collect();
        let way = QuorumWay::new(&self.those(ServerReading::is_able), &[], &overruled);
        let holders =
            if way.loses.is_empty() { String::new() } else { format!(", which {} may have", way.loses.join(", ")) };
        QuorumWay { warning: format!("all writes since the backup{holders}"), ..way }
    }

    /// Whether no server that can be reached, or that may run, has a copy to go on with.
    pub fn lacks_copies(&self) -> bool {
        let is_bare = self
            .those(ServerReading::is_reachable)
            .iter()
            .all(|server| matches!(server.kind(), LogKind::Empty | LogKind::Damaged));
        is_bare && self.led.is_empty() && !self.servers.iter().any(|server| self.is_alive(server))
    }

    /// The fence of the lost servers that can be reached, as the cluster is now.
    pub fn fence(&self) -> LateFence {
        let hosts = self.those(|server| self.is_lost(server) && server.is_reachable() && !self.is_observer(server));
        // an observer is not fenced, and may still follow the old side
        let mut ours = self.leaders();
        if ours.len() > 1 {
            ours.retain(|leader| !self.servers.iter().any(|host| host.name == *leader && self.is_lost(host)));
        }
        // a server names the leader before it stores any of its entries, and may never get past its own
        let term = |server: &ServerReading| server.position().map(|position| position.term);
        let has_our_log = |server: &ServerReading| term(server).is_some() && term(server) == self.best.and_then(term);
        let is_anew = |server: &ServerReading| {
            self.cluster.recovered_marks.iter().any(|(key, mark)| server.marks.get(key) != Some(mark))
        };
        let has_written = |server: &'a ServerReading| match (self.followed(server), server.kind()) {
            (Some(leader), _) if !ours.contains(&leader) => true,
            (_, LogKind::Empty) => false,
            _ if is_anew(server) => true,
            (Some(_), _) => !has_our_log(server),
            (None, _) => match (server.position(), self.cluster.recovered_at) {
                (Some(own), Some(kept)) => own > kept || own.index > kept.index,
                _ => true,
            },
        };
        let differs = |server: &ServerReading| have_spoilt_entry(&server.checksums, &self.cluster.recovered_checksums);
        let differ = names(&self.those(|server| hosts.contains(&server) && differs(server)));
        let loses = names(&self.those(|server| hosts.contains(&server) && (has_written(server) || differs(server))));
        let refused = match ours[..] {
            [leader] => self.side_of(leader).refusal_to_fence(&hosts),
            _ => Some(QuorumRefusal::NoLeader),
        };
        LateFence { hosts: names(&hosts), warning: warning(&loses), loses, differ, refused }
    }

    /// A fence needs a leader that commits now, and still has a majority without these hosts.
    fn refusal_to_fence(&self, hosts: &[&ServerReading]) -> Option<QuorumRefusal> {
        // a duty may read only some survivors, so only a full disk shows that the leader does not commit
        if self.led.iter().any(|server| server.full) && (self.members.is_empty() || !self.commits()) {
            return Some(QuorumRefusal::NoLeader);
        }
        // without a configuration, the leader may be the only voter; otherwise the roles tell who votes
        if self.members.is_empty() && hosts.iter().any(|host| self.leaders() == [&host.name]) {
            return Some(QuorumRefusal::Needed);
        }
        let votes = |server: &ServerReading| {
            self.is_voter(server) || self.members.is_empty() && server.role == ServerRole::Server
        };
        let voters = self.voters().max(self.those(votes).len());
        let staying = voters - hosts.iter().filter(|server| votes(server)).count();
        let works =
            |server: &ServerReading| (self.led.contains(&server) || self.is_alive(server)) && !self.is_lost(server);
        let strangers = self.strangers().iter().filter(|member| member.voter).count();
        let working = self.those(|server| works(server) && votes(server) && !server.full).len() + strangers;
        (staying < voters && working < majority(staying)).then_some(QuorumRefusal::Needed)
    }
}

/// Whether survivors with older copies are a majority of them.
fn older_may_win(survivors: &[&ServerReading], best: &ServerReading) -> bool {
    survivors.iter().filter(|server| server.position() < best.position()).count() >= majority(survivors.len())
}
