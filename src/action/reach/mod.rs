//! Sends HTTP requests from a host, so that `127.0.0.1` is that host and nothing needs to be installed there. A request
//! goes through a channel of the host's connection, and TLS ends in this process. If forwarding is not possible, the
//! host sends the request itself (`FromHost`), or lends a tunnel if it has no client for it.
//!
//! A client's private key is read into memory for the request, and never stored.

mod api;
mod error;
mod from_host;
mod request;
mod tls;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub(crate) use api::ApiProduct;
pub use api::url_variables;
pub(crate) use error::{NoResponseCause, UnansweredRequest};
pub use request::RequestTemplate;
pub(crate) use request::{
    RenderedRequest, RequestDestination, RequestParts, check_blanks, is_ok, slash_hint, statuses, url_or_api,
};
pub(crate) use tls::TlsFiles;

use crate::simulated::{ScriptSimulations, bad, cat};
use crate::words::seconds;
use refloat_base::ByteStream;
use refloat_http::exchange::{self, ReplayConnection};
use refloat_http::tls::TlsTrust;
use refloat_http::{HttpExchange, MAX_ANSWER, RequestTarget, tls_words};
use refloat_transport::{DialResult, HostReader, PortStatus, UnitWork};

use super::StepLogin;
use from_host::{FromHost, HostReply};

/// A simulated host has token files, but no HTTP client.
pub(super) const SIMULATED: ScriptSimulations = &[("token", cat), ("request-there", |_, _| bad(3, ""))];

/// The products whose APIs are known.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    api::PRODUCTS.iter().map(|product| product.name)
}

/// A request with a route, not yet sent.
pub(crate) struct RoutedRequest {
    url: String,
    target: RequestTarget,
    request: exchange::WireRequest,
    way: Way,
}

enum Way {
    /// A forwarded connection, with its TLS settings if any.
    Stream(Box<dyn ByteStream>, Option<TlsTrust>),
    /// The host sends it.
    There(FromHost),
}

/// Finds a route for a request. Nothing is sent before [`RoutedRequest::exchange`].
pub(crate) async fn open(
    sending: &RenderedRequest,
    look: &dyn HostReader,
    login: &StepLogin,
    timeout: Duration,
) -> Result<RoutedRequest, NoResponseCause> {
    // a tunnel into a pod starts kubectl, which may have to log in
    let timeout = timeout + Duration::from_secs(if look.pod().is_some() { 15 } else { 0 });
    let late = || NoResponseCause::Unasked(format!("{}: no answer within {}", sending.to, seconds(timeout)));
    tokio::time::timeout(timeout, find(sending, look, login, timeout)).await.unwrap_or_else(|_| Err(late()))
}

async fn find(
    sending: &RenderedRequest,
    look: &dyn HostReader,
    login: &StepLogin,
    timeout: Duration,
) -> Result<RoutedRequest, NoResponseCause> {
    let found = match &sending.to {
        RequestDestination::Url(url) => api::Found { url: url.clone(), ..api::Found::default() },
        RequestDestination::Api(product, path) => product.locate(path, look, login, timeout).await?,
    };
    let url = found.url;
    let socket = found.socket;
    let failed = |why: String| NoResponseCause::Unasked(format!("{url}: {why}"));
    let target = RequestTarget::parse(&url).ok_or_else(|| failed("invalid URL".to_owned()))?;
    let files = found.files.under(&sending.files);
    let written = |name: &str| sending.headers.iter().any(|(written, _)| written.eq_ignore_ascii_case(name));
    let headers = found.headers.iter().filter(|(name, _)| !written(name)).chain(&sending.headers);
    let request = exchange::request(sending.method, &target, headers, sending.body.clone());
    let request = request.map_err(|error| failed(error.to_string()))?;
    // the user matters only for access to TLS files or a socket
    let user = if target.tls || socket.is_some() { login.user.clone() } else { None };
    let there = |why: String| FromHost::new(why, &target, socket.as_deref(), &request, &files, user);
    if let Some(socket) = &socket {
        let there = there(format!("{socket} is a socket of the host")).await;
        return Ok(RoutedRequest { way: Way::There(there), url, target, request });
    }
    let address = target.address();
    let stream = match look.connection(&address, target.tls, timeout).await? {
        DialResult::Open(stream) => stream,
        DialResult::Refused => return Err(NoResponseCause::Refused(format!("{address}: connection refused"))),
        DialResult::Silent => return Err(NoResponseCause::Unasked(format!("{address}: no answer"))),
        DialResult::Failed(why) => return Err(NoResponseCause::Unasked(format!("{address}: {why}"))),
        DialResult::Forbidden(why) => {
            let there = there(why).await;
            return Ok(RoutedRequest { way: Way::There(there), url, target, request });
        }
    };
    if !target.tls || look.is_simulated() {
        return Ok(RoutedRequest { way: Way::Stream(stream, None), url, target, request });
    }
    let trust = tls::trust(&files, look, login, timeout).await?;
    let stream = trust.wrap(stream, files.server_name.as_deref().unwrap_or(&target.name)).await;
    let stream = stream.map_err(|cause| failed(cause.to_string()))?;
    Ok(RoutedRequest { way: Way::Stream(stream, Some(trust)), url, target, request })
}

