//! The times without a link: who waits, who connects again, and what is known meanwhile.
//!
//! One task for each host connects again, as long as somebody waits for it. It belongs to no request: a request that is
//! not looked at for a while (its caller waits for something else) holds up nobody.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use super::error::words;
use super::knocks::{AFTER_FAILED_LOGIN, AFTER_NO_LOGIN};
use super::ssh_errors::{Retry, is_failed_login, was_cut_off};
use super::{HostAddr, Link, LinkError, Transport, retry};
use crate::base::sync::Mutex;
use crate::base::task;

/// How long the task goes on when nobody waits: who asks every second finds it still there.
const LINGER: Duration = Duration::from_secs(10);

/// A link that was lost sooner than this was not worth much: the next one is not made at once.
const STEADY: Duration = Duration::from_secs(5);

/// What is known of a link.
#[derive(Clone)]
pub(super) enum State {
    /// It stands, as far as anybody knows.
    Up(Arc<dyn Link>),
    /// It does not.
    Down(Outage),
}

/// A time without a link.
#[derive(Clone, Debug)]
pub(super) struct Outage {
    pub since: Instant,
    pub why: String,
    /// How often the host was connected to again, in vain.
    tries: u32,
    /// What the last of them said.
    last: Option<LinkError>,
    /// Nobody tries again: what was said will be said again.
    pub hopeless: bool,
}

impl Outage {
    /// Whether nothing says yet that the host is gone: there was no attempt, or the last one was cut off.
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

/// The connection to one host, through all its outages.
pub(super) struct HostConnection {
    transport: Arc<dyn Transport>,
    host: HostAddr,
    state: watch::Sender<State>,
    wanted: Mutex<Wanted>,
}

/// Who wants the link back.
struct Wanted {
    waiting: usize,
    last: Instant,
    /// The link that was lost last was made then.
    made: Instant,
    /// How many links in a row were lost so soon.
    short: u32,
    /// No attempt before then: sshd has counted the last one against us.
    earliest: Instant,
    task: Option<tokio::task::AbortHandle>,
    /// As whom links of this run have worked.
    users: Vec<Option<String>>,
    /// With what they have locked the host.
    token: Option<String>,
}

/// Somebody who waits. Dropped, he waits no more.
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

    /// Says that a link is lost. `true` for the first one who says so.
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

    /// Has the link made again, as long as the waiter is there.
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

    /// Nobody tries any more.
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

    async fn heal(self: Arc<Self>) {
        let mut tries = {
            let mut wanted = self.wanted.lock();
            wanted.short = if wanted.made.elapsed() < STEADY { wanted.short + 1 } else { 0 };
            wanted.short
        };
        loop {
            if let Some(pause) = retry::pause(Retry::Busy, tries, retry::random()).filter(|_| tries > 0) {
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
                    wanted.task = None;
                    // under the lock, or who comes between the two would have it made once more
                    self.state.send_replace(State::Up(link));
                    return;
                }
                Err(error) => error,
            };
            tracing::debug!(host = self.host.name, tries, %error, "not reconnected yet");
            // another key is for a person to look at, not to be tried again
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
