//! Retries a message within one delivery.

use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::failure::DeliveryFailure;
use super::message::{Message, MessageStatus, Topic};

/// The pauses after temporary failures.
const PAUSES: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(3), Duration::from_secs(6)];
/// After so long, a temporary failure is left to the next delivery.
const PATIENCE: Duration = Duration::from_secs(45);
/// The longest rate limit that is waited out, and how often for one message.
const MAX_WAIT: Duration = Duration::from_secs(30);
const MAX_WAITS: usize = 2;

/// A message that an outbox can hold.
pub trait QueuedMessage: Clone + PartialEq + Serialize + DeserializeOwned {
    /// Keeps further attempts from these recipients, who have it.
    fn spare(&mut self, _recipients: &[String]) {}

    /// Whether it makes the waiting messages about the same subject a false alarm.
    fn cancels(&self) -> bool {
        false
    }
}

impl QueuedMessage for serde_json::Value {}

impl QueuedMessage for Message {
    fn spare(&mut self, recipients: &[String]) {
        self.reached.extend_from_slice(recipients);
    }

    fn cancels(&self) -> bool {
        self.status == MessageStatus::Resolved && self.topics.contains(&Topic::Outage)
    }
}

/// Sends, tries again after temporary failures, and waits out short rate limits.
pub async fn patiently<T: QueuedMessage, F>(message: &mut T, send: impl Fn(T) -> F) -> Result<(), DeliveryFailure>
where
    F: Future<Output = Result<(), DeliveryFailure>>,
{
    with_pauses(message, send, &PAUSES).await
}

/// The same without another attempt after a temporary failure.
pub(super) async fn briefly<T: QueuedMessage, F>(message: &mut T, send: impl Fn(T) -> F) -> Result<(), DeliveryFailure>
where
    F: Future<Output = Result<(), DeliveryFailure>>,
{
    with_pauses(message, send, &[]).await
}

async fn with_pauses<T: QueuedMessage, F>(
    message: &mut T,
    send: impl Fn(T) -> F,
    pauses: &[Duration],
) -> Result<(), DeliveryFailure>
where
    F: Future<Output = Result<(), DeliveryFailure>>,
{
    let began = Instant::now();
    let mut pauses = pauses.iter().copied();
    let mut waits = 0;
    loop {
        let Err(failure) = send(message.clone()).await else { return Ok(()) };
        if let DeliveryFailure::Deferred { reached, .. } = &failure {
            message.spare(reached);
        }
        let pause = match failure {
            DeliveryFailure::RateLimited(pause) => {
                waits += 1;
                Some(pause).filter(|pause| *pause <= MAX_WAIT && waits <= MAX_WAITS)
            }
            DeliveryFailure::Unavailable(_) | DeliveryFailure::ServerError(_) | DeliveryFailure::Deferred { .. } => {
                let found = pauses.next();
                if began.elapsed() < PATIENCE { found } else { None }
            }
            DeliveryFailure::Channel(_) | DeliveryFailure::Message(_) | DeliveryFailure::Undeliverable(_) => None,
        };
        tokio::time::sleep(pause.ok_or(failure)?).await;
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    /// Counts the attempts when each takes `seconds` and fails with `failure`.
    async fn attempts(seconds: u64, failure: fn() -> DeliveryFailure) -> usize {
        let count = &Cell::new(0);
        let send = |_| async move {
            count.set(count.get() + 1);
            tokio::time::sleep(Duration::from_secs(seconds)).await;
            Err(failure())
        };
        assert!(patiently(&mut serde_json::Value::Null, send).await.is_err());
        count.get()
    }

    #[tokio::test(start_paused = true)]
    async fn only_temporary_failures_are_retried() {
        assert_eq!(attempts(0, || DeliveryFailure::Unavailable(String::new())).await, 4);
        assert_eq!(attempts(0, || DeliveryFailure::ServerError(String::new())).await, 4);
        assert_eq!(attempts(30, || DeliveryFailure::Unavailable(String::new())).await, 2);
        assert_eq!(attempts(0, || DeliveryFailure::RateLimited(MAX_WAIT)).await, 3);
        assert_eq!(attempts(0, || DeliveryFailure::RateLimited(MAX_WAIT * 2)).await, 1);
        assert_eq!(attempts(0, || DeliveryFailure::Channel(String::new())).await, 1);
        assert_eq!(attempts(0, || DeliveryFailure::Message(String::new())).await, 1);
    }
}
