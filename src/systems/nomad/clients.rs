//! Examines the clients that a person has named among the servers.

use serde::Deserialize;

use super::api::NomadApi;
use super::causes::NomadWorkEvidence;
use super::model::NomadServer;
use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::examine::{self, ApiState, ExaminedServer};
use crate::findings::Findings;
use crate::host::InspectedHost;
use crate::raft::those;
use refloat_base::percent;
use refloat_base::task::join_all;
use refloat_quorum::{HostSet, ServerRole, SurveyRow};

/// The seconds in which a client registers after its start.
const START_SECONDS: u64 = 30;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Node {
    status: String,
}

fn is_named(server: &NomadServer) -> bool {
    server.own.is_client && server.role == ServerRole::Outsider
}

/// A server's reading counts only the process of a server.
fn runs(client: &NomadServer) -> bool {
    client.own.settings.launch.running == Some(true)
}

fn is_lost(client: &NomadServer) -> bool {
    let has_started = client.age_seconds.is_none_or(|seconds| seconds > START_SECONDS);
    runs(client) && has_started && client.own.node_status.as_ref().is_some_and(|status| status != "ready")
}

/// A client calls itself healthy also while no server takes its heartbeats, so the leader tells its status.
async fn status(host: &InspectedHost<'_>, client: &NomadServer, leader: Option<&NomadApi<'_>>) -> Option<String> {
    let leader = leader?;
    let folder = client.own.config.client_folder()?;
    let id = host.read(&format!("{folder}/client-id")).await.ok()?;
    let id = percent::encode(&id);
    Some(leader.get::<Node>(&format!("/v1/node/{id}")).await.1?.status)
}

pub(super) async fn read(hosts: &[InspectedHost<'_>], servers: &mut [NomadServer], leader: Option<&NomadApi<'_>>) {
    let named = hosts.iter().zip(servers).filter(|(_, server)| is_named(server));
    let each = named.map(|(host, client)| async move {
        client.own.node_status = status(host, client, leader).await;
        // it was examined under the name of the servers' service
        if let Some(service) = client.own.settings.launch.service.clone().filter(|own| *own != client.service) {
            let subject = ExaminedServer { service, ..client.subject() };
            client.signs = examine::signs(host, &subject, ApiState::Silent).await;
        }
    });
    join_all(each.collect::<Vec<_>>()).await;
}

/// Finds the clients that run and take no work.
pub(super) fn findings(servers: &[NomadServer], found: &mut Findings) {
    for client in servers.iter().filter(|server| is_named(server) && is_lost(server)) {
        let status = client.own.node_status.clone().unwrap_or_default();
        let alike = those(servers, |other| is_lost(other) && other.own.node_status.as_ref() == Some(&status));
        found.add(alike, NomadWorkEvidence::ClientLost { status });
    }
    let Some(client) = servers.iter().find(|server| is_lost(server)) else { return };
    let host = client.name.clone();
    let serving = servers.iter().filter(|server| server.leader.is_some());
    let places: HostSet = serving.filter(|server| client.misses(server)).map(|server| &server.rpc_address).collect();
    if !places.is_empty() {
        found.add_detail(NomadWorkEvidence::ClientCutOff { host: host.clone(), places });
    }
    let any_error = client.signs.exit.as_ref().and_then(|exit| exit.errors.first());
    if let Some(line) = client.signs.trouble(None, None).log.or(any_error.cloned()) {
        found.add_detail(CommonEvidence::LogSays { cause: Cause::CLIENTS, host, line });
    }
}

/// Names the clients whose start has failed. They leave the state as it is.
pub(super) fn name_crashed(servers: &[NomadServer], found: &mut Findings) {
    for client in servers.iter().filter(|server| is_named(server)) {
        if let Some(error) = client.signs.failure() {
            found.add([client.name.clone()], NomadWorkEvidence::ClientEnds { error: error.to_owned() });
        }
    }
}

/// Corrects their rows, which the advice has made for servers.
pub(super) fn describe(servers: &[NomadServer], table: &mut [SurveyRow]) {
    for (client, row) in servers.iter().zip(table).filter(|(server, _)| is_named(server)) {
        row.running = Some(runs(client));
        row.why = client.own.node_status.as_ref().map_or("a client".to_owned(), |status| format!("a client, {status}"));
    }
}
