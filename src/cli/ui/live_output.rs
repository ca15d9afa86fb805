//! Passes the events of a run to a reporter while it runs.

use std::io::{IsTerminal as _, Write as _};
use std::sync::{Arc, LazyLock};

use tokio::sync::{Notify, RwLock, RwLockWriteGuard, mpsc, watch};

use crate::env;
use refloat_base::clock::Clock;
use refloat_event::{Event, EventKind, RunState};
use refloat_journal::{EventFollower, RunLog};
use refloat_report::{CLEAR, Reporter};

/// The refresh interval of a live display.
const TICK: std::time::Duration = std::time::Duration::from_millis(100);

/// The screen of this process. Reporters share it, and a prompt has it alone.
static SCREEN: RwLock<()> = RwLock::const_new(());
static SCREEN_WANTED: Notify = Notify::const_new();

/// The number of the last event that a reporter has got.
static SHOWN: LazyLock<watch::Sender<u64>> = LazyLock::new(watch::Sender::default);

/// Waits until the reporter has got this event, for two seconds at most.
pub async fn until_shown(seq: u64) {
    let mut shown = SHOWN.subscribe();
    let _ = tokio::time::timeout(20 * TICK, shown.wait_for(|shown| *shown >= seq)).await;
}

/// Stops the reporter for as long as the result is held, so that it does not draw over a prompt.
pub async fn pause() -> RwLockWriteGuard<'static, ()> {
    // in this order: the reporter must queue behind us
    tokio::join!(biased; SCREEN.write(), async { SCREEN_WANTED.notify_one() }).0
}

/// Prints a message to standard error at once: above a live display, and in place of an echoed `^C`.
pub fn announce(text: &str) {
    let mut err = std::io::stderr();
    let start = match (err.is_terminal(), env::supports_cursor()) {
        (true, true) => CLEAR,
        (true, false) => "\n",
        (false, _) => "",
    };
    // one write, so that no frame comes in between
    let _ = err.write_all(format!("{start}{text}\n").as_bytes());
}

/// Shows a run of this process to its end. A slow or failing reporter never stops it. `known` is the state of a resumed run, whose
/// earlier events are not shown again.
pub async fn show(
    log: RunLog,
    known: Option<RunState>,
    clock: Arc<dyn Clock>,
    mut reporter: Box<dyn Reporter>,
    shown: watch::Sender<usize>,
) {
    let events = log.subscribe(known.as_ref().map_or(1, |state| state.last_seq() + 1));
    let state = follow(events, known, &*clock, &mut *reporter, &shown, true).await;
    if let Some(state) = &state {
        reporter.finish(state, Some(log.head()));
    }
}

/// The events of a run, in order.
pub trait EventSource {
    /// `None` after the last one that can be read. Cancel safe.
    fn next_event(&mut self) -> impl Future<Output = Option<Event>> + Send;
}

impl EventSource for EventFollower {
    async fn next_event(&mut self) -> Option<Event> {
        self.next().await.ok().flatten()
    }
}

impl EventSource for mpsc::Receiver<Event> {
    async fn next_event(&mut self) -> Option<Event> {
        self.recv().await
    }
}

/// Shows events until there are no more or, with `to_the_end`, until the run has ended. Returns the last state.
pub async fn follow(
    mut events: impl EventSource,
    known: Option<RunState>,
    clock: &dyn Clock,
    reporter: &mut dyn Reporter,
    shown: &watch::Sender<usize>,
    to_the_end: bool,
) -> Option<RunState> {
    let mut state = known;
    let mut questions = 0;
    SHOWN.send_replace(0);
    let mut tick = tokio::time::interval(TICK);
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut screen = SCREEN.read().await;
    loop {
        let event = tokio::select! {
            () = SCREEN_WANTED.notified() => {
                reporter.pause();
                drop(screen);
                screen = SCREEN.read().await;
                continue;
            }
            event = events.next_event() => event,
            _ = tick.tick() => {
                if let Some(state) = &state {
                    reporter.tick(clock.now(), state);
                }
                continue;
            }
        };
        let Some(event) = event else { break };
        let known = match &mut state {
            Some(state) => state.apply(&event).is_ok(),
            None => RunState::open(&event).map(|opened| state = Some(opened)).is_ok(),
        };
        if !known {
            break;
        }
        let Some(now) = state.as_ref() else { break };
        reporter.event(&event, now);
        SHOWN.send_replace(event.seq);
        match &event.kind {
            EventKind::Asked { .. } => {
                questions += 1;
                shown.send_replace(questions);
            }
            // a prompt is repeated below it
            EventKind::Noted { .. } => shown.send_modify(|_| ()),
            EventKind::RunClosed(_) if to_the_end => break,
            _ => {}
        }
    }
    state
}
