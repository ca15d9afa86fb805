//! The sender and receiver of a copy: their requests and replies.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::OnceCell;

use crate::check::MissingResource;
use crate::permissions::{ATTRIBUTES, FUNCTIONS, MOUNTED, WRITABLE};
use crate::staging::{BACKUP, COMMON, PLACE, REPLACE};
use crate::transfer::TransferSource;
use crate::words::refusal;
use crate::{ActionError, BuiltInScript, ended};
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_base::sync::Mutex;
use refloat_transport::{CommandAnswer, HostCommand, HostReader, LinkError};

use super::scripts::{CHECKSUM, GONE, RECEIVER, ROOM, SEND, SOURCE, SUM, TARGET};

/// The lowest expected throughput of a host that processes a whole file, in bytes per second.
const SLOWEST: u64 = 5 << 20;

/// The timeouts of a copy.
#[derive(Clone, Copy, Debug)]
pub(super) struct Patience {
    /// For all of the staging; `None`: unlimited while it makes progress.
    pub total: Option<Duration>,
    /// For a transfer in which no byte arrives.
    pub idle: Duration,
    /// For a request that reads no file.
    pub request: Duration,
}

impl Patience {
    /// The timeout of a request that processes `size` bytes without output.
    pub fn for_bytes(self, size: u64) -> Duration {
        self.total.unwrap_or(self.request + Duration::from_secs(size / SLOWEST))
    }
}

#[derive(Debug)]
pub(super) enum Fault {
    Blocked(String, MissingResource<'static>),
    /// The staged file was removed when a connection ended.
    Gone,
    /// The link to the source has failed.
    Source(LinkError),
    Other(ActionError),
}

impl From<ActionError> for Fault {
    fn from(error: ActionError) -> Self {
        match error {
            ActionError::Failed { exit: Some(GONE), .. } => Self::Gone,
            error => Self::Other(error),
        }
    }
}

impl From<LinkError> for Fault {
    fn from(error: LinkError) -> Self {
        Self::Other(error.into())
    }
}

/// A checksum algorithm. A CRC cheaply detects damage in transit; only SHA-256 shows that two files are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    Crc,
    Sha256,
}

impl Kind {
    fn named(word: &str) -> Self {
        if word == Self::Crc.word() { Self::Crc } else { Self::Sha256 }
    }

    pub fn word(self) -> &'static str {
        match self {
            Self::Crc => "crc",
            Self::Sha256 => "sha256",
        }
    }
}

/// The metadata of the source file at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Original {
    pub fastest: Kind,
    pub size: u64,
    pub mode: u32,
    /// Inode, timestamps and group.
    stamp: String,
}

/// The state of the destination.
#[derive(Debug)]
pub(super) struct Found {
    pub fastest: Kind,
    /// `None` if there is no file.
    pub size: Option<u64>,
    pub readable: bool,
    /// Whether it has the wanted owner, group and mode.
    pub right: bool,
    /// The absolute path, with links resolved.
    pub path: String,
}

/// The cache key of a checksum: host, path, metadata and algorithm.
type Summed = (String, String, Original, Kind);

/// Caches source checksums, so that each is computed once for all receivers.
#[derive(Debug, Default)]
pub(super) struct Sums(Mutex<HashMap<Summed, Arc<OnceCell<String>>>>);

#[derive(Debug)]
pub(super) struct Sender {
    pub source: TransferSource,
    /// May be relative to the working directory of `command`.
    pub path: String,
    pub command: HostCommand,
    pub sums: Arc<Sums>,
    pub has_holes: AtomicBool,
    pub patience: Patience,
}

#[derive(Debug)]
pub(super) struct Receiver {
    pub host: String,
    pub subject: String,
    /// May be relative to the working directory of `command`.
    pub path: String,
    pub owner: String,
    pub group: String,
    pub mode: String,
    /// The path of the backup inside the folder of backups; empty for no backup.
    pub backup: String,
    /// The bits of the source's mode that a new file may get.
    pub inherited_bits: u32,
    pub follow: bool,
    /// Whether the old file is kept for an undo.
    pub keeps: bool,
    pub command: HostCommand,
    pub patience: Patience,
}

