//! Keeps the journal of a server from filling its disk: applies `retention`, and warns when room runs out.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::app::App;
use super::jobs;
use super::retention::{self, Retention};
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_controller as controller;
use refloat_journal::prune::PrunePlan;
use refloat_journal::{Journal, JournalError, ListFilter};
use refloat_notify as notify;
use refloat_report::space::{SpaceShortage, SpaceThresholds};

const PRUNE_EVERY: Duration = Duration::from_hours(1);
const MEASURE_EVERY: Duration = Duration::from_secs(15);

/// Never returns.
pub async fn prune(app: Arc<App>) {
    let mut settings = app.settings.subscribe();
    loop {
        let retention = settings.borrow_and_update().retention.unwrap_or_default();
        if retention.shortest().is_some()
            && let Err(error) = prune_once(&app.journal, &retention).await
        {
            tracing::warn!("cannot apply `retention`: {error}");
        }
        // also honour a retention of less than an hour
        let pause = retention.shortest().unwrap_or(PRUNE_EVERY).clamp(Duration::from_secs(1), PRUNE_EVERY);
        let _ = timeout(pause, settings.changed()).await;
    }
}

/// [`Journal::plan_prune`], without the runs that a server may still look for.
pub async fn plan(journal: &Journal, filters: &[ListFilter]) -> Result<PrunePlan, JournalError> {
    journal.plan_prune(filters, &jobs::open_runs(journal).await?).await
}

async fn prune_once(journal: &Journal, retention: &Retention) -> Result<(), JournalError> {
    let now = SystemClock::default().now();
    let pruning = plan(journal, &retention.filters(&ListFilter::default(), now)).await?;
    let deleted = journal.prune(&pruning.delete, |_| {}).await?;
    let acts = retention.old_acts(journal, now).await?;
    retention::delete_acts(journal, &acts).await?;
    if !deleted.is_empty() || !acts.is_empty() {
        tracing::info!("retention deleted {} runs, checks and drills, and {} acts", deleted.len(), acts.len());
    }
    Ok(())
}

/// Never returns.
pub async fn watch_space(app: Arc<App>, thresholds: SpaceThresholds) {
    loop {
        if let Err(error) = measure(&app, thresholds).await {
            tracing::debug!("cannot measure the journal, or tell of it: {error}");
        }
        sleep(MEASURE_EVERY).await;
    }
}

async fn measure(app: &App, thresholds: SpaceThresholds) -> Result<(), JournalError> {
    let journal = &app.journal;
    let before = app.shortage().map(|shortage| shortage.level);
    let now = SpaceShortage::of(journal.space().await?, thresholds, journal.location(), before);
    match &now {
        Some(shortage) if Some(shortage.level) != before => tracing::warn!("{}", shortage.sentences()),
        None if before.is_some() => tracing::warn!("the journal has enough room again"),
        _ => {}
    }
    let (group, warnings) = notify::space_warnings(now.as_ref(), journal.location(), &controller::name());
    *app.shortage.lock() = now;
    app.channels.hold(journal, &group, warnings).await
}
