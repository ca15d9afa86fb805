//! Packs and their bases in the SQLite file. A file without the tables has none.

use rusqlite::{Connection, OptionalExtension as _, params};

use super::pack::{PackBase, PackRow, StoredPack, USES};
use super::queries::{self, BEHIND, has_table, number};
use refloat_base::ids::RunId;

/// Without row IDs, like `events`: a repair finds the rows of such tables page by page.
const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS bases (id TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT, WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS packs (
        run TEXT PRIMARY KEY,
        base TEXT NOT NULL REFERENCES bases,
        events INTEGER NOT NULL,
        bytes BLOB NOT NULL
    ) STRICT, WITHOUT ROWID;
    CREATE INDEX IF NOT EXISTS packs_by_base ON packs (base);
";

/// Adds the tables to a file that lacks them.
pub(super) fn create(connection: &Connection) -> rusqlite::Result<()> {
    connection.execute_batch(TABLES)
}

/// The pack of a run, if it holds at least so many events.
pub(super) fn packed(connection: &Connection, run: &RunId, events: u64) -> rusqlite::Result<Option<StoredPack>> {
    const SELECT: &str =
        "SELECT bases.bytes, packs.bytes FROM packs JOIN bases ON id = base WHERE run = ?1 AND events >= ?2";
    if !has_table(connection, "packs")? {
        return Ok(None);
    }
    let packed = |row: &rusqlite::Row<'_>| Ok(StoredPack { base: row.get(0)?, bytes: row.get(1)? });
    connection.query_row(SELECT, params![run.as_str(), number(events)], packed).optional()
}

/// The newest base whose ID begins so.
pub(super) fn base(connection: &Connection, family: &str) -> rusqlite::Result<Option<PackBase>> {
    const SELECT: &str = "
        SELECT id, bytes, (SELECT count(*) FROM (SELECT 1 FROM packs WHERE base = id LIMIT ?3))
        FROM bases WHERE id >= ?1 AND id < ?1 || ?2 ORDER BY id DESC LIMIT 1";
    let base = |row: &rusqlite::Row<'_>| {
        Ok(PackBase { id: row.get(0)?, bytes: row.get(1)?, uses: row.get::<_, u8>(2)?.into() })
    };
    connection.query_row(SELECT, params![family, BEHIND, number(USES)], base).optional()
}

/// The loose and packed runs whose IDs begin so, newest first.
pub(super) fn all_runs(connection: &Connection, beginning: &str, most: usize) -> rusqlite::Result<Vec<RunId>> {
    // in this order, since a check may be packed in between
    let mut runs = queries::runs(connection, beginning, most)?;
    runs.extend(self::runs(connection, beginning, most)?);
    runs.sort_by(|one, other| other.cmp(one));
    runs.dedup();
    runs.truncate(most);
    Ok(runs)
}

/// The packed runs whose IDs begin so, newest first.
pub(super) fn runs(connection: &Connection, beginning: &str, most: usize) -> rusqlite::Result<Vec<RunId>> {
    ids(
        connection,
        "SELECT run FROM packs WHERE run >= ?1 AND run < ?1 || ?2 ORDER BY run DESC LIMIT ?3",
        beginning,
        most,
    )
}

/// The packed runs whose bases have IDs that begin so.
pub(super) fn alike(connection: &Connection, subject: &str, most: usize) -> rusqlite::Result<Vec<RunId>> {
    const SELECT: &str = "
        SELECT run FROM packs INDEXED BY packs_by_base WHERE base >= ?1 AND base < ?1 || ?2 ORDER BY run DESC LIMIT ?3";
    ids(connection, SELECT, subject, most)
}

fn ids(connection: &Connection, select: &str, beginning: &str, most: usize) -> rusqlite::Result<Vec<RunId>> {
    if !has_table(connection, "packs")? {
        return Ok(Vec::new());
    }
    let mut select = connection.prepare(select)?;
    queries::ids(select.query_map(params![beginning, BEHIND, number(most)], |row| row.get(0))?)
}

/// Stores a pack in place of its events, and its base unless that is there. Call it in a transaction.
pub(super) fn save(connection: &Connection, pack: &PackRow, base: Option<&[u8]>) -> rusqlite::Result<()> {
    if let Some(base) = base {
        connection.execute("INSERT OR IGNORE INTO bases VALUES (?1, ?2)", params![pack.base, base])?;
    }
    let run = pack.run.as_str();
    let events = number(pack.events);
    connection.execute("REPLACE INTO packs VALUES (?1, ?2, ?3, ?4)", params![run, pack.base, events, pack.bytes])?;
    connection.execute("DELETE FROM events WHERE run = ?1 AND seq <= ?2", params![run, events]).map(drop)
}

/// Deletes runs from all tables, and the bases that no pack needs. Call it in a transaction.
pub(super) fn delete(connection: &Connection, runs: &[RunId]) -> rusqlite::Result<()> {
    for run in runs {
        // in this order, since deleting events makes a run stale
        for table in ["packs", "events", "requests", "runs", "stale_runs"] {
            connection.execute(&format!("DELETE FROM {table} WHERE run = ?1"), [run.as_str()])?;
        }
    }
    connection.execute_batch("DELETE FROM bases WHERE NOT EXISTS (SELECT 1 FROM packs WHERE base = id)")
}
