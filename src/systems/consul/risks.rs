//! The risks of Consul.

use super::Consul;
use super::model::{ConsulDetails, ConsulServer, ConsulServers, PRODUCT};
use crate::host::InspectedHost;
use crate::raft::compare::digest;
use crate::raft::restart;
use crate::refusal::Refusals;
use crate::risks::backups::BackupPlaces;
use crate::risks::certificates::CertificateFiles;
use crate::risks::cluster::{self, SharedSetting, VERSION};
use crate::risks::{self, RiskFindings, next_start};
use crate::system::InspectionRequest;
use crate::validator::{SettingsValidator, StartFlag, ValidatorCommand};
use refloat_quorum::HostSet;

fn validator(ConsulDetails { settings, config, .. }: &ConsulDetails) -> Option<SettingsValidator> {
    let address = config.address.as_deref().filter(|address| !["0.0.0.0", "::", "[::]"].contains(address));
    let flags = [
        StartFlag {
            key: "data_dir",
            value: config.data_dir.clone().map(Into::into),
            errors: &["data_dir cannot be empty"],
        },
        StartFlag {
            key: "server",
            value: config.server.filter(|is_on| *is_on).map(Into::into),
            errors: &["requires 'server = true'", "only be used on a server", "for client agents"],
        },
        StartFlag {
            key: "bind_addr",
            value: address.map(Into::into),
            errors: &["private IPv4 address", "public IPv6 address", "Advertise address cannot be"],
        },
    ];
    let command = ValidatorCommand {
        subcommand: &["validate"],
        rejects: "Config validation failed",
        format_option: Some("-config-format"),
    };
    SettingsValidator::of(settings, &command, &flags)
}

fn describe<'a>(host: &InspectedHost<'a>, server: &ConsulServer) -> risks::RiskSubject<'a> {
    let own = &server.own;
    let config = &server.own.config;
    let switch = |on: Option<bool>| (on == Some(true)).to_string();
    let text = |value: &Option<String>, default: &str| value.as_deref().unwrap_or(default).to_lowercase();
    let site = text(&own.datacenter, "dc1");
    let compared = [
        own.running_version.as_ref().map(|version| SharedSetting::now(VERSION, version)),
        own.version.as_ref().map(|version| SharedSetting::next(VERSION, version)),
        Some(SharedSetting::next("acl.enabled", switch(own.acls))),
        (own.acls == Some(true)).then(|| SharedSetting::next("acl.default_policy", text(&config.acl_policy, "allow"))),
        Some(SharedSetting::next("primary_datacenter", text(&config.primary_datacenter, &site))),
        Some(SharedSetting::next("verify_outgoing", switch(config.verify_outgoing.max(config.verify_name)))),
        Some(SharedSetting::next("raft_protocol", own.protocol.to_string())),
        config.encrypt.as_deref().map(|key| SharedSetting::next("The digest of encrypt", digest(Some(key)))),
        own.bootstrap_expect
            .filter(|count| *count > 1)
            .map(|count| SharedSetting::next("bootstrap_expect", count.to_string())),
    ];
    risks::RiskSubject {
        data: Some((server.data_dir.clone(), server.volume.clone())),
        copies: server.profile.copies.clone(),
        tls: vec![
            CertificateFiles::of([&config.rpc_cert, &config.rpc_key, &own.authority]),
            CertificateFiles::of([&config.cert, &config.key, &config.ca]),
            CertificateFiles::of([&config.grpc_cert, &config.grpc_key, &config.grpc_ca]),
        ],
        other_files: Vec::from_iter(config.ca_path.clone()),
        validator: validator(own),
        license: next_start::LicenseFile::of(&own.settings, config.license.as_ref()),
        compared: if server.is_up { compared.into_iter().flatten().collect() } else { Vec::new() },
        ..risks::RiskSubject::new(host, &own.settings)
    }
}

/// Refuses to stop servers that would not start again. A rolling restart gives those that it has named, as `only`.
pub(super) async fn would_not_start(
    request: &InspectionRequest<'_, Consul>,
    all: &ConsulServers,
    only: Option<&HostSet>,
) -> Refusals {
    let InspectionRequest { hosts, params, context, .. } = request;
    if params.skip_settings_check {
        return Refusals::default();
    }
    let is_meant = |server: &ConsulServer| {
        server.own.outsider.is_none() && restart::may_restart(&server.name, only, &params.force.lost, context)
    };
    let meant = hosts.iter().zip(all.iter()).filter(|(_, server)| is_meant(server));
    next_start::refusals(meant.map(|((host, _), server)| describe(host, server)).collect()).await
}

pub(super) async fn read(request: &InspectionRequest<'_, Consul>, all: &ConsulServers) -> RiskFindings {
    let own: Vec<_> =
        request.hosts.iter().zip(all.iter()).filter(|(_, server)| server.own.outsider.is_none()).collect();
    let servers: Vec<_> = own.iter().map(|((host, _), server)| describe(host, server)).collect();
    let mut risks = risks::read(&servers, &BackupPlaces::of(request, Some(PRODUCT.restore))).await;
    cluster::bootstrap(&servers, &own.iter().map(|(_, server)| server.own.bootstraps).collect::<Vec<_>>(), &mut risks);
    cluster::voters(&own.iter().map(|(_, server)| &server.reading).collect::<Vec<_>>(), &mut risks);
    risks
}
