//! Estimates a runbook's duration from its latest successful runs and drills.

use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use refloat_base::task;
use refloat_event::{RunActivity, RunMode};
use refloat_journal::{Journal, JournalLocation, ListFilter};

/// The number of runs, and of drills, in a median.
const LATEST: usize = 10;

/// Gives a live display the usual times. The run does not wait for them, and without a display nothing is read.
pub fn look_up(
    location: &JournalLocation,
    runbook: &str,
    activity: &watch::Sender<RunActivity>,
) -> AbortOnDropHandle<()> {
    let location = location.clone();
    let runbook = runbook.to_owned();
    let activity = activity.clone();
    task::spawn_owned(async move {
        // a connection of its own: the run's writes must not queue behind it
        if !activity.is_closed()
            && let Ok(Ok(journal)) = tokio::task::spawn_blocking(move || Journal::read_at(&location)).await
        {
            let times = (median(&journal, &runbook, false).await, median(&journal, &runbook, true).await);
            activity.send_modify(|activity| (activity.usual_millis, activity.drill_millis) = times);
        }
    })
}

async fn median(journal: &Journal, runbook: &str, drill: bool) -> Option<u64> {
    let filter = ListFilter {
        runbook: Some(runbook.to_owned()),
        mode: Some(RunMode::Run),
        drill: Some(drill),
        states: vec!["recovered".to_owned(), "done".to_owned()],
        limit: Some(LATEST),
        ..ListFilter::default()
    };
    let runs = journal.list(&filter).await.ok()?;
    let mut times: Vec<u64> = runs.iter().filter(|run| !run.partial).filter_map(|run| run.millis).collect();
    times.sort_unstable();
    times.get(times.len().checked_sub(1)? / 2).copied()
}
