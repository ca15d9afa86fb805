//! The session of a process that holds locks: its row, its heartbeat, and its writes in order.
//!
//! Each commit first updates the row. A process that takes a lock of a dead session deletes that row, and with it all its locks,
//! so the session can never commit again. The row counts the commits: a database that has lost one, after a failover or a
//! restore, ends the session too. After its first error every write fails.

use std::time::Duration;

use sqlx::{Executor as _, PgConnection};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};

use super::database::Database;
use super::failure::within;
use super::statement::{SqlStatement, sql};
use super::writes::{SessionWrite, WriteStatements};
use crate::error::JournalError;
use crate::store::StoreFuture;
use refloat_base::ids::RunId;
use refloat_base::{BoxFuture, crash};

const HEARTBEAT: Duration = Duration::from_secs(1);
/// A commit takes no more writes beyond so many bytes, so that large files hold up no heartbeat.
const FULL: usize = 1 << 20;
/// The timeout of a commit, per [`FULL`] bytes.
const COMMIT: Duration = Duration::from_secs(10);
/// Gives up on one commit even while the database answers others.
const LAST_TRY: Duration = Duration::from_mins(1);
/// The timeout for freeing a lock, which otherwise ends with its connection.
const FAREWELL: Duration = Duration::from_secs(5);

/// Also tidies up after processes that were killed.
const OPEN: &str = "
    WITH dead AS (DELETE FROM sessions WHERE heartbeat < now() - interval '1 day'),
        forgotten AS (DELETE FROM requests WHERE made < now() - interval '1 day')
    INSERT INTO sessions (id) VALUES ($1) ON CONFLICT DO NOTHING";

const FENCE: &str = "
    UPDATE sessions SET commits = $2 + 1, heartbeat = clock_timestamp(), backend = pg_backend_pid()
    WHERE id = $1 AND commits IN ($2, $2 + 1) RETURNING 1";

pub struct StoreSession {
    pub id: String,
    pub database: Database,
    /// Unbounded: a caller that adds output waits for its event, and a transcript has a limit.
    queue: mpsc::UnboundedSender<SessionWrite>,
    failure: watch::Receiver<Option<JournalError>>,
}

impl StoreSession {
    pub fn start(database: &Database) -> Self {
        let id = RunId::generate().to_string();
        let (queue, writes) = mpsc::unbounded_channel();
        let (failed, failure) = watch::channel(None);
        let writer = Writer { id: id.clone(), database: database.clone(), connection: None, commits: 0 };
        database.runtime.spawn(writer.write_all(writes, failed));
        Self { id, database: database.clone(), queue, failure }
    }

    pub fn write(&self, write: SessionWrite) {
        if let Err(unsent) = self.queue.send(write) {
            unsent.0.finish(Err(JournalError::Stopped));
        }
    }

    /// Commits a statement, and says whether it returned a row.
    pub fn ask(&self, statement: SqlStatement) -> StoreFuture<bool> {
        let (answer, answered) = oneshot::channel();
        self.write(SessionWrite::Question(statement, answer));
        Box::pin(async move { answered.await.unwrap_or(Err(JournalError::Stopped)) })
    }

    /// Commits everything that was written.
    pub fn commit(&self) -> StoreFuture<()> {
        let (answer, answered) = oneshot::channel::<Result<(), JournalError>>();
        self.write(SessionWrite::Commit(Box::new(move |result| drop(answer.send(result)))));
        Box::pin(async move { answered.await.unwrap_or(Err(JournalError::Stopped)) })
    }

    /// Commits a statement from a destructor. Blocking, unless the database is away.
    pub fn farewell(&self, statement: SqlStatement) {
        let (waiting, done) = std::sync::mpsc::channel::<()>();
        self.write(SessionWrite::Statement(statement));
        self.write(SessionWrite::Commit(Box::new(move |_| drop(waiting))));
        if !self.database.is_away() {
            let _ = done.recv_timeout(FAREWELL);
        }
    }

