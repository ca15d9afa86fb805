//! The layout around every page.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Response};
use maud::{DOCTYPE, Markup, html};

use super::parts::prose;
use crate::app::App;
use crate::caller::Caller;
use crate::problem::HttpProblem;
use refloat_report::html::text;

/// The content of a page. [`lay_out`] makes a document of it.
#[derive(Clone)]
pub(super) struct Page {
    title: String,
    body: Markup,
    /// The address of its updates.
    live: Option<String>,
    problem: Option<HttpProblem>,
}

impl Page {
    pub fn new(title: &str, body: Markup) -> Self {
        Self { title: title.to_owned(), body, live: None, problem: None }
    }

    pub fn live(self, address: String) -> Self {
        Self { live: Some(address), ..self }
    }

    /// With the reason why its form was refused.
    pub fn refused(self, problem: HttpProblem) -> Self {
        Self { problem: Some(problem), ..self }
    }
}

impl From<HttpProblem> for Page {
    fn from(problem: HttpProblem) -> Self {
        let title = match problem.status {
            StatusCode::NOT_FOUND => "Not found",
            StatusCode::FORBIDDEN => "Not allowed",
            status if status.is_server_error() => "Not available right now",
            _ => "That did not work",
        };
        Self::new(title, html! { h1 { (title) } p { a href="/" { "Go to the board" } } }).refused(problem)
    }
}

impl IntoResponse for Page {
    fn into_response(self) -> Response {
        let mut response = self.problem.as_ref().map_or(StatusCode::OK, |problem| problem.status).into_response();
        response.extensions_mut().insert(self);
        response
    }
}

/// The middleware that turns each [`Page`] into a document for its caller.
pub(super) async fn lay_out(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let caller = request.extensions().get::<Caller>().cloned();
    let path = request.uri().path().to_owned();
    let mut response = if path.contains("%00") {
        Page::from(HttpProblem::invalid("an address cannot contain NUL")).into_response()
    } else {
        next.run(request).await
    };
    match response.extensions_mut().remove::<Page>() {
        Some(page) => (response.status(), Html(document(&app, &page, caller.as_ref(), &path).0)).into_response(),
        None => response,
    }
}

fn document(app: &App, page: &Page, caller: Option<&Caller>, path: &str) -> Markup {
    let place = path.split('/').nth(1).unwrap_or_default();
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (text(&page.title)) " · refloat" }
                link rel="icon" href="/assets/icon.svg";
                link rel="stylesheet" href="/assets/style.css";
                script type="module" src="/assets/live.js" {}
            }
            body {
                header.top {
                    a.skip href="#main" { "Skip to the content" }
                    b.brand { span { "refloat" } }
                    nav.tabs aria-label="Pages" {
                        @for (name, own) in [("Board", ""), ("Approvals", "approvals"), ("History", "history")] {
                            a href={ "/" (own) } aria-current=[(own == place).then_some("true")] { (name) }
                        }
                    }
                    @if let Some(caller) = caller {
                        span.caller { (text(&caller.name)) }
                        @if !caller.csrf.is_empty() { (post(caller, "/logout", &html! { button.link { "Log out" } })) }
                    }
                }
                main #main data-live=[page.live.as_deref()] {
                    p.doubt #connection role="status" {}
                    @if page.live.is_some() { noscript { p.meta { "JavaScript is off: reload the page to see changes." } } }
                    @if let Some(notice) = app.settings.notice() { p.doubt #settings { (text(&notice)) } }
                    @for missing in caller.iter().flat_map(|_| refloat_project::missing_libraries()) {
                        p.doubt { "Runbooks are missing: " (text(&missing.message)) "; " (prose(&missing.help.unwrap_or_default())) "." }
                    }
                    @if let Some(shortage) = app.shortage() { p.doubt #space { (text(&shortage.sentences())) } }
                    @if let Some(problem) = &page.problem { p.error role="alert" { (text(&problem.message)) } }
                    (page.body)
                }
            }
        }
    }
}

/// A form that changes something.
pub(super) fn post(caller: &Caller, action: &str, fields: &Markup) -> Markup {
    html! { form method="post" action=(action) { input type="hidden" name="csrf" value=(caller.csrf); (fields) } }
}
