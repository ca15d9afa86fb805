//! The HTTP client: one request on one connection, with TLS. [`fetch`] sends from this machine; `action::reach` provides
//! connections that start on a host.

mod client;
mod error;
pub mod exchange;
mod last_word;
mod proxy;
mod target;
pub mod tls;
pub mod tls_words;

pub use client::{ClientRequest, ProxyVariables, fetch, fetch_up_to};
pub use error::{Error, FailureStage};
pub use exchange::{HttpExchange, MAX_ANSWER};
pub use target::RequestTarget;
pub use target::is_url;
