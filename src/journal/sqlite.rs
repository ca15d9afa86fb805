//! The local store: one SQLite file with one writer thread.
//!
//! The writer commits all waiting batches at once (WAL), with one fsync of the log if any of them must be durable. That makes all
//! earlier commits durable too. The first error (on a full disk, the first after the reserve is used) poisons the writer: later
//! writes fail with that error, since the disk's content is unknown after a failed fsync. Readers open their own connections and
//! see whole commits only. Requests bypass the writer on their own connections, and are deleted once no process waits for them.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Duration;

use rusqlite::{Connection, ErrorCode, OpenFlags, TransactionBehavior, ffi, params};
use tokio::sync::mpsc;

use super::error::JournalError;
use super::listed::{IndexSnapshot, ListFilter, ListedRun};
use super::pack::{PackBase, PackRow, StoredPack};
use super::queries::{self, BUSY, number, read};
use super::request_table::{self, Listener};
use super::requests::{RunRequest, RunRequestAnswer, RunRequestKind};
use super::salvage::Salvage;
use super::store::{EventRow, LocalStore, RowBatch, Store, StoreFuture, StoreUpkeep, blocking, ready};
use super::{document_table, index_table, integrity, pack_table};
use refloat_base::crash;
use refloat_base::ids::RunId;
use refloat_base::sync::Mutex;

/// One text per version; a text that was released never changes.
const MIGRATIONS: [&str; 2] = [
    "
    CREATE TABLE events (
        run TEXT NOT NULL,
        seq INTEGER NOT NULL,
        json TEXT NOT NULL,
        head TEXT NOT NULL,
        PRIMARY KEY (run, seq)
    ) STRICT, WITHOUT ROWID;
",
    "
    CREATE TABLE requests (
        id INTEGER PRIMARY KEY AUTOINCREMENT,
        run TEXT NOT NULL,
        by TEXT NOT NULL,
        want TEXT NOT NULL,
        answer TEXT
    ) STRICT;
",
];

/// The store in one SQLite file.
pub struct SqliteStore {
    path: PathBuf,
    /// None only during drop. Unbounded: every sender waits for its answer, so it holds at most one batch per running unit.
    queue: Option<Sender<RowBatch>>,
    writer: Option<JoinHandle<()>>,
    listeners: Mutex<Vec<Listener>>,
    /// The salvaged rows of a damaged, read-only file; loaded when SQLite first fails.
    salvage: Option<Arc<OnceLock<Option<Salvage>>>>,
}

impl SqliteStore {
    /// Opens the file, which must exist (an empty one is a new journal), and brings it to the present format. Refused when a
    /// run that begins now could not rely on it.
    pub fn open(path: &Path) -> Result<Self, JournalError> {
        let connection = connect_checked(path)?;
        let (queue, batches) = channel();
        let file = path.to_owned();
        let writer = std::thread::Builder::new()
            .name("journal".into())
            .spawn(move || write_all(connection, &file, &batches))
            .map_err(|source| JournalError::file("starting the writer of", path, source))?;
        let queue = Some(queue);
        let writer = Some(writer);
        Ok(Self { path: path.to_owned(), queue, writer, listeners: Mutex::default(), salvage: None })
    }

    /// Opens an existing file read-only. A damaged file is salvaged.
    pub fn read(path: &Path) -> Result<Self, JournalError> {
        match read(path, version) {
            Ok(0) => {
                let folder = path.parent().unwrap_or(path);
                return Err(JournalError::NoJournal { path: folder.to_owned() });
            }
            Ok(found) => newer(path, found)?,
            Err(JournalError::Corrupt { .. }) => {}
            Err(error) => return Err(error),
        }
        let salvage = Some(Arc::default());
        Ok(Self { path: path.to_owned(), queue: None, writer: None, listeners: Mutex::default(), salvage })
    }

