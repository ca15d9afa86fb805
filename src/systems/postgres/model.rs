//! The readings of PostgreSQL's servers. Their fields are promised outputs, and stored runs have them.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use super::inputs::PostgresVars;
use refloat_facts::volume::Volume;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PostgresRole {
    Primary,
    Standby,
    Fenced, // a former primary
    Blank,
    Damaged,
    Absent,
    #[default]
    Unknown,
}

/// Another program that is in charge of a server.
#[derive(PartialEq, Eq)]
pub enum PostgresManager {
    Patroni,
    /// Patroni, by a file in this data folder.
    PatroniFile(String),
    Repmgr,
    AutoFailover,
    Restore,
    Pacemaker,
    Unit(String),
    Container,
}

/// The Patroni of a server, with the account of its API.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct PatroniReading {
    pub settings: String,
    /// The program `patronictl`.
    pub ctl: String,
    pub scope: String,
    /// Its name as a member.
    pub name: String,
    /// Whether its API has answered. `is_unlocked` and `is_copying` are unknown otherwise.
    pub answers: bool,
    /// Whether no member has the lock of the leader.
    pub is_unlocked: bool,
    /// The member that has the lock, if the API has named one.
    pub leader: Option<String>,
    /// Whether it takes a new copy now.
    pub is_copying: bool,
    /// The line of its log that says why it does not promote this server. Nothing is decided by it.
    pub passed_over: Option<String>,
    #[serde(skip)]
    pub rules: PatroniRules,
    /// The errors that its own log repeats.
    #[serde(skip)]
    pub errors: Vec<refloat_facts::last_exit::ErrorGroup>,
    /// The reason why Patroni itself has failed, or keeps ending.
    #[serde(skip)]
    pub exit: Option<String>,
    /// The error with which its store keeps refusing it.
    #[serde(skip)]
    pub store_refusal: Option<String>,
    /// Whether its log was read.
    #[serde(skip)]
    pub shows_log: bool,
    /// The member with the lock, if that is another.
    #[serde(skip)]
    pub other_leader: Option<PatroniLeader>,
}

/// The way to an API of Patroni.
#[derive(Clone, Debug, Default)]
pub struct PatroniApi {
    /// The start of its URLs.
    pub url: String,
    /// The certificate of a client and its key, if the API requires one.
    pub cert: Option<String>,
    pub key: Option<String>,
}

/// The member with Patroni's lock, as another member sees it.
#[derive(Clone, Debug)]
pub struct PatroniLeader {
    /// The host of its PostgreSQL.
    pub host: String,
    pub api: Option<PatroniApi>,
    /// Whether that API answers the other member. It is asked only if its PostgreSQL does not.
    pub answers: bool,
}

/// The facts by which Patroni decides whether to promote a server.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent answers")]
pub struct PatroniRules {
    pub settings: Option<PatroniSettings>,
    /// Whether its API has listed the members, for which it asks its store.
    pub lists_members: bool,
    pub is_standby_leader: bool,
    /// Whether the store has it as a synchronous standby.
    pub is_synchronous: Option<bool>,
    /// The bytes by which it is behind the last position of the leader in the store.
    pub lag: Option<u64>,
    pub nofailover: bool,
    pub nosync: bool,
    /// Whether a tag makes it stream from another standby, or from nobody.
    pub ignores_leader: bool,
    pub lacks_watchdog: bool,
    /// The version of Patroni.
    pub version: Option<String>,
    /// The state of PostgreSQL by its API, unless that is `running`. It is `unknown` if Patroni cannot log in.
    pub other_state: Option<String>,
    /// The seconds since Patroni has last written the settings of PostgreSQL.
    pub settings_age: Option<u64>,
}

/// The dynamic configuration of a Patroni cluster. Times are in seconds.
#[derive(Clone, Copy, Debug)]
pub struct PatroniSettings {
    pub ttl: u64,
    pub loop_wait: u64,
    pub retry_timeout: u64,
    /// In bytes.
    pub maximum_lag: u64,
    pub is_synchronous: bool,
    pub is_strict: bool,
    pub is_standby_cluster: bool,
}

