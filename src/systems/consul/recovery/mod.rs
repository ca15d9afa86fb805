//! The recoveries of Consul, one in each module. This file has the steps that several of them take.

pub(super) mod add_servers;
pub(super) mod change;
pub(super) mod fence;
pub(super) mod force_quorum;
pub(super) mod guards;
pub(super) mod join_agents;
pub(super) mod rejoin;
pub(super) mod remove_servers;
pub(super) mod restore;
pub(super) mod rolling_restart;
pub(super) mod start;

use super::model::{ConsulServer, ConsulServers, PRODUCT};
use super::settings::{self, ConsulChecks};
use super::{Consul, ConsulParams, token};
use crate::host::InspectedHost;
use crate::raft::safety_copy::{self, SafetyCopies};
use crate::raft::those;
use crate::recovery::Case;
use crate::refusal::Refusals;
use crate::system::InspectionRequest;
use refloat_quorum::{Advice, HostSet, ProcessState};

/// Reads the settings of all servers. The hosts have the variables with which `consul` reaches each.
pub(super) async fn read_settings<'a>(
    request: &InspectionRequest<'a, Consul>,
    checks: ConsulChecks,
) -> (Vec<InspectedHost<'a>>, ConsulServers) {
    let InspectionRequest { hosts, params, earlier, .. } = request;
    let site = earlier.as_ref().and_then(|earlier| earlier.site.as_deref());
    let mut servers = settings::read(hosts, params, checks, site.or(params.datacenter.as_deref())).await;
    let clients = clients(request, &servers);
    token::read_denied(&clients, &mut servers, params, checks.token_uses(params)).await;
    (clients, ConsulServers::new(servers))
}

/// The hosts, with the variables with which `consul` reaches each.
pub(super) fn clients<'a>(request: &InspectionRequest<'a, Consul>, servers: &[ConsulServer]) -> Vec<InspectedHost<'a>> {
    request.hosts.iter().zip(servers).map(|((host, _), server)| server.client(host, &request.params)).collect()
}

/// The servers that know a leader, without those that the run adds or has lost.
pub(super) fn following(servers: &[ConsulServer], params: &ConsulParams) -> HostSet {
    let absent = params.new.union(&params.failed);
    those(servers, |server| server.own.outsider.is_none() && !server.is_in(&absent) && server.told_leader().is_some())
}

/// The one of them that other servers join.
pub(super) fn guide<'a>(servers: &'a ConsulServers, params: &ConsulParams) -> Option<&'a ConsulServer> {
    servers.named(following(servers, params).iter().min())
}

/// Plans the backups of `copied`, and refuses where a disk lacks room. The `restarted` take in a peers.json.
fn safety_copies(
    case: &Case<'_, Consul>,
    sizes: &safety_copy::DataSizes,
    params: &safety_copy::SafetyCopyParams,
    copied: &[String],
    restarted: &[String],
    refusals: &mut Refusals,
) -> SafetyCopies {
    let work = safety_copy::RoomNeeds { product: &PRODUCT, params, restarted, run: &case.context.run };
    sizes.plan(case.servers, &work, copied, refusals)
}

/// The copies that a start, a join or a replacement may overrule, unless the newest log is shown to have their entries. It
/// shows that only as far back as its snapshot.
pub(super) fn at_stake(servers: &ConsulServers, Advice { start, join, replace, newest, .. }: &Advice) -> HostSet {
    let newest = servers.iter().find(|server| server.is_in(newest.as_slice())).map(|server| &server.reading.log);
    let is_unproven =
        |server: &ConsulServer| newest.is_some_and(|log| log.terms.is_empty() && log.term != server.reading.log.term);
    let backup = start.backup.union(&join.backup).union(&replace.backup);
    let loses = start.loses.union(&join.loses).union(&replace.loses);
    those(servers, |server| {
        server.reading.state != ProcessState::Silent
            && server.is_in(&backup)
            && (server.is_in(&loses) || is_unproven(server))
    })
}
