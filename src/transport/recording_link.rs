//! A link that records each request before sending it, and each answer.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;

use super::LinkError;
use super::host_reader::{Answer, Command, Dialed, HostReader, Port};
use super::link::{Bulk, Claims, Facts, Link, Record, Tail, Tell};
use super::lock::{Locked, Locks, RunRecord, Ticket};
use super::ports;
use super::work::{Done, Started, Work};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;

/// A request to a host, or its result.
#[derive(Clone, Copy, Debug)]
pub enum Request<'a> {
    /// A command is about to be sent.
    Ask(&'a Command),
    /// A connection from the host to this address is about to be opened.
    Dial(&'a str),
    Answer(&'a Command, &'a Answer),
    /// The state of the port at an address, as seen from the host.
    Port(&'a str, &'a Port),
    /// An HTTP response over a dialed connection: URL, status and body.
    Page(&'a str, u16, &'a str),
    /// A fact: its probe and subject, and its result without secrets.
    Fact(&'a str, &'a serde_json::Value),
    /// The result of a unit's work.
    Done(&'a UnitKey, &'a Work, &'a Done),
}

/// Records a request to a host.
pub type Recorder = Arc<dyn Fn(&str, Request<'_>) + Send + Sync>;

/// Wraps a link so that `recorder` sees its requests and answers.
pub fn recording(link: Arc<dyn Link>, recorder: &Recorder) -> Arc<dyn Link> {
    Arc::new(RecordingLink { link, recorder: Arc::clone(recorder) })
}

struct RecordingLink {
    link: Arc<dyn Link>,
    recorder: Recorder,
}

impl RecordingLink {
    fn record(&self, request: Request<'_>) {
        (self.recorder)(self.link.host(), request);
    }
}

impl HostReader for RecordingLink {
    fn ask<'a>(&'a self, ask: &'a Command) -> BoxFuture<'a, Result<Answer, LinkError>> {
        Box::pin(async move {
            self.record(Request::Ask(ask));
            let answer = self.link.ask(ask).await?;
            self.record(Request::Answer(ask, &answer));
            for (address, port) in ports::told(ask, &answer) {
                self.record(Request::Port(&address, &port));
            }
            Ok(answer)
        })
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<Dialed, LinkError>> {
        Box::pin(async move {
            self.record(Request::Dial(address));
            let dialed = self.link.dial(address, timeout).await?;
            let port = match &dialed {
                Dialed::Open(_) => Some(Port::Open),
                Dialed::Refused => Some(Port::Refused),
                Dialed::Silent => Some(Port::Silent),
                // the fallback check on the host records the state
                Dialed::Forbidden(_) | Dialed::Failed(_) => None,
            };
            if let Some(port) = &port {
                self.record(Request::Port(address, port));
            }
            Ok(dialed)
        })
    }

    fn page(&self, url: &str, status: u16, body: &str) {
        self.record(Request::Page(url, status, body));
    }

    fn fact(&self, name: &str, result: &serde_json::Value) {
        self.record(Request::Fact(name, result));
    }

    fn tunnel<'a>(
        &'a self,
        address: &'a str,
        tls: bool,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<Dialed>, LinkError>> {
        self.link.tunnel(address, tls, timeout)
    }

    fn pod(&self) -> Option<&super::Pod> {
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

    fn facts(&self) -> &Facts {
        self.link.facts()
    }

    fn entrance(&self, user: Option<&str>) -> Option<super::Entrance> {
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
        work: &'a Work,
        started: Option<oneshot::Sender<Started>>,
    ) -> BoxFuture<'a, Result<Done, LinkError>> {
        Box::pin(async move {
            let done = self.link.claim(permit, work, started).await?;
            self.record(Request::Done(permit.key(), work, &done));
            Ok(done)
        })
    }

    fn tail<'a>(&'a self, key: &'a UnitKey, bytes: usize) -> BoxFuture<'a, Result<Tail, LinkError>> {
        self.link.tail(key, bytes)
    }

    fn become_user<'a>(&'a self, user: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        self.link.become_user(user)
    }

    fn worked_as(&self, user: Option<&str>) {
        self.link.worked_as(user);
    }

    fn lock<'a>(&'a self, ticket: &'a Ticket) -> BoxFuture<'a, Result<Locked, LinkError>> {
        self.link.lock(ticket)
    }

    fn lock_ahead<'a>(&'a self, ticket: &'a Ticket, ask: &'a Command) -> BoxFuture<'a, Result<(), LinkError>> {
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

    fn locks(&self) -> BoxFuture<'_, Result<Locks, LinkError>> {
        self.link.locks()
    }

    fn told(&self, tell: Tell) {
        self.link.told(tell);
    }

    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        self.link.cancel(key, grace)
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<Record, LinkError>> {
        self.link.fence(key, user)
    }

    fn bulk<'a>(&'a self, ask: &'a Command) -> BoxFuture<'a, Result<Box<dyn Bulk>, LinkError>> {
        self.record(Request::Ask(ask));
        self.link.bulk(ask)
    }

    fn finish(&self, claims: Claims) -> BoxFuture<'_, bool> {
        self.link.finish(claims)
    }
}
