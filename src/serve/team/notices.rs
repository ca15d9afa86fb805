//! Notifies the team's channels of gates, runs and stale settings, which only the server can see.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use super::reminders;
use crate::app::App;
use crate::caller::{Caller, area};
use crate::folder::blocking;
use crate::problem::HttpProblem;
use refloat_base::clock::Timestamp;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::health::Health;
use refloat_base::ids::RunId;
use refloat_base::task;
use refloat_journal::{Journal, ListFilter, ListedRun};
use refloat_notify::{ActiveWarning, NotifiedRun, Notifier, Topic};
use refloat_report::escape;

const EVERY: Duration = Duration::from_secs(3);

/// The delay before messages that a channel refused are sent again.
const RETRY_AFTER: Duration = Duration::from_mins(1);

/// The time after a start for which messages wait for the first readings.
const FIRST_READING: Duration = Duration::from_secs(30);

/// The number of recent runs that each poll reads, besides those known to be open.
const RECENT: usize = 100;

/// Never returns. `url` is the address of the server, without a slash at its end. It has begun to serve at `since`.
pub async fn send(app: Arc<App>, url: String, since: Timestamp) {
    let mut logged = Vec::new();
    let mut limit = None;
    if has_old_outage(&app).await {
        sleep(FIRST_READING).await;
    }
    let mut senders: HashMap<String, AbortOnDropHandle<()>> = HashMap::new();
    loop {
        let mut looks = vec![tell_of_settings(&app, &mut logged).await];
        if let Some(notifier) = app.channels.current() {
            looks.push(
                app.channels.hold(&app.journal, Notifier::MISTAKES, notifier.mistakes()).await.map_err(Into::into),
            );
            // the first poll reads all runs, for their duties
            looks.push(tell_of_runs(&app, &notifier, &url, since, limit).await.inspect(|()| limit = Some(RECENT)));
            looks.push(reminders::queue(&app, &notifier, &url).await);
            senders.retain(|_, sender| !sender.is_finished());
            for name in notifier.names() {
                let start = || task::spawn_owned(deliver(app.journal.clone(), notifier.clone(), name.to_owned()));
                senders.entry(name.to_owned()).or_insert_with(start);
            }
        }
        for problem in looks.into_iter().filter_map(Result::err) {
            tracing::debug!("cannot look for what to notify: {problem}");
        }
        sleep(EVERY).await;
    }
}

/// Whether the server has stopped long ago, during an outage. A page may still wait, and the outage may be over.
async fn has_old_outage(app: &App) -> bool {
    let clusters = app.clusters(&Caller::reader()).await.unwrap_or_default();
    clusters.iter().any(|one| one.outdated && one.state() == Some(Health::Outage))
}

/// Sends to one channel, so that a slow channel blocks no other. A failure is retried on a new message or after a delay.
async fn deliver(journal: Journal, mut notifier: Notifier, channel: String) {
    notifier.keep(std::slice::from_ref(&channel));
    let Ok(Some((_, delivery))) = notifier.deliver(&journal).await.map(|mut all| all.pop()) else { return };
    let Some(why) = delivery.failure else { return };
    tracing::warn!("notifying `{channel}` failed: {why}");
    let failed = Instant::now();
    let left = delivery.waiting;
    while left > 0 && failed.elapsed() < RETRY_AFTER && notifier.waiting(&journal, &channel).await.ok() == Some(left) {
        sleep(EVERY).await;
    }
}

/// Covers all runs on this server's inventories, including those that it did not start.
async fn tell_of_runs(
    app: &App,
    notifier: &Notifier,
    url: &str,
    since: Timestamp,
    limit: Option<usize>,
) -> Result<(), HttpProblem> {
    let mut rows = app.journal.list(&ListFilter { limit, ..ListFilter::real_runs() }).await?;
    for run in notifier.open_runs(&app.journal).await?.iter().filter_map(|id| RunId::parse(id)) {
        if rows.iter().all(|row| row.run != run) {
            rows.extend(app.journal.list(&ListFilter { run: Some(run), ..ListFilter::default() }).await?);
        }
    }
    if rows.iter().any(ListedRun::is_cut_off) {
        // the job of such a run resumes it, or ends
        let attended = app.jobs.attended().await?;
        rows.retain(|row| !(row.is_cut_off() && attended.contains(&row.run)));
    }
    let settlements = app.settlements(&rows).await?;
    let own = |row: ListedRun| {
        let inventory = app.folder.inventory_name(&row.inventory)?;
        let page = format!("{url}/runs/{}", row.run);
        Some(NotifiedRun { settled: settlements.get(&row.run).cloned(), row, inventory, page: Some(page) })
    };
    let runs: Vec<NotifiedRun> = rows.into_iter().filter_map(own).collect();
    notifier.observe_runs(&app.journal, &runs, since).await?;
    Ok(())
}

/// `logged` has the warnings that the log has already.
async fn tell_of_settings(app: &App, logged: &mut Vec<ActiveWarning>) -> Result<(), HttpProblem> {
    let warning = |id: String, subject: &str, text: &str| ActiveWarning {
        id,
        topic: Some(Topic::Invalid),
        subject: escape(subject),
        text: escape(text),
        ..ActiveWarning::default()
    };
    let mut warnings = Vec::new();
    for Diagnostic { message, .. } in stale_names(app).await? {
        let subject = format!("serve.yaml: {message}");
        warnings.push(warning(message, &subject, "Correct or remove this name. Everything else goes on."));
    }
    for Diagnostic { message, help, .. } in blocking(refloat_project::missing_libraries).await? {
        warnings.push(warning(message.clone(), &message, &help.unwrap_or_default()));
    }
    for (check, why) in app.jobs.failing_schedules().await? {
        warnings.push(warning(check.clone(), &format!("{check} cannot start"), &why));
    }
    for new in warnings.iter().filter(|one| !logged.contains(one)) {
        tracing::warn!("{}", new.subject);
    }
    logged.clone_from(&warnings);
    if !app.settings.is_valid() {
        let text = app.settings.notice().unwrap_or_default();
        warnings.push(warning("file".to_owned(), "serve.yaml is invalid", &text));
    }
    Ok(app.channels.hold(&app.journal, "settings", warnings).await?)
}

/// The names in the settings that match nothing that the server has now.
async fn stale_names(app: &App) -> Result<Vec<Diagnostic>, HttpProblem> {
    let settings = app.settings.current();
    if settings.schedules.is_none() && settings.runbooks.is_none() && settings.areas().next().is_none() {
        return Ok(Vec::new());
    }
    let runbooks = app.folder.runbooks().await?;
    let inventories = app.folder.inventories();
    let inventories: Vec<&str> = inventories.keys().map(String::as_str).collect();
    let diags = Diagnostics::new();
    settings.validate_names(&runbooks, &diags);
    for schedule in settings.schedules.iter().flat_map(|all| all.values()) {
        // `-i` replaces the inventories of the file
        schedule.validate_inventories(&inventories, &diags);
    }
    for gone in settings.areas().filter(|named| runbooks.iter().all(|entry| area(&entry.name) != named.value)) {
        let message = format!("a rule names the area `{}`, which has no runbook", gone.value);
        diags.error("unknown-name", gone.span, message);
    }
    Ok(diags.into_sorted())
}
