//! Stores packs, deletes runs, and measures the size of the database.

use super::database::Database;
use super::statement::{bigint, sql, text};
use crate::listed::ListedRun;
use crate::pack::{PackBase, PackRow, StoredPack, USES};
use crate::store::{StoreFuture, StoreUpkeep};
use refloat_base::ids::RunId;

impl StoreUpkeep for Database {
    fn packed(&self, run: &RunId, events: u64) -> StoreFuture<Option<StoredPack>> {
        const SELECT: &str =
            "SELECT bases.bytes, packs.bytes FROM packs JOIN bases ON id = base WHERE run = $1 AND events >= $2";
        self.query(sql(SELECT).bind(run.as_str()).bind(bigint(events)), |mut rows: Vec<(Vec<u8>, Vec<u8>)>| {
            rows.pop().map(|(base, bytes)| StoredPack { base, bytes })
        })
    }

    fn base(&self, family: &str) -> StoreFuture<Option<PackBase>> {
        const SELECT: &str = "
            SELECT id, bytes, (SELECT count(*) FROM (SELECT FROM packs WHERE base = id LIMIT $2) AS used)
            FROM bases WHERE id >= $1 AND id < $1 || '~' ORDER BY id DESC LIMIT 1";
        self.query(sql(SELECT).bind(family).bind(bigint(USES)), |mut rows: Vec<(String, Vec<u8>, i64)>| {
            rows.pop().map(|(id, bytes, uses)| PackBase { id, bytes, uses: uses.try_into().unwrap_or(USES) })
        })
    }

    fn alike(&self, subject: &str, most: usize) -> StoreFuture<Vec<RunId>> {
        let select = sql("SELECT run FROM packs WHERE base >= $1 AND base < $1 || '~' ORDER BY run DESC LIMIT $2");
        self.query(select.bind(subject).bind(bigint(most)), |rows: Vec<(String,)>| {
            rows.into_iter().filter_map(|(run,)| RunId::parse(&run)).collect()
        })
    }

    // deleting events leaves the index as it is
    fn save(&self, pack: PackRow, base: Option<Vec<u8>>, _listed: ListedRun) -> StoreFuture<()> {
        const SAVE: &str = "
            WITH base AS (INSERT INTO bases SELECT $2, $5 WHERE $5 IS NOT NULL ON CONFLICT DO NOTHING),
                loose AS (DELETE FROM events WHERE run = $1 AND seq <= $3)
            INSERT INTO packs VALUES ($1, $2, $3, $4) ON CONFLICT (run) DO UPDATE SET base = $2, events = $3, bytes = $4";
        let save = sql(SAVE).bind(pack.run.as_str()).bind(pack.base).bind(bigint(pack.events));
        self.execute(save.bind(pack.bytes).bind(base))
    }

    fn delete(&self, runs: Vec<RunId>) -> StoreFuture<()> {
        const RUNS: &str = "
            WITH packed AS (DELETE FROM packs WHERE run = ANY($1)), loose AS (DELETE FROM events WHERE run = ANY($1))
            DELETE FROM runs WHERE run = ANY($1)";
        const BASES: &str = "
            DELETE FROM bases WHERE id IN (
                SELECT id FROM bases WHERE NOT EXISTS (SELECT FROM packs WHERE base = id) FOR UPDATE SKIP LOCKED
            )";
        let runs = self.execute(sql(RUNS).column(&runs, RunId::as_str));
        let bases = self.execute(sql(BASES));
        Box::pin(async move {
            runs.await?;
            bases.await
        })
    }

    fn kinds(&self, beginning: &str) -> StoreFuture<Vec<String>> {
        let select = sql("SELECT DISTINCT kind FROM documents WHERE kind >= $1 AND kind < $1 || '~' ORDER BY kind");
        self.query(select.bind(text(beginning)), |rows: Vec<(String,)>| rows.into_iter().map(|(kind,)| kind).collect())
    }

    fn size(&self) -> StoreFuture<u64> {
        let size = |rows: Vec<(i64,)>| rows.first().map_or(0, |row| row.0.unsigned_abs());
        self.query(sql("SELECT pg_database_size(current_database())"), size)
    }
}
