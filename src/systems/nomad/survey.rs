//! The input of the advice, the causes that only Nomad has, and the params that the survey proposes.

use super::model::{NomadParams, NomadServer, NomadServers, NomadWay, PRODUCT};
use super::{Read, plan, workload};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::nomad::causes::NomadEvidence;
use crate::nomad::outputs::{self, NomadMoreOutputs, NomadOutputs, NomadSurvey};
use crate::proposal;
use crate::proposal::SurveyProposal;
use crate::raft::broken::BrokenFileRepair;
use crate::raft::causes::RaftFindings;
use crate::raft::earlier::EarlierInspection;
use crate::raft::evidence::RaftEvidence;
use crate::raft::force::is_outsider;
use crate::raft::given_up::FencesOutput;
use crate::raft::summaries;
use crate::raft::{causes, force, kept, restart, those};
use crate::system::InspectionContext;
use refloat_base::address::HostPort;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState, ServerRole, ServingState};

pub(super) fn cluster(all: &NomadServers) -> quorum::ClusterReading {
    let any = |holds: fn(&NomadServer) -> bool| {
        all.iter().any(|server| server.reading.role != ServerRole::Outsider && holds(server))
    };
    let is_unseen =
        any(|server| server.running && !server.own.is_server) && !any(|server| server.reading.leader.is_some());
    // the readings of a server in a container or under another supervisor do not explain a fault
    let is_foreign =
        any(|server| server.own.in_charge.is_some()) && any(|server| server.reading.serves != Some(ServingState::Ok));
    let opaque = is_unseen || is_foreign || refuses_token(all);
    // without a leader, a server may know no token
    let can_ask = all.iter().all(|server| !server.own.acls);
    quorum::ClusterReading {
        can_ask,
        opaque,
        other_is_down: all.iter().any(is_down_elsewhere),
        ..all.cluster(&PRODUCT)
    }
}

fn is_down_elsewhere(server: &NomadServer) -> bool {
    server.own.other_region.is_some() && server.reading.leader.is_none()
}

/// Whether the leader, or else each of its followers, keeps its Raft state to itself.
fn refuses_token(all: &[NomadServer]) -> bool {
    let led = all.iter().filter(|server| server.own.other_region.is_none() && server.reading.leader.is_some());
    let best =
        led.max_by_key(|server| (server.reading.leader == server.reading.address, server.status.stats.is_some()));
    best.is_some_and(|server| server.own.acls && server.status.stats.is_none())
}

/// The servers that need no join. One can follow the leader in Raft and not know it by gossip.
pub(super) fn in_place(all: &[NomadServer], Advice { are, .. }: &Advice) -> HostSet {
    let forwards = |server: &NomadServer| server.reading.serves != Some(ServingState::Refused) || server.own.lacks_keys;
    those(all, |server| server.is_in(&are.working) && (server.is_in(&are.leaders) || forwards(server)))
}

pub(super) fn judge(
    Read { servers: all, region, .. }: &Read,
    params: &NomadParams,
    context: &InspectionContext,
    cluster: &mut NomadOutputs,
) -> Findings {
    let mut input = self::cluster(all);
    let mut found = all.stability();
    workload::findings(all, &mut found);
    let fences = FencesOutput::of(all);
    fences.findings(&PRODUCT, all, &mut found);
    kept::findings(&PRODUCT, all, &mut found);
    input.concerns.extend(found.concerns());
    input.alarm = workload::is_down(all).then(|| super::words::NOMAD_RUNS_NOTHING.to_owned());
    cluster.advice = quorum::advise(&input);
    let advice = &cluster.advice;
    let mut found = findings(all, advice, params.token.is_some(), found);
    let to_restart = restart::due(&PRODUCT, all, advice, &found);
    let survey = NomadSurvey {
        repair: BrokenFileRepair::of(all, &HostSet::new(), input),
        to_restart,
        fences,
        ..sort(all, advice)
    };
    cluster.ways =
        proposal::judge(&proposals(all, advice, &survey), advice.state, &all.reachable(), &mut found, |proposal| {
            let mut servers = all.limited_to(proposal.servers.as_ref());
            if proposal.way == NomadWay::Ask {
                servers.iter_mut().for_each(|server| super::trust_start(server, &proposal.params));
            }
            let read = Read { servers, region: region.clone(), answers: plan::Answers::default() };
            let refusals =
                |way| plan::plan(&read, Some(way), &proposal.params, context, &EarlierInspection::default()).refusals;
            match refusals(proposal.way) {
                // the start follows at once unless some copies must be asked
                none if none.is_empty() && proposal.way == NomadWay::Ask && advice.ask.hosts.is_empty() => {
                    refusals(NomadWay::Start)
                }
                first => first,
            }
        });
    summaries::conclude(&PRODUCT, &mut cluster.advice, &found, &workload::checked(all));
    cluster.messages = outputs::messages(&found);
    cluster.more = Some(NomadMoreOutputs::Survey(Box::new(survey)));
    found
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
        causes.remark(NomadEvidence::FileError { host: row.server.clone(), why: row.why.clone() });
    }
    for server in all.iter().filter(|server| server.is_in(&own)) {
        if let Some(other) = server.own.in_charge.clone() {
            causes.add([server.name.clone()], NomadEvidence::InCharge { other });
        } else if let Some(why) = server.settings_error.clone() {
            causes.add([server.name.clone()], NomadEvidence::SettingsUnread { why });
            causes.remark(NomadEvidence::CorrectSettings);
        }
    }
    causes.remark(NomadEvidence::NeedsService);
    causes.add_for_rest(RaftEvidence::DataDiffers { snapshot: "nomad operator snapshot" });
    causes.add_for_rest(NomadEvidence::NotInstalled);
    causes.add_for_rest(NomadEvidence::Bootstraps);

    let with_acls = those(all, |server| server.own.acls).intersection(&own);
    if !has_token {
        causes.add(with_acls, NomadEvidence::NoToken);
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
