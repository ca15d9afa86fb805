//! Forwards Ctrl-C to the drill process inside the lab, so that the lab can be removed afterwards.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

/// Whether a signal came. Signals have no other effect on this process.
pub struct Interrupt {
    shared: Arc<Shared>,
    _runtime: tokio::runtime::Runtime,
}

#[derive(Default)]
struct Shared {
    set: AtomicBool,
    child: AtomicU32,
}

impl Interrupt {
    /// Passes SIGINT, SIGTERM and SIGHUP to the process inside from now on.
    pub fn listen() -> std::io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let shared = Arc::new(Shared::default());
        for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
            let shared = Arc::clone(&shared);
            let mut signals = runtime.block_on(async { signal(kind) })?;
            runtime.spawn(async move {
                while signals.recv().await.is_some() {
                    shared.set.store(true, Ordering::SeqCst);
                    shared.pass_on();
                }
            });
        }
        Ok(Self { shared, _runtime: runtime })
    }

    /// Whether a signal came.
    pub fn is_set(&self) -> bool {
        self.shared.set.load(Ordering::SeqCst)
    }

    /// Ends the drills as a signal would.
    pub fn set(&self) {
        self.shared.set.store(true, Ordering::SeqCst);
    }

    /// Sets the process inside.
    pub fn set_child(&self, child: Option<u32>) {
        self.shared.child.store(child.unwrap_or(0), Ordering::SeqCst);
        if child.is_some() && self.is_set() {
            self.shared.pass_on();
        }
    }
}

impl Shared {
    fn pass_on(&self) {
        let child = i32::try_from(self.child.load(Ordering::SeqCst)).ok().and_then(Pid::from_raw);
        if let Some(child) = child {
            // it may have ended already
            let _ = kill_process(child, Signal::TERM);
        }
    }
}
