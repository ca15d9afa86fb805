//! The pages: HTML from the server, with forms that need no script. `live.js` only applies the updates of [`live`].
//!
//! Invariant: a page hides the buttons that its reader may not use, but only [`super::team`] enforces roles.

mod alert;
mod approvals;
mod board;
mod board_fences;
mod board_lead;
mod cluster;
mod compare;
mod feed;
mod form;
mod grid;
mod history;
mod incident;
mod job;
mod layout;
mod live;
mod parts;
mod plan;
mod readiness;
mod restriction;
mod risks;
mod run;
mod run_controls;
mod run_next;
mod run_output;
mod run_sections;
mod runbook;
mod runbook_text;
mod start_form;

use std::sync::Arc;

use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::{get, post};
use axum::{Extension, Router, middleware};

use super::app::App;
use super::problem::HttpProblem;
use refloat_report::html::STYLESHEET;

use layout::Page;

pub(super) fn routes(app: &Arc<App>) -> Router {
    Router::new()
        .route("/", get(board::show))
        .route("/cluster", get(cluster::show))
        .route("/incident", get(incident::show))
        .route("/incident/report.html", get(incident::download))
        .route("/alerts", get(alert::list))
        .route("/alerts/{id}", get(alert::show).post(alert::look_again))
        .route("/mutes", post(cluster::mute))
        .route("/runbooks/{*name}", get(runbook::show))
        .route("/checks", post(runbook::check))
        .route("/diagnoses", post(board::diagnose))
        .route("/dismissals", post(board::dismiss))
        .route("/drills", post(runbook::drill))
        .route("/plans", post(runbook::review))
        .route("/runs", post(runbook::start))
        .route("/jobs/{id}", get(job::show))
        .route("/jobs/{id}/cancel", post(job::cancel))
        .route("/runs/{id}", get(run::show))
        .route("/runs/{id}/report.html", get(run::download))
        .route("/runs/{id}/log", get(run_output::log))
        .route("/runs/{id}/downloads/{number}", get(run_output::download))
        .route("/runs/{id}/{act}", post(run::act))
        .route("/approvals", get(approvals::list))
        .route("/approvals/{run}", get(approvals::show).post(approvals::vote))
        .route("/history", get(history::runs))
        .route("/history/compare", get(compare::show))
        .route("/history/recovery-times", get(history::recovery_times))
        .route("/history/acts", get(history::acts))
        .route("/live/board", get(board::updates))
        .route("/live/alerts/{id}", get(alert::updates))
        .route("/live/approvals", get(approvals::updates))
        .route("/live/approvals/{run}", get(approvals::state_updates))
        .route("/live/cluster", get(cluster::updates))
        .route("/live/jobs/{id}", get(job::updates))
        .route("/live/runs/{id}", get(run::updates))
        .route(
            "/assets/style.css",
            get(|| async { asset("text/css", [STYLESHEET, include_str!("style.css")].concat()) }),
        )
        .route("/assets/live.js", get(|| async { asset("text/javascript", include_str!("live.js").to_owned()) }))
        .route("/assets/icon.svg", get(|| async { asset("image/svg+xml", include_str!("icon.svg").to_owned()) }))
        .fallback(|| async { Page::from(HttpProblem::not_found("there is no page at this address")) })
        .method_not_allowed_fallback(|| async {
            Page::from(HttpProblem::new(
                StatusCode::METHOD_NOT_ALLOWED,
                "nothing was done; go back and use the form again",
            ))
        })
        .layer(middleware::from_fn_with_state(Arc::clone(app), layout::lay_out))
        .layer(Extension(Arc::new(feed::Feeds::default())))
        .with_state(Arc::clone(app))
}

fn asset(kind: &'static str, text: String) -> impl IntoResponse {
    ([(header::CONTENT_TYPE, format!("{kind}; charset=utf-8"))], text)
}
