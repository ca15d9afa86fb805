//! Events, documents and requests in their tables.

use serde_json::json;

use super::database::Database;
use super::index;
use super::statement::{SqlStatement, bigint, sql, text};
use crate::error::JournalError;
use crate::listed::{IndexSnapshot, ListFilter, ListedRun};
use crate::requests::{RunRequestAnswer, RunRequestKind};
use crate::store::{EventRow, Store, StoreFuture, StoreUpkeep};
use refloat_base::ids::RunId;

fn ids(rows: Vec<(String,)>) -> Vec<RunId> {
    rows.into_iter().filter_map(|(run,)| RunId::parse(&run)).collect()
}

fn document(statement: &'static str, kind: &str, key: &str) -> SqlStatement {
    sql(statement).bind(text(kind)).bind(text(key))
}

impl Store for Database {
    fn identity(&self) -> StoreFuture<String> {
        // a restored dump has other tables; recovery to a point in time, and a promotion, begin another timeline
        const SELECT: &str = "
            SELECT concat_ws(' ', 'documents'::regclass::oid, system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8))
            FROM pg_control_system()";
        let text = |rows: Vec<(String,)>| rows.into_iter().map(|(identity,)| identity).collect::<String>();
        let whole = self.query(sql(SELECT), text);
        let this = self.clone();
        // managed services may withhold these functions
        Box::pin(async move {
            let table = || this.query(sql("SELECT 'documents'::regclass::oid::text"), text);
            if let Ok(identity) = whole.await { Ok(identity) } else { table().await }
        })
    }

    fn upkeep(&self) -> Option<&dyn StoreUpkeep> {
        Some(self)
    }

    fn loose_rows(&self, run: &RunId, from: u64) -> StoreFuture<Vec<EventRow>> {
        let select = sql("SELECT seq, json, head FROM events WHERE run = $1 AND seq >= $2 ORDER BY seq");
        self.query(select.bind(run.as_str()).bind(bigint(from)), |rows: Vec<(i64, String, String)>| {
            rows.into_iter().map(|(seq, json, head)| EventRow::stored(seq, json, &head)).collect()
        })
    }

    fn runs(&self, beginning: &str, most: usize) -> StoreFuture<Vec<RunId>> {
        let select = sql("SELECT run FROM runs WHERE run >= $1 AND run < $1 || '~' ORDER BY run DESC LIMIT $2");
        self.query(select.bind(text(beginning)).bind(bigint(most)), ids)
    }

    fn openings(&self, before: Option<&RunId>, most: usize) -> StoreFuture<Vec<(RunId, EventRow)>> {
        const SELECT: &str = "
            SELECT run, json, head FROM events WHERE seq = 1 AND ($1 IS NULL OR run < $1) ORDER BY run DESC LIMIT $2";
        let select = sql(SELECT).bind(before.map(RunId::as_str)).bind(bigint(most));
        self.query(select, |rows: Vec<(String, String, String)>| {
            rows.into_iter()
                .filter_map(|(run, json, head)| Some((RunId::parse(&run)?, EventRow::stored(1, json, &head))))
                .collect()
        })
    }

    fn holding(&self, words: &'static str) -> StoreFuture<Vec<RunId>> {
        self.query(sql("SELECT DISTINCT run FROM events WHERE strpos(json, $1) > 0 ORDER BY run DESC").bind(words), ids)
    }

    fn indexed(&self, filter: &ListFilter) -> StoreFuture<IndexSnapshot> {
        self.query(index::select(filter), index::read)
    }

    fn index(&self, rows: Vec<ListedRun>) -> StoreFuture<()> {
        // short transactions: a run may be waiting to write
        let parts: Vec<StoreFuture<()>> = rows.chunks(500).map(|rows| self.execute(index::save(rows))).collect();
        Box::pin(async move {
            for part in parts {
                part.await?;
            }
            Ok(())
        })
    }

    fn set_document(&self, kind: &str, key: &str, json: Option<String>) -> StoreFuture<()> {
        const PUT: &str = "INSERT INTO documents VALUES ($1, $2, $3) ON CONFLICT (kind, key) DO UPDATE SET json = $3";
        self.execute(match json {
            Some(json) => document(PUT, kind, key).bind(json),
            None => document("DELETE FROM documents WHERE kind = $1 AND key = $2", kind, key),
        })
    }

    fn swap_document(&self, kind: &str, key: &str, before: Option<String>, after: Option<String>) -> StoreFuture<bool> {
        let statement = match (&before, &after) {
            (None, None) => "SELECT WHERE NOT EXISTS (SELECT FROM documents WHERE kind = $1 AND key = $2)",
            (None, Some(_)) => "INSERT INTO documents VALUES ($1, $2, $4) ON CONFLICT DO NOTHING RETURNING 1",
            (Some(_), None) => "DELETE FROM documents WHERE kind = $1 AND key = $2 AND json = $3 RETURNING 1",
            (Some(_), Some(_)) => {
                "UPDATE documents SET json = $4 WHERE kind = $1 AND key = $2 AND json = $3 RETURNING 1"
            }
        };
        let swapped = self.once::<()>(document(statement, kind, key).bind(before).bind(after));
        Box::pin(async move { Ok(swapped.await?.is_some()) })
    }

    fn documents(&self, kind: &str, key: Option<&str>) -> StoreFuture<Vec<(String, String)>> {
        let select = sql("SELECT key, json FROM documents WHERE kind = $1 AND ($2 IS NULL OR key = $2) ORDER BY key");
        self.query(select.bind(text(kind)).bind(key.map(text)), |rows: Vec<(String, String)>| rows)
    }

    fn ask(&self, run: &RunId, by: &str, want: &RunRequestKind) -> StoreFuture<i64> {
        const ASK: &str = "
            INSERT INTO requests (run, session, asker, want)
            VALUES ($1, (SELECT session FROM locks WHERE name = $1), $2, $3) RETURNING id";
        let asked = self.once::<(i64,)>(sql(ASK).bind(run.as_str()).bind(text(by)).bind(json!(want).to_string()));
        Box::pin(async move { asked.await?.map(|(id,)| id).ok_or(JournalError::Stopped) })
    }

    fn answer(&self, id: i64, answer: &RunRequestAnswer) -> StoreFuture<()> {
        self.execute(sql("UPDATE requests SET answer = $2 WHERE id = $1").bind(id).bind(json!(answer).to_string()))
    }

    fn answered(&self, id: i64, withdraw: bool) -> StoreFuture<Option<RunRequestAnswer>> {
        let end = sql("DELETE FROM requests WHERE id = $1 AND ($2 OR answer IS NOT NULL) RETURNING answer");
        let ended = self.once::<(Option<String>,)>(end.bind(id).bind(withdraw));
        Box::pin(async move {
            Ok(ended.await?.and_then(|(answer,)| serde_json::from_str::<RunRequestAnswer>(&answer?).ok()))
        })
    }
}