/// Joins a relative path to its folder, if there is one.
pub(super) fn whole(folder: Option<&str>, path: &str) -> String {
    folder.map_or_else(|| path.to_owned(), |folder| format!("{folder}/{}", path.trim_start_matches("./")))
}

fn text(answer: &CommandAnswer) -> String {
    let text = String::from_utf8_lossy(&answer.stdout);
    text.strip_suffix('\n').unwrap_or(&text).to_owned()
}

/// Turns a timed-out answer into an error.
fn in_time(answer: CommandAnswer, host: &str) -> Result<CommandAnswer, Fault> {
    if answer.timed_out {
        Err(ActionError::failed(format!("{host} did not answer in time")).into())
    } else {
        Ok(answer)
    }
}

fn garbled(answer: &CommandAnswer) -> Fault {
    ActionError::failed(format!("unexpected reply from the host: {:?}", text(answer))).into()
}

/// Asks for the size, mode and stamp of a file.
pub(super) fn stat(path: &str) -> BuiltInScript {
    BuiltInScript::new("copy-source", format!("{CHECKSUM}{SOURCE}"), &[path])
}

fn sum(kind: Kind, path: &str) -> BuiltInScript {
    BuiltInScript::new("copy-sum", format!("{CHECKSUM}{SUM}"), &[kind.word(), path])
}

impl Original {
    /// The group to which its mode gives rights; `+` if an access list decides that.
    pub fn group(&self) -> &str {
        self.stamp.rsplit(' ').next().unwrap_or_default()
    }

    pub fn parse(answer: &CommandAnswer) -> Option<Self> {
        let text = text(answer);
        let mut words = text.splitn(4, ' ');
        let fastest = Kind::named(words.next()?);
let size = words.next()?.parse().ok()?;
        Some(Self { fastest, size, mode: u32::from_str_radix(words.next()?, 8).ok()?, stamp: words.next()?.to_owned() })
    }
}

impl Sender {
    /// A fault of the source, with its host in the message.
    pub fn blocked(&self, why: &str) -> Fault {
        Fault::Blocked(format!("on {}, {why}", self.source.host), MissingResource::Source)
    }

    pub fn changed(&self) -> Fault {
        self.blocked(&format!("{} changed during the copy; copy a file that nothing writes to", self.source.path))
    }

    /// Turns a non-zero exit code into a fault.
    pub fn heard(&self, answer: CommandAnswer) -> Result<CommandAnswer, Fault> {
        if answer.exit == 0 { Ok(answer) } else { Err(self.blocked(&refusal(&answer, &self.source.path))) }
    }

    async fn ask(&self, look: &dyn HostReader, script: BuiltInScript, size: u64) -> Result<CommandAnswer, Fault> {
        let command = HostCommand { timeout: self.patience.for_bytes(size), ..script.ask(&self.command) };
        self.heard(in_time(look.ask(&command).await.map_err(Fault::Source)?, &self.source.host)?)
    }

    /// The note about a source that takes less room than its copy will.
    pub fn holes_note(&self) -> Option<String> {
        let note = || format!("{} has holes or is compressed, and its copy may take its full size", self.path);
        self.has_holes.load(Ordering::Relaxed).then(note)
    }

    pub async fn look(&self, look: &dyn HostReader) -> Result<Original, Fault> {
        let answer = self.ask(look, stat(&self.path), 0).await?;
        self.has_holes.store(answer.stderr.ends_with(b"holes\n"), Ordering::Relaxed);
        Original::parse(&answer).ok_or_else(|| garbled(&answer))
    }

