//! The risks of Nomad.

use super::Nomad;
use super::model::{NomadDetails, NomadServer, NomadServers, PRODUCT};
use super::settings::is_on;
use crate::host::{InspectedHost, ScriptOutput};
use crate::raft::compare::digest;
use crate::raft::restart;
use crate::refusal::Refusals;
use crate::risks::backups::BackupPlaces;
use crate::risks::certificates::CertificateFiles;
use crate::risks::cluster::{self, SharedSetting, VERSION};
use crate::risks::server::SECONDS;
use crate::risks::{self, RiskFindings, next_start};
use crate::system::InspectionRequest;
use crate::validator::{SettingsValidator, StartFlag, ValidatorCommand};
use refloat_base::task::join_all;
use refloat_quorum::HostSet;

/// The version of its program. Its API tells that of the process only with a token.
pub(super) async fn version(host: &InspectedHost<'_>, server: &NomadServer) -> Option<String> {
    let program = server.own.settings.launch.program.as_deref()?;
    let said = host.within(SECONDS).program(&[program, "version"]).await.and_then(ScriptOutput::text).ok()?;
    Some(said.strip_prefix("Nomad v")?.split_whitespace().next()?.to_owned())
}

fn validator(NomadDetails { settings, config, .. }: &NomadDetails) -> Option<SettingsValidator> {
    let flags = [
        StartFlag {
            key: "data_dir",
            value: config.data_dir.clone().map(Into::into),
            errors: &[r#"Must specify "data_dir""#],
        },
        StartFlag {
            key: "server.enabled",
            value: config.server.filter(|is_on| *is_on).map(Into::into),
            errors: &["Must specify either server", "requires server mode"],
        },
    ];
    let command =
        ValidatorCommand { subcommand: &["config", "validate"], rejects: "Error loading", format_option: None };
    SettingsValidator::of(settings, &command, &flags)
}

/// A server, as far as its next start depends on it.
fn startable<'a>(host: &InspectedHost<'a>, server: &NomadServer) -> risks::RiskSubject<'a> {
    let NomadDetails { settings, config, .. } = &server.own;
    let has_tls = is_on(&config.https_on) || is_on(&config.tls_rpc_on);
    risks::RiskSubject {
        tls: Vec::from_iter(has_tls.then(|| CertificateFiles::of([&config.cert, &config.key, &config.ca]))),
        validator: validator(&server.own),
        license: next_start::LicenseFile::of(settings, config.license.as_ref()),
        ..risks::RiskSubject::new(host, settings)
    }
}

async fn describe<'a>(host: &InspectedHost<'a>, server: &NomadServer) -> risks::RiskSubject<'a> {
    let NomadDetails { config, acls, bootstraps, .. } = &server.own;
    let compared = [
        version(host, server).await.map(|version| SharedSetting::next(VERSION, version)),
        Some(SharedSetting::next("acl.enabled", acls.to_string())),
        Some(SharedSetting::next("tls.rpc", is_on(&config.tls_rpc_on).to_string())),
        config.encrypt.as_deref().map(|key| SharedSetting::next("The digest of encrypt", digest(Some(key)))),
        if *bootstraps {
            None
        } else {
            config.expect.as_ref().map(|count| SharedSetting::next("bootstrap_expect", count))
        },
    ];
    risks::RiskSubject {
        data: Some((server.data_dir.clone(), server.volume.clone())),
        copies: server.profile.copies.clone(),
        compared: compared.into_iter().flatten().collect(),
        ..startable(host, server)
    }
}

/// Refuses to stop servers that would not start again. A rolling restart gives its `only`.
pub(super) async fn can_stop(
    request: &InspectionRequest<'_, Nomad>,
    all: &NomadServers,
    only: Option<&HostSet>,
) -> Refusals {
    let InspectionRequest { hosts, params, context, .. } = request;
    if params.skip_settings_check {
        return Refusals::default();
    }
    let is_meant = |server: &NomadServer| {
        !server.own.is_client && restart::may_restart(&server.name, only, &params.force.lost, context)
    };
    let meant = hosts.iter().zip(all.iter()).filter(|(_, server)| is_meant(server));
    next_start::refusals(meant.map(|((host, _), server)| startable(host, server)).collect()).await
}

pub(super) async fn read(request: &InspectionRequest<'_, Nomad>, all: &NomadServers) -> RiskFindings {
    let is_own = |server: &NomadServer| !server.own.is_client && server.own.other_region.is_none();
    let own: Vec<_> = request.hosts.iter().zip(all.iter()).filter(|(_, server)| is_own(server)).collect();
    let servers = join_all(own.iter().map(|((host, _), server)| describe(host, server)).collect::<Vec<_>>()).await;
    let mut risks = risks::read(&servers, &BackupPlaces::of(request, Some(PRODUCT.restore))).await;
    cluster::bootstrap(&servers, &own.iter().map(|(_, server)| server.own.bootstraps).collect::<Vec<_>>(), &mut risks);
    cluster::voters(&own.iter().map(|(_, server)| &server.reading).collect::<Vec<_>>(), &mut risks);
    risks
}
