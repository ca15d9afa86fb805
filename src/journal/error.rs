//! Errors of the journal, with suggested fixes.
//!
//! They are `Clone`, since every later append returns a store's first error.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use refloat_base::ids::RunId;
use refloat_event::IllegalEvent;

#[derive(Clone, Debug, thiserror::Error)]
pub enum JournalError {
    /// Others could read the history, or write it.
    #[error("{} is open to other users (mode {mode:03o}); to close it: chmod {wanted:o} {}", path.display(),
        shlex::try_quote(&path.to_string_lossy()).unwrap_or_default())]
    Wide { path: PathBuf, mode: u32, wanted: u32 },
    /// Another user could replace the history.
    #[error("{} belongs to another user (uid {owner}); choose a state folder of your own with --state", path.display())]
    ForeignOwner { path: PathBuf, owner: u32 },
    /// Neither locks nor write-ahead logging hold there.
    #[error("{} is on a network file system ({kind}), where a journal is not safe; choose a local folder with --state", path.display())]
    Network { path: PathBuf, kind: &'static str },
    #[error("{doing} {} failed: {why}{}", path.display(), elsewhere(why))]
    File {
        /// The operation, for example `creating`.
        doing: &'static str,
        path: PathBuf,
        why: Arc<io::Error>,
    },
    /// Nothing more can be written, so nothing more is started.
    #[error("the disk that holds {} is full; free some space there, or repeat the command with --state FOLDER on another disk", path.display())]
    Full { path: PathBuf },
    /// Another process writes for a long time.
    #[error("{} has been locked by another process for more than 5 s; if no refloat is running, look for a backup or copy in progress", path.display())]
    Busy { path: PathBuf },
    #[error("the journal {} is corrupt: {why}{}", path.display(), ways_on(path))]
    Corrupt { path: PathBuf, why: String },
    /// Runs have left output, but the journal is missing or empty.
    #[error("the journal {} is {}, and the output of {runs} run{} is still beside it{}", path.display(), if *missing { "missing" } else { "empty" }, if *runs == 1 { "" } else { "s" }, ways_on(path))]
    Lost {
        path: PathBuf,
        /// There is no such file; else nothing is in it.
        missing: bool,
        /// The number of runs that have left output.
        runs: usize,
    },
    #[error("{} was written by a newer refloat (format {found}, this one knows up to {known}); use that version", path.display())]
    Newer {
        path: PathBuf,
        found: u32,
        /// The newest format that is known here.
        known: u32,
    },
    /// Any other answer of SQLite.
    #[error("the journal {} cannot be used: {why}; to use another one, repeat the command with --state FOLDER", path.display())]
    Database { path: PathBuf, why: Arc<rusqlite::Error> },
    /// PostgreSQL cannot be reached, or refuses.
    #[error(
        "the journal in {store} cannot be used: {why}\n  To work without it, with a journal on this machine, add --store ''"
    )]
    Postgres {
        /// Its address, without user and password.
        store: String,
        why: String,
    },
    #[error("invalid --store or REFLOAT_STORE: {why}")]
    InvalidStore { why: String },
    /// The session of this process in PostgreSQL has ended.
    #[error(
        "this process has lost its locks: another one took over while it was suspended or disconnected, or the database lost recent writes"
    )]
    Fenced,
    /// The thread that writes is gone.
    #[error("the journal's writer has stopped; nothing more was started")]
    Stopped,
    /// One process per run.
    #[error("run {run} is running in another process ({owner}); to see it: refloat report {run}")]
    Alive { run: RunId, owner: String },
    /// The caller's state of the run is out of date.
    #[error("another process has continued run {run} meanwhile; see what it did: refloat report {run}")]
    ResumedMeanwhile { run: RunId },
    #[error(
        "run {run} was exported to {to} and belongs to the machine that imported it; to take it back: refloat runs --import FILE"
    )]
    Away {
        run: RunId,
        /// The export file and its author.
        to: String,
    },
    /// Ids are used once.
    #[error("run {run} is already in the journal; to see it: refloat report {run}")]
    Exists { run: RunId },
    /// The file is not from `runs --export`.
    #[error("not an exported run: {reason}")]
    NoBundle { reason: String },
    #[error(
        "run {run} exists here with a different history; nothing was imported; to see the one here: refloat report {run}"
    )]
    Diverged { run: RunId },
    #[error("there is no run {wanted} here; to list the runs: refloat runs")]
    NoSuchRun { wanted: String },
    /// A beginning that several runs share.
    #[error("{wanted} matches {}; type more of the ID", runs.iter().map(RunId::as_str).collect::<Vec<_>>().join(", "))]
    Ambiguous { wanted: String, runs: Vec<RunId> },
    #[error("there is no journal in {}: nothing was run yet, or it was run with another --state", path.display())]
    NoJournal { path: PathBuf },
    #[error("there are no runs in {location} yet")]
    NoRuns {
        /// The state folder or the store.
        location: String,
    },
    /// A unit that may not be taken up again.
    #[error("unit {0} was not open when this process took the run over")]
    NotReclaimable(refloat_base::ids::UnitKey),
    /// An event that the state machine refuses: a bug.
    #[error("refused an event that is impossible here; this is a bug in refloat")]
    Illegal(#[from] IllegalEvent),
    /// A run's history fails verification.
    #[error("the history of run {run} is corrupt; it can be read but not resumed")]
    Damaged {
        run: RunId,
        #[source]
        damage: HistoryDamage,
    },
}

