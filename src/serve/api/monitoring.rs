//! `/metrics` and `/healthz`.

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Response};
use indexmap::IndexMap;

use super::route::refusal;
use crate::app::App;
use crate::caller::Caller;
use crate::jobs::JobState;
use crate::problem::HttpProblem;
use crate::team::{AlarmKind, Board};
use refloat_base::health::Health;
use refloat_journal::{ListFilter, ListedRun};
use refloat_report::Gauges;

const HEALTH_TIMEOUT: Duration = Duration::from_secs(5);

/// Needs no login, so the response has no details.
pub async fn health(State(app): State<Arc<App>>) -> (StatusCode, &'static str) {
    match tokio::time::timeout(HEALTH_TIMEOUT, app.journal.ids(1)).await {
        Ok(Ok(_)) if !app.stopping.is_cancelled() => (StatusCode::OK, "ok\n"),
        _ => (StatusCode::SERVICE_UNAVAILABLE, "unavailable\n"),
    }
}

pub async fn metrics(State(app): State<Arc<App>>, Extension(caller): Extension<Caller>) -> Response {
    match gauges(&app, &caller).await {
        Ok(gauges) => ([(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], gauges.text()).into_response(),
        Err(problem) => refusal(problem),
    }
}

async fn gauges(app: &App, caller: &Caller) -> Result<Gauges, HttpProblem> {
    let board = app.board(caller).await?;
    let jobs = app.open_jobs(caller).await?;
    let running =
        app.runs(caller, ListFilter { states: vec![ListedRun::RUNNING.to_owned()], ..ListFilter::default() }).await?;
    let runs = app.runs(caller, ListFilter::real_runs()).await?;
    let settlements = app.settlements(&runs).await?;
    let mut gauges = Gauges::default();
    for row in &board.rows {
        gauges.readiness(&row.runbook, &row.inventory, row.last.as_ref(), board.at);
        gauges.runs(&row.runbook, &row.inventory, &[], &settlements);
    }
    gauges.health(board.findings.iter().map(|one| (one.inventory.as_str(), &one.found)));
    add_clusters(&mut gauges, &board);
    add_alarms(&mut gauges, app, &board);
    // also those of a runbook that is gone
    let mut by_subject: IndexMap<_, Vec<&ListedRun>> = IndexMap::new();
    for run in &runs {
        if let Some(inventory) = app.folder.inventory_name(&run.inventory) {
            by_subject.entry((&run.runbook, inventory)).or_default().push(run);
        }
    }
    for ((runbook, inventory), runs) in &by_subject {
        gauges.runs(runbook, inventory, runs, &settlements);
    }
    for (word, state) in [("queued", JobState::Queued), ("running", JobState::Running)] {
        let count = jobs.iter().filter(|job| job.state == state).count();
        gauges.set(("refloat_jobs", "Jobs that have not ended."), &[("state", word)], &count);
    }
    for kind in ["run", "check", "drill"] {
        let count = running.iter().filter(|run| run.kind() == kind).count();
        gauges.set(("refloat_runs_running", "Runs in progress, whoever started them."), &[("kind", kind)], &count);
    }
    let valid = ("refloat_settings_valid", "Whether serve.yaml is valid; if not, the last valid settings are in use.");
    gauges.set(valid, &[], &u8::from(app.settings.is_valid()));
    let space = app.journal.space().await?;
    gauges.set(("refloat_store_database_bytes", "The size of the journal's database."), &[], &space.database);
    if let Some(disk) = space.disk {
        gauges.set(("refloat_store_disk_free_bytes", "The free space on the disk of the journal."), &[], &disk.free);
    }
    let low = ("refloat_store_low_on_space", "Whether the server warns that the journal is running out of room.");
    gauges.set(low, &[], &u8::from(app.shortage().is_some()));
    Ok(gauges)
}

fn add_clusters(gauges: &mut Gauges, board: &Board) {
    for one in &board.clusters {
        let [survey, inventory] = [("survey", one.survey.as_str()), ("inventory", one.inventory.as_str())];
        for state in Health::ALL {
            let known = if one.outdated { None } else { one.state() };
            let is = u8::from(known.unwrap_or(Health::Unknown) == state);
            gauges.set(
                ("refloat_cluster_state", "The state of the cluster."),
                &[survey, inventory, ("state", state.word())],
                &is,
            );
        }
        gauges.set(
            ("refloat_cluster_muted", "Whether the cluster is muted."),
            &[survey, inventory],
            &u8::from(one.mute.is_some()),
        );
        if let Some(found) = &one.found {
            gauges.risks(&one.inventory, found);
        }
        if let Some(read) = one.read {
            let gauge = ("refloat_cluster_last_read_timestamp_seconds", "When the last survey began.");
            gauges.set(gauge, &[survey, inventory], &read.as_second());
        }
    }
}

fn add_alarms(gauges: &mut Gauges, app: &App, board: &Board) {
    for (kind, word) in AlarmKind::ALL {
        let count = board.alarms.iter().filter(|one| one.kind == kind).count();
        gauges.set(("refloat_alarms", "Reasons why an outage could go unnoticed."), &[("kind", word)], &count);
    }
    let Some(notifier) = app.channels.current() else { return };
    for name in notifier.names() {
        let fails = u8::from(board.alarms.iter().any(|one| one.about.channel.as_deref() == Some(name)));
        gauges.set(("refloat_channel_failing", "Whether the channel misses messages."), &[("channel", name)], &fails);
    }
}