    pub fn has_failed(&self) -> bool {
        self.failure.borrow().is_some()
    }

    /// Waits for its first error.
    pub fn failed(&self) -> BoxFuture<'static, JournalError> {
        let mut failure = self.failure.clone();
        Box::pin(async move {
            let error = failure.wait_for(Option::is_some).await.ok().and_then(|error| (*error).clone());
            error.unwrap_or(JournalError::Stopped)
        })
    }
}

impl Drop for StoreSession {
    fn drop(&mut self) {
        self.farewell(sql("DELETE FROM sessions WHERE id = $1").bind(self.id.as_str()));
    }
}

struct Writer {
    id: String,
    database: Database,
    connection: Option<PgConnection>,
    commits: i64,
}

impl Writer {
    async fn write_all(
        mut self,
        mut queue: mpsc::UnboundedReceiver<SessionWrite>,
        failed: watch::Sender<Option<JournalError>>,
    ) {
        let _turn = self.database.turn().await;
        while let Some((writes, bytes)) = gather(&mut queue).await {
            let failure = failed.borrow().clone();
            let statements = WriteStatements::of(&writes);
            let result = match failure {
                Some(error) => Err(error),
                None => self.commit(statements, bytes).await,
            };
            if let Err(error) = &result {
                failed.send_replace(Some(error.clone()));
            }
            for (n, write) in writes.into_iter().enumerate() {
                write.finish(result.as_ref().map(|answers| answers[n]).map_err(Clone::clone));
            }
        }
        if let Some(connection) = self.connection.take() {
            self.database.give_back(connection);
        }
    }

    async fn commit(&mut self, statements: WriteStatements, bytes: usize) -> Result<Vec<bool>, JournalError> {
        let limit = COMMIT * u32::try_from(1 + bytes / FULL).unwrap_or(1);
        let mut failing: Option<Instant> = None;
        crash::point("before a journal write");
        loop {
            let attempt = within(limit, self.attempt(statements.clone())).await;
            match attempt {
                Ok(answers) => {
                    crash::point("after a journal write");
                    self.database.answered();
                    self.commits += 1;
                    return answers.ok_or(JournalError::Fenced);
                }
                Err(error) => {
                    let in_time = failing.get_or_insert_with(Instant::now).elapsed() < LAST_TRY;
                    self.database.pause(error, in_time && (self.database.patient || self.commits > 0)).await?;
                }
            }
        }
    }

    /// None if the session has ended. Only a commit keeps the connection; dropping it rolls back.
    async fn attempt(&mut self, statements: WriteStatements) -> sqlx::Result<Option<Vec<bool>>> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => self.database.connection().await?,
        };
        connection.execute("BEGIN").await?;
        if self.commits == 0 {
            sql(OPEN).bind(self.id.as_str()).run(&mut connection).await?;
        }
        if !sql(FENCE).bind(self.id.as_str()).bind(self.commits).run(&mut connection).await? {
            return Ok(None);
        }
        let answers = statements.run(&mut connection).await?;
        connection.execute("COMMIT").await?;
        self.connection = Some(connection);
        Ok(Some(answers))
    }
}

/// The writes of the next commit and their size; no writes for a heartbeat. None when the session is dropped.
async fn gather(queue: &mut mpsc::UnboundedReceiver<SessionWrite>) -> Option<(Vec<SessionWrite>, usize)> {
    let due = Instant::now() + HEARTBEAT;
    let mut writes = Vec::new();
    let mut bytes = 0;
    let mut awaited = false;
    while bytes < FULL {
        let next = if awaited { queue.try_recv().ok().map(Some) } else { timeout_at(due, queue.recv()).await.ok() };
        let Some(write) = next else { break };
        let write = write?;
        bytes += write.bytes();
        awaited |= write.is_awaited();
        writes.push(write);
    }
    Some((writes, bytes))
}
