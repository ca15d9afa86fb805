//! Finds the host that takes writes, and logs in there.
//!
//! sqlx knows one host, has its own rules for TLS, and takes no stream from its caller. So this file opens each stream, and
//! sqlx reaches it through a socket within this process.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};

use sqlx::postgres::{PgConnectOptions, PgSslMode};
use sqlx::{ConnectOptions as _, Connection as _, PgConnection};
use tokio::net::{TcpStream, UnixListener, UnixStream};

use super::address::{StoreAddress, StoreHost};
use super::failure::{has_code, reason, together, within};
use super::statement::sql;
use super::tls::Encryption;
use refloat_base::{ByteStream, ids, task};

/// The name of a socket for the default port, in its folder.
pub const SOCKET: &str = ".s.PGSQL.5432";

pub struct StoreConnector {
    pub address: StoreAddress,
    /// The host that answered last is tried first, so that one that is down costs its time only once.
    last: AtomicUsize,
}

/// A way to the store that has worked.
#[derive(Clone, Copy)]
pub struct StoreRoute {
    host: usize,
    encryption: Encryption,
}

impl StoreConnector {
    pub fn new(address: StoreAddress) -> Self {
        Self { address, last: AtomicUsize::new(0) }
    }

    pub async fn connect(&self) -> sqlx::Result<(PgConnection, StoreRoute)> {
        let hosts = &self.address.hosts;
        let first = self.last.load(Ordering::Relaxed);
        let mut failures = Vec::new();
        for host in (first..hosts.len()).chain(0..first) {
            match within(self.address.timeout, Box::pin(self.connect_to(host))).await {
                Ok(found) => {
                    self.last.store(host, Ordering::Relaxed);
                    return Ok(found);
                }
                Err(error) => failures.push((hosts[host].to_string(), error)),
            }
            // the caller's time may end before the next host has answered
            self.last.store((host + 1) % hosts.len(), Ordering::Relaxed);
        }
        Err(together(failures))
    }

    /// Tries with and without TLS, as `sslmode` allows.
    async fn connect_to(&self, host: usize) -> sqlx::Result<(PgConnection, StoreRoute)> {
        let mut failures: Vec<(String, sqlx::Error)> = Vec::new();
        for &encryption in self.address.tls.tries {
            let route = StoreRoute { host, encryption };
            let error = match self.log_in(route).await {
                Ok(connection) => {
                    if let Some((_, sqlx::Error::Tls(why))) = failures.first() {
                        tracing::warn!("the connection to {} is not encrypted: {why}", self.address.hosts[host]);
                    }
                    return Ok((connection, route));
                }
                Err(error) => error,
            };
            // pg_hba.conf may have another rule for the other kind of connection
            let is_about_tls = matches!(error, sqlx::Error::Tls(_)) || has_code(&error, &["28000"]);
            if failures.iter().all(|(_, earlier)| reason(earlier) != reason(&error)) {
                let label = if encryption == Encryption::Off { "without TLS" } else { "with TLS" };
                failures.push((label.to_owned(), error));
            }
            if !is_about_tls {
                break;
            }
        }
        Err(together(failures))
    }

    async fn log_in(&self, route: StoreRoute) -> sqlx::Result<PgConnection> {
        let far = self.open(route).await?;
        let (listener, options) = self.listen(std::slice::from_ref(&self.address.hosts[route.host]))?;
        let joined = async {
            task::spawn(carry(accept(&listener).await?, far));
            Ok::<_, sqlx::Error>(())
        };
        let (mut connection, ()) = tokio::try_join!(PgConnection::connect_with(&options), joined)?;
        let is_writable = sql("SELECT WHERE current_setting('transaction_read_only') = 'off'");
        if self.address.hosts.len() > 1 && !is_writable.run(&mut connection).await? {
            let _ = connection.close().await;
            return Err(io::Error::other("it is read-only").into());
        }
        Ok(connection)
    }

    /// Opens a stream without logging in.
    pub async fn open(&self, route: StoreRoute) -> sqlx::Result<Box<dyn ByteStream>> {
        let host = &self.address.hosts[route.host];
        if let Some(socket) = host.socket() {
            return Ok(Box::new(UnixStream::connect(socket).await?));
        }
        let place = host.address.map_or_else(|| host.name.clone(), |address| address.to_string());
        let stream = TcpStream::connect((place, host.port)).await?;
        stream.set_nodelay(true)?;
        self.address.tls.start(stream, &host.name, route.encryption).await
    }

    /// A socket that leaves no file behind, and the options with which sqlx logs in through it at one of some hosts.
    pub fn listen(&self, hosts: &[StoreHost]) -> sqlx::Result<(UnixListener, PgConnectOptions)> {
        let folder = format!("\0refloat-store-{}", ids::nonce());
        let listener = UnixListener::bind(format!("{folder}/{SOCKET}"))?;
        let options = self.address.login(hosts).parse::<PgConnectOptions>()?;
        // PgBouncer refuses `extra_float_digits`, and the journal has no such numbers
        let options = options.socket(folder).port(5432).ssl_mode(PgSslMode::Disable).extra_float_digits(None::<i8>);
        Ok((listener, options.disable_statement_logging()))
    }
}

/// The next connection of this user. An abstract socket has no permissions.
pub async fn accept(listener: &UnixListener) -> io::Result<UnixStream> {
    loop {
        let (stream, _) = listener.accept().await?;
        if stream.peer_cred().is_ok_and(|peer| peer.uid() == rustix::process::geteuid().as_raw()) {
            return Ok(stream);
        }
    }
}

/// Ends when either side does, so that a silent server holds nothing.
pub async fn carry(mut near: UnixStream, far: Box<dyn ByteStream>) {
    let (mut from_near, mut to_near) = near.split();
    let (mut from_far, mut to_far) = tokio::io::split(far);
    tokio::select! {
        _ = tokio::io::copy(&mut from_near, &mut to_far) => {}
        _ = tokio::io::copy(&mut from_far, &mut to_near) => {}
    }
}
