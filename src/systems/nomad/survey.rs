//! The input of the advice, the causes that only Nomad has, and the params that the survey proposes.

use super::model::{PRODUCT, Params, Server, Servers, Way};
use super::{Read, plan, workload};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::nomad::causes::Found;
use crate::nomad::outputs::{self, Cluster, More, Survey};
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

pub(super) fn cluster(all: &Servers) -> quorum::ClusterReading {
    let any = |holds: fn(&Server) -> bool| all.iter().any(|it| it.reading.role != ServerRole::Outsider && holds(it));
    let is_unseen = any(|it| it.running && !it.own.is_server) && !any(|it| it.reading.leader.is_some());
    // the readings of a server in a container or under another supervisor do not explain a fault
    let is_foreign = any(|it| it.own.in_charge.is_some()) && any(|it| it.reading.serves != Some(ServingState::Ok));
    let opaque = is_unseen || is_foreign || refuses_token(all);
    // without a leader, a server may know no token
    let can_ask = all.iter().all(|it| !it.own.acls);
    quorum::ClusterReading {
        can_ask,
        opaque,
        other_is_down: all.iter().any(is_down_elsewhere),
        ..all.cluster(&PRODUCT)
    }
}

fn is_down_elsewhere(it: &Server) -> bool {
    it.own.other_region.is_some() && it.reading.leader.is_none()
}

/// Whether the leader, or else each of its followers, keeps its Raft state to itself.
fn refuses_token(all: &[Server]) -> bool {
    let led = all.iter().filter(|it| it.own.other_region.is_none() && it.reading.leader.is_some());
    let best = led.max_by_key(|it| (it.reading.leader == it.reading.address, it.status.stats.is_some()));
    best.is_some_and(|it| it.own.acls && it.status.stats.is_none())
}

/// The servers that need no join. One can follow the leader in Raft and not know it by gossip.
pub(super) fn in_place(all: &[Server], Advice { are, .. }: &Advice) -> HostSet {
    let forwards = |it: &Server| it.reading.serves != Some(ServingState::Refused) || it.own.lacks_keys;
    those(all, |it| it.is_in(&are.working) && (it.is_in(&are.leaders) || forwards(it)))
}

pub(super) fn judge(
    Read { servers: all, region, .. }: &Read,
    params: &Params,
    context: &InspectionContext,
    cluster: &mut Cluster,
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
    let survey =
        Survey { repair: BrokenFileRepair::of(all, &HostSet::new(), input), to_restart, fences, ..sort(all, advice) };
    cluster.ways =
        proposal::judge(&proposals(all, advice, &survey), advice.state, &all.reachable(), &mut found, |it| {
            let mut servers = all.limited_to(it.servers.as_ref());
            if it.way == Way::Ask {
                servers.iter_mut().for_each(|server| super::trust_start(server, &it.params));
            }
            let read = Read { servers, region: region.clone(), answers: plan::Answers::default() };
            let refusals =
                |way| plan::plan(&read, Some(way), &it.params, context, &EarlierInspection::default()).refusals;
            match refusals(it.way) {
                // the start follows at once unless some copies must be asked
                none if none.is_empty() && it.way == Way::Ask && advice.ask.hosts.is_empty() => refusals(Way::Start),
                first => first,
            }
        });
    summaries::conclude(&PRODUCT, &mut cluster.advice, &found, &workload::checked(all));
    cluster.messages = outputs::messages(&found);
    cluster.more = Some(More::Survey(Box::new(survey)));
    found
}

/// The leader, if Raft has it at an old address and Nomad does not correct that yet.
fn moved_leader(Advice { are, members, .. }: &Advice) -> HostSet {
    are.moved.intersection(&are.leaders).only_if(members.len() < 3)
}

/// The newest copy, if it seems to have moved to an address that is only a guess.
fn unplaced(all: &[Server], advice: &Advice) -> HostSet {
    those(all, |it| it.address_guessed).intersection(&advice.are.moved).intersection(advice.newest.as_slice())
}

fn waits_for_vault(it: &Server) -> bool {
    it.role != ServerRole::Outsider && it.own.lacks_keys && it.own.uses_vault
}

