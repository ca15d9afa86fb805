//! The writes of a session. Each may be repeated if the answer to its commit was lost.

use sqlx::PgConnection;
use tokio::sync::oneshot;

use super::index;
use super::statement::{SqlStatement, bigint, sql};
use crate::error::JournalError;
use crate::listed::ListedRun;
use crate::store::{BatchCallback, EventRow, RowBatch};
use refloat_base::ids::RunId;

pub enum SessionWrite {
    Events(Box<RowBatch>),
    /// A piece of a file. It waits for the next commit.
    Chunk(BlobChunk),
    /// So does this, which comes before the events and chunks of its commit.
    Statement(SqlStatement),
    /// The same with a commit, and whether it returned a row.
    Question(SqlStatement, oneshot::Sender<Result<bool, JournalError>>),
    Commit(BatchCallback),
}

pub struct BlobChunk {
    pub run: RunId,
    pub file: String,
    pub start: u64,
    pub bytes: Vec<u8>,
}

impl SessionWrite {
    pub fn is_awaited(&self) -> bool {
        !matches!(self, Self::Chunk(_) | Self::Statement(_))
    }

    pub fn bytes(&self) -> usize {
        match self {
            Self::Events(batch) => batch.rows.iter().map(|row| row.json.len()).sum(),
            Self::Chunk(chunk) => chunk.bytes.len(),
            Self::Statement(_) | Self::Question(..) | Self::Commit(_) => 0,
        }
    }

    /// Reports the result to the waiting caller.
    pub fn finish(self, result: Result<bool, JournalError>) {
        match self {
            Self::Events(batch) => (batch.done)(result.map(drop)),
            Self::Commit(done) => done(result.map(drop)),
            Self::Question(_, answer) => drop(answer.send(result)),
            Self::Chunk(_) | Self::Statement(_) => {}
        }
    }
}

#[derive(Clone)]
pub struct WriteStatements {
    /// For each write, its own.
    single: Vec<Option<SqlStatement>>,
    bulk: Vec<SqlStatement>,
}

impl WriteStatements {
    pub fn of(writes: &[SessionWrite]) -> Self {
        let mut rows: Vec<(&RunId, &EventRow)> = Vec::new();
        let mut chunks: Vec<&BlobChunk> = Vec::new();
        let mut ended: Vec<ListedRun> = Vec::new();
        let mut single = vec![None; writes.len()];
        for (write, own) in writes.iter().zip(&mut single) {
            match write {
                SessionWrite::Events(batch) => {
                    rows.extend(batch.rows.iter().map(|row| (&batch.run, row)));
                    ended.extend(batch.listed.clone());
                }
                SessionWrite::Chunk(chunk) => chunks.push(chunk),
                SessionWrite::Statement(statement) | SessionWrite::Question(statement, _) => {
                    *own = Some(statement.clone());
                }
                SessionWrite::Commit(_) => {}
            }
        }
        let bulk = [
            (!chunks.is_empty()).then(|| add_chunks(&chunks)),
            (!rows.is_empty()).then(|| add_events(&rows)),
            (!ended.is_empty()).then(|| index::save(&ended)),
        ];
        Self { single, bulk: bulk.into_iter().flatten().collect() }
    }

    /// For each write, whether its statement returned a row.
    pub async fn run(self, connection: &mut PgConnection) -> sqlx::Result<Vec<bool>> {
        let mut answers = Vec::new();
        for statement in self.single {
            answers.push(match statement {
                Some(statement) => statement.run(connection).await?,
                None => false,
            });
        }
        for statement in self.bulk {
            statement.run(connection).await?;
        }
        Ok(answers)
    }
}

fn add_chunks(chunks: &[&BlobChunk]) -> SqlStatement {
    const ADD: &str = "
        INSERT INTO chunks SELECT run, file, start, start + length(bytes), bytes
        FROM unnest($1, $2, $3, $4) AS new (run, file, start, bytes) ON CONFLICT DO NOTHING";
    sql(ADD)
        .column(chunks, |chunk| chunk.run.as_str())
        .column(chunks, |chunk| chunk.file.as_str())
        .column(chunks, |chunk| bigint(chunk.start))
        .column(chunks, |chunk| chunk.bytes.as_slice())
}

/// The same event again changes nothing. Another one with its number is an error, since a head cannot be null.
fn add_events(rows: &[(&RunId, &EventRow)]) -> SqlStatement {
    const ADD: &str = "
        WITH added AS (
            INSERT INTO events SELECT * FROM unnest($1, $2, $3, $4)
            ON CONFLICT (run, seq) DO UPDATE SET head = NULL WHERE events.head <> excluded.head
            RETURNING run, seq
        )
        INSERT INTO runs (run, seq) SELECT run, max(seq) FROM added GROUP BY run
        ON CONFLICT (run) DO UPDATE SET seq = excluded.seq, json = NULL, answer = NULL";
    sql(ADD)
        .column(rows, |(run, _)| run.as_str())
        .column(rows, |(_, row)| bigint(row.head.seq))
        .column(rows, |(_, row)| row.json.as_str())
        .column(rows, |(_, row)| row.head.digest.to_string())
}
