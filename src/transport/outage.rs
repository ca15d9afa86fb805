//! Tracks the outages of a host's link, and reconnects.
//!
//! One task per host reconnects for as long as any request waits. The task belongs to no request, so a request that is not
//! being polled blocks no other.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use super::error::words;
use super::knocks::{AFTER_FAILED_LOGIN, AFTER_NO_LOGIN};
use super::ssh_errors::{Retry, is_failed_login, was_cut_off};
use super::{HostAddr, Link, LinkError, Transport, retry};
use refloat_base::sync::Mutex;
use refloat_base::task;

/// How long the task continues without waiters, so that a caller that polls every second keeps it alive.
const LINGER: Duration = Duration::from_secs(10);

/// A link that is lost sooner than this counts as unstable, and reconnecting backs off.
const STEADY: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(super) enum State {
    /// The link is not known to be lost.
    Up(Arc<dyn Link>),
    Down(Outage),
}

/// A period without a link.
#[derive(Clone, Debug)]
pub(super) struct Outage {
    pub since: Instant,
    pub why: String,
    /// The number of failed reconnection attempts.
    tries: u32,
    /// The error of the last attempt.
    last: Option<LinkError>,
    /// Whether reconnecting has stopped because the error is permanent.
    pub hopeless: bool,
}

impl Outage {
    /// Whether the host may still be there: no attempt has finished yet, or the last one was cut off.
    pub(super) fn may_pass(&self) -> bool {
        self.last.as_ref().is_none_or(was_cut_off)
    }
}

impl fmt::Display for Outage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} ago)", self.why, words(self.since.elapsed()))?;
        match (&self.last, self.tries) {
            (None, _) => write!(f, "; not reconnected yet"),
            (Some(last), 1) => write!(f, "; reconnecting failed: {last}"),
            (Some(last), tries) => write!(f, "; reconnecting failed {tries} times: {last}"),
        }
    }
}

/// The connection to one host, across outages.
pub(super) struct HostConnection {
    transport: Arc<dyn Transport>,
    host: HostAddr,
    state: watch::Sender<State>,
    wanted: Mutex<Wanted>,
}

/// The waiters for a link, and the state needed to reconnect it.
struct Wanted {
    waiting: usize,
    last: Instant,
    /// The time at which the latest link was made.
    made: Instant,
    /// The number of consecutive links lost within `STEADY`.
    short: u32,
    /// The earliest time for the next attempt, after sshd penalized the last one.
    earliest: Instant,
    task: Option<tokio::task::AbortHandle>,
    /// The users that this run's links have worked as.
    users: Vec<Option<String>>,
    /// Whether they share the lock with other logins.
    shares_lock: bool,
    /// The token with which they locked the host.
    token: Option<String>,
}

/// Counts as a waiter until dropped.
pub(super) struct Waiter<'a>(&'a HostConnection);

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let mut wanted = self.0.wanted.lock();
        wanted.waiting -= 1;
        wanted.last = Instant::now();
    }
}

impl HostConnection {
    pub(super) fn new(transport: Arc<dyn Transport>, host: HostAddr, link: Arc<dyn Link>) -> Arc<Self> {
        let now = Instant::now();
        let wanted = Wanted {
            waiting: 0,
            last: now,
            made: now,
            short: 0,
            earliest: now,
            task: None,
            users: Vec::new(),
            shares_lock: false,
            token: None,
        };
        Arc::new(Self { transport, host, state: watch::Sender::new(State::Up(link)), wanted: Mutex::new(wanted) })
    }

    pub(super) fn state(&self) -> State {
        self.state.borrow().clone()
    }

    pub(super) fn watch(&self) -> watch::Receiver<State> {
        self.state.subscribe()
    }

    /// Marks a link as lost. Returns `true` only for the first report.
    pub(super) fn lost(&self, link: &Arc<dyn Link>, why: String) -> bool {
        self.state.send_if_modified(|state| {
            let new = matches!(state, State::Up(up) if Arc::ptr_eq(up, link));
            if new {
                tracing::debug!(host = self.host.name, %why, "connection lost");
                let outage = Outage { since: Instant::now(), why, tries: 0, last: None, hopeless: false };
                *state = State::Down(outage);
            }
            new
        })
    }

