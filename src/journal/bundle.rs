//! Exports and imports a run as one file: its events exactly as they were written, and its blobs.
//!
//! ```text
//! {"refloat":"run","form":1,"run":"…","events":2,"head":"…","files":"…"}
//! {"event":…}                                     each event as it stands in the journal, in order
//! {"file":"plan","len":812}                       then so many bytes and a newline, for each file
//! ```
//!
//! Import trusts nothing: it recomputes the chain, checks that the history is legal, and verifies each blob's digest. The run's
//! report has the head, which shows whether the whole file was rewritten.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::error::JournalError;
use super::files::{ARTIFACT, AWAY, left_out, part};
use super::history::RunHistory;
use super::listed::ListedRun;
use super::locks::HeldRun;
use super::store::{ChainHead, EventRow, RowBatch, blocking, wait};
use super::{Journal, transcript};
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_event::BlobRef;

impl Journal {
    /// A run as one file, for another machine. Refused while a process executes it, and when it is damaged.
    /// Downloads are not masked, and no resume needs them, so they stay here.
    pub async fn export(&self, run: &RunId) -> Result<Vec<u8>, JournalError> {
        let mut bundle = self.exportable(run).await?;
        let downloads: Vec<_> = bundle.files.extract_if(.., |name, _| name.starts_with(ARTIFACT)).collect();
        bundle.files.extend(downloads.into_iter().map(|(name, _)| (left_out(&name), LEFT_OUT.to_vec())));
        Ok(write(&bundle))
    }

    /// Like [`Self::export`], with the files that the run has downloaded.
    pub async fn export_with_downloads(&self, run: &RunId) -> Result<Vec<u8>, JournalError> {
        Ok(write(&self.exportable(run).await?))
    }

    /// Whether a download is missing because the run came in an export without it.
    pub async fn is_left_out(&self, run: &RunId, blob: &BlobRef) -> Result<bool, JournalError> {
        Ok(blob.file.starts_with(ARTIFACT) && self.files.read(run, &left_out(&blob.file)).await?.is_some())
    }

    async fn exportable(&self, run: &RunId) -> Result<Bundle, JournalError> {
        if self.alive(run).await? {
            return Err(JournalError::Alive { run: run.clone(), owner: self.owner(run) });
        }
        self.verify(run, None).await?;
        self.bundle(run).await
    }

    /// All of a run that was verified.
    pub(super) async fn bundle(&self, run: &RunId) -> Result<Bundle, JournalError> {
        let rows = self.store.rows(run, 1).await?;
        let mut names: BTreeSet<String> =
            blobs(&RunHistory::of(run, &rows)).map(|(_, blob)| blob.file.clone()).collect();
        // no event names it: runs of older versions have none
        names.insert(transcript::NAME.to_owned());
        let mut files = BTreeMap::new();
        for name in names {
            if let Some(content) = self.packing().read(run, &name).await? {
                files.insert(name, content);
            } else if name.starts_with(ARTIFACT) {
                files.insert(left_out(&name), LEFT_OUT.to_vec());
            }
        }
        Ok(Bundle { run: run.clone(), rows, files })
    }

    /// Hands the run over to the holder of the export. It cannot continue here until it is imported again.
    pub async fn give_away(&self, run: &RunId, to: &str) -> Result<(), JournalError> {
        let held = self.lock(run).await?;
        held.store_file(AWAY.to_owned(), to.as_bytes().to_vec()).await.map(drop)
    }

    /// The lock of a run that is written on here.
    pub(super) async fn own(&self, run: &RunId) -> Result<Arc<dyn HeldRun>, JournalError> {
        let lock = self.lock(run).await?;
        not_away(run, self.files.read(run, AWAY).await?)?;
        Ok(lock)
    }

    /// An error when the run was given away, and did not come back. Blocking.
    pub fn is_ours(&self, run: &RunId) -> Result<(), JournalError> {
        not_away(run, wait(self.files.read(run, AWAY))?)
    }

    /// It goes on here again, if it was given away. Blocking.
    pub fn take_back(&self, run: &RunId) -> Result<(), JournalError> {
        wait(self.files.remove(run, AWAY))
    }

    /// Imports an exported run atomically. If the run exists here, the common events must match, and only new ones are added.
    pub async fn import(&self, bytes: Vec<u8>) -> Result<RunId, JournalError> {
        let mut bundle = blocking(move || read(&bytes)).await?;
        let run = bundle.run.clone();
        let events = bundle.rows.len();
        let held = self.lock(&run).await?;
        let here = self.store.rows(&run, 1).await?;
        // an earlier export of the same events may have lacked them
        let is_download = |name: &String, _: &mut Vec<u8>| name.starts_with(ARTIFACT) && events <= here.len();
        let downloads: Vec<_> = bundle.files.extract_if(.., is_download).collect();
        add(bundle, &here, &*held).await?;
        for (name, content) in downloads {
            held.store_file(name, content).await?;
        }
        if events > here.len() {
            self.packing().pack(self.summary(&run).await?.state, &*held).await;
        }
        // a bundle older than the exported one does not return ownership
        if events >= here.len() {
            self.files.remove(&run, AWAY).await?;
        }
        Ok(run)
    }
}

fn not_away(run: &RunId, to: Option<Vec<u8>>) -> Result<(), JournalError> {
    to.map_or(Ok(()), |to| Err(JournalError::Away { run: run.clone(), to: String::from_utf8_lossy(&to).into_owned() }))
}

