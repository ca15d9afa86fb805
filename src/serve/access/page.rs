//! Pages for visitors who are not logged in.

use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{DOCTYPE, Markup, html};

use super::site::Site;
use crate::problem::HttpProblem;

/// A URL that carries the page to return to.
pub fn with_next(url: &str, next: &str) -> String {
    if next == "/" {
        return url.to_owned();
    }
    format!("{url}?next={}", url::form_urlencoded::byte_serialize(next.as_bytes()).collect::<String>())
}

/// The ways to log in, and why the last attempt failed.
pub fn login(site: &Site, csrf: &str, next: &str, name: &str, problem: Option<&HttpProblem>) -> Response {
    let people = site.people();
    let has_provider = people.provider.is_some();
    let content = html! {
        @if has_provider {
            // by the name to which the provider returns, since the cookie belongs to a name
            p { a.button.primary href=(with_next(&format!("{}/login/oidc", site.url()), next)) { "Log in with single sign-on" } }
        }
        @if !people.users.is_empty() {
            @if has_provider { p.meta { "Or as a local user:" } }
            form method="post" action="/login" {
                input type="hidden" name="csrf" value=(csrf);
                input type="hidden" name="next" value=(next);
                label for="name" { "Name" }
                input id="name" name="name" type="text" value=(name) required autocomplete="username"
                    autocapitalize="none" spellcheck="false" autofocus[name.is_empty() && !has_provider];
                label for="password" { "Password" }
                input id="password" name="password" type="password" required autocomplete="current-password"
                    autofocus[!name.is_empty()];
                button type="submit" { "Log in" }
            }
        } @else if people.accepts_links {
            p { "Open the link that the server printed when it started. For a new link, run this on its machine:" }
            pre { code { "refloat serve link" } }
        } @else if !has_provider {
            p { "This server accepts only tokens. To let people in, add " code { "users" } " or " code { "oidc" } " to serve.yaml." }
        }
    };
    page("Log in to refloat", problem, &content)
}

pub fn refusal(problem: &HttpProblem) -> Response {
    let link = if problem.status == StatusCode::UNAUTHORIZED { "Log in" } else { "Go to the board" };
    page("Nothing was done", Some(problem), &html! { p { a href="/" { (link) } } })
}

fn page(title: &str, problem: Option<&HttpProblem>, content: &Markup) -> Response {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) }
                link rel="icon" href="data:,";
                link rel="stylesheet" href="/assets/style.css";
            }
            body {
                main.narrow {
                    h1 { (title) }
                    @if let Some(problem) = problem {
                        p.error role="alert" { (sentence(&problem.message)) }
                    }
                    (content)
                }
            }
        }
    };
    (problem.map_or(StatusCode::OK, |problem| problem.status), Html(page.into_string())).into_response()
}

fn sentence(message: &str) -> String {
    let (first, rest) = message.split_at_checked(1).unwrap_or(("", message));
    format!("{}{rest}.", first.to_uppercase())
}
