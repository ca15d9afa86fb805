//! Logging in by link, password or provider, and logging out.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Extension, Form, Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};

use super::oidc::{CALLBACK, LoginAttempt, OidcProvider};
use super::people::{forbidden, unauthorized};
use super::sessions::{self, UserLogin};
use super::state::{AccessState, Visitor, no_journal};
use super::{network, page, secrets};
use crate::caller::Caller;
use crate::problem::HttpProblem;
use crate::team::AuditEntry;

/// The routes that need no caller.
pub const PUBLIC: [&str; 4] = ["/login", "/login/link", "/login/oidc", CALLBACK];

/// The lifetime of a login form.
const FORM_LASTS: Duration = Duration::from_hours(24);

/// Recorded in place of an unknown name, which may be a password in the wrong field.
const STRANGER: &str = "unknown user";

type Shared = State<Arc<AccessState>>;

/// The fields of a login form, a link or the provider's callback.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    next: String,
    csrf: String,
    name: String,
    password: String,
    code: String,
    state: String,
    error: String,
    error_description: String,
}

impl Fields {
    /// The page to return to, if it is one of ours. Browsers read `//host` and `/\host` as other sites, and skip tabs.
    fn wanted(&self) -> &str {
        let next = self.next.as_str();
        let is_plain = next.len() <= 1000 && next.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
        if is_plain && next.starts_with('/') && !next.starts_with("//") { next } else { "/" }
    }
}

pub fn routes(access: &Arc<AccessState>) -> Router {
    Router::new()
        .route("/login", get(show).post(by_password))
        // a link checker does not use the link up
        .route("/login/link", get(by_link).head(|| async {}))
        .route("/login/oidc", get(to_provider))
        .route(CALLBACK, get(from_provider))
        .route("/session", get(session))
        .route("/logout", post(log_out))
        .with_state(Arc::clone(access))
}

async fn show(State(access): Shared, Extension(visitor): Extension<Visitor>, Query(fields): Query<Fields>) -> Response {
    match access.logged_in(&visitor).await {
        Ok(Some(_)) => Redirect::to(fields.wanted()).into_response(),
        other => form(&access, &visitor, &fields, other.err().as_ref()),
    }
}

fn form(access: &AccessState, visitor: &Visitor, fields: &Fields, problem: Option<&HttpProblem>) -> Response {
    let secret = browser_secret(visitor);
    let page = page::login(&access.site, &secrets::csrf(&secret), fields.wanted(), &fields.name, problem);
    (visitor.cookies.login.set(&secret, FORM_LASTS), page).into_response()
}

/// The secret of the login cookie. It is kept, so that several tabs can log in; a new one matches nothing.
fn browser_secret(visitor: &Visitor) -> String {
    visitor.cookies.login.value.clone().unwrap_or_else(secrets::random)
}

async fn by_password(
    State(access): Shared,
    Extension(visitor): Extension<Visitor>,
    Form(fields): Form<Fields>,
) -> Response {
    if !secrets::same(&fields.csrf, &secrets::csrf(&browser_secret(&visitor))) {
        let expired = forbidden("this form has expired, or cookies are off; try again");
        return form(&access, &visitor, &fields, Some(&expired));
    }
    let people = access.site.people();
    let name = fields.name.trim();
    let claimed = if people.users.contains_key(name) { name } else { STRANGER };
    log_in(&access, &visitor, &fields, claimed, people.check_password(name, fields.password.clone())).await
}

async fn by_link(
    State(access): Shared,
    Extension(visitor): Extension<Visitor>,
    Query(fields): Query<Fields>,
) -> Response {
    let login = sessions::use_link(&access.journal, &fields.code);
    let login =
        async { login.await.map_err(no_journal)?.ok_or_else(|| unauthorized("this link is used or has expired")) };
    if let Ok(Some(_)) = access.logged_in(&visitor).await {
        // the browser's history has the link now, so it must not work again
        let _: Result<UserLogin, HttpProblem> = login.await;
        return Redirect::to("/").into_response();
    }
    log_in(&access, &visitor, &fields, STRANGER, login).await
}

fn provider(access: &AccessState) -> Result<Arc<OidcProvider>, HttpProblem> {
    access.site.people().provider.clone().ok_or_else(|| HttpProblem::not_found("this server has no single sign-on"))
}

