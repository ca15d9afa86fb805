//! The OpenSSH transport, which honours the user's configuration, agent, jump hosts, certificates and known hosts.
//!
//! Host key checking is always strict, also for jump hosts. Concurrent connection attempts are bounded, and only errors from a
//! busy or restarting server are retried.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::channel::{self, NoGreeting};
use super::connections::Connections;
use super::control::ControlDir;
use super::destination::SshDestination;
use super::master::Master;
use super::passwords::Passwords;
use super::proxy_shell::ProxyShell;
use super::runner::RunnerLink;
use super::session::{RunnerOptions, Session};
use super::shells::Access;
use super::ssh_errors::{Retry, interpret, refused_jump_host, unfinished_login};
use super::{HostAddr, Link, LinkError, Transport, retry};
use refloat_base::BoxFuture;
use refloat_base::ids::RunId;
use refloat_base::sync::Mutex;

/// The shell that executes the runner.
const SHELL: &str = "/bin/sh";

/// The number of unauthenticated connections that sshd always allows by default (`MaxStartups`).
const STARTUPS: usize = 9;

/// ssh rounds its timeout, and may give up so much earlier.
const EARLY: Duration = Duration::from_millis(100);

/// A run's settings for its transports.
#[derive(Clone, Debug)]
pub struct TransportOptions {
    /// Groups the run's claims on each host.
    pub run: RunId,
    /// The parent of the control socket folder. Must be private and short (`XDG_RUNTIME_DIR`, or `/tmp`).
    pub control_dir: PathBuf,
    pub ssh: PathBuf,
    /// The user's shell, for a `ProxyCommand` or `ProxyJump`. `None` means `/bin/sh`.
    pub user_shell: Option<String>,
    /// The timeout of one connection attempt, up to the runner's greeting.
    pub connect_timeout: Duration,
    /// Whether `connect_timeout` also holds for a host whose SSH settings have a longer `ConnectTimeout`.
    pub overrules_ssh_timeout: bool,
    /// The total time for all attempts to connect to a host.
    pub connect_deadline: Duration,
    /// The keepalive interval. A link is lost after three unanswered keepalives.
    pub keepalive: Duration,
    /// The maximum number of concurrent connection attempts.
    pub parallel: usize,
    /// Returns a reason if a host is known to be unreachable from this process without trying.
    pub barred: fn(&HostAddr) -> Option<String>,
    /// The passwords for sudo, doas and su, which outlive a connection.
    pub passwords: Arc<Passwords>,
}

impl TransportOptions {
    pub fn new(run: RunId, control_dir: PathBuf) -> Self {
        Self {
            run,
            control_dir,
            ssh: "ssh".into(),
            user_shell: None,
            connect_timeout: Duration::from_secs(5),
            overrules_ssh_timeout: false,
            connect_deadline: Duration::from_secs(30),
            keepalive: Duration::from_secs(5),
            parallel: 32,
            barred: |_| None,
            passwords: Arc::default(),
        }
    }
}

pub struct SshTransport {
    options: TransportOptions,
    control: Arc<ControlDir>,
    proxy_shell: Arc<ProxyShell>,
    /// One permit for each concurrent connection attempt.
    places: Semaphore,
    /// The number of `places` that may still be given up to back off.
    spare: Semaphore,
    /// The `ConnectTimeout` of each host that has timed out once, if it is longer than ours.
    timeouts: Mutex<HashMap<String, Option<Duration>>>,
}

impl SshTransport {
    /// Also removes control folders left by dead processes.
    pub fn new(options: TransportOptions) -> Result<Self, LinkError> {
        let control = ControlDir::create(&options.control_dir, &options.ssh)
            .map_err(|e| LinkError::local(format!("make a folder in {}", options.control_dir.display()), e))?;
        let proxy_shell = ProxyShell::create(options.user_shell.as_deref().unwrap_or(SHELL))
            .map_err(|e| LinkError::local("make the script for jump hosts", e))?;
        let places = Semaphore::new(options.parallel.max(1));
        let spare = Semaphore::new(options.parallel.saturating_sub(STARTUPS));
        Ok(Self {
            options,
            control: Arc::new(control),
            proxy_shell: Arc::new(proxy_shell),
            places,
            spare,
            timeouts: Mutex::default(),
        })
    }

