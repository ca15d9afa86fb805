//! The HTTP client: one request on one connection, with TLS. [`fetch`] sends from this machine; `action::reach` provides
//! connections that start on a host.

mod client;
mod error;
pub(crate) mod exchange;
mod last_word;
mod proxy;
mod target;
pub(crate) mod tls;
pub(crate) mod tls_words;

pub use client::{Request, Variables, fetch, fetch_up_to};
pub use error::{Cause, Error};
pub use exchange::{Exchange, MAX_ANSWER};
pub(crate) use target::Target;
pub use target::is_url;
