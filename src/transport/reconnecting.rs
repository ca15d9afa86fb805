//! A link that reconnects and repeats requests after a lost connection.
//!
//! A request is resent under the same key. The host starts it if it never started and attaches to it otherwise, so the result
//! is exact. If the host is not back in time, the request fails with [`LinkError::Lost`], which describes the
//! outage. Read-only requests are retried only briefly, since callers that wait for a state poll anyway.
//!
//! Deadlines use a clock that stops while this machine sleeps, and the host enforces a step's timeout by its own uptime. So
//! closing a laptop does not time out a step.

mod ends;
mod patience;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

use super::host_reader::{CommandAnswer, DialResult, HostCommand, HostReader, PortStatus};
use super::knocks::{Debts, Knocks};
use super::link::{BulkStream, ClaimCleanup, FencedUnit, Link, LinkFacts, LinkNotice, NoticeHandler, OutputTail};
use super::lock::{LockListing, LockResult, LockTicket, RunRecord};
use super::outage::{HostConnection, State};
use super::work::{UnitWork, WorkResult, WorkStart};
use super::{HostAddr, LinkError, PodContainer, Transport, TransportKind, ports};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;
use refloat_base::sync::Mutex;

use patience::Until;

/// Extra time to reconnect after the work's timeout, since a loss is detected late.
const RETURN: Duration = Duration::from_mins(1);

/// The maximum number of links on which a read is tried, since the read itself may be killing them.
const LINKS: usize = 5;

/// A transport whose links reconnect.
pub struct ReconnectingTransport(Arc<dyn Transport>, Debts);

impl ReconnectingTransport {
    pub fn new(transport: Arc<dyn Transport>) -> Self {
        Self(transport, Debts::default())
    }
}

impl Transport for ReconnectingTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            let link = self.0.connect(host).await?;
            let facts = link.facts().clone();
            let line = HostConnection::new(Arc::clone(&self.0), host.clone(), link);
            let back = AtomicBool::new(true);
            let awaited = AtomicBool::new(false);
            let ended = AtomicBool::new(false);
            let told = Mutex::new(None);
            let name = host.name.clone();
            let hurried = watch::Sender::default();
            let unlocked = Mutex::new(None);
            // hosts entered by a command never forward, so that needs no notice
            let forbids = AtomicBool::new(host.connect.via != TransportKind::Ssh);
            let knocks = Knocks::new(host, &self.1);
            let pod = if let TransportKind::Exec { command } = &host.connect.via {
                PodContainer::entered_by(command)
            } else {
                None
            };
            let healed = ReconnectingLink {
                name,
                facts,
                line,
                hurried,
                back,
                awaited,
                told,
                unlocked,
                ended,
                forbids,
                knocks,
                pod,
            };
            Ok(Arc::new(healed) as Arc<dyn Link>)
        })
    }
}

struct ReconnectingLink {
    name: String,
    facts: LinkFacts,
    line: Arc<HostConnection>,
    /// The keys of work being cancelled, which waits only briefly for the link.
    hurried: watch::Sender<BTreeSet<String>>,
    /// Whether `LinkNotice::Back` was sent, or no loss has happened.
    back: AtomicBool,
    /// Whether `LinkNotice::Still` was sent for this outage.
    awaited: AtomicBool,
    /// The listener of the latest run on this link.
    told: Mutex<Option<NoticeHandler>>,
    /// A lock that must still be taken before the next claim.
    unlocked: Mutex<Option<LockTicket>>,
    ended: AtomicBool,
    /// Whether `LinkNotice::Forbidden` was sent, or is not needed.
    forbids: AtomicBool,
    knocks: Knocks,
    pod: Option<PodContainer>,
}

impl ReconnectingLink {
    fn tell(&self, notice: LinkNotice) {
        if let Some(tell) = &*self.told.lock() {
            tell(&self.name, notice);
        }
    }

    /// Returns the link, waiting for it to reconnect if it is down.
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

    /// Notifies the operator once that the link is back.
    fn up(&self, link: Arc<dyn Link>) -> Arc<dyn Link> {
        if !self.back.swap(true, Ordering::SeqCst) {
            self.tell(LinkNotice::Back);
        }
        link
    }

    fn lost(&self, link: &Arc<dyn Link>, why: String) {
        if self.line.lost(link, why.clone()) {
            self.back.store(false, Ordering::SeqCst);
            self.awaited.store(false, Ordering::SeqCst);
            self.tell(LinkNotice::Lost { why });
        }
    }

    async fn do_claim(
        &self,
        permit: &Permit,
        work: &UnitWork,
        mut started: Option<oneshot::Sender<WorkStart>>,
    ) -> Result<WorkResult, LinkError> {
        let mut work = work.clone();
        let end = Instant::now() + work.timeout.saturating_add(work.grace).saturating_add(RETURN);
        let mut sent = false;
        if let Some(user) = &work.user {
            // a cancellation over a later link must cover this user
            self.line.worked_as(Some(user));
        }
        loop {
            let link = match self.link(Until::Work(end, work.reconnect_within, permit.key())).await {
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
            // work that may have started on one boot of the host must not start on the next
            work.boot.get_or_insert_with(|| link.facts().boot_id.clone());
            match once(&*link, permit, &work, &mut started).await {
                // only a runner of that user can report the outcome
                Err(error @ (LinkError::SudoRefused { .. } | LinkError::Password { .. })) if may_have_begun => {
                    return Err(LinkError::lost(format!("after reconnecting, {error}")));
                }
                Err(LinkError::Lost { reason }) if Instant::now() < end => self.lost(&link, reason),
                answer => return answer,
            }
        }
    }

    /// Runs a read-only request, retrying on the next link after a loss.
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
        // if this link is lost too, the next request notices
        ask(self.link(Until::Look).await?).await
    }
}

