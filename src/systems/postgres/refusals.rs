//! The reasons and words that several of PostgreSQL's recoveries share. Each module of `recovery` has its own.

use std::fmt;

use super::election::PromotionBar;
use super::model::PostgresServer;
use crate::refusal::Refusals;

pub(super) const NO_PRIMARY: &str = "no primary answers. Run postgres/start or postgres/failover first";

pub(super) fn in_one_line(all: &Refusals) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

reasons! {
    /// A question has failed.
    pub enum UnreadPostgres {
        /// A server cannot be read.
        Server { why: String } as NoEvidence => "{why}";
    }
}

/// The place in which a server is told to let its own user in.
#[derive(Clone, Copy, Debug)]
pub enum WayIn {
    OwnFiles,
    Patroni,
}

impl WayIn {
    pub fn of(server: &PostgresServer) -> Self {
        if server.patroni.is_some() { Self::Patroni } else { Self::OwnFiles }
    }
}

impl fmt::Display for WayIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OwnFiles => "Let that user in by the local socket, in pg_hba.conf or its .pgpass",
            Self::Patroni => {
                "Let that user in by the local socket, and keep the lines for Patroni's own login and for replication. \
                 If Patroni's settings have postgresql.pg_hba, do so there and reload Patroni: it overwrites \
                 pg_hba.conf. A password belongs in that user's .pgpass"
            }
        })
    }
}

/// The reason why a standby cannot be promoted as it is. A refusal or a finding quotes it.
#[derive(Clone, Debug)]
pub enum CannotLead {
    DiskFull,
    DiskReadOnly,
    Hangs,
    WalDamaged,
    WalOverwritten,
    /// Its limits are lower than the primary's.
    TooLow {
        settings: Vec<String>,
    },
    ReadOnly,
    LocalOnly,
    /// Patroni rejects its promotion.
    Barred {
        bar: PromotionBar,
    },
    /// Its Patroni does not show it as running.
    NotSeenRunning {
        state: String,
    },
}

impl fmt::Display for CannotLead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DiskFull => write!(f, "its disk is full. Free some space there"),
            Self::DiskReadOnly => write!(f, "its disk is read-only. Check it, and mount it for writing"),
            Self::Hangs => write!(f, "it hangs. Stop it"),
            Self::WalDamaged => write!(f, "its WAL is corrupt. Start the primary"),
            Self::WalOverwritten => write!(f, "its WAL was overwritten. Save its data with pg_dump, and stop it"),
            Self::TooLow { settings } => {
                write!(f, "it needs the primary's {}. Set that, and restart it", settings.join(", "))
            }
            Self::ReadOnly => write!(f, "it has default_transaction_read_only on. Turn that off"),
            Self::Barred { bar } => write!(f, "it {bar}. {}", bar.repair()),
            Self::NotSeenRunning { state } => write!(
                f,
                "its Patroni shows its state as “{state}”, and promotes only a server that it can query. If that \
                 lasts, correct what Patroni's log names"
            ),
            Self::LocalOnly => write!(
                f,
                "it listens only on localhost. Set listen_addresses and restart it, or set pg_address if that is meant"
            ),
        }
    }
}