async fn to_provider(
    State(access): Shared,
    Extension(visitor): Extension<Visitor>,
    Query(fields): Query<Fields>,
) -> Response {
    let secret = browser_secret(&visitor);
    let attempt = LoginAttempt::new(&secret, fields.wanted());
    let url = async { provider(&access)?.login_url(&access.site.url(), &attempt).await.map_err(provider_failed) };
    match url.await {
        Ok(url) => (visitor.cookies.login.set(&secret, FORM_LASTS), Redirect::to(url.as_str())).into_response(),
        Err(problem) => form(&access, &visitor, &fields, Some(&problem)),
    }
}

async fn from_provider(
    State(access): Shared,
    Extension(visitor): Extension<Visitor>,
    Query(mut fields): Query<Fields>,
) -> Response {
    let Some(attempt) = LoginAttempt::resume(&browser_secret(&visitor), &fields.state) else {
        let foreign = forbidden("this login did not start in this browser; try again");
        return form(&access, &visitor, &fields, Some(&foreign));
    };
    fields.next.clone_from(&attempt.next);
    let login = async {
        if !fields.error.is_empty() {
            let why = format!("{} {}", fields.error, fields.error_description).replace(char::is_control, " ");
            return Err(unauthorized(format!("the provider refused the login: {}", why.trim())));
        }
        provider(&access)?.redeem(&access.site.url(), &attempt, &fields.code).await.map_err(provider_failed)
    };
    log_in(&access, &visitor, &fields, STRANGER, login).await
}

fn provider_failed(why: impl std::fmt::Display) -> HttpProblem {
    HttpProblem::new(StatusCode::BAD_GATEWAY, format!("single sign-on failed: {why}"))
}

/// Shared by all login methods: limits failures, records the act and starts the session.
async fn log_in(
    access: &AccessState,
    visitor: &Visitor,
    fields: &Fields,
    claimed: &str,
    login: impl Future<Output = Result<UserLogin, HttpProblem>>,
) -> Response {
    let address = network::subscriber(visitor.address);
    // counted as failed until it has succeeded, or parallel attempts would all get through
    let session = if access.failed_logins.take(address) {
        begin_session(access, visitor, claimed, login.await).await
    } else {
        Err(HttpProblem::new(StatusCode::TOO_MANY_REQUESTS, "too many failed logins; try again in a minute"))
    };
    match session {
        Ok(secret) => {
            access.failed_logins.give_back(&address);
            let cookie = visitor.cookies.session.set(&secret, access.site.limits.session());
            (cookie, Redirect::to(fields.wanted())).into_response()
        }
        Err(problem) => form(access, visitor, fields, Some(&problem)),
    }
}

async fn begin_session(
    access: &AccessState,
    visitor: &Visitor,
    claimed: &str,
    login: Result<UserLogin, HttpProblem>,
) -> Result<String, HttpProblem> {
    let AccessState { journal, site, .. } = access;
    let mut act = AuditEntry::new(login.as_ref().map_or(claimed, |login| login.name.as_str()), "log in", &[]);
    let login = login.and_then(|login| site.people().by_login(&login).map(|caller| (login, caller)));
    if let Ok((_, caller)) = &login {
        act.by.clone_from(&caller.name);
    }
    // set beforehand, so that a failure is never on record as a success
    act.error = login.as_ref().err().map(|problem| format!("{:.400} (from {})", problem.message, visitor.address));
    act.perform(journal, async { Ok(()) }).await.map_err(no_journal)?;
    sessions::begin(journal, login?.0, site.limits.session()).await.map_err(no_journal)
}

/// Lets a page make sure of its login before it sends a form. After a new login, the form needs the new token.
async fn session(Extension(caller): Extension<Caller>) -> Json<Value> {
    Json(json!({ "csrf": caller.csrf }))
}

async fn log_out(
    State(access): Shared,
    Extension(visitor): Extension<Visitor>,
    Extension(caller): Extension<Caller>,
) -> Response {
    let cookie = &visitor.cookies.session;
    let end = async {
        let secret = cookie.value.as_ref().ok_or_else(|| HttpProblem::conflict("a token has no session to end"))?;
        sessions::end(&access.journal, secret).await.map_err(HttpProblem::from)
    };
    match AuditEntry::new(&caller.name, "log out", &[]).perform(&access.journal, end).await {
        Ok(()) => (cookie.set("", Duration::ZERO), Redirect::to("/login")).into_response(),
        Err(problem) => page::refusal(&problem),
    }
}
