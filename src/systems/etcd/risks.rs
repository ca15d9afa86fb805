//! The risks of etcd.

use super::Etcd;
use super::config::EtcdConfig;
use super::model::{EtcdServer, PRODUCT};
use crate::host::{InspectedHost, ask_if};
use crate::raft::restart;
use crate::refusal::Refusals;
use crate::risks::backups::BackupPlaces;
use crate::risks::certificates::CertificateFiles;
use crate::risks::cluster::{self, SharedSetting, VERSION};
use crate::risks::server::SECONDS;
use crate::risks::words::{RiskEvidence, UnjudgedReason, percent};
use crate::risks::{self, RiskCode, RiskFindings, next_start};
use crate::system::InspectionRequest;
use refloat_base::task::join_all;
use refloat_base::words::version_numbers;
use refloat_facts::settings::FoundSettings;
use refloat_inspect::backups::BackupVars;
use refloat_quorum::{HostSet, ServerRole};

/// A database that fills this share of its quota is nearly full.
const HIGH_PERCENT: u64 = 80;

/// The numbers that all members must share, each with its default.
fn numbers(config: &EtcdConfig) -> [(&'static str, &str); 4] {
    let quota = config.quota_backend_bytes.as_deref().filter(|bytes| *bytes != "0");
    [
        ("heartbeat-interval", config.heartbeat_interval.as_deref().unwrap_or("100")),
        ("election-timeout", config.election_timeout.as_deref().unwrap_or("1000")),
        ("quota-backend-bytes", quota.unwrap_or("2147483648")),
        ("max-request-bytes", config.max_request_bytes.as_deref().unwrap_or("1572864")),
    ]
}

/// The settings of its next start. Flags and variables of a process may be older than its service's files.
async fn next_settings(host: &InspectedHost<'_>, member: &EtcdServer) -> Option<(FoundSettings, EtcdConfig)> {
    let launch = &member.found.launch;
    let is_service = launch.running == Some(true) && launch.service.is_some() && launch.container.is_none();
    ask_if(is_service, EtcdConfig::read_next(&host.within(SECONDS), launch.service.as_deref())).await
}

fn tls(config: &EtcdConfig) -> Vec<CertificateFiles> {
    vec![
        CertificateFiles::of([&config.cert_file, &config.key_file, &config.trusted_ca_file]),
        CertificateFiles::of([&config.peer_cert_file, &config.peer_key_file, &config.peer_trusted_ca_file]),
        CertificateFiles::of([&config.peer_client_cert_file, &config.peer_client_key_file, &None]),
    ]
}

fn describe<'a>(
    host: &InspectedHost<'a>,
    member: &EtcdServer,
    next: Option<&(FoundSettings, EtcdConfig)>,
) -> risks::RiskSubject<'a> {
    let config = &member.config;
    let version = member.own.settings.version.iter().map(|version| SharedSetting::next(VERSION, version));
    let now = numbers(config).map(|(name, value)| SharedSetting::now(name, value));
    let coming = next.filter(|(found, _)| found.error.is_none()).map(|(_, next)| next);
    let later = coming.into_iter().flat_map(numbers);
    let mut server = risks::RiskSubject {
        data: Some((member.own.data_dir.clone(), member.own.settings.volume.clone())),
        copies: member.profile.copies.clone(),
        tls: tls(config),
        mistake: next
            .and_then(|(found, _)| removed_flag(member, found))
            .or(coming.and_then(|next| obstacle(member, next))),
        compared: version.chain(now).chain(later.map(|(name, value)| SharedSetting::next(name, value))).collect(),
        ..risks::RiskSubject::new(host, &member.found)
    };
    server.malformed = server.malformed.or(next.and_then(|(found, _)| found.malformed.clone()));
    server
}

/// A flag of its next start that the installed etcd no longer has. It ignores such a variable, or such a key in a file.
fn removed_flag(member: &EtcdServer, next: &FoundSettings) -> Option<RiskEvidence> {
    let version = member.own.settings.version.clone().filter(|version| version_numbers(version) >= vec![3, 7])?;
    let is_removed = |key: &&String| key.starts_with("--experimental-") || key.starts_with("-experimental-");
    next.outline.keys().find(is_removed).map(|flag| RiskEvidence::RemovedFlag { flag: flag.clone(), version })
}

