//! Follows a run: yields its stored events, then new ones, in order.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::broadcast::{Receiver, error::RecvError};
use tokio::time::{Interval, interval};

use super::error::JournalError;
use super::history::decode;
use super::store::{EventRow, Store, StoreFuture, ready};
use refloat_base::ids::RunId;
use refloat_event::Event;

/// The polling interval for a run of another process.
const POLL: Duration = Duration::from_millis(200);

/// Gives the events of a run, each once, in order.
pub struct EventFollower {
    store: Arc<dyn Store>,
    run: RunId,
    next: u64,
    read: VecDeque<Event>,
    /// Whether the store may hold events that are not in `read` and will not come through `source`.
    behind: bool,
    /// Whether more can come, and the new rows. It goes on when `next` is cancelled, so that a slow store is read too.
    reading: Option<StoreFuture<(bool, Vec<EventRow>)>>,
    source: Source,
}

enum Source {
    /// This process executes the run.
    Live(Receiver<Arc<Event>>),
    /// Another one does, as long as this says so. The interval goes on when `next` is cancelled.
    Poll(Box<dyn Fn() -> StoreFuture<bool> + Send + Sync>, Option<Interval>),
    /// No process does.
    Ended,
}

impl EventFollower {
    pub(super) fn live(store: Arc<dyn Store>, run: RunId, from: u64, events: Receiver<Arc<Event>>) -> Self {
        Self::new(store, run, from, Source::Live(events))
    }

    pub(super) fn poll(
        store: Arc<dyn Store>,
        run: RunId,
        from: u64,
        alive: impl Fn() -> StoreFuture<bool> + Send + Sync + 'static,
    ) -> Self {
        Self::new(store, run, from, Source::Poll(Box::new(alive), None))
    }

    fn new(store: Arc<dyn Store>, run: RunId, from: u64, source: Source) -> Self {
        Self { store, run, next: from.max(1), read: VecDeque::new(), behind: true, reading: None, source }
    }

    /// The next event; None when no more can come: the process that executes the run let go of it. Cancel safe.
    pub async fn next(&mut self) -> Result<Option<Event>, JournalError> {
        loop {
            while let Some(event) = self.read.pop_front() {
                if event.seq == self.next {
                    self.next += 1;
                    return Ok(Some(event));
                }
            }
            if self.behind {
                self.read_store().await?;
                self.behind = false;
                continue;
            }
            match &mut self.source {
                Source::Live(events) => match events.recv().await {
                    // It is either the next one, or one that was read from the store already.
                    Ok(event) if event.seq <= self.next => self.read.push_back((*event).clone()),
                    Ok(_) | Err(RecvError::Lagged(_)) => self.behind = true,
                    Err(RecvError::Closed) => {
                        self.source = Source::Ended;
                        self.behind = true;
                    }
                },
                Source::Poll(_, every) => {
                    every.get_or_insert_with(|| interval(POLL)).tick().await;
                    self.behind = true;
                }
                Source::Ended => return Ok(None),
            }
        }
    }

    fn begin_reading(&self) -> StoreFuture<(bool, Vec<EventRow>)> {
        let alive = if let Source::Poll(alive, _) = &self.source { alive() } else { ready(Ok(true)) };
        let store = Arc::clone(&self.store);
        let run = self.run.clone();
        let next = self.next;
        // in this order, to read everything that the process wrote before it released the run
        Box::pin(async move { Ok((alive.await?, store.rows(&run, next).await?)) })
    }

    async fn read_store(&mut self) -> Result<(), JournalError> {
        let reading = self.reading.take().unwrap_or_else(|| self.begin_reading());
        let read = self.reading.insert(reading).await;
        self.reading = None;
        let (alive, rows) = read?;
        if !alive {
            self.source = Source::Ended;
        }
        for row in rows {
            let event = decode(&row).map_err(|damage| JournalError::Damaged { run: self.run.clone(), damage })?;
            self.read.push_back(event);
        }
        Ok(())
    }
}
