//! The report of an incident.

use maud::html;

use super::form::Visit;
use super::layout::Page;
use refloat_base::clock::Timestamp;
use refloat_report::incident;

pub(super) async fn show(Visit { app, caller, fields }: Visit) -> Result<Page, Page> {
    let view = if let Some(run) = fields.get("run") {
        app.incident_of_run(&caller, run).await?
    } else {
        let by = fields.get("at").and_then(|millis| millis.parse().ok()).map(Timestamp);
        app.incident_of_cluster(&caller, (fields.text("inventory"), fields.text("survey")), by).await?
    };
    let link = |run: &str| html! { " " a href={ "/runs/" (run) } { "Open the run" } };
    Ok(Page::new(&incident::title(&view), incident::body(&view, link)))
}
