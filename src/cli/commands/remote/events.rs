//! Passes the events of a run on a server to a reporter.

use std::time::Duration;

use tokio::sync::{mpsc, watch};

use super::client::{ApiClient, ApiFailure};
use crate::runtime::OrExit as _;
use crate::ui::live_output;
use refloat_base::clock::SystemClock;
use refloat_base::digest::Digest;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_event::{Event, EventKind, RunState, legacy};
use refloat_journal::ChainHead;
use refloat_report::Reporter;
use refloat_serve::api::EventPage;

/// The time between two requests for the same thing.
pub const PAUSE: Duration = Duration::from_millis(250);

/// Shows the events after the first `skip`, until no more can come. Returns the last state.
pub async fn show(client: &ApiClient, run: &RunId, skip: u64, reporter: &mut dyn Reporter) -> Result<RunState, Exit> {
    let (sender, receiver) = mpsc::channel(256);
    let (head, state) = tokio::join!(fetch(client, run, sender), report(receiver, skip, &mut *reporter));
    reporter.pause();
    let head = head.map_err(|failure| failure.exit(Exit::Unreachable))?;
    let whole = state.zip(head).filter(|(state, (seq, _))| state.last_seq() == *seq);
    let damaged = || format!("the history of run {run} is corrupt from here on");
    let (state, (seq, digest)) = whole.ok_or_else(damaged).or_exit(Exit::Unreachable)?;
    if state.closed().is_some() {
        reporter.finish(&state, Some(ChainHead { seq, digest }));
    }
    Ok(state)
}

/// Returns the number of events and their digest. `None`: an event does not fit the run.
async fn fetch(
    client: &ApiClient,
    run: &RunId,
    sender: mpsc::Sender<Event>,
) -> Result<Option<(u64, Digest)>, ApiFailure> {
    let mut after = 0;
    loop {
        let page: EventPage = client.poll(&format!("/runs/{run}/events?after={after}&wait=true")).await?;
        let closes = page.events.last().is_some_and(|event| matches!(event.kind, EventKind::RunClosed(_)));
        for mut event in page.events {
            legacy::upgrade(&mut event.kind);
            after = event.seq;
            let is_foreign = matches!(&event.kind, EventKind::RunOpened(opened) if opened.run != *run);
            if is_foreign || sender.send(event).await.is_err() {
                return Ok(None);
            }
        }
        match page.end {
            Some(digest) => return Ok(Some((after, digest))),
            None if closes => {}
            None => tokio::time::sleep(PAUSE).await,
        }
    }
}

async fn report(mut events: mpsc::Receiver<Event>, skip: u64, reporter: &mut dyn Reporter) -> Option<RunState> {
    let mut skipped = Vec::new();
    for _ in 0..skip {
        skipped.push(events.recv().await?);
    }
    let known = if skipped.is_empty() { None } else { Some(RunState::fold(&skipped).ok()?) };
    live_output::follow(events, known, &SystemClock::default(), reporter, &watch::Sender::new(0), false).await
}
