//! The risks of Vault.

use super::Vault;
use super::server::{PRODUCT, VaultDetails, VaultServer, VaultServers};
use crate::host::InspectedHost;
use crate::raft::restart;
use crate::refusal::Refusals;
use crate::risks::backups::BackupPlaces;
use crate::risks::certificates::CertificateFiles;
use crate::risks::cluster::{self, SharedSetting, VERSION};
use crate::risks::{self, RiskFindings, next_start};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

/// Vault has no check of its settings that leaves its storage alone.
fn describe<'a>(host: &InspectedHost<'a>, server: &VaultServer) -> risks::RiskSubject<'a> {
    let VaultDetails { settings, config, seal_status, storage, tls, .. } = &server.own;
    let listeners = config.listeners.iter().filter(|listener| !listener.tls_disable);
    let other_files = listeners.clone().filter_map(|listener| listener.tls_client_ca_file.clone()).collect();
    let listeners = listeners
        .map(|listener| CertificateFiles::of([&listener.tls_cert_file, &listener.tls_key_file, &config.join_ca]));
    let join = CertificateFiles::of([&config.join_cert, &config.join_key, &config.join_ca]);
    let compared = [
        seal_status.version.as_ref().map(|version| SharedSetting::now(VERSION, version)),
        Some(SharedSetting::next("seal", config.seal_type())),
        storage.as_ref().map(|storage| SharedSetting::now("storage", storage)),
    ];
    risks::RiskSubject {
        data: (!server.stores_elsewhere()).then(|| (server.data_dir.clone(), server.volume.clone())),
        copies: server.profile.copies.clone(),
        tls: listeners.chain(config.join_cert.as_ref().map(|_| join)).collect(),
        other_files,
        license: risks::next_start::LicenseFile::of(settings, config.license.as_ref()),
        served: Some(tls.own.clone()),
        compared: compared.into_iter().flatten().collect(),
        ..risks::RiskSubject::new(host, settings)
    }
}

/// Refuses to stop the servers that would not start again: all but the lost, or for a restart those in `only`.
pub(super) async fn can_stop(
    request: &InspectionRequest<'_, Vault>,
    all: &VaultServers,
    only: Option<&HostSet>,
) -> Refusals {
    let InspectionRequest { hosts, params, context, .. } = request;
    if params.skip_settings_check {
        return Refusals::default();
    }
    let is_meant = |server: &VaultServer| {
        !server.own.client && restart::may_restart(&server.name, only, &params.force.lost, context)
    };
    let meant = hosts.iter().zip(all.iter()).filter(|(_, server)| is_meant(server));
    next_start::refusals(meant.map(|((host, _), server)| describe(host, server)).collect()).await
}

pub(super) async fn read(request: &InspectionRequest<'_, Vault>, all: &VaultServers) -> RiskFindings {
    let own: Vec<_> = request.hosts.iter().zip(all.iter()).filter(|(_, server)| !server.own.client).collect();
    let servers: Vec<_> = own.iter().map(|((host, _), server)| describe(host, server)).collect();
    let mut risks = risks::read(&servers, &BackupPlaces::of(request, Some(PRODUCT.restore))).await;
    if !all.iter().any(VaultServer::stores_elsewhere) {
        cluster::voters(&own.iter().map(|(_, server)| &server.reading).collect::<Vec<_>>(), &mut risks);
    }
    risks
}
