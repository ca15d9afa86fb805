//! A transport that does not wait for slow hosts, so that the others can be read while these time out.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::memory::AnswerMemory;
use super::{HostAddr, Link, LinkError, Transport};
use refloat_base::sync::Mutex;
use refloat_base::task::join_all;
use refloat_base::{BoxFuture, task};

/// The shortest time that hosts get after the first one has answered.
const GRACE: Duration = Duration::from_millis(800);

/// The time from which other hosts are late, if this one has just answered as the first. The controller answers at once, and
/// says nothing about the network.
pub fn deadline(first: &HostAddr, began: Instant) -> Option<Instant> {
    (first.connect.via != super::TransportKind::Local).then(|| Instant::now() + began.elapsed().max(GRACE))
}

/// Takes a host for unreachable if it needs much longer than the first. Its attempt goes on, so `inner` must cache.
pub struct HastyTransport {
    inner: Arc<dyn Transport>,
    began: Instant,
    /// Set by the first link.
    deadline: watch::Sender<Option<Instant>>,
    skipped: Mutex<Vec<HostAddr>>,
    reached: Mutex<Vec<Arc<dyn Link>>>,
}

impl HastyTransport {
    pub fn new(inner: Arc<dyn Transport>) -> Self {
        Self {
            inner,
            began: Instant::now(),
            deadline: watch::Sender::new(None),
            skipped: Mutex::default(),
            reached: Mutex::default(),
        }
    }

    /// The links that came in time.
    pub fn reached(&self) -> Vec<Arc<dyn Link>> {
        self.reached.lock().clone()
    }

    pub fn has_skipped(&self) -> bool {
        !self.skipped.lock().is_empty()
    }

    /// Waits for the skipped hosts. Returns whether none of them has answered after all.
    pub async fn was_right(&self) -> bool {
        let skipped = self.skipped.lock().clone();
        join_all(skipped.iter().map(|host| self.inner.connect(host))).await.iter().all(Result::is_err)
    }

    async fn is_late(&self) {
        let deadline = self.deadline.subscribe().wait_for(Option::is_some).await.ok().and_then(|deadline| *deadline);
        sleep_until(deadline.unwrap_or(self.began)).await;
    }
}

impl Transport for HastyTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            let inner = Arc::clone(&self.inner);
            let own = host.clone();
            let attempt = task::spawn(async move { inner.connect(&own).await });
            let link = tokio::select! {
                biased;
                link = attempt => link.map_err(|error| LinkError::local("connect", error))??,
                () = self.is_late() => {
                    self.skipped.lock().push(host.clone());
                    return Err(LinkError::Unreachable { reason: "no answer yet".to_owned() });
                }
            };
            self.reached.lock().push(Arc::clone(&link));
            if let Some(deadline) = deadline(host, self.began) {
                self.deadline.send_if_modified(|known| known.is_none() && known.replace(deadline).is_none());
            }
            Ok(link)
        })
    }

    fn memory(&self) -> Option<Arc<AnswerMemory>> {
        self.inner.memory()
    }
}
