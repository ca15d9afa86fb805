//! A link that outlives its connection.
//!
//! When a connection is lost, the host is connected to again and the same request is sent under the same key: the host
//! starts what it never started and attaches to what it did, so the answer is exact. What cannot be had until the work's
//! own deadline is [`LinkError::Lost`], and says since when and what was tried. Requests that only look are asked again,
//! for a short while: who waits for a state asks again anyway.
//!
//! Deadlines are measured on a clock that stands still while this machine sleeps; the timeout of a step is the host's to
//! keep, by its own uptime. So a laptop that was closed is not a step that was too slow.

mod ends;
mod patience;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

use super::host_reader::{Answer, Command, Dialed, HostReader, Port};
use super::knocks::{Debts, Knocks};
use super::link::{Bulk, Claims, Facts, Link, Notice, Record, Tail, Tell};
use super::lock::{Locked, Ticket};
use super::outage::{HostConnection, State};
use super::work::{Done, Started, Work};
use super::{HostAddr, LinkError, Transport, Via, ports};
use crate::base::BoxFuture;
use crate::base::ids::UnitKey;
use crate::base::permit::Permit;
use crate::base::sync::Mutex;

use patience::Until;

/// When its own time is up, work gets so long to be reached again: a loss is noticed late.
const RETURN: Duration = Duration::from_mins(1);

/// On how many links a look is tried: it could be what ends them.
const LINKS: usize = 5;

/// A transport whose links reconnect.
pub struct Reconnecting(Arc<dyn Transport>, Debts);

impl Reconnecting {
    pub fn new(transport: Arc<dyn Transport>) -> Self {
        Self(transport, Debts::default())
    }
}

impl Transport for Reconnecting {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            let link = self.0.connect(host).await?;
            let facts = link.facts().clone();
            let line = HostConnection::new(Arc::clone(&self.0), host.clone(), link);
            let (back, awaited, ended) = (AtomicBool::new(true), AtomicBool::new(false), AtomicBool::new(false));
            let told = OnceLock::new();
            let (name, hurried, unlocked) = (host.name.clone(), watch::Sender::default(), Mutex::new(None));
            // what a command enters makes none for anybody, and nobody expects it to
            let forbids = AtomicBool::new(host.connect.via != Via::Ssh);
            let knocks = Knocks::new(host, &self.1);
            let healed =
                ReconnectingLink { name, facts, line, hurried, back, awaited, told, unlocked, ended, forbids, knocks };
            Ok(Arc::new(healed) as Arc<dyn Link>)
        })
    }
}

struct ReconnectingLink {
    name: String,
    facts: Facts,
    line: Arc<HostConnection>,
    /// Keys whose work is to end: nobody waits long for their hosts.
    hurried: watch::Sender<BTreeSet<String>>,
    /// It was told that the link is back.
    back: AtomicBool,
    /// It was told how long it is waited for.
    awaited: AtomicBool,
    told: OnceLock<Tell>,
    /// The lock that it still has to take before it claims anything.
    unlocked: Mutex<Option<Ticket>>,
    ended: AtomicBool,
    /// It was told that no connections are made there.
    forbids: AtomicBool,
    knocks: Knocks,
}

impl ReconnectingLink {
    fn tell(&self, notice: Notice) {
        if let Some(tell) = self.told.get() {
            tell(&self.name, notice);
        }
    }

    /// The link, when it stands or stands again in time.
    async fn link(&self, until: Until<'_>) -> Result<Arc<dyn Link>, LinkError> {
        let mut states = self.line.watch();
        let _waiter = match self.line.state() {
            State::Up(link) => return Ok(self.up(link)),
            State::Down(_) if self.ended.load(Ordering::SeqCst) => {
                return Err(LinkError::lost("the connection is closed"));
            }
            State::Down(_) => self.line.wait(),
        };
        let known = states.wait_for(|state| !matches!(state, State::Down(outage) if !outage.hopeless));
        let state = tokio::select! {
            known = known => known.map_or_else(|_| self.line.state(), |state| state.clone()),
            () = self.patience(until) => self.line.state(),
        };
        match state {
            State::Up(link) => Ok(self.up(link)),
            State::Down(outage) => Err(LinkError::lost(outage.to_string())),
        }
    }

    /// It stands, and the operator hears of it.
    fn up(&self, link: Arc<dyn Link>) -> Arc<dyn Link> {
        if !self.back.swap(true, Ordering::SeqCst) {
            self.tell(Notice::Back);
        }
        link
    }

    fn lost(&self, link: &Arc<dyn Link>, why: String) {
        if self.line.lost(link, why.clone()) {
            self.back.store(false, Ordering::SeqCst);
            self.awaited.store(false, Ordering::SeqCst);
            self.tell(Notice::Lost { why });
        }
    }

    async fn do_claim(
        &self,
        permit: &Permit,
        work: &Work,
        mut started: Option<oneshot::Sender<Started>>,
    ) -> Result<Done, LinkError> {
        let mut work = work.clone();
        let end = Instant::now() + work.timeout.saturating_add(work.grace).saturating_add(RETURN);
        let mut sent = false;
        if let Some(user) = &work.user {
            // whoever cancels it over another link has to look there
            self.line.worked_as(Some(user));
        }
        loop {
            let link = match self.link(Until::Work(end, permit.key())).await {
                Ok(link) => link,
                Err(LinkError::Lost { reason }) if !sent => return Err(LinkError::Unreachable { reason }),
                Err(error) => return Err(error),
            };
            if let Err(error) = self.lock_first(&link).await {
                match error {
                    LinkError::Lost { reason } if Instant::now() < end => {
                        self.lost(&link, reason);
                        continue;
                    }
                    error => return Err(error),
                }
            }
            sent = true;
            let may_have_begun = work.boot.is_some();
            // what may have been started on one boot of the host is not started on the next
            work.boot.get_or_insert_with(|| link.facts().boot_id.clone());
            match once(&*link, permit, &work, &mut started).await {
                // only a runner of that user can tell what became of it
                Err(error @ (LinkError::SudoRefused { .. } | LinkError::Password { .. })) if may_have_begun => {
                    return Err(LinkError::lost(format!("after reconnecting, {error}")));
                }
                Err(LinkError::Lost { reason }) if Instant::now() < end => self.lost(&link, reason),
                answer => return answer,
            }
        }
    }

