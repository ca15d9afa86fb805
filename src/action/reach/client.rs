//! HTTP requests of refloat itself, from this machine and outside of a run. Redirects are not followed.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tokio::net::TcpStream;

use super::exchange::{self, Exchange};
use super::proxy::Proxy;
use super::request::{Sending, To};
use super::target::Target;
use super::tls::{Files, OF_THE_HOST, Trust};
use super::tls_words;
use crate::action::words::seconds;
use crate::text;
use crate::transport::Stream;

/// A request from this machine. URL, headers and body may hold secrets.
pub struct Request<'a> {
    pub method: &'static str,
    pub url: &'a str,
    pub headers: Vec<(String, String)>,
    pub body: Option<String>,
    /// A PEM file with the authorities to trust instead of those of this machine.
    pub ca: Option<&'a Path>,
    /// For all of it, from connecting to the end of the answer.
    pub timeout: Duration,
}

/// Reads a variable of the environment.
pub type Variables = fn(&str) -> Option<String>;

/// Sends a request and reads the answer, whatever its status. Heeds `HTTPS_PROXY`, `NO_PROXY` and `SSL_CERT_FILE`.
/// The error names host and port only: the rest of a URL may be a secret.
pub async fn fetch(request: Request<'_>, variables: Variables) -> Result<Exchange, String> {
    fetch_up_to(exchange::MAX_ANSWER, request, variables).await
}

/// As [`fetch`], for an answer of at most so many bytes.
pub async fn fetch_up_to(most: usize, request: Request<'_>, variables: Variables) -> Result<Exchange, String> {
    let target = Target::parse(request.url).ok_or("invalid URL: expected https://HOST/PATH")?;
    let timeout = request.timeout;
    let answer = tokio::time::timeout(timeout, send(request, &target, variables, most)).await;
    let answer = answer.unwrap_or_else(|_| Err(format!("no answer within {}", seconds(timeout))));
    answer.map_err(|why| format!("{}: {why}", target.address()))
}

async fn send(request: Request<'_>, target: &Target, variables: Variables, most: usize) -> Result<Exchange, String> {
    let Request { method, url, headers, body, ca, .. } = request;
    let sending = Sending { method, to: To::Url(url.to_owned()), headers, body, files: Files::default() };
    let request = exchange::request(&sending, target, &[]).map_err(|error| error.to_string())?;
    let mut stream: Box<dyn Stream> = Box::new(match Proxy::to(target, variables)? {
        Some(proxy) => proxy.tunnel(target).await?,
        None => TcpStream::connect(target.address()).await.map_err(|error| error.to_string())?,
    });
    if target.tls {
        stream = trust(ca, variables)?.wrap(stream, &target.name).await?;
    }
    let answer = exchange::exchange(stream, request, &AtomicBool::new(false), most).await;
    let (status, headers, body) = answer.map_err(|error| tls_words::plain(&*error))?;
    Ok(Exchange { url: url.to_owned(), status, headers, body, there: None })
}

fn trust(ca: Option<&Path>, variables: Variables) -> Result<Trust, String> {
    let named = variables("SSL_CERT_FILE");
    let usual = || OF_THE_HOST.iter().map(Path::new).find(|file| file.exists());
    let file = ca.or(named.as_deref().map(Path::new)).or_else(usual);
    let file = file.ok_or("this machine has no CA certificates; install them, or name a file with `ca`")?;
    let pem = text::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()))?;
    Trust::of(&file.display().to_string(), Some(pem.as_bytes()), None)
}
