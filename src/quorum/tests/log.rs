//! Raft logs as paths in a tree of entries. Two logs share a write only if they share its node.

use std::cell::RefCell;
use std::collections::HashMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;

/// A set of servers, one bit each.
pub type ServerBits = u8;

pub fn has(set: ServerBits, server: usize) -> bool {
    set >> server & 1 == 1
}

pub fn each(mut set: ServerBits) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let first = (set != 0).then_some(set.trailing_zeros() as usize);
        set &= set.wrapping_sub(1);
        first
    })
}

/// The servers of a set for which something holds.
pub fn those(set: ServerBits, holds: impl Fn(usize) -> bool) -> ServerBits {
    let mut found = 0;
    let mut server = 0;
    while set >> server != 0 {
        found |= ServerBits::from(has(set, server) && holds(server)) << server;
        server += 1;
    }
    found
}

/// The subsets that are not empty.
pub fn subsets(set: ServerBits) -> impl Iterator<Item = ServerBits> {
    (1..=set).filter(move |subset| subset & !set == 0)
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ModelConfig {
    pub members: ServerBits,
    pub voters: ServerBits,
    /// The members that are listed at their second address.
    pub moved: ServerBits,
}

impl ModelConfig {
    pub fn of(voters: ServerBits) -> Self {
        Self { members: voters, voters, moved: 0 }
    }

    pub fn without(self, servers: ServerBits) -> Self {
        Self { members: self.members & !servers, voters: self.voters & !servers, moved: self.moved & !servers }
    }

    pub fn is_quorum(self, servers: ServerBits) -> bool {
        2 * (servers & self.voters).count_ones() > self.voters.count_ones()
    }
}

/// An entry, with the configuration that holds from it on. Each is an acknowledged write: a majority that had it may have
/// gone back in time.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ModelEntry {
    pub parent: Option<ModelLog>,
    pub term: u64,
    pub index: u64,
    pub config: ModelConfig,
    /// The digest of its history, if the product tells one.
    pub mark: Option<u8>,
}

/// A log, by its last entry.
#[derive(Clone, Copy)]
pub struct ModelLog(&'static ModelEntry);

thread_local! {
    static TREE: RefCell<HashMap<ModelEntry, ModelLog>> = RefCell::default();
}

impl ModelLog {
    fn ending(entry: ModelEntry) -> Self {
        TREE.with_borrow_mut(|tree| *tree.entry(entry).or_insert_with(|| Self(Box::leak(Box::new(entry)))))
    }

    pub fn found(config: ModelConfig, mark: Option<u8>) -> Self {
        Self::ending(ModelEntry { parent: None, term: 1, index: 1, config, mark })
    }

    fn next(self) -> ModelEntry {
        ModelEntry { parent: Some(self), index: self.index + 1, ..*self }
    }

    /// Appends entries of a term, up to an index.
    pub fn grow(self, term: u64, index: u64) -> Self {
        (self.index..index).fold(self, |log, _| Self::ending(ModelEntry { term, ..log.next() }))
    }

    pub fn change(self, config: ModelConfig) -> Self {
        Self::ending(ModelEntry { config, ..self.next() })
    }

    /// Appends an entry that its digest tells from others.
    pub fn marked(self, mark: u8) -> Self {
        Self::ending(ModelEntry { mark: Some(mark), ..self.next() })
    }

    /// Puts another configuration in place, without an election or a write.
    pub fn force(self, config: ModelConfig) -> Self {
        Self::ending(ModelEntry { config, index: self.index, ..self.next() })
    }

    pub fn last(self) -> (u64, u64) {
        (self.term, self.index)
    }

    /// The writes, from the last to the first.
    pub fn writes(self) -> impl Iterator<Item = Self> {
        let is_write = |log: &Self| log.parent.is_none_or(|parent| parent.index < log.index);
        std::iter::successors(Some(self), |log| log.parent).filter(is_write)
    }

    pub fn holds(self, write: Self) -> bool {
        self == write || self.index >= write.index && self.parent.is_some_and(|parent| parent.holds(write))
    }

    /// Whether it has every write of another.
    pub fn covers(self, other: Self) -> bool {
        other.writes().next().is_none_or(|write| self.holds(write))
    }
}

impl Deref for ModelLog {
    type Target = ModelEntry;

    fn deref(&self) -> &ModelEntry {
        self.0
    }
}

impl PartialEq for ModelLog {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.0, other.0)
    }
}

impl Eq for ModelLog {}

impl Hash for ModelLog {
    fn hash<H: Hasher>(&self, state: &mut H) {
        std::ptr::hash(self.0, state);
    }
}

/// The term of each entry. A new configuration follows in braces, with `?` after a member that has no vote.
impl fmt::Display for ModelLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(parent) = self.parent {
            write!(f, "{parent}")?;
        }
        if self.parent.is_none_or(|parent| parent.index < self.index) {
            write!(f, " {}", self.term)?;
        }
        if let Some(mark) = self.mark
            && self.parent.is_none_or(|parent| parent.mark != self.mark)
        {
            write!(f, "#{mark}")?;
        }
        if self.parent.is_none_or(|parent| parent.config != self.config) {
            let member =
                |server| format!("{}{}", NAMES[server], if has(self.config.voters, server) { "" } else { "?" });
            write!(f, "{{{}}}", each(self.config.members).map(member).collect::<String>())?;
        }
        Ok(())
    }
}

/// Five hosts, and two servers of another cluster.
pub const NAMES: [&str; 7] = ["a", "b", "c", "d", "e", "x", "y"];
