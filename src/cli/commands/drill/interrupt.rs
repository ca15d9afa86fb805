//! Forwards Ctrl-C to the drill processes inside the labs, so that the labs can be removed afterwards.

use std::process::{Child, ExitStatus};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

use refloat_base::sync::Mutex;

/// Whether a signal came. Signals have no other effect on this process.
pub struct Interrupt {
    shared: Arc<Shared>,
    _runtime: tokio::runtime::Runtime,
}

#[derive(Default)]
struct Shared {
    set: AtomicBool,
    children: Mutex<Vec<Pid>>,
}

impl Interrupt {
    /// Passes SIGINT, SIGTERM and SIGHUP to the processes inside from now on.
    pub fn listen() -> std::io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let shared = Arc::new(Shared::default());
        for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
            let shared = Arc::clone(&shared);
            let mut signals = runtime.block_on(async { signal(kind) })?;
            runtime.spawn(async move {
                while signals.recv().await.is_some() {
                    // under the lock, so that a new child gets this signal once: a second one makes it quit
                    let children = shared.children.lock();
                    shared.set.store(true, Ordering::SeqCst);
                    children.iter().copied().for_each(terminate);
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

    /// Waits for a process inside a lab, which gets the signals meanwhile.
    pub fn wait_for(&self, child: &mut Child) -> std::io::Result<ExitStatus> {
        let pid = Pid::from_child(child);
        let mut children = self.shared.children.lock();
        children.push(pid);
        if self.is_set() {
            terminate(pid);
        }
        drop(children);
        let ended = child.wait();
        self.shared.children.lock().retain(|other| *other != pid);
        ended
    }
}

fn terminate(child: Pid) {
    // it may have ended already
    let _ = kill_process(child, Signal::TERM);
}
