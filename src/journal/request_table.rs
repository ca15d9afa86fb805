//! The table of requests in the SQLite file, and the thread that polls it. Requests are short transactions on their own
//! connections, and need not survive a crash of this machine.

use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use rusqlite::{Connection, OpenFlags, OptionalExtension as _, TransactionBehavior, params};
use tokio::sync::mpsc::UnboundedSender;

use super::error::JournalError;
use super::queries::{BUSY, READ, read};
use super::requests::{RunRequest, RunRequestAnswer, RunRequestKind};

/// The polling interval. Unless the file was written, a poll is one read of shared memory (about 5 µs).
const LISTEN: Duration = Duration::from_millis(100);

/// Puts a request; its number.
pub(super) fn ask(path: &Path, run: &str, by: &str, want: &RunRequestKind) -> Result<i64, JournalError> {
    write(path, |connection| {
        let row = params![run, by, json(want)];
        connection.execute("INSERT INTO requests (run, by, want) VALUES (?1, ?2, ?3)", row)?;
        Ok(connection.last_insert_rowid())
    })
}

/// Answers a request that was not withdrawn.
pub(super) fn answer(path: &Path, id: i64, answer: &RunRequestAnswer) -> Result<(), JournalError> {
    write(path, |connection| {
        connection.execute("UPDATE requests SET answer = ?2 WHERE id = ?1", params![id, json(answer)]).map(drop)
    })
}

/// The answer to a request, which is gone then; with `withdraw` in any case.
pub(super) fn answered(path: &Path, id: i64, withdraw: bool) -> Result<Option<RunRequestAnswer>, JournalError> {
    let answer = |connection: &Connection| {
        let answer = connection
            .query_row("SELECT answer FROM requests WHERE id = ?1", [id], |row| row.get::<_, Option<String>>(0))
            .optional()?;
        Ok(answer.flatten().and_then(|answer| serde_json::from_str(&answer).ok()))
    };
    if !withdraw && read(path, answer)?.is_none() {
        return Ok(None);
    }
    // read again inside the transaction, so that no answer arrives in between
    write(path, |connection| {
        let answer = answer(connection)?;
        connection.execute("DELETE FROM requests WHERE id = ?1", [id])?;
        Ok(answer)
    })
}

/// The thread that hands requests on. Dropped, it has closed its connection.
pub(super) struct Listener {
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Listener {
    /// Forwards each request for this run once, until the receiver is dropped.
    pub(super) fn start(path: &Path, run: String, heard: UnboundedSender<RunRequest>) -> Result<Self, JournalError> {
        let fail = |source| JournalError::sqlite(path, source);
        let connection = Connection::open_with_flags(path, READ).map_err(fail)?;
        connection.busy_timeout(BUSY).map_err(fail)?;
        let (stop, stopped) = channel();
        let thread = std::thread::Builder::new().name("requests".into());
        let thread = thread.spawn(move || listen(&connection, &run, &heard, &stopped));
        let thread = thread.map_err(|source| JournalError::file("starting the reader of", path, source))?;
        Ok(Self { stop: Some(stop), thread: Some(thread) })
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.stop = None;
        if let Some(thread) = self.thread.take() {
            // a thread that panicked has closed it as well
            let _ = thread.join();
        }
    }
}

fn listen(connection: &Connection, run: &str, heard: &UnboundedSender<RunRequest>, stopped: &Receiver<()>) {
    let mut seen = None;
    let mut last = 0;
    while !heard.is_closed() {
        // a failed read is retried at the next poll; the writer reports the journal's errors
        let version = connection.pragma_query_value(None, "data_version", |row| row.get::<_, i64>(0)).ok();
        if version.is_none() || version != seen {
            let requests = pending(connection, run, last);
            seen = if requests.is_ok() { version } else { None };
            for request in requests.unwrap_or_default() {
                last = request.id;
                if heard.send(request).is_err() {
                    return;
                }
            }
        }
        if stopped.recv_timeout(LISTEN) != Err(RecvTimeoutError::Timeout) {
            return;
        }
    }
}

fn pending(connection: &Connection, run: &str, after: i64) -> rusqlite::Result<Vec<RunRequest>> {
    let mut select = connection.prepare_cached(
        "SELECT id, by, want FROM requests WHERE run = ?1 AND id > ?2 AND answer IS NULL ORDER BY id",
    )?;
    let rows = select.query_map(params![run, after], |row| {
        let want = serde_json::from_str(&row.get::<_, String>(2)?).unwrap_or(RunRequestKind::Unknown);
        Ok(RunRequest { id: row.get(0)?, by: row.get(1)?, want })
    })?;
    rows.collect()
}

fn write<T>(path: &Path, change: impl FnOnce(&Connection) -> rusqlite::Result<T>) -> Result<T, JournalError> {
    let fail = |source| JournalError::sqlite(path, source);
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let mut connection = Connection::open_with_flags(path, flags).map_err(fail)?;
    connection.busy_timeout(BUSY).map_err(fail)?;
    // it costs no fsync of its own
    connection.pragma_update(None, "synchronous", "NORMAL").map_err(fail)?;
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate).map_err(fail)?;
    let value = change(&transaction).map_err(fail)?;
    transaction.commit().map_err(fail)?;
    Ok(value)
}

fn json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).expect("it has string keys only and no failing serializer")
}
