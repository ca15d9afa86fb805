//! A verdict of `refloat diagnose`, as the journal keeps it.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use refloat_base::clock::Timestamp;
use refloat_base::health::Health;

/// The time after which the same trouble is noted again.
const AGAIN: Duration = Duration::from_hours(12);

/// The verdict of one survey. It must hold no secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastDiagnosis {
    pub at: Timestamp,
    /// The end of the survey, if `at` is its start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<Timestamp>,
    pub survey: String,
    pub state: Health,
    pub summary: String,
    pub causes: Vec<String>,
    /// See [`places`].
    pub places: Vec<String>,
    /// The servers; empty if they are not known.
    pub hosts: Vec<String>,
    /// The last reading of the state before, if a server or a check has found the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Timestamp>,
}

/// Identifies the hosts behind the sources of an inventory: each host of a list, or else all sources together.
pub fn places(sources: &[String]) -> Vec<String> {
    match sources {
        [list] if list.contains(',') && !list.contains(['/', '=']) => {
            let hosts = list.split(',').filter_map(|item| item.trim().rsplit('@').next());
            hosts.filter(|host| !host.is_empty()).map(str::to_owned).collect()
        }
        [] => Vec::new(),
        _ => vec![sources.join(" ")],
    }
}

impl PastDiagnosis {
    /// Whether two diagnoses in the same place are about one cluster.
    pub fn is_same_cluster(&self, other: &Self) -> bool {
        let is_open = self.hosts.is_empty() || other.hosts.is_empty();
        self.survey == other.survey && (is_open || self.hosts.iter().any(|host| other.hosts.contains(host)))
    }

    /// Whether it says more than the last of the `earlier` ones about its cluster.
    pub fn is_news(&self, earlier: &[Self]) -> bool {
        let is_here = |other: &&Self| other.places.iter().any(|place| self.places.contains(place));
        match (earlier.iter().filter(is_here).rfind(|other| other.is_same_cluster(self)), self.state) {
            (last, Health::Healthy) => last.is_some_and(|last| last.state != Health::Healthy),
            (last, _) => last.is_none_or(|last| {
                (last.state, &last.summary, &last.places) != (self.state, &self.summary, &self.places)
                    || self.at.since(last.at) > AGAIN
            }),
        }
    }
}
