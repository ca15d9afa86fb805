//! The risks of a cluster: what will cause its next outage, or spoil the recovery.
//!
//! A product describes each of its servers as a [`RiskSubject`]. [`read`] asks the few questions that a survey has not asked, and
//! the judges are pure. A risk is found, ruled out, or unchecked: a failed reading never rules one out.

pub mod backups;
pub mod certificates;
pub mod cluster;
mod copies;
pub mod next_start;
pub mod outputs;
pub mod server;
pub mod words;

use serde::Serialize;

use crate::copies::CopyListing;
use crate::risks::words::{RiskEvidence, UnjudgedReason};
use refloat_base::task::join_all;
use refloat_quorum::HostSet;
pub use server::RiskSubject;

/// The promised codes, the most urgent first. `docs/risks.md` explains each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RiskCode {
    CertificateEnds,
    CaEnds,
    DiskNearlyFull,
    QuotaNearlyFull,
    SlotHoldsWal,
    StartWouldFail,
    BackupMissing,
    BackupOld,
    ArchiveDiscards,
    NotEnabled,
    BootstrapOn,
    FewVoters,
    EvenVoters,
    VersionsDiffer,
    SettingsDiffer,
    NoRewind,
    CopiesOld,
}

impl RiskCode {
    pub const ALL: [Self; 17] = [
        Self::CertificateEnds,
        Self::CaEnds,
        Self::DiskNearlyFull,
        Self::QuotaNearlyFull,
        Self::SlotHoldsWal,
        Self::StartWouldFail,
        Self::BackupMissing,
        Self::BackupOld,
        Self::ArchiveDiscards,
        Self::NotEnabled,
        Self::BootstrapOn,
        Self::FewVoters,
        Self::EvenVoters,
        Self::VersionsDiffer,
        Self::SettingsDiffer,
        Self::NoRewind,
        Self::CopiesOld,
    ];
}

/// The risks of a survey. They only add up.
#[derive(Debug, Default)]
pub struct RiskFindings {
    pub found: Vec<(HostSet, RiskEvidence)>,
    pub unchecked: Vec<(RiskCode, HostSet, UnjudgedReason)>,
    /// The copies that runs have kept, by host.
    pub copies: Vec<(String, CopyListing)>,
}

impl RiskFindings {
    pub fn add(&mut self, hosts: impl IntoIterator<Item = impl Into<String>>, found: RiskEvidence) {
        self.found.push((HostSet::of(hosts), found));
    }

    /// Notes that these risks are neither found nor ruled out on some hosts.
    pub fn doubt(
        &mut self,
        codes: &[RiskCode],
        hosts: impl IntoIterator<Item = impl Into<String>>,
        why: &UnjudgedReason,
    ) {
        let hosts = HostSet::of(hosts);
        self.unchecked.extend(codes.iter().map(|code| (*code, hosts.clone(), why.clone())));
    }
}

/// Reads and judges the risks that every product has. All questions go out at once.
pub async fn read(servers: &[RiskSubject<'_>], backups: &backups::BackupPlaces<'_>) -> RiskFindings {
    let answers = join_all(servers.iter().map(server::read).collect::<Vec<_>>());
    let (answers, newest) = tokio::join!(answers, backups.read());
    let mut risks = RiskFindings::default();
    for (server, answers) in servers.iter().zip(&answers) {
        server::judge(server, answers, &mut risks);
        copies::judge(server, &mut risks);
    }
    cluster::differences(servers, &mut risks);
    backups.judge(&newest, &servers.iter().map(|server| server.host.name).collect(), &mut risks);
    risks
}
