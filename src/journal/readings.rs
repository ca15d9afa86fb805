//! Keeps the newest reading of each survey on each inventory: the state of a cluster.

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::Journal;
use super::error::JournalError;
use super::past_diagnosis::{PastDiagnosis, places};
use crate::base::clock::Timestamp;
use crate::base::digest::Digest;
use crate::base::health::{Diagnosed, Health};

const KIND: &str = "reading";

/// The result of one survey. It must hold no secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// The sources of the inventory.
    pub inventory: Vec<String>,
    /// The start of the survey.
    pub at: Timestamp,
    /// The first reading with this state.
    pub since: Timestamp,
    pub found: Diagnosed,
    pub unreachable: Vec<String>,
    /// The servers that answer and have an open duty.
    pub back: Vec<String>,
    /// Whether the survey is missing, or no longer applies to the inventory.
    pub is_gone: bool,
}

impl Reading {
    pub fn new(inventory: &[String], found: Diagnosed, at: Timestamp) -> Self {
        let inventory = inventory.to_vec();
        Self { inventory, at, since: at, found, unreachable: Vec::new(), back: Vec::new(), is_gone: false }
    }

    /// A survey that could not run. The state is then unknown, whatever it was before.
    pub fn failed(inventory: &[String], survey: &str, why: &str, at: Timestamp) -> Self {
        let found = Diagnosed {
            survey: survey.to_owned(),
            state: Health::Unknown,
            summary: format!("The survey {survey} failed: {why}"),
            command: None,
            proposed: false,
            hosts: Vec::new(),
            causes: Vec::new(),
            recoveries: Vec::new(),
        };
        Self::new(inventory, found, at)
    }

    /// The newest of a survey on an inventory that has had these sources.
    pub fn newest<'a>(all: &'a [Self], survey: &str, sources: &[Vec<String>]) -> Option<&'a Self> {
        all.iter().filter(|one| one.found.survey == survey && sources.contains(&one.inventory)).max_by_key(|one| one.at)
    }

    fn for_history(self) -> PastDiagnosis {
        let Diagnosed { survey, state, summary, causes, .. } = self.found;
        PastDiagnosis {
            at: self.at,
            survey,
            state,
            summary,
            causes,
            places: places(&self.inventory),
            hosts: Vec::new(),
        }
    }
}

fn key(survey: &str, inventory: &[String]) -> String {
    Digest::of_parts(inventory.iter().map(String::as_str).chain([survey])).to_string()
}

impl Journal {
    /// Replaces the reading of its cluster, unless that began later. A change of state also goes into the history.
    pub async fn add_reading(&self, mut new: Reading) -> Result<(), JournalError> {
        let key = key(&new.found.survey, &new.inventory);
        loop {
            let stored = self.get(KIND, &key).await?;
            let old = stored.clone().and_then(|json| serde_json::from_value::<Reading>(json).ok());
            // a reading from the future, by a wrong clock, must not stay for ever
            if old.as_ref().is_some_and(|old| new.at < old.at && old.at <= self.clock.now()) {
                return Ok(());
            }
            new.since = old.as_ref().filter(|old| old.found.state == new.found.state).map_or(new.at, |old| old.since);
            if self.swap(KIND, &key, stored.as_ref(), Some(&json!(new))).await? {
                let is_news = old.map_or(Health::Healthy, |old| old.found.state) != new.found.state;
                return if is_news { self.add_diagnoses(&[new.for_history()]).await } else { Ok(()) };
            }
        }
    }

    /// All that can be decoded. The cluster of any other counts as never read.
    pub async fn readings(&self) -> Result<Vec<Reading>, JournalError> {
        Ok(self.documents(KIND).await?.into_iter().filter_map(|(_, json)| serde_json::from_value(json).ok()).collect())
    }

    pub async fn remove_reading(&self, survey: &str, inventory: &[String]) -> Result<(), JournalError> {
        self.remove(KIND, &key(survey, inventory)).await
    }
}
