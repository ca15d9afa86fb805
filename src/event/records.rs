//! What the state of a run keeps of its hosts, logs and duties.

use std::collections::BTreeMap;

use super::outcome::Forecast;
use super::run::Closed;
use super::unit::Unit;
use crate::base::reason::Reason;
use crate::base::secret::Redacted;

/// Whether a host answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostStatus {
    /// Yes, and its facts.
    Reached(BTreeMap<String, Redacted>),
    /// No, and what was seen.
    Unreachable(Reason),
}

impl HostStatus {
    /// Which boot it was.
    pub(super) fn boot(&self) -> Option<String> {
        match self {
            Self::Reached(facts) => facts.get("boot_id").map(|boot| boot.as_str().to_owned()),
            Self::Unreachable(_) => None,
        }
    }
}

/// A host that failed and was left behind by the others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Left {
    pub step: String,
    pub host: String,
    pub reason: Reason,
    /// In which pass of the loops around.
    pub pass: Vec<u32>,
}

/// What a watched log said.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Matched {
    pub step: String,
    /// The item that it was done for.
    pub item: Option<u32>,
    /// Whose log.
    pub host: String,
    /// What was waited for.
    pub entry: Redacted,
    pub line: Redacted,
    /// Where it stands.
    pub offset: Option<u64>,
}

/// Something that must still be done on a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Duty {
    pub step: String,
    pub host: String,
    /// Why it was not done.
    pub reason: Redacted,
    /// How it ended. None: it is still open.
    pub end: Option<DutyEnd>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DutyEnd {
    /// Whether it was carried out; else a person said that it need not be.
    pub done: bool,
    pub by: String,
    pub reason: Redacted,
}

impl Duty {
    /// Where it is, in a word: `open`, `done`, or `closed` by a person.
    pub fn state(&self) -> &'static str {
        match &self.end {
            None => "open",
            Some(end) if end.done => "done",
            Some(_) => "closed",
        }
    }

    /// As people name it: `consul-3/fence`.
    pub fn name(&self) -> String {
        format!("{}/{}", self.host, self.step)
    }

    /// Whether this step is (a part of) what is owed to this host.
    pub fn covers(&self, step: &str, host: &str) -> bool {
        let below = step.strip_prefix(self.step.as_str());
        self.host == host && below.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// The good end of a run, and what duties have made of it since.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// That end.
    pub end: Closed,
    /// Whether the run's proof has held since a host was last changed.
    pub is_proved: bool,
    /// The last end since then that needs attention.
    pub doubt: Option<Closed>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Foreseen {
    pub unit: Unit,
    pub forecast: Forecast,
    /// Whether it is wanted at all is not known before this step has run.
    pub perhaps: Option<String>,
    /// What would be sent to the host, when that was asked for.
    pub sends: Option<Redacted>,
}
