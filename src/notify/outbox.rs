//! A channel's outbox: its waiting messages, stored in the journal.

use std::marker::PhantomData;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::failure::DeliveryFailure;
use super::retry::{QueuedMessage, briefly, patiently};
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::digest::Digest;
use refloat_journal::{Journal, JournalError, JournalLock, LockName};

const KIND: &str = "outbox";
/// The most messages that wait for a channel; older ones are dropped.
const MAX_WAITING: usize = 100;
/// No service can silence a channel for longer.
const MAX_PAUSE: Duration = Duration::from_hours(12);

/// The result of sending to one channel.
#[derive(Debug, Default)]
pub struct Delivery {
    pub sent: usize,
    /// The number of messages left for the next delivery.
    pub waiting: usize,
    pub failure: Option<DeliveryFailure>,
}

#[derive(Serialize, Deserialize)]
struct Stored<T> {
    /// The end of a rate limit.
    not_before: Timestamp,
    /// Each with its key, oldest first.
    waiting: Vec<(String, T)>,
    /// Why the last delivery failed.
    #[serde(default)]
    failure: Option<String>,
}

/// The outbox of one channel. One process at a time sends from it; others can add to it meanwhile.
pub struct Outbox<'a, T> {
    journal: &'a Journal,
    key: String,
    holds: PhantomData<fn() -> T>,
}

impl<'a, T: QueuedMessage> Outbox<'a, T> {
    pub fn new(journal: &'a Journal, key: String) -> Self {
        Self { journal, key, holds: PhantomData }
    }

    pub async fn waiting(&self) -> Result<usize, JournalError> {
        Ok(self.read().await?.waiting.len())
    }

    /// Why the last delivery failed.
    pub async fn failure(&self) -> Result<Option<String>, JournalError> {
        Ok(self.read().await?.failure)
    }

    /// Drops the waiting messages, and the failure with them.
    pub async fn clear(&self) -> Result<(), JournalError> {
        self.change(|stored| (stored.waiting, stored.failure) = (Vec::new(), None)).await
    }

    /// Stores messages, each with the key of its subject.
    pub async fn add(&self, messages: Vec<(String, T)>) -> Result<(), JournalError> {
        self.change(|Stored { waiting, .. }| {
            // the end is still sent, since a message whose answer was lost may have arrived
            waiting.retain(|(key, _)| !messages.iter().any(|(own, new)| own == key && new.cancels()));
            let old = waiting.len();
            waiting.extend(messages);
            let dropped = waiting.drain(..waiting.len().saturating_sub(MAX_WAITING).min(old)).count();
            if dropped > 0 {
                tracing::warn!("more than {MAX_WAITING} messages wait for one channel; dropped the oldest {dropped}");
            }
        })
        .await
    }

    /// Sends the waiting messages in order. A refused message blocks no other, and never follows a newer one with the same key.
    pub async fn deliver<F>(&self, send: impl Fn(T) -> F) -> Result<Delivery, JournalError>
    where
        F: Future<Output = Result<(), DeliveryFailure>>,
    {
        let clock = SystemClock::default();
        let mut delivery = Delivery::default();
        let mut refused = Vec::new();
        if self.waiting().await? == 0 {
            return Ok(delivery);
        }
        let _sending = lock(self.journal, &Digest::of_parts(["sending", &self.key]).to_string()).await?;
        loop {
            let Stored { not_before, waiting, .. } = self.read().await?;
            let pause = not_before.since(clock.now());
            if !pause.is_zero() && pause <= MAX_PAUSE {
                delivery.failure = Some(DeliveryFailure::RateLimited(pause));
                break;
            }
            let Some(at) = waiting.iter().position(|entry| !refused.contains(entry)) else { break };
            let entry = waiting[at].clone();
            let is_newest = at + 1 == waiting.len();
            let mut message = entry.1.clone();
            // pauses for each of many old messages would delay the new one
            let sent = if refused.is_empty() || is_newest {
                patiently(&mut message, &send).await
            } else {
                briefly(&mut message, &send).await
            };
            match &sent {
                Ok(()) | Err(DeliveryFailure::Undeliverable(_)) => {
                    delivery.sent += 1;
                    self.change(|stored| stored.remove(&entry)).await?;
                }
                Err(failure) => {
                    self.change(|stored| stored.keep(&entry, message.clone(), failure, clock.now())).await?;
                    refused.push((entry.0, message));
                }
            }
            let is_down = matches!(
                sent,
                Err(DeliveryFailure::Channel(_) | DeliveryFailure::Unavailable(_) | DeliveryFailure::RateLimited(_))
            );
            delivery.failure = sent.err().or(delivery.failure);
            if is_down {
                break;
            }
        }
        let failure = delivery.failure.as_ref().map(ToString::to_string);
        if (failure.is_some() || delivery.sent > 0) && failure != self.failure().await? {
            self.change(|stored| stored.failure = failure).await?;
        }
        Ok(Delivery { waiting: self.waiting().await?, ..delivery })
    }

    async fn read(&self) -> Result<Stored<T>, JournalError> {
        let stored = load(self.journal, KIND, &self.key).await?;
        Ok(stored.unwrap_or(Stored { not_before: Timestamp::default(), waiting: Vec::new(), failure: None }))
    }

    async fn change(&self, edit: impl FnOnce(&mut Stored<T>)) -> Result<(), JournalError> {
        let _lock = lock(self.journal, &self.key).await?;
        let mut stored = self.read().await?;
        edit(&mut stored);
        if stored.waiting.is_empty() && stored.failure.is_none() {
            return self.journal.remove(KIND, &self.key).await;
        }
        self.journal.put(KIND, &self.key, &serde_json::json!(stored)).await
    }
}

impl<T: QueuedMessage> Stored<T> {
    /// Removes a message that was sent, and older ones about the same.
    fn remove(&mut self, sent: &(String, T)) {
        if let Some(at) = self.waiting.iter().position(|entry| entry == sent) {
            self.waiting.extract_if(..=at, |(about, _)| *about == sent.0).for_each(drop);
        }
    }

    /// Keeps a failed message for its remaining recipients, and records a rate limit.
    fn keep(&mut self, failed: &(String, T), left: T, failure: &DeliveryFailure, now: Timestamp) {
        if let Some(entry) = self.waiting.iter_mut().find(|entry| **entry == *failed) {
            entry.1 = left;
        }
        if let DeliveryFailure::RateLimited(pause) = failure {
            let pause = i64::try_from(MAX_PAUSE.min(*pause).as_millis()).unwrap_or_default();
            self.not_before = Timestamp(now.0 + pause);
        }
    }
}

/// Reads a document. If it cannot be decoded, it counts as absent, so that it does not stop all later messages.
pub(super) async fn load<T: DeserializeOwned>(
    journal: &Journal,
    kind: &str,
    key: &str,
) -> Result<Option<T>, JournalError> {
    let decoded = journal.get(kind, key).await?.map(serde_json::from_value).transpose();
    Ok(decoded.inspect_err(|error| tracing::warn!("ignoring the stored {kind}: {error}")).unwrap_or_default())
}

/// Waits until no other process works on a document. Polls, so that the wait can be cancelled.
pub(super) async fn lock(journal: &Journal, key: &str) -> Result<JournalLock, JournalError> {
    loop {
        if let Some(lock) = journal.try_lock(LockName::Notify(key), "").await? {
            return Ok(lock);
        }
        while journal.holder(LockName::Notify(key)).await?.is_some() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}