/// The kind of damage in a run's history.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HistoryDamage {
    #[error("event {expected} is missing, event {found} follows")]
    Gap { expected: u64, found: u64 },
    /// A row does not match its digest.
    #[error("event {seq} was changed: its digest does not match the chain")]
    Chain { seq: u64 },
    /// A row cannot be read, though its digest fits.
    #[error("event {seq} cannot be read: {reason}")]
    Unreadable { seq: u64, reason: String },
    /// The history is not one that a run can have.
    #[error("event {seq} cannot have happened: {illegal}")]
    Impossible { seq: u64, illegal: IllegalEvent },
    /// Bytes beside the journal are missing or changed.
    #[error("the output named by event {seq} ({file}) is missing or changed")]
    Blob { seq: u64, file: String },
    /// The head that was kept elsewhere is not in the chain.
    #[error("the head {head} is not in this history: it was shortened or rewritten")]
    Head { head: refloat_base::digest::Digest },
}

impl JournalError {
    /// Wraps a failed file operation; a full disk becomes `Full`.
    pub(super) fn file(doing: &'static str, path: &Path, source: io::Error) -> Self {
        let path = path.to_owned();
        match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full { path },
            _ => Self::File { doing, path, why: Arc::new(source) },
        }
    }

    pub(super) fn sqlite(path: &Path, source: rusqlite::Error) -> Self {
        use rusqlite::ErrorCode;
        let path = path.to_owned();
        match source.sqlite_error_code() {
            Some(ErrorCode::DiskFull) => Self::Full { path },
            Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => Self::Busy { path },
            Some(ErrorCode::NotADatabase | ErrorCode::DatabaseCorrupt) => Self::corrupt(&path, &source.to_string()),
            _ => Self::Database { path, why: Arc::new(source) },
        }
    }

    /// A damaged database. Keeps only the last line of SQLite's message, which has the cause.
    pub(super) fn corrupt(path: &Path, why: &str) -> Self {
        Self::Corrupt { path: path.to_owned(), why: why.lines().last().unwrap_or_default().to_owned() }
    }
}

/// Advice for continuing without this journal, and for repairing it.
fn ways_on(database: &Path) -> String {
    let state = database.parent().unwrap_or(database).to_string_lossy();
    let state = shlex::try_quote(&state).unwrap_or_default();
    format!(
        "\n  To continue at once with a new journal, repeat the command with --state FOLDER\n  To save what can be read: refloat runs --repair --state {state}"
    )
}

/// Suggests another folder if this one is not writable.
fn elsewhere(why: &io::Error) -> &'static str {
    match why.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            "; to keep the journal elsewhere, repeat the command with --state FOLDER"
        }
        _ => "",
    }
}
