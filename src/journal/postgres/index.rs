//! The index of runs: columns of `runs` that every new event makes stale.

use sqlx::AssertSqlSafe;

use super::statement::{SqlStatement, bigint, sql, text};
use crate::listed::{IndexSnapshot, ListFilter, ListedRun};
use refloat_base::ids::RunId;
use refloat_event::RunMode;

const SAVE: &str = "
    UPDATE runs SET runbook = new.runbook, mode = new.mode, drill = new.drill, state = new.state, operator = new.operator,
        opened = new.opened, subject = new.subject, answer = new.answer, searched = new.searched, json = new.json
    FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12)
        AS new (run, seq, runbook, mode, drill, state, operator, opened, subject, answer, searched, json)
    WHERE runs.run = new.run AND runs.seq = new.seq";

const IDS: &str = "($1 IS NULL OR run = $1) AND ($2 IS NULL OR run < $2)";

const FRESH: &str = "json IS NOT NULL
    AND ($3 IS NULL OR runbook = $3)
    AND ($4 IS NULL OR mode = $4)
    AND ($5 IS NULL OR split_part(runbook, '/', 1) = ANY($5))
    AND ($6 IS NULL OR drill = $6)
    AND ($7 IS NULL OR operator = $7)
    AND ($8 IS NULL OR opened >= $8)
    AND ($9 IS NULL OR opened < $9)
    AND ($10 IS NULL OR strpos(searched, $10) > 0)
    AND (cardinality($11) = 0 OR state = ANY($11))";

/// Skips runs whose first event shows another runbook or mode, so they need not be folded.
const STALE: &str = r#"json IS NULL AND (coalesce($3, $4) IS NULL OR coalesce((
    SELECT ($3 IS NULL OR strpos(json, '"runbook":"' || $3 || '"') > 0)
        AND ($4 IS NULL OR strpos(json, '"mode":"' || $4 || '"') > 0)
    FROM events WHERE run = runs.run AND seq = 1
), true))"#;

/// [`ListFilter::last_answers`]. It steps through the index from one answer to the next, however many checks gave each.
const LAST_ANSWERS: &str = "run = ANY(ARRAY(
    WITH RECURSIVE latest AS (
        (SELECT subject, answer, run FROM runs WHERE answer IS NOT NULL ORDER BY 1 DESC, 2 DESC, 3 DESC LIMIT 1)
        UNION ALL
        SELECT below.* FROM latest, LATERAL (
            SELECT subject, answer, run FROM runs
            WHERE answer IS NOT NULL AND (subject, answer) < (latest.subject, latest.answer)
            ORDER BY 1 DESC, 2 DESC, 3 DESC LIMIT 1
        ) AS below
    )
    SELECT run FROM latest
    UNION ALL
    SELECT since.run FROM latest JOIN LATERAL (
        SELECT subject, answer, run FROM runs
        WHERE answer IS NOT NULL AND (subject, answer, run) > (latest.subject, latest.answer, (
            SELECT coalesce(max(run), '') FROM latest AS other
            WHERE other.subject = latest.subject AND other.answer <> latest.answer
        ))
        ORDER BY 1, 2, 3 LIMIT 1
    ) AS since USING (subject, answer)
))";

/// Saves the rows whose runs have no later event.
pub fn save(rows: &[ListedRun]) -> SqlStatement {
    sql(SAVE)
        .column(rows, |row| row.run.as_str())
        .column(rows, |row| bigint(row.seq))
        .column(rows, |row| text(&row.runbook))
        .column(rows, |row| row.mode.word())
        .column(rows, |row| row.drill)
        .column(rows, |row| row.state.as_str())
        .column(rows, |row| text(&row.operator))
        .column(rows, |row| row.opened.0)
        .column(rows, ListedRun::subject)
        .column(rows, ListedRun::answer)
        .column(rows, ListedRun::searched)
        .column(rows, |row| serde_json::to_string(row).ok())
}

/// The rows for a filter and the stale runs, at one moment.
pub fn select(filter: &ListFilter) -> SqlStatement {
    let texts = |all: &[String]| all.iter().map(|one| text(one)).collect::<Vec<String>>();
    let answers = if filter.last_answers { LAST_ANSWERS } else { "true" };
    let both = format!(
        "(SELECT run, json FROM runs WHERE {IDS} AND {FRESH} AND {answers} ORDER BY run DESC LIMIT $12)
        UNION ALL SELECT run, NULL FROM runs WHERE {IDS} AND {STALE}"
    );
    sql(AssertSqlSafe(both))
        .bind(filter.run.as_ref().map(RunId::as_str))
        .bind(filter.before.as_ref().map(RunId::as_str))
        .bind(filter.runbook.as_deref().map(text))
        .bind(filter.mode.map(RunMode::word))
        .bind(filter.areas.as_deref().map(texts))
        .bind(filter.drill)
        .bind(filter.who.as_deref().map(text))
        .bind(filter.since.map(|at| at.0))
        .bind(filter.until.map(|at| at.0))
        .bind(filter.text.as_ref().map(|part| text(&part.to_lowercase())))
        .bind(texts(&filter.states))
        .bind(filter.limit.map(bigint))
}

/// Parses the result of [`select`]. An unreadable row of another version counts as stale.
pub fn read(mut rows: Vec<(String, Option<String>)>) -> IndexSnapshot {
    rows.sort_by(|one, other| other.0.cmp(&one.0));
    let mut found = IndexSnapshot::default();
    for (run, json) in rows {
        match json.and_then(|json| serde_json::from_str(&json).ok()) {
            Some(listed) => found.rows.push(listed),
            None => found.stale.extend(RunId::parse(&run)),
        }
    }
    found
}
