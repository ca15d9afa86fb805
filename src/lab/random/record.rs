//! The record of an outage in its lab, which is the judge's only evidence.

use std::collections::BTreeSet;
use std::fmt;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::base::exit::Exit;

use super::file::Random;
use super::outage::{Hit, InForce, Kind};

/// The values on the disk of each host.
pub(super) type Disks = IndexMap<String, BTreeSet<u32>>;

/// The record of one outage.
#[derive(Clone, Debug, Default)]
pub struct Record {
    pub(super) hosts: Vec<String>,
    /// The values that the service acknowledged, in order. An entry's `acknowledged` is how many there were when it began.
    pub(super) acknowledged: Vec<u32>,
    pub(super) entries: Vec<Entry>,
}

#[derive(Clone, Debug)]
pub(super) enum Entry {
    /// A fault; during a recovery, `after` this step.
    Hit {
        hit: Hit,
        after: Option<String>,
    },
    /// The person ended all faults of a kind.
    Healed(Kind),
    /// The person rebooted fenced hosts.
    Rebooted(Vec<String>),
    /// The person ran the command `unlock` on these hosts.
    Unlocked(Vec<String>),
    /// These hosts did not follow a write, after a diagnosis `healthy`.
    Behind(Vec<String>),
    /// The values on the reachable intact disks.
    Listed {
        acknowledged: usize,
        disks: Disks,
    },
    Looked(Look),
    Diagnosed(Diagnosis, Ended),
    /// A recovery, or duties, that ended.
    Ran(Option<Recommendation>, Ended),
    /// refloat left the person nothing more to run.
    Stopped,
    /// The outage could not be played to its end.
    Failed(String),
}

/// The service, as its own client sees it.
#[derive(Clone, Debug, Default)]
pub(super) struct Look {
    pub(super) running: Vec<String>,
    /// The hosts through which a write was acknowledged, and its value.
    pub(super) accepted: IndexMap<String, u32>,
    pub(super) leaders: Vec<String>,
    pub(super) acknowledged: usize,
    /// All values, read after these writes.
    pub(super) values: Option<BTreeSet<u32>>,
}

impl Look {
    pub(super) fn works(&self) -> bool {
        !self.accepted.is_empty()
    }

    /// Whether it shows one leader and its data.
    pub(super) fn is_clear(&self) -> bool {
        self.leaders.len() == 1 && self.values.is_some()
    }
}

/// The document of `refloat diagnose`.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct Diagnosis {
    pub(super) state: String,
    pub(super) causes: Vec<Cause>,
    pub(super) duties: Vec<Duty>,
    pub(super) recommended: Vec<Recommendation>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Cause {
    pub(super) code: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Duty {
    pub(super) run: String,
    pub(super) host: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Recommendation {
    pub(super) runbook: String,
    pub(super) params: IndexMap<String, String>,
    pub(super) loses: Option<String>,
}

impl Diagnosis {
    pub(super) fn is_healthy(&self) -> bool {
        self.state == "healthy"
    }

    pub(super) fn has_cause(&self, codes: &[String]) -> bool {
        self.causes.iter().any(|cause| codes.contains(&cause.code))
    }

    /// The faults in force that its causes name.
    pub(super) fn names(&self, in_force: &InForce, random: &Random) -> Vec<Kind> {
        let is_named = |kind: &Kind| random.faults.get(kind).is_some_and(|rule| self.has_cause(&rule.causes));
        in_force.kinds().filter(is_named).collect()
    }
}

/// The result of a refloat command.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Ended {
    /// Its exit code; `None` after a signal.
    pub(super) exit: Option<i32>,
    pub(super) seconds: f64,
    /// Whether the person pressed Ctrl-C.
    pub(super) cancelled: bool,
    /// The person's confirmations, by step.
    pub(super) answers: IndexMap<String, String>,
    /// The number of questions asked by each step with an entry in the drill's `answers`, by its id.
    pub(super) asked: IndexMap<String, usize>,
    /// The file with its output.
    pub(super) output: String,
}

impl Ended {
    pub(super) fn is(&self, exit: Exit) -> bool {
        self.exit == Some(exit.code().into())
    }

    pub(super) fn may_have_changed(&self) -> bool {
        ![Exit::Usage, Exit::Text, Exit::Refused, Exit::Unreachable].into_iter().any(|exit| self.is(exit))
    }
}

impl Record {
    /// Each diagnosis and run, with its exit code and time.
    pub fn commands(&self) -> Vec<serde_json::Value> {
        let command = |entry: &Entry| match entry {
            Entry::Diagnosed(found, ended) => Some(json!({ "verb": "diagnose", "found": found, "ended": ended })),
            Entry::Ran(Some(followed), ended) => Some(json!({ "verb": "run", "followed": followed, "ended": ended })),
            Entry::Ran(None, ended) => Some(json!({ "verb": "duty", "ended": ended })),
            _ => None,
        };
        self.entries.iter().filter_map(command).collect()
    }
}

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let exit = self.exit.map_or_else(|| "killed".to_owned(), |code| format!("exit {code}"));
        let how = if self.cancelled { "Ctrl-C, " } else { "" };
        write!(f, "{how}{exit} after {:.1} s, see {}", self.seconds, self.output)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hit { hit, after: None } => write!(f, "fault     {hit}"),
            Self::Hit { hit, after: Some(step) } => write!(f, "fault     {hit}, after step {step:?}"),
            Self::Healed(kind) => write!(f, "heal      {}", kind.name()),
            Self::Rebooted(hosts) => write!(f, "reboot    {}", hosts.join(" ")),
            Self::Unlocked(hosts) => write!(f, "unlock    {}", hosts.join(" ")),
            Self::Behind(hosts) => write!(f, "behind    {}", hosts.join(" ")),
            Self::Listed { acknowledged, disks } => {
                let counts: IndexMap<_, _> = disks.iter().map(|(host, values)| (host, values.len())).collect();
                write!(f, "disks     {counts:?}, {acknowledged} acknowledged")
            }
            Self::Looked(Look { running, accepted, leaders, acknowledged, values }) => {
                let read = values.as_ref().map_or_else(|| "none".to_owned(), |values| values.len().to_string());
                write!(f, "look      running {running:?}, wrote {accepted:?}, leading {leaders:?}, ")?;
                write!(f, "{read} read, {acknowledged} acknowledged")
            }
            Self::Diagnosed(found, ended) => write!(f, "diagnose  {}: {ended}", json!(found)),
            Self::Ran(Some(followed), ended) => write!(f, "run       {}: {ended}", json!(followed)),
            Self::Ran(None, ended) => write!(f, "duty      {ended}"),
            Self::Stopped => f.write_str("nothing more to run"),
            Self::Failed(why) => write!(f, "error     {why:?}"),
        }
    }
}
