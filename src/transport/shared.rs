//! A transport that connects to each host once and shares the link among consecutive runs.
//! The runs must be read-only, since a link tracks the claims of only one run.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::future::join_all;
use tokio::sync::OnceCell;

use super::recording_link::{Recorder, recording};
use super::route::Routes;
use super::ssh::Options;
use super::{Claims, HostAddr, Link, LinkError, Transport};
use crate::base::BoxFuture;
use crate::base::sync::Mutex;

type Tried = Arc<OnceCell<Result<Arc<dyn Link>, LinkError>>>;

/// Caches links, and connection errors too, by the host's settings.
pub struct Shared {
    routes: Routes,
    links: Mutex<HashMap<String, Tried>>,
    recorder: Option<Recorder>,
}

impl Shared {
    /// `recorder` receives every request.
    pub fn new(options: Options, recorder: Option<Recorder>) -> Self {
        Self { routes: Routes::new(options), links: Mutex::default(), recorder }
    }

    async fn link(&self, host: &HostAddr) -> Result<Arc<dyn Link>, LinkError> {
        let link = self.routes.connect(host).await?;
        Ok(match &self.recorder {
            Some(recorder) => recording(link, recorder),
            None => link,
        })
    }

    pub async fn close(&self) {
        let all: Vec<Tried> = self.links.lock().drain().map(|(_, tried)| tried).collect();
        let open = all.iter().filter_map(|tried| tried.get()?.as_ref().ok());
        join_all(open.map(|link| link.finish(Claims::Keep))).await;
    }
}

impl Transport for Shared {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(async move {
            let of = format!("{host:?}");
            let tried = Arc::clone(self.links.lock().entry(of).or_default());
            tried.get_or_init(|| self.link(host)).await.clone()
        })
    }
}