/// The outputs of the inspection before a failover. Stored runs have them under these names.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct EarlierFailover {
    each: IndexMap<String, Stored>,
    pub targets: EarlierChoice,
}

#[derive(Default, Deserialize)]
pub struct EarlierChoice {
    pub candidate: Option<String>,
}

/// A stored reading. A resumed run lacks the parts that held a secret.
#[derive(Deserialize)]
#[serde(untagged)]
enum Stored {
    Whole(Box<PostgresServer>),
    Unknown(serde::de::IgnoredAny),
}

impl EarlierFailover {
    pub fn servers(&self) -> Vec<PostgresServer> {
        self.each
            .values()
            .filter_map(|stored| if let Stored::Whole(server) = stored { Some((**server).clone()) } else { None })
            .collect()
    }
}

/// The subject of the error with which a start has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PostgresStartFailure {
    Data,
    Setup,
    Unclear,
}

/// The progress of a server that replays WAL before it takes clients.
#[derive(Clone, Debug)]
pub struct PostgresStartProgress {
    /// The age of its postmaster; `None` if that has outlived a crash.
    pub seconds: Option<u64>,
    /// The segment that it replays.
    pub segment: Option<String>,
    /// Whether it has gone on to that segment while it was watched.
    pub advances: bool,
}

/// The place in which a server names another, from the surest to the weakest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HintSource {
    Stream,
    Patroni,
    Synchronous,
    Slot,
    Sender,
    Conninfo,
    Hba,
    Store,
    Hosts,
}

/// A sign of another server.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ServerHint {
    pub source: HintSource,
    pub name: String,
    pub addresses: Vec<String>, // a host name comes first; empty if the name is that of no host
}

/// The end of an earlier timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimelineFork {
    pub timeline: u64,
    pub at: u64,
}

/// The sessions that have waited for locks for long.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LockQueue {
    pub sessions: u32,
    /// The longest wait.
    pub seconds: u64,
    /// The session that holds most of them up, unless that is no client.
    pub blocker: Option<BlockingSession>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BlockingSession {
    pub pid: u32,
    pub user: String,
    pub database: String,
    /// Whether its query has ended, and its transaction has not.
    pub idle: bool,
    /// The time at which its query began, as the server prints it.
    pub began: String,
    /// Its first words, without the texts in quotes.
    pub query: String,
}

/// A database that takes no writes by a setting of its own.
#[derive(Clone, Debug, Deserialize)]
pub struct ClosedDatabase {
    pub name: String,
    /// The option of `ALTER DATABASE` that has closed it.
    pub setting: String,
}

/// The reading of a server. Positions in the WAL are numbers of bytes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the outputs of postgres/server")]
pub struct PostgresServer {
    pub name: String,
    pub given: PostgresVars,
    pub addresses: Vec<String>,
    pub own: Vec<String>, // those that the host itself names
    pub machine: Option<String>,
    pub reachable: bool,
    pub present: bool, // it has a cluster, a unit or a process of PostgreSQL
    pub role: PostgresRole,
    pub was_primary: bool, // by its files, also if its copy is unknown or damaged
    pub problem: String,   // why it cannot be read
    pub unasked: bool,     // that problem is a question without an answer
    pub unread: String,    // why its files may not be all that it has
    pub unknowns: Vec<String>,
    pub manager: String,           // another program that is in charge
    pub manages_for_good: bool,    // that program is meant to stay in charge
    pub hidden: bool,              // that program may run another cluster than this
    pub waits_for: Option<String>, // the store that does not serve Patroni; empty if it is of another kind
    pub manager_stopped: bool,
    pub manager_paused: bool,
    pub patroni: Option<PatroniReading>,
    pub hints: Vec<ServerHint>,

