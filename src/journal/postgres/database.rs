//! Connections to the database, time limits, and waiting out an outage.
//!
//! All traffic runs on a thread of its own: heartbeats go on while the caller is busy, and connections outlive the
//! caller's runtime. sqlx's pool is not used, because it reports a refused connection late and only as a timeout.

use std::io;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use sqlx::{Connection as _, PgConnection};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep};

use super::address::StoreAddress;
use super::connector::StoreConnector;
use super::failure::{is_silence, may_pass, no_answer, reason, within};
use super::schema;
use super::statement::{RowTuple, SqlStatement, sql};
use crate::error::JournalError;
use crate::store::{StoreFuture, wait};
use refloat_base::sync::Mutex;

/// The most connections, that of a session included. With the two of its queue, a server has five.
const CONNECTIONS: usize = 3;
const PING: Duration = Duration::from_secs(2);
const STATEMENT: Duration = Duration::from_secs(30);
/// The longest outage that is waited out, and the pause between tries.
const OUTAGE: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(250);

/// When a process waits for a database that is away. One that holds a lock always does, to keep it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StorePatience {
    /// For a server, whose callers can try again.
    Never,
    /// For a user, who must learn at once that the database is down.
    OnceOpen,
    /// For an unattended job.
    Always,
}

#[derive(Clone)]
pub struct Database {
    shared: Arc<Shared>,
    pub runtime: Handle,
    pub patient: bool,
}

struct Shared {
    connector: StoreConnector,
    turns: Arc<Semaphore>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    idle: Vec<PgConnection>,
    /// The first failure since the last success.
    away_since: Option<Instant>,
    /// When connecting last timed out.
    silent_at: Option<Instant>,
}

pub fn runtime() -> Result<Handle, JournalError> {
    static RUNTIME: LazyLock<io::Result<Runtime>> =
        LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).thread_name("store").enable_all().build());
    RUNTIME.as_ref().map(|runtime| runtime.handle().clone()).map_err(|_| JournalError::Stopped)
}

impl Database {
    /// Connects, and brings the schema to the present format. Blocking.
    pub fn open(url: &str, patience: StorePatience) -> Result<Self, JournalError> {
        let connector = StoreConnector::new(StoreAddress::parse(url)?);
        let turns = Arc::new(Semaphore::new(CONNECTIONS));
        let shared = Arc::new(Shared { connector, turns, state: Mutex::default() });
        let database = Self { shared, runtime: runtime()?, patient: patience == StorePatience::Always };
        wait(database.execute(sql("SELECT")))?;
        Ok(Self { patient: patience != StorePatience::Never, ..database })
    }

    /// Sends a statement that may be repeated.
    pub fn execute(&self, statement: SqlStatement) -> StoreFuture<()> {
        self.query(statement, |_: Vec<()>| ())
    }

    /// The same, and reads its rows.
    pub fn query<R: RowTuple, T: 'static>(
        &self,
        statement: SqlStatement,
        read: impl FnOnce(Vec<R>) -> T + Send + 'static,
    ) -> StoreFuture<T> {
        let rows = self.send::<R>(statement, true);
        Box::pin(async move { rows.await.map(read) })
    }

    /// Sends a statement at most once, and returns its only row.
    pub fn once<R: RowTuple>(&self, statement: SqlStatement) -> StoreFuture<Option<R>> {
        let rows = self.send::<R>(statement, false);
        Box::pin(async move { Ok(rows.await?.pop()) })
    }

    fn send<R: RowTuple>(&self, statement: SqlStatement, repeatable: bool) -> StoreFuture<Vec<R>> {
        let database = self.clone();
        let runtime = self.runtime.clone();
        let work = async move {
            let began = Instant::now();
            loop {
                let mut sent = false;
                match within(STATEMENT, database.attempt::<R>(statement.clone(), &mut sent)).await {
                    Ok(rows) => return Ok::<_, JournalError>(rows),
                    Err(error) => {
                        let again = database.patient && (repeatable || !sent) && began.elapsed() < 2 * OUTAGE;
                        database.pause(error, again).await?;
                    }
                }
            }
        };
        Box::pin(async move { runtime.spawn(work).await.unwrap_or(Err(JournalError::Stopped)) })
    }

    async fn attempt<R: RowTuple>(&self, statement: SqlStatement, sent: &mut bool) -> sqlx::Result<Vec<R>> {
        let queued = Instant::now();
        let _turn = self.turn().await;
        // those in the queue do not each wait for a timeout of their own
        let silent_at = self.shared.state.lock().silent_at;
        if silent_at > Some(queued) {
            return Err(no_answer(self.shared.connector.address.timeout));
        }
        let mut connection = self.connection().await?;
        *sent = true;
        let rows = statement.fetch::<R>(&mut connection).await?;
        self.answered();
        self.give_back(connection);
        Ok(rows)
    }

    /// The right to use one connection.
    pub async fn turn(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.shared.turns).acquire_owned().await.ok()
    }

    /// A connection that has just answered.
    pub async fn connection(&self) -> sqlx::Result<PgConnection> {
        let idle = self.shared.state.lock().idle.pop();
        if let Some(mut connection) = idle {
            if within(PING, connection.ping()).await.is_ok() {
                return Ok(connection);
            }
            self.shared.state.lock().idle.clear();
        }
        let connected = Box::pin(self.shared.connector.connect()).await;
        if connected.as_ref().is_err_and(is_silence) {
            self.shared.state.lock().silent_at = Some(Instant::now());
        }
        let (mut connection, _) = connected?;
        schema::prepare(&mut connection).await?;
        Ok(connection)
    }

    pub fn give_back(&self, connection: PgConnection) {
        let mut state = self.shared.state.lock();
        state.idle.push(connection);
        state.idle.truncate(CONNECTIONS);
    }

    /// Ends an outage.
    pub fn answered(&self) {
        self.shared.state.lock().away_since = None;
    }

    pub fn is_away(&self) -> bool {
        self.shared.state.lock().away_since.is_some()
    }

    /// Waits before the next try, or returns the error if there is to be none.
    pub async fn pause(&self, error: sqlx::Error, again: bool) -> Result<(), JournalError> {
        let store = self.shared.connector.address.to_string();
        let why = reason(&error);
        if again && may_pass(&error) {
            let since = *self.shared.state.lock().away_since.get_or_insert_with(|| {
                tracing::warn!("waiting up to {} s for {store}: {why}", OUTAGE.as_secs());
                Instant::now()
            });
            if since.elapsed() < OUTAGE {
                sleep(PAUSE).await;
                return Ok(());
            }
        }
        Err(JournalError::Postgres { store, why })
    }
}