    /// Queries the file, or its salvaged rows if it is damaged.
    fn look<T: Send + 'static>(
        &self,
        query: impl Fn(&Connection) -> rusqlite::Result<T> + Send + 'static,
        left: impl FnOnce(&Salvage) -> T + Send + 'static,
    ) -> StoreFuture<T> {
        let path = self.path.clone();
        let salvage = self.salvage.clone();
        blocking(move || match (read(&path, query), salvage) {
            (Err(damaged @ JournalError::Corrupt { .. }), Some(salvage)) => {
                let salvage = salvage.get_or_init(|| {
                    let found = Salvage::of(&path).ok().filter(|found| found.runs().next().is_some())?;
                    tracing::warn!("showing what can still be read: {damaged}");
                    Some(found)
                });
                salvage.as_ref().map(left).ok_or(damaged)
            }
            (result, _) => result,
        })
    }

    /// One durable transaction that deletes rows. Their pages are overwritten, so that no repair brings them back.
    fn erase(&self, work: impl FnOnce(&Connection) -> rusqlite::Result<()> + Send + 'static) -> StoreFuture<()> {
        if self.queue.is_none() {
            return ready(Err(JournalError::Stopped));
        }
        let path = self.path.clone();
        blocking(move || {
            let mut connection = connect(&path)?;
            let set = connection.execute_batch("PRAGMA secure_delete = ON; PRAGMA foreign_keys = ON");
            set.and_then(|()| change(&mut connection, true, work))
                .map_err(|source| JournalError::sqlite(&path, source))?;
            // truncates the log, unless it is in use
            let _ = connection.busy_timeout(Duration::ZERO);
            let _ = connection.execute_batch("PRAGMA wal_checkpoint(TRUNCATE)");
            Ok(())
        })
    }
}

impl Drop for SqliteStore {
    fn drop(&mut self) {
        // before the writer: the last connection to close cleans up the log
        self.listeners.lock().clear();
        self.queue = None;
        if let Some(writer) = self.writer.take() {
            // A writer that panicked has already failed all waiting callers.
            let _ = writer.join();
        }
    }
}

impl LocalStore for SqliteStore {
    fn append(&self, batch: RowBatch) {
        let refused = match &self.queue {
            Some(queue) => queue.send(batch).err().map(|unsent| unsent.0),
            None => Some(batch),
        };
        if let Some(batch) = refused {
            (batch.done)(Err(JournalError::Stopped));
        }
    }

    fn listen(&self, run: &RunId, heard: mpsc::UnboundedSender<RunRequest>) -> Result<(), JournalError> {
        let listener = Listener::start(&self.path, run.to_string(), heard)?;
        self.listeners.lock().push(listener);
        Ok(())
    }
}

impl Store for SqliteStore {
    fn identity(&self) -> StoreFuture<String> {
        let path = self.path.clone();
        // the number of a removed file is used again, so its time of birth counts too
        blocking(move || {
            let file = std::fs::metadata(path).ok();
            let born = file.as_ref().and_then(|file| file.created().ok()?.duration_since(std::time::UNIX_EPOCH).ok());
            let inode = file.as_ref().map(std::os::unix::fs::MetadataExt::ino);
            Ok(format!("{} {}", inode.unwrap_or_default(), born.unwrap_or_default().as_nanos()))
        })
    }

    fn upkeep(&self) -> Option<&dyn StoreUpkeep> {
        Some(self)
    }

    fn loose_rows(&self, run: &RunId, from: u64) -> StoreFuture<Vec<EventRow>> {
        let asked = run.clone();
        let left = run.clone();
        self.look(move |connection| queries::rows(connection, &asked, from), move |salvage| salvage.rows(&left, from))
    }

    fn runs(&self, beginning: &str, most: usize) -> StoreFuture<Vec<RunId>> {
        let asked = beginning.to_owned();
        let left = beginning.to_owned();
        self.look(
            move |connection| pack_table::all_runs(connection, &asked, most),
            move |salvage| salvage.runs().filter(|run| run.as_str().starts_with(&left)).take(most).cloned().collect(),
        )
    }

