//! The API for programs: JSON below `/api/v1`, `/metrics` and `/healthz`.
//!
//! Invariant: the router and the `OpenAPI` document are both made from [`table`], and the schemas from the types of its
//! handlers.

mod events;
mod monitoring;
mod openapi;
mod output;
mod paging;
mod route;
mod runs;
mod work;

use std::future::ready;
use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::http::{Method, StatusCode};
use axum::routing::{any, get};
use serde_json::Value;

use super::app::App;
use super::files;
use super::problem::Problem;
use route::{Call, Nothing, Route, refusal};

pub use events::EventPage;
pub use paging::MAX_LIMIT;
pub use route::{BASE, Refusal};
pub use runs::{RecoveryList, RunDetails, RunPage};

fn table() -> Vec<Route> {
    vec![
        Route::get("/openapi.json", "Get this document", |call: Call, _: Nothing| ready(Ok(served_document(&call)))),
        Route::get("/me", "Get the caller", |call: Call, _: Nothing| ready(Ok(call.caller))),
        Route::get("/board", "Get the board", work::board),
        Route::get("/runbooks/{area}/{name}", "Describe a runbook", work::runbook),
        Route::post("/checks", "Start a check", work::check),
        Route::post("/diagnoses", "Start a diagnosis", work::diagnose),
        Route::post("/alerts", "Receive alerts", work::alerts),
        Route::put("/alerts", "Receive alerts from Grafana", work::alerts),
        Route::get("/alerts/{id}", "Get an alert", work::alert),
        Route::post("/mutes", "Mute a cluster", work::mute),
        Route::post("/dismissals", "Dismiss an alert or an alarm", work::dismiss_entry),
        Route::post("/drills", "Start a drill", work::drill),
        Route::post("/plans", "Plan a run", work::plan),
        Route::post("/runs", "Start a run", work::start),
        Route::get("/jobs", "List open jobs", work::jobs),
        Route::get("/jobs/{id}", "Get a job", work::job),
        Route::post("/jobs/{id}/cancel", "Cancel a job", runs::cancel_job),
        Route::get("/runs", "List runs", runs::list),
        Route::get("/runs/{id}", "Get a run", runs::details),
        Route::get("/runs/{id}/options", "Get the options of a run", runs::options),
        Route::get("/runs/{id}/report", "Get a report", runs::report),
        Route::get("/runs/{id}/events", "List events", events::page),
        Route::get("/runs/{id}/output", "Get live output", output::running),
        Route::file("/runs/{id}/log", "Get a log", files::TEXT, output::log),
        Route::get("/runs/{id}/downloads", "List downloads", output::downloads),
        Route::file("/runs/{id}/downloads/{number}", "Get a download", files::BYTES, output::download),
        Route::post("/runs/{id}/answer", "Answer a question", runs::answer),
        Route::post("/runs/{id}/notes", "Add a note", runs::note),
        Route::post("/runs/{id}/cancel", "Cancel a run", runs::cancel),
        Route::post("/runs/{id}/resume", "Resume a run", runs::resume),
        Route::post("/runs/{id}/undo", "Undo a run", runs::undo),
        Route::post("/runs/{id}/duties", "Carry out duties", runs::carry_out_duties),
        Route::post("/runs/{id}/duties/close", "Close duties", runs::close_duties),
        Route::post("/runs/{id}/dismiss", "Dismiss a run", work::dismiss),
        Route::get("/approvals", "List pending approvals", runs::approvals),
        Route::get("/runs/{id}/approval", "Get a pending approval", runs::approval),
        Route::post("/runs/{id}/votes", "Approve or refuse", runs::vote),
        Route::get("/recovery-times", "List recovery times", runs::recovery_times),
        Route::get("/acts", "List acts", work::acts),
    ]
}

/// The `OpenAPI` document.
pub fn document() -> &'static Value {
    static DOCUMENT: LazyLock<Value> = LazyLock::new(|| openapi::document(&table()));
    &DOCUMENT
}

/// The document for a server that may be below a path.
fn served_document(call: &Call) -> Value {
    let mut document = document().clone();
    document["servers"][0]["url"] = format!("{}{BASE}", call.mount.path()).into();
    document
}

pub(super) fn routes(app: &Arc<App>) -> Router {
    let wrong_method = |method: Method| {
        ready(refusal(Problem::new(StatusCode::METHOD_NOT_ALLOWED, format!("this route does not take {method}"))))
    };
    let missing = || ready(refusal(Problem::not_found(format!("no such route; {BASE}/openapi.json lists them"))));
    let router = Router::new().route("/metrics", get(monitoring::metrics)).route("/healthz", get(monitoring::health));
    let router = table().into_iter().fold(router, |router, route| route.add_to(router));
    let router = router.method_not_allowed_fallback(wrong_method);
    let router = ["/api", "/api/", "/api/{*rest}"].iter().fold(router, |router, path| router.route(path, any(missing)));
    router.with_state(Arc::clone(app))
}
