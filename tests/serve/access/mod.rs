//! Logins, roles, TLS and limits.

mod below_a_path;
mod client;
mod inventories;
mod limits;
mod logins;
mod oidc;
mod reload;
mod settings;
mod tls;