    pub launch: String,
    pub unit: String,
    pub other_units: Vec<String>, // of other replicated clusters
    pub user: String,
    pub data: String,
    pub port: u16,
    pub socket: Option<String>,
    pub bin: Option<String>,
    pub lacks: Vec<String>,   // of pg_basebackup and pg_rewind
    pub home: Option<String>, // its -D
    pub conf: Option<String>,
    pub start_conf: Option<String>,
    pub disabled: bool,

    #[serde(skip)]
    pub traits: crate::peer_comparison::ServerTraits,
    pub running: bool,
    pub answers: bool,
    pub up_since: String,     // in UTC, if it answers
    pub denied: bool,         // it refuses its own user
    pub shut: bool,           // it does not answer at its address
    pub crowded: bool,        // no connection is left for a client
    pub stalled: bool,        // commits, or a standby's WAL, wait for the disk
    pub unbound: Vec<String>, // the addresses of its settings and its host on which it does not listen
    pub lock_queue: Option<LockQueue>,
    pub hung: bool,
    #[serde(skip)]
    pub start: Option<PostgresStartProgress>,
    pub crashed: bool,
    pub recovered: bool, // the postmaster has started its processes anew within a minute
    pub looping: bool,   // it answers between two crashes
    pub failure: Option<PostgresStartFailure>, // of a crash that no other cause explains
    pub why: String,
    pub logged: Option<String>, // the most repeated recent error, if it does not serve
    #[serde(skip)]
    pub signs: crate::examine::ServerSigns,
    pub expired: String,
    pub disk_full: bool,
    pub disk_read_only: bool,
    pub unmounted: String,
    pub closed: String, // a file that its user cannot read

    pub version: u32, // 0 if it is not known
    pub system: String,
    pub timeline: u64,
    pub forks: Vec<TimelineFork>,
    pub oldest: u64,
    pub reset_at: u64, // the record with which pg_resetwal has begun its WAL, while it has that; else 0
    pub last_record: u64,
    pub lsn: Option<String>,
    pub last_commit: u64,
    pub committed: String,              // its time in UTC, if that is known
    pub mark: String,                   // a checksum of the last record, `none`, or an error
    pub commit_mark: String,            // the same for the last commit
    pub mark_at_head: Option<String>,   // the primary's, in the place of one of these
    pub mark_at_newest: Option<String>, // that of the standby to promote, in the place of `commit_mark`
    pub rewindable: bool,

    pub standby_name: String, // empty without a primary_conninfo
    pub slot: String,
    pub upstream: Vec<String>, // the names and addresses that it streams from
    pub upstream_answers: bool,
    pub route: RouteToPrimary,
    pub streaming: bool,
    #[serde(skip_serializing)]
    pub connecting_seconds: Option<u64>, // the age of a connection that its upstream has not answered
    pub replayed: u64,
    pub apply_delay: u64,
    pub holds_back: bool,     // it waits for that delay
    pub blocked: bool,        // a query holds its replay up
    pub lag_seconds: u64,     // the age of its last commit, while much WAL waits for replay
    pub overwritten: bool,    // its WAL no longer has what it has replayed
    pub needs_wal: u64,       // its pages are this far, and its WAL is not
    pub too_low: Vec<String>, // the primary's settings that pause it
    pub paused: bool,
    pub has_archive: bool,
    pub has_host_list: bool,
    pub local_only: bool,

