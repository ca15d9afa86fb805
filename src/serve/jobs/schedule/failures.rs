//! Records scheduled checks that could not start, since their process sent no notification and their job has no watcher.

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{PREFIX, Schedule};
use crate::folder::ServedFolder;
use crate::jobs::job::{Job, JobWork};
use crate::jobs::records::Records;
use refloat_base::exit::Exit;
use refloat_base::reason::ReasonCode;
use refloat_journal::JournalError;

const KIND: &str = "failed schedule";

#[derive(Serialize, Deserialize)]
struct Failure {
    by: String,
    inventory: String,
    why: String,
}

/// Records or clears the failure of a finished job.
pub(in crate::jobs) async fn record(records: &Records, job: &Job) -> Result<(), JournalError> {
    let (JobWork::Check { inventory, .. }, true) = (&job.work, job.by.starts_with(PREFIX)) else { return Ok(()) };
    let kind = records.kind(KIND);
    let key = json!([job.by, inventory]).to_string();
    // the check itself reports invalid files
    if !job.runs.is_empty() || job.exit == Some(Exit::Text.code()) || job.code == Some(ReasonCode::Cancelled) {
        return records.journal.remove(&kind, &key).await;
    }
    let why = job.error.clone().unwrap_or_else(|| "The server's log says why.".to_owned());
    records.journal.put(&kind, &key, &json!(Failure { by: job.by.clone(), inventory: inventory.clone(), why })).await
}

/// The name and reason of each failure whose schedule and inventory still exist.
pub(in crate::jobs) async fn read(
    records: &Records,
    schedules: &[Schedule],
    folder: &ServedFolder,
) -> Result<Vec<(String, String)>, JournalError> {
    let stored = records.journal.documents(&records.kind(KIND)).await?.into_iter();
    let stored = stored.filter_map(|(_, json)| serde_json::from_value::<Failure>(json).ok());
    let exists = |one: &Failure| {
        schedules.iter().any(|schedule| schedule.name == one.by) && folder.inventory(Some(&one.inventory)).is_ok()
    };
    Ok(stored.filter(exists).map(|one| (format!("The check of {} on {}", one.by, one.inventory), one.why)).collect())
}
