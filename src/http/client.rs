//! HTTP requests of refloat itself, from this machine and outside of a run. Redirects are not followed.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tokio::net::TcpStream;

use super::error::{Error, FailureStage};
use super::exchange::{self, HttpExchange};
use super::proxy::Proxy;
use super::target::RequestTarget;
use super::tls::TlsTrust;
use super::tls_words;
use refloat_base::ByteStream;
use refloat_base::tls::SYSTEM_CA_FILES;
use refloat_text as text;

/// A request from this machine. URL, headers and body may hold secrets.
pub struct ClientRequest<'a> {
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
pub type ProxyVariables = fn(&str) -> Option<String>;

/// Sends a request and reads the answer, whatever its status. Heeds `HTTPS_PROXY`, `NO_PROXY` and `SSL_CERT_FILE`.
pub async fn fetch(request: ClientRequest<'_>, variables: ProxyVariables) -> Result<HttpExchange, Error> {
    fetch_up_to(exchange::MAX_ANSWER, request, variables).await
}

/// As [`fetch`], for an answer of at most so many bytes.
pub async fn fetch_up_to(
    most: usize,
    request: ClientRequest<'_>,
    variables: ProxyVariables,
) -> Result<HttpExchange, Error> {
    let target = RequestTarget::parse(request.url).ok_or(Error::InvalidUrl)?;
    let timeout = request.timeout;
    let answer = tokio::time::timeout(timeout, send(request, &target, variables, most)).await;
    answer
        .unwrap_or(Err(FailureStage::Timeout(timeout)))
        .map_err(|cause| Error::Failed { address: target.address(), cause })
}

async fn send(
    request: ClientRequest<'_>,
    target: &RequestTarget,
    variables: ProxyVariables,
    most: usize,
) -> Result<HttpExchange, FailureStage> {
    let ClientRequest { method, url, headers, body, ca, .. } = request;
    let request = exchange::request(method, target, &headers, body)?;
    let mut stream: Box<dyn ByteStream> = Box::new(match Proxy::to(target, variables)? {
        Some(proxy) => proxy.tunnel(target).await?,
        None => TcpStream::connect(target.address()).await.map_err(FailureStage::Connect)?,
    });
    if target.tls {
        stream = trust(ca, variables)?.wrap(stream, &target.name).await?;
    }
    let answer = exchange::exchange(stream, request, &AtomicBool::new(false), most).await;
    Ok(HttpExchange::new(
        url.to_owned(),
        answer.map_err(|error| FailureStage::Exchange(tls_words::plain(&*error)))?,
        None,
    ))
}

fn trust(ca: Option<&Path>, variables: ProxyVariables) -> Result<TlsTrust, FailureStage> {
    let named = variables("SSL_CERT_FILE");
    let usual = || SYSTEM_CA_FILES.iter().map(Path::new).find(|file| file.exists());
    let file = ca.or(named.as_deref().map(Path::new)).or_else(usual);
    let file = file.ok_or(FailureStage::NoSystemCa)?;
    let name = file.display().to_string();
    let pem = text::read(file).map_err(|error| FailureStage::UnreadableCa { file: name.clone(), error })?;
    TlsTrust::of(&name, Some(pem.as_bytes()), None)
}
