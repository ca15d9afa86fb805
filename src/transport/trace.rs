//! Logs connections and requests, in the spans `host` and `request`.
//!
//! A request is logged by its kind, never with its text, input, variables or output: those may hold secrets that no
//! redactor knows.

use std::time::Duration;

use tokio::time::{Instant, timeout};
use tracing::{Instrument as _, Level, debug, debug_span, enabled, trace};

use super::LinkError;
use refloat_base::BoxFuture;
use refloat_base::clock::millis;

/// The interval between log lines for a pending connection.
const REMINDER: Duration = Duration::from_secs(2);

type Pending<'a, T> = BoxFuture<'a, Result<T, LinkError>>;

/// Logs the duration and result of a connection attempt.
pub(super) fn connection<'a, T: 'a>(host: &str, mut connecting: Pending<'a, T>) -> Pending<'a, T> {
    let logged = async move {
        let started = Instant::now();
        loop {
            let Ok(connected) = timeout(REMINDER, &mut connecting).await else {
                debug!(millis = millis(started.elapsed()), "still connecting");
                continue;
            };
            match &connected {
                Ok(_) => debug!(millis = millis(started.elapsed()), "the shell answered"),
                Err(error) => debug!(millis = millis(started.elapsed()), %error, "cannot connect"),
            }
            return connected;
        }
    };
    Box::pin(logged.instrument(debug_span!("host", name = %host)))
}

/// Logs a request, and the `summary` of its answer.
pub(super) fn request<'a, T: 'a>(
    host: &str,
    (kind, what): (&str, &str),
    answer: Pending<'a, T>,
    summary: fn(&T) -> String,
) -> Pending<'a, T> {
    if !enabled!(Level::DEBUG) {
        return answer;
    }
    let span = debug_span!("host", name = %host).in_scope(|| debug_span!("request", %kind, %what));
    let logged = async move {
        let started = Instant::now();
        trace!("sent");
        let answer = answer.await;
        match &answer {
            Ok(answer) => trace!(millis = millis(started.elapsed()), "{}", summary(answer)),
            Err(error) => debug!(millis = millis(started.elapsed()), %error, "failed"),
        }
        answer
    };
    Box::pin(logged.instrument(span))
}
