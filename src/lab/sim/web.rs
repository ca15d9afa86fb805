//! A simulated HTTP server, which answers one request per connection.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::description::HttpResponse;
use refloat_template::Value;

/// Returns the response for a path.
type Answers = Box<dyn Fn(&str) -> Option<HttpResponse> + Send>;

/// The client's end of a connection.
pub(super) struct Served {
    answers: Answers,
    asked: Vec<u8>,
    answer: Option<Result<io::Cursor<Vec<u8>>, String>>,
    waiting: Option<Waker>,
}

impl Served {
    pub(super) fn new(answers: Answers) -> Self {
        Self { answers, asked: Vec::new(), answer: None, waiting: None }
    }

    /// The path of the request, when it is complete.
    fn path(&self) -> Option<&str> {
        let end = self.asked.windows(4).position(|four| four == b"\r\n\r\n")?;
        let head = std::str::from_utf8(&self.asked[..end]).ok()?;
        let length = head.lines().filter_map(|line| line.split_once(':'));
        let length = length
            .filter(|(name, _)| name.eq_ignore_ascii_case("content-length"))
            .find_map(|(_, n)| n.trim().parse().ok());
        (self.asked.len() >= end + 4 + length.unwrap_or(0)).then(|| head.split(' ').nth(1))?
    }
}

/// The bytes of a response, or why there is none. Without a reply the status is 404.
fn wire(reply: Option<HttpResponse>) -> Result<Vec<u8>, String> {
    let none = || HttpResponse {
        status: Some(404),
        body: Some("not described by the test".to_owned()),
        ..HttpResponse::default()
    };
    let reply = reply.unwrap_or_else(none);
    if let Some(why) = reply.unasked {
        return Err(why);
    }
    let body = reply.json.map(|json| Value::from_tree(&json).to_json().to_string()).or(reply.body).unwrap_or_default();
    let status = reply.status.unwrap_or(200);
    let head = format!("HTTP/1.1 {status} simulated\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
    Ok((head + &body).into_bytes())
}

impl AsyncRead for Served {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.answer.is_none() {
            self.waiting = Some(cx.waker().clone());
            return Poll::Pending;
        }
        // the connection ends with the response
        match &mut self.answer {
            Some(Ok(answer)) => Pin::new(answer).poll_read(cx, buf),
            Some(Err(why)) => Poll::Ready(Err(io::Error::other(why.clone()))),
            None => Poll::Ready(Ok(())),
        }
    }
}

impl AsyncWrite for Served {
    fn poll_write(mut self: Pin<&mut Self>, _cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.asked.extend_from_slice(buf);
        if self.answer.is_none()
            && let Some(path) = self.path()
        {
            self.answer = Some(wire((self.answers)(path)).map(io::Cursor::new));
            self.waiting.take().into_iter().for_each(Waker::wake);
        }
        Poll::Ready(Ok(buf.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
