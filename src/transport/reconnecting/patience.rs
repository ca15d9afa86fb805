//! How long a request waits for a link that is lost, and what is told meanwhile.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::super::error::words;
use super::super::link::Notice;
use super::super::outage::{Outage, State};
use super::ReconnectingLink;
use crate::base::ids::UnitKey;

/// For what only looks, from the beginning of the outage; later it waits a moment only.
const LOOK: Duration = Duration::from_secs(10);
const MOMENT: Duration = Duration::from_secs(1);

/// The same while the host answers and cuts logins off: the pauses between attempts alone take longer than [`LOOK`].
const CUT_OFF: Duration = Duration::from_secs(40);

/// After a person has asked for the end of the work, and at the end of the run.
pub(super) const HURRY: Duration = Duration::from_secs(5);

/// After so long an operator wants to know how much longer it may take.
const LONG: Duration = Duration::from_secs(10);

/// How long a request waits for the link.
#[derive(Clone, Copy)]
pub(super) enum Until<'a> {
    /// Of the work under a key.
    Work(Instant, &'a UnitKey),
    Look,
    At(Instant),
}

impl ReconnectingLink {
    /// Ends when the link is not waited for any more.
    pub(super) async fn patience(&self, until: Until<'_>) {
        match until {
            Until::At(end) => sleep_until(end).await,
            Until::Look => {
                let State::Down(Outage { since, .. }) = self.line.state() else { return };
                sleep_until((since + LOOK).max(Instant::now() + MOMENT)).await;
                let mut states = self.line.watch();
                let is_gone = states.wait_for(|state| matches!(state, State::Down(outage) if !outage.may_pass()));
                let _ = timeout_at(since + CUT_OFF, is_gone).await;
            }
            Until::Work(end, key) => {
                let mut hurried = self.hurried.subscribe();
                let hurried = async {
                    let _ = hurried.wait_for(|keys| keys.contains(&key.to_string())).await;
                    sleep(HURRY).await;
                };
                let told = async {
                    sleep(LONG).await;
                    if let State::Down(outage) = self.line.state()
                        && !self.awaited.swap(true, Ordering::SeqCst)
                    {
                        let more = words(end.saturating_duration_since(Instant::now()));
                        let how = format!("{outage}; waiting up to {more} more");
                        self.tell(Notice::Still { how });
                    }
                    std::future::pending::<()>().await;
                };
                tokio::select! {
                    _ = timeout_at(end, told) => {}
                    () = hurried => {}
                }
            }
        }
    }
}
