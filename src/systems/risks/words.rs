//! The evidence for each risk, with its sentence and its remedy. A sentence holds for each host of the risk, and names none.

use std::fmt;
use std::time::Duration;

use jiff::Timestamp;

use crate::host::NoAnswer;
use crate::risks::RiskCode;
use crate::risks::cluster::VERSION;
use refloat_base::words::{bytes, count, seconds, shorten};
use refloat_quorum::HostSet;

const DAY: u64 = 86_400;

#[derive(Clone, Copy, Debug)]
pub struct CertificateExpiry {
    pub at: Timestamp,
    pub seconds_left: i64,
}

impl fmt::Display for CertificateExpiry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let day = self.at.strftime("%Y-%m-%d");
        match u64::try_from(self.seconds_left) {
            Err(_) => write!(f, "ended on {day}"),
            Ok(..DAY) => write!(f, "ends within a day, on {day}"),
            Ok(left) => write!(f, "ends in {}, on {day}", span(Duration::from_secs(left + DAY / 2), DAY)),
        }
    }
}

#[derive(Clone, Debug)]
pub enum RiskEvidence {
    Certificate {
        file: String,
        ends: CertificateExpiry,
    },
    Served {
        ends: CertificateExpiry,
    },
    Authority {
        file: String,
        subject: String,
        ends: CertificateExpiry,
    },
    FewBytes {
        folder: String,
        used: u64,
    },
    FewInodes {
        folder: String,
        used: u64,
    },
    Quota {
        size: u64,
        quota: u64,
    },
    Slot {
        slot: String,
        held: u64,
    },
    InvalidSettings {
        error: String,
    },
    /// The product's own validator says so.
    LicenseRejected {
        file: String,
        error: String,
    },
    Rejected {
        by: String,
        error: String,
    },
    FileMissing {
        file: String,
    },
    OtherFolder {
        now: String,
        next: String,
    },
    NoNumber {
        name: &'static str,
        value: String,
    },
    RemovedFlag {
        flag: String,
        version: String,
    },
    ShortElection {
        heartbeat: u64,
        election: u64,
    },
    NoBackup {
        paths: Vec<String>,
        hosts: HostSet,
        restore: Option<&'static str>,
    },
    OldBackup {
        file: String,
        host: String,
        at: Timestamp,
        age: Duration,
        max_age: Duration,
        restore: Option<&'static str>,
    },
    ArchiveDiscards,
    NotEnabled {
        service: String,
    },
    Bootstraps {
        servers: usize,
    },
    FewVoters {
        voters: usize,
    },
    EvenVoters {
        voters: usize,
    },
    Differs {
        name: String,
        is_next: bool,
        own: String,
        usual: String,
        others: HostSet,
    },
    NoRewind,
    OldCopies {
        days: u64,
    },
}

impl RiskEvidence {
    pub fn code(&self) -> RiskCode {
        match self {
            Self::Certificate { .. } | Self::Served { .. } => RiskCode::CertificateEnds,
            Self::Authority { .. } => RiskCode::CaEnds,
            Self::FewBytes { .. } | Self::FewInodes { .. } => RiskCode::DiskNearlyFull,
            Self::Quota { .. } => RiskCode::QuotaNearlyFull,
            Self::Slot { .. } => RiskCode::SlotHoldsWal,
            Self::InvalidSettings { .. }
            | Self::Rejected { .. }
            | Self::LicenseRejected { .. }
            | Self::FileMissing { .. }
            | Self::OtherFolder { .. }
            | Self::NoNumber { .. }
            | Self::RemovedFlag { .. }
            | Self::ShortElection { .. } => RiskCode::StartWouldFail,
            Self::NoBackup { .. } => RiskCode::BackupMissing,
            Self::OldBackup { .. } => RiskCode::BackupOld,
            Self::ArchiveDiscards => RiskCode::ArchiveDiscards,
            Self::NotEnabled { .. } => RiskCode::NotEnabled,
            Self::Bootstraps { .. } => RiskCode::BootstrapOn,
            Self::FewVoters { .. } => RiskCode::FewVoters,
            Self::EvenVoters { .. } => RiskCode::EvenVoters,
            Self::Differs { name, .. } if name == VERSION => RiskCode::VersionsDiffer,
            Self::Differs { .. } => RiskCode::SettingsDiffer,
            Self::NoRewind => RiskCode::NoRewind,
            Self::OldCopies { .. } => RiskCode::CopiesOld,
        }
    }

