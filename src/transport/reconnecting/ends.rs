//! Locking, cancellation and shutdown of a reconnecting link.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::super::outage::State;
use super::super::{ClaimCleanup, Link, LinkError, LockResult, LockTicket};
use super::ReconnectingLink;
use super::patience::{HURRY, Until};
use refloat_base::ids::UnitKey;

/// The time that a cancellation may take on a busy host, on top of its grace period.
const ENDING: Duration = Duration::from_secs(20);

impl ReconnectingLink {
    pub(super) async fn do_lock(&self, ticket: &LockTicket) -> Result<LockResult, LinkError> {
        *self.unlocked.lock() = Some(ticket.clone());
        let locked = self.looks(move |link| Box::pin(async move { link.lock(ticket).await })).await?;
        if !matches!(locked, LockResult::Held(_)) {
            self.locked(ticket);
        }
        Ok(locked)
    }

    /// Takes the lock if an earlier attempt failed.
    pub(super) async fn lock_first(&self, link: &Arc<dyn Link>) -> Result<(), LinkError> {
        let Some(ticket) = self.unlocked.lock().clone() else { return Ok(()) };
        match link.lock(&ticket).await? {
            LockResult::Held(holder) => Err(LinkError::NotStarted { reason: holder.to_string() }),
            LockResult::Taken | LockResult::Over { .. } => {
                self.locked(&ticket);
                Ok(())
            }
        }
    }

    fn locked(&self, ticket: &LockTicket) {
        self.line.holds(&ticket.token);
        *self.unlocked.lock() = None;
    }

    pub(super) async fn do_cancel(&self, key: &UnitKey, grace: Duration) -> Result<(), LinkError> {
        self.hurried.send_if_modified(|keys| keys.insert(key.to_string()));
        loop {
            let link = self.link(Until::At(Instant::now() + HURRY)).await?;
            let silent = |_| Err(LinkError::lost("the host does not answer"));
            match timeout(grace + ENDING, link.cancel(key, grace)).await.unwrap_or_else(silent) {
                Err(LinkError::Lost { reason }) => self.lost(&link, reason),
                answer => return answer,
            }
        }
    }

    /// Finishes the link. If it is down and there is anything to remove or free, waits briefly for a new one.
    pub(super) async fn do_finish(&self, claims: ClaimCleanup) -> bool {
        self.ended.store(true, Ordering::SeqCst);
        let mut told = false;
        if let State::Up(link) = self.line.state() {
            told = link.finish(claims).await;
            if !told {
                self.line.lost(&link, "it did not answer at the end of the run".to_owned());
            }
        }
        if !told && claims != ClaimCleanup::Keep {
            let waiter = self.line.wait();
            let mut states = self.line.watch();
            let _ = timeout(HURRY, states.wait_for(|state| matches!(state, State::Up(_)))).await;
            drop(waiter);
            if let State::Up(link) = self.line.state() {
                told = link.finish(claims).await;
            }
        }
        self.line.end();
        told
    }
}
