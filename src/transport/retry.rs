//! Retries connections with jitter, so that hundreds of hosts behind one gateway do not retry in lockstep.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::LinkError;
use super::ssh_errors::Retry;
use refloat_base::ids;

/// The total number of attempts for a refused connection.
const REFUSED: u32 = 3;

/// Retries until success, a permanent error, or the deadline.
pub(super) async fn until<T, F>(deadline: Duration, connect: impl Fn() -> F) -> Result<T, LinkError>
where
    F: Future<Output = Result<T, (LinkError, Retry)>>,
{
    let deadline = Instant::now() + deadline;
    let mut attempt = 1;
    loop {
        let (error, again) = match connect().await {
            Ok(connected) => return Ok(connected),
            Err(failed) => failed,
        };
        match pause(again, attempt, random()) {
            Some(pause) if Instant::now() + pause < deadline => {
                tracing::debug!(attempt, %error, "trying again in {pause:?}");
                sleep(pause).await;
            }
            _ => return Err(error),
        }
        attempt += 1;
    }
}

/// The pause before the next attempt, or `None` to give up. `attempt` counts from 1; `random` is in 0..=65535.
pub(super) fn pause(again: Retry, attempt: u32, random: u16) -> Option<Duration> {
    let longest = match again {
        Retry::No => return None,
        Retry::Refused if attempt >= REFUSED => return None,
        Retry::Refused => 200,
        Retry::Busy => 100 << attempt.min(5),
    };
    // Between half and all of `longest`.
    Some(Duration::from_millis(longest / 2 + longest / 2 * u64::from(random) / 65_535))
}

/// A random number for the jitter.
pub(super) fn random() -> u16 {
    u16::from_str_radix(&ids::nonce()[..4], 16).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_may_pass_is_tried_again() {
        assert_eq!(pause(Retry::No, 1, 0), None);
        assert!(pause(Retry::Refused, 2, 0).is_some());
        assert_eq!(pause(Retry::Refused, 3, 0), None);
        assert_eq!(pause(Retry::Busy, 1, 0), Some(Duration::from_millis(100)));
        assert_eq!(pause(Retry::Busy, 1, u16::MAX), Some(Duration::from_millis(200)));
        assert_eq!(pause(Retry::Busy, 60, u16::MAX), Some(Duration::from_millis(3200)));
    }
}
