//! OpenSSH as the carrier, so that the user's configuration, agent, jump hosts, certificates and known hosts all count.
//! Host keys are always strict. Connections are opened a bounded number at a time; only what a busy or restarting server
//! answers is tried again.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;

use super::channel::{self, NoGreeting};
use super::connections::Connections;
use super::control::ControlDir;
use super::master::Master;
use super::passwords::Passwords;
use super::runner::RunnerLink;
use super::session::{RunnerOptions, Session};
use super::shells::Access;
use super::ssh_errors::{Retry, interpret};
use super::{HostAddr, Link, LinkError, Transport, retry};
use crate::base::BoxFuture;
use crate::base::ids::RunId;

/// What runs the runner on a host.
const SHELL: &str = "/bin/sh";

/// So many connections that have not logged in yet does each sshd allow, unless it is told otherwise.
const STARTUPS: usize = 9;

/// What a transport needs to know about the run.
#[derive(Clone, Debug)]
pub struct Options {
    /// The run, whose claims on a host are kept together.
    pub run: RunId,
    /// The folder in which the control sockets' folder is made: private and short (`XDG_RUNTIME_DIR`, or `/tmp`).
    pub control_dir: PathBuf,
    pub ssh: PathBuf,
    /// `SHELL` runs no commands, so ssh must not run a `ProxyCommand` or `ProxyJump` by it.
    pub no_shell: bool,
    /// For one attempt to connect, up to the runner's greeting.
    pub connect_timeout: Duration,
    /// For all attempts to connect to a host together.
    pub connect_deadline: Duration,
    /// A silent link is asked for a sign of life this often, and is lost after three unanswered ones.
    pub keepalive: Duration,
    /// Connections being opened at the same time.
    pub parallel: usize,
    /// Why a host cannot be reached from this process, if that is known without trying.
    pub barred: fn(&HostAddr) -> Option<String>,
    /// The passwords for sudo, doas and su, which outlive a connection.
    pub passwords: Arc<Passwords>,
}

impl Options {
    pub fn new(run: RunId, control_dir: PathBuf) -> Self {
        Self {
            run,
            control_dir,
            ssh: "ssh".into(),
            no_shell: false,
            connect_timeout: Duration::from_secs(5),
            connect_deadline: Duration::from_secs(30),
            keepalive: Duration::from_secs(5),
            parallel: 32,
            barred: |_| None,
            passwords: Arc::default(),
        }
    }
}

/// Links over OpenSSH.
pub struct SshTransport {
    options: Options,
    control: Arc<ControlDir>,
    /// One for each connection that may be opened at the same time.
    places: Semaphore,
    /// How many of them may be given up.
    spare: Semaphore,
}

impl SshTransport {
    /// A transport. Removes what dead owners left in the control folder.
    pub fn new(options: Options) -> Result<Self, LinkError> {
        let control = ControlDir::create(&options.control_dir, &options.ssh)
            .map_err(|e| LinkError::local(format!("make a folder in {}", options.control_dir.display()), e))?;
        let places = Semaphore::new(options.parallel.max(1));
        let spare = Semaphore::new(options.parallel.saturating_sub(STARTUPS));
        Ok(Self { options, control: Arc::new(control), places, spare })
    }

    /// One attempt, when there is a place for it. A server that was too busy gets fewer at the same time from then on, down
    /// to what each sshd lets begin (`MaxStartups`): all hosts may be behind one jump host.
    async fn attempt(&self, host: &HostAddr) -> Result<Arc<dyn Link>, (LinkError, Retry)> {
        if self.places.available_permits() == 0 {
            tracing::debug!("waiting for other hosts to connect");
        }
        let place = self.places.acquire().await;
        let tried = self.try_once(host).await;
        if let (Err((_, Retry::Busy)), Ok(place), Ok(spare)) = (&tried, place, self.spare.try_acquire()) {
            place.forget();
            spare.forget();
        }
        tried
    }

    async fn try_once(&self, host: &HostAddr) -> Result<Arc<dyn Link>, (LinkError, Retry)> {
        let no = |error| (error, Retry::No);
        let command = channel::command(SHELL);
        let (master, channel) = Master::start(host, &self.options, Arc::clone(&self.control), command).map_err(no)?;
        let terms = RunnerOptions::new(&self.options.run, &host.connect, SHELL);
        let patience = self.options.connect_timeout + Duration::from_secs(2);
        match Session::greet(channel, &terms, patience).await {
            Ok(first) => {
                let connections =
                    Connections::new(master, host.clone(), self.options.clone(), Arc::clone(&self.control));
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
                // what ssh has said before it was let in are warnings
                let is_in = master.listens();
                let said = master.post_mortem().await;
                let text = format!("{}\n{said}", missing.stderr);
                if missing.silent && (is_in || said.trim().is_empty()) {
                    let reason = "the host's shell did not answer".to_owned();
                    return Err((LinkError::Channel { reason }, Retry::No));
                }
                Err(interpret(&text, host))
            }
        }
    }
}

impl Transport for SshTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(retry::until(self.options.connect_deadline, || self.attempt(host)))
    }
}
