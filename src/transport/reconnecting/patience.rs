//! Decides how long a request waits for a lost link, and notifies the operator meanwhile.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::super::error::words;
use super::super::link::LinkNotice;
use super::super::outage::{Outage, State};
use super::ReconnectingLink;
use refloat_base::ids::UnitKey;

/// The wait of a read-only request, from the start of the outage. Later reads wait only for `MOMENT`.
const LOOK: Duration = Duration::from_secs(10);
const MOMENT: Duration = Duration::from_secs(1);

/// The longer wait while the host answers but cuts off logins: the pauses between attempts alone exceed [`LOOK`].
const CUT_OFF: Duration = Duration::from_secs(40);

/// The shortest wait of work, which is one attempt to connect.
const ATTEMPT: Duration = Duration::from_secs(5);

/// The wait after a cancellation, and at the end of the run.
pub(super) const HURRY: Duration = Duration::from_secs(5);

/// The delay before the operator is notified of the remaining wait.
const LONG: Duration = Duration::from_secs(10);

/// The deadline for waiting on a link.
#[derive(Clone, Copy)]
pub(super) enum Until<'a> {
    /// The deadline of claimed work, the longest outage that it waits for, and its key.
    Work(Instant, Option<Duration>, &'a UnitKey),
    Look,
    At(Instant),
}

impl ReconnectingLink {
    /// Returns when it is time to stop waiting for the link.
    pub(super) async fn patience(&self, until: Until<'_>) {
        match until {
            Until::At(end) => sleep_until(end).await,
            Until::Look => self.outage_exceeds(LOOK, MOMENT).await,
            Until::Work(end, within, key) => {
                let mut hurried = self.hurried.subscribe();
                let hurried = async {
                    let _ = hurried.wait_for(|keys| keys.contains(&key.to_string())).await;
                    sleep(HURRY).await;
                };
                let told = async {
                    sleep(LONG).await;
                    if let State::Down(outage) = self.line.state()
                        && within.is_none_or(|within| within > LONG)
                        && !self.awaited.swap(true, Ordering::SeqCst)
                    {
                        let end = within.map_or(end, |within| end.min(outage.since + within));
                        let more = words(end.saturating_duration_since(Instant::now()));
                        let how = format!("{outage}; waiting up to {more} more");
                        self.tell(LinkNotice::Still { how });
                    }
                    std::future::pending::<()>().await;
                };
                tokio::select! {
                    _ = timeout_at(end, told) => {}
                    () = hurried => {}
                    () = self.outage_exceeds(within.unwrap_or_default(), ATTEMPT), if within.is_some() => {}
                }
            }
        }
    }

    /// Returns once the link has been down for `limit`, and after `least` at the earliest.
    async fn outage_exceeds(&self, limit: Duration, least: Duration) {
        let State::Down(Outage { since, .. }) = self.line.state() else { return };
        sleep_until((since + limit).max(Instant::now() + least)).await;
        let mut states = self.line.watch();
        let is_gone = states.wait_for(|state| matches!(state, State::Down(outage) if !outage.may_pass()));
        let _ = timeout_at(since + CUT_OFF, is_gone).await;
    }
}
