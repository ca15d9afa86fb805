//! Write access to a host. A writer needs a link and a permit, so work that was not journaled first does not compile.

use std::time::Duration;

use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::host_reader::{HostCommand, HostReader};
use super::link::{BulkStream, Link};
use super::work::{UnitWork, WorkResult, WorkStart};
use super::{LinkError, PodContainer, PodError, ShellEntrance};
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;

/// Receives progress messages of long work; `None` means finished.
type Listener<'a> = Box<dyn Fn(Option<&str>) + Send + Sync + 'a>;

/// Another host, which a unit only reads.
pub struct SourceHost<'a>(&'a dyn Link);

impl<'a> SourceHost<'a> {
    pub fn look(&self) -> &'a dyn HostReader {
        self.0.look()
    }

    /// Streams a command's output over a bulk channel.
    pub async fn bulk(&self, ask: &HostCommand) -> Result<Box<dyn BulkStream>, LinkError> {
        self.0.bulk(ask).await
    }
}

/// Changes one host on behalf of one unit.
pub struct HostWriter<'a> {
    link: &'a dyn Link,
    permit: Permit,
    boot: Option<String>,
    reconnect_within: Option<Duration>,
    source: Result<&'a dyn Link, LinkError>,
    listener: Listener<'a>,
    interrupt: CancellationToken,
}

impl<'a> HostWriter<'a> {
    /// Creates a writer for a unit whose start is durable.
    pub fn new(link: &'a dyn Link, permit: Permit) -> Self {
        Self {
            link,
            permit,
            boot: None,
            reconnect_within: None,
            source: Ok(link),
            listener: Box::new(|_| {}),
            interrupt: CancellationToken::new(),
        }
    }

    /// Pins the unit to the host boot on which it may already have started, so that it starts on no other.
    pub fn of_boot(self, boot: Option<String>) -> Self {
        Self { boot, ..self }
    }

    /// Limits the wait for a lost connection.
    pub fn reconnecting_within(self, reconnect_within: Option<Duration>) -> Self {
        Self { reconnect_within, ..self }
    }

    /// Sets the source host that the unit reads, or the error from connecting to it.
    pub fn reading(self, source: Result<&'a dyn Link, LinkError>) -> Self {
        Self { source, ..self }
    }

    /// Sets the progress listener.
    pub fn telling(self, listener: impl Fn(Option<&str>) + Send + Sync + 'a) -> Self {
        Self { listener: Box::new(listener), ..self }
    }

    /// The host that the unit reads; its own by default.
    pub fn source(&self) -> Result<SourceHost<'a>, LinkError> {
        self.source.clone().map(SourceHost)
    }

    /// Reports one line of progress; `None` means finished.
    pub fn tell(&self, progress: Option<&str>) {
        (self.listener)(progress);
    }

    /// Asks the unit to stop its work in this process. Use [`Link::cancel`] to end claimed work on the host.
    pub fn interrupt(&self) {
        self.interrupt.cancel();
    }

    /// Waits until `interrupt` is called.
    pub async fn interrupted(&self) {
        self.interrupt.cancelled().await;
    }

    /// Read-only access to the same host.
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

    /// Runs the work at most once; see [`UnitWork`].
    pub async fn run(
        &self,
        work: &UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> Result<WorkResult, LinkError> {
        let boot = self.boot.clone().or_else(|| work.boot.clone());
        let reconnect_within = if work.ends_connection { None } else { self.reconnect_within };
        self.link.claim(&self.permit, &UnitWork { boot, reconnect_within, ..work.clone() }, started).await
    }

    pub(super) fn entrance(&self, user: Option<&str>) -> Option<ShellEntrance> {
        self.link.entrance(user)
    }

    /// Stops the container of the pod that this host is.
    pub async fn stop_pod(&self, pod: &PodContainer, kill_after: Option<Duration>) -> Result<(), PodError> {
        pod.stop(self.link, kill_after).await
    }

    /// Starts that container, unless it runs.
    pub async fn start_pod(&self, pod: &PodContainer) -> Result<(), PodError> {
        pod.start(self.link, |why| self.tell(why)).await
    }

    /// Opens a bulk channel, for data that is too large for the control channel.
    pub async fn bulk(&self, ask: &HostCommand) -> Result<Box<dyn BulkStream>, LinkError> {
        self.link.bulk(ask).await
    }
}
