//! Remembers which runbooks a command checks, so that none drops out unnoticed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::json;

use refloat_base::digest::Digest;
use refloat_journal::{Journal, JournalError};
use refloat_report::readiness;

/// The kind of the runbooks that a command has checked, by a digest of the command.
const KIND: &str = "checked-runbooks";

/// The last check of a runbook.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Last {
    pub file: PathBuf,
    pub at: jiff::Timestamp,
}

/// The runbooks that one command has checked, by name.
#[derive(Default)]
pub struct CheckCoverage {
    key: String,
    pub(super) runbooks: BTreeMap<String, Last>,
}

impl CheckCoverage {
    /// Reads that of a command in the working directory, without the runbooks that were forgotten since.
    pub async fn read(
        journal: &Journal,
        named: &[PathBuf],
        inventory: &[String],
        params: &[(String, String)],
    ) -> Result<Self, JournalError> {
        let folder = std::path::absolute(Path::new(".")).unwrap_or_default();
        // the values of params may be secret, or new every night
        let params: Vec<&String> = params.iter().map(|(name, _)| name).collect();
        let key = Digest::of(format!("{:?}", (folder, named, inventory, params))).to_string();
        let stored = journal.get(KIND, &key).await?.and_then(|json| serde_json::from_value(json).ok());
        let mut runbooks: BTreeMap<String, Last> = stored.unwrap_or_default();
        let forgotten = readiness::forgotten(journal).await?;
        runbooks.retain(|name, last| forgotten.get(name).is_none_or(|at| last.at > *at));
        Ok(Self { key, runbooks })
    }

    pub fn names(&self) -> Vec<String> {
        self.runbooks.keys().cloned().collect()
    }

    pub async fn write(&self, journal: &Journal) -> Result<(), JournalError> {
        journal.put(KIND, &self.key, &json!(self.runbooks)).await
    }
}
