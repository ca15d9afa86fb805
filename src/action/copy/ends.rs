//! The two ends of a copy: what each is asked, and what it answers.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::OnceCell;

use crate::action::check::Missing;
use crate::action::permissions::{ATTRIBUTES, FUNCTIONS, WRITABLE};
use crate::action::staging::{COMMON, PLACE};
use crate::action::transfer::Source;
use crate::action::words::refusal;
use crate::action::{ActionError, Script, ended};
use crate::base::digest::Digest;
use crate::base::ids::UnitKey;
use crate::base::sync::Mutex;
use crate::transport::{Answer, Command, HostReader, LinkError};

use super::scripts::{CHECKSUM, GONE, RECEIVER, ROOM, SEND, SOURCE, SUM, TARGET};

/// A host that works on a whole file is expected to get through so many bytes a second.
const SLOWEST: u64 = 5 << 20;

/// How long things may take.
#[derive(Clone, Copy, Debug)]
pub(super) struct Patience {
    /// All of the staging; none: as long as it makes progress.
    pub total: Option<Duration>,
    /// A transfer in which no byte arrives.
    pub idle: Duration,
    /// A request that reads no file.
    pub request: Duration,
}

impl Patience {
    /// For a request that works on so many bytes, and says nothing meanwhile.
    pub fn for_bytes(self, size: u64) -> Duration {
        self.total.unwrap_or(self.request + Duration::from_secs(size / SLOWEST))
    }
}

/// Why a copy cannot go on.
#[derive(Debug)]
pub(super) enum Fault {
    /// Something is in the way.
    Blocked(String, Missing<'static>),
    /// The staged file has gone with a connection.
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

/// A kind of checksum. A CRC finds what was damaged on the way, at next to no cost; only SHA-256 says that two files are equal.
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

/// The source at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Original {
    pub fastest: Kind,
    pub size: u64,
    pub mode: u32,
    /// Its inode and its times.
    stamp: String,
}

/// What is at the destination.
#[derive(Debug)]
pub(super) struct Found {
    pub fastest: Kind,
    /// None: no file.
    pub size: Option<u64>,
    pub readable: bool,
    /// Whether it has the owner, group and mode that are wanted.
    pub right: bool,
    /// The absolute path behind links.
    pub path: String,
}

/// A source by its host, its path and its state, and a kind of checksum.
type Summed = (String, String, Original, Kind);

/// The checksums of sources, each worked out once however many hosts get the file.
#[derive(Debug, Default)]
pub(super) struct Sums(Mutex<HashMap<Summed, Arc<OnceCell<String>>>>);

/// The end that has the file.
#[derive(Debug)]
pub(super) struct Sender {
    pub source: Source,
    /// As it is written: it may be relative to the folder of `command`.
    pub path: String,
    pub command: Command,
    pub sums: Arc<Sums>,
    pub patience: Patience,
}

/// The end that gets it.
#[derive(Debug)]
pub(super) struct Receiver {
    pub host: String,
    pub subject: String,
    /// It may be relative to the folder of `command`.
    pub path: String,
    pub owner: String,
    pub group: String,
    pub mode: String,
    /// Where the old file goes; empty: nowhere.
    pub backup: String,
    pub follow: bool,
    /// Whether the old file is kept for an undo.
    pub keeps: bool,
    pub command: Command,
    pub patience: Patience,
}

/// A path from `/` on, if it is relative to a folder.
pub(super) fn whole(folder: Option<&str>, path: &str) -> String {
    folder.map_or_else(|| path.to_owned(), |folder| format!("{folder}/{}", path.trim_start_matches("./")))
}

fn text(answer: &Answer) -> String {
    let text = String::from_utf8_lossy(&answer.stdout);
    text.strip_suffix('\n').unwrap_or(&text).to_owned()
}

/// A look that did not come to its end has found nothing.
fn in_time(answer: Answer, host: &str) -> Result<Answer, Fault> {
    if answer.timed_out {
        Err(ActionError::failed(format!("{host} did not answer in time")).into())
    } else {
        Ok(answer)
    }
}

fn garbled(answer: &Answer) -> Fault {
    ActionError::failed(format!("unexpected reply from the host: {:?}", text(answer))).into()
}

/// Asks for the size, mode and stamp of a file.
pub(super) fn stat(path: &str) -> Script {
    Script::new("copy-source", format!("{CHECKSUM}{SOURCE}"), &[path])
}

fn sum(kind: Kind, path: &str) -> Script {
    Script::new("copy-sum", format!("{CHECKSUM}{SUM}"), &[kind.word(), path])
}

impl Original {
    pub fn parse(answer: &Answer) -> Option<Self> {
        let text = text(answer);
        let mut words = text.splitn(4, ' ');
        let (fastest, size) = (Kind::named(words.next()?), words.next()?.parse().ok()?);
        Some(Self { fastest, size, mode: u32::from_str_radix(words.next()?, 8).ok()?, stamp: words.next()?.to_owned() })
    }
}

impl Sender {
    /// What is wrong with the source, in words that name its host.
    pub fn blocked(&self, why: &str) -> Fault {
        Fault::Blocked(format!("on {}, {why}", self.source.host), Missing::Source)
    }

