//! The truth about a cluster, of which readings show only a part.

use std::fmt;

use super::log::{ModelLog, NAMES, ServerBits, each, has, those};

/// How a server takes part from an address that a configuration does not have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Dialling {
    #[default]
    Never,
    WithUnmoved,
    Always,
}

/// How much a reading tells of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReadingDetail {
    #[default]
    LastEntry,
    Terms,
    TermsAndCommits,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct ModelWorld {
    pub all: ServerBits,
    /// `None` is an empty disk.
    pub logs: [Option<ModelLog>; 5],
    /// The leader that each server knows.
    pub leaders: [Option<usize>; 5],
    /// Their processes run.
    pub up: ServerBits,
    /// They do not answer, and may or may not take part in Raft.
    pub hung: ServerBits,
    /// They answer and know a leader, and their disks hang.
    pub stalled: ServerBits,
    pub full: ServerBits,
    /// No SSH. Those that are not up have no power.
    pub silent: ServerBits,
    /// They are on the other side of a partition.
    pub far: ServerBits,
    /// They reach the others, and nobody reaches them.
    pub deaf: ServerBits,
    /// They have an obstacle, and do not start.
    pub blocked: ServerBits,
    /// Their copies are corrupt, and they do not start.
    pub damaged: ServerBits,
    /// The damaged ones that do not even tell their last entry.
    pub torn: ServerBits,
    /// Their disks cannot be read.
    pub hidden: ServerBits,
    /// They are at their second address.
    pub moved: ServerBits,
    pub observers: ServerBits,
    /// Whether a server that answers tells its log, also if its disk cannot be read.
    pub can_ask: bool,
    pub dialling: Dialling,
    /// The write up to which every log that has it is a snapshot.
    pub snapshot: Option<ModelLog>,
    pub detail: ReadingDetail,
    /// The choice of a person between two histories.
    pub history: Option<usize>,
}

impl ModelWorld {
    pub fn reachable(&self) -> ServerBits {
        self.all & !self.silent
    }

    pub fn answering(&self) -> ServerBits {
        self.up & !self.silent & !self.hung
    }

    /// The servers that can store a vote or an entry.
    pub fn storing(&self) -> ServerBits {
        self.up & !self.full & !self.stalled
    }

    pub fn unread(&self) -> ServerBits {
        self.hidden & self.reachable() & !if self.can_ask { self.answering() } else { 0 }
    }

    pub fn with_data(&self) -> ServerBits {
        those(self.all, |server| self.logs[server].is_some())
    }

    pub fn holding(&self, write: ModelLog) -> ServerBits {
        those(self.all, |server| self.logs[server].is_some_and(|log| log.holds(write)))
    }

    pub fn log(&self, server: usize) -> ModelLog {
        self.logs[server].expect("a server with data")
    }

    pub fn snapshot_of(&self, server: usize) -> u64 {
        self.snapshot.filter(|write| self.log(server).holds(*write)).map_or(0, |write| write.index)
    }

    /// The servers that one can call, with itself.
    pub fn side(&self, server: usize) -> ServerBits {
        self.all & !self.deaf & if has(self.far, server) { self.far } else { !self.far } | 1 << server
    }

    /// The servers of which a host that can be reached sees at least the port.
    pub fn in_sight(&self) -> ServerBits {
        each(self.reachable()).fold(0, |seen, server| seen | self.side(server))
    }

    pub fn stop(&mut self, servers: ServerBits) {
        self.up &= !servers;
        self.hung &= !servers;
        self.stalled &= !servers;
        each(servers).for_each(|server| self.leaders[server] = None);
    }

    /// Stops servers, and moves their data aside.
    pub fn wipe(&mut self, servers: ServerBits) {
        self.stop(servers);
        self.damaged &= !servers;
        self.torn &= !servers;
        each(servers).for_each(|server| self.logs[server] = None);
        self.forget_lost_snapshot();
    }

    /// Drops a snapshot that no log has any more, since a later write may take its term and index.
    pub fn forget_lost_snapshot(&mut self) {
        self.snapshot = self.snapshot.filter(|write| self.holding(*write) != 0);
    }

    /// Starts a process. A damaged copy makes it crash.
    pub fn start(&mut self, server: usize) {
        self.blocked |= self.damaged & 1 << server;
        self.up |= 1 << server & !self.blocked & !self.silent;
    }
}

impl fmt::Display for ModelWorld {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let traits = [
            (self.up, "up"),
            (!self.up, "down"),
            (self.hung, "hung"),
            (self.stalled, "stalled"),
            (self.full, "full"),
            (self.silent, "silent"),
            (self.far, "far"),
            (self.deaf, "deaf"),
            (self.blocked, "blocked"),
            (self.damaged, "damaged"),
            (self.torn, "torn"),
            (self.hidden, if self.can_ask { "askable" } else { "hidden" }),
            (self.moved, "moved"),
            (self.observers, "observer"),
        ];
        for server in each(self.all) {
            let words: Vec<_> = traits.iter().filter(|(set, _)| has(*set, server)).map(|(_, word)| *word).collect();
            let leader = self.leaders[server].map(|leader| format!(", led by {}", NAMES[leader])).unwrap_or_default();
            let log = self.logs[server].map_or(" empty".to_owned(), |log| log.to_string());
            writeln!(f, "  {}: {}{leader};{log}", NAMES[server], words.join(" "))?;
        }
        if self.moved != 0 {
            writeln!(f, "  moved votes: {:?}, snapshot: {:?}", self.dialling, self.snapshot.map(ModelLog::last))?;
        }
        writeln!(f, "  readings: {:?}", self.detail)?;
        self.history.map_or(Ok(()), |server| writeln!(f, "  history: {}", NAMES[server]))
    }
}
