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

pub use client::{Request, Variables, fetch, fetch_up_to};
pub use error::{Cause, Error};
pub use exchange::{Exchange, MAX_ANSWER};
pub use target::Target;
pub use target::is_url;
