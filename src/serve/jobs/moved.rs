//! Gives a project the history of the one that it was before its folder moved.
//!
//! Runs record the paths of their inventories, and roles name inventories. Without the names of the old paths, no role would
//! see the old runs and their duties.

use std::path::Path;

use serde_json::{Value, json};

use crate::folder::INVENTORY_NAME;
use refloat_journal::{Journal, JournalError};

/// By project, the identity of the journal that it last used.
const SERVED: &str = "project journal";

/// The kinds of the documents that move with a project.
pub(super) const DIAGNOSES: &str = "diagnosis";
pub const OPEN_ALERTS: &str = "open alert";
pub const ENDED_ALERTS: &str = "ended alert";
pub const ALERT_FINDINGS: &str = "alert findings";
pub const MUTES: &str = "mute";
pub const SERVER_NOTE: &str = "server note";
pub const STRAY_ALERTS: &str = "stray alert";

/// Another project of the journal.
struct Other {
    project: String,
    /// Its names of inventories, by their sources.
    names: Vec<(String, Value)>,
    /// Whether its inventories are gone from this machine, and the journal serves no other.
    is_gone: bool,
    /// Whether it has not used the journal since that was restored.
    is_left_behind: bool,
}

/// Projects that share a journal stay apart, so a doubt chooses none.
fn former(mut others: Vec<Other>) -> Option<Other> {
    let is_alone = others.len() == 1;
    others.retain(|other| other.is_gone || (is_alone && other.is_left_behind));
    let found = others.pop();
    if others.is_empty() { found } else { None }
}

/// Lets a project that is new to the journal take the names of its former self.
pub(super) async fn adopt(journal: &Journal, project: &str) -> Result<(), JournalError> {
    let own = format!("{INVENTORY_NAME}{project}");
    let kinds = journal.kinds(INVENTORY_NAME).await?;
    if !kinds.contains(&own) {
        let mut others = Vec::new();
        for kind in kinds {
            let names = journal.documents(&kind).await?;
            let stamp = journal.get(SERVED, &kind[INVENTORY_NAME.len()..]).await?;
            let is_left_behind = match stamp.as_ref().and_then(Value::as_str) {
                Some(identity) => !journal.continues(identity).await?,
                None => false,
            };
            let sources =
                names.iter().flat_map(|(key, _)| serde_json::from_str::<Vec<String>>(key).unwrap_or_default());
            let files: Vec<String> = sources.filter(|source| Path::new(source).is_absolute()).collect();
            let is_gone = journal.location().store.is_none()
                && !files.is_empty()
                && files.iter().all(|file| matches!(Path::new(file).try_exists(), Ok(false)));
            others.push(Other { project: kind[INVENTORY_NAME.len()..].to_owned(), names, is_gone, is_left_behind });
        }
        let Some(former) = former(others) else { return stamp(journal, project).await };
        for what in [DIAGNOSES, MUTES, SERVER_NOTE, STRAY_ALERTS, OPEN_ALERTS, ENDED_ALERTS, ALERT_FINDINGS] {
            for (key, document) in journal.documents(&format!("{what} {}", former.project)).await? {
                journal.put(&format!("{what} {project}"), &key, &document).await?;
            }
        }
        for (sources, name) in former.names {
            tracing::warn!("the project has moved: earlier runs on {sources} count as runs on the inventory {name}");
            journal.put(&own, &sources, &name).await?;
            // after another move, there must be one former project again
            if former.is_gone {
                journal.remove(&format!("{INVENTORY_NAME}{}", former.project), &sources).await?;
            }
        }
    }
    stamp(journal, project).await
}

/// Records that the project uses this journal, and not a copy that it came from.
pub(super) async fn stamp(journal: &Journal, project: &str) -> Result<(), JournalError> {
    let identity = json!(journal.identity().await?);
    if journal.get(SERVED, project).await?.as_ref() == Some(&identity) {
        return Ok(());
    }
    journal.put(SERVED, project, &identity).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_certain_predecessor_is_adopted() {
        let adopted = |all: &[(bool, bool)]| {
            let other = |(n, &(is_gone, is_left_behind))| Other {
                project: String::new(),
                names: vec![(String::new(), json!(n))],
                is_gone,
                is_left_behind,
            };
            former(all.iter().enumerate().map(other).collect()).map(|other| other.names[0].1.clone())
        };
        assert_eq!(adopted(&[(false, false)]), None, "it serves");
        assert_eq!(adopted(&[(false, true)]), Some(json!(0)));
        assert_eq!(adopted(&[(false, true), (true, true)]), Some(json!(1)));
        assert_eq!(adopted(&[(false, true), (false, true)]), None);
        assert_eq!(adopted(&[(true, false), (true, false)]), None);
    }
}
