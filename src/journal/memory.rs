//! A store in memory, for surveys and for runs on simulated hosts. Writes complete at once, so that simulated time does not
//! advance during disk I/O.

use std::collections::BTreeMap;
use std::sync::Arc;

use indexmap::IndexMap;
use tokio::sync::mpsc;

use super::error::JournalError;
use super::listed::{IndexSnapshot, ListFilter, ListedRun};
use super::requests::{RunRequest, RunRequestAnswer, RunRequestKind};
use super::store::{EventRow, LocalStore, RowBatch, Store, StoreFuture, StoreUpkeep, ready};
use refloat_base::ids::RunId;
use refloat_base::sync::Mutex;

type WriteFilter = dyn Fn(&[EventRow]) -> bool + Send + Sync;

/// Rows by run, and documents by kind and key. Clones share them.
#[derive(Clone, Default)]
pub struct MemoryStore {
    rows: Arc<Mutex<IndexMap<RunId, Vec<EventRow>>>>,
    documents: Arc<Mutex<BTreeMap<(String, String), String>>>,
    filter: Option<Arc<WriteFilter>>,
}

impl MemoryStore {
    /// The same store, for a writer whose batches are lost unless `keeps` accepts them. A simulation kills refloat this way.
    pub fn filtered(&self, keeps: impl Fn(&[EventRow]) -> bool + Send + Sync + 'static) -> Self {
        Self { filter: Some(Arc::new(keeps)), ..self.clone() }
    }
}

impl LocalStore for MemoryStore {
    fn append(&self, batch: RowBatch) {
        if self.filter.as_ref().is_some_and(|keeps| !keeps(&batch.rows)) {
            return (batch.done)(Err(JournalError::Stopped));
        }
        self.rows.lock().entry(batch.run).or_default().extend(batch.rows);
        (batch.done)(Ok(()));
    }

    fn listen(&self, _run: &RunId, _heard: mpsc::UnboundedSender<RunRequest>) -> Result<(), JournalError> {
        Ok(())
    }
}

impl Store for MemoryStore {
    fn identity(&self) -> StoreFuture<String> {
        ready(Ok(String::new()))
    }

    fn upkeep(&self) -> Option<&dyn StoreUpkeep> {
        None
    }

    fn loose_rows(&self, run: &RunId, from: u64) -> StoreFuture<Vec<EventRow>> {
        let all = self.rows.lock();
        let rows = all.get(run).into_iter().flatten().filter(|row| row.head.seq >= from).cloned().collect();
        ready(Ok(rows))
    }

    fn runs(&self, beginning: &str, most: usize) -> StoreFuture<Vec<RunId>> {
        let all = self.rows.lock();
        let runs = all.keys().rev().filter(|run| run.as_str().starts_with(beginning));
        ready(Ok(runs.take(most).cloned().collect()))
    }

    fn openings(&self, before: Option<&RunId>, most: usize) -> StoreFuture<Vec<(RunId, EventRow)>> {
        let all = self.rows.lock();
        let runs = all.iter().rev().skip_while(|(run, _)| before.is_some_and(|before| *run >= before));
        ready(Ok(runs.filter_map(|(run, rows)| Some((run.clone(), rows.first()?.clone()))).take(most).collect()))
    }

    fn holding(&self, words: &'static str) -> StoreFuture<Vec<RunId>> {
        let all = self.rows.lock();
        let holds = |rows: &[EventRow]| rows.iter().any(|row| row.json.contains(words));
        ready(Ok(all.iter().rev().filter(|(_, rows)| holds(rows)).map(|(run, _)| run.clone()).collect()))
    }

    fn indexed(&self, _filter: &ListFilter) -> StoreFuture<IndexSnapshot> {
        ready(Ok(IndexSnapshot { rows: Vec::new(), stale: self.rows.lock().keys().rev().cloned().collect() }))
    }

    fn index(&self, _rows: Vec<ListedRun>) -> StoreFuture<()> {
        ready(Ok(()))
    }

    fn set_document(&self, kind: &str, key: &str, json: Option<String>) -> StoreFuture<()> {
        let mut documents = self.documents.lock();
        let name = (kind.to_owned(), key.to_owned());
        match json {
            Some(json) => documents.insert(name, json),
            None => documents.remove(&name),
        };
        ready(Ok(()))
    }

    fn swap_document(&self, kind: &str, key: &str, before: Option<String>, after: Option<String>) -> StoreFuture<bool> {
        let mut documents = self.documents.lock();
        let name = (kind.to_owned(), key.to_owned());
        let same = documents.get(&name) == before.as_ref();
        if same {
            documents.remove(&name);
            documents.extend(after.map(|json| (name, json)));
        }
        ready(Ok(same))
    }

    fn documents(&self, kind: &str, key: Option<&str>) -> StoreFuture<Vec<(String, String)>> {
        let documents = self.documents.lock();
        let wanted = documents.iter().filter(|((of, name), _)| of == kind && key.is_none_or(|key| key == name));
        ready(Ok(wanted.map(|((_, key), json)| (key.clone(), json.clone())).collect()))
    }

    // no other process knows of such a run
    fn ask(&self, _run: &RunId, _by: &str, _want: &RunRequestKind) -> StoreFuture<i64> {
        ready(Err(JournalError::Stopped))
    }

    fn answer(&self, _id: i64, _answer: &RunRequestAnswer) -> StoreFuture<()> {
        ready(Ok(()))
    }

    fn answered(&self, _id: i64, _withdraw: bool) -> StoreFuture<Option<RunRequestAnswer>> {
        ready(Ok(None))
    }
}
