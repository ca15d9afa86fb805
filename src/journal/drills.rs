//! Stores the results of drills as documents, and reads the file that earlier versions used.

use std::collections::HashMap;
use std::io::ErrorKind;

use serde::{Deserialize, Serialize};

use super::Journal;
use super::error::JournalError;
use super::listed::ListFilter;
use super::store::Store;
use super::store::blocking;
use refloat_base::ids::RunId;
use refloat_event::{RunMode, Verdict};

pub(super) const KIND: &str = "drill";

/// The file of earlier versions in the state folder, with one line of JSON for each drill.
pub(super) const FILE: &str = "drills.jsonl";

/// A drill that has ended.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DrillResult {
    /// When it ended, RFC 3339.
    pub at: String,
    pub drill: String,
    pub variant: String,
    /// The name of the runbook; none if an earlier version recorded a drill without a run.
    pub runbook: Option<String>,
    pub run: Option<String>,
    pub kit: String,
    /// The number of hosts in the lab.
    pub hosts: usize,
    pub as_expected: bool,
    /// Whether the run succeeded. A drill may expect it not to.
    #[serde(default)]
    pub recovered: bool,
    /// The duration of the run.
    pub recovery_seconds: Option<f64>,
    pub version: String,
    /// The job of a server that ran it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<String>,
    /// The versions in its lab with which no built-in runbook had run, such as `Consul 1.22`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub untested: Vec<String>,
}

/// The untested versions with which a drill has recovered its lab.
pub(super) async fn drilled_versions(store: &dyn Store) -> Result<Vec<String>, JournalError> {
    let stored = store.documents(KIND, None).await?;
    let results = stored.iter().filter_map(|(_, json)| serde_json::from_str::<DrillResult>(json).ok());
    Ok(results.filter(|result| result.as_expected && result.recovered).flat_map(|result| result.untested).collect())
}

impl Journal {
    pub async fn add_drill(&self, result: &DrillResult) -> Result<(), JournalError> {
        self.put(KIND, RunId::generate().as_str(), &serde_json::json!(result)).await
    }

    /// All drills, in the order in which they ended. Results that cannot be read are left out.
    pub async fn drills(&self) -> Result<Vec<DrillResult>, JournalError> {
        let mut all = if self.location.store.is_none() { self.drills_of_file().await? } else { Vec::new() };
        let stored = self.store.documents(KIND, None).await?;
        all.extend(stored.iter().filter_map(|(_, json)| serde_json::from_str(json).ok()));
        all.sort_by(|one, other| one.at.cmp(&other.at));
        Ok(all)
    }

    /// The file has neither the runbook nor whether it recovered; the run has.
    pub(super) async fn drills_of_file(&self) -> Result<Vec<DrillResult>, JournalError> {
        let path = self.path().join(FILE);
        let read = move || match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            read => read.map_err(|source| JournalError::file("reading", &path, source)),
        };
        let bytes = blocking(read).await?;
        let lines = bytes.split(|byte| *byte == b'\n');
        let mut all: Vec<DrillResult> = lines.filter_map(|line| serde_json::from_slice(line).ok()).collect();
        if all.is_empty() {
            return Ok(all);
        }
        let runs = self.list(&ListFilter { mode: Some(RunMode::Run), ..ListFilter::default() }).await?;
        let runs: HashMap<_, _> = runs.iter().map(|run| (run.run.as_str(), run)).collect();
        for result in &mut all {
            let Some(run) = result.run.as_deref().and_then(|run| runs.get(run)) else { continue };
            result.runbook = Some(run.runbook.clone());
            result.recovered = run.verdict == Some(Verdict::Recovered);
        }
        Ok(all)
    }
}