    /// Keeps reconnecting for as long as the returned waiter lives.
    pub(super) fn wait(self: &Arc<Self>) -> Waiter<'_> {
        let mut wanted = self.wanted.lock();
        wanted.waiting += 1;
        let idle = wanted.task.as_ref().is_none_or(tokio::task::AbortHandle::is_finished);
        if idle && matches!(*self.state.borrow(), State::Down(_)) {
            wanted.task = Some(task::spawn(Arc::clone(self).heal()).abort_handle());
        }
        drop(wanted);
        Waiter(self)
    }

    /// Stops reconnecting.
    pub(super) fn end(&self) {
        if let Some(task) = self.wanted.lock().task.take() {
            task.abort();
        }
    }

    pub(super) fn worked_as(&self, user: Option<&str>) {
        let user = user.map(str::to_owned);
        let mut wanted = self.wanted.lock();
        if !wanted.users.contains(&user) {
            wanted.users.push(user.clone());
        }
        drop(wanted);
        if let State::Up(link) = self.state() {
            link.worked_as(user.as_deref());
        }
    }

    pub(super) fn holds(&self, token: &str) {
        self.wanted.lock().token = Some(token.to_owned());
        if let State::Up(link) = self.state() {
            link.holds(token);
        }
    }

    pub(super) fn share_lock(&self) {
        self.wanted.lock().shares_lock = true;
        if let State::Up(link) = self.state() {
            link.share_lock();
        }
    }

    async fn heal(self: Arc<Self>) {
        let mut tries = {
            let mut wanted = self.wanted.lock();
            wanted.short = if wanted.made.elapsed() < STEADY { wanted.short + 1 } else { 0 };
            wanted.short
        };
        loop {
            if let Some(pause) = retry::pause(Retry::Busy, tries, retry::random())
                && tries > 0
            {
                tokio::time::sleep(pause).await;
            }
            let earliest = self.wanted.lock().earliest;
            if earliest > Instant::now() {
                let wait = earliest.saturating_duration_since(Instant::now());
                tracing::debug!(host = self.host.name, "waiting {wait:.1?}, so that sshd does not ban this machine");
                tokio::time::sleep_until(earliest).await;
            }
            tries += 1;
            let connected = self.transport.connect(&self.host).await;
            let mut wanted = self.wanted.lock();
            let unwanted = wanted.waiting == 0 && wanted.last.elapsed() > LINGER;
            let error = match connected {
                Ok(link) => {
                    wanted.made = Instant::now();
                    wanted.users.iter().for_each(|user| link.worked_as(user.as_deref()));
                    wanted.token.iter().for_each(|token| link.holds(token));
                    if wanted.shares_lock {
                        link.share_lock();
                    }
                    wanted.task = None;
                    // publish under the lock, or a waiter arriving in between would start another reconnect
                    self.state.send_replace(State::Up(link));
                    return;
                }
                Err(error) => error,
            };
            tracing::debug!(host = self.host.name, tries, %error, "not reconnected yet");
            // a changed host key needs the operator, not a retry
            let hopeless = matches!(error, LinkError::HostKey { .. });
            if hopeless {
                wanted.earliest = Instant::now() + AFTER_NO_LOGIN;
            } else if is_failed_login(&error) {
                wanted.earliest = Instant::now() + AFTER_FAILED_LOGIN;
            }
            if hopeless || unwanted {
                wanted.task = None;
            }
            drop(wanted);
            self.state.send_modify(|state| {
                if let State::Down(outage) = state {
                    outage.tries += 1;
                    outage.last = Some(error);
                    outage.hopeless = hopeless;
                }
            });
            if hopeless || unwanted {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_says_since_when_and_what_was_tried() {
        let mut outage =
            Outage { since: Instant::now(), why: "reset".to_owned(), tries: 0, last: None, hopeless: false };
        assert_eq!(outage.to_string(), "reset (0s ago); not reconnected yet");
        outage.last = Some(LinkError::Unreachable { reason: "refused".to_owned() });
        outage.tries = 3;
        let said = "reset (0s ago); reconnecting failed 3 times: unreachable: refused";
        assert_eq!(outage.to_string(), said);
        assert_eq!(words(Duration::from_secs(190)), "3m 10s");
    }
}