/// Sends one request on one link. `started` fires once, from the first link that reports the start.
async fn once(
    link: &dyn Link,
    permit: &Permit,
    work: &UnitWork,
    started: &mut Option<oneshot::Sender<WorkStart>>,
) -> Result<WorkResult, LinkError> {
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
    fn ask<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
        Box::pin(async move {
            for address in ports::asked(ask) {
                self.knocks.turn(&address).await;
            }
            let answer = self.looks(move |link| Box::pin(async move { link.ask(ask).await })).await?;
            let unanswered = ports::told(ask, &answer).into_iter().filter(|(_, port)| *port != PortStatus::Open);
            unanswered.for_each(|(address, _)| self.knocks.unanswered(&address));
            Ok(answer)
        })
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        Box::pin(async move {
            self.knocks.turn(address).await;
            let dialed = self.looks(move |link| Box::pin(async move { link.dial(address, timeout).await })).await?;
            if !matches!(dialed, DialResult::Open(_)) {
                self.knocks.unanswered(address);
            }
            if let DialResult::Forbidden(why) = &dialed
                && !self.forbids.swap(true, Ordering::SeqCst)
            {
                self.tell(LinkNotice::Forbidden { why: why.clone() });
            }
            Ok(dialed)
        })
    }

    fn tunnel<'a>(
        &'a self,
        address: &'a str,
        tls: bool,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<DialResult>, LinkError>> {
        Box::pin(self.looks(move |link| Box::pin(async move { link.tunnel(address, tls, timeout).await })))
    }

    fn pod(&self) -> Option<&PodContainer> {
        self.pod.as_ref()
    }
}

impl Link for ReconnectingLink {
    fn host(&self) -> &str {
        &self.name
    }

    fn facts(&self) -> &LinkFacts {
        &self.facts
    }

    fn look(&self) -> &dyn HostReader {
        self
    }

    fn claim<'a>(
        &'a self,
        permit: &'a Permit,
        work: &'a UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> BoxFuture<'a, Result<WorkResult, LinkError>> {
        Box::pin(self.do_claim(permit, work, started))
    }

    fn tail<'a>(&'a self, key: &'a UnitKey, bytes: usize) -> BoxFuture<'a, Result<OutputTail, LinkError>> {
        Box::pin(async move {
            // leave it to the work itself to notice a loss and reconnect
            let State::Up(link) = self.line.state() else { return Ok(OutputTail::default()) };
            match link.tail(key, bytes).await {
                Err(LinkError::Lost { .. }) => Ok(OutputTail::default()),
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

    fn entrance(&self, user: Option<&str>) -> Option<super::ShellEntrance> {
        if let State::Up(link) = self.line.state() { link.entrance(user) } else { None }
    }

    fn worked_as(&self, user: Option<&str>) {
        self.line.worked_as(user);
    }

    fn lock<'a>(&'a self, ticket: &'a LockTicket) -> BoxFuture<'a, Result<LockResult, LinkError>> {
        Box::pin(self.do_lock(ticket))
    }

    fn lock_ahead<'a>(&'a self, ticket: &'a LockTicket, ask: &'a HostCommand) -> BoxFuture<'a, Result<(), LinkError>> {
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

    fn share_lock(&self) {
        self.line.share_lock();
    }

    fn leave_record<'a>(&'a self, of: Option<&'a RunRecord>, text: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async move {
            match self.line.state() {
                State::Up(link) => link.leave_record(of, text).await,
                State::Down(outage) => Err(LinkError::lost(outage.to_string())),
            }
        })
    }

    fn locks(&self) -> BoxFuture<'_, Result<LockListing, LinkError>> {
        Box::pin(async move {
            match self.line.state() {
                State::Up(link) => link.locks().await,
                State::Down(outage) => Err(LinkError::lost(outage.to_string())),
            }
        })
    }

    fn reenter(&self) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(async move {
            if let State::Up(link) = self.line.state() {
                self.line.lost(&link, "its container has changed".to_owned());
            }
            self.link(Until::At(Instant::now() + RETURN)).await.map(drop)
        })
    }

    fn told(&self, tell: NoticeHandler) {
        *self.told.lock() = Some(tell);
    }

    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(self.do_cancel(key, grace))
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<FencedUnit, LinkError>> {
        Box::pin(self.looks(move |link| Box::pin(async move { link.fence(key, user).await })))
    }

    fn bulk<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<Box<dyn BulkStream>, LinkError>> {
        Box::pin(self.looks(move |link| Box::pin(async move { link.bulk(ask).await })))
    }

    fn finish(&self, claims: ClaimCleanup) -> BoxFuture<'_, bool> {
        Box::pin(self.do_finish(claims))
    }
}

impl Drop for ReconnectingLink {
    fn drop(&mut self) {
        self.line.end();
    }
}
