//! A transport that connects to each host once and shares the link among consecutive runs.
//! The runs must be read-only, since a link tracks the claims of only one run. A last one may change hosts: see [`LinkHandover`].

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep_until};

use super::memory::AnswerMemory;
use super::recording_link::{LinkRecorder, recording};
use super::route::RoutingTransport;
use super::silences::SilentPorts;
use super::ssh::TransportOptions;
use super::{ClaimCleanup, HostAddr, Link, LinkError, Transport};
use refloat_base::BoxFuture;
use refloat_base::sync::Mutex;
use refloat_base::task::join_all;

/// The time for which a failed attempt stands in for a new one, and the shortest interval of attempts.
const FRESH: Duration = Duration::from_secs(6);
const AGAIN: Duration = Duration::from_secs(3);

/// An attempt to connect that has ended.
#[derive(Clone)]
struct Attempt {
    host: HostAddr,
    link: Result<Arc<dyn Link>, LinkError>,
    ended: Instant,
}

type Tried = Arc<OnceCell<Attempt>>;

/// Caches links, and connection errors too, by the host's settings.
pub struct SharedLinks {
    routes: RoutingTransport,
    links: Mutex<HashMap<String, Tried>>,
    recorder: Option<LinkRecorder>,
    silences: Option<Arc<SilentPorts>>,
    memory: Option<Arc<AnswerMemory>>,
}

fn key(host: &HostAddr) -> String {
    format!("{host:?}")
}

impl SharedLinks {
    /// `recorder` receives every request.
    pub fn new(options: TransportOptions, recorder: Option<LinkRecorder>) -> Self {
        Self { routes: RoutingTransport::new(options), links: Mutex::default(), recorder, silences: None, memory: None }
    }

    /// Says whether a [`LinkHandover`] may follow, so that it is worth finding silent ports for its run.
    pub fn expecting_run(self, is_expected: bool) -> Self {
        Self { silences: is_expected.then(Arc::default), ..self }
    }

    /// Lets its runs share the answers of their inspections.
    pub fn with_memory(self) -> Self {
        Self { memory: Some(Arc::default()), ..self }
    }

    async fn attempt(&self, host: &HostAddr) -> Attempt {
        let link = self.routes.connect(host).await.map(|link| match &self.recorder {
            Some(recorder) => recording(link, recorder),
            None => link,
        });
        Attempt { host: host.clone(), link, ended: Instant::now() }
    }

    /// The hosts to which there is no link, each with the reason.
    pub fn failures(&self) -> Vec<(HostAddr, LinkError)> {
        let all: Vec<Attempt> = self.links.lock().values().filter_map(|tried| tried.get().cloned()).collect();
        let mut failed: Vec<_> = all.into_iter().filter_map(|one| Some((one.host, one.link.err()?))).collect();
        failed.sort_by(|(one, _), (other, _)| one.name.cmp(&other.name));
        failed
    }

    /// The hosts with a link.
    pub fn reached(&self) -> Vec<HostAddr> {
        self.links
            .lock()
            .values()
            .filter_map(|tried| tried.get().filter(|tried| tried.link.is_ok()))
            .map(|tried| tried.host.clone())
            .collect()
    }

    /// The links that have been made, by the names of their hosts.
    pub fn links(&self) -> Vec<Arc<dyn Link>> {
        let mut all: Vec<_> = self.links.lock().values().filter_map(|tried| tried.get()?.link.clone().ok()).collect();
        all.sort_by(|one, other| one.host().cmp(other.host()));
        all
    }

    /// Tries the unreachable hosts and the silent ports again and again, so that a [`LinkHandover`] need not wait for them.
    pub async fn keep_trying(&self) -> Infallible {
        let silent = self.failures().into_iter().filter(|(_, error)| matches!(error, LinkError::Unreachable { .. }));
        let tries = silent.map(|(host, _)| async move {
            loop {
                let next = Instant::now() + AGAIN;
                let attempt = self.attempt(&host).await;
                let is_silent = matches!(attempt.link, Err(LinkError::Unreachable { .. }));
                self.links.lock().insert(key(&host), Arc::new(attempt.into()));
                if !is_silent {
                    break;
                }
                sleep_until(next).await;
            }
        });
        let all = self.links();
        let reader = |vantage: &str| Some(all.iter().find(|link| link.host() == vantage)?.look());
        let silences = self.silences.clone().unwrap_or_default();
        join(join_all(tries), silences.watch(reader)).await.1
    }

    pub async fn close(&self) {
        let all: Vec<Tried> = self.links.lock().drain().map(|(_, tried)| tried).collect();
        let open = all.iter().filter_map(|tried| tried.get()?.link.as_ref().ok());
        join_all(open.map(|link| link.finish(ClaimCleanup::Keep))).await;
    }
}

impl Transport for SharedLinks {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            let tried = Arc::clone(self.links.lock().entry(key(host)).or_default());
            tried.get_or_init(|| self.attempt(host)).await.link.clone()
        })
    }

    fn silences(&self) -> Option<Arc<SilentPorts>> {
        self.silences.clone()
    }

    fn memory(&self) -> Option<Arc<AnswerMemory>> {
        self.memory.clone()
    }
}

/// Gives shared links to the run whose ID they were opened with. A host that was unreachable a moment ago is not tried again.
pub struct LinkHandover(pub Arc<SharedLinks>);

impl Transport for LinkHandover {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            let earlier = self.0.links.lock().remove(&key(host)).and_then(|tried| tried.get().cloned());
            match earlier {
                Some(Attempt { link: Ok(link), .. }) => Ok(link),
                Some(Attempt { link: Err(error @ LinkError::Unreachable { .. }), ended, .. })
                    if ended.elapsed() <= FRESH =>
                {
                    Err(error)
                }
                _ => self.0.routes.connect(host).await,
            }
        })
    }

    fn silences(&self) -> Option<Arc<SilentPorts>> {
        self.0.silences()
    }
}
