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
use super::problem::HttpProblem;
use route::{ApiCall, ApiRoute, NoQuery, refusal};

pub use events::EventPage;
pub use paging::MAX_LIMIT;
pub use route::{ApiError, BASE};
pub use runs::{RecoveryList, RunDetails, RunPage};

fn table() -> Vec<ApiRoute> {
    vec![
        ApiRoute::get("/openapi.json", "Get this document", |call: ApiCall, _: NoQuery| {
            ready(Ok(served_document(&call)))
        }),
        ApiRoute::get("/me", "Get the caller", |call: ApiCall, _: NoQuery| ready(Ok(call.caller))),
        ApiRoute::get("/board", "Get the board", work::board),
        ApiRoute::get("/runbooks/{area}/{name}", "Describe a runbook", work::runbook),
        ApiRoute::post("/checks", "Start a check", work::check),
        ApiRoute::post("/diagnoses", "Start a diagnosis", work::diagnose),
        ApiRoute::post("/alerts", "Receive alerts", work::alerts),
        ApiRoute::put("/alerts", "Receive alerts from Grafana", work::alerts),
        ApiRoute::get("/alerts/{id}", "Get an alert", work::alert),
        ApiRoute::post("/mutes", "Mute a cluster", work::mute),
        ApiRoute::post("/dismissals", "Dismiss an alert or an alarm", work::dismiss_entry),
        ApiRoute::post("/drills", "Start a drill", work::drill),
        ApiRoute::post("/plans", "Plan a run", work::plan),
        ApiRoute::post("/runs", "Start a run", work::start),
        ApiRoute::get("/jobs", "List open jobs", work::jobs),
        ApiRoute::get("/jobs/{id}", "Get a job", work::job),
        ApiRoute::post("/jobs/{id}/cancel", "Cancel a job", runs::cancel_job),
        ApiRoute::get("/runs", "List runs", runs::list),
        ApiRoute::get("/runs/{id}", "Get a run", runs::details),
        ApiRoute::get("/runs/{id}/options", "Get the options of a run", runs::options),
        ApiRoute::get("/runs/{id}/report", "Get a report", runs::report),
        ApiRoute::get("/runs/{id}/events", "List events", events::page),
        ApiRoute::get("/runs/{id}/output", "Get live output", output::running),
        ApiRoute::file("/runs/{id}/log", "Get a log", files::TEXT, output::log),
        ApiRoute::get("/runs/{id}/downloads", "List downloads", output::downloads),
        ApiRoute::file("/runs/{id}/downloads/{number}", "Get a download", files::BYTES, output::download),
        ApiRoute::post("/runs/{id}/answer", "Answer a question", runs::answer),
        ApiRoute::post("/runs/{id}/notes", "Add a note", runs::note),
        ApiRoute::post("/runs/{id}/cancel", "Cancel a run", runs::cancel),
        ApiRoute::post("/runs/{id}/resume", "Resume a run", runs::resume),
        ApiRoute::post("/runs/{id}/undo", "Undo a run", runs::undo),
        ApiRoute::post("/runs/{id}/duties", "Carry out duties", runs::carry_out_duties),
        ApiRoute::post("/runs/{id}/duties/close", "Close duties", runs::close_duties),
        ApiRoute::post("/runs/{id}/dismiss", "Dismiss a run", work::dismiss),
        ApiRoute::get("/approvals", "List pending approvals", runs::approvals),
        ApiRoute::get("/runs/{id}/approval", "Get a pending approval", runs::approval),
        ApiRoute::post("/runs/{id}/votes", "Approve or refuse", runs::vote),
        ApiRoute::get("/recovery-times", "List recovery times", runs::recovery_times),
        ApiRoute::get("/acts", "List acts", work::acts),
    ]
}

/// The `OpenAPI` document.
pub fn document() -> &'static Value {
    static DOCUMENT: LazyLock<Value> = LazyLock::new(|| openapi::document(&table()));
    &DOCUMENT
}

/// The document for a server that may be below a path.
fn served_document(call: &ApiCall) -> Value {
    let mut document = document().clone();
    document["servers"][0]["url"] = format!("{}{BASE}", call.mount.path()).into();
    document
}

pub(super) fn routes(app: &Arc<App>) -> Router {
    let wrong_method = |method: Method| {
        ready(refusal(HttpProblem::new(StatusCode::METHOD_NOT_ALLOWED, format!("this route does not take {method}"))))
    };
    let missing = || ready(refusal(HttpProblem::not_found(format!("no such route; {BASE}/openapi.json lists them"))));
    let router = Router::new().route("/metrics", get(monitoring::metrics)).route("/healthz", get(monitoring::health));
    let router = table().into_iter().fold(router, |router, route| route.add_to(router));
    let router = router.method_not_allowed_fallback(wrong_method);
    let router = ["/api", "/api/", "/api/{*rest}"].iter().fold(router, |router, path| router.route(path, any(missing)));
    router.with_state(Arc::clone(app))
}
