//! Sends one request over a byte stream and reads the response, using hyper.

use std::io::{self, Cursor};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Waker};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use refloat_base::ByteStream;
use refloat_text::Size;

use super::target::RequestTarget;

/// The largest answer that is read.
pub const MAX_ANSWER: usize = 4 * 1024 * 1024;

#[derive(Debug)]
pub struct HttpExchange {
    /// The URL that was asked in the end.
    pub url: String,
    pub status: u16,
    pub headers: Vec<(String, String)>,
    /// The body as text; invalid UTF-8 is replaced.
    pub body: String,
    /// The body as it came.
    pub bytes: Vec<u8>,
    /// Why the host itself was asked, if it was.
    pub there: Option<String>,
}

/// Status, headers and body.
type Response = (u16, Vec<(String, String)>, Vec<u8>);

impl HttpExchange {
    pub fn new(url: String, (status, headers, bytes): Response, there: Option<String>) -> Self {
        Self { url, status, headers, body: String::from_utf8_lossy(&bytes).into_owned(), bytes, there }
    }
}

type Error = Box<dyn std::error::Error + Send + Sync>;

/// A response has more than so many bytes.
#[derive(Debug, thiserror::Error)]
#[error("the response is larger than the limit of {}", Size(*.0 as u64))]
pub struct TooLarge(pub usize);

/// A request as it is sent.
pub type WireRequest = hyper::Request<Full<Bytes>>;

/// The headers that a request has unless its caller sets them.
pub fn default_headers(target: &RequestTarget) -> Vec<(&'static str, String)> {
    let mut headers = vec![
        ("host", target.host.clone()),
        ("accept", "*/*".to_owned()),
        ("connection", "close".to_owned()),
        ("user-agent", concat!("refloat/", env!("CARGO_PKG_VERSION")).to_owned()),
    ];
    if let Some(login) = &target.login {
        headers.push(("authorization", format!("Basic {}", BASE64_STANDARD.encode(login))));
    }
    headers
}

/// Puts a request together; the error says which header cannot be sent.
pub fn request<'a>(
    method: &str,
    target: &RequestTarget,
    headers: impl IntoIterator<Item = &'a (String, String)>,
    body: Option<String>,
) -> hyper::http::Result<WireRequest> {
    let mut request = hyper::Request::builder().method(method).uri(&target.path);
    let headers: Vec<_> = headers.into_iter().collect();
    // as with curl, a header replaces the default of its name
    for (name, value) in default_headers(target) {
        if !headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name)) {
            request = request.header(name, value);
        }
    }
    for (name, value) in headers {
        request = request.header(name, value);
    }
    request.body(Full::new(Bytes::from(body.unwrap_or_default())))
}

/// Sends a request and reads the whole answer: status, headers and body. `sent`: from now on it may have left.
pub async fn exchange(
    stream: Box<dyn ByteStream>,
    request: WireRequest,
    sent: &AtomicBool,
    most: usize,
) -> Result<Response, Error> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    sent.store(true, Ordering::Relaxed);
    let work = async {
        let response = sender.send_request(request).await?;
        let status = response.status().as_u16();
        let headers = response
            .headers()
            .iter()
            .map(|(k, v)| (k.to_string(), String::from_utf8_lossy(v.as_bytes()).into_owned()))
            .collect();
        let body = Limited::new(response.into_body(), most).collect().await;
        let named = |why: Error| if why.is::<LengthLimitError>() { TooLarge(most).into() } else { why };
        let body = body.map_err(named)?.to_bytes();
        Ok::<_, Error>((status, headers, body.to_vec()))
    };
    tokio::pin!(work, connection);
    tokio::select! {
        answer = &mut work => answer,
        // a complete response counts, however the connection ends
        ended = &mut connection => match (work.await, ended) {
            (Err(_), Err(why)) => Err(why.into()),
            (answer, _) => answer,
        },
    }
}

/// A fake connection that replays an already fetched response once the request is written.
pub struct ReplayConnection {
    answer: Cursor<Vec<u8>>,
    asked: bool,
    waiting: Option<Waker>,
}

impl ReplayConnection {
    pub fn new(answer: Vec<u8>) -> Self {
        Self { answer: Cursor::new(answer), asked: false, waiting: None }
    }
}

impl AsyncRead for ReplayConnection {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if !self.asked {
            self.waiting = Some(cx.waker().clone());
            return Poll::Pending;
        }
        Pin::new(&mut self.answer).poll_read(cx, buf)
    }
}

impl AsyncWrite for ReplayConnection {
    fn poll_write(mut self: Pin<&mut Self>, _cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.asked = true;
        self.waiting.take().into_iter().for_each(Waker::wake);
        Poll::Ready(Ok(buf.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn login_of_url_is_sent() {
        let sent = |url: &str, headers: &[(String, String)]| {
            let request = request("GET", &RequestTarget::parse(url).unwrap(), headers, None).unwrap();
            let values = request.headers().get_all("authorization");
            values.iter().map(|value| value.to_str().unwrap().to_owned()).collect::<Vec<_>>()
        };
        let basic = |login: &str| [format!("Basic {}", BASE64_STANDARD.encode(login))];
        assert_eq!(sent("https://me:p%40ss+w:rd@h/", &[]), basic("me:p@ss+w:rd"));
        assert_eq!(sent("https://token@h/", &[]), basic("token:"));
        assert_eq!(sent("https://me:pw@h/", &[("Authorization".to_owned(), "Bearer x".to_owned())]), ["Bearer x"]);
        assert!(sent("https://h/a@b", &[]).is_empty());
    }

    #[tokio::test]
    async fn a_response_that_is_too_large_names_the_limit() {
        let answer = format!("HTTP/1.1 200 OK\r\ncontent-length: 1025\r\n\r\n{}", "x".repeat(1025));
        let stream = Box::new(ReplayConnection::new(answer.into()));
        let error =
            exchange(stream, WireRequest::default(), &AtomicBool::new(false), 1024).await.expect_err("too large");
        assert_eq!(error.to_string(), "the response is larger than the limit of 1KiB");
    }
}