    pub async fn sum(&self, look: &dyn HostReader, original: &Original, kind: Kind) -> Result<String, Fault> {
        let TransferSource { host, path } = &self.source;
        let known =
            Arc::clone(self.sums.0.lock().entry((host.clone(), path.clone(), original.clone(), kind)).or_default());
        let ask = || async { self.ask(look, sum(kind, &self.path), original.size).await.map(|answer| text(&answer)) };
        known.get_or_try_init(ask).await.cloned()
    }

    /// The command that prints the file.
    pub fn send(&self) -> HostCommand {
        BuiltInScript::new("copy-send", SEND, &[&self.path]).ask(&self.command)
    }
}

impl Receiver {
    pub fn whole_path(&self) -> String {
        whole(self.command.cwd.as_deref(), &self.path)
    }

    /// The staging path for one round of a unit, in the folder of `beside`. The name is the same in all runs up to the
    /// last dash, so that a later run finds leftovers.
    pub fn staged(&self, beside: &str, unit: Option<(&UnitKey, usize)>) -> String {
        let folder = beside.rsplit_once('/').map_or(".", |(folder, _)| folder);
        let place = Digest::of_parts([&*self.host, &self.subject, &self.path]).short();
        let unit = unit.map(|(key, round)| format!("{}{round}", &key.to_string()[..16])).unwrap_or_default();
        format!("{folder}/.refloat-{place}-{unit}")
    }

    /// Builds a receiver script, which gets `more` as its arguments.
    pub fn script(&self, (call, text): (&'static str, &str), staged: &str, more: &[&str]) -> BuiltInScript {
        let follow = if self.follow { "follow" } else { "" };
let keeps = if self.keeps { "keep" } else { "" };
        let place = [&*self.path, staged, "any", &self.owner, &self.group, &self.mode, follow, &self.backup, keeps];
        let text = format!("{FUNCTIONS}{WRITABLE}{MOUNTED}{ATTRIBUTES}{BACKUP}{REPLACE}{CHECKSUM}{PLACE}{COMMON}{RECEIVER}{text}");
        BuiltInScript::new(call, text, &[&place[..], more].concat())
    }

    /// The command for a script that processes `size` bytes.
    pub fn command(&self, script: BuiltInScript, size: u64) -> HostCommand {
        HostCommand { timeout: self.patience.for_bytes(size), ..script.ask(&self.command) }
    }

    /// Turns a non-zero exit code into a fault.
    pub fn heard(&self, answer: CommandAnswer) -> Result<CommandAnswer, Fault> {
        match answer.exit {
            0 => Ok(answer),
            GONE => Err(Fault::Gone),
            exit => Err(Fault::Blocked(refusal(&answer, &self.path), ended::missing(exit))),
        }
    }

    async fn ask(&self, look: &dyn HostReader, script: BuiltInScript, size: u64) -> Result<CommandAnswer, Fault> {
        self.heard(in_time(look.ask(&self.command(script, size)).await?, &self.host)?)
    }

    pub async fn look(&self, look: &dyn HostReader) -> Result<Found, Fault> {
        let answer = self.ask(look, self.script(("copy-target", TARGET), "", &[]), 0).await?;
        let text = text(&answer);
        let (line, path) = text.split_once('\n').ok_or_else(|| garbled(&answer))?;
        let [fastest, size, state] = line.split(' ').collect::<Vec<_>>()[..] else { return Err(garbled(&answer)) };
        let readable = state != "unreadable";
let right = state == "right";
        Ok(Found { fastest: Kind::named(fastest), size: size.parse().ok(), readable, right, path: path.to_owned() })
    }

    /// Fails unless the destination can take a file of this size.
    pub async fn has_room(&self, look: &dyn HostReader, size: u64) -> Result<(), Fault> {
        let script = self.script(("copy-room", ROOM), &self.staged(&self.path, None), &[&size.to_string()]);
        self.ask(look, script, 0).await.map(drop)
    }

    pub async fn sum(&self, look: &dyn HostReader, path: &str, size: u64, kind: Kind) -> Result<String, Fault> {
        Ok(text(&self.ask(look, sum(kind, path), size).await?))
    }
}
