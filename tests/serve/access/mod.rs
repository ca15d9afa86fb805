//! Logins, roles, TLS and limits.

mod client;
mod limits;
mod logins;
mod oidc;
mod settings;
mod tls;
