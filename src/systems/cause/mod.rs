//! The causes that a survey can find. Their codes are promised, and `docs/causes.md` explains each.

#[macro_use]
mod declare;
pub mod common;

use serde::{Deserialize, Serialize};

use refloat_quorum::CauseCode;

macro_rules! causes {
    ($($variant:ident = $code:literal,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
        pub enum Cause {
            $(#[serde(rename = $code)] $variant,)*
        }

        impl CauseCode for Cause {
            fn code(self) -> &'static str {
                match self {
                    $(Self::$variant => $code,)*
                }
            }
        }
    };
}

causes! {
    Address = "address",
    ApiRefuses = "api_refuses",
    ArchiveFails = "archive_fails",
    ArchiveGap = "archive_gap",
    Asynchronous = "asynchronous",
    Bootstraps = "bootstraps",
    BrokenFile = "broken_file",
    CannotLead = "cannot_lead",
    Catalog = "catalog",
    CatchingUp = "catching_up",
    Certificate = "certificate",
    CertificateExpired = "certificate_expired",
    Clients = "clients",
    CommitsWait = "commits_wait",
    ConnectionsFull = "connections_full",
    Corrupt = "corrupt",
    Crash = "crash",
    Damaged = "damaged",
    Delayed = "delayed",
    DiskFull = "disk_full",
    Diverged = "diverged",
    Dns = "dns",
    Election = "election",
    ErrorReply = "error_reply",
    FileAccess = "file_access",
    Flapping = "flapping",
    IdleSlot = "idle_slot",
    InCharge = "in_charge",
    Interrupted = "interrupted",
    Jobs = "jobs",
    Lag = "lag",
    LockQueue = "lock_queue",
    Login = "login",
    LogStore = "log_store",
    Managed = "managed",
    ManagerPaused = "manager_paused",
    ManagerStopped = "manager_stopped",
    Missing = "missing",
    MoreClusters = "more_clusters",
    Moved = "moved",
    NewerData = "newer_data",
    NoAnswer = "no_answer",
    NoData = "no_data",
    NoForwarding = "no_forwarding",
    NotAsked = "not_asked",
    NotCompared = "not_compared",
    NotInstalled = "not_installed",
    NotManaged = "not_managed",
    NotMounted = "not_mounted",
    NotServing = "not_serving",
    OtherCluster = "other_cluster",
    OpenFence = "open_fence",
    Overloaded = "overloaded",
    Partition = "partition",
    Paused = "paused",
    PodStopped = "pod_stopped",
    ReadOnly = "read_only",
    Refused = "refused",
    Released = "released",
    ReplayBlocked = "replay_blocked",
    Repmgr = "repmgr",
    RequestsFail = "requests_fail",
    RequestsHang = "requests_hang",
    RolledBack = "rolled_back",
    ScaledDown = "scaled_down",
    Seal = "seal",
    Settings = "settings",
    Silent = "silent",
    SlowDisk = "slow_disk",
    Stale = "stale",
    Starting = "starting",
    Token = "token",
    TooOld = "too_old",
    TwoHistories = "two_histories",
    TwoLeaders = "two_leaders",
    TwoPrimaries = "two_primaries",
    Unasked = "unasked",
    Unbound = "unbound",
    Unlisted = "unlisted",
    Unmounted = "unmounted",
    Unread = "unread",
    UnreadNote = "unread_note",
    Unsupported = "unsupported",
    WaitsFor = "waits_for",
    Wraparound = "wraparound",
}

impl Cause {
    /// The causes that explain this one on the same host, so that it needs no sentence of its own there.
    pub fn explained_by(self) -> &'static [Self] {
        match self {
            Self::CatchingUp => &[Self::Settings, Self::Address],
            Self::Crash => &[Self::BrokenFile],
            Self::NoAnswer => &[Self::WaitsFor, Self::Starting, Self::Overloaded, Self::ErrorReply],
            Self::RequestsFail => &[Self::NoForwarding, Self::WaitsFor],
            _ => &[],
        }
    }

    /// Whether it keeps a server out of the advice until a person has mended it.
    pub fn is_obstacle(self) -> bool {
        !matches!(self, Self::Damaged | Self::DiskFull | Self::TooOld)
    }
}

/// The code, as a reading takes it.
impl From<Cause> for String {
    fn from(cause: Cause) -> Self {
        cause.code().to_owned()
    }
}
