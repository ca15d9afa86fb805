//! What this process may use.

use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::LinkError;

/// The open files that we want to be allowed: some ten for each of several thousand hosts.
const FILES: u64 = 65_536;

/// What a child keeps open here: three streams, and its process.
pub(super) const OF_CHILD: u64 = 4;

/// An ssh also has both ends of its log.
pub(super) const OF_SSH: u64 = OF_CHILD + 2;

/// What connections leave to the journal and to everything else.
const SPARE: u64 = 64;

static TAKEN: AtomicU64 = AtomicU64::new(0);

/// A connection's share of the open files.
pub(super) struct Files(u64);

impl Files {
    /// Refuses a connection that would leave the journal without files. The first one raises the limit.
    pub(super) fn take(each: u64) -> Result<Self, LinkError> {
        static RAISED: Once = Once::new();
        RAISED.call_once(raise);
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let most = limit.saturating_sub(SPARE) / each;
        let (before, files) = (TAKEN.fetch_add(each, Ordering::SeqCst), Self(each));
        if before / each < most {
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
        TAKEN.fetch_sub(self.0, Ordering::SeqCst);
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
