//! The verdict and the targets of a way. A run and a survey both call [`plan`].

use super::model::{NomadParams, NomadServer, NomadServers, NomadTargets, NomadWay, PRODUCT};
use super::ways::Plan;
use super::{Nomad, Read, snapshot, survey};
use crate::nomad::outputs::{self, NomadMoreOutputs, NomadOutputs};
use crate::nomad::refusals::{
    CannotAddNomad, CannotChangeNomad, CannotJoinNomad, CannotLeaveNomad, CannotRejoinNomad, CannotRemoveNomad,
    CannotRestartNomad, CannotRestoreNomad, CannotRunNomad, CannotStartNomad, NoNomadLeader, NomadPartition,
    UnfitNomadToken, UnplacedNomad, UnsupportedNomad, WrongRegion,
};
use crate::raft::earlier::EarlierInspection;
use crate::raft::force::ForcedQuorum;
use crate::raft::refusals::{
    CannotEnter, CannotFence, NeedsItsVote, NoRoom, NotGivenUp, StrangerMayJoin, WouldNotStart,
};
use crate::raft::{compare, fence, force, given_up, restart, safety_copy, seed};
use crate::refusal::{ListedReason, Refusals};
use crate::system::{Inspection, InspectionContext};
use refloat_quorum::{self as quorum, Advice, HostSet};

/// The answers that only the run of a way asks for.
#[derive(Default)]
pub struct Answers {
    pub force: force::ForceAnswers,
    pub sizes: safety_copy::DataSizes,
    pub fence: fence::FenceAnswers,
    pub joins: seed::JoinLists,
    pub unhealthy: Option<NeedsItsVote>,
    pub left: Option<Vec<snapshot::NomadRemains>>,
    /// The reasons against a stop of the servers.
    pub next_start: Refusals,
}

pub(super) fn reasons(way: NomadWay) -> Vec<&'static [ListedReason]> {
    let joining = [CannotRunNomad::ALL, CannotJoinNomad::ALL, NomadPartition::ALL, UnfitNomadToken::ALL];
    let own = match way {
        NomadWay::Settings => return vec![WrongRegion::ALL],
        NomadWay::Returned => vec![NotGivenUp::ALL, UnfitNomadToken::ALL],
        NomadWay::Proof => vec![NoNomadLeader::ALL, UnfitNomadToken::ALL],
        NomadWay::Ask => joining.into(),
        NomadWay::Start => vec![CannotStartNomad::ALL, NoRoom::ALL],
        NomadWay::Add => [&[NoNomadLeader::ALL, CannotAddNomad::ALL, CannotEnter::ALL], &joining[..]].concat(),
        NomadWay::Rejoin => {
            [[NoNomadLeader::ALL, CannotRejoinNomad::ALL, CannotEnter::ALL, NoRoom::ALL], joining].concat()
        }
        NomadWay::Restart => [&restart::REASONS[..], &[UnfitNomadToken::ALL]].concat(),
        NomadWay::Remove => vec![NoNomadLeader::ALL, CannotRemoveNomad::ALL, UnfitNomadToken::ALL],
        NomadWay::Readdress => {
            vec![
                CannotRunNomad::ALL,
                CannotRestartNomad::ALL,
                UnplacedNomad::ALL,
                NoRoom::ALL,
                UnfitNomadToken::ALL,
                WouldNotStart::ALL,
            ]
        }
        NomadWay::Force => {
            [&force::REASONS[..], &[CannotRunNomad::ALL, CannotRestartNomad::ALL, UnfitNomadToken::ALL]].concat()
        }
        NomadWay::Fence => vec![NeedsItsVote::ALL, CannotFence::ALL, CannotLeaveNomad::ALL],
        NomadWay::Restore => {
            vec![
                CannotRestoreNomad::ALL,
                StrangerMayJoin::ALL,
                CannotRunNomad::ALL,
                UnplacedNomad::ALL,
                NomadPartition::ALL,
                CannotEnter::ALL,
                WouldNotStart::ALL,
            ]
        }
    };
    [own, vec![CannotChangeNomad::ALL, UnsupportedNomad::ALL]].concat()
}

pub(super) fn advise_force(servers: &NomadServers, params: &NomadParams) -> Advice {
    quorum::advise(&quorum::ClusterReading { lost: Some(params.force.lost.clone()), ..servers.cluster(&PRODUCT) })
}

