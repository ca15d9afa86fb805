//! The survey of Nomad: it reads all servers, finds the causes, and proposes each recovery with its params.

use super::inputs::{self, NomadParams, NomadWay};
use super::model::{NomadRegion, NomadServer, NomadServers, PRODUCT};
use super::model::{cluster, cluster_without_token, is_down_elsewhere, is_glanced, refuses_token};
use super::recovery::read_servers;
use super::recovery::rejoin::in_place;
use super::recovery::restore::founder;
use super::recovery::start::trust_start;
use super::settings::LogsToRead;
use super::{Nomad, clients, words, workload};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::host::{HttpAnswer, InspectedHost};
use crate::nomad::causes::NomadEvidence;
use crate::nomad::outputs::{self, NomadMoreOutputs, NomadSurvey};
use crate::proposal;
use crate::proposal::SurveyProposal;
use crate::raft::broken::BrokenFileRepair;
use crate::raft::causes::RaftFindings;
use crate::raft::earlier::EarlierInspection;
use crate::raft::evidence::RaftEvidence;
use crate::raft::force::is_outsider;
use crate::raft::given_up::{self, FencesOutput};
use crate::raft::summaries;
use crate::raft::{causes, force, kept, overruled, restart, those};
use crate::recovery::Case;
use crate::refusal::Refusals;
use crate::system::{Inspection, InspectionRequest};
use crate::witness;
use refloat_base::address::HostPort;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState, QuorumHealth, ServerRole, ServingState};

pub(super) async fn read(request: &InspectionRequest<'_, Nomad>) -> NomadRegion {
    let has_token = request.params.token.is_some();
    let (mut hosts, mut region) =
        read_servers(request, if has_token { LogsToRead::OfStopped } else { LogsToRead::OfLeaderless }).await;
    if region.iter().any(is_glanced) && !is_whole(&hosts, &region).await {
        (hosts, region) = read_servers(request, LogsToRead::OfStopped).await;
    }
    given_up::read(&hosts, &mut region.servers).await;
    kept::read(&hosts, &mut region.servers, &request.context).await;
    workload::read(&hosts, &mut region.servers, has_token).await;
    region
}

