//! Pools the runners of one connection.
//!
//! A runner serves one request at a time and none while its step runs, so concurrent requests need more runners. Each user has
//! at most [`RUNNERS`]; sshd allows ten channels by default.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use super::LinkError;
use super::channel::Opener;
use super::session::{RunnerOptions, Session};
use super::shells::Shells;
use refloat_base::sync::Mutex;

/// The maximum number of concurrent runners per user.
const RUNNERS: usize = 3;

/// The maximum number of further runners of all users, each for one eager request.
const OVERFLOW: usize = 5;

type User = Option<String>;

struct UserSessions {
    permits: Arc<Semaphore>,
    freed: Arc<Notify>,
    idle: Vec<Session>,
}

impl Default for UserSessions {
    fn default() -> Self {
        Self { permits: Arc::new(Semaphore::new(RUNNERS)), freed: Arc::default(), idle: Vec::new() }
    }
}

/// The runners of one connection, by user; `None` is the login user.
pub(super) struct Pool {
    users: Mutex<HashMap<User, UserSessions>>,
    /// The first runner, once a request has timed out on it. It stays open, since an SSH connection ends with it.
    retired: Mutex<Option<Session>>,
    overflow: Semaphore,
    terms: RunnerOptions,
    pub(super) shells: Shells,
    patience: Duration,
    /// The boot ID that every runner must report.
    boot: String,
}

/// A borrowed runner. Dropping it ends the runner, since after an error or an abandoned request its stream position is unknown.
pub(super) struct Lease {
    pub(super) session: Session,
    _permit: Option<OwnedSemaphorePermit>,
    _freed: Freed,
}

/// Wakes a waiter when a runner is returned or dropped.
struct Freed(Arc<Notify>);

impl Drop for Freed {
    fn drop(&mut self) {
        self.0.notify_one();
    }
}

impl Pool {
    pub(super) fn new(mut first: Session, terms: RunnerOptions, shells: Shells, patience: Duration) -> Self {
        let boot = boot(&first);
        first.is_first = true;
        let overflow = Semaphore::new(OVERFLOW);
        let pool = Self { users: Mutex::default(), retired: Mutex::default(), overflow, terms, shells, patience, boot };
        pool.users.lock().entry(None).or_default().idle.push(first);
        pool
    }

    pub(super) fn run(&self) -> &str {
        &self.terms.run
    }

    /// Leases a runner as soon as one is idle or may be opened.
    pub(super) async fn lease(&self, opener: &dyn Opener, user: &User) -> Result<Lease, LinkError> {
        let (permits, freed) = self.place(user);
        // a failure also wakes the next waiter
        let freed = Freed(freed);
        loop {
            let permit =
                Arc::clone(&permits).acquire_owned().await.map_err(|_| LinkError::lost("the connection is closed"))?;
            let session = match self.idle(user) {
                Some(session) => Ok(session),
                None => self.open(opener, user).await,
            };
            let error = match session {
                Ok(session) => return Ok(Lease { session, _permit: Some(permit), _freed: freed }),
                Err(error) => error,
            };
            // a waiter must not count as busy, or two would wait for each other
            drop(permit);
            let is_busy = permits.available_permits() < RUNNERS;
            match error {
                // The server may allow fewer channels than the pool does. Take a runner that was returned meanwhile, or wait
                // for a busy one.
                LinkError::Channel { .. } if self.has_idle(user) => {}
                LinkError::Channel { .. } if is_busy => freed.0.notified().await,
                error => return Err(error),
            }
        }
    }

    /// Leases a runner at once, ignoring the limit, for example to cancel the work of the others.
    pub(super) async fn extra(&self, opener: &dyn Opener, user: &User) -> Result<Lease, LinkError> {
        let session = match self.idle(user) {
            Some(session) => session,
            None => self.open(opener, user).await?,
        };
        Ok(Lease { session, _permit: None, _freed: Freed(self.place(user).1) })
    }

    /// Leases a runner for optional requests. Never logs in or sends a password: either may need the operator, and a password
    /// that is rejected once is not tried again.
    pub(super) async fn spare(&self, opener: &dyn Opener, user: &User) -> Result<Lease, LinkError> {
        if let Some(name) = user
            && self.shells.prompts(name).await
            && !self.has_idle(user)
        {
            return Err(LinkError::Channel { reason: "another shell needs a password".to_owned() });
        }
        self.extra(opener.without_login().unwrap_or(opener), user).await
    }

    /// Opens a runner for one request if all of a user's are busy. `None` if the request must take its turn: like a spare one,
    /// this runner needs no login or password, and the server may refuse it.
    pub(super) async fn overflow(&self, opener: &dyn Opener, user: &User) -> Option<(Session, SemaphorePermit<'_>)> {
        if self.place(user).0.available_permits() > 0 {
            return None;
        }
        let permit = self.overflow.try_acquire().ok()?;
        if let Some(name) = user
            && self.shells.prompts(name).await
        {
            return None;
        }
        Some((self.open(opener.without_login().unwrap_or(opener), user).await.ok()?, permit))
    }

    /// Returns a runner to the pool, or stops using it if its stream may be out of sync.
    pub(super) fn put(&self, user: &User, lease: Lease) {
        // Release the permit only after the runner is back, so that the next waiter finds it.
        let Lease { session, _permit, _freed } = lease;
        if session.in_step && !session.timed_out {
            self.users.lock().entry(user.clone()).or_default().idle.push(session);
        } else if session.timed_out && session.is_first {
            *self.retired.lock() = Some(session);
        }
    }

    /// Takes all idle runners, for shutdown.
    pub(super) fn drain(&self) -> Vec<(User, Session)> {
        let mut users = self.users.lock();
        users
            .iter_mut()
            .flat_map(|(user, place)| place.idle.drain(..).map(|s| (user.clone(), s)).collect::<Vec<_>>())
            .collect()
    }

    fn place(&self, user: &User) -> (Arc<Semaphore>, Arc<Notify>) {
        let mut users = self.users.lock();
        let place = users.entry(user.clone()).or_default();
        (Arc::clone(&place.permits), Arc::clone(&place.freed))
    }

    pub(super) fn has_idle(&self, user: &User) -> bool {
        self.users.lock().get(user).is_some_and(|place| !place.idle.is_empty())
    }

    fn idle(&self, user: &User) -> Option<Session> {
        self.users.lock().get_mut(user)?.idle.pop()
    }

    async fn open(&self, opener: &dyn Opener, user: &User) -> Result<Session, LinkError> {
        let greet = |channel| Session::greet(channel, &self.terms, self.patience);
        let session = self.shells.open(opener, user.as_deref(), greet).await?;
        if boot(&session) != self.boot {
            // a further session may have its own connection, and the address may now lead to another machine
            return Err(LinkError::lost("the host was restarted, or its address now leads to another machine"));
        }
        Ok(session)
    }
}

/// The boot ID, without the suffix that only some users can see.
fn boot(session: &Session) -> String {
    let id = &session.hello.facts.boot_id;
    id.split_once('.').map_or(id.as_str(), |(boot, _)| boot).to_owned()
}
