//! The transport for this machine and for hosts entered by a command, such as `podman exec -i NAME`.
//! The runner is a child process in its own process group.

use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use super::channel::{self, Channel, Opener};
use super::entry::Entry;
use super::host_reader::DialResult;
use super::limits::{Files, OF_CHILD};
use super::runner::RunnerLink;
use super::session::{RunnerOptions, Session};
use super::shells::Access;
use super::ssh::TransportOptions;
use super::terminal::Door;
use super::{HostAddr, Link, LinkError, PodContainer, Transport};
use refloat_base::{BoxFuture, process};

/// The timeout for a command that enters a host. It may have to log in first, as kubectl does.
const ENTERING: Duration = Duration::from_secs(15);

pub struct LocalTransport {
    options: TransportOptions,
    shell: String,
    /// The command that enters the host; empty for this machine.
    enter: Vec<String>,
}

impl LocalTransport {
    pub fn new(options: TransportOptions) -> Self {
        Self { options, shell: "/bin/sh".to_owned(), enter: Vec::new() }
    }

    /// Like `new`, with another shell (a program and its first arguments) instead of `/bin/sh`.
    pub fn with_shell(options: TransportOptions, shell: &str) -> Self {
        Self { options, shell: shell.to_owned(), enter: Vec::new() }
    }

    /// Enters the host by a command, which must pass on its standard streams and exit when stdin closes.
    pub fn through(options: TransportOptions, enter: &[String]) -> Self {
        Self { enter: enter.to_vec(), ..Self::new(options) }
    }

    async fn link(&self, host: &HostAddr) -> Result<Arc<dyn Link>, LinkError> {
        let opener = Arc::new(Children { enter: self.enter.clone() });
        let terms = RunnerOptions::new(&self.options.run, &host.connect, &self.shell);
        let patience = if self.enter.is_empty() { self.options.connect_timeout } else { ENTERING };
        let greet = |channel| Session::greet(channel, &terms, patience);
        let first = channel::login(&*opener, &self.shell, greet).await?;
        let link =
            RunnerLink::new(Access::new(host, &self.options.passwords), opener, first, terms, self.shell.clone());
        // a container without sudo has only the user that the command enters as
        let link = if self.enter.is_empty() {
            link
        } else {
            link.of_a_container(PodContainer::entered_by(&self.enter)).await?
        };
        Ok(Arc::new(link))
    }
}

impl Transport for LocalTransport {
    fn connect<'a>(&'a self, host: &'a HostAddr) -> BoxFuture<'a, Result<Arc<dyn Link>, LinkError>> {
        Box::pin(self.link(host))
    }
}

struct Children {
    enter: Vec<String>,
}

impl Opener for Children {
    fn open(&self, command: String) -> BoxFuture<'_, Result<Channel, LinkError>> {
        Box::pin(async move {
            let files = Files::take(OF_CHILD)?;
            let words = self.enter.iter().map(String::as_str).chain(["/bin/sh", "-c", &command]).collect::<Vec<_>>();
            let mut child = process::piped(words[0]);
            // Not killed on drop: it exits when stdin closes, after recording its step's result.
            child.args(&words[1..]).process_group(0).kill_on_drop(false).stderr(Stdio::piped());
            let mut child = child.spawn().map_err(|e| LinkError::local(format!("start {}", words[0]), e))?;
            let channel = Channel::of(&mut child)?;
            Ok(Channel { guard: Box::new((child, files)), ..channel })
        })
    }

    fn door(&self) -> Option<Door> {
        let mut words = self.enter.clone();
        // the engine of a container passes a terminal on only if it is asked to
        if let Some(exec) = Entry::parse(&words).ok().map(|entry| entry.engine.len()) {
            words.insert(exec + 1, "-t".to_owned());
        }
        Some(Door { words: words.into_iter().map(Into::into).collect(), ..Door::default() })
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        Box::pin(async move {
            use std::io::ErrorKind;
            if let Some(program) = self.enter.first() {
                return Ok(DialResult::Forbidden(format!("`{program}` makes no connections")));
            }
            Ok(match tokio::time::timeout(timeout, tokio::net::TcpStream::connect(address)).await {
                Err(_) => DialResult::Silent,
                Ok(Ok(stream)) => DialResult::Open(Box::new(stream)),
                Ok(Err(e)) if e.kind() == ErrorKind::ConnectionRefused => DialResult::Refused,
                Ok(Err(e)) if matches!(e.kind(), ErrorKind::TimedOut | ErrorKind::HostUnreachable) => {
                    DialResult::Silent
                }
                Ok(Err(e)) => DialResult::Failed(e.to_string()),
            })
        })
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::ready(()))
    }
}