    pub fn changed(&self) -> Fault {
        self.blocked(&format!("{} changed during the copy; copy a file that nothing writes to", self.source.path))
    }

    /// An answer, if it went well.
    pub fn heard(&self, answer: Answer) -> Result<Answer, Fault> {
        if answer.exit == 0 { Ok(answer) } else { Err(self.blocked(&refusal(&answer, &self.source.path))) }
    }

    async fn ask(&self, look: &dyn HostReader, script: Script, size: u64) -> Result<Answer, Fault> {
        let command = Command { timeout: self.patience.for_bytes(size), ..script.ask(&self.command) };
        self.heard(in_time(look.ask(&command).await.map_err(Fault::Source)?, &self.source.host)?)
    }

    pub async fn look(&self, look: &dyn HostReader) -> Result<Original, Fault> {
        let answer = self.ask(look, stat(&self.path), 0).await?;
        Original::parse(&answer).ok_or_else(|| garbled(&answer))
    }

    pub async fn sum(&self, look: &dyn HostReader, original: &Original, kind: Kind) -> Result<String, Fault> {
        let Source { host, path } = &self.source;
        let known =
            Arc::clone(self.sums.0.lock().entry((host.clone(), path.clone(), original.clone(), kind)).or_default());
        let ask = || async { self.ask(look, sum(kind, &self.path), original.size).await.map(|answer| text(&answer)) };
        known.get_or_try_init(ask).await.cloned()
    }

    /// The command that prints the file.
    pub fn send(&self) -> Command {
        Script::new("copy-send", SEND, &[&self.path]).ask(&self.command)
    }
}

impl Receiver {
    pub fn whole_path(&self) -> String {
        whole(self.command.cwd.as_deref(), &self.path)
    }

    /// Where a unit stages its copy in one of its rounds, beside a path. Up to the last dash the name is the same in all runs, so
    /// that what one has left behind is found by the next.
    pub fn staged(&self, beside: &str, unit: Option<(&UnitKey, usize)>) -> String {
        let folder = beside.rsplit_once('/').map_or(".", |(folder, _)| folder);
        let place = Digest::of_parts([&*self.host, &self.subject, &self.path]).short();
        let unit = unit.map(|(key, round)| format!("{}{round}", &key.to_string()[..16])).unwrap_or_default();
        format!("{folder}/.refloat-{place}-{unit}")
    }

    /// One of its texts, which finds `more` as its arguments.
    pub fn script(&self, (call, text): (&'static str, &str), staged: &str, more: &[&str]) -> Script {
        let (follow, keeps) = (if self.follow { "follow" } else { "" }, if self.keeps { "keep" } else { "" });
        let place = [&*self.path, staged, "any", &self.owner, &self.group, &self.mode, follow, &self.backup, keeps];
        let text = format!("{FUNCTIONS}{WRITABLE}{ATTRIBUTES}{CHECKSUM}{PLACE}{COMMON}{RECEIVER}{text}");
        Script::new(call, text, &[&place[..], more].concat())
    }

    /// The command of a text that works on so many bytes.
    pub fn command(&self, script: Script, size: u64) -> Command {
        Command { timeout: self.patience.for_bytes(size), ..script.ask(&self.command) }
    }

    /// An answer, if it went well.
    pub fn heard(&self, answer: Answer) -> Result<Answer, Fault> {
        match answer.exit {
            0 => Ok(answer),
            GONE => Err(Fault::Gone),
            exit => Err(Fault::Blocked(refusal(&answer, &self.path), ended::missing(exit))),
        }
    }

    async fn ask(&self, look: &dyn HostReader, script: Script, size: u64) -> Result<Answer, Fault> {
        self.heard(in_time(look.ask(&self.command(script, size)).await?, &self.host)?)
    }

    pub async fn look(&self, look: &dyn HostReader) -> Result<Found, Fault> {
        let answer = self.ask(look, self.script(("copy-target", TARGET), "", &[]), 0).await?;
        let text = text(&answer);
        let (line, path) = text.split_once('\n').ok_or_else(|| garbled(&answer))?;
        let [fastest, size, state] = line.split(' ').collect::<Vec<_>>()[..] else { return Err(garbled(&answer)) };
        let (readable, right) = (state != "unreadable", state == "right");
        Ok(Found { fastest: Kind::named(fastest), size: size.parse().ok(), readable, right, path: path.to_owned() })
    }

    /// Whether it can take a file of this size.
    pub async fn has_room(&self, look: &dyn HostReader, size: u64) -> Result<(), Fault> {
        let script = self.script(("copy-room", ROOM), &self.staged(&self.path, None), &[&size.to_string()]);
        self.ask(look, script, 0).await.map(drop)
    }

    pub async fn sum(&self, look: &dyn HostReader, path: &str, size: u64, kind: Kind) -> Result<String, Fault> {
        Ok(text(&self.ask(look, sum(kind, path), size).await?))
    }
}
