//! Manages the SSH connections to one host.
//!
//! One connection carries all sessions up to sshd's `MaxSessions`. Each further session gets its own connection, so that a
//! step, its log follower and its cancellation never wait for each other.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::channel::{Channel, Opener};
use super::control::ControlDir;
use super::host_reader::DialResult;
use super::knocks::AFTER_FAILED_LOGIN;
use super::master::{self, Master};
use super::proxy_shell::ProxyShell;
use super::ssh::TransportOptions;
use super::ssh_errors::{Retry, interpret, is_failed_login};
use super::terminal::Door;
use super::{HostAddr, LinkError, retry};
use refloat_base::BoxFuture;

pub(super) struct Connections {
    first: Master,
    host: HostAddr,
    options: TransportOptions,
    control: Arc<ControlDir>,
    proxy_shell: Arc<ProxyShell>,
    /// The last extra login that sshd counted as failed. Held during a login, so that only one can fail.
    failed: Mutex<Option<(Instant, LinkError)>>,
}

impl Connections {
    /// `first` must already be logged in.
    pub(super) fn new(
        first: Master,
        host: HostAddr,
        options: TransportOptions,
        control: Arc<ControlDir>,
        proxy_shell: Arc<ProxyShell>,
    ) -> Self {
        Self { first, host, options, control, proxy_shell, failed: Mutex::default() }
    }

    /// Opens a session on a new connection, which closes with it. A failed login is cached for a while.
    async fn another(&self, command: &str) -> Result<Channel, (LinkError, Retry)> {
        let mut failed = self.failed.lock().await;
        if let Some((_, error)) = failed.as_ref().filter(|(at, _)| at.elapsed() < AFTER_FAILED_LOGIN) {
            return Err((error.clone(), Retry::No));
        }
        let tried = self.log_in(command).await;
        if let Err((error, Retry::No)) = &tried
            && (is_failed_login(error) || matches!(error, LinkError::HostKey { .. }))
        {
            *failed = Some((Instant::now(), error.clone()));
        }
        tried
    }

    async fn log_in(&self, command: &str) -> Result<Channel, (LinkError, Retry)> {
        let control = Arc::clone(&self.control);
        let (master, channel) =
            Master::start(&self.host, &self.options, control, &self.proxy_shell, command.to_owned())
                .map_err(|error| (error, Retry::No))?;
        match timeout(self.options.connect_timeout + Duration::from_secs(2), master.is_let_in()).await {
            Ok(true) => Ok(Channel { guard: Box::new(master), ..channel }),
            Ok(false) => Err(interpret(&master.post_mortem().await, &self.host)),
            Err(_) => Err(interpret("timed out", &self.host)),
        }
    }
}

impl Opener for Connections {
    fn open(&self, command: String) -> BoxFuture<'_, Result<Channel, LinkError>> {
        Box::pin(async move {
            let refused = match self.first.open(command.clone()).await {
                Err(LinkError::Channel { reason }) => reason,
                opened => return opened,
            };
            retry::until(self.options.connect_deadline, || self.another(&command)).await.map_err(|error| {
                tracing::debug!(host = self.host.name, refused, %error, "no further session");
                let reason = format!(
                    "sshd allows no further session on this connection (MaxSessions), and another connection failed: {error}"
                );
                LinkError::Channel { reason }
            })
        })
    }

    /// It is a login of its own: the master runs in the background, where it cannot read the terminal.
    fn door(&self) -> Option<Door> {
        let own = ["LogLevel=ERROR".to_owned(), "RequestTTY=force".to_owned()];
        let options =
            own.into_iter().chain(master::settings(&self.options)).flat_map(|option| ["-o".into(), option.into()]);
        let mut words = vec![self.options.ssh.clone().into_os_string()];
        words.extend(options.chain(self.host.ssh_options()).chain(["--".into(), self.host.address.clone().into()]));
        Some(Door { words, is_ssh: true, proxy_shell: Some(Arc::clone(&self.proxy_shell)) })
    }

    fn without_login(&self) -> Option<&dyn Opener> {
        Some(&self.first)
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        self.first.dial(address, timeout)
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        self.first.close()
    }
}
