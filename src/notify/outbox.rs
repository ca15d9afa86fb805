//! Messages that wait for a channel, in the journal.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::failure::Failure;
use crate::base::clock::{Clock as _, SystemClock, Timestamp};
use crate::base::digest::Digest;
use crate::journal::{Journal, JournalError, Lock, LockName};

const KIND: &str = "outbox";
/// The most messages that wait for a channel; older ones are dropped.
const MAX_WAITING: usize = 100;
/// The longest pause that this process waits for, and how often for one message.
const MAX_WAIT: Duration = Duration::from_secs(30);
const RETRIES: usize = 2;
/// No service can silence a channel for longer.
const MAX_PAUSE: Duration = Duration::from_hours(12);

/// What came of sending to one channel.
#[derive(Debug, Default)]
pub struct Delivery {
    pub sent: usize,
    /// How many messages are left for the next time.
    pub waiting: usize,
    pub failure: Option<Failure>,
}

#[derive(Serialize, Deserialize)]
struct Stored<T> {
    /// The end of a rate limit.
    not_before: Timestamp,
    /// Each with what it is about, oldest first.
    waiting: Vec<(String, T)>,
}

/// The outbox of one channel. Other processes wait until it is dropped.
pub struct Outbox<'a, T> {
    journal: &'a Journal,
    key: String,
    stored: Stored<T>,
    _lock: Lock,
}

impl<'a, T: Clone + Serialize + DeserializeOwned> Outbox<'a, T> {
    pub async fn open(journal: &'a Journal, channel: Digest) -> Result<Self, JournalError> {
        let key = channel.to_string();
        let lock = lock(journal, &key).await?;
        let stored = load(journal, KIND, &key).await?;
        let stored = stored.unwrap_or(Stored { not_before: Timestamp::default(), waiting: Vec::new() });
        Ok(Self { journal, key, stored, _lock: lock })
    }

    /// Stores messages, each with what it is about.
    pub async fn add(&mut self, messages: Vec<(String, T)>) -> Result<(), JournalError> {
        let waiting = &mut self.stored.waiting;
        let old = waiting.len();
        waiting.extend(messages);
        let dropped = waiting.drain(..waiting.len().saturating_sub(MAX_WAITING).min(old)).count();
        if dropped > 0 {
            tracing::warn!("more than {MAX_WAITING} notifications wait for one channel; dropped the oldest {dropped}");
        }
        self.save().await
    }

    /// Sends what waits, in order. A refused message holds up no other, and never follows a newer one about the same.
    pub async fn deliver<F>(mut self, send: impl Fn(T) -> F) -> Result<Delivery, JournalError>
    where
        F: Future<Output = Result<(), Failure>>,
    {
        let clock = SystemClock::default();
        let pause = self.stored.not_before.since(clock.now());
        if !pause.is_zero() && pause <= MAX_PAUSE {
            let failure = Some(Failure::RateLimited(pause));
            return Ok(Delivery { sent: 0, waiting: self.stored.waiting.len(), failure });
        }
        let (mut next, mut sent, mut failure) = (0, 0, None);
        while let Some((about, message)) = self.stored.waiting.get(next).cloned() {
            let Err(failed) = patiently(|| send(message.clone())).await else {
                let outdated = self.stored.waiting.extract_if(..=next, |(other, _)| *other == about).count();
                (next, sent) = (next + 1 - outdated, sent + 1);
                self.save().await?;
                continue;
            };
            match *failure.insert(failed) {
                Failure::Message(_) => next += 1,
                Failure::Channel(_) => break,
                Failure::RateLimited(pause) => {
                    let pause = i64::try_from(pause.min(MAX_PAUSE).as_millis()).unwrap_or_default();
                    self.stored.not_before = Timestamp(clock.now().0 + pause);
                    self.save().await?;
                    break;
                }
            }
        }
        Ok(Delivery { sent, waiting: self.stored.waiting.len(), failure })
    }

    async fn save(&self) -> Result<(), JournalError> {
        if self.stored.waiting.is_empty() {
            return self.journal.remove(KIND, &self.key).await;
        }
        self.journal.put(KIND, &self.key, &serde_json::json!(self.stored)).await
    }
}

/// Sends, and waits out short rate limits.
pub(super) async fn patiently<F: Future<Output = Result<(), Failure>>>(send: impl Fn() -> F) -> Result<(), Failure> {
    for _ in 0..RETRIES {
        match send().await {
            Err(Failure::RateLimited(pause)) if pause <= MAX_WAIT => tokio::time::sleep(pause).await,
            ended => return ended,
        }
    }
    send().await
}

/// Reads a document. One that cannot be decoded counts as absent, so that it does not stop all later messages.
pub(super) async fn load<T: DeserializeOwned>(
    journal: &Journal,
    kind: &str,
    key: &str,
) -> Result<Option<T>, JournalError> {
    let decoded = journal.get(kind, key).await?.map(serde_json::from_value).transpose();
    Ok(decoded.inspect_err(|error| tracing::warn!("ignoring the stored {kind}: {error}")).unwrap_or_default())
}

/// Waits until no other process works on a document. Polls, so that the wait can be cancelled.
pub(super) async fn lock(journal: &Journal, key: &str) -> Result<Lock, JournalError> {
    loop {
        if let Some(lock) = journal.try_lock(LockName::Notify(key), "").await? {
            return Ok(lock);
        }
        while journal.holder(LockName::Notify(key)).await?.is_some() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}
