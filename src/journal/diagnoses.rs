//! Keeps the verdicts of surveys while a cluster is in trouble, for the report of the incident.

use super::Journal;
use super::error::JournalError;
use super::past_diagnosis::PastDiagnosis;
use refloat_base::ids::RunId;

const KIND: &str = "diagnosis";
/// The most that are kept.
const KEPT: usize = 1000;

impl Journal {
    /// Adds diagnoses, and drops the oldest beyond the limit.
    pub async fn add_diagnoses(&self, all: &[PastDiagnosis]) -> Result<(), JournalError> {
        for one in all {
            self.put(KIND, RunId::generate().as_str(), &serde_json::json!(one)).await?;
        }
        for (key, _) in self.documents(KIND).await?.iter().rev().skip(KEPT) {
            self.remove(KIND, key).await?;
        }
        Ok(())
    }

    /// All that can be read, the oldest first.
    pub async fn diagnoses(&self) -> Result<Vec<PastDiagnosis>, JournalError> {
        let all = self.documents(KIND).await?.into_iter();
        let mut all: Vec<PastDiagnosis> = all.filter_map(|(_, json)| serde_json::from_value(json).ok()).collect();
        all.sort_by_key(|one| one.at);
        Ok(all)
    }
}
