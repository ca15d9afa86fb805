//! HTTP requests of refloat itself, from this machine and outside of a run. Redirects are not followed.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tokio::net::TcpStream;

use super::error::{Cause, Error};
use super::exchange::{self, Exchange};
use super::proxy::Proxy;
use super::target::Target;
use super::tls::Trust;
use super::tls_words;
use refloat_base::ByteStream;
use refloat_base::tls::SYSTEM_CA_FILES;
use refloat_text as text;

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
pub async fn fetch(request: Request<'_>, variables: Variables) -> Result<Exchange, Error> {
    fetch_up_to(exchange::MAX_ANSWER, request, variables).await
}

/// As [`fetch`], for an answer of at most so many bytes.
pub async fn fetch_up_to(most: usize, request: Request<'_>, variables: Variables) -> Result<Exchange, Error> {
    let target = Target::parse(request.url).ok_or(Error::InvalidUrl)?;
    let timeout = request.timeout;
    let answer = tokio::time::timeout(timeout, send(request, &target, variables, most)).await;
    answer.unwrap_or(Err(Cause::Timeout(timeout))).map_err(|cause| Error::Failed { address: target.address(), cause })
}

async fn send(request: Request<'_>, target: &Target, variables: Variables, most: usize) -> Result<Exchange, Cause> {
    let Request { method, url, headers, body, ca, .. } = request;
    let request = exchange::request(method, target, &headers, body)?;
    let mut stream: Box<dyn ByteStream> = Box::new(match Proxy::to(target, variables)? {
        Some(proxy) => proxy.tunnel(target).await?,
        None => TcpStream::connect(target.address()).await.map_err(Cause::Connect)?,
    });
    if target.tls {
        stream = trust(ca, variables)?.wrap(stream, &target.name).await?;
    }
    let answer = exchange::exchange(stream, request, &AtomicBool::new(false), most).await;
    Ok(Exchange::new(url.to_owned(), answer.map_err(|error| Cause::Exchange(tls_words::plain(&*error)))?, None))
}

fn trust(ca: Option<&Path>, variables: Variables) -> Result<Trust, Cause> {
    let named = variables("SSL_CERT_FILE");
    let usual = || SYSTEM_CA_FILES.iter().map(Path::new).find(|file| file.exists());
    let file = ca.or(named.as_deref().map(Path::new)).or_else(usual);
    let file = file.ok_or(Cause::NoSystemCa)?;
    let name = file.display().to_string();
    let pem = text::read(file).map_err(|error| Cause::UnreadableCa { file: name.clone(), error })?;
    Trust::of(&name, Some(pem.as_bytes()), None)
}
