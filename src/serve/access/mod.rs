//! Connections, authentication and limits of a server.
//!
//! ```text
//! listener (TLS, slow clients) → guard (host, caller, rate, size, CSRF) → login, or the pages and the API
//! ```
//!
//! Sessions and one-time links are in the journal, as hashes, so all controllers know them. Roles are looked up for each
//! request. Only the counters of the limits are one server's own.

mod claims;
mod cookies;
mod error;
mod guard;
mod id_token;
mod listener;
mod login;
mod logins;
mod mount;
mod network;
mod oidc;
mod page;
pub mod passwords;
mod people;
mod rate;
pub mod secrets;
pub mod sessions;
pub mod settings;
mod site;
mod state;
mod tls;
pub(super) mod validate;

pub use error::SiteError;
pub use listener::SiteListener;
pub use logins::{Logins, is_local, may_still};
pub use mount::MountPath;
pub use network::is_loopback;
pub use site::Site;
