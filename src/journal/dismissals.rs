//! Stores which failures people have dismissed.

use std::hash::Hash;

use super::Journal;
use super::error::JournalError;
use super::failures::{Settlements, ending};
use super::listed::ListedRun;

/// The document kind that stores the [`ending`] of each dismissed run.
pub(super) const DISMISSED: &str = "dismissed run";

impl Journal {
    /// Finds the failures among these runs that have ended. `inventory` is the same for runs on the same hosts.
    pub async fn settlements<K: Eq + Hash>(
        &self,
        runs: &[ListedRun],
        inventory: impl Fn(&ListedRun) -> K,
    ) -> Result<Settlements, JournalError> {
        let dismissed =
            if runs.iter().any(ListedRun::can_be_dismissed) { self.documents(DISMISSED).await? } else { Vec::new() };
        Ok(Settlements::of(runs, &dismissed.into_iter().collect(), inventory))
    }

    /// Ends the failure of a run, until it stops again. Its duties stay.
    pub async fn dismiss(&self, run: &ListedRun) -> Result<(), JournalError> {
        self.put(DISMISSED, run.run.as_str(), &ending(run)).await
    }
}
