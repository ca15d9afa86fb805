//! A Unix socket that leads to the database, for a process in the network of a lab. TLS passes through it.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use tokio::net::{TcpStream, UnixListener, UnixStream};
use tokio_util::task::AbortOnDropHandle;

use super::{address, database};
use crate::base::task;
use crate::journal::error::JournalError;

/// Accepts connections until it is dropped.
pub struct Relay {
    /// The URL of the store for the other process.
    pub url: String,
    _listener: Option<(AbortOnDropHandle<()>, tempfile::TempDir)>,
}

impl Relay {
    /// Listens in a folder that only this user can enter.
    pub fn start(url: &str) -> Result<Self, JournalError> {
        let options = address::connect_options(url)?;
        let (host, port) = (options.get_host().trim_matches(['[', ']']).to_owned(), options.get_port());
        if options.get_socket().is_some() || host.starts_with('/') {
            return Ok(Self { url: url.to_owned(), _listener: None });
        }
        let runtime = database::runtime()?;
        let _entered = runtime.enter();
        let private = tempfile::Builder::new().prefix("refloat-").permissions(Permissions::from_mode(0o700)).tempdir();
        let private =
            private.map_err(|source| JournalError::file("creating", Path::new("a temporary folder"), source))?;
        let folder = private.path();
        let path = folder.join(format!(".s.PGSQL.{port}"));
        let listener = UnixListener::bind(&path).map_err(|source| JournalError::file("creating", &path, source))?;
        let task = runtime.spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                task::spawn(carry(near, host.clone(), port));
            }
        });
        let folder: String = url::form_urlencoded::byte_serialize(folder.as_os_str().as_encoded_bytes()).collect();
        let url = format!("{}{}host={folder}", url.trim(), if url.contains('?') { '&' } else { '?' });
        Ok(Self { url, _listener: Some((AbortOnDropHandle::new(task), private)) })
    }
}

async fn carry(mut near: UnixStream, host: String, port: u16) -> std::io::Result<()> {
    let mut far = TcpStream::connect((host, port)).await?;
    far.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut near, &mut far).await.map(drop)
}
