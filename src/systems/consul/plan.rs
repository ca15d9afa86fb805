//! The verdict and the targets of a way. A run and a survey both call [`plan`].

use super::model::{ConsulDetails, ConsulParams, ConsulServers, ConsulTargets, ConsulWay, PRODUCT, cluster};
use super::{Consul, guards, restore, ways};
use crate::consul::outputs::{self, ConsulOutputs};
use crate::consul::refusals::{
    CannotAddConsul, CannotChangeConsul, CannotForceConsul, CannotJoinAgents, CannotRejoinConsul, CannotRemoveConsul,
    CannotRestoreConsul, CannotStartConsul, ConsulWouldLead, GossipUnread, MuteConsul, NoDatacenter, NoEarlierReading,
    UnfitConsulToken, WrongDatacenter,
};
use crate::raft::earlier::EarlierInspection;
use crate::raft::force::ForcedQuorum;
use crate::raft::refusals::{
    CannotEnter, CannotFence, NeedsItsVote, NoRoom, NotGivenUp, StrangerMayJoin, WouldNotStart,
};
use crate::raft::{fence, force, given_up, restart, safety_copy, seed};
use crate::refusal::{ListedReason, Refusals};
use crate::system::{Inspection, InspectionContext};
use refloat_quorum::{self as quorum, HostSet};

/// The answers that only the run of a way asks for.
#[derive(Default)]
pub struct Answers {
    pub force: force::ForceAnswers,
    pub sizes: safety_copy::DataSizes,
    pub fence: fence::FenceAnswers,
    pub joins: seed::JoinLists,
    /// Whether the leader would refuse the token for a snapshot.
    pub is_barred: bool,
    /// The servers that crash at each start. Only a restore asks.
    pub crashing: HostSet,
    pub unhealthy: Option<NeedsItsVote>,
    /// The reasons against a stop of the servers.
    pub next_start: Refusals,
    /// The reasons that only a question of the way itself shows.
    pub refusals: Refusals,
}

pub(super) fn reasons(way: ConsulWay) -> Vec<&'static [ListedReason]> {
    let own = match way {
        ConsulWay::Answer => return vec![NoEarlierReading::ALL],
        ConsulWay::Start => return vec![CannotStartConsul::ALL, NoDatacenter::ALL, NoRoom::ALL, NoEarlierReading::ALL],
        ConsulWay::Fence => return vec![NeedsItsVote::ALL, CannotFence::ALL],
        ConsulWay::Settings | ConsulWay::Ask => vec![CannotChangeConsul::ALL],
        ConsulWay::Change => vec![CannotChangeConsul::ALL, NoRoom::ALL, WouldNotStart::ALL],
        ConsulWay::Add => vec![CannotAddConsul::ALL, ConsulWouldLead::ALL, CannotChangeConsul::ALL, NoDatacenter::ALL],
        ConsulWay::Join => vec![CannotJoinAgents::ALL],
        ConsulWay::Returned => vec![NotGivenUp::ALL],
        ConsulWay::Restart => restart::REASONS.into(),
        ConsulWay::Remove => vec![CannotRemoveConsul::ALL, GossipUnread::ALL, NoDatacenter::ALL],
        ConsulWay::Restore => {
            vec![
                CannotRestoreConsul::ALL,
                StrangerMayJoin::ALL,
                ConsulWouldLead::ALL,
                MuteConsul::ALL,
                CannotChangeConsul::ALL,
                NoDatacenter::ALL,
                WouldNotStart::ALL,
            ]
        }
        ConsulWay::Rejoin => vec![
            CannotRejoinConsul::ALL,
            ConsulWouldLead::ALL,
            CannotEnter::ALL,
            CannotChangeConsul::ALL,
            NoRoom::ALL,
            GossipUnread::ALL,
            NoDatacenter::ALL,
        ],
        ConsulWay::Force => {
            [&force::REASONS[..], &[CannotForceConsul::ALL, MuteConsul::ALL, NoDatacenter::ALL]].concat()
        }
    };
    [own, vec![WrongDatacenter::ALL, UnfitConsulToken::ALL]].concat()
}

