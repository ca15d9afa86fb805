//! Keeps the newest reading of each survey on each inventory: the state of a cluster.

use serde_json::json;

use super::Journal;
use super::error::JournalError;
use super::reading::SurveyReading;
use refloat_base::digest::Digest;
use refloat_base::health::Health;

const KIND: &str = "reading";

fn key(survey: &str, inventory: &[String]) -> String {
    Digest::of_parts(inventory.iter().map(String::as_str).chain([survey])).to_string()
}

impl Journal {
    /// Replaces the reading of its cluster, unless that began later. A change of state also goes into the history.
    pub async fn add_reading(&self, mut new: SurveyReading) -> Result<(), JournalError> {
        let key = key(&new.found.survey, &new.inventory);
        loop {
            let stored = self.get(KIND, &key).await?;
            let old = stored.clone().and_then(|json| serde_json::from_value::<SurveyReading>(json).ok());
            // a reading from the future, by a wrong clock, must not stay for ever
            if old.as_ref().is_some_and(|old| new.at < old.at && old.at <= self.clock.now()) {
                return Ok(());
            }
            new.since = old.as_ref().filter(|old| old.found.state == new.found.state).map_or(new.at, |old| old.since);
            new.spells = old.as_ref().map(SurveyReading::spells).unwrap_or_default();
            new.spells.add(new.at, new.found.state);
            if self.swap(KIND, &key, stored.as_ref(), Some(&json!(new))).await? {
                let before = old.as_ref().map(|old| old.at);
                let is_news = old.map_or(Health::Healthy, |old| old.found.state) != new.found.state;
                if is_news {
                    self.add_diagnoses(&[new.for_history(before, self.clock.now())]).await?;
                }
                return Ok(());
            }
        }
    }

    pub async fn readings(&self) -> Result<Vec<SurveyReading>, JournalError> {
        Ok(self.documents(KIND).await?.iter().filter_map(|(_, json)| SurveyReading::decode(json)).collect())
    }

    pub async fn remove_reading(&self, survey: &str, inventory: &[String]) -> Result<(), JournalError> {
        self.remove(KIND, &key(survey, inventory)).await
    }
}