    fn openings(&self, before: Option<&RunId>, most: usize) -> StoreFuture<Vec<(RunId, EventRow)>> {
        let asked = before.cloned();
        let left = before.cloned();
        self.look(
            move |connection| queries::openings(connection, asked.as_ref(), most),
            move |salvage| {
                let runs = salvage.runs().filter(|run| left.as_ref().is_none_or(|before| *run < before));
                let opening = |run: &RunId| Some((run.clone(), salvage.rows(run, 1).into_iter().next()?));
                runs.filter_map(opening).take(most).collect()
            },
        )
    }

    fn holding(&self, words: &'static str) -> StoreFuture<Vec<RunId>> {
        self.look(
            move |connection| queries::holding(connection, words),
            move |salvage| {
                let holds = |run: &&RunId| salvage.rows(run, 1).iter().any(|row| row.json.contains(words));
                salvage.runs().filter(holds).cloned().collect()
            },
        )
    }

    fn indexed(&self, filter: &ListFilter) -> StoreFuture<IndexSnapshot> {
        let filter = filter.clone();
        self.look(
            move |connection| index_table::select(connection, &filter),
            |salvage| IndexSnapshot { rows: Vec::new(), stale: salvage.runs().cloned().collect() },
        )
    }

    fn index(&self, rows: Vec<ListedRun>) -> StoreFuture<()> {
        let path = self.path.clone();
        blocking(move || {
            let mut connection = connect_checked(&path)?;
            // short transactions: a run may be waiting to write
            let mut parts = rows.chunks(500);
            let saved = parts.try_for_each(|rows| change(&mut connection, false, |all| index_table::save(all, rows)));
            saved.map_err(|source| JournalError::sqlite(&path, source))
        })
    }

    fn set_document(&self, kind: &str, key: &str, json: Option<String>) -> StoreFuture<()> {
        let path = self.path.clone();
        let kind = kind.to_owned();
        let key = key.to_owned();
        let writable = self.queue.is_some();
        blocking(move || {
            if !writable {
                return Err(JournalError::Stopped);
            }
            let set = document_table::set(&connect(&path)?, &kind, &key, json.as_deref());
            set.map_err(|source| JournalError::sqlite(&path, source))
        })
    }

    fn swap_document(&self, kind: &str, key: &str, before: Option<String>, after: Option<String>) -> StoreFuture<bool> {
        let path = self.path.clone();
        let kind = kind.to_owned();
        let key = key.to_owned();
        let writable = self.queue.is_some();
        blocking(move || {
            if !writable {
                return Err(JournalError::Stopped);
            }
            let swapped = document_table::swap(&mut connect(&path)?, &kind, &key, before.as_deref(), after.as_deref());
            swapped.map_err(|source| JournalError::sqlite(&path, source))
        })
    }

    fn documents(&self, kind: &str, key: Option<&str>) -> StoreFuture<Vec<(String, String)>> {
        let kind = kind.to_owned();
        let key = key.map(str::to_owned);
        self.look(move |connection| document_table::select(connection, &kind, key.as_deref()), |_| Vec::new())
    }

    fn ask(&self, run: &RunId, by: &str, want: &RunRequestKind) -> StoreFuture<i64> {
        let path = self.path.clone();
        let run = run.to_string();
        let by = by.to_owned();
        let want = want.clone();
        blocking(move || request_table::ask(&path, &run, &by, &want))
    }

    fn answer(&self, id: i64, answer: &RunRequestAnswer) -> StoreFuture<()> {
        let path = self.path.clone();
        let answer = answer.clone();
        blocking(move || request_table::answer(&path, id, &answer))
    }

    fn answered(&self, id: i64, withdraw: bool) -> StoreFuture<Option<RunRequestAnswer>> {
        let path = self.path.clone();
        blocking(move || request_table::answered(&path, id, withdraw))
    }
}

impl StoreUpkeep for SqliteStore {
    fn packed(&self, run: &RunId, events: u64) -> StoreFuture<Option<StoredPack>> {
        let asked = run.clone();
        let left = run.clone();
        self.look(
            move |connection| pack_table::packed(connection, &asked, events),
            move |salvage| {
                let (pack, base) = salvage.pack(&left).filter(|(pack, _)| pack.events >= events)?;
                Some(StoredPack { base, bytes: pack.bytes })
            },
        )
    }