/// Whether all servers serve under one leader, whose peers they are. Nomad tells that without a token.
async fn is_whole(hosts: &[InspectedHost<'_>], all: &[NomadServer]) -> bool {
    let own: Vec<_> = hosts.iter().zip(all).filter(|(_, server)| server.role != ServerRole::Outsider).collect();
    let Some((host, leader)) = own.iter().find(|(_, server)| server.leader == server.address) else { return false };
    let peers = host.within(10).get("nomad", "/v1/status/peers").await.and_then(HttpAnswer::json::<Vec<String>>);
    let is_sound = |server: &NomadServer| {
        server.serves == Some(ServingState::Ok) && server.leader == leader.leader && server.cause.is_none()
    };
    peers.is_ok_and(|peers| {
        peers.len() == own.len()
            && own.iter().all(|(_, server)| is_sound(server) && peers.contains(&server.rpc_address))
    })
}

pub(super) fn judge(case: &Case<'_, Nomad>, mut outputs: Inspection<Nomad>) -> Inspection<Nomad> {
    let all = case.servers;
    let has_token = case.params.token.is_some();
    let mut input = if has_token { cluster(all) } else { cluster_without_token(all) };
    let mut found = all.stability();
    let checked = workload::checked(all);
    checked.findings(&mut found);
    workload::findings(all, &mut found);
    let fences = FencesOutput::of(all);
    fences.findings(&PRODUCT, all, &mut found);
    kept::findings(&PRODUCT, all, &mut found);
    input.concerns.extend(found.concerns());
    input.alarm = workload::is_down(all).then(|| words::NOMAD_RUNS_NOTHING.to_owned());
    let mut advice = quorum::advise(&input);
    let mut found = findings(all, &advice, has_token, found);
    clients::name_crashed(all, &mut found);
    clients::describe(all, &mut advice.table);
    let to_restart = restart::due(&PRODUCT, all, &advice, &found);
    let repair = BrokenFileRepair::of(all, &HostSet::new(), input);
    let survey = NomadSurvey { to_restart, fences, repair, ..sort(all, &advice) };
    let proposals = proposals(all, &advice, &survey);
    outputs.cluster.ways = proposal::judge(&proposals, advice.state, &all.reachable(), &mut found, |proposal| {
        refusals(case, &advice, proposal)
    });
    if has_token && refuses_token(all) {
        words::NOMAD_REFUSES_TOKEN.clone_into(&mut advice.summary);
    }
    summaries::conclude(&PRODUCT, &mut advice, &found, &checked);
    outputs.cluster.messages = outputs::messages(&found);
    outputs.cluster.more = Some(NomadMoreOutputs::Survey(Box::new(survey)));
    outputs.targets.guide = founder(all, &advice).cloned();
    outputs.targets.following.clone_from(&advice.are.with_leader);
    outputs.cluster.advice = advice;
    let logs = all.iter().map(|server| server.testimony(&server.own.settings));
    // a token that Nomad does not know fails every check, and has its cause
    let unchecked = if found.has(Cause::TOKEN) { Vec::new() } else { checked.remarks() };
    let remarks = [unchecked, workload::remarks(all), witness::remarks(logs, &found)].concat();
    Inspection { remarks, may_pass: summaries::may_pass(&outputs.cluster.advice, &found), ..outputs }
}

/// The reasons for which the run of a proposal would be refused.
fn refusals(case: &Case<'_, Nomad>, advice: &Advice, proposal: &SurveyProposal<NomadWay, NomadParams>) -> Refusals {
    let SurveyProposal { way, params, .. } = proposal;
    let mut servers = case.servers.limited_to(proposal.servers.as_ref());
    if *way == NomadWay::Ask {
        servers.iter_mut().for_each(|server| trust_start(server, &params.named));
    }
    let region = NomadRegion { name: case.servers.name.clone(), servers };
    let run = Case { servers: &region, params, earlier: &EarlierInspection::default(), context: case.context };
    let against = |way| inputs::recovery(way, params).unasked().plan(&run, Inspection::default()).refusals;
    match against(*way) {
        // the start follows at once unless some copies must be asked
        none if none.is_empty() && *way == NomadWay::Ask && advice.ask.hosts.is_empty() => against(NomadWay::Start),
        first => first,
    }
}

/// The leader, if Raft has it at an old address and Nomad does not correct that yet.
fn moved_leader(Advice { are, members, .. }: &Advice) -> HostSet {
    are.moved.intersection(&are.leaders).only_if(members.len() < 3)
}

/// The newest copy, if it seems to have moved to an address that is only a guess.
fn unplaced(all: &[NomadServer], advice: &Advice) -> HostSet {
    those(all, |server| server.address_guessed).intersection(&advice.are.moved).intersection(advice.newest.as_slice())
}

fn waits_for_vault(server: &NomadServer) -> bool {
    server.role != ServerRole::Outsider && server.own.lacks_keys && server.own.uses_vault
}

fn findings(all: &NomadServers, advice: &Advice, has_token: bool, so_far: Findings) -> Findings {
    let mut causes = RaftFindings::new(&PRODUCT, all, advice, so_far);
    causes.keep_away(&FencesOutput::of(all));
    let own = all.names().without(&advice.are.outsiders);
    if let Some(cut) = all.named(advice.are.partitioned.first()) {
        let [rpc, gossip] = [&cut.rpc_address, &cut.own.serf_address].map(|at| HostPort::split(at).port.to_owned());
        causes.add_for_rest(NomadEvidence::Partition { rpc, gossip });
    }
    for row in advice.table.iter().filter(|row| advice.cause(Cause::FILE_ACCESS).contains(&row.server)) {
        causes.add_detail(NomadEvidence::FileError { host: row.server.clone(), why: row.why.clone() });
    }
    for server in all.iter().filter(|server| server.is_in(&own)) {
        if let Some(other) = server.own.in_charge.clone() {
            causes.add([server.name.clone()], NomadEvidence::InCharge { other });
        } else if let Some(why) = server.settings_error.clone() {
            causes.add([server.name.clone()], NomadEvidence::SettingsUnread { why });
            causes.add_detail(NomadEvidence::CorrectSettings);
        }
    }
    causes.add_detail(NomadEvidence::NeedsService);
    causes.add_for_rest(RaftEvidence::DataDiffers { snapshot: "nomad operator snapshot" });
    causes.add_for_rest(NomadEvidence::NotInstalled);
    causes.add_for_rest(NomadEvidence::Bootstraps);

    let with_acls = those(all, |server| server.own.acls).intersection(&own);
    if !has_token {
        causes.add(with_acls.only_if(advice.state != QuorumHealth::Healthy), NomadEvidence::NoToken);
    } else if refuses_token(all) {
        causes.add(with_acls, NomadEvidence::TokenRefused);
    }
    causes.add(unplaced(all, advice), NomadEvidence::AddressUnread);
    let moved = moved_leader(advice).without(&unplaced(all, advice)).without(advice.cause(Cause::ADDRESS));
    causes.add(moved.only_if(advice.readdress.hosts.is_empty()), NomadEvidence::LeaderMoved);
    causes.add(those(all, waits_for_vault), NomadEvidence::WaitsForVault);
    causes.add(those(all, |server| server.own.lacks_keys).intersection(&own), NomadEvidence::NoKeyring);
    let closed = all
        .iter()
        .filter(|server| server.is_in(advice.cause(Cause::NOT_ASKED)))
        .filter_map(|server| server.own.api_place.as_ref());
    causes.add(HostSet::of(closed), NomadEvidence::ApiClosed);
    causes.add(those(all, is_down_elsewhere), NomadEvidence::OtherRegion);
    causes.of_own_faults("`nomad_addr` in the inventory, and the `tls` block there");
    overruled::add(&mut causes, &advice.replace.hosts);
    causes.finish()
}

/// Sorts the servers by the runbook that they need.
fn sort(all: &NomadServers, advice: &Advice) -> NomadSurvey {
    let Advice { are, ask, start, readdress, leads, .. } = advice;
    let copies = are.operable.intersection(&are.read.union(&are.unknown));
    // a join gives these their vote or their clients
    let waiting = are
        .with_leader
        .intersection(&are.operable)
        .without(&in_place(all, advice))
        .without(&moved_leader(advice))
        .without(&are.partitioned);
    let voting = all.names().intersection(&advice.survivors.union(&advice.lost));
    NomadSurvey {
        waits_for: all.iter().any(waits_for_vault).then_some("vault/survey").into_iter().collect(),
        to_start: those(all, |server| server.state == ProcessState::Stopped).intersection(if ask.hosts.is_empty() {
            &start.hosts
        } else {
            &copies
        }),
        start_loses: if ask.hosts.is_empty() {
            start.warning.clone()
        } else {
            summaries::loss_after_asking(&ask.hosts)
        },
        misplaced: !readdress.hosts.is_empty() && unplaced(all, advice).is_empty(),
        returning: advice.join.hosts.union(&waiting.only_if(*leads && readdress.hosts.is_empty())),
        voting: (voting.len() < all.len()).then_some(voting),
        gone: causes::gone(advice),
        unknown_copies: are.silent.union(&are.damaged).union(&causes::gone(advice)).without(&advice.survivors),
        outsider: is_outsider(all, advice),
        ..NomadSurvey::default()
    }
}

fn proposals(all: &NomadServers, advice: &Advice, survey: &NomadSurvey) -> Vec<SurveyProposal<NomadWay, NomadParams>> {
    let NomadSurvey { to_start, returning, gone, .. } = survey;
    let Advice { replace, remove, .. } = advice;
    let params = |named: &HostSet, force| NomadParams { named: named.clone(), force, ..NomadParams::default() };
    let mild = |name, runbook, way, named: &HostSet, discard| {
        SurveyProposal::new(name, runbook, way, params(named, force::ForceParams::discarding(discard)))
            .when(!named.is_empty())
    };
    let removal = params(&remove.hosts, force::ForceParams { unlisted: gone.clone(), ..force::ForceParams::default() });
    let forced = params(&HostSet::new(), force::ForceParams::advised(all, advice));
    let restore = params(&HostSet::new(), force::ForceParams::discarding(!advice.are.damaged.is_empty()));
    let returned = force::ForceParams { lost: survey.fences.due.clone(), ..force::ForceParams::default() };
    vec![
        SurveyProposal::new(
            "fence",
            "nomad/fence-returned",
            NomadWay::Returned,
            NomadParams { force: returned, ..NomadParams::default() },
        )
        .when(survey.fences.can_begin(all, advice)),
        mild("start", PRODUCT.start.0, NomadWay::Ask, to_start, false),
        mild("set_aside", PRODUCT.start.0, NomadWay::Ask, &survey.repair.hosts, false),
        SurveyProposal::new(
            "restart",
            "nomad/rolling-restart",
            NomadWay::Restart,
            NomadParams { only: survey.to_restart.clone(), ..NomadParams::default() },
        )
        .when(!survey.to_restart.is_empty()),
        SurveyProposal::new("readdress", "nomad/new-address", NomadWay::Readdress, NomadParams::default())
            .when(survey.misplaced),
        mild("rejoin", PRODUCT.rejoin, NomadWay::Rejoin, returning, false),
        mild("replace", PRODUCT.rejoin, NomadWay::Rejoin, &replace.hosts, true),
        SurveyProposal::new("remove", "nomad/remove-servers", NomadWay::Remove, removal)
            .when(advice.leads && !remove.hosts.union(gone).is_empty()),
        SurveyProposal::new("force", PRODUCT.force, NomadWay::Force, forced)
            .among(survey.voting.clone())
            .when(!advice.force.hosts.is_empty())
            .last_resort(),
        SurveyProposal::new("restore", PRODUCT.restore, NomadWay::Restore, restore)
            .when(!advice.restore.hosts.is_empty() && all.unequal_expectations().is_empty())
            .last_resort(),
    ]
}
