//! Building blocks for every layer: spans, diagnostics, IDs, digests, permits, the clock, secrets and child processes.

pub mod address;
pub mod clock;
pub mod codes;
pub mod crash;
pub mod diag;
pub mod diff;
pub mod digest;
pub mod exit;
pub mod health;
pub mod hooks;
pub mod ids;
pub mod memo;
pub mod named_secrets;
pub mod nearest;
pub mod open_words;
pub mod patience;
pub mod percent;
pub mod permit;
pub mod privilege;
pub mod process;
pub mod reason;
pub mod risk;
pub mod sealed;
pub mod secret;
pub mod service;
pub mod span;
mod spelling;
pub mod sync;
pub mod task;
pub mod tls;
pub mod unmet;
mod url_passwords;
pub mod words;

use tokio::io::{AsyncRead, AsyncWrite};

/// A boxed future, the form in which the seams of the engine (`Transport`, `Link`, `HostReader`, `Store`) are asynchronous.
pub type BoxFuture<'a, T> = std::pin::Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A bidirectional byte stream.
pub trait ByteStream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> ByteStream for T {}