    fn base(&self, family: &str) -> StoreFuture<Option<PackBase>> {
        let family = family.to_owned();
        self.look(move |connection| pack_table::base(connection, &family), |_| None)
    }

    fn alike(&self, subject: &str, most: usize) -> StoreFuture<Vec<RunId>> {
        let subject = subject.to_owned();
        self.look(move |connection| pack_table::alike(connection, &subject, most), |_| Vec::new())
    }

    fn save(&self, pack: PackRow, base: Option<Vec<u8>>, listed: ListedRun) -> StoreFuture<()> {
        // deleting events has made the run stale
        self.erase(move |all| {
            pack_table::save(all, &pack, base.as_deref()).and_then(|()| index_table::save(all, [&listed]))
        })
    }

    fn delete(&self, runs: Vec<RunId>) -> StoreFuture<()> {
        self.erase(move |all| pack_table::delete(all, &runs))
    }

    fn kinds(&self, beginning: &str) -> StoreFuture<Vec<String>> {
        let beginning = beginning.to_owned();
        self.look(move |connection| document_table::kinds(connection, &beginning), |_| Vec::new())
    }

    fn size(&self) -> StoreFuture<u64> {
        let size = self.path.metadata().map_err(|source| JournalError::file("checking", &self.path, source));
        ready(size.map(|file| file.len()))
    }
}

/// Rewrites a file of which a quarter is unused. That holds up all writers, so it is refused while another has it open.
pub(super) fn shrink(path: &Path) -> Result<(), JournalError> {
    const WORTH_IT: &str = "SELECT freelist_count * 4 > page_count FROM pragma_freelist_count, pragma_page_count";
    let connection = connect(path)?;
    let rewrite = || {
        if connection.query_row(WORTH_IT, [], |row| row.get::<_, bool>(0))? {
            connection.busy_timeout(Duration::ZERO)?;
            connection.execute_batch("PRAGMA locking_mode = EXCLUSIVE; BEGIN IMMEDIATE; COMMIT; VACUUM")?;
        }
        Ok(())
    };
    rewrite().map_err(|source| JournalError::sqlite(path, source))
}

/// The connection that writes, with the present format.
pub(super) fn connect(path: &Path) -> Result<Connection, JournalError> {
    let fail = |source| JournalError::sqlite(path, source);
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let mut connection = Connection::open_with_flags(path, flags).map_err(fail)?;
    connection.busy_timeout(BUSY).map_err(fail)?;
    // First, so that a newer journal is left exactly as it is.
    newer(path, version(&connection).map_err(fail)?)?;
    connection.pragma_update(None, "journal_mode", "WAL").map_err(fail)?;
    connection.pragma_update(None, "synchronous", "FULL").map_err(fail)?;
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate).map_err(fail)?;
    let found = version(&transaction).map_err(fail)?;
    newer(path, found)?;
    for (migration, number) in MIGRATIONS.iter().zip(1_u32..).filter(|(_, number)| *number > found) {
        transaction.execute_batch(migration).map_err(fail)?;
        transaction.pragma_update(None, "user_version", number).map_err(fail)?;
    }
    transaction.commit().map_err(fail)?;
    Ok(connection)
}

/// The same for a file that is intact, with the tables for documents, the index and packs. Earlier versions can go on
/// beside these, so they are no new format.
pub(super) fn connect_checked(path: &Path) -> Result<Connection, JournalError> {
    let mut connection = connect(path)?;
    integrity::check(&mut connection, path)?;
    let created = change(&mut connection, false, |all| {
        document_table::create(all)?;
        index_table::create(all)?;
        pack_table::create(all)
    });
    created.map_err(|source| JournalError::sqlite(path, source))?;
    Ok(connection)
}

/// One transaction. `synced`: with an fsync of the write-ahead log, and so of all that was committed before.
pub(super) fn change(
    connection: &mut Connection,
    synced: bool,
    work: impl FnOnce(&Connection) -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    connection.pragma_update(None, "synchronous", if synced { "FULL" } else { "NORMAL" })?;
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    work(&transaction)?;
    transaction.commit()
}

