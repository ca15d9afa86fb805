//! What this process may use.

use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::LinkError;

/// The open files that we want to be allowed: some ten for each of several thousand hosts.
const FILES: u64 = 65_536;

/// What a connection keeps open at most: three streams, both ends of ssh's log, and its process.
const EACH: u64 = 6;

/// What connections leave to the journal and to everything else.
const SPARE: u64 = 64;

static CONNECTIONS: AtomicU64 = AtomicU64::new(0);

/// A connection's share of the open files.
pub(super) struct Files(());

impl Files {
    /// Refuses a connection that would leave the journal without files. The first one raises the limit.
    pub(super) fn take() -> Result<Self, LinkError> {
        static RAISED: Once = Once::new();
        RAISED.call_once(raise);
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let most = limit.saturating_sub(SPARE) / EACH;
        let (before, files) = (CONNECTIONS.fetch_add(1, Ordering::SeqCst), Self(()));
        if before < most {
            return Ok(files);
        }
        let reason = format!(
            "this machine's limit of {limit} open files allows {most} connections; raise the hard limit (ulimit -Hn, \
             or LimitNOFILE in a unit) to 10 for each host"
        );
        Err(LinkError::Local { reason })
    }
}

impl Drop for Files {
    fn drop(&mut self) {
        CONNECTIONS.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Raises the soft limit of open files towards the hard one. A refusal is not an error: fewer hosts then fit.
fn raise() {
    let limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.unwrap_or(u64::MAX).min(FILES);
    if limit.current.is_some_and(|current| current < wanted) {
        let raised = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum: limit.maximum });
        tracing::debug!(?raised, wanted, "open files");
    }
}
