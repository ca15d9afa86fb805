//! How a host asks over http: `127.0.0.1` is its own, and nothing need be installed there. The request goes over a channel of
//! its connection, with TLS spoken here; where no connection is made there for us, the host sends it itself ([`There`]).
//!
//! The private key of a client is read into memory for the request, and written down nowhere.

mod api;
mod client;
mod error;
mod exchange;
mod from_host;
mod last_word;
mod proxy;
mod request;
mod target;
mod tls;
mod tls_words;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub use client::{Request, Variables, fetch, fetch_up_to};
pub(in crate::action) use error::{Unanswered, Why};
pub use exchange::{Exchange, MAX_ANSWER};
pub use request::Asked;
pub(in crate::action) use request::{Parts, Sending, To, url_or_api};
pub use target::is_url;
pub(in crate::action) use tls::Files;

use crate::action::simulated::{Simulated, bad, cat};
use crate::action::words::seconds;
use crate::transport::{Dialed, Look, Port, Stream, Work};

use super::Login;
use exchange::Fetched;
use from_host::{FromHost, HostReply};
use target::Target;
use tls::Trust;

/// A simulated host has files for TLS, though https is not simulated, and no program to send requests with.
pub(super) const SIMULATED: Simulated =
    &[("authorities", cat), ("identity", cat), ("token", cat), ("request-there", |_, _| bad(3, ""))];

/// The products whose APIs are known.
pub(in crate::action) fn names() -> impl Iterator<Item = &'static str> {
    api::PRODUCTS.iter().map(|product| product.name)
}

/// A request for which there is a way.
pub(in crate::action) struct Opened {
    url: String,
    target: Target,
    request: exchange::Request,
    way: Way,
}

enum Way {
    /// A connection, with the trust by which TLS is spoken on it.
    Stream(Box<dyn Stream>, Option<Trust>),
    /// The host sends it.
    There(FromHost),
}

/// Finds the way of a request. Nothing of it has left before [`Opened::exchange`].
pub(in crate::action) async fn open(
    sending: &Sending,
    look: &dyn Look,
    login: &Login,
    timeout: Duration,
) -> Result<Opened, Why> {
    let late = || Why::Unasked(format!("{}: no answer within {}", sending.to, seconds(timeout)));
    tokio::time::timeout(timeout, find(sending, look, login, timeout)).await.unwrap_or_else(|_| Err(late()))
}

async fn find(sending: &Sending, look: &dyn Look, login: &Login, timeout: Duration) -> Result<Opened, Why> {
    let found = match &sending.to {
        To::Url(url) => api::Found { url: url.clone(), ..api::Found::default() },
        To::Api(product, path) => product.locate(path, look, login, timeout).await?,
    };
    let (url, socket) = (found.url, found.socket);
    let failed = |why: String| Why::Unasked(format!("{url}: {why}"));
    let target = Target::parse(&url).ok_or_else(|| failed("invalid URL".to_owned()))?;
    let files = found.files.under(&sending.files);
    let request = exchange::request(sending, &target, &found.headers).map_err(|error| failed(error.to_string()))?;
    // as whom it is sent matters only where files of that user are read
    let user = login.user.clone().filter(|_| target.tls || socket.is_some());
    let there = |why: String| FromHost::new(why, &target, socket.as_deref(), &request, &files, user);
    if let Some(socket) = &socket {
        let there = there(format!("{socket} is a socket of the host")).await;
        return Ok(Opened { way: Way::There(there), url, target, request });
    }
    let address = target.address();
    let stream = match look.dial(&address, timeout).await? {
        Dialed::Open(stream) => stream,
        Dialed::Refused => return Err(Why::Refused(format!("{address}: connection refused"))),
        Dialed::Silent => return Err(Why::Unasked(format!("{address}: no answer"))),
        Dialed::Failed(why) => return Err(Why::Unasked(format!("{address}: {why}"))),
        Dialed::Forbidden(why) => {
            let there = there(why).await;
            return Ok(Opened { way: Way::There(there), url, target, request });
        }
    };
    if !target.tls {
        return Ok(Opened { way: Way::Stream(stream, None), url, target, request });
    }
    let trust = Trust::read(&files, look, login, timeout).await?;
    let stream = trust.wrap(stream, files.server_name.as_deref().unwrap_or(&target.name)).await.map_err(failed)?;
    Ok(Opened { way: Way::Stream(stream, Some(trust)), url, target, request })
}

