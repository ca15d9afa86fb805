//! The runners of one connection. A runner serves one request at a time and none while its step runs, so what is asked
//! meanwhile goes to another one. At most [`RUNNERS`] for each user; sshd allows ten channels by default.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

use super::LinkError;
use super::channel::Opener;
use super::session::{RunnerOptions, Session};
use super::shells::Shells;
use crate::base::sync::Mutex;

/// Runners of one user that work at the same time.
const RUNNERS: usize = 3;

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
    terms: RunnerOptions,
    pub(super) shells: Shells,
    patience: Duration,
    /// Which boot of which machine it is.
    boot: String,
}

/// A runner that is ours until it is given back. Dropped, it is ended: after an error, or when the request was given up,
/// nobody knows where in its stream it stands.
pub(super) struct Lease {
    pub(super) session: Session,
    _permit: Option<OwnedSemaphorePermit>,
    _freed: Freed,
}

/// Tells who waits for a runner that one has come back, or is gone.
struct Freed(Arc<Notify>);

impl Drop for Freed {
    fn drop(&mut self) {
        self.0.notify_one();
    }
}

impl Pool {
    pub(super) fn new(first: Session, terms: RunnerOptions, shells: Shells, patience: Duration) -> Self {
        let boot = boot(&first);
        let pool = Self { users: Mutex::default(), terms, shells, patience, boot };
        pool.users.lock().entry(None).or_default().idle.push(first);
        pool
    }

    pub(super) fn run(&self) -> &str {
        &self.terms.run
    }

    /// A runner, as soon as one is free or may be opened.
    pub(super) async fn lease(&self, opener: &dyn Opener, user: &User) -> Result<Lease, LinkError> {
        let (permits, freed) = self.place(user);
        let permit =
            Arc::clone(&permits).acquire_owned().await.map_err(|_| LinkError::lost("the connection is closed"))?;
        loop {
            let session = match self.idle(user) {
                Some(session) => Ok(session),
                None => self.open(opener, user).await,
            };
            match session {
                Ok(session) => return Ok(Lease { session, _permit: Some(permit), _freed: Freed(freed) }),
                // A server may allow fewer channels than we would use: then take a runner that has come back meanwhile, or
                // wait for one that is in use.
                Err(LinkError::Channel { .. }) if self.has_idle(user) => {}
                Err(LinkError::Channel { .. }) if permits.available_permits() + 1 < RUNNERS => freed.notified().await,
                Err(error) => return Err(error),
            }
        }
    }

    /// A runner at once, above the limit: to cancel what the others do.
    pub(super) async fn extra(&self, opener: &dyn Opener, user: &User) -> Result<Lease, LinkError> {
        let session = match self.idle(user) {
            Some(session) => session,
            None => self.open(opener, user).await?,
        };
        Ok(Lease { session, _permit: None, _freed: Freed(self.place(user).1) })
    }

    /// A runner for what a run can do without. It costs no login and no password: either may need a person, and a
    /// password that is rejected once is not tried again.
    pub(super) async fn spare(&self, opener: &dyn Opener, user: &User) -> Result<Lease, LinkError> {
        if let Some(name) = user
            && self.shells.prompts(name).await
            && !self.has_idle(user)
        {
            return Err(LinkError::Channel { reason: "another shell needs a password".to_owned() });
        }
        self.extra(opener.without_login().unwrap_or(opener), user).await
    }

    /// Gives a runner back for the next request. One that is not where we think it is ends here.
    pub(super) fn put(&self, user: &User, lease: Lease) {
        // The permit is released after the runner is there, so that whoever waits for it finds it.
        let Lease { session, _permit, _freed } = lease;
        if session.in_step {
            self.users.lock().entry(user.clone()).or_default().idle.push(session);
        }
    }

    /// All idle runners, for the end.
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

    fn has_idle(&self, user: &User) -> bool {
        self.users.lock().get(user).is_some_and(|place| !place.idle.is_empty())
    }

    fn idle(&self, user: &User) -> Option<Session> {
        self.users.lock().get_mut(user)?.idle.pop()
    }

    async fn open(&self, opener: &dyn Opener, user: &User) -> Result<Session, LinkError> {
        let greet = |channel| Session::greet(channel, &self.terms, self.patience);
        let session = self.shells.open(opener, user.as_deref(), greet).await?;
        if boot(&session) != self.boot {
            // a further session may have a connection of its own, and an address may lead elsewhere the next time
            return Err(LinkError::lost("the host was restarted, or its address now leads to another machine"));
        }
        Ok(session)
    }
}

/// The machine's boot, without what only some users see of it.
fn boot(session: &Session) -> String {
    let id = &session.hello.facts.boot_id;
    id.split_once('.').map_or(id.as_str(), |(boot, _)| boot).to_owned()
}