fn findings(all: &Servers, advice: &Advice, has_token: bool, so_far: Findings) -> Findings {
    let mut causes = RaftFindings::new(&PRODUCT, all, advice, so_far);
    causes.keep_away(&FencesOutput::of(all));
    let own = all.names().without(&advice.are.outsiders);
    if let Some(cut) = all.named(advice.are.partitioned.first()) {
        let [rpc, gossip] = [&cut.rpc_address, &cut.own.serf_address].map(|at| HostPort::split(at).port.to_owned());
        causes.add_for_rest(Found::Partition { rpc, gossip });
    }
    for row in advice.table.iter().filter(|row| advice.cause(Cause::FILE_ACCESS).contains(&row.server)) {
        causes.remark(Found::FileError { host: row.server.clone(), why: row.why.clone() });
    }
    for it in all.iter().filter(|it| it.is_in(&own)) {
        if let Some(other) = it.own.in_charge.clone() {
            causes.add([it.name.clone()], Found::InCharge { other });
        } else if let Some(why) = it.settings_error.clone() {
            causes.add([it.name.clone()], Found::SettingsUnread { why });
            causes.remark(Found::CorrectSettings);
        }
    }
    causes.remark(Found::NeedsService);
    causes.add_for_rest(RaftEvidence::DataDiffers { snapshot: "nomad operator snapshot" });
    causes.add_for_rest(Found::NotInstalled);
    causes.add_for_rest(Found::Bootstraps);

    let with_acls = those(all, |it| it.own.acls).intersection(&own);
    if !has_token {
        causes.add(with_acls, Found::NoToken);
    } else if refuses_token(all) {
        causes.add(with_acls, Found::TokenRefused);
    }
    causes.add(unplaced(all, advice), Found::AddressUnread);
    let moved = moved_leader(advice).without(&unplaced(all, advice)).without(advice.cause(Cause::ADDRESS));
    causes.add(moved.only_if(advice.readdress.hosts.is_empty()), Found::LeaderMoved);
    causes.add(those(all, waits_for_vault), Found::WaitsForVault);
    causes.add(those(all, |it| it.own.lacks_keys).intersection(&own), Found::NoKeyring);
    let closed =
        all.iter().filter(|it| it.is_in(advice.cause(Cause::NOT_ASKED))).filter_map(|it| it.own.api_place.as_ref());
    causes.add(HostSet::of(closed), Found::ApiClosed);
    causes.add(those(all, is_down_elsewhere), Found::OtherRegion);
    causes.finish()
}

/// Sorts the servers by the runbook that they need.
fn sort(all: &Servers, advice: &Advice) -> Survey {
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
    Survey {
        waits_for: all.iter().any(waits_for_vault).then_some("vault/survey").into_iter().collect(),
        to_start: those(all, |it| it.state == ProcessState::Stopped).intersection(if ask.hosts.is_empty() {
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
        ..Survey::default()
    }
}

fn proposals(all: &Servers, advice: &Advice, survey: &Survey) -> Vec<SurveyProposal<Way, Params>> {
    let Survey { to_start, returning, gone, .. } = survey;
    let Advice { replace, remove, .. } = advice;
    let params = |named: &HostSet, force| Params { named: named.clone(), force, ..Params::default() };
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
            Way::Returned,
            Params { force: returned, ..Params::default() },
        )
        .when(survey.fences.can_begin(all, advice)),
        mild("start", PRODUCT.start.0, Way::Ask, to_start, false),
        mild("set_aside", PRODUCT.start.0, Way::Ask, &survey.repair.hosts, false),
        SurveyProposal::new(
            "restart",
            "nomad/rolling-restart",
            Way::Restart,
            Params { only: survey.to_restart.clone(), ..Params::default() },
        )
        .when(!survey.to_restart.is_empty()),
        SurveyProposal::new("readdress", "nomad/new-address", Way::Readdress, Params::default()).when(survey.misplaced),
        mild("rejoin", PRODUCT.rejoin, Way::Rejoin, returning, false),
        mild("replace", PRODUCT.rejoin, Way::Rejoin, &replace.hosts, true),
        SurveyProposal::new("remove", "nomad/remove-servers", Way::Remove, removal)
            .when(advice.leads && !remove.hosts.union(gone).is_empty()),
        SurveyProposal::new("force", PRODUCT.force, Way::Force, forced)
            .among(survey.voting.clone())
            .when(!advice.force.hosts.is_empty())
            .last_resort(),
        SurveyProposal::new("restore", PRODUCT.restore, Way::Restore, restore)
            .when(!advice.restore.hosts.is_empty() && all.unequal_expectations().is_empty())
            .last_resort(),
    ]
}
