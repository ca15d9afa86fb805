//! The report of an incident, as a page and as a file.

use axum::http::header;
use axum::response::{Html, IntoResponse as _, Response};
use maud::html;

use super::form::{Visit, address};
use super::layout::Page;
use crate::problem::HttpProblem;
use refloat_base::clock::Timestamp;
use refloat_report::html::text;
use refloat_report::incident;
use refloat_view::IncidentView;

pub(super) async fn show(visit: Visit) -> Result<Page, Page> {
    let view = find(&visit).await?;
    let title = incident::title(&view);
    let file = address("/incident/report.html", visit.fields.all());
    let link = |run: &str| html! { " " a href={ "/runs/" (run) } { "Open the run" } };
    let body = html! {
        header.heading {
            h1 { (text(&title)) }
            div.actions { a.button href=(file) download { "Download report" } }
        }
        (incident::body(&view, link))
    };
    Ok(Page::new(&title, body))
}

pub(super) async fn download(visit: Visit) -> Result<Response, Page> {
    let view = find(&visit).await?;
    let name = format!("attachment; filename=\"refloat-incident-{:.19}.html\"", view.began.replace(':', "-"));
    Ok(([(header::CONTENT_DISPOSITION, name)], Html(incident::html(&view).0)).into_response())
}

async fn find(Visit { app, caller, fields }: &Visit) -> Result<IncidentView, HttpProblem> {
    if let Some(run) = fields.get("run") {
        return app.incident_of_run(caller, run).await;
    }
    let by = fields.get("at").and_then(|millis| millis.parse().ok()).map(Timestamp);
    app.incident_of_cluster(caller, (fields.text("inventory"), fields.text("survey")), by).await
}
