//! The risks of Consul.

use super::Consul;
use super::model::{PRODUCT, Server, Servers};
use crate::host::Host;
use crate::raft::compare::digest;
use crate::risks::backups::Places;
use crate::risks::certificates::TlsFiles;
use crate::risks::cluster::{self, Compared, VERSION};
use crate::risks::{self, Risks};
use crate::system::Request;

fn describe<'a>(host: &Host<'a>, it: &Server) -> risks::Server<'a> {
    let (own, config) = (&it.own, &it.own.config);
    let switch = |on: Option<bool>| (on == Some(true)).to_string();
    let text = |value: &Option<String>, default: &str| value.as_deref().unwrap_or(default).to_lowercase();
    let site = text(&own.datacenter, "dc1");
    let compared = [
        own.running_version.as_ref().map(|version| Compared::now(VERSION, version)),
        own.version.as_ref().map(|version| Compared::next(VERSION, version)),
        Some(Compared::next("acl.enabled", switch(own.acls))),
        (own.acls == Some(true)).then(|| Compared::next("acl.default_policy", text(&config.acl_policy, "allow"))),
        Some(Compared::next("primary_datacenter", text(&config.primary_datacenter, &site))),
        Some(Compared::next("verify_outgoing", switch(config.verify_outgoing.max(config.verify_name)))),
        Some(Compared::next("raft_protocol", own.protocol.to_string())),
        config.encrypt.as_deref().map(|key| Compared::next("The digest of encrypt", digest(Some(key)))),
        own.bootstrap_expect
            .filter(|count| *count > 1)
            .map(|count| Compared::next("bootstrap_expect", count.to_string())),
    ];
    risks::Server {
        data: Some((it.data_dir.clone(), it.volume.clone())),
        tls: vec![
            TlsFiles::of([&config.rpc_cert, &config.rpc_key, &config.rpc_ca]),
            TlsFiles::of([&config.cert, &config.key, &config.ca]),
        ],
        validator: own.validator(),
        compared: compared.into_iter().flatten().filter(|_| it.is_up).collect(),
        ..risks::Server::new(host, &own.settings)
    }
}

pub(super) async fn read(request: &Request<'_, Consul>, all: &Servers) -> Risks {
    let own: Vec<_> = request.hosts.iter().zip(all.iter()).filter(|(_, it)| it.own.outsider.is_none()).collect();
    let servers: Vec<_> = own.iter().map(|((host, _), it)| describe(host, it)).collect();
    let mut risks = risks::read(&servers, &Places::of(request, Some(PRODUCT.restore)), &request.context).await;
    cluster::bootstrap(&servers, &own.iter().map(|(_, it)| it.own.bootstraps).collect::<Vec<_>>(), &mut risks);
    cluster::voters(&own.iter().map(|(_, it)| &it.reading).collect::<Vec<_>>(), &mut risks);
    risks
}
