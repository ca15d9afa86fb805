//! The URL of a store. No message repeats a part of one that is invalid: any part may be the password.

use sqlx::ConnectOptions as _;
use sqlx::postgres::PgConnectOptions;
use tracing::subscriber::{NoSubscriber, with_default};
use url::Url;

use crate::journal::error::JournalError;

const PARAMETERS: &str =
    "sslmode, sslrootcert, sslcert, sslkey, host, port, dbname, user, password, application_name, options";

/// How to connect to the store at a URL. What it leaves out comes from `PGPASSWORD`, `~/.pgpass` and the like.
pub fn connect_options(url: &str) -> Result<PgConnectOptions, JournalError> {
    let invalid = |why: &str| JournalError::InvalidStore { why: why.to_owned() };
    let url = Url::parse(url).ok().filter(|url| {
        let is_whole = url.has_authority() && url.fragment().is_none() && !url.path().contains('@');
        is_whole && matches!(url.scheme(), "postgres" | "postgresql")
    });
    let url = url.ok_or_else(|| {
        invalid("expected postgres://USER:PASSWORD@HOST:PORT/DATABASE, with special characters percent-encoded")
    })?;
    if url.query_pairs().any(|(key, _)| !PARAMETERS.split(", ").any(|known| known == &*key)) {
        return Err(invalid(&format!("unknown parameter; available: {PARAMETERS}")));
    }
    // sqlx would log a malformed line of the password file
    let options = with_default(NoSubscriber::default(), || PgConnectOptions::from_url(&url)).map_err(|_| {
        invalid("`port` must be a number, and `sslmode` one of disable, allow, prefer, require, verify-ca, verify-full")
    })?;
    let application = options.get_application_name().unwrap_or("refloat").to_owned();
    Ok(options.application_name(&application).disable_statement_logging())
}

/// The store in messages.
pub fn name(options: &PgConnectOptions) -> String {
    let host = options.get_socket().map_or_else(|| options.get_host().to_owned(), |path| path.display().to_string());
    format!("postgres://{host}:{}/{}", options.get_port(), options.get_database().unwrap_or(options.get_username()))
}
