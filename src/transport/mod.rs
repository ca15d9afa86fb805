//! How a host is reached, looked at and changed.
//!
//! One connection a host: a [`Link`]. What only looks sees a [`HostReader`]; what changes a host needs a link and a permit and
//! is called [`HostWriter`]. The transports are ssh ([`ssh::SshTransport`]) and this machine ([`local::LocalTransport`]); both
//! talk to the same program on the host, the runner (`assets/runner.sh`), over the same frames ([`frame`]).
//!
//! The links that exec gets restore a lost connection and repeat the request ([`reconnecting`]).
//!
//! Promises: an answer is never made up from a lost link ([`LinkError`]); a claimed key has at most one effect, however
//! often it is sent; secrets travel on standard input only; when this process dies, nothing of it stays on the host.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;

use crate::base::BoxFuture;
use crate::base::privilege::Privilege;

mod bulk;
mod channel;
mod connections;
mod container;
mod control;
pub mod error;
mod frame;
pub mod host_reader;
pub mod host_writer;
mod knocks;
mod limits;
pub mod link;
pub mod local;
mod lock;
pub mod log;
mod master;
mod mux;
mod outage;
mod password_prompt;
pub mod passwords;
mod pool;
mod ports;
mod quote;
pub mod reconnecting;
pub mod recording_link;
mod retry;
pub mod route;
mod runner;
mod session;
pub mod shared;
mod shells;
pub mod silences;
pub mod ssh;
mod ssh_errors;
mod ssh_log;
mod trace;
pub mod work;

pub use container::{LogCommand, LogCommandError};
pub use error::LinkError;
pub use host_reader::{Answer, Command, Dialed, HostReader, Port};
pub use host_writer::HostWriter;
pub use link::{Bulk, Claims, Facts, Link, Notice, Record, Tail};
pub use lock::{Holder, Locked, Ticket};
pub use log::{Cursor, LogSource};
pub use quote::{MAX_SCRIPT, MAX_STDIN};
pub use session::ASK_CAP;
pub use ssh_errors::help;
pub use work::{Done, Started, Work};

/// A host as the transports need it.
#[derive(Clone, Debug)]
pub struct HostAddr {
    /// The name in the inventory.
    pub name: String,
    /// Where it is: a name or an address, or a `Host` of the ssh configuration.
    pub address: String,
    /// The login user; none: what ssh chooses.
    pub user: Option<String>,
    /// The port; none: what ssh chooses.
    pub port: Option<u16>,
    pub connect: Connect,
}

impl HostAddr {
    fn ssh_options(&self) -> Vec<OsString> {
        let named: [(&str, Option<OsString>); 4] = [
            ("-F", self.connect.ssh_config.clone().map(Into::into)),
            ("-i", self.connect.identity.clone().map(Into::into)),
            ("-p", self.port.map(|port| port.to_string().into())),
            ("-l", self.user.clone().map(Into::into)),
        ];
        let named = named.into_iter().filter_map(|(flag, value)| Some([flag.into(), value?])).flatten();
        // a terminal would garble the protocol, and ssh's log is read at its usual level
        let disturbs =
            |word: &str| word.strip_prefix('-').is_some_and(|flags| flags.chars().all(|c| "tqv".contains(c)));
        named.chain(self.connect.ssh_options.iter().filter(|word| !disturbs(word)).map(Into::into)).collect()
    }
}

#[derive(Clone, Debug, Default)]
pub struct Connect {
    pub via: Via,
    /// A configuration for ssh in place of the user's (`ssh -F`).
    pub ssh_config: Option<PathBuf>,
    /// The key to log in with (`ssh -i`).
    pub identity: Option<PathBuf>,
    pub ssh_options: Vec<String>,
    /// The ports besides 22 on which hosts of the inventory have an sshd, which bans whoever connects too often.
    pub ssh_ports: Vec<u16>,
    /// `PATH` on the host; none: the login's, with the sbin folders.
    pub path: Option<String>,
    /// The shell of steps on the host; none: `/bin/sh`.
    pub shell: Option<String>,
    /// How the login becomes another user.
    pub privilege: Privilege,
}

/// A way to reach a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Via {
    #[default]
    Ssh,
    Local,
    /// A command that starts a shell where the steps run, such as `podman exec -i NAME`.
    Exec {
        command: Vec<String>,
    },
}

/// The seam: opens links.
pub trait Transport: Send + Sync {
    /// Connects, within the transport's own deadline.
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>>;
}
