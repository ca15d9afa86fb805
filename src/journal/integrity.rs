//! Checks the integrity of the SQLite file before a run begins, and so before any host is touched.
//!
//! A file of up to [`WHOLE`] bytes is checked completely (`PRAGMA quick_check`, about 2.5 ms a MB). That would delay each run on
//! a larger file, so only its end is tested, by writing rows there and rolling back. Damage elsewhere affects only older runs and
//! shows when they are read; the new run can still be reported and resumed.

use std::path::Path;

use rusqlite::{Connection, OptionalExtension as _, TransactionBehavior, params};

use super::error::JournalError;
use super::queries::BEHIND;

/// The most that is checked as a whole.
const WHOLE: u64 = 64 << 20;

/// An error when a new run could not be kept here. Blocking.
pub(super) fn check(connection: &mut Connection, path: &Path) -> Result<(), JournalError> {
    let large = path.metadata().is_ok_and(|file| file.len() > WHOLE);
    if large { end(connection).map_err(|error| JournalError::sqlite(path, error)) } else { whole(connection, path) }
}

/// An error when any page is damaged. Blocking.
pub(super) fn whole(connection: &Connection, path: &Path) -> Result<(), JournalError> {
    let found = connection.query_row("PRAGMA quick_check(1)", [], |row| row.get::<_, String>(0)).optional();
    match found.map_err(|error| JournalError::sqlite(path, error))? {
        Some(found) if found != "ok" => Err(JournalError::corrupt(path, &found)),
        _ => Ok(()),
    }
}

fn end(connection: &mut Connection) -> rusqlite::Result<()> {
    // dropping it rolls back
    let trial = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    let mut insert = trial.prepare("INSERT INTO events (run, seq, json, head) VALUES (?1, ?2, ?3, '')")?;
    let event = "x".repeat(2_000);
    for seq in 0..64 {
        insert.execute(params![BEHIND, seq, event])?;
    }
    Ok(())
}
