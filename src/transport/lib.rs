//! Connects to hosts, reads them and changes them.
//!
//! Each host has one [`Link`]. Read-only code gets a [`HostReader`]; changes need a [`HostWriter`], made from a link and a
//! permit. The transports are ssh ([`ssh::SshTransport`]) and this machine ([`local::LocalTransport`]). Both talk to the same
//! program on the host, the runner (`assets/runner.sh`), with the same protocol ([`frame`]).
//!
//! The links that exec gets restore a lost connection and repeat the request ([`reconnecting`]).
//!
//! Guarantees: a lost link never yields an invented answer ([`LinkError`]); a claimed key has at most one effect, however
//! often it is sent; secrets travel only on stdin; when this process dies, nothing of it stays on the host.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;

use refloat_base::BoxFuture;
use refloat_base::privilege::Privilege;

mod bulk;
mod channel;
mod connections;
mod container;
mod control;
pub mod destination;
mod entry;
pub mod error;
mod frame;
pub mod hasty;
pub mod host_reader;
pub mod host_writer;
mod knocks;
mod limits;
pub mod link;
pub mod local;
mod lock;
pub mod log;
mod master;
pub mod memory;
mod mux;
mod outage;
mod password_prompt;
pub mod passwords;
mod pod;
mod pool;
mod ports;
mod proxy_shell;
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
mod terminal;
mod trace;
mod tunnel;
pub mod work;

pub use container::LogCommand;
pub use entry::LogCommandError;
pub use error::LinkError;
pub use host_reader::{CommandAnswer, DialResult, HostCommand, HostReader, PortStatus};
pub use host_writer::HostWriter;
pub use link::{BulkStream, ClaimCleanup, FencedUnit, Link, LinkFacts, LinkNotice, OutputTail};
pub use lock::{LockHolder, LockListing, LockResult, LockTicket, RunRecord};
pub use log::{LogCursor, LogSource};
pub use pod::{ContainerState, PodContainer, PodError, PodStatus, is_down as is_node_down};
pub use quote::{MAX_SCRIPT, MAX_STDIN, word as shell_word};
pub use session::ASK_CAP;
pub use ssh_errors::help;
pub use terminal::ShellEntrance;
pub use work::{UnitWork, WorkResult, WorkStart};

/// The address and connection settings of a host.
#[derive(Clone, Debug)]
pub struct HostAddr {
    /// The name in the inventory.
    pub name: String,
    /// A host name, an IP address, or a `Host` of the ssh configuration.
    pub address: String,
    /// The login user; `None` leaves it to ssh.
    pub user: Option<String>,
    /// `None` leaves it to ssh.
    pub port: Option<u16>,
    pub connect: ConnectOptions,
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
        // a terminal would garble the protocol, and `-q` or `-v` would change the log that we parse
        let disturbs =
            |word: &str| word.strip_prefix('-').is_some_and(|flags| flags.chars().all(|c| "tqv".contains(c)));
        named.chain(self.connect.ssh_options.iter().filter(|word| !disturbs(word)).map(Into::into)).collect()
    }
}

#[derive(Clone, Debug, Default)]
pub struct ConnectOptions {
    pub via: TransportKind,
    /// An ssh configuration to use instead of the user's (`ssh -F`).
    pub ssh_config: Option<PathBuf>,
    /// The key to log in with (`ssh -i`).
    pub identity: Option<PathBuf>,
    pub ssh_options: Vec<String>,
    /// The inventory's SSH ports other than 22. Knocks on them are rate-limited, since sshd bans frequent callers.
    pub ssh_ports: Vec<u16>,
    /// `PATH` on the host; `None` means the login's, plus the sbin folders.
    pub path: Option<String>,
    /// The shell for steps; `None` means `/bin/sh`.
    pub shell: Option<String>,
    /// Settings for becoming another user.
    pub privilege: Privilege,
    /// Whether the run takes no lock and claims nothing, so that the runner needs no room for records.
    pub only_reads: bool,
}

/// A way to reach a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TransportKind {
    #[default]
    Ssh,
    Local,
    /// A command that starts a shell where the steps run, such as `podman exec -i NAME`.
    Exec {
        command: Vec<String>,
    },
}

/// Opens links to hosts.
pub trait Transport: Send + Sync {
    /// Connects, within the transport's own deadline.
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>>;

    /// The silent ports that go to a run together with the links, if any run may get them.
    fn silences(&self) -> Option<Arc<silences::SilentPorts>> {
        None
    }

    /// The answers that all its runs share, if these only read and may go by a reading of a minute ago.
    fn memory(&self) -> Option<Arc<memory::AnswerMemory>> {
        None
    }
}