    /// What only looks, again on the next link when this one was lost under it.
    async fn looks<'a, T>(
        &'a self,
        ask: impl Fn(Arc<dyn Link>) -> BoxFuture<'a, Result<T, LinkError>>,
    ) -> Result<T, LinkError> {
        for _ in 1..LINKS {
            let link = self.link(Until::Look).await?;
            match ask(Arc::clone(&link)).await {
                Err(LinkError::Lost { reason }) if !self.ended.load(Ordering::SeqCst) => self.lost(&link, reason),
                answer => return answer,
            }
        }
        // that this one is lost, too, is found out by whoever asks next
        ask(self.link(Until::Look).await?).await
    }
}

/// One request on one link. `started` is told once, by whichever link hears it first.
async fn once(
    link: &dyn Link,
    permit: &Permit,
    work: &Work,
    started: &mut Option<oneshot::Sender<Started>>,
) -> Result<Done, LinkError> {
    if started.is_none() {
        return link.claim(permit, work, None).await;
    }
    let (tell, told) = oneshot::channel();
    let forward = async {
        if let Ok(heard) = told.await
            && let Some(started) = started.take()
        {
            let _ = started.send(heard);
        }
    };
    tokio::join!(link.claim(permit, work, Some(tell)), forward).0
}

impl HostReader for ReconnectingLink {
    fn ask<'a>(&'a self, ask: &'a Command) -> BoxFuture<'a, Result<Answer, LinkError>> {
        Box::pin(async move {
            for address in ports::asked(ask) {
                self.knocks.turn(&address).await;
            }
            let answer = self.looks(move |link| Box::pin(async move { link.ask(ask).await })).await?;
            let unanswered = ports::told(ask, &answer).into_iter().filter(|(_, port)| *port != Port::Open);
            unanswered.for_each(|(address, _)| self.knocks.unanswered(&address));
            Ok(answer)
        })
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<Dialed, LinkError>> {
        Box::pin(async move {
            self.knocks.turn(address).await;
            let dialed = self.looks(move |link| Box::pin(async move { link.dial(address, timeout).await })).await?;
            if !matches!(dialed, Dialed::Open(_)) {
                self.knocks.unanswered(address);
            }
            if let Dialed::Forbidden(why) = &dialed
                && !self.forbids.swap(true, Ordering::SeqCst)
            {
                self.tell(Notice::Forbidden { why: why.clone() });
            }
            Ok(dialed)
        })
    }
}

impl Link for ReconnectingLink {
    fn host(&self) -> &str {
        &self.name
    }

    fn facts(&self) -> &Facts {
        &self.facts
    }

    fn look(&self) -> &dyn HostReader {
        self
    }

    fn claim<'a>(
        &'a self,
        permit: &'a Permit,
        work: &'a Work,
        started: Option<oneshot::Sender<Started>>,
    ) -> BoxFuture<'a, Result<Done, LinkError>> {
        Box::pin(self.do_claim(permit, work, started))
    }

    fn tail<'a>(&'a self, key: &'a UnitKey, bytes: usize) -> BoxFuture<'a, Result<Tail, LinkError>> {
        Box::pin(async move {
            // a loss is for the work itself to notice and heal
            let State::Up(link) = self.line.state() else { return Ok(Tail::default()) };
            match link.tail(key, bytes).await {
                Err(LinkError::Lost { .. }) => Ok(Tail::default()),
                tail => tail,
            }
        })
    }

    fn become_user<'a>(&'a self, user: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async move {
            match self.line.state() {
                State::Up(link) => link.become_user(user).await,
                State::Down(outage) => Err(LinkError::lost(outage.to_string())),
            }
        })
    }

    fn worked_as(&self, user: Option<&str>) {
        self.line.worked_as(user);
    }

    fn lock<'a>(&'a self, ticket: &'a Ticket) -> BoxFuture<'a, Result<Locked, LinkError>> {
        Box::pin(self.do_lock(ticket))
    }

    fn lock_ahead<'a>(&'a self, ticket: &'a Ticket, ask: &'a Command) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async move {
            let State::Up(link) = self.line.state() else { return Ok(()) };
            let tried = link.lock_ahead(ticket, ask).await;
            if let Err(LinkError::Lost { reason }) = &tried {
                self.lost(&link, reason.clone());
            }
            tried
        })
    }

    fn holds(&self, token: &str) {
        self.line.holds(token);
    }

    fn told(&self, tell: Tell) {
        let _ = self.told.set(tell);
    }

    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(self.do_cancel(key, grace))
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<Record, LinkError>> {
        Box::pin(self.looks(move |link| Box::pin(async move { link.fence(key, user).await })))
    }

    fn bulk<'a>(&'a self, ask: &'a Command) -> BoxFuture<'a, Result<Box<dyn Bulk>, LinkError>> {
        Box::pin(self.looks(move |link| Box::pin(async move { link.bulk(ask).await })))
    }

    fn finish(&self, claims: Claims) -> BoxFuture<'_, bool> {
        Box::pin(self.do_finish(claims))
    }
}

impl Drop for ReconnectingLink {
    fn drop(&mut self) {
        self.line.end();
    }
}