impl Opened {
    /// The request as claimed work of the host, in these surroundings; none: it goes over a connection from here.
    pub(in crate::action) fn as_work(&self, work: &Work) -> Option<Work> {
        match &self.way {
            Way::There(there) => Some(there.work(work.clone())),
            Way::Stream(..) => None,
        }
    }

    /// Sends it, and waits for the whole answer.
    pub(in crate::action) async fn exchange(self, look: &dyn Look, timeout: Duration) -> Result<Exchange, Unanswered> {
        let Self { url, target, request, way } = self;
        let (stream, trust) = match way {
            Way::Stream(stream, trust) => (stream, trust),
            Way::There(there) => {
                let heard = look.ask(&there.ask(timeout)).await;
                let heard = heard.map_err(|error| Unanswered { sent: true, why: error.into() })?.into();
                return Self { url, target, request, way: Way::There(there) }.heard(heard, look).await;
            }
        };
        let sent = AtomicBool::new(false);
        let answer = tokio::time::timeout(timeout, exchange::exchange(stream, request, &sent, MAX_ANSWER)).await;
        let why = match answer {
            Ok(Ok((status, headers, body))) => {
                look.page(&url, status, &body);
                return Ok(Exchange { url, status, headers, body, there: None });
            }
            Ok(Err(error)) => {
                if tls_words::is_refusal(&*error) {
                    sent.store(false, Ordering::Relaxed);
                }
                trust.map_or_else(|| tls_words::plain(&*error), |trust| trust.words(&*error, &target.name))
            }
            Err(_) => format!("no answer within {}", seconds(timeout)),
        };
        Err(Unanswered { sent: sent.load(Ordering::Relaxed), why: Why::Unasked(format!("{url}: {why}")) })
    }

    /// Reads what the host has fetched.
    pub(in crate::action) async fn heard(self, heard: HostReply, look: &dyn Look) -> Result<Exchange, Unanswered> {
        let Self { url, target, request, way } = self;
        let why = if let Way::There(there) = way { there.why } else { String::new() };
        let sent = heard.sent();
        let failed = |why: String| Unanswered { sent, why: Why::Unasked(format!("{url}: {why}")) };
        let bytes = match heard.answer(&why) {
            Ok(bytes) => bytes,
            // a closed port is another answer than a silent one, and who could not connect seldom says which it was
            Err(why) if !sent && (why.to_string().contains("refused") || is_refused(look, &target).await) => {
                let why = Why::Refused(format!("{}: connection refused", target.address()));
                return Err(Unanswered { sent, why });
            }
            Err(error) => return Err(failed(error.to_string())),
        };
        let answer =
            exchange::exchange(Box::new(Fetched::new(bytes)), request, &AtomicBool::new(true), MAX_ANSWER).await;
        let (status, headers, body) = answer.map_err(|error| failed(error.to_string()))?;
        look.page(&url, status, &body);
        Ok(Exchange { url, status, headers, body, there: Some(why) })
    }
}

/// Whether a live machine refuses connections there.
async fn is_refused(look: &dyn Look, target: &Target) -> bool {
    const PATIENCE: Duration = Duration::from_secs(2);
    matches!(look.port(&target.address(), PATIENCE).await, Ok(Port::Refused))
}

/// Sends a request from the host and waits for the whole answer.
pub(in crate::action) async fn send(
    sending: &Sending,
    look: &dyn Look,
    login: &Login,
    timeout: Duration,
) -> Result<Exchange, Unanswered> {
    let opened = open(sending, look, login, timeout).await.map_err(|why| Unanswered { sent: false, why })?;
    opened.exchange(look, timeout).await
}

/// Gets a path of a product's API, which is found by the product's own variables.
pub async fn get(
    product: &str,
    path: &str,
    look: &dyn Look,
    login: &Login,
    timeout: Duration,
) -> Result<Exchange, String> {
    let product = api::Product::find(product).ok_or_else(|| format!("unknown API `{product}`"))?;
    let to = To::Api(product, path.to_owned());
    let sending = Sending { method: "GET", to, headers: Vec::new(), body: None, files: Files::default() };
    send(&sending, look, login, timeout).await.map_err(|unanswered| unanswered.why.to_string())
}
