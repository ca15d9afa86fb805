//! Budgets this process's file descriptors among connections.

use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::LinkError;

/// The desired limit of open files: about ten for each of several thousand hosts.
const FILES: u64 = 65_536;

/// Descriptors per child: three streams and the process handle.
pub(super) const OF_CHILD: u64 = 4;

/// Descriptors per ssh: a child, plus both ends of its log pipe.
pub(super) const OF_SSH: u64 = OF_CHILD + 2;

/// Descriptors reserved for the journal and everything else.
const SPARE: u64 = 64;

static TAKEN: AtomicU64 = AtomicU64::new(0);

/// A connection's share of the open files.
pub(super) struct Files(u64);

impl Files {
    /// Reserves descriptors, or fails if that would leave the journal without any. The first call raises the limit.
    pub(super) fn take(each: u64) -> Result<Self, LinkError> {
        static RAISED: Once = Once::new();
        RAISED.call_once(raise);
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let most = limit.saturating_sub(SPARE) / each;
        let before = TAKEN.fetch_add(each, Ordering::SeqCst);
        let files = Self(each);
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

/// Raises the soft limit of open files towards the hard limit. A failure only means that fewer hosts fit.
fn raise() {
    let limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.unwrap_or(u64::MAX).min(FILES);
    if limit.current.is_some_and(|current| current < wanted) {
        let raised = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum: limit.maximum });
        tracing::debug!(?raised, wanted, "open files");
    }
}
