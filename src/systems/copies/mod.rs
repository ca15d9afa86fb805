//! The copies of data that runs have kept on a host. Their names tell the run, so those of earlier versions count too.
//!
//! This file lists them. [`logs`] reads those of the products with Raft, and [`history`] compares them with the data in use.

pub mod history;
pub mod logs;
pub mod outputs;
pub mod words;

use jiff::Timestamp;

use crate::fact::RaftLogAt;
use crate::host::{HostAnswer, InspectedHost, ReadOnlyScript, ScriptOutput, ask_if};
use refloat_base::ids::RunId;
use refloat_quorum::{HostSet, RaftPosition};

const LIST: ReadOnlyScript = ReadOnlyScript { name: "copies.sh", text: include_str!("copies.sh") };

/// The copies of a host, and what they say about its data in use.
#[derive(Clone, Debug, Default)]
pub struct CopyListing {
    pub copies: Vec<DataCopy>,
    /// The data in use.
    pub store: StoreInfo,
    /// On request, the end of that data, if this server leads.
    pub end: Option<LogEnd>,
    /// On the leader: the data beside which its cluster has started empty, or why that is unknown.
    pub empty_start: Option<HostAnswer<SetAside>>,
}

#[derive(Clone, Debug, Default)]
pub struct StoreInfo {
    /// Known only on request.
    pub size_bytes: Option<u64>,
    /// The earliest time at which it is known to have been there, by the clock of its host.
    pub since: Option<i64>,
    pub snapshots: Option<usize>,
}

/// The end of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogEnd {
    Index(u64),
    /// A position in PostgreSQL's WAL.
    Lsn(String),
}

/// Data that a run has set aside.
#[derive(Clone, Debug)]
pub struct SetAside {
    /// The best of its copies.
    pub copy: Box<DataCopy>,
    /// The hosts that have one.
    pub hosts: HostSet,
}

#[derive(Clone, Debug, Default)]
pub struct DataCopy {
    pub host: String,
    pub path: String,
    pub run: String,
    /// The word before the run in its name, such as `fenced`.
    pub kind: String,
    /// When it was made or renamed, by the clock of its host.
    pub made: i64,
    pub age_seconds: u64,
    pub form: CopyForm,
    /// The target, if its run has renamed a link. A deletion leaves that.
    pub target: Option<String>,
    /// This and the rest are known only on request.
    pub size_bytes: Option<u64>,
    pub end: Option<LogEnd>,
    pub standing: CopyStanding,
}

/// The contents of a copy.
#[derive(Clone, Debug, Default)]
pub enum CopyForm {
    #[default]
    Unknown,
    /// Only settings, IDs and empty folders.
    Bare,
    Raft(RaftLogAt),
    Etcd,
    Postgres {
        version: u32,
    },
    /// A packed backup, with the last entry that its run has noted.
    Archive(RaftPosition),
}

/// How a copy relates to the data in use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum CopyStanding {
    /// It has no data.
    Empty,
    /// The cluster has all its writes.
    Contained,
    /// It got the data of the new leader before its fence, in place of its own last writes.
    Followed,
    /// It has writes that the cluster lacks.
    Differs,
    /// A restore has replaced the data since, or the undo of one has.
    Replaced,
    #[default]
    Unknown,
}

impl CopyStanding {
    /// Whether the copy may have writes that the cluster lacks.
    pub fn may_have_writes(&self) -> bool {
        matches!(self, Self::Differs | Self::Replaced | Self::Unknown)
    }
}

impl DataCopy {
    pub fn date(&self) -> Timestamp {
        Timestamp::from_second(self.made).unwrap_or_default()
    }

    pub fn has_log(&self) -> bool {
        matches!(self.form, CopyForm::Raft(_) | CopyForm::Etcd)
    }

    /// Whether it was the data in use until its run. A copy of another kind may have been made beside that.
    pub fn was_moved(&self) -> bool {
        ["fenced", "failed", "old", "useless", "replaced"].contains(&self.kind.as_str())
    }

    /// Whether a restore has made it of the data that it replaces.
    pub fn is_of_restore(&self) -> bool {
        ["useless", "replaced"].contains(&self.kind.as_str())
            || self.path.strip_suffix(".snap").is_some() && !self.is_to_load()
    }

    /// Whether it is the snapshot that a recovery has put there to load it.
    pub fn is_to_load(&self) -> bool {
        ["restore", "snapshot"].contains(&self.kind.as_str())
    }

    /// Whether it is work of its run that no client has used before: a clone, or a cluster that an undo has ended.
    pub fn is_scrap(&self) -> bool {
        ["undone", "replay"].contains(&self.kind.as_str())
    }
}

