//! Documents in the SQLite file. A file without the table has none.

use rusqlite::{Connection, params, params_from_iter};

use super::queries::{BEHIND, has_table};

/// Adds the table to a file that lacks it.
pub(super) fn create(connection: &Connection) -> rusqlite::Result<()> {
    connection.execute_batch(
        "CREATE TABLE IF NOT EXISTS documents (
            kind TEXT NOT NULL,
            key TEXT NOT NULL,
            json TEXT NOT NULL,
            PRIMARY KEY (kind, key)
        ) STRICT",
    )
}

/// Replaces a document, or removes it.
pub(super) fn set(connection: &Connection, kind: &str, key: &str, json: Option<&str>) -> rusqlite::Result<()> {
    match json {
        Some(json) => connection.execute("REPLACE INTO documents VALUES (?1, ?2, ?3)", params![kind, key, json]),
        None => connection.execute("DELETE FROM documents WHERE kind = ?1 AND key = ?2", params![kind, key]),
    }
    .map(drop)
}

/// The same if the document is `before`; whether it was.
pub(super) fn swap(
    connection: &mut Connection,
    kind: &str,
    key: &str,
    before: Option<&str>,
    after: Option<&str>,
) -> rusqlite::Result<bool> {
    let transaction = connection.transaction_with_behavior(rusqlite::TransactionBehavior::Immediate)?;
    if select(&transaction, kind, Some(key))?.first().map(|(_, json)| json.as_str()) != before {
        return Ok(false);
    }
    set(&transaction, kind, key, after)?;
    transaction.commit().map(|()| true)
}

/// The keys and documents of a kind, or only that of one key.
pub(super) fn select(
    connection: &Connection,
    kind: &str,
    key: Option<&str>,
) -> rusqlite::Result<Vec<(String, String)>> {
    if !has_table(connection, "documents")? {
        return Ok(Vec::new());
    }
    let rest = if key.is_some() { "AND key = ?2" } else { "ORDER BY key" };
    let mut select = connection.prepare(&format!("SELECT key, json FROM documents WHERE kind = ?1 {rest}"))?;
    select.query_map(params_from_iter([kind].into_iter().chain(key)), |row| Ok((row.get(0)?, row.get(1)?)))?.collect()
}

/// The kinds that begin so.
pub(super) fn kinds(connection: &Connection, beginning: &str) -> rusqlite::Result<Vec<String>> {
    if !has_table(connection, "documents")? {
        return Ok(Vec::new());
    }
    let mut select = connection.prepare("SELECT DISTINCT kind FROM documents WHERE kind >= ?1 AND kind < ?1 || ?2")?;
    select.query_map([beginning, BEHIND], |row| row.get(0))?.collect()
}

/// All kinds, keys and documents.
pub(super) fn all(connection: &Connection) -> rusqlite::Result<Vec<[String; 3]>> {
    if !has_table(connection, "documents")? {
        return Ok(Vec::new());
    }
    let mut select = connection.prepare("SELECT kind, key, json FROM documents")?;
    select.query_map([], |row| Ok([row.get(0)?, row.get(1)?, row.get(2)?]))?.collect()
}

/// Those of a damaged file, up to the damage.
pub(super) fn readable(connection: &Connection) -> rusqlite::Result<Vec<[String; 3]>> {
    let mut select = connection.prepare("SELECT kind, key, json FROM documents")?;
    Ok(select.query_map([], |row| Ok([row.get(0)?, row.get(1)?, row.get(2)?]))?.map_while(Result::ok).collect())
}
