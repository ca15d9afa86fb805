//! The recoveries of Vault, one in each module. This file has the steps that several of them take.

pub(super) mod fence;
pub(super) mod force_quorum;
mod guards;
pub(super) mod new_address;
pub(super) mod rejoin;
pub(super) mod remove_servers;
pub(super) mod restore;
pub(super) mod rolling_restart;
pub(super) mod settings;
pub(super) mod unseal;

use super::Vault;
use super::inputs::VaultParams;
use super::server::{PRODUCT, VaultServer, VaultServers, cluster};
use crate::host::InspectedHost;
use crate::raft::safety_copy::{DataSizes, RoomNeeds, SafetyCopies, SafetyCopyParams};
use crate::raft::{given_up, sequence, those};
use crate::recovery::Case;
use crate::refusal::Refusals;
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, ClusterReading, HostSet};

/// The cases in which the Raft logs are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum VaultLogs {
    Always,
    /// No log is read if all reachable servers follow one active server.
    UnlessAllWork,
}

pub(super) fn hosts<'a>(request: &InspectionRequest<'a, Vault>) -> Vec<InspectedHost<'a>> {
    request.hosts.iter().map(|(host, _)| host.clone()).collect()
}

/// Reads how each server is set up, and how it is doing.
pub(super) async fn read_servers(request: &InspectionRequest<'_, Vault>, logs: VaultLogs) -> VaultServers {
    let mut servers = super::settings::read(&request.hosts, logs == VaultLogs::UnlessAllWork).await;
    sequence::read(request, &hosts(request), &mut servers, request.way).await;
    servers
}

/// Also reads the note of the last forced quorum, which only Raft storage has.
pub(super) async fn read_servers_and_note(request: &InspectionRequest<'_, Vault>, logs: VaultLogs) -> VaultServers {
    let mut servers = read_servers(request, logs).await;
    if !servers.iter().any(VaultServer::stores_elsewhere) {
        given_up::read(&hosts(request), &mut servers).await;
    }
    servers
}

/// The input of the advice, for a run on the servers `only` or on all.
fn reading(servers: &VaultServers, params: &VaultParams) -> ClusterReading {
    ClusterReading { only: Some(params.only.clone()).filter(|only| !only.is_empty()), ..cluster(servers) }
}

fn advise(case: &Case<'_, Vault>) -> Advice {
    quorum::advise(&reading(case.servers, case.params))
}

/// The servers among `names` for which a condition holds.
fn among(servers: &[VaultServer], names: &[String], holds: impl Fn(&VaultServer) -> bool) -> HostSet {
    those(servers, |server| server.is_in(names) && holds(server))
}

/// Plans the backups of `copied`, and refuses where a disk lacks room. The `restarted` take in a peers.json.
fn safety_copies(
    case: &Case<'_, Vault>,
    sizes: &DataSizes,
    params: &SafetyCopyParams,
    copied: &[String],
    restarted: &[String],
    refusals: &mut Refusals,
) -> SafetyCopies {
    let work = RoomNeeds { product: &PRODUCT, params, restarted, run: &case.context.run };
    sizes.plan(case.servers, &work, copied, refusals)
}