    pub senders: Vec<String>,      // the names of the standbys that stream
    pub downstream: Vec<String>,   // their addresses
    pub overtaken_by: Vec<String>, // those that have replayed more than it has
    pub sync_names: Vec<String>,
    pub needed: usize,  // how many of them confirm a commit
    pub released: bool, // by postgres/synchronous
    pub commits_wait: bool,
    pub local_commits: bool,
    pub read_only: bool,
    #[serde(skip_serializing)]
    pub writes_elsewhere: bool, // `read_only` is set for the database `postgres`, and another one takes writes
    #[serde(skip_serializing)]
    pub closed_databases: Vec<ClosedDatabase>,
    pub ids_left: i64, // until transaction IDs wrap around
    #[serde(skip_serializing)]
    pub members_left: Option<i64>, // until the members of multixacts wrap around
    pub old_holders: Vec<String>, // they keep VACUUM from freeing IDs
    pub unarchived: String, // the file at which archiving fails, or has stopped
    #[serde(skip)]
    pub archive_kept_up: bool, // any stop may leave one or two files
    pub kept_wal: Vec<String>, // the folders in which rejoins have kept WAL that the archive lacks
    #[serde(skip)]
    pub repmgr: Vec<super::repmgr::RepmgrRecord>, // its records of all servers
    pub tablespaces: Vec<String>,
    pub lets_replicate: bool, // its pg_hba.conf lets other hosts do so
    pub slots_in_use: bool,
    pub idle_slots: Vec<String>,
    pub idle_logical: Vec<String>,
    pub repl_user: String,

    #[serde(skip)]
    pub note: Option<super::given_up::FailoverNote>, // of the failover that has promoted it

    #[serde(skip)]
    pub copies: Option<crate::host::HostAnswer<crate::copies::CopyListing>>, // those that runs have kept on its host

    // only its risks need these
    #[serde(skip)]
    pub certificate: Option<String>,
    #[serde(skip)]
    pub malformed: Option<String>, // the place of a mistake in its settings
    #[serde(skip)]
    pub volume: Volume,
}

impl PostgresServer {
    pub fn streams_from(&self, other: &Self) -> bool {
        other.addresses.iter().any(|address| self.upstream.contains(address))
    }

    /// The data that a run had set aside before `initdb` made this primary.
    pub fn empty_start(&self) -> Option<&crate::copies::SetAside> {
        self.copies.as_ref()?.as_ref().ok()?.empty_start.as_ref()?.as_ref().ok()
    }

    /// Whether its replay is over a minute behind, and nothing else says why.
    pub fn lags(&self) -> bool {
        self.role == PostgresRole::Standby
            && self.lag_seconds > 60
            && self.apply_delay == 0
            && !self.paused
            && !self.blocked
    }

    /// Whether it is read-only as a whole.
    pub fn refuses_writes(&self) -> bool {
        self.read_only && !self.writes_elsewhere
    }

    /// The databases that take no writes on a primary that does, unless the inventory says that this is meant.
    pub fn unaccepted_databases(&self) -> Vec<ClosedDatabase> {
        let is_accepted = |name: &String| self.given.pg_read_only.iter().flatten().any(|listed| listed == name);
        let is_writer = self.role == PostgresRole::Primary && !self.refuses_writes();
        self.closed_databases.iter().filter(|database| is_writer && !is_accepted(&database.name)).cloned().collect()
    }

    /// The reason why its Patroni has failed, or keeps ending.
    pub fn patroni_exit(&self) -> Option<&String> {
        self.patroni.as_ref()?.exit.as_ref()
    }

    /// The error with which the store keeps refusing its Patroni.
    pub fn store_refusal(&self) -> Option<&String> {
        self.patroni.as_ref()?.store_refusal.as_ref()
    }

    /// The transaction IDs that it keeps back.
    pub fn reserved_ids(&self) -> i64 {
        if (1..14).contains(&self.version) { 1_000_000 } else { 3_000_000 }
    }

    /// The members of multixacts that are left, if those are few.
    pub fn few_members_left(&self) -> Option<i64> {
        self.members_left.filter(|left| self.answers && *left < 100_000_000)
    }

    /// Counts those of these standbys that can confirm its commits.
    pub fn confirming<'a>(&self, names: impl IntoIterator<Item = &'a String>) -> usize {
        names.into_iter().filter(|name| self.sync_names.iter().any(|listed| listed == *name || listed == "*")).count()
    }
}

/// The way of a server to the primary that it is to follow.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RouteToPrimary {
    pub to: String, // for login.sh: the port, the name to fall back on, and the names to try
    pub user: String,
    pub cut: bool,
    pub refusal: Option<String>,
    pub rewinder: Option<String>, // the login with which pg_rewind may read the primary's files
}