    /// Makes one attempt when a permit is free. Each busy error lowers the concurrency for good, down to `STARTUPS`, since all
    /// hosts may be behind one jump host.
    async fn attempt(&self, host: &HostAddr) -> Result<Arc<dyn Link>, (LinkError, Retry)> {
        if self.places.available_permits() == 0 {
            tracing::debug!("waiting for other hosts to connect");
        }
        let place = self.places.acquire().await;
        let began = Instant::now();
        let mut tried = self.try_once(host).await;
        if tried.is_err() && began.elapsed() + EARLY >= self.options.connect_timeout && self.extends_timeout(host).await
        {
            tried = self.try_once(host).await;
        }
        if let (Err((_, Retry::Busy)), Ok(place), Ok(spare)) = (&tried, place, self.spare.try_acquire()) {
            place.forget();
            spare.forget();
        }
        tried
    }

    /// Reads the host's `ConnectTimeout`, and returns whether it now gets more time. That costs a process, so it is done once,
    /// and only after a timeout.
    async fn extends_timeout(&self, host: &HostAddr) -> bool {
        if self.options.overrules_ssh_timeout || self.timeouts.lock().contains_key(&host.name) {
            return false;
        }
        let longer = SshDestination::of(host).await.connect_timeout.filter(|own| *own > self.options.connect_timeout);
        self.timeouts.lock().insert(host.name.clone(), longer);
        longer.is_some()
    }

    async fn try_once(&self, host: &HostAddr) -> Result<Arc<dyn Link>, (LinkError, Retry)> {
        let no = |error| (error, Retry::No);
        let command = channel::command(SHELL);
        let own = self.timeouts.lock().get(&host.name).copied().flatten();
        let options =
            TransportOptions { connect_timeout: own.unwrap_or(self.options.connect_timeout), ..self.options.clone() };
        let (master, channel) =
            Master::start(host, &options, Arc::clone(&self.control), &self.proxy_shell, command).map_err(no)?;
        let terms = RunnerOptions::new(&self.options.run, &host.connect, SHELL);
        let patience = options.connect_timeout + Duration::from_secs(2);
        match Session::greet(channel, &terms, patience).await {
            Ok(first) => {
                let connections = Connections::new(
                    master,
                    host.clone(),
                    options,
                    Arc::clone(&self.control),
                    Arc::clone(&self.proxy_shell),
                );
                let link = RunnerLink::new(
                    Access::new(host, &self.options.passwords),
                    Arc::new(connections),
                    first,
                    terms,
                    SHELL.to_owned(),
                );
                Ok(Arc::new(link))
            }
            Err(NoGreeting { unfit: Some(reason), .. }) => Err(no(LinkError::Unfit { reason })),
            Err(missing) => {
                // if the login succeeded, ssh's earlier messages are only warnings
                let is_in = master.listens();
                let said = master.post_mortem().await;
                if is_in && missing.silent {
                    return Err(no(LinkError::Channel { reason: "the host's shell did not answer".to_owned() }));
                }
                // before the login, only a proxy writes to stderr: ssh has its log
                if !is_in && let Some(error) = refused_jump_host(&missing.stderr) {
                    return Err(no(error));
                }
                if missing.silent && said.trim().is_empty() {
                    return Err(no(unfinished_login(patience, &missing.stderr)));
                }
                Err(interpret(&format!("{}\n{said}", missing.stderr), host))
            }
        }
    }
}

impl Transport for SshTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(retry::until(self.options.connect_deadline, || self.attempt(host)))
    }
}
