//! A story: a runbook, the hosts as it finds them, the accidents on its way, and what the person decides.

pub mod book;
mod generate;
pub mod yaml;

use serde::{Deserialize, Serialize};

use book::{Book, Host, Id};

pub use generate::generate;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Story {
    /// The number of hosts in the group `web`.
    pub webs: u8,
    pub book: Book,
    /// How the hosts differ from the usual before the run.
    #[serde(default, skip_serializing_if = "is_default")]
    pub start: Vec<WorldChange>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub accidents: Vec<Accident>,
    /// The person's decisions, in turn. 0 is the most obvious one, which they also take when the list has ended.
    #[serde(default, skip_serializing_if = "is_default")]
    pub decisions: Vec<u8>,
}

impl Story {
    pub const MOST_WEBS: u8 = 3;
}

/// A change on a host that no run makes. It concerns what one step reads.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorldChange {
    pub step: Id,
    pub host: Host,
    pub kind: WorldChangeKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WorldChangeKind {
    /// The guard of the step no longer holds.
    FallsSick,
    /// The `gather` reads this variant.
    Reads(u8),
    /// The effect of the step is there.
    GainsEffect,
    LosesEffect,
    /// Clients write to the data of which the step makes a copy.
    TakesWrites,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Accident {
    CommandFails(Failure),
    /// The world changes in a gap: while a question is open, or between two processes. Gaps count from 0.
    WorldMoves {
        gap: u8,
        change: WorldChange,
    },
    Strikes {
        at: Trigger,
        blow: Blow,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Failure {
    pub step: Id,
    pub host: Host,
    /// The number of its starts on this host that pass first.
    #[serde(default, skip_serializing_if = "is_default")]
    pub after: u8,
    /// Whether it has its effect all the same, as half a dump has.
    #[serde(default, skip_serializing_if = "is_default")]
    pub has_effect: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_of_undo: bool,
}

/// A moment of a run. It is counted from a step, so that it stays in place while a story shrinks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Trigger {
    /// The step that is opened; without one, the start of the story.
    #[serde(skip_serializing_if = "is_default")]
    pub step: Option<Id>,
    /// The number of its openings that pass first.
    #[serde(skip_serializing_if = "is_default")]
    pub after: u8,
    /// The number of further writes of the journal.
    #[serde(skip_serializing_if = "is_default")]
    pub writes: u8,
    /// The time after that write, in milliseconds; without one, the write itself is struck.
    #[serde(skip_serializing_if = "is_default")]
    pub delay: Option<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Blow {
    /// SIGKILL.
    Kill,
    CtrlC,
    /// The terminal closes.
    HangUp,
    /// The connection drops for a moment.
    Blip(Host),
    /// The host is unreachable until the person mends it.
    Outage(Host),
    Reboot(Host),
    /// It reboots, and has lost refloat's records and lock.
    Amnesia(Host),
    /// A colleague runs another runbook on the same hosts.
    Colleague {
        takes_over: bool,
    },
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
