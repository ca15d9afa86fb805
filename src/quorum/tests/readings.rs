//! Reads a cluster as a survey would.

use refloat_quorum::{
    self as quorum, ClusterReading, LogKind, MovedVotes, ProcessState, RaftMember, RaftPosition, ServerReading,
    ServerRole, ServingState,
};

use super::log::{ModelConfig, ModelLog, NAMES, ServerBits, each, has};
use super::world::{Dialling, ModelWorld, ReadingDetail};

const ADDRESSES: [[&str; 7]; 2] =
    [["a:1", "b:1", "c:1", "d:1", "e:1", "x:1", "y:1"], ["a:2", "b:2", "c:2", "d:2", "e:2", "x:2", "y:2"]];

/// The host of another datacenter, which is in every inventory.
pub const OUTSIDER: usize = 5;

fn address(server: usize, moved: ServerBits) -> String {
    ADDRESSES[usize::from(has(moved, server))][server].to_owned()
}

pub fn names(servers: ServerBits) -> Vec<String> {
    each(servers).map(|server| NAMES[server].to_owned()).collect()
}

pub fn number(name: &str) -> usize {
    NAMES.iter().position(|known| name.starts_with(known)).expect("the name or address of a server")
}

pub fn set(names: &[String]) -> ServerBits {
    names.iter().fold(0, |set, name| set | 1 << number(name))
}

pub fn members(config: ModelConfig) -> Vec<RaftMember> {
    let member = |server| RaftMember {
        id: id(server),
        address: address(server, config.moved),
        voter: has(config.voters, server),
    };
    each(config.members).map(member).collect()
}

fn id(server: usize) -> String {
    NAMES[server].to_uppercase()
}

pub fn position(log: ModelLog) -> RaftPosition {
    RaftPosition { term: log.term, index: log.index }
}

fn told(log: ModelLog, kind: LogKind, detail: ReadingDetail) -> quorum::LogReading {
    let applied = (log.mark.is_some() || detail == ReadingDetail::TermsAndCommits).then_some(log.index);
    let begins_term = |entry: &ModelLog| {
        detail != ReadingDetail::LastEntry && entry.parent.is_none_or(|before| before.term != entry.term)
    };
    let mut terms: Vec<_> = log.writes().filter(begins_term).map(position).collect();
    terms.reverse();
    quorum::LogReading {
        state: Some(kind),
        term: Some(log.term),
        index: Some(log.index),
        applied,
        snapshot: None,
        floor: None,
        terms,
        servers: members(log.config),
    }
}

fn blank(server: usize, state: ProcessState, role: ServerRole, moved: ServerBits) -> ServerReading {
    ServerReading {
        name: NAMES[server].to_owned(),
        state,
        id: None,
        address: Some(address(server, moved)),
        role,
        ..ServerReading::default()
    }
}

impl ModelWorld {
    pub fn read(&self) -> ClusterReading {
        let mut servers: Vec<_> = each(self.all).map(|server| self.reading(server)).collect();
        servers.push(outsider());
        // of twins only one order is listed, so the order of the inventory varies
        if self.up.count_ones() % 2 == 1 {
            servers.reverse();
        }
        let moved_votes = match self.dialling {
            Dialling::Never => MovedVotes::Never,
            Dialling::WithUnmoved => MovedVotes::WithUnmoved,
            Dialling::Always => MovedVotes::Always,
        };
        let history = self.history.map(|server| NAMES[server].to_owned());
        ClusterReading { servers, moved_votes, can_ask: self.can_ask, history, ..ClusterReading::default() }
    }

    /// The end of a consistent read, which needs a majority and no room on a disk.
    pub fn serves(&self, server: usize) -> ServingState {
        let works = |leader| {
            self.leads_with(leader, !self.stalled)
                && has(self.followers(leader), server)
                && has(self.side(server), leader)
        };
        match self.leaders[server] {
            None => ServingState::Refused,
            Some(leader) if works(leader) && !has(self.stalled, server) => ServingState::Ok,
            Some(_) => ServingState::Hung,
        }
    }

    fn reading(&self, server: usize) -> ServerReading {
        let is = |set| has(set, server);
        let role = if is(self.observers) { ServerRole::Observer } else { ServerRole::Server };
        let state = match (is(self.silent), is(self.hung), is(self.up)) {
            (true, ..) => return blank(server, ProcessState::Silent, role, self.moved),
            (_, true, _) => ProcessState::Hung,
            (_, _, true) => ProcessState::Running,
            _ => ProcessState::Stopped,
        };
        let mut reading = blank(server, state, role, self.moved);
        reading.id = Some(id(server));
        reading.full = is(self.full);
        reading.obstacle = is(self.blocked).then(|| "crash".to_owned());
        if state == ProcessState::Running {
            reading.leader = self.leaders[server].map(|leader| address(leader, self.moved));
            reading.serves = Some(self.serves(server));
        }
        match self.logs[server] {
            _ if is(self.unread()) => {}
            None => reading.log.state = Some(LogKind::Empty),
            Some(_) if is(self.torn) => reading.log.state = Some(LogKind::Damaged),
            Some(log) => {
                reading.log = told(log, if is(self.damaged) { LogKind::Damaged } else { LogKind::Read }, self.detail);
                reading.log.snapshot = Some(self.snapshot_of(server));
                reading.marks.extend(log.mark.map(|mark| ("hash".to_owned(), mark.into())));
            }
        }
        for other in each(self.all & !(1 << server)) {
            let ports = &mut reading.ports;
            let answer = match (has(self.side(server), other), has(self.up, other), has(self.silent, other)) {
                (true, true, _) => &mut ports.open,
                (true, false, false) => &mut ports.refused,
                _ => &mut ports.silent,
            };
            answer.push(address(other, self.moved));
        }
        reading.ports.not_down.clone_from(&reading.ports.open);
        reading
    }
}

/// The leader of another datacenter, with a log that would beat all others.
fn outsider() -> ServerReading {
    let servers = members(ModelConfig::of(1 << OUTSIDER));
    ServerReading {
        leader: Some(address(OUTSIDER, 0)),
        log: quorum::LogReading { term: Some(99), index: Some(99), servers, ..quorum::LogReading::default() },
        serves: Some(ServingState::Ok),
        ..blank(OUTSIDER, ProcessState::Running, ServerRole::Outsider, 0)
    }
}
