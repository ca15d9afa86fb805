//! The queue of several controllers: apalis gives each job to one of them, and to another when its heartbeats stop.
//!
//! A task is only the ID of a job. An apalis worker ends at its first database error and drops its tasks, and its queries
//! have no timeout. So jobs run outside of it, and a worker that ends or falls silent is replaced.

use std::sync::Arc;
use std::time::Duration;

use apalis::prelude::{
    BackendExt as _, BoxDynError, Data, TaskBuilder, WorkerBuilder, WorkerBuilderExt as _, WorkerError,
};
use apalis_postgres::{Config, PostgresStorage, queries};
use sqlx::PgPool;
use sqlx::postgres::{PgConnectOptions, PgConnection, PgPoolOptions};
use tokio::time::{sleep, timeout};

use super::job::{Job, Lane};
use super::records::Record;
use super::worker::Worker;
use refloat_base::{BoxFuture, ids};

/// With the three of its journal, a server has five.
const CONNECTIONS: u32 = 2;

const HEARTBEAT: Duration = Duration::from_secs(2);

/// After this many missed heartbeats, a controller's jobs go to other controllers.
const MISSED: usize = 5;

const TIMEOUT: Duration = Duration::from_secs(10);

/// apalis compares the time of a task with the database's clock, which may be behind ours.
const BACKDATED: Duration = Duration::from_hours(24);

#[derive(Clone)]
pub(super) struct SharedQueue {
    pool: PgPool,
    worker: Arc<Worker>,
}

impl SharedQueue {
    /// Creates the tables of apalis, if they are missing.
    pub async fn open(options: PgConnectOptions, worker: Arc<Worker>) -> Result<Self, BoxDynError> {
        let pool = PgPoolOptions::new()
            .max_connections(CONNECTIONS)
            .max_lifetime(None)
            .acquire_timeout(TIMEOUT)
            .acquire_slow_threshold(TIMEOUT)
            .connect_lazy_with(options);
        PostgresStorage::<()>::setup(&pool).await?;
        Ok(Self { pool, worker })
    }

    fn name(&self, lane: Lane) -> String {
        format!("refloat {}", self.worker.records.kind(lane.word()))
    }

    /// Queues the open jobs that have no task: new ones, and those that a controller stored just before it died.
    pub async fn fill(&self) -> Result<(), BoxDynError> {
        const DONE: &str =
            "DELETE FROM apalis.jobs WHERE job_type = ANY($1) AND status NOT IN ('Pending', 'Queued', 'Running')";
        const GONE: &str = "DELETE FROM apalis.workers w WHERE worker_type = ANY($1)
            AND last_seen < now() - interval '1 day' AND NOT EXISTS (SELECT FROM apalis.jobs WHERE lock_by = w.id)";
        const QUEUED: &str = "SELECT idempotency_key FROM apalis.jobs WHERE job_type = ANY($1)";
        let names = Lane::ALL.map(|lane| self.name(lane)).to_vec();
        sqlx::query(DONE).bind(names.clone()).execute(&self.pool).await?;
        sqlx::query(GONE).bind(names.clone()).execute(&self.pool).await?;
        let open = self.worker.records.due().await?;
        let queued: Vec<String> = sqlx::query_scalar(QUEUED).bind(names).fetch_all(&self.pool).await?;
        for Record { job, .. } in open {
            if !queued.contains(&job.id) {
                self.push(&job).await?;
            }
        }
        Ok(())
    }

    async fn push(&self, job: &Job) -> Result<(), BoxDynError> {
        let at = job.queued.as_second().unsigned_abs().saturating_sub(BACKDATED.as_secs());
        let task = TaskBuilder::new(serde_json::to_vec(&job.id)?).idempotency_key(&job.id).run_at_timestamp(at).build();
        let mut connection = self.pool.acquire().await?;
        let name = self.name(job.work.lane());
        let pushed: BoxFuture<'_, _> =
            Box::pin(queries::push_tasks::<PgConnection>(&mut connection, &name, vec![task]));
        match pushed.await {
            // another controller was faster
            Err(apalis_postgres::Error::Database(sqlx::Error::Database(error))) if error.is_unique_violation() => {
                Ok(())
            }
            pushed => Ok(pushed?),
        }
    }

    /// Takes the jobs of a lane, for ever. It needs a task of its own, since apalis queries whenever it is polled.
    pub async fn consume(self, lane: Lane) {
        loop {
            // under its old name, a worker would keep the tasks that it has dropped
            let name = ids::nonce();
            tokio::select! {
                ended = self.work(lane, &name) => tracing::debug!("the queue of {} ended: {ended:?}", lane.word()),
                () = self.silence(&name) => tracing::debug!("the queue of {} is silent", lane.word()),
            }
            sleep(HEARTBEAT).await;
        }
    }

    fn work(&self, lane: Lane, name: &str) -> BoxFuture<'static, Result<(), WorkerError>> {
        // a busy worker that holds fetched tasks sends no heartbeats, so it fetches one at a time
        let config = Config::default().queue(self.name(lane)).batch_size(1).lock_tasks(false);
        let config = config.heartbeat_interval(HEARTBEAT).missed_heartbeats(MISSED);
        let every = Duration::from_millis(if lane == Lane::Runs { 300 } else { 1_000 });
        let backend = PostgresStorage::<String>::new(&self.pool).with_config(config).poll_with_interval(every);
        let builder = WorkerBuilder::new(name).backend(backend).data((Arc::clone(&self.worker), lane));
        Box::pin(builder.concurrency(self.worker.launcher.settings.at_once(lane)).build(handle).run())
    }

    /// Returns when the database has no recent heartbeat of a worker.
    async fn silence(&self, name: &str) {
        const BEATS: &str = "SELECT 1 FROM apalis.workers WHERE id = $1 AND last_seen > now() - interval '15 seconds'";
        loop {
            sleep(TIMEOUT / 2).await;
            let found = timeout(TIMEOUT, sqlx::query(BEATS).bind(name).fetch_optional(&self.pool)).await;
            if !matches!(found, Ok(Ok(Some(_)))) {
                return;
            }
        }
    }
}

async fn handle(id: String, data: Data<(Arc<Worker>, Lane)>) -> Result<(), BoxDynError> {
    let (worker, lane) = &*data;
    worker.deliver(*lane, &id).cancelled_owned().await;
    Ok(())
}