/// The picture, without the outputs of each server.
pub(super) fn plan(
    Read { servers: all, region, answers }: &Read,
    way: Option<NomadWay>,
    params: &NomadParams,
    context: &InspectionContext,
    earlier: &EarlierInspection,
) -> Inspection<Nomad> {
    let mut found = NomadOutputs { region: region.clone(), ..NomadOutputs::default() };
    let mut refuse = Refusals::default();
    let paused = &earlier.targets.paused;
    let cluster = survey::cluster(all);
    match way {
        Some(NomadWay::Settings) => {}
        Some(NomadWay::Returned) => {
            found.advice = Advice { lost: params.force.lost.clone(), ..quorum::advise(&cluster) }
        }
        Some(NomadWay::Force) => found.advice = advise_force(all, params),
        Some(NomadWay::Fence) => {
            (found.advice, found.late) = fence::judge(&PRODUCT, cluster, &answers.fence, context, earlier, &mut refuse);
        }
        Some(NomadWay::Start) => {
            found.advice = quorum::advise(&quorum::ClusterReading {
                only: Some(params.named.union(paused)),
                can_ask: false,
                ..cluster
            });
        }
        _ => found.advice = quorum::advise(&cluster),
    }
    let advice = &found.advice;
    let own = all.names().without(&advice.are.outsiders);
    let voters = all.iter().filter(|it| it.is_in(&own) && !it.is_in(&advice.are.silent) && !it.own.config.observer);
    let founder = voters.min_by_key(|it| !it.own.bootstraps).map(|it| &it.name);
    let leading = answers.left.as_ref().and_then(|left| snapshot::leading(all, left, advice));
    let guide =
        if matches!(way, None | Some(NomadWay::Restore)) { leading.or(founder) } else { advice.newest.as_ref() };
    let (awaited, following) = (params.named.clone(), advice.are.with_leader.clone());
    let targets = NomadTargets { guide: guide.cloned(), awaited, following, ..NomadTargets::default() };

    let mut plan = Plan { all, params, advice, targets, refuse };
    if !matches!(way, None | Some(NomadWay::Settings | NomadWay::Fence)) {
        plan.can_change(&own, way != Some(NomadWay::Restore));
    }
    let entering = match way {
        Some(NomadWay::Add | NomadWay::Rejoin) => &params.named[..],
        Some(NomadWay::Restore) if leading.is_none() => &own,
        _ => &[],
    };
    plan.refuse.append(&compare::refusals(all.iter().map(|it| &it.reading), entering));
    match way {
        Some(NomadWay::Settings) => {
            plan.refuse.when(!params.mixed && all.iter().any(|it| it.own.other_region.is_some()), WrongRegion::Mixed);
        }
        Some(NomadWay::Force) => {
            plan.reads_peers(own.without(&params.force.lost), &own);
            let asked = ForcedQuorum {
                product: &PRODUCT,
                servers: all,
                advice,
                params: &params.force,
                cluster: region.as_deref(),
                run: &context.run,
            };
            (found.forced, plan.targets.force) = asked.judge(&answers.force, &mut plan.refuse);
            plan.targets.guide.clone_from(&plan.targets.force.newest);
        }
        Some(NomadWay::Fence) if found.late.due => {
            plan.refuse.extend(answers.unhealthy.clone().filter(|_| plan.refuse.is_empty()));
            if let Some(back) = all.named(context.subject.as_ref()) {
                can_leave(&mut plan, back);
                found.late.name.clone_from(&back.own.node_name);
            }
            found.late.commands = outputs::commands(all.named(earlier.newest()), &found.late);
        }
        Some(NomadWay::Returned) => {
            (found.forced, plan.targets.force) = given_up::recall(all, &params.force.lost);
        }
        None | Some(NomadWay::Fence) => {}
        Some(NomadWay::Restore) => {
            let mut with_data = HostSet::new();
            if let Some(leader) = leading {
                plan.targets.awaited = advice.are.with_leader.clone();
                plan.targets.restore = seed::RestoreTargets::through(leader, advice.are.with_leader.clone());
            } else {
                with_data = plan.restore();
                plan.refuse.append(&answers.joins.refusals);
            }
            found.forced.note = given_up::after_restore(all, &plan.targets.restore.restored);
            found.more = answers.left.as_ref().map(|left| {
                NomadMoreOutputs::Restore(snapshot::judge(&mut plan, &with_data, left, &answers.joins, context))
            });
        }
        Some(NomadWay::Restart) => {
            let only = restart::chosen(&params.only, context);
            plan.targets.restart = restart::plan(&PRODUCT, all, advice, &only, &mut plan.refuse);
            plan.targets.awaited = plan.targets.restart.all();
        }
        Some(way) => found.more = plan.mild(way, paused),
    }

    let Plan { targets, refuse: mut refusals, .. } = plan;
    // a restore through the leader stops nobody
    if targets.restore.leading.is_none() {
        refusals.append(&answers.next_start.among(&targets.awaited));
    }
    let restarted = targets.awaited.only_if(matches!(way, Some(NomadWay::Readdress | NomadWay::Force)));
    let work = safety_copy::RoomNeeds {
        product: &PRODUCT,
        params: &params.force.copy,
        restarted: &restarted,
        run: &context.run,
    };
    found.safety_copies = answers.sizes.plan(all, &work, &targets.force.to_back_up, &mut refusals);
    found.forced.kib = answers.sizes.kib(targets.force.newest.as_ref());
    found.client = outputs::client(all.named(targets.guide.as_ref()));
    let needs = targets
        .awaited
        .only_if(way == Some(NomadWay::Force))
        .union(&params.only.only_if(way == Some(NomadWay::Restart)));
    Inspection { servers: Vec::new(), cluster: found, targets, refusals, needs, ..Inspection::default() }
}

/// Refuses unless a returned server can be stopped, and taken out of Raft.
fn can_leave(plan: &mut Plan<'_>, back: &NomadServer) {
    plan.refuse.when(plan.advice.members.is_empty(), CannotLeaveNomad::MembersUnread);
    plan.can_change(std::slice::from_ref(&back.name), false);
    let unread = back.settings_error.clone().filter(|_| !back.own.is_server);
    plan.refuse.extend(unread.map(|why| CannotLeaveNomad::SettingsUnread { host: back.name.clone(), why }));
    plan.refuse.of_host(
        &back.name,
        back.own.id_error.clone().filter(|_| !back.running).map(|why| CannotChangeNomad::IdUnknown { why }),
    );
}
