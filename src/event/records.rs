//! Records of hosts, log matches and duties in the state of a run.

use std::collections::BTreeMap;

use super::outcome::Forecast;
use super::run::RunEnd;
use super::unit::Unit;
use refloat_base::clock::Timestamp;
use refloat_base::ids::RunId;
use refloat_base::reason::Reason;
use refloat_base::secret::Redacted;

/// Whether a host answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostStatus {
    /// Yes, and its facts.
    Reached(BTreeMap<String, Redacted>),
    /// No, and why.
    Unreachable(Reason),
}

impl HostStatus {
    /// The host's boot ID.
    pub(super) fn boot(&self) -> Option<String> {
        match self {
            Self::Reached(facts) => facts.get("boot_id").map(|boot| boot.as_str().to_owned()),
            Self::Unreachable(_) => None,
        }
    }
}

/// A host that failed and was left behind by the others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftHost {
    pub step: String,
    pub host: String,
    pub reason: Reason,
    /// The pass of the enclosing loops.
    pub pass: Vec<u32>,
}

/// A matched line of a watched log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MatchedLine {
    pub step: String,
    /// The item that it was done for.
    pub item: Option<u32>,
    pub host: String,
    /// The watch entry that matched.
    pub entry: Redacted,
    pub line: Redacted,
    /// The line's byte offset in the log.
    pub offset: Option<u64>,
}

/// Something that must still be done on a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Duty {
    pub step: String,
    pub host: String,
    /// Why it was not done.
    pub reason: Redacted,
    /// When a resume left it. None: the first process of the run did.
    pub since: Option<Timestamp>,
    /// None: it is still open.
    pub end: Option<DutyEnd>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DutyEnd {
    /// Whether it was carried out, rather than waived or replaced.
    pub done: bool,
    pub by: String,
    pub reason: Redacted,
    pub replaced_by: Option<RunId>,
}

impl Duty {
    /// `open`, `done`, or `closed` by a person or a later run.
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

    /// Whether it is a pause that stays until the host is back in service, or until a person names it.
    pub fn is_pause(&self) -> bool {
        refloat_base::hooks::is_pause(&self.step)
    }

    /// The later run that has replaced it.
    pub fn replaced_by(&self) -> Option<&RunId> {
        self.end.as_ref()?.replaced_by.as_ref()
    }

    /// Whether a person means it by this word: its host, or its name.
    pub fn is_called(&self, word: &str) -> bool {
        self.host == word || self.name() == word
    }

    /// Whether the duty includes this step on this host.
    pub fn covers(&self, step: &str, host: &str) -> bool {
        let below = step.strip_prefix(self.step.as_str());
        self.host == host && below.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// The good end of a run, and the effect of later duties on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveryRecord {
    pub end: RunEnd,
    /// Whether the run's proof has held since a host was last changed.
    pub is_proved: bool,
    /// The last end since then that needs attention.
    pub doubt: Option<RunEnd>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForeseenUnit {
    pub unit: Unit,
    pub forecast: Forecast,
    /// The step that must run before this unit's `when` is known.
    pub perhaps: Option<String>,
    /// The text that would be sent to the host, if requested.
    pub sends: Option<Redacted>,
}
