//! The index of runs in the SQLite file: one row for each run, derived from its events.
//!
//! Triggers put a run into `stale_runs` whenever its events change. They are part of the file, so they also work for a
//! version that knows no index. A file without these tables has only stale runs.

use rusqlite::types::Value;
use rusqlite::{Connection, params, params_from_iter};

use super::listed::{IndexSnapshot, ListFilter, ListedRun};
use super::pack_table::all_runs;
use super::queries::{self, BEHIND, has_table, number};
use refloat_base::ids::RunId;
use refloat_event::RunMode;

const TABLES: &str = "
    CREATE TABLE runs (
        run TEXT PRIMARY KEY,
        runbook TEXT NOT NULL,
        mode TEXT NOT NULL,
        drill INTEGER NOT NULL,
        state TEXT NOT NULL,
        operator TEXT NOT NULL,
        opened INTEGER NOT NULL,
        subject TEXT NOT NULL,
        answer TEXT,
        searched TEXT NOT NULL,
        json TEXT NOT NULL
    ) STRICT;
    CREATE INDEX runs_by_runbook ON runs (runbook, mode, run);
    CREATE INDEX runs_by_mode ON runs (mode, run);
    CREATE INDEX runs_by_answer ON runs (subject, answer, run) WHERE answer IS NOT NULL;
    CREATE TABLE stale_runs (run TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;
    CREATE TRIGGER event_added AFTER INSERT ON events BEGIN INSERT OR IGNORE INTO stale_runs VALUES (new.run); END;
    CREATE TRIGGER event_changed AFTER UPDATE ON events BEGIN INSERT OR IGNORE INTO stale_runs VALUES (new.run); END;
    CREATE TRIGGER event_deleted AFTER DELETE ON events BEGIN INSERT OR IGNORE INTO stale_runs VALUES (old.run); END;
";

/// [`ListFilter::last_answers`]
const LAST_ANSWERS: &str = "run IN (
    WITH latest AS (SELECT subject, answer, max(run) AS run FROM runs WHERE answer IS NOT NULL GROUP BY subject, answer)
    SELECT run FROM latest
    UNION ALL
    SELECT (
        SELECT min(run) FROM runs WHERE subject = latest.subject AND answer = latest.answer AND run > (
            SELECT coalesce(max(run), '') FROM latest AS other
            WHERE other.subject = latest.subject AND other.answer <> latest.answer
        )
    ) FROM latest
)";

/// Adds the tables to a file that lacks them. Call it in a transaction.
pub(super) fn create(connection: &Connection) -> rusqlite::Result<()> {
    if has_table(connection, "runs")? {
        return Ok(());
    }
    connection.execute_batch(TABLES)?;
    let mut insert = connection.prepare("INSERT INTO stale_runs VALUES (?1)")?;
    all_runs(connection, "", usize::MAX)?.iter().try_for_each(|run| insert.execute([run.as_str()]).map(drop))
}

/// Saves the rows whose runs have no later event. Call it in a transaction.
pub(super) fn save<'a>(connection: &Connection, rows: impl IntoIterator<Item = &'a ListedRun>) -> rusqlite::Result<()> {
    let mut later = connection.prepare("SELECT 1 FROM events WHERE run = ?1 AND seq > ?2")?;
    let mut replace = connection.prepare("REPLACE INTO runs VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)")?;
    let mut fresh = connection.prepare("DELETE FROM stale_runs WHERE run = ?1")?;
    for row in rows {
        let run = row.run.as_str();
        if later.exists(params![run, number(row.seq)])? {
            continue;
        }
        replace.execute(params![
            run,
            row.runbook,
            row.mode.word(),
            row.drill,
            row.state,
            row.operator,
            row.opened.0,
            row.subject(),
            row.answer(),
            row.searched(),
            serde_json::to_string(row).expect("texts and numbers are JSON"),
        ])?;
        fresh.execute([run])?;
    }
    Ok(())
}

