//! The table at the end of `check`, and what `readiness` needs to show it again.

use std::path::{Path, PathBuf};

use super::super::{dynamic_inventory, print};
use crate::base::clock::{Clock as _, SystemClock};
use crate::journal::{Journal, JournalError};
use crate::project;
use crate::report::readiness;
use crate::text;
use crate::view::{Readiness, ReadinessRow, ReadinessView};

/// The rows of one call, each with the file of its runbook.
pub struct Table {
    inventory: Vec<String>,
    rows: Vec<(PathBuf, ReadinessRow)>,
}

impl Table {
    pub fn new(inventory: &[PathBuf]) -> Self {
        let located = inventory.iter().map(|source| dynamic_inventory::locate(source).display().to_string());
        Self { inventory: located.collect(), rows: Vec::new() }
    }

    pub fn has(&self, runbook: &Path) -> bool {
        let wanted = project::find(runbook, ".yaml");
        self.rows.iter().any(|(file, _)| *file == wanted)
    }

    pub fn add(&mut self, runbook: &Path, row: ReadinessRow) {
        self.rows.push((project::find(runbook, ".yaml"), row));
    }

    /// Adds a runbook whose check did not start.
    pub fn add_unchecked(&mut self, runbook: &Path, name: &str, state: Readiness, reason: &str) {
        let now = SystemClock::default().now().into();
        self.add(runbook, readiness::without_check(name, &self.inventory, state, reason, now));
    }

    /// Completes the rows from the journal. With `record`, it learns which runbooks were invalid or left out.
    pub async fn finish(mut self, journal: Option<&Journal>, record: bool) -> ReadinessView {
        let now = SystemClock::default().now().into();
        if let Some(journal) = journal
            && let Err(error) = self.with_history(journal, record, now).await
        {
            print::failure(&error);
        }
        ReadinessView::new(now, self.rows.into_iter().map(|(_, row)| row).collect())
    }

    async fn with_history(
        &mut self,
        journal: &Journal,
        record: bool,
        now: jiff::Timestamp,
    ) -> Result<(), JournalError> {
        let load = || readiness::load(journal, now, readiness::MAX_AGE);
        // a mistyped path must not stay in the table
        let exists = self.inventory.iter().all(|source| Path::new(source).exists());
        if record && (exists || load().await?.runbooks.iter().any(|row| row.inventory == self.inventory)) {
            let whole =
                |file: &PathBuf| std::path::absolute(file).unwrap_or_else(|_| file.clone()).display().to_string();
            let rows = self.rows.iter().filter(|(file, _)| text::is_file(file));
            readiness::record(journal, &rows.map(|(file, row)| (whole(file), row)).collect::<Vec<_>>()).await?;
        }
        for known in load().await?.runbooks {
            for (_, row) in self.rows.iter_mut().filter(|(_, row)| row.runbook == known.runbook) {
                row.drill.clone_from(&known.drill);
                if (&row.inventory, row.state, row.symptom) == (&known.inventory, known.state, known.symptom) {
                    row.since = known.since;
                }
            }
        }
        Ok(())
    }
}
