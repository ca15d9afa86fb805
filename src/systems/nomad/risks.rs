//! The risks of Nomad.

use futures_util::future::join_all;

use super::Nomad;
use super::model::{Details, PRODUCT, Server, Servers};
use super::settings::is_on;
use crate::host::{Host, Printed};
use crate::raft::compare::digest;
use crate::risks::backups::Places;
use crate::risks::certificates::TlsFiles;
use crate::risks::cluster::{self, Compared, VERSION};
use crate::risks::server::SECONDS;
use crate::risks::{self, Risks};
use crate::system::Request;

/// The version of its program. Its API tells that of the process only with a token.
pub(super) async fn version(host: &Host<'_>, it: &Server) -> Option<String> {
    let program = it.own.settings.launch.program.as_deref()?;
    let said = host.within(SECONDS).program(&[program, "version"]).await.and_then(Printed::text).ok()?;
    Some(said.strip_prefix("Nomad v")?.split_whitespace().next()?.to_owned())
}

async fn describe<'a>(host: &Host<'a>, it: &Server) -> risks::Server<'a> {
    let Details { settings, config, acls, bootstraps, .. } = &it.own;
    let has_tls = is_on(&config.https_on) || is_on(&config.tls_rpc_on);
    let compared = [
        version(host, it).await.map(|version| Compared::next(VERSION, version)),
        Some(Compared::next("acl.enabled", acls.to_string())),
        Some(Compared::next("tls.rpc", is_on(&config.tls_rpc_on).to_string())),
        config.encrypt.as_deref().map(|key| Compared::next("The digest of encrypt", digest(Some(key)))),
        config.expect.as_ref().filter(|_| !bootstraps).map(|count| Compared::next("bootstrap_expect", count)),
    ];
    risks::Server {
        data: Some((it.data_dir.clone(), it.volume.clone())),
        tls: Vec::from_iter(has_tls.then(|| TlsFiles::of([&config.cert, &config.key, &config.ca]))),
        validator: it.own.validator(),
        compared: compared.into_iter().flatten().collect(),
        ..risks::Server::new(host, settings)
    }
}

pub(super) async fn read(request: &Request<'_, Nomad>, all: &Servers) -> Risks {
    let is_own = |it: &Server| !it.own.is_client && it.own.other_region.is_none();
    let own: Vec<_> = request.hosts.iter().zip(all.iter()).filter(|(_, it)| is_own(it)).collect();
    let servers = join_all(own.iter().map(|((host, _), it)| describe(host, it)).collect::<Vec<_>>()).await;
    let mut risks = risks::read(&servers, &Places::of(request, Some(PRODUCT.restore)), &request.context).await;
    cluster::bootstrap(&servers, &own.iter().map(|(_, it)| it.own.bootstraps).collect::<Vec<_>>(), &mut risks);
    cluster::voters(&own.iter().map(|(_, it)| &it.reading).collect::<Vec<_>>(), &mut risks);
    risks
}