/// The copies in and beside a data folder. `in_full` adds their sizes, and looks into packed ones.
pub async fn list(host: &InspectedHost<'_>, data_dir: &str, in_full: bool) -> HostAnswer<CopyListing> {
    let printed = if in_full {
        host.within(120).script(LIST, &[data_dir, "in-full"]).await
    } else {
        host.script(LIST, &[data_dir]).await
    };
    printed.and_then(ScriptOutput::text).map(|text| parse(host.name, &text))
}

/// The same for a server. `None` if its host cannot be reached, or it has no data folder.
pub async fn of_server(host: &InspectedHost<'_>, data_dir: &str, in_full: bool) -> Option<HostAnswer<CopyListing>> {
    ask_if(host.is_up() && data_dir.starts_with('/'), list(host, data_dir, in_full)).await
}

/// The kind and the run in the name of a finished copy. PostgreSQL adds `+` to a name that is taken.
fn origin(path: &str) -> Option<(&str, RunId)> {
    let stem = [".tar.gz", ".snap", ".db", "+"].into_iter().fold(path, str::trim_end_matches);
    let (name, run) = stem.rsplit_once('-')?;
    Some((name.rsplit(['.', '/']).next()?, RunId::parse(run).filter(|run| run.began().is_some())?))
}

fn bytes(kib: &str) -> Option<u64> {
    kib.parse::<u64>().ok()?.checked_mul(1024)
}

fn parse(host: &str, text: &str) -> CopyListing {
    let mut all = CopyListing::default();
    let mut now = 0;
    let mut noted = None;
    // the copy that the next lines are about; none after a file that no run has made
    let mut last = None;
    for (key, rest) in text.lines().map(|line| line.split_once(' ').unwrap_or((line, ""))) {
        match key {
            "now" => now = rest.parse().unwrap_or(0),
            "noted" => {
                let (seconds, json) = rest.split_once(' ').unwrap_or_default();
                noted = seconds.parse::<i64>().ok().zip(serde_json::from_str::<RaftPosition>(json).ok());
            }
            "copy" => {
                let copy = parse_copy(host, rest, now, noted);
                last = copy.is_some().then_some(all.copies.len());
                all.copies.extend(copy);
            }
            "store" => {
                let mut words = rest.split_whitespace();
                all.store.size_bytes = words.next().and_then(bytes);
                // a file system that keeps no time of birth gives 0
                all.store.since = words.filter_map(|word| word.parse().ok()).filter(|seconds| *seconds > 0).min();
            }
            "snapshots" => all.store.snapshots = rest.parse().ok(),
            _ => last.into_iter().for_each(|n| describe(&mut all.copies[n], key, rest)),
        }
    }
    all.copies.sort_by(|one, other| (&one.run, &one.path).cmp(&(&other.run, &other.path)));
    all
}

fn parse_copy(host: &str, line: &str, now: i64, noted: Option<(i64, RaftPosition)>) -> Option<DataCopy> {
    let [seconds, kib, path] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { return None };
    let ((kind, run), made) = origin(path).zip(seconds.parse::<i64>().ok())?;
    // a forced quorum notes the last entry before it packs its backup
    let is_its_own = |at: i64| path.ends_with(".tar.gz") && run.began() <= Some(at) && at <= made;
    Some(DataCopy {
        host: host.to_owned(),
        path: path.to_owned(),
        run: run.to_string(),
        kind: kind.to_owned(),
        made,
        age_seconds: u64::try_from(now.saturating_sub(made)).unwrap_or(0),
        form: noted.filter(|(at, _)| is_its_own(*at)).map_or(CopyForm::Unknown, |(_, entry)| CopyForm::Archive(entry)),
        size_bytes: bytes(kib),
        ..DataCopy::default()
    })
}

fn describe(copy: &mut DataCopy, key: &str, value: &str) {
    match (key, &mut copy.form) {
        ("log", _) => copy.form = CopyForm::Raft(RaftLogAt { path: value.to_owned(), state_file: None }),
        ("state", CopyForm::Raft(at)) => at.state_file = Some(value.to_owned()),
        ("link", _) => copy.target = Some(value.to_owned()),
        ("etcd", _) => copy.form = CopyForm::Etcd,
        ("postgres", _) => copy.form = CopyForm::Postgres { version: value.parse().unwrap_or(0) },
        ("bare", CopyForm::Unknown) => (copy.form, copy.standing) = (CopyForm::Bare, CopyStanding::Empty),
        ("index", _) => copy.end = value.parse().ok().map(LogEnd::Index),
        ("holds", _) if let Ok(entry) = serde_json::from_str(value) => copy.form = CopyForm::Archive(entry),
        _ => {}
    }
}
