//! A Unix socket that relays to the database, for clients that cannot connect directly: a process in the network of a lab, and
//! the pool of the server's queue. The relay chooses the host and does the TLS.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;

use sqlx::Connection as _;
use sqlx::postgres::PgConnectOptions;
use tokio::net::UnixListener;
use tokio_util::task::AbortOnDropHandle;

use super::address::StoreAddress;
use super::connector::{SOCKET, StoreConnector, StoreRoute, accept, carry};
use super::database;
use super::failure::{reason, within};
use crate::error::JournalError;
use refloat_base::percent::encode;
use refloat_base::sync::Mutex;
use refloat_base::{ByteStream, task};

/// Accepts connections until it is dropped.
pub struct StoreRelay {
    /// The URL of the store for the other process.
    pub url: String,
    _listener: (AbortOnDropHandle<()>, tempfile::TempDir),
}

impl StoreRelay {
    /// Listens in a folder that only this user can enter.
    pub fn start(url: &str) -> Result<Self, JournalError> {
        let address = StoreAddress::parse(url)?;
        let runtime = database::runtime()?;
        let _entered = runtime.enter();
        let private = tempfile::Builder::new().prefix("refloat-").permissions(Permissions::from_mode(0o700)).tempdir();
        let private =
            private.map_err(|source| JournalError::file("creating", Path::new("a temporary folder"), source))?;
        let path = private.path().join(SOCKET);
        let listener = UnixListener::bind(&path).map_err(|source| JournalError::file("creating", &path, source))?;
        // the empty `hostaddr` overrides the environment's
        let place = format!("host={}&port=5432&hostaddr=&connect_timeout=0", encode(&private.path().to_string_lossy()));
        let url = format!("{}&{place}", address.login(&address.hosts));
        Ok(Self { url, _listener: (task::spawn_owned(relay(listener, StoreConnector::new(address))), private) })
    }
}

/// Options with which sqlx reaches the store at a URL. They are valid as long as this process lives.
pub fn connect_options(url: &str) -> Result<PgConnectOptions, JournalError> {
    let connector = StoreConnector::new(StoreAddress::parse(url)?);
    let runtime = database::runtime()?;
    let _entered = runtime.enter();
    let failed =
        |error: sqlx::Error| JournalError::Postgres { store: connector.address.to_string(), why: reason(&error) };
    let (listener, options) = connector.listen(&connector.address.hosts).map_err(failed)?;
    task::spawn(relay(listener, connector));
    Ok(options)
}

async fn relay(listener: UnixListener, connector: StoreConnector) {
    let shared = Arc::new((connector, Mutex::new(None)));
    loop {
        let Ok(near) = accept(&listener).await else {
            // too many open files, for now
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            continue;
        };
        let shared = Arc::clone(&shared);
        task::spawn(async move {
            let (connector, known) = &*shared;
            match open(connector, known).await {
                Ok(far) => carry(near, far).await,
                Err(error) => tracing::debug!("cannot relay to {}: {}", connector.address, reason(&error)),
            }
            *known.lock() = None;
        });
    }
}

/// Only a login shows whether a route leads to the store. It is known to until a connection on it ends.
async fn open(connector: &StoreConnector, known: &Mutex<Option<StoreRoute>>) -> sqlx::Result<Box<dyn ByteStream>> {
    let route = *known.lock();
    let route = if let Some(route) = route {
        route
    } else {
        let (connection, route) = connector.connect().await?;
        connection.close().await?;
        *known.lock() = Some(route);
        route
    };
    within(connector.address.timeout, connector.open(route)).await
}
