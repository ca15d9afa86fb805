//! The risks of one server: its certificates, its disk, and its next start.

use super::certificates::{self, CertificateFiles};
use super::cluster::SharedSetting;
use super::next_start::LicenseFile;
use super::next_start::{self, NextStart};
use super::{RiskCode, RiskFindings};
use crate::copies::CopyListing;
use crate::examine;
use crate::host::{HostAnswer, InspectedHost, ServiceInfo, ask_if};
use crate::risks::words::{RiskEvidence, UnjudgedReason};
use crate::text::distinct;
use crate::validator::SettingsValidator;
use refloat_base::task::join_all;
use refloat_facts::certificate::Certificate;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;

/// A disk with no more than this share of free bytes or inodes is nearly full.
const LOW_PERCENT: u64 = 10;
/// The time limit of each question. A risk must not hold up the diagnosis of a host that hangs.
pub const SECONDS: u64 = 5;

/// A server, as the survey has read it.
pub struct RiskSubject<'a> {
    pub host: InspectedHost<'a>,
    pub runs: bool,
    /// Why some of its settings are unknown.
    pub unread: Option<String>,
    /// The mistake that keeps a file of its settings from being parsed.
    pub malformed: Option<String>,
    /// A value with which it would not start, if its product has no validator.
    pub mistake: Option<RiskEvidence>,
    /// The services that start it at boot; none if another program does.
    pub services: Vec<String>,
    /// The folder of its data, with its volume.
    pub data: Option<(String, Volume)>,
    /// The copies in and beside that folder.
    pub copies: Option<HostAnswer<CopyListing>>,
    pub tls: Vec<CertificateFiles>,
    /// The other files and folders without which it does not start.
    pub other_files: Vec<String>,
    /// The certificate that it serves, which may be older than its file.
    pub served: Option<Certificate>,
    pub validator: Option<SettingsValidator>,
    pub license: Option<LicenseFile>,
    /// The values that must equal those of the other servers.
    pub compared: Vec<SharedSetting>,
}

impl<'a> RiskSubject<'a> {
    /// Takes what the fact `settings` tells of every product.
    pub fn new(host: &InspectedHost<'a>, settings: &FoundSettings) -> Self {
        let launch = &settings.launch;
        let boots = matches!(launch.supervisor.as_deref(), Some("systemd" | "runit" | "openrc"));
        Self {
            host: host.within(SECONDS),
            runs: launch.running == Some(true),
            unread: settings.error.clone(),
            malformed: settings.malformed.clone(),
            services: Vec::from_iter(if boots { launch.service.clone() } else { None }),
            data: None,
            copies: None,
            mistake: None,
            tls: Vec::new(),
            other_files: Vec::new(),
            served: None,
            validator: None,
            license: None,
            compared: Vec::new(),
        }
    }

    /// Why its settings cannot rule a risk out.
    pub fn doubt(&self) -> Option<UnjudgedReason> {
        if self.host.is_up() { self.unread.clone().map(UnjudgedReason::Failed) } else { Some(UnjudgedReason::Silent) }
    }
}

/// The answers of a host. `None` was not asked.
#[derive(Default)]
pub struct RiskAnswers {
    /// By file.
    pub certificates: Vec<(String, Certificate)>,
    services: Vec<HostAnswer<ServiceInfo>>,
    next_start: NextStart,
}

/// Only a server that runs is asked about its next start. One that is stopped may be fenced, and has its causes.
pub(super) async fn read(server: &RiskSubject<'_>) -> RiskAnswers {
    let host = &server.host;
    if !host.is_up() {
        return RiskAnswers::default();
    }
    let certificate = async |file: String| {
        let found = examine::certificate(host, Some(&file)).await.unwrap_or_default();
        (file, found)
    };
    let certificates = distinct(server.tls.iter().flat_map(|tls| [&tls.cert, &tls.ca]).flatten());
    let (certificates, services, next_start) = tokio::join!(
        join_all(certificates.into_iter().map(certificate).collect::<Vec<_>>()),
        join_all(if server.runs {
            server.services.iter().map(|name| host.service(name)).collect()
        } else {
            Vec::new()
        }),
        ask_if(server.runs, next_start::ask(host, server)),
    );
    RiskAnswers { certificates, services, next_start: next_start.unwrap_or_default() }
}

pub(super) fn judge(server: &RiskSubject<'_>, answers: &RiskAnswers, risks: &mut RiskFindings) {
    let name = [server.host.name];
    certificates::judge(server, &answers.certificates, risks);
    if let Some((folder, volume)) = &server.data {
        disk(server, folder, volume, risks);
    }
    if !server.runs {
        let why = server.doubt().unwrap_or(UnjudgedReason::Stopped);
        return risks.doubt(&[RiskCode::StartWouldFail, RiskCode::NotEnabled], name, &why);
    }
    match (&answers.next_start, server.doubt()) {
        (NextStart::Fails(found), _) => risks.add(name, found.clone()),
        (NextStart::Unanswered(why) | NextStart::Unchecked(why), _) => {
            risks.doubt(&[RiskCode::StartWouldFail], name, &why.into());
        }
        (NextStart::NoObstacle, Some(why)) => risks.doubt(&[RiskCode::StartWouldFail], name, &why),
        (NextStart::NoObstacle, None) => {}
    }
    for (service, answer) in server.services.iter().zip(&answers.services) {
        match answer.as_ref().map(|service| service.enabled) {
            Ok(Some(true)) => {}
            Ok(Some(false)) => risks.add(name, RiskEvidence::NotEnabled { service: service.clone() }),
            Ok(None) => {
                risks.doubt(&[RiskCode::NotEnabled], name, &UnjudgedReason::Untold("whether it starts at boot"));
            }
            Err(why) => risks.doubt(&[RiskCode::NotEnabled], name, &why.into()),
        }
    }
}

fn disk(server: &RiskSubject<'_>, folder: &str, volume: &Volume, risks: &mut RiskFindings) {
    let name = [server.host.name];
    // the figures of a volume that is not mounted are those of another disk
    let free_percent = if volume.unmounted.is_none() { volume.free_percent } else { None };
    let Some(free) = free_percent else {
        let why = server.doubt().or(volume.error.clone().map(UnjudgedReason::Failed));
        return risks.doubt(
            &[RiskCode::DiskNearlyFull],
            name,
            &why.unwrap_or(UnjudgedReason::Untold("the size of its disk")),
        );
    };
    if free <= LOW_PERCENT {
        risks.add(name, RiskEvidence::FewBytes { folder: folder.to_owned(), used: 100 - free });
    }
    if let Some(free) = volume.free_inodes_percent.filter(|free| *free <= LOW_PERCENT) {
        risks.add(name, RiskEvidence::FewInodes { folder: folder.to_owned(), used: 100 - free });
    }
}