/// Queries the index.
pub(super) fn select(connection: &Connection, filter: &ListFilter) -> rusqlite::Result<IndexSnapshot> {
    let snapshot = connection.unchecked_transaction()?;
    if !has_table(&snapshot, "runs")? {
        return Ok(IndexSnapshot { rows: Vec::new(), stale: all_runs(&snapshot, "", usize::MAX)? });
    }
    let mut found = IndexSnapshot { rows: Vec::new(), stale: stale(&snapshot, filter)? };
    let (conditions, values) = conditions(filter);
    let mut select = snapshot.prepare(&format!("SELECT run, json FROM runs WHERE {conditions} ORDER BY run DESC"))?;
    let mut rows = select.query(params_from_iter(values))?;
    while filter.limit.is_none_or(|limit| found.rows.len() < limit)
        && let Some(row) = rows.next()?
    {
        match serde_json::from_str(&row.get::<_, String>(1)?) {
            Ok(listed) => found.rows.push(listed),
            // another version wrote it
            Err(_) => found.stale.extend(RunId::parse(&row.get::<_, String>(0)?)),
        }
    }
    found.stale.sort_by(|one, other| other.cmp(one));
    Ok(found)
}

/// The stale runs. Skips those whose first event shows another runbook or mode, so they need not be folded.
fn stale(connection: &Connection, filter: &ListFilter) -> rusqlite::Result<Vec<RunId>> {
    let field =
        |name: &str, value: Option<&str>| value.map(|value| format!("\"{name}\":\"{value}\"")).unwrap_or_default();
    let runbook = field("runbook", filter.runbook.as_deref());
    let mode = field("mode", filter.mode.map(RunMode::word));
    let mut select = connection.prepare(
        "SELECT run FROM stale_runs WHERE run < ?1 AND (?2 || ?3 = '' OR NOT EXISTS (
            SELECT 1 FROM events WHERE run = stale_runs.run AND seq = 1 AND NOT (instr(json, ?2) AND instr(json, ?3))
        ))",
    )?;
    let before = filter.before.as_ref().map_or(BEHIND, RunId::as_str);
    queries::ids(select.query_map(params![before, runbook, mode], |row| row.get(0))?)
}

/// A filter as SQL, and the values of its parameters.
fn conditions(filter: &ListFilter) -> (String, Vec<Value>) {
    let text = |text: &str| Value::Text(text.to_owned());
    let all = [
        ("runbook = ?", filter.runbook.as_deref().map(text)),
        ("run = ?", filter.run.as_ref().map(|run| text(run.as_str()))),
        (
            "substr(runbook, 1, instr(runbook || '/', '/') - 1) IN (SELECT value FROM json_each(?))",
            filter.areas.as_ref().map(|areas| serde_json::json!(areas).to_string().into()),
        ),
        ("mode = ?", filter.mode.map(|mode| text(mode.word()))),
        ("drill = ?", filter.drill.map(Value::from)),
        ("operator = ?", filter.who.as_deref().map(text)),
        ("opened >= ?", filter.since.map(|at| at.0.into())),
        ("opened < ?", filter.until.map(|at| at.0.into())),
        ("instr(searched, ?) > 0", filter.text.as_ref().map(|part| part.to_lowercase().into())),
        ("run < ?", filter.before.as_ref().map(|run| text(run.as_str()))),
    ];
    let states = format!("state IN ({})", vec!["?"; filter.states.len()].join(", "));
    let (mut conditions, mut values): (Vec<&str>, Vec<Value>) =
        all.into_iter().filter_map(|(condition, value)| Some((condition, value?))).unzip();
    if !filter.states.is_empty() {
        conditions.push(&states);
        values.extend(filter.states.iter().map(|state| text(state)));
    }
    conditions.extend(filter.last_answers.then_some(LAST_ANSWERS));
    conditions.push("run NOT IN (SELECT run FROM stale_runs)");
    (conditions.join(" AND "), values)
}
