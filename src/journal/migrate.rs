//! Copies the journal of a state folder into another store. Repeating it adds only new data.

use futures_util::{StreamExt as _, stream};

use super::Journal;
use super::documents::SUCCESSOR;
use super::error::JournalError;
use super::files::AWAY;
use super::folder::Folder;
use super::store::blocking;
use super::{bundle, document_table, drills, queries};
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;

/// The number of runs that are copied at once and share their commits.
const AT_ONCE: usize = 16;

/// Marks the documents that were copied, so that one which was removed since does not come back.
const COPIED: &str = "migrated";

/// The result of a migration.
#[derive(Debug, Default)]
pub struct MigrationResult {
    /// Runs that were copied and verified.
    pub copied: usize,
    /// Runs that were there already.
    pub present: usize,
    /// Runs that were not copied, and why.
    pub skipped: Vec<(RunId, JournalError)>,
    /// Results of drills and other documents that were copied.
    pub documents: usize,
}

impl Journal {
    /// Copies this local journal. `progress` gets the number of finished runs and the total.
    pub async fn migrate(
        &self,
        to: &Self,
        mut progress: impl FnMut(usize, usize),
    ) -> Result<MigrationResult, JournalError> {
        let runs = self.ids(usize::MAX).await?;
        let all = runs.len();
        let mut migrated = MigrationResult::default();
        let name = &to.location.to_string();
        let copies = stream::iter(runs).map(|run| async move { (self.copy_run(&run, to, name).await, run) });
        let mut copies = copies.buffered(AT_ONCE);
        while let Some((copied, run)) = copies.next().await {
            match copied {
                Ok(true) => migrated.copied += 1,
                Ok(false) => migrated.present += 1,
                Err(error @ JournalError::Postgres { .. }) => return Err(error),
                Err(error) => migrated.skipped.push((run, error)),
            }
            progress(migrated.copied + migrated.present + migrated.skipped.len(), all);
        }
        to.swap(SUCCESSOR, &self.identity().await?, None, Some(&to.identity().await?.into())).await?;
        migrated.documents = self.copy_documents(to).await?;
        Ok(migrated)
    }

    /// Whether anything was new. A run that can be resumed is given away first: it never continues in two places.
    async fn copy_run(&self, run: &RunId, to: &Self, name: &str) -> Result<bool, JournalError> {
        let here = self.lock(run).await?;
        let head = self.verify(run, None).await?;
        if to.store.rows(run, head.seq).await?.first().is_some_and(|row| row.head == head) {
            return Ok(false);
        }
        let mut bundle = self.bundle(run).await?;
        match self.files.read(run, AWAY).await? {
            Some(other) if other != name.as_bytes() => drop(bundle.files.insert(AWAY.to_owned(), other)),
            None if self.summary(run).await?.can_continue() => {
                here.store_file(AWAY.to_owned(), name.as_bytes().to_vec()).await?;
            }
            _ => {}
        }
        let there = to.lock(run).await?;
        bundle::add(bundle, &to.store.rows(run, 1).await?, &*there).await?;
        to.packing().pack(to.summary(run).await?.state, &*there).await;
        // waits for a commit, which the other copies need not
        blocking(move || {
            drop(there);
            Ok(())
        })
        .await?;
        to.verify(run, Some(head.digest)).await.map(|_| true)
    }

    /// A document that the other store has already stays as it is there.
    async fn copy_documents(&self, to: &Self) -> Result<usize, JournalError> {
        let mut all = queries::read(&Folder::look(self.path())?.database(), document_table::all)?;
        for (line, drill) in self.drills_of_file().await?.iter().enumerate() {
            let key = format!("{} {line:08} {}", drill.at, drill.drill);
            all.push([drills::KIND.to_owned(), key, serde_json::json!(drill).to_string()]);
        }
        let mut copied = 0;
        for [kind, key, json] in all {
            let mark = Digest::of_parts([kind.as_str(), key.as_str(), json.as_str()]).to_string();
            if to.get(COPIED, &mark).await?.is_none() {
                copied += usize::from(to.store.swap_document(&kind, &key, None, Some(json)).await?);
                to.put(COPIED, &mark, &serde_json::Value::Bool(true)).await?;
            }
        }
        Ok(copied)
    }
}
