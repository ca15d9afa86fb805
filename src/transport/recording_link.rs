//! A link that records each request before sending it, and each answer.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;

use super::LinkError;
use super::host_reader::{CommandAnswer, DialResult, HostCommand, HostReader, PortStatus};
use super::link::{BulkStream, ClaimCleanup, FencedUnit, Link, LinkFacts, NoticeHandler, OutputTail};
use super::lock::{LockListing, LockResult, LockTicket, RunRecord};
use super::ports;
use super::work::{UnitWork, WorkResult, WorkStart};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;

/// A request to a host, or its result.
#[derive(Clone, Copy, Debug)]
pub enum LinkRequest<'a> {
    /// A command is about to be sent.
    Ask(&'a HostCommand),
    /// A connection from the host to this address is about to be opened.
    Dial(&'a str),
    Answer(&'a HostCommand, &'a CommandAnswer),
    /// The state of the port at an address, as seen from the host.
    Port(&'a str, &'a PortStatus),
    /// An HTTP response over a dialed connection: URL, status and body.
    Page(&'a str, u16, &'a str),
    /// A fact: its probe and subject, and its result without secrets.
    Fact(&'a str, &'a serde_json::Value),
    /// The result of a unit's work.
    Done(&'a UnitKey, &'a UnitWork, &'a WorkResult),
}

/// Records a request to a host.
pub type LinkRecorder = Arc<dyn Fn(&str, LinkRequest<'_>) + Send + Sync>;

/// Wraps a link so that `recorder` sees its requests and answers.
pub fn recording(link: Arc<dyn Link>, recorder: &LinkRecorder) -> Arc<dyn Link> {
    Arc::new(RecordingLink { link, recorder: Arc::clone(recorder) })
}

struct RecordingLink {
    link: Arc<dyn Link>,
    recorder: LinkRecorder,
}

impl RecordingLink {
    fn record(&self, request: LinkRequest<'_>) {
        (self.recorder)(self.link.host(), request);
    }
}

impl HostReader for RecordingLink {
    fn ask<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
        Box::pin(async move {
            self.record(LinkRequest::Ask(ask));
            let answer = self.link.ask(ask).await?;
            self.record(LinkRequest::Answer(ask, &answer));
            for (address, port) in ports::told(ask, &answer) {
                self.record(LinkRequest::Port(&address, &port));
            }
            Ok(answer)
        })
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        Box::pin(async move {
            self.record(LinkRequest::Dial(address));
            let dialed = self.link.dial(address, timeout).await?;
            let port = match &dialed {
                DialResult::Open(_) => Some(PortStatus::Open),
                DialResult::Refused => Some(PortStatus::Refused),
                DialResult::Silent => Some(PortStatus::Silent),
                // the fallback check on the host records the state
                DialResult::Forbidden(_) | DialResult::Failed(_) => None,
            };
            if let Some(port) = &port {
                self.record(LinkRequest::Port(address, port));
            }
            Ok(dialed)
        })
    }

    fn page(&self, url: &str, status: u16, body: &str) {
        self.record(LinkRequest::Page(url, status, body));
    }

    fn fact(&self, name: &str, result: &serde_json::Value) {
        self.record(LinkRequest::Fact(name, result));
    }

    fn tunnel<'a>(
        &'a self,
        address: &'a str,
        tls: bool,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<DialResult>, LinkError>> {
        self.link.tunnel(address, tls, timeout)
    }

    fn pod(&self) -> Option<&super::PodContainer> {
        self.link.pod()
    }

    fn is_simulated(&self) -> bool {
        self.link.is_simulated()
    }
}

impl Link for RecordingLink {
    fn host(&self) -> &str {
        self.link.host()
    }

    fn facts(&self) -> &LinkFacts {
        self.link.facts()
    }

    fn entrance(&self, user: Option<&str>) -> Option<super::ShellEntrance> {
        self.link.entrance(user)
    }

    fn reenter(&self) -> BoxFuture<'_, Result<(), LinkError>> {
        self.link.reenter()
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
        Box::pin(async move {
            let done = self.link.claim(permit, work, started).await?;
            self.record(LinkRequest::Done(permit.key(), work, &done));
            Ok(done)
        })
    }

    fn tail<'a>(&'a self, key: &'a UnitKey, bytes: usize) -> BoxFuture<'a, Result<OutputTail, LinkError>> {
        self.link.tail(key, bytes)
    }

    fn become_user<'a>(&'a self, user: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        self.link.become_user(user)
    }

    fn worked_as(&self, user: Option<&str>) {
        self.link.worked_as(user);
    }

    fn lock<'a>(&'a self, ticket: &'a LockTicket) -> BoxFuture<'a, Result<LockResult, LinkError>> {
        self.link.lock(ticket)
    }

    fn lock_ahead<'a>(&'a self, ticket: &'a LockTicket, ask: &'a HostCommand) -> BoxFuture<'a, Result<(), LinkError>> {
        self.link.lock_ahead(ticket, ask)
    }

    fn holds(&self, token: &str) {
        self.link.holds(token);
    }

    fn share_lock(&self) {
        self.link.share_lock();
    }

    fn leave_record<'a>(&'a self, of: Option<&'a RunRecord>, text: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        self.link.leave_record(of, text)
    }

    fn locks(&self) -> BoxFuture<'_, Result<LockListing, LinkError>> {
        self.link.locks()
    }

    fn told(&self, tell: NoticeHandler) {
        self.link.told(tell);
    }

    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        self.link.cancel(key, grace)
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<FencedUnit, LinkError>> {
        self.link.fence(key, user)
    }

    fn bulk<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<Box<dyn BulkStream>, LinkError>> {
        self.record(LinkRequest::Ask(ask));
        self.link.bulk(ask)
    }

    fn finish(&self, claims: ClaimCleanup) -> BoxFuture<'_, bool> {
        self.link.finish(claims)
    }
}
