//! Packs finished runs, and reads their files, loose or packed. A loose file takes precedence.

use std::sync::Arc;

use super::error::JournalError;
use super::files::{Files, OUTPUT, PLAN, part};
use super::history::RunSummary;
use super::listed::ListedRun;
use super::locks::HeldRun;
use super::pack::{self, Contents};
use super::store::{Store, blocking};
use super::transcript;
use refloat_base::ids::RunId;
use refloat_event::{BlobRef, RunMode, RunState};

/// The files that a pack can hold. Only that of a check has the last.
pub(super) const PACKED: [&str; 3] = [PLAN, transcript::NAME, OUTPUT];

#[derive(Clone)]
pub(super) struct Packing {
    pub store: Arc<dyn Store>,
    pub files: Arc<dyn Files>,
}

impl Packing {
    /// Packs a check that has ended, or a run that cannot continue. The events and output of a run stay loose, for
    /// searches and repairs. A run that cannot be packed stays as it is.
    pub async fn pack(&self, state: RunState, held: &dyn HeldRun) {
        let run = RunSummary::new(state, false);
        let is_check = run.state.header().mode == RunMode::Check;
        if run.state.closed().is_some()
            && (is_check || !run.can_continue())
            && let Err(error) = self.move_to_pack(&run.state, is_check, held).await
        {
            tracing::debug!("run {} was not packed: {error}", run.run());
        }
    }

    async fn move_to_pack(&self, state: &RunState, whole: bool, held: &dyn HeldRun) -> Result<(), JournalError> {
        let Some(upkeep) = self.store.upkeep() else { return Ok(()) };
        let opened = state.header().clone();
        let run = &state.header().run;
        // also stores the end of the transcript
        held.confirm().await?;
        let mut contents = Contents::default();
        let names = &PACKED[..if whole { 3 } else { 2 }];
        if whole {
            contents.events = self.store.rows(run, 1).await?.into_iter().map(|row| row.json).collect();
        }
        for name in names {
            contents.files.extend(self.read(run, name).await?.map(|content| ((*name).to_owned(), content)));
        }
        let base = upkeep.base(&pack::family(&opened)).await?;
        let Some((pack, base)) = blocking(move || Ok(contents.pack(&opened, base))).await? else { return Ok(()) };
        upkeep.save(pack, base, ListedRun::of(state)).await?;
        for name in names {
            self.files.remove(run, name).await?;
        }
        Ok(())
    }

    /// Makes a packed transcript loose again, so that it can grow.
    pub async fn reopen(&self, run: &RunId, held: &dyn HeldRun) -> Result<(), JournalError> {
        if let Some(packed) = self.packed(run, transcript::NAME).await?
            && self.files.read(run, transcript::NAME).await?.is_none_or(|loose| loose.is_empty())
        {
            held.store_file(transcript::NAME.to_owned(), packed).await?;
        }
        Ok(())
    }

    /// A whole file, if it exists.
    pub async fn read(&self, run: &RunId, name: &str) -> Result<Option<Vec<u8>>, JournalError> {
        match self.files.read(run, name).await? {
            Some(loose) if !loose.is_empty() => Ok(Some(loose)),
            // adding a note leaves empty files
            nothing => Ok(self.packed(run, name).await?.or(nothing)),
        }
    }

    /// The bytes that a reference names; none if they are missing or changed.
    pub async fn blob(&self, run: &RunId, blob: &BlobRef) -> Result<Option<Vec<u8>>, JournalError> {
        if let Some(loose) = self.files.blob(run, blob).await? {
            return Ok(Some(loose));
        }
        Ok(self.packed(run, &blob.file).await?.and_then(|file| Some(part(&file, blob)?.to_vec())))
    }

    async fn packed(&self, run: &RunId, name: &str) -> Result<Option<Vec<u8>>, JournalError> {
        if !PACKED.contains(&name) {
            return Ok(None);
        }
        let Some(upkeep) = self.store.upkeep() else { return Ok(None) };
        let Some(packed) = upkeep.packed(run, 0).await? else { return Ok(None) };
        Ok(blocking(move || Ok(packed.open())).await?.and_then(|mut contents| contents.files.remove(name)))
    }
}
