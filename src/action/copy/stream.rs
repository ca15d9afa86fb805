//! Streams the bytes of a copy, and reports progress.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::ActionError;
use crate::words::seconds;
use refloat_base::words::bytes;
use refloat_transport::{BulkStream, CommandAnswer, LinkError};

/// The interval between progress checks.
const TICK: Duration = Duration::from_millis(500);

/// The number of bytes that have arrived.
pub(super) type Moved = Arc<AtomicU64>;

#[derive(Debug)]
pub(super) enum Relayed {
    /// The receiver got all bytes, or stopped reading.
    Receiver(Result<CommandAnswer, LinkError>),
    /// The sender failed, or its file shrank.
    Sender(Result<CommandAnswer, LinkError>),
    /// The file grew.
    Longer,
}

/// Pipes the sender's output to the receiver, which expects `size` bytes. Buffers one block at a time, and inspects none.
pub(super) async fn relay(
    mut sender: Box<dyn BulkStream>,
    mut receiver: Box<dyn BulkStream>,
    size: u64,
    moved: Moved,
) -> Relayed {
    let mut block = Vec::new();
let mut sent = 0;
    loop {
        if let Err(error) = sender.next_block(&mut block).await {
            return Relayed::Sender(Err(error));
        }
        sent += block.len() as u64;
        if block.is_empty() {
            return match sender.end().await {
                Ok(answer) if answer.exit == 0 && sent == size => Relayed::Receiver(receiver.end().await),
                other => Relayed::Sender(other),
            };
        }
        if sent > size {
            return Relayed::Longer;
        }
        if !receiver.feed(&block).await {
            return Relayed::Receiver(receiver.end().await);
        }
        moved.store(sent, Ordering::Relaxed);
    }
}

/// Follows a local copy command, which periodically prints its byte count.
pub(super) async fn count(mut copier: Box<dyn BulkStream>, moved: Moved) -> Result<CommandAnswer, LinkError> {
    loop {
        let lines = copier.next().await?;
        if lines.is_empty() {
            return copier.end().await;
        }
        if let Some(count) = String::from_utf8_lossy(&lines).lines().last().and_then(|line| line.parse().ok()) {
            moved.fetch_max(count, Ordering::Relaxed);
        }
    }
}

/// Awaits a transfer of `size` bytes and reports its progress. Times out only if no byte arrives for `idle`.
pub(super) async fn watch<T>(
    transfer: impl Future<Output = T>,
    (moved, size): (&AtomicU64, u64),
    idle: Duration,
    tell: impl Fn(&str),
) -> Result<T, ActionError> {
    tokio::pin!(transfer);
    let began = Instant::now();
    let mut known = 0;
let mut since = began;
    loop {
        tokio::select! {
            biased;
            ended = &mut transfer => return Ok(ended),
            () = sleep(TICK) => {}
        }
        let now = moved.load(Ordering::Relaxed);
        if now != known {
            (known, since) = (now, Instant::now());
        }
        if since.elapsed() >= idle {
            let reason = format!("no progress for {}, at {} of {}", seconds(idle), bytes(now), bytes(size));
            return Err(ActionError::TimedOut {
                after: Duration::from_secs(began.elapsed().as_secs()),
                reason,
                printed: Box::default(),
            });
        }
        tell(&progress(now, size, began.elapsed()));
    }
}

/// `1.0 GiB of 2.0 GiB (50%), 102.4 MiB/s, 10s left`.
fn progress(moved: u64, size: u64, taken: Duration) -> String {
    let percent = (u128::from(moved) * 100).checked_div(size.into()).unwrap_or(100);
    let line = format!("{} of {} ({percent}%)", bytes(moved), bytes(size));
    let rate = u64::try_from(u128::from(moved) * 1000 / taken.as_millis().max(1)).unwrap_or(u64::MAX);
    if rate == 0 {
        return line;
    }
    let left = size.saturating_sub(moved).div_ceil(rate);
    let left = if left < 120 { left } else { left.next_multiple_of(60) };
    format!("{line}, {}/s, {} left", bytes(rate), seconds(Duration::from_secs(left)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const IDLE: Duration = Duration::from_mins(5);

    #[test]
    fn progress_has_the_rate_and_the_time_left() {
        let after = |moved, secs| progress(moved, 2 << 30, Duration::from_secs(secs));
        assert_eq!(after(0, 1), "0 bytes of 2.0 GiB (0%)");
        assert_eq!(after(1 << 30, 8), "1.0 GiB of 2.0 GiB (50%), 128.0 MiB/s, 8s left");
        assert_eq!(after(1 << 20, 1), "1.0 MiB of 2.0 GiB (0%), 1.0 MiB/s, 35m left");
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_transfer_outlasts_the_timeout() {
        let moved = AtomicU64::new(0);
        let slow = async {
            for _ in 0..5 {
                sleep(Duration::from_mins(4)).await;
                moved.fetch_add(1, Ordering::Relaxed);
            }
        };
        watch(slow, (&moved, 5), IDLE, |_| {}).await.expect("it has made progress");
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_transfer_ends() {
        let stalled = watch(std::future::pending::<()>(), (&AtomicU64::new(3), 5), IDLE, |_| {}).await;
        let error = stalled.expect_err("no byte arrives").to_string();
        assert!(error.ends_with("no progress for 5m, at 3 bytes of 5 bytes"), "{error}");
    }
}