fn version(connection: &Connection) -> rusqlite::Result<u32> {
    connection.pragma_query_value(None, "user_version", |row| row.get(0))
}

fn newer(path: &Path, found: u32) -> Result<(), JournalError> {
    let known = u32::try_from(MIGRATIONS.len()).unwrap_or(u32::MAX);
    if found > known { Err(JournalError::Newer { path: path.to_owned(), found, known }) } else { Ok(()) }
}

fn write_all(mut connection: Connection, path: &Path, batches: &Receiver<RowBatch>) {
    let mut poison: Option<JournalError> = None;
    let mut full = false;
    while let Ok(first) = batches.recv() {
        let mut together = vec![first];
        together.extend(batches.try_iter());
        let mut written = 0;
        if poison.is_none() {
            crash::point("before a journal write");
            let (durable, result) = keep(&mut connection, path, &mut together, &mut full);
            written = durable;
            poison = result.err();
            crash::point("after a journal write");
        }
        let ended: Vec<&ListedRun> = together.iter().filter_map(|batch| batch.listed.as_ref()).collect();
        if poison.is_none() && !full && !ended.is_empty() {
            // if this fails, the runs stay stale and lists fold them
            let _ = change(&mut connection, false, |all| index_table::save(all, ended));
        }
        for (n, batch) in together.into_iter().enumerate() {
            let broken = if n >= written { poison.clone() } else { None };
            (batch.done)(broken.map_or(Ok(()), Err));
        }
    }
}

/// Commits batches, with an fsync if any needs one. Returns the number committed.
fn keep(
    connection: &mut Connection,
    path: &Path,
    batches: &mut [RowBatch],
    full: &mut bool,
) -> (usize, Result<(), JournalError>) {
    let mut synced = false;
    for sync in batches.iter_mut().filter_map(|batch| batch.sync.take()) {
        if let Err(error) = sync() {
            return (0, Err(error));
        }
        synced = true;
    }
    let (kept, result) = commit_what_fits(connection, batches, synced, full);
    (kept, result.map_err(|source| JournalError::sqlite(path, source)))
}

/// Commits batches; on a full disk, those before the first that may not use the reserve. Returns the number committed.
fn commit_what_fits(
    connection: &mut Connection,
    batches: &[RowBatch],
    synced: bool,
    full: &mut bool,
) -> (usize, rusqlite::Result<()>) {
    if !*full {
        match commit(connection, batches, synced) {
            Ok(()) => return (batches.len(), Ok(())),
            Err(error) if error.sqlite_error_code() == Some(ErrorCode::DiskFull) => {
                let mut released = batches.iter().filter_map(|batch| batch.reserve.as_ref());
                if !released.any(|reserve| reserve.release()) {
                    return (0, Err(error));
                }
                *full = true;
            }
            Err(error) => return (0, Err(error)),
        }
    }
    let last = batches.iter().take_while(|batch| batch.reserve.is_some()).count();
    match commit(connection, &batches[..last], synced) {
        Err(error) => (0, Err(error)),
        Ok(()) if last == batches.len() => (last, Ok(())),
        Ok(()) => (last, Err(failure(ffi::SQLITE_FULL))),
    }
}

fn failure(code: i32) -> rusqlite::Error {
    rusqlite::Error::SqliteFailure(ffi::Error::new(code), None)
}

/// Adds the rows of batches in one transaction.
pub(super) fn commit(connection: &mut Connection, batches: &[RowBatch], synced: bool) -> rusqlite::Result<()> {
    change(connection, synced, |all| {
        let mut insert = all.prepare_cached("INSERT INTO events (run, seq, json, head) VALUES ($1, $2, $3, $4)")?;
        for batch in batches {
            for EventRow { head, json } in &batch.rows {
                insert.execute(params![batch.run.as_str(), number(head.seq), json, head.digest.to_string()])?;
            }
        }
        crash::write().map_err(|error| match error.kind() {
            ErrorKind::StorageFull => failure(ffi::SQLITE_FULL),
            _ => failure(ffi::SQLITE_IOERR_FSYNC),
        })
    })
}
