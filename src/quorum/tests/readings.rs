//! Reads a cluster as a survey would.

use refloat_quorum::{self as quorum, Cluster, Kind, Member, MovedVotes, Position, Reading, Role, Serves, State};

use super::log::{Config, Log, NAMES, Set, each, has};
use super::world::{Detail, Dialling, World};

const ADDRESSES: [[&str; 7]; 2] =
    [["a:1", "b:1", "c:1", "d:1", "e:1", "x:1", "y:1"], ["a:2", "b:2", "c:2", "d:2", "e:2", "x:2", "y:2"]];

/// The host of another datacenter, which is in every inventory.
pub const OUTSIDER: usize = 5;

fn address(server: usize, moved: Set) -> String {
    ADDRESSES[usize::from(has(moved, server))][server].to_owned()
}

pub fn names(servers: Set) -> Vec<String> {
    each(servers).map(|server| NAMES[server].to_owned()).collect()
}

pub fn number(name: &str) -> usize {
    NAMES.iter().position(|known| name.starts_with(known)).expect("the name or address of a server")
}

pub fn set(names: &[String]) -> Set {
    names.iter().fold(0, |set, name| set | 1 << number(name))
}

pub fn members(config: Config) -> Vec<Member> {
    let member =
        |server| Member { id: id(server), address: address(server, config.moved), voter: has(config.voters, server) };
    each(config.members).map(member).collect()
}

fn id(server: usize) -> String {
    NAMES[server].to_uppercase()
}

pub fn position(log: Log) -> Position {
    Position { term: log.term, index: log.index }
}

fn told(log: Log, kind: Kind, detail: Detail) -> quorum::Log {
    let applied = (log.mark.is_some() || detail == Detail::TermsAndCommits).then_some(log.index);
    let begins_term =
        |entry: &Log| detail != Detail::LastEntry && entry.parent.is_none_or(|before| before.term != entry.term);
    let mut terms: Vec<_> = log.writes().filter(begins_term).map(position).collect();
    terms.reverse();
    quorum::Log {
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

fn blank(server: usize, state: State, role: Role, moved: Set) -> Reading {
    Reading {
        name: NAMES[server].to_owned(),
        state,
        id: None,
        address: Some(address(server, moved)),
        role,
        ..Reading::default()
    }
}

impl World {
    pub fn read(&self) -> Cluster {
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
        Cluster { servers, moved_votes, can_ask: self.can_ask, history, ..Cluster::default() }
    }

    /// The end of a consistent read, which needs a majority and no room on a disk.
    pub fn serves(&self, server: usize) -> Serves {
        let works = |leader| {
            self.leads_with(leader, !self.stalled)
                && has(self.followers(leader), server)
                && has(self.side(server), leader)
        };
        match self.leaders[server] {
            None => Serves::Refused,
            Some(leader) if works(leader) && !has(self.stalled, server) => Serves::Ok,
            Some(_) => Serves::Hung,
        }
    }

    fn reading(&self, server: usize) -> Reading {
        let is = |set| has(set, server);
        let role = if is(self.observers) { Role::Observer } else { Role::Server };
        let state = match (is(self.silent), is(self.hung), is(self.up)) {
            (true, ..) => return blank(server, State::Silent, role, self.moved),
            (_, true, _) => State::Hung,
            (_, _, true) => State::Running,
            _ => State::Stopped,
        };
        let mut reading = blank(server, state, role, self.moved);
        reading.id = Some(id(server));
        reading.full = is(self.full);
        reading.obstacle = is(self.blocked).then(|| "crash".to_owned());
        if state == State::Running {
            reading.leader = self.leaders[server].map(|leader| address(leader, self.moved));
            reading.serves = Some(self.serves(server));
        }
        match self.logs[server] {
            _ if is(self.unread()) => {}
            None => reading.log.state = Some(Kind::Empty),
            Some(_) if is(self.torn) => reading.log.state = Some(Kind::Damaged),
            Some(log) => {
                reading.log = told(log, if is(self.damaged) { Kind::Damaged } else { Kind::Read }, self.detail);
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
fn outsider() -> Reading {
    let servers = members(Config::of(1 << OUTSIDER));
    Reading {
        leader: Some(address(OUTSIDER, 0)),
        log: quorum::Log { term: Some(99), index: Some(99), servers, ..quorum::Log::default() },
        serves: Some(Serves::Ok),
        ..blank(OUTSIDER, State::Running, Role::Outsider, 0)
    }
}
