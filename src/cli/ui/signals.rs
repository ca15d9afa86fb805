//! Cancels or detaches a run on signals.
//!
//! The first Ctrl-C lets running steps finish and starts no others. The second stops the running steps on the hosts. The third
//! detaches, as SIGTERM and SIGHUP do at once: the process ends, and the run can be resumed.

use std::sync::{Arc, LazyLock};

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::{hidden_input, live_output};
use refloat_base::exit::Exit;
use refloat_base::task;
use refloat_exec::{CancelLevel, CancelSignal, Canceller};

/// Cancels the work on a signal. Take it first: from then on, until the last clone is dropped, a signal ends the run
/// with a verdict.
#[derive(Clone)]
pub struct CancelHandle {
    pub canceller: Canceller,
    pub cancel: CancelSignal,
    /// Listens as long as it is held.
    pub signals: Arc<AbortOnDropHandle<()>>,
}

impl CancelHandle {
    pub fn new() -> Self {
        Self::with(live_output::announce)
    }

    /// For work without steps, about which a signal needs no words.
    pub fn quiet() -> Self {
        Self::with(|_| {})
    }

    fn with(announce: fn(&'static str)) -> Self {
        let (canceller, cancel) = CancelSignal::pair();
        let signals = Arc::new(listen(canceller.clone(), announce));
        Self { canceller, cancel, signals }
    }

    /// Waits for something that touches no host, until a signal comes.
    pub async fn unless_cancelled<T>(&self, work: impl Future<Output = T>) -> Result<T, Exit> {
        tokio::select! {
            biased;
            done = work => Ok(done),
            () = self.cancel.reached(CancelLevel::NoNewWork) => Err(Exit::Cancelled),
            () = self.cancel.reached(CancelLevel::Leave) => Err(Exit::Cancelled),
        }
    }

    /// Whether the work was cancelled.
    pub fn is_cancelled(&self) -> bool {
        self.cancel.level() > CancelLevel::Go
    }
}

/// Whether a command has the terminal, so that Ctrl-C is meant for that command.
static LENT: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);

/// Leaves Ctrl-C to the command at the terminal, or takes it back.
pub fn leave_interrupts(is_lent: bool) {
    LENT.send_replace(is_lent);
}

/// Applies signals to a run, from the moment that this returns.
fn listen(canceller: Canceller, announce: fn(&'static str)) -> AbortOnDropHandle<()> {
    // nohup starts us with SIGHUP ignored: the run must outlive the terminal
    let hangup = if ignored(SIGHUP) { None } else { Some(signal(SignalKind::hangup())) };
    let others = [SignalKind::interrupt(), SignalKind::terminate()].map(signal);
    task::spawn_owned(async move {
        match (others, hangup.transpose()) {
            ([Ok(interrupt), Ok(terminate)], Ok(hangup)) => {
                obey(canceller, announce, interrupt, terminate, hangup).await;
            }
            _ => std::future::pending().await,
        }
    })
}

const SIGHUP: u32 = 1;

/// Whether this process was started with a signal ignored.
fn ignored(signal: u32) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_some_and(|mask| mask >> (signal - 1) & 1 == 1)
}

async fn next(signal: &mut Option<Signal>) {
    match signal {
        Some(signal) => drop(signal.recv().await),
        None => std::future::pending().await,
    }
}

async fn obey(
    canceller: Canceller,
    announce: fn(&'static str),
    mut interrupt: Signal,
    mut terminate: Signal,
    mut hangup: Option<Signal>,
) {
    let mut lent = LENT.subscribe();
    let mut was_lent = false;
    loop {
        let ((before, now), insists) = tokio::select! {
            // a Ctrl-C that has ended the command is seen before the return of the terminal
            biased;
            _ = interrupt.recv() => {
                if was_lent || *lent.borrow() {
                    continue;
                }
                (canceller.more(), true)
            }
            Ok(()) = lent.changed() => {
                was_lent = *lent.borrow_and_update();
                continue;
            }
            _ = terminate.recv() => (canceller.at_least(CancelLevel::Leave), true),
            // a closed terminal causes several signals: from a question, the kernel, the shell
            () = next(&mut hangup) => (canceller.at_least(CancelLevel::Leave), false),
        };
        let words = match now {
            // recording that we detach failed, or takes too long
            CancelLevel::Leave if before == CancelLevel::Leave && insists => {
                hidden_input::unmute();
                std::process::exit(Exit::Detached.code().into())
            }
            CancelLevel::Leave if before == CancelLevel::Leave => continue,
            CancelLevel::Leave => "Detached. Running steps continue on the hosts.",
            CancelLevel::StopHosts => "Stopping the running steps. Press Ctrl-C again to detach.",
            CancelLevel::NoNewWork => {
                "Cancelling after the running steps.\nPress Ctrl-C again to stop them, a third time to detach."
            }
            CancelLevel::Go => continue,
        };
        // a blocked terminal must not delay the end
        drop(tokio::task::spawn_blocking(move || announce(words)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_signal_is_heard_at_once() {
        use rustix::process::{Signal, getpid, kill_process};
        for (sent, level) in [
            (Signal::INT, CancelLevel::NoNewWork),
            (Signal::TERM, CancelLevel::Leave),
            (Signal::HUP, CancelLevel::Leave),
        ] {
            let handle = CancelHandle::new();
            // its task has not run yet; without a handler this would end the process
            kill_process(getpid(), sent).expect("a signal");
            handle.cancel.reached(level).await;
            assert_eq!(handle.cancel.level(), level);
        }
    }
}
