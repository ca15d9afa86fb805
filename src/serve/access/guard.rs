//! Middleware that checks every request and adds security headers to every response.

use std::net::IpAddr;
use std::sync::Arc;

use axum::body::{Body, Bytes, HttpBody as _};
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::{Extension, Json};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::StreamExt as _;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use tokio::time::{Instant, sleep, timeout};
use tracing::{Instrument as _, info, info_span};

use super::cookies::Cookies;
use super::people::{forbidden, unauthorized};
use super::state::{AccessState, PeerAddress, Visitor};
use super::{login, network, page, rate, secrets};
use crate::caller::Caller;
use crate::problem::HttpProblem;
use refloat_base::clock::millis;
use refloat_base::task;
use refloat_text::Size;

const MAX_BODY: usize = 1 << 20;
const MAX_ANONYMOUS_BODY: usize = 32 << 10;

/// Added unless a handler has set them.
const HEADERS: [(&str, &str); 7] = [
    (
        "content-security-policy",
        "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
    ),
    ("x-content-type-options", "nosniff"),
    ("x-frame-options", "DENY"),
    ("referrer-policy", "same-origin"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
    ("cache-control", "no-store"),
];

pub async fn guard(
    State(access): State<Arc<AccessState>>,
    Extension(PeerAddress(peer)): Extension<PeerAddress>,
    request: Request,
    next: Next,
) -> Response {
    let (mut parts, body) = request.into_parts();
    // no query, header or body: they hold codes, tokens, cookies and passwords
    let span = info_span!("request", method = %parts.method, path = %parts.uri.path(), %peer);
    let started = Instant::now();
    accept_grafana(&mut parts);
    let admitted = admit(&access, peer, &mut parts, body).instrument(span.clone()).await;
    let caller = parts.extensions.get::<Caller>().map(|caller| caller.name.clone());
    let route = parts.uri.path().to_owned();
    let revoked = revoked(Arc::clone(&access), &parts);
    let handle = |parts, body: Bytes| next.run(Request::from_parts(parts, body.into())).instrument(span.clone());
    let response = match admitted {
        Err(problem) => refusal(&parts, &problem),
        Ok(body) if parts.method.is_safe() => handle(parts, body).await,
        // in a task of its own, so that a lost connection does not leave an act half done
        Ok(body) => {
            task::spawn(handle(parts, body)).await.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
        }
    };
    let status = response.status().as_u16();
    let millis = millis(started.elapsed());
    span.in_scope(|| info!(status, millis, caller = caller, "answered"));
    finish(&access, access.site.mount.apply(&route, response).await, revoked)
}

/// Grafana may send alerts by PUT, and the token as the password of a basic login.
fn accept_grafana(parts: &mut Parts) {
    if parts.uri.path() != "/api/v1/alerts" {
        return;
    }
    if parts.method == Method::PUT {
        parts.method = Method::POST;
    }
    let bearer = || {
        let (scheme, login) = header(&parts.headers, "authorization").split_once(' ')?;
        let login = String::from_utf8(STANDARD.decode(login.trim()).ok()?).ok()?;
        if !scheme.eq_ignore_ascii_case("basic") {
            return None;
        }
        let (_, token) = login.split_once(':')?;
        HeaderValue::from_str(&format!("Bearer {token}")).ok()
    };
    if let Some(bearer) = bearer() {
        parts.headers.insert("authorization", bearer);
    }
}

/// Resolves when a reload revokes the request's login or changes its roles.
fn revoked(access: Arc<AccessState>, parts: &Parts) -> impl Future<Output = ()> + Send + use<> {
    let known = parts.extensions.get::<Visitor>().cloned().zip(parts.extensions.get::<Caller>().cloned());
    let headers = parts.headers.clone();
    let mut reloads = access.site.logins.subscribe();
    async move {
        let Some((visitor, before)) = known else { return std::future::pending().await };
        while reloads.changed().await.is_ok()
            && identify(&access, &visitor, &headers).await.is_ok_and(|now| now.grants == before.grants)
        {}
    }
}

/// Adds the visitor and the caller to a request, and returns its body.
async fn admit(access: &AccessState, peer: IpAddr, parts: &mut Parts, body: Body) -> Result<Bytes, HttpProblem> {
    let path = parts.uri.path();
    // load balancers and supervisors ask from anywhere, by any name
    if path == "/healthz" {
        return Ok(Bytes::new());
    }
    let visitor = visitor(access, peer, &parts.headers)?;
    let is_public = path.starts_with("/assets/") || login::PUBLIC.contains(&path);
    let caller = if is_public { Ok(None) } else { identify(access, &visitor, &parts.headers).await.map(Some) };
    let is_within_rate = match &caller {
        Ok(Some(caller)) => access.requests.take(caller.name.clone()),
        _ => access.anonymous_requests.take(network::subscriber(visitor.address)),
    };
    if !is_within_rate {
        return Err(HttpProblem::new(StatusCode::TOO_MANY_REQUESTS, "too many requests; try again in a minute"));
    }
    let caller = caller?;
    let body = read(access, body, if is_public { MAX_ANONYMOUS_BODY } else { MAX_BODY }).await?;
    if !parts.method.is_safe() {
        check_csrf(caller.as_ref(), &parts.headers, &body)?;
    }
    parts.extensions.insert(visitor);
    if let Some(caller) = caller {
        parts.extensions.insert(caller);
    }
    Ok(body)
}

fn visitor(access: &AccessState, peer: IpAddr, headers: &HeaderMap) -> Result<Visitor, HttpProblem> {
    let site = &access.site;
    if !site.accepts_peer(peer) {
        return Err(forbidden(format!("open {}; {peer} is not a `proxy` in serve.yaml", site.url())));
    }
    if !site.accepts_host(header(headers, "host")) {
        let message = "unknown host name; use localhost, or set `url` in serve.yaml and use that";
        return Err(HttpProblem::new(StatusCode::MISDIRECTED_REQUEST, message));
    }
    let hops = headers.get_all("x-forwarded-for").iter().map(|line| String::from_utf8_lossy(line.as_bytes()));
    let address = network::client(peer, &hops.collect::<Vec<_>>().join(","), &site.proxies);
    Ok(Visitor { address, cookies: Cookies::read(site, headers) })
}

async fn identify(access: &AccessState, visitor: &Visitor, headers: &HeaderMap) -> Result<Caller, HttpProblem> {
    match bearer(headers) {
        Some(token) => access.site.people().by_token(token),
        None => access
            .logged_in(visitor)
            .await?
            .ok_or_else(|| unauthorized("you are not logged in; log in, or send a bearer token")),
    }
}

/// Empty if it is missing.
fn header<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = header(headers, "authorization").split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

async fn read(access: &AccessState, body: Body, most: usize) -> Result<Bytes, HttpProblem> {
    let too_large =
        || HttpProblem::new(StatusCode::PAYLOAD_TOO_LARGE, format!("the request is larger than {}", Size(most as u64)));
    if body.size_hint().lower() > most as u64 {
        return Err(too_large());
    }
    match timeout(access.site.limits.timeout(), Limited::new(body, most).collect()).await {
        Ok(Ok(body)) => Ok(body.to_bytes()),
        Ok(Err(error)) if error.is::<LengthLimitError>() => Err(too_large()),
        Ok(Err(_)) => Err(HttpProblem::new(StatusCode::BAD_REQUEST, "the request is incomplete")),
        Err(_) => Err(HttpProblem::new(StatusCode::REQUEST_TIMEOUT, "the request did not arrive in time")),
    }
}

/// A browser adds cookies on its own, so a request with a session must show that it comes from one of our pages.
fn check_csrf(caller: Option<&Caller>, headers: &HeaderMap, body: &[u8]) -> Result<(), HttpProblem> {
    if matches!(header(headers, "sec-fetch-site"), "cross-site" | "same-site") {
        return Err(forbidden("this request comes from another site"));
    }
    if bearer(headers).is_some() {
        return Ok(());
    }
    let Some(Caller { csrf, .. }) = caller else { return Ok(()) };
    let field = url::form_urlencoded::parse(body).find(|(name, _)| name == "csrf");
    if secrets::same(header(headers, "x-csrf-token"), csrf) || field.is_some_and(|(_, sent)| secrets::same(&sent, csrf))
    {
        return Ok(());
    }
    Err(forbidden("this form has no valid CSRF token; go back, reload the page, and try again"))
}

fn refusal(parts: &Parts, problem: &HttpProblem) -> Response {
    let is_program = matches!(parts.uri.path().split('/').nth(1), Some("api" | "metrics"))
        || bearer(&parts.headers).is_some()
        || header(&parts.headers, "accept") == "text/event-stream";
    if is_program {
        (problem.status, Json(serde_json::json!({ "error": problem.message }))).into_response()
    } else if problem.status == StatusCode::UNAUTHORIZED && parts.method.is_safe() {
        let wanted = parts.uri.path_and_query().map(ToString::to_string).unwrap_or_default();
        Redirect::to(&page::with_next("/login", &wanted)).into_response()
    } else if problem.status == StatusCode::UNAUTHORIZED {
        page::refusal(&unauthorized("your login has expired; log in, and fill in the form again"))
    } else {
        page::refusal(problem)
    }
}

fn finish(
    access: &AccessState,
    mut response: Response,
    revoked: impl Future<Output = ()> + Send + 'static,
) -> Response {
    let status = response.status();
    let headers = response.headers_mut();
    let is_stream = header(headers, "content-type").starts_with("text/event-stream");
    let sometimes = [
        access.site.is_https().then_some(("strict-transport-security", "max-age=31536000")),
        (status == StatusCode::UNAUTHORIZED).then_some(("www-authenticate", "Bearer")),
        // or nginx holds the events back
        is_stream.then_some(("x-accel-buffering", "no")),
    ];
    for (name, value) in HEADERS.into_iter().chain(sometimes.into_iter().flatten()) {
        headers.entry(name).or_insert(HeaderValue::from_static(value));
    }
    if status == StatusCode::TOO_MANY_REQUESTS {
        headers.entry("retry-after").or_insert(HeaderValue::from(rate::WINDOW.as_secs()));
    }
    if !is_stream {
        return response;
    }
    let end = access.stopping.clone().run_until_cancelled_owned(sleep(access.site.limits.stream()));
    response.map(|body| Body::from_stream(body.into_data_stream().take_until(end).take_until(revoked)))
}