/// The reason why etcd would refuse its next settings, or not find its data with them.
fn obstacle(member: &EtcdServer, next: &EtcdConfig) -> Option<RiskEvidence> {
    let all = numbers(next);
    let is_number = |value: &str| value.parse::<f64>().is_ok() || value.starts_with("0x");
    if let Some((name, value)) = all.into_iter().find(|(_, value)| !is_number(value)) {
        return Some(RiskEvidence::NoNumber { name, value: value.to_owned() });
    }
    if let (Ok(heartbeat), Ok(election)) = (all[0].1.parse::<u64>(), all[1].1.parse::<u64>())
        && heartbeat.saturating_mul(5) > election
    {
        return Some(RiskEvidence::ShortElection { heartbeat, election });
    }
    let [now, next] = [&member.config, next].map(|config| match &config.data_dir {
        Some(folder) => folder.trim_end_matches('/').to_owned(),
        None => format!("{}.etcd", config.name.as_deref().unwrap_or("default")),
    });
    (member.found.error.is_none() && now != next).then_some(RiskEvidence::OtherFolder { now, next })
}

fn quota(member: &EtcdServer, server: &risks::RiskSubject<'_>, risks: &mut RiskFindings) {
    let name = [server.host.name];
    let size = member.live.db_size;
    if let Some(why) = server.doubt().or((size == 0).then_some(UnjudgedReason::Untold("the size of its database"))) {
        risks.doubt(&[RiskCode::QuotaNearlyFull], name, &why);
    } else if let Ok(quota) = u64::try_from(member.own.quota)
        && percent(size, quota) >= HIGH_PERCENT
    {
        risks.add(name, RiskEvidence::Quota { size, quota });
    }
}

/// `etcd_backup` names the file for a restore, on the controller. It counts unless `etcd_backups` is set.
fn backups<'a>(request: &InspectionRequest<'a, Etcd>) -> BackupPlaces<'a> {
    let vars = request.hosts.iter().zip(&request.backups).map(|((_, vars), own)| match &own.path {
        Some(_) => own.clone(),
        None => BackupVars { path: vars.etcd_backup.clone(), on_controller: true, ..own.clone() },
    });
    BackupPlaces::at(request, &vars.collect::<Vec<_>>(), Some(PRODUCT.restore))
}

/// Refuses to stop members that would not start again. A restart names those that it stops in `only`.
pub(super) async fn can_stop(
    request: &InspectionRequest<'_, Etcd>,
    all: &[EtcdServer],
    only: Option<&HostSet>,
) -> Refusals {
    let InspectionRequest { hosts, params, context, .. } = request;
    if params.skip_settings_check {
        return Refusals::default();
    }
    let is_meant = |member: &EtcdServer| {
        member.reading.role != ServerRole::Outsider
            && restart::may_restart(&member.reading.name, only, &params.lost, context)
    };
    let meant = hosts.iter().zip(all).filter(|(_, member)| is_meant(member));
    let each = meant.map(|((host, _), member)| async move {
        let next = next_settings(host, member).await;
        // a restart may be meant to replace the files that are in use
        let coming = next.as_ref().filter(|(found, _)| found.error.is_none()).map_or(&member.config, |(_, next)| next);
        risks::RiskSubject { tls: tls(coming), ..describe(host, member, next.as_ref()) }
    });
    next_start::refusals(join_all(each.collect::<Vec<_>>()).await).await
}

pub(super) async fn read(request: &InspectionRequest<'_, Etcd>, all: &[EtcdServer]) -> RiskFindings {
    let own = request.hosts.iter().map(|(host, _)| host).zip(all);
    let own: Vec<_> = own.filter(|(_, member)| member.reading.role != ServerRole::Outsider).collect();
    let next = join_all(own.iter().map(|(host, member)| next_settings(host, member)).collect::<Vec<_>>()).await;
    let servers: Vec<_> =
        own.iter().zip(&next).map(|((host, member), next)| describe(host, member, next.as_ref())).collect();
    let mut risks = risks::read(&servers, &backups(request)).await;
    for (((host, member), server), next) in own.iter().zip(&servers).zip(&next) {
        quota(member, server, &mut risks);
        if let Some((FoundSettings { error: Some(why), malformed: None, .. }, _)) = next {
            risks.doubt(&[RiskCode::StartWouldFail], [host.name], &UnjudgedReason::Failed(why.clone()));
        }
    }
    cluster::voters(&own.iter().map(|(_, member)| &member.reading).collect::<Vec<_>>(), &mut risks);
    risks
}
