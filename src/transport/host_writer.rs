//! What can change a host: made from a link and a permit, so that work that was not written down first does not compile.

use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::LinkError;
use super::host_reader::{Command, HostReader};
use super::link::{Bulk, Link};
use super::work::{Done, Started, Work};
use crate::base::ids::UnitKey;
use crate::base::permit::Permit;

/// Hears how far long work is; none: it is over.
type Listener<'a> = Box<dyn Fn(Option<&str>) + Send + Sync + 'a>;

/// Another host, which a unit only reads.
pub struct SourceHost<'a>(&'a dyn Link);

impl<'a> SourceHost<'a> {
    pub fn look(&self) -> &'a dyn HostReader {
        self.0.look()
    }

    /// Reads beside the control channel.
    pub async fn bulk(&self, ask: &Command) -> Result<Box<dyn Bulk>, LinkError> {
        self.0.bulk(ask).await
    }
}

/// Changes one host on behalf of one unit.
pub struct HostWriter<'a> {
    link: &'a dyn Link,
    permit: Permit,
    boot: Option<String>,
    source: Result<&'a dyn Link, LinkError>,
    listener: Listener<'a>,
    interrupt: CancellationToken,
}

impl<'a> HostWriter<'a> {
    /// A writer for the unit whose start is durable.
    pub fn new(link: &'a dyn Link, permit: Permit) -> Self {
        Self {
            link,
            permit,
            boot: None,
            source: Ok(link),
            listener: Box::new(|_| {}),
            interrupt: CancellationToken::new(),
        }
    }

    /// The same for a unit that may have been started on this boot of the host: it is started on no other.
    pub fn of_boot(self, boot: Option<String>) -> Self {
        Self { boot, ..self }
    }

    /// The same for a unit that reads another host, or cannot reach it.
    pub fn reading(self, source: Result<&'a dyn Link, LinkError>) -> Self {
        Self { source, ..self }
    }

    /// The same with somebody who hears of its progress.
    pub fn telling(self, listener: impl Fn(Option<&str>) + Send + Sync + 'a) -> Self {
        Self { listener: Box::new(listener), ..self }
    }

    /// The host that the unit reads: its own, unless it was given another.
    pub fn source(&self) -> Result<SourceHost<'a>, LinkError> {
        self.source.clone().map(SourceHost)
    }

    /// Says in a line how far long work is; none: it is over.
    pub fn tell(&self, progress: Option<&str>) {
        (self.listener)(progress);
    }

    /// Asks the unit to give up what this process does for it. What the host has claimed is ended by [`Link::cancel`].
    pub fn interrupt(&self) {
        self.interrupt.cancel();
    }

    /// Waits until that is asked.
    pub async fn interrupted(&self) {
        self.interrupt.cancelled().await;
    }

    /// Eyes only.
    pub fn look(&self) -> &'a dyn HostReader {
        self.link.look()
    }

    pub fn host(&self) -> &'a str {
        self.link.host()
    }

    /// The key under which the host claims the work.
    pub fn key(&self) -> &UnitKey {
        self.permit.key()
    }

    /// Does the work, once: see [`Work`].
    pub async fn run(&self, work: &Work, started: Option<oneshot::Sender<Started>>) -> Result<Done, LinkError> {
        match &self.boot {
            None => self.link.claim(&self.permit, work, started).await,
            boot => self.link.claim(&self.permit, &Work { boot: boot.clone(), ..work.clone() }, started).await,
        }
    }

    /// Reads or writes beside the control channel: for what is too much for it.
    pub async fn bulk(&self, ask: &Command) -> Result<Box<dyn Bulk>, LinkError> {
        self.link.bulk(ask).await
    }
}