/// Adds a bundle's files and new rows.
pub(super) async fn add(bundle: Bundle, here: &[EventRow], held: &dyn HeldRun) -> Result<(), JournalError> {
    let Bundle { run, mut rows, files } = bundle;
    let common = here.len().min(rows.len());
    if here[..common] != rows[..common] {
        return Err(JournalError::Diverged { run });
    }
    if common == rows.len() {
        return Ok(());
    }
    for (name, content) in files {
        held.store_file(name, content).await?;
    }
    let listed = RunHistory::of(&run, &rows).state.as_ref().map(ListedRun::of);
    let (batch, durable) = RowBatch::durable(run, rows.split_off(common), listed);
    held.append(batch);
    durable.await
}

/// The content of the note that stands for a download.
const LEFT_OUT: &[u8] = b"not exported";

/// The form that is written and read.
const FORM: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Title {
    refloat: String,
    form: u32,
    run: RunId,
    events: usize,
    /// The end of the chain: without it a changed event would only give another chain.
    head: Digest,
    /// The digest of everything after the events, since no event names the transcript. Older versions did not write it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    files: Option<Digest>,
}

#[derive(Serialize, Deserialize)]
struct File {
    file: String,
    len: usize,
}

/// A whole run.
pub(super) struct Bundle {
    pub(super) run: RunId,
    pub(super) rows: Vec<EventRow>,
    /// The files beside the journal, by name.
    pub(super) files: BTreeMap<String, Vec<u8>>,
}

fn not_one(reason: impl Into<String>) -> JournalError {
    JournalError::NoBundle { reason: reason.into() }
}

fn write(Bundle { run, rows, files }: &Bundle) -> Vec<u8> {
    let mut beside = Vec::new();
    for (name, content) in files {
        let file = File { file: name.clone(), len: content.len() };
        line(&mut beside, &serde_json::to_string(&file).expect("texts and numbers are JSON"));
        beside.extend_from_slice(content);
        beside.push(b'\n');
    }
    let end = rows.last().map_or_else(|| ChainHead::start(run), |row| row.head);
    let refloat = "run".to_owned();
    let head = end.digest;
    let files = Some(Digest::of(&beside));
    let title = Title { refloat, form: FORM, run: run.clone(), events: rows.len(), head, files };
    let mut bytes = Vec::new();
    line(&mut bytes, &serde_json::to_string(&title).expect("texts and numbers are JSON"));
    for row in rows {
        line(&mut bytes, &row.json);
    }
    bytes.append(&mut beside);
    bytes
}

fn line(bytes: &mut Vec<u8>, text: &str) {
    bytes.extend_from_slice(text.as_bytes());
    bytes.push(b'\n');
}

fn blobs(history: &RunHistory) -> impl Iterator<Item = (u64, &BlobRef)> {
    history.events.iter().filter_map(|event| Some((event.seq, event.kind.blob()?)))
}

/// Parses a bundle.
pub(super) fn read(bytes: &[u8]) -> Result<Bundle, JournalError> {
    let mut rest = bytes;
    let title: Title = serde_json::from_str(next(&mut rest)?).map_err(|why| not_one(why.to_string()))?;
    if title.refloat != "run" || title.form != FORM {
        return Err(not_one(format!("its format is {}, this version reads {FORM}", title.form)));
    }
    let mut rows = Vec::new();
    let mut head = ChainHead::start(&title.run);
    for _ in 0..title.events {
        let json = next(&mut rest)?.to_owned();
        head = head.next(&json);
        rows.push(EventRow { head, json });
    }
    if head.digest != title.head {
        return Err(not_one("its events were changed since the export"));
    }
    let history = RunHistory::of(&title.run, &rows);
    if let Some(damage) = history.damage {
        return Err(JournalError::Damaged { run: title.run, damage });
    }
    if history.state.as_ref().is_none_or(|state| state.header().run != title.run) {
        return Err(not_one("its events belong to another run"));
    }
    if title.files.is_some_and(|files| files != Digest::of(rest)) {
        return Err(not_one("its files were changed since the export"));
    }
    let mut files = BTreeMap::new();
    while !rest.is_empty() {
        let file: File = serde_json::from_str(next(&mut rest)?).map_err(|why| not_one(why.to_string()))?;
        if file.file.contains('/') || file.file.starts_with('.') || ["lock", AWAY].contains(&file.file.as_str()) {
            return Err(not_one(format!("invalid file name `{}`", file.file)));
        }
        let content = if rest.get(file.len) == Some(&b'\n') { rest.get(..file.len) } else { None };
        let content = content.ok_or_else(|| not_one("it is truncated"))?;
        rest = &rest[file.len + 1..];
        files.insert(file.file, content.to_vec());
    }
    for (seq, blob) in blobs(&history) {
        let is_left_out = blob.file.starts_with(ARTIFACT) && files.contains_key(&left_out(&blob.file));
        if is_left_out && !files.contains_key(&blob.file) {
            continue;
        }
        if files.get(&blob.file).and_then(|file| part(file, blob)).is_none() {
            return Err(not_one(format!("the output of event {seq} ({}) is missing or changed", blob.file)));
        }
    }
    Ok(Bundle { run: title.run, rows, files })
}

fn next<'a>(rest: &mut &'a [u8]) -> Result<&'a str, JournalError> {
    let end = rest.iter().position(|byte| *byte == b'\n').ok_or_else(|| not_one("it is truncated"))?;
    let (line, after) = rest.split_at(end);
    *rest = &after[1..];
    std::str::from_utf8(line).map_err(|why| not_one(why.to_string()))
}
