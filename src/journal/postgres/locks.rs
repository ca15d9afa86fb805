//! Locks as rows that belong to a session. The lock of a run has the run's ID as its name.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::mpsc::UnboundedSender;

use super::database::Database;
use super::files;
use super::session::StoreSession;
use super::statement::{SqlStatement, sql, text};
use super::writes::SessionWrite;
use crate::error::JournalError;
use crate::files::PLAN;
use crate::locks::{HeldRun, JournalLock, LockName, Locks, OpenFiles};
use crate::requests::{RunRequest, RunRequestKind};
use crate::store::{RowBatch, StoreFuture, ready};
use refloat_base::BoxFuture;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::sync::Mutex;
use refloat_event::BlobRef;

/// The polling interval for requests.
const LISTEN: Duration = Duration::from_millis(200);

const EVICT: &str =
    "DELETE FROM sessions WHERE id = (SELECT session FROM locks WHERE name = $1) AND NOT lives(sessions)";

/// The second half answers a repeated commit.
const TAKE: &str = "
    WITH taken AS (INSERT INTO locks VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING RETURNING 1)
    SELECT FROM taken UNION ALL SELECT FROM locks WHERE name = $1 AND token = $2";

const HOLDERS: &str =
    "SELECT name, holder FROM locks JOIN sessions ON id = session WHERE name = ANY($1) AND lives(sessions)";

const REQUESTS: &str =
    "SELECT id, asker, want FROM requests WHERE run = $1 AND session = $2 AND answer IS NULL ORDER BY id";

/// All locks of a journal share one session: a process that loses one has lost all.
pub struct SessionLocks {
    database: Database,
    session: Mutex<Weak<StoreSession>>,
}

impl SessionLocks {
    pub fn new(database: Database) -> Self {
        Self { database, session: Mutex::new(Weak::new()) }
    }

    fn session(&self) -> Arc<StoreSession> {
        let mut current = self.session.lock();
        let session = current.upgrade().filter(|session| !session.has_failed());
        let session = session.unwrap_or_else(|| Arc::new(StoreSession::start(&self.database)));
        *current = Arc::downgrade(&session);
        session
    }

    fn take_row(&self, name: String, holder: &str) -> StoreFuture<Option<RowLock>> {
        // created first, so that dropping the future frees it
        let lock = RowLock { name, token: RunId::generate().to_string(), session: self.session() };
        lock.session.write(SessionWrite::Statement(sql(EVICT).bind(lock.name.as_str())));
        let taken = lock.session.ask(lock.statement(TAKE).bind(text(holder)).bind(lock.session.id.as_str()));
        Box::pin(async move { Ok(taken.await?.then_some(lock)) })
    }
}

fn key(name: LockName<'_>) -> String {
    match name {
        LockName::Runbook(name) => format!("runbook {}", Digest::of(name)),
        LockName::Notify(key) => format!("notify {key}"),
        LockName::Survey(id) => format!("survey {id}"),
        LockName::Alerts(project) => format!("alerts {project}"),
        LockName::Prune => "the prune".to_owned(),
    }
}

impl Locks for SessionLocks {
    fn take(&self, name: LockName<'_>, holder: &str) -> StoreFuture<Option<JournalLock>> {
        let taken = self.take_row(key(name), holder);
        Box::pin(async move { Ok(taken.await?.map(|lock| JournalLock { _held: Box::new(lock) })) })
    }

    fn holder(&self, name: LockName<'_>) -> StoreFuture<Option<String>> {
        let holder = |mut rows: Vec<(String, String)>| rows.pop().map(|(_, holder)| holder);
        self.database.query(sql(HOLDERS).bind(vec![key(name)]), holder)
    }

    fn take_run(&self, run: &RunId) -> StoreFuture<Option<Arc<dyn HeldRun>>> {
        let holder =
            format!("process {} on {}", std::process::id(), rustix::system::uname().nodename().to_string_lossy());
        let taken = self.take_row(run.to_string(), &holder);
        let run = run.clone();
        Box::pin(async move { Ok(taken.await?.map(|lock| -> Arc<dyn HeldRun> { Arc::new(Held { run, lock }) })) })
    }

    fn owners(&self, runs: Vec<RunId>) -> StoreFuture<HashMap<RunId, String>> {
        if runs.is_empty() {
            return ready(Ok(HashMap::new()));
        }
        self.database.query(sql(HOLDERS).column(&runs, RunId::as_str), |rows: Vec<(String, String)>| {
            rows.into_iter().filter_map(|(run, holder)| Some((RunId::parse(&run)?, holder))).collect()
        })
    }
}

struct RowLock {
    name: String,
    token: String,
    session: Arc<StoreSession>,
}

impl RowLock {
    fn statement(&self, statement: &'static str) -> SqlStatement {
        sql(statement).bind(self.name.as_str()).bind(self.token.as_str())
    }
}

impl Drop for RowLock {
    fn drop(&mut self) {
        self.session.farewell(self.statement("DELETE FROM locks WHERE name = $1 AND token = $2"));
    }
}

struct Held {
    run: RunId,
    lock: RowLock,
}

impl HeldRun for Held {
    fn append(&self, batch: RowBatch) {
        self.lock.session.write(SessionWrite::Events(Box::new(batch)));
    }

    fn listen(&self, heard: UnboundedSender<RunRequest>) -> Result<(), JournalError> {
        let session = &self.lock.session;
        let pending = sql(REQUESTS).bind(self.run.as_str()).bind(session.id.as_str());
        session.database.runtime.spawn(listen(session.database.clone(), pending, heard));
        Ok(())
    }

    fn store_plan(&self, plan: Vec<u8>) -> StoreFuture<BlobRef> {
        self.store_file(PLAN.to_owned(), plan)
    }

    fn store_file(&self, name: String, bytes: Vec<u8>) -> StoreFuture<BlobRef> {
        Box::pin(files::store(Arc::clone(&self.lock.session), self.run.clone(), name, bytes))
    }

    fn open(&self) -> StoreFuture<Arc<dyn OpenFiles>> {
        Box::pin(files::open(Arc::clone(&self.lock.session), self.run.clone()))
    }

    fn confirm(&self) -> StoreFuture<()> {
        self.lock.session.commit()
    }

    fn lost(&self) -> BoxFuture<'static, JournalError> {
        self.lock.session.failed()
    }
}

async fn listen(database: Database, pending: SqlStatement, heard: UnboundedSender<RunRequest>) {
    // requests may be committed in another order than that of their numbers
    let mut seen = HashSet::new();
    while !heard.is_closed() {
        let rows = database.query(pending.clone(), |rows: Vec<(i64, String, String)>| rows);
        // an outage shows where the run is written
        for (id, by, want) in rows.await.unwrap_or_default() {
            if seen.insert(id) {
                let _ = heard.send(RunRequest {
                    id,
                    by,
                    want: serde_json::from_str(&want).unwrap_or(RunRequestKind::Unknown),
                });
            }
        }
        tokio::time::sleep(LISTEN).await;
    }
}
