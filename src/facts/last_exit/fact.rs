//! The fields of the fact.

use serde::{Deserialize, Serialize};

/// The last end of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastExit {
    /// The reason why it is not known whether it failed.
    pub error: Option<String>,
    /// Whether its last start ended by itself with an error. False if it was stopped or killed, or has run since.
    pub failed: Option<bool>,
    /// The exit code, if the supervisor keeps it.
    pub code: Option<i32>,
    /// The signal that ended it, such as `KILL`.
    pub signal: Option<String>,
    /// The seconds since it ended.
    pub age_seconds: Option<u64>,
    /// The last lines of that start, at most 20.
    pub lines: Vec<String>,
    /// The error in one line, if it failed.
    pub reason: Option<String>,
    /// Up to 10 errors and repeated warnings of the last two minutes, the most repeated error first. A lack of files,
    /// space or memory counts at any level.
    pub errors: Vec<String>,
    /// Such errors and warnings, grouped by their own messages, as `{ text, count, first_seconds, last_seconds,
    /// is_warning }`. A group counts all its records in the last 1,000 of this start. The text is the latest, up to 2 KB.
    pub groups: Vec<ErrorGroup>,
    /// The last 10 records of the last two minutes, at any level, as `{ time, text }`; latest first. The time is in
    /// milliseconds since 1970.
    pub latest: Vec<LoggedLine>,
    /// The seconds since each restart that its supervisor has made by itself in the last hour, latest first.
    pub restarts: Vec<u64>,
    /// The seconds since each Raft election that it has won in the last two minutes, latest first.
    pub elections: Vec<u64>,
    /// The seconds since each write in the last two minutes for which etcd has waited over a second, latest first.
    pub slow_writes: Vec<u64>,
    /// While it looks for a Raft leader, `{ seconds, since_start }`: how long its log shows that, and whether it has had
    /// none since its start.
    pub leaderless: Option<Leaderless>,
    /// Its memory limit, in words.
    pub memory_limit: Option<String>,
    /// The limit after which systemd no longer starts it, if that is reached.
    pub start_limit: Option<String>,
}

/// The time for which a server has had no leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Leaderless {
    /// The least that is shown.
    pub seconds: u64,
    pub since_start: bool,
}

/// A record of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LoggedLine {
    pub time: i64,
    pub text: String,
}

/// The records of a log that have one message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ErrorGroup {
    pub text: String,
    pub count: usize,
    /// The seconds since the first record, and since the last.
    pub first_seconds: u64,
    pub last_seconds: u64,
    pub is_warning: bool,
}
