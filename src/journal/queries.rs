//! Read-only access to the SQLite file, even in a folder that cannot be written.

use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rusqlite::{Connection, ErrorCode, OpenFlags, params};

use super::error::JournalError;
use super::store::EventRow;
use refloat_base::ids::RunId;
use refloat_base::percent;

/// The time to wait while another process holds the file.
pub(super) const BUSY: Duration = Duration::from_secs(5);

/// Asks something of the file.
pub(super) fn read<T>(path: &Path, query: impl Fn(&Connection) -> rusqlite::Result<T>) -> Result<T, JournalError> {
    let fail = |source| JournalError::sqlite(path, source);
    let first = Connection::open_with_flags(path, READ).and_then(|connection| ask(&connection, &query));
    let cannot = matches!(&first, Err(error) if error.sqlite_error_code() == Some(ErrorCode::CannotOpen));
    // Without a write-ahead log, a file in a read-only folder has no writer and needs no locks.
    if cannot && !log_of(path).exists() && path.exists() {
        let address = format!("file:{}?immutable=1", percent::encode_path(path.as_os_str().as_bytes()));
        let flags = READ | OpenFlags::SQLITE_OPEN_URI;
        return Connection::open_with_flags(address, flags).and_then(|c| ask(&c, &query)).map_err(fail);
    }
    first.map_err(fail)
}

pub(super) const READ: OpenFlags = OpenFlags::SQLITE_OPEN_READ_ONLY.union(OpenFlags::SQLITE_OPEN_NO_MUTEX);

fn ask<T>(connection: &Connection, query: impl Fn(&Connection) -> rusqlite::Result<T>) -> rusqlite::Result<T> {
    connection.busy_timeout(BUSY)?;
    query(connection)
}

/// The write-ahead log of a journal.
pub(super) fn log_of(path: &Path) -> PathBuf {
    let mut log = path.as_os_str().to_owned();
    log.push("-wal");
    log.into()
}

/// The runs from `?1` on and before `?2`, newest first, at most `?3`. Each is one step down the tree: however long runs are
/// and however many there are, only those that are asked for are read.
const RUNS: &str = "
    WITH RECURSIVE found(run) AS (
        SELECT max(run) FROM events WHERE run >= ?1 AND run < ?2
        UNION ALL
        SELECT (SELECT max(run) FROM events WHERE run >= ?1 AND run < found.run) FROM found WHERE found.run IS NOT NULL
        LIMIT ?3
    )";

/// It sorts behind every character of an id.
pub(super) const BEHIND: &str = "~";

/// The runs whose ids begin so, newest first.
pub(super) fn runs(connection: &Connection, beginning: &str, most: usize) -> rusqlite::Result<Vec<RunId>> {
    let mut select = connection.prepare(&format!("{RUNS} SELECT run FROM found WHERE run IS NOT NULL"))?;
    let behind = format!("{beginning}{BEHIND}");
    ids(select.query_map(params![beginning, behind, number(most)], |row| row.get(0))?)
}

/// The first rows of the runs before one, newest first.
pub(super) fn openings(
    connection: &Connection,
    before: Option<&RunId>,
    most: usize,
) -> rusqlite::Result<Vec<(RunId, EventRow)>> {
    let first = "SELECT seq, json, head, events.run FROM found CROSS JOIN events USING (run) WHERE seq = 1";
    let mut select = connection.prepare(&format!("{RUNS} {first}"))?;
    let behind = before.map_or(BEHIND, RunId::as_str);
    let rows =
        select.query_map(params!["", behind, number(most)], |row| Ok((row.get::<_, String>(3)?, read_row(row)?)))?;
    rows.filter_map(|row| row.map(|(run, row)| Some((RunId::parse(&run)?, row))).transpose()).collect()
}

/// The runs in whose events these words stand, newest first. All of the file is read for it.
pub(super) fn holding(connection: &Connection, words: &str) -> rusqlite::Result<Vec<RunId>> {
    let mut select = connection.prepare("SELECT DISTINCT run FROM events WHERE instr(json, ?1) ORDER BY run DESC")?;
    ids(select.query_map([words], |row| row.get(0))?)
}

/// The rows of a run with numbers from `from` on.
pub(super) fn rows(connection: &Connection, run: &RunId, from: u64) -> rusqlite::Result<Vec<EventRow>> {
    let mut select =
        connection.prepare("SELECT seq, json, head FROM events WHERE run = ?1 AND seq >= ?2 ORDER BY seq")?;
    let rows = select.query_map(params![run.as_str(), number(from)], read_row)?;
    rows.collect()
}

fn read_row(row: &rusqlite::Row<'_>) -> rusqlite::Result<EventRow> {
    Ok(EventRow::stored(row.get(0)?, row.get(1)?, &row.get::<_, String>(2)?))
}

pub(super) fn has_table(connection: &Connection, name: &str) -> rusqlite::Result<bool> {
    connection.prepare("SELECT 1 FROM sqlite_schema WHERE name = ?1")?.exists([name])
}

pub(super) fn ids(runs: impl Iterator<Item = rusqlite::Result<String>>) -> rusqlite::Result<Vec<RunId>> {
    runs.filter_map(|run| run.map(|run| RunId::parse(&run)).transpose()).collect()
}

/// SQLite's integers are signed.
pub(super) fn number(unsigned: impl TryInto<i64>) -> i64 {
    unsigned.try_into().unwrap_or(i64::MAX)
}