impl RoutedRequest {
    /// The request as work for the host to claim; `None` if it goes over a forwarded connection.
    pub(crate) fn as_work(&self, work: &UnitWork) -> Option<UnitWork> {
        match &self.way {
            Way::There(there) => Some(there.work(work.clone())),
            Way::Stream(..) => None,
        }
    }

    /// Sends the request, and waits for the whole response.
    pub(crate) async fn exchange(
        self,
        look: &dyn HostReader,
        timeout: Duration,
    ) -> Result<HttpExchange, UnansweredRequest> {
        let Self { url, target, request, way } = self;
        let (stream, trust) = match way {
            Way::Stream(stream, trust) => (stream, trust),
            Way::There(there) => {
                let heard = look.ask(&there.ask(timeout)).await;
                let heard = heard.map_err(|error| UnansweredRequest { sent: true, why: error.into() })?.into();
                return Self { url, target, request, way: Way::There(there) }.heard(heard, look).await;
            }
        };
        let sent = AtomicBool::new(false);
        let answer = tokio::time::timeout(timeout, exchange::exchange(stream, request, &sent, MAX_ANSWER)).await;
        let why = match answer {
            Ok(Ok(response)) => {
                let answer = HttpExchange::new(url, response, None);
                look.page(&answer.url, answer.status, &answer.body);
                return Ok(answer);
            }
            Ok(Err(error)) => {
                if tls_words::is_refusal(&*error) {
                    sent.store(false, Ordering::Relaxed);
                }
                trust.map_or_else(|| tls_words::plain(&*error), |trust| trust.words(&*error, &target.name))
            }
            Err(_) => format!("no answer within {}", seconds(timeout)),
        };
        Err(UnansweredRequest {
            sent: sent.load(Ordering::Relaxed),
            why: NoResponseCause::Unasked(format!("{url}: {why}")),
        })
    }

    /// Parses the response that the host has fetched.
    pub(crate) async fn heard(
        self,
        heard: HostReply,
        look: &dyn HostReader,
    ) -> Result<HttpExchange, UnansweredRequest> {
        let Self { url, target, request, way } = self;
        let why = if let Way::There(there) = way { there.why } else { String::new() };
        let sent = heard.sent();
        let failed = |why: String| UnansweredRequest { sent, why: NoResponseCause::Unasked(format!("{url}: {why}")) };
        let bytes = match heard.answer(&why) {
            Ok(bytes) => bytes,
            // a refused port differs from a silent one, but clients rarely say which it was
            Err(why) if !sent && (why.to_string().contains("refused") || is_refused(look, &target).await) => {
                let why = NoResponseCause::Refused(format!("{}: connection refused", target.address()));
                return Err(UnansweredRequest { sent, why });
            }
            Err(error) => return Err(failed(error.to_string())),
        };
        let answer =
            exchange::exchange(Box::new(ReplayConnection::new(bytes)), request, &AtomicBool::new(true), MAX_ANSWER)
                .await;
        let response = answer.map_err(|error| failed(error.to_string()))?;
        let answer = HttpExchange::new(url, response, Some(why));
        look.page(&answer.url, answer.status, &answer.body);
        Ok(answer)
    }
}

/// Whether a live host refuses connections to the target.
async fn is_refused(look: &dyn HostReader, target: &RequestTarget) -> bool {
    const PATIENCE: Duration = Duration::from_secs(2);
    matches!(look.port(&target.address(), PATIENCE).await, Ok(PortStatus::Refused))
}

/// Sends a request from the host, and waits for the whole response.
pub(crate) async fn send(
    sending: &RenderedRequest,
    look: &dyn HostReader,
    login: &StepLogin,
    timeout: Duration,
) -> Result<HttpExchange, UnansweredRequest> {
    let opened = open(sending, look, login, timeout).await.map_err(|why| UnansweredRequest { sent: false, why })?;
    opened.exchange(look, timeout).await
}

/// Gets a path of a product's API, which is found by the product's own variables.
pub async fn get(
    product: &str,
    path: &str,
    look: &dyn HostReader,
    login: &StepLogin,
    timeout: Duration,
) -> Result<HttpExchange, NoResponseCause> {
    let product =
        api::ApiProduct::find(product).ok_or_else(|| NoResponseCause::Unasked(format!("unknown API `{product}`")))?;
    let to = RequestDestination::Api(product, path.to_owned());
    let sending = RenderedRequest { method: "GET", to, headers: Vec::new(), body: None, files: TlsFiles::default() };
    send(&sending, look, login, timeout).await.map_err(|unanswered| unanswered.why)
}