/// The picture, without the outputs of each server.
pub(super) fn plan(
    servers: &ConsulServers,
    answers: &Answers,
    way: Option<ConsulWay>,
    params: &ConsulParams,
    context: &InspectionContext,
    earlier: &EarlierInspection<ConsulDetails>,
) -> Inspection<Consul> {
    let mut found = ConsulOutputs::of(servers, params);
    let mut targets = ConsulTargets::of(servers, params);
    let mut refusals = Refusals::default();
    let mut needs = params.changed.union(&params.new).union(&params.left);
    let mut restarted = HostSet::new();
    guards::settings(servers, params, way, &mut refusals);
    match way {
        None | Some(ConsulWay::Settings) => {}
        Some(ConsulWay::Change) => {
            restarted = servers.names();
            targets.force.to_back_up = servers.names();
        }
        Some(ConsulWay::Add) => guards::add(servers, params, &targets, &mut refusals),
        Some(ConsulWay::Join) => {
            needs.clone_from(&params.agents);
            guards::join(servers, params, &targets, &mut refusals);
        }
        Some(ConsulWay::Restart) => {
            found.advice = quorum::advise(&cluster(servers));
            let only = restart::chosen(&params.only, context);
            targets.restart = restart::plan(&PRODUCT, servers, &found.advice, &only, &mut refusals);
            needs.clone_from(&params.only);
        }
        Some(ConsulWay::Remove) => guards::remove(servers, params, &targets, &mut found, &mut refusals),
        Some(ConsulWay::Restore) => {
            found.seed = restore::plan(servers, answers, params, context, &mut targets, &mut refusals);
            needs.clone_from(&targets.restore.restored);
            found.forced.note = given_up::after_restore(servers, &needs);
        }
        Some(ConsulWay::Ask) => ways::ask(servers, params, &mut found, &mut targets),
        Some(ConsulWay::Answer) => found.answer = servers.named(context.subject.as_ref()).map(|it| it.reading.clone()),
        Some(ConsulWay::Start) => {
            ways::start(servers, params, &earlier.targets, &mut found, &mut targets, &mut refusals)
        }
        Some(ConsulWay::Rejoin) => {
            needs.clone_from(&params.failed);
            ways::rejoin(servers, params, &mut found, &mut targets, &mut refusals);
        }
        Some(ConsulWay::Force) => {
            needs = servers.names().without(&params.force.lost);
            restarted.clone_from(&needs);
            found.advice = ways::advise_force(servers, params);
            let protocol = guards::reads_peers(servers, params, &found.advice, &mut refusals);
            let asked = ForcedQuorum {
                product: &PRODUCT,
                servers,
                advice: &found.advice,
                params: &params.force,
                cluster: found.datacenter.as_deref(),
                run: &context.run,
            };
            (found.forced, targets.force) = asked.judge(&answers.force, &mut refusals);
            if protocol == 2 {
                found.forced.peers = found.forced.addresses.iter().cloned().map(force::PeersEntry::Address).collect();
            }
        }
        Some(ConsulWay::Returned) => {
            needs.clone_from(&params.force.lost);
            found.advice = quorum::Advice { lost: needs.clone(), ..quorum::advise(&cluster(servers)) };
            (found.forced, targets.force) = given_up::recall(servers, &needs);
        }
        Some(ConsulWay::Fence) => {
            (found.advice, found.late) =
                fence::judge(&PRODUCT, cluster(servers), &answers.fence, context, earlier, &mut refusals);
            if let Some((survivor, back)) = servers.named(earlier.newest()).zip(servers.named(context.subject.as_ref()))
            {
                found.late.name.clone_from(&back.own.node_name);
                found.late.commands = outputs::commands(survivor, &found.late);
            }
            refusals.extend(answers.unhealthy.clone().filter(|_| found.late.due && refusals.is_empty()));
        }
    }
    refusals.append(&answers.refusals);
    // a restore through the leader stops nobody
    if targets.restore.leading.is_none() {
        refusals.append(&answers.next_start);
    }
    let work = safety_copy::RoomNeeds {
        product: &PRODUCT,
        params: &params.force.copy,
        restarted: &restarted,
        run: &context.run,
    };
    found.safety_copies = answers.sizes.plan(servers, &work, &targets.force.to_back_up, &mut refusals);
    found.forced.kib = answers.sizes.kib(targets.force.newest.as_ref());
    Inspection { servers: Vec::new(), cluster: found, targets, refusals, needs, ..Inspection::default() }
}