    /// The date or figure comes early, since a check cuts the sentence to one line.
    pub fn message(&self) -> String {
        match self {
            Self::Certificate { file, ends } => format!("A certificate {ends}: {file}."),
            Self::Served { ends } => format!("The certificate in use {ends}, and its file has another."),
            Self::Authority { file, subject, ends } => format!("A CA {ends}: {subject} in {file}."),
            Self::FewBytes { folder, used } => format!("A disk is {used}% full. It holds {folder}."),
            Self::FewInodes { folder, used } => format!("A disk has used {used}% of its inodes. It holds {folder}."),
            Self::Quota { size, quota } => {
                format!("The database fills {}% of its quota of {}.", percent(*size, *quota), bytes(*quota))
            }
            Self::Slot { slot, held } => format!("The inactive slot {slot} holds {} of WAL.", bytes(*held)),
            Self::InvalidSettings { error } => format!("The settings are invalid: {}.", line(error)),
            Self::Rejected { by, error } => format!("`{by}` rejects the settings: {}.", line(error)),
            Self::LicenseRejected { file, error } => {
                format!("The program rejects the licence {file}: {}.", line(error))
            }
            Self::FileMissing { file } => format!("The settings name {file}, which does not exist."),
            Self::OtherFolder { now, next } => format!("The next start takes its data from {next}, not from {now}."),
            Self::NoNumber { name, value } => format!("The next start has {name}={value}, which is no number."),
            Self::RemovedFlag { flag, version } => format!("The next start has {flag}, which version {version} lacks."),
            Self::ShortElection { heartbeat, election } => {
                format!("The next start has election-timeout={election}, less than five heartbeats of {heartbeat} ms.")
            }
            Self::NoBackup { paths, hosts, .. } => format!("There is no backup at {} on {hosts}.", paths.join(" or ")),
            Self::OldBackup { file, host, age, max_age, .. } => format!(
                "The newest backup is {} old, and the limit is {}: {file} on {host}.",
                span(*age, 2 * DAY),
                seconds(*max_age)
            ),
            Self::ArchiveDiscards => "archive_command reports success, and keeps no WAL.".to_owned(),
            Self::NotEnabled { service } => format!("The service {service} would not start at boot."),
            Self::Bootstraps { .. } => {
                "The server is set to bootstrap. Without its data, it would lead alone.".to_owned()
            }
            Self::FewVoters { voters } => format!("With {}, the cluster survives no failure.", count(*voters, "voter")),
            Self::EvenVoters { voters } => {
                format!("{voters} voters survive no more failures than {}, and can split in halves.", voters - 1)
            }
            Self::Differs { name, is_next, own, usual, others } => {
                let name = if name == VERSION { "The version" } else { name };
                let place = if *is_next { " on disk" } else { "" };
                format!("{name}{place} is `{own}`, but `{usual}` on {others}.")
            }
            Self::OldCopies { days } => format!("Copies that recoveries have kept are over {days} days old."),
            Self::NoRewind => "After a failover, the old primary needs a full copy: pg_rewind cannot work.".to_owned(),
        }
    }

    pub fn remedy(&self) -> String {
        let text = match self {
            Self::Certificate { .. } => "Renew it, and reload the server.",
            Self::Served { .. } => "Reload the server.",
            Self::Authority { .. } => "Let all servers and clients trust a new CA, and then issue new certificates.",
            Self::FewBytes { .. } => "Free some space, or grow the disk. A recovery needs room for its backup too.",
            Self::FewInodes { .. } => "Delete files that are not needed; `du --inodes` finds them.",
            Self::Quota { .. } => "Compact the history and defragment each member, or raise quota-backend-bytes.",
            Self::Slot { .. } => "Start its reader, or drop it with pg_drop_replication_slot.",
            Self::InvalidSettings { .. }
            | Self::Rejected { .. }
            | Self::OtherFolder { .. }
            | Self::NoNumber { .. }
            | Self::RemovedFlag { .. }
            | Self::ShortElection { .. } => "Correct that before the next restart.",
            Self::LicenseRejected { .. } => "Install a valid licence before the next restart.",
            Self::FileMissing { .. } => "Put the file back before the next restart.",
            Self::NoBackup { .. } => "Take a backup, and schedule the next. A restore has nothing to start from.",
            Self::OldBackup { .. } => "Take a backup, and find out why the scheduled ones have stopped.",
            Self::ArchiveDiscards => "Archive the WAL, or no backup can be rolled forward.",
            Self::NotEnabled { .. } => "Enable it, unless a recovery has fenced this server.",
            Self::Bootstraps { servers } => {
                return format!("Remove bootstrap from its settings, and set bootstrap_expect = {servers}.");
            }
            Self::FewVoters { .. } => "Add servers until three or five vote.",
            Self::EvenVoters { .. } => "Add or remove one voter.",
            Self::Differs { name, .. } if name == VERSION => "Finish the upgrade, one server at a time.",
            Self::Differs { .. } => "Give all servers the same value.",
            Self::OldCopies { .. } => "They take room, and have old secrets. `refloat copies` lists and deletes them.",
            Self::NoRewind => "Set wal_log_hints = on, and restart the servers.",
        };
        text.to_owned()
    }
}

/// The reason why a risk could not be judged.
#[derive(Clone, Debug)]
pub enum UnjudgedReason {
    Silent,
    Stopped,
    /// The answer lacks this.
    Untold(&'static str),
    /// The error of a reading.
    Failed(String),
    Backups {
        host: String,
        why: String,
    },
}

impl From<&NoAnswer> for UnjudgedReason {
    fn from(why: &NoAnswer) -> Self {
        Self::Failed(why.to_string())
    }
}

impl fmt::Display for UnjudgedReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Silent => f.write_str("the host cannot be reached"),
            Self::Stopped => f.write_str("the server does not run"),
            Self::Untold(what) => write!(f, "nothing tells {what}"),
            Self::Failed(why) => f.write_str(&line(why)),
            Self::Backups { host, why } => write!(f, "cannot list the backups on {host}: {}", line(why)),
        }
    }
}

pub fn percent(part: u64, whole: u64) -> u64 {
    part.saturating_mul(100) / whole.max(1)
}

/// A time in minutes or hours, or in days if it has at least so many seconds.
fn span(time: Duration, days_from: u64) -> String {
    let (unit, name) = match time.as_secs() {
        all if all >= days_from => (DAY, "day"),
        3600.. => (3600, "hour"),
        _ => (60, "minute"),
    };
    count(usize::try_from(time.as_secs() / unit).unwrap_or(usize::MAX), name)
}

/// An error on one short line, without the frames that Go's libraries put around it.
fn line(error: &str) -> String {
    let error = ["Config validation failed:", "1 error occurred:"]
        .iter()
        .fold(error.to_owned(), |text, frame| text.replace(frame, ""));
    let words: Vec<&str> = error.split_whitespace().filter(|word| *word != "*").collect();
    shorten(words.join(" ").trim_end_matches('.'), 200)
}
