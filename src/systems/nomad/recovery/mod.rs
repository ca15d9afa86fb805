//! The recoveries of Nomad, one in each module. This file has the steps that several of them take.

pub(super) mod add_servers;
pub(super) mod checks;
pub(super) mod fence;
pub(super) mod force_quorum;
mod guards;
pub(super) mod new_address;
pub(super) mod rejoin;
pub(super) mod remove_servers;
pub(super) mod restore;
pub(super) mod rolling_restart;
pub(super) mod start;

use super::Nomad;
use super::inputs::NomadParams;
use super::model::{NomadRegion, NomadServer, NomadServers, PRODUCT};
use super::settings::{self, LogsToRead};
use crate::host::{InspectedHost, ReadOnlyScript};
use crate::raft::safety_copy::{DataSizes, RoomNeeds, SafetyCopies, SafetyCopyParams};
use crate::raft::{sequence, those};
use crate::recovery::Case;
use crate::refusal::Refusals;
use crate::system::InspectionRequest;
use refloat_base::task::join_all;
use refloat_quorum::{Advice, HostSet, LogKind, ProcessState, RaftMember, ServerRole};

const HOLDS_TOKEN: ReadOnlyScript =
    ReadOnlyScript { name: "token.sh", text: r#"printenv NOMAD_TOKEN | grep -rqaFf - "$1""# };

async fn read_settings(request: &InspectionRequest<'_, Nomad>, logs: LogsToRead) -> NomadRegion {
    settings::read(&request.hosts, request.earlier.as_ref().and_then(|earlier| earlier.site.as_deref()), logs).await
}

/// Reads the settings and the state of all servers. Also returns their [`clients`].
pub(super) async fn read_servers<'a>(
    request: &InspectionRequest<'a, Nomad>,
    logs: LogsToRead,
) -> (Vec<InspectedHost<'a>>, NomadRegion) {
    let mut region = read_settings(request, logs).await;
    let hosts = clients(request, &region);
    sequence::read(request, &hosts, &mut region.servers, ()).await;
    (hosts, region)
}

/// Reads all servers, and what only a change needs: whether each has peers.info, and knows the token.
async fn read_for_change<'a>(
    request: &InspectionRequest<'a, Nomad>,
    logs: LogsToRead,
) -> (Vec<InspectedHost<'a>>, NomadRegion) {
    let (hosts, mut region) = read_servers(request, logs).await;
    let each = hosts.iter().zip(region.servers.iter_mut()).map(|(host, server)| async move {
        let peers_info = host.path(&format!("{}/peers.info", server.raft_dir)).await;
        server.own.lacks_peers_info = !peers_info.is_ok_and(|file| file.exists);
        if request.params.token.is_some() && server.own.acls {
            server.own.knows_token = knows_token(host, server).await;
        }
    });
    join_all(each.collect::<Vec<_>>()).await;
    (hosts, region)
}

/// Without a leader, only the files can tell whether the token will work.
async fn knows_token(host: &InspectedHost<'_>, server: &NomadServer) -> Option<bool> {
    if server.leader.is_some() {
        Some(host.get("nomad", "/v1/operator/raft/configuration?stale").await.ok()?.status != 403)
    } else {
        Some(host.within(300).script(HOLDS_TOKEN, &[&server.raft_dir]).await.ok()?.exit == 0)
    }
}

/// The hosts, with the variables with which `nomad` reaches each.
pub(super) fn clients<'a>(request: &InspectionRequest<'a, Nomad>, servers: &[NomadServer]) -> Vec<InspectedHost<'a>> {
    request.hosts.iter().zip(servers).map(|((host, _), server)| client(host, server, &request.params)).collect()
}

pub(super) fn client<'a>(host: &InspectedHost<'a>, server: &NomadServer, params: &NomadParams) -> InspectedHost<'a> {
    let env: Vec<_> = server.own.env.iter().map(|(name, value)| (*name, value.as_deref())).collect();
    host.with_env(&env).with_env(&[("NOMAD_TOKEN", params.token.as_deref())])
}

/// The program on a server, as `env` takes it.
pub(super) fn command(server: &NomadServer) -> Vec<String> {
    let env = &server.own.env;
    let variables = env.iter().map(|(name, value)| format!("{name}={}", value.as_deref().unwrap_or_default()));
    variables.chain(env.get("PROGRAM").cloned().flatten()).collect()
}

/// The servers without the outsiders.
fn in_region(servers: &NomadServers, advice: &Advice) -> HostSet {
    servers.names().without(&advice.are.outsiders)
}

/// Those of them whose process is in this state.
fn in_state(servers: &[NomadServer], state: ProcessState) -> HostSet {
    those(servers, |server| server.state == state && server.role != ServerRole::Outsider)
}

/// Whether a server of this region can be reached, and may have usable data.
fn has_copy(server: &NomadServer) -> bool {
    server.state != ProcessState::Silent
        && server.role != ServerRole::Outsider
        && !matches!(server.log.state, Some(LogKind::Empty | LogKind::Damaged))
}

/// The entries of these servers. Raft knows a server by its ID, whatever its address is now.
fn entries(servers: &[NomadServer], Advice { members, are, .. }: &Advice, hosts: &[String]) -> Vec<RaftMember> {
    let entry = |server: &NomadServer| {
        let by_id = members.iter().find(|entry| server.id.as_ref() == Some(&entry.id));
        by_id.or(members.iter().find(|entry| entry.address == server.rpc_address)).cloned()
    };
    servers.iter().filter(|server| server.is_in(hosts) && server.is_in(&are.members)).filter_map(entry).collect()
}

/// Plans the backups of `copied`, and refuses where a disk lacks room. The `restarted` take in a peers.json.
fn safety_copies(
    case: &Case<'_, Nomad>,
    sizes: &DataSizes,
    params: &SafetyCopyParams,
    copied: &[String],
    restarted: &[String],
    refusals: &mut Refusals,
) -> SafetyCopies {
    let work = RoomNeeds { product: &PRODUCT, params, restarted, run: &case.context.run };
    sizes.plan(case.servers, &work, copied, refusals)
}
