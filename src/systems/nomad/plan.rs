//! The verdict and the targets of a way. A run and a survey both call [`plan`].

use super::model::{PRODUCT, Params, Server, Servers, Targets, Way};
use super::ways::Plan;
use super::{Nomad, Read, snapshot, survey};
use crate::nomad::outputs::{self, Cluster, More};
use crate::nomad::refusals::{
    CannotAdd, CannotChange, CannotJoin, CannotLeave, CannotRejoin, CannotRemove, CannotRestart, CannotRestore,
    CannotRun, CannotStart, NoLeader, NoLogin, Partition, Unplaced, Unsupported, WrongCluster,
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
    pub left: Option<Vec<snapshot::Left>>,
    /// The reasons against a stop of the servers.
    pub next_start: Refusals,
}

pub(super) fn reasons(way: Way) -> Vec<&'static [ListedReason]> {
    let joining = [CannotRun::ALL, CannotJoin::ALL, Partition::ALL, NoLogin::ALL];
    let own = match way {
        Way::Settings => return vec![WrongCluster::ALL],
        Way::Returned => vec![NotGivenUp::ALL, NoLogin::ALL],
        Way::Proof => vec![NoLeader::ALL, NoLogin::ALL],
        Way::Ask => joining.into(),
        Way::Start => vec![CannotStart::ALL, NoRoom::ALL],
        Way::Add => [&[NoLeader::ALL, CannotAdd::ALL, CannotEnter::ALL], &joining[..]].concat(),
        Way::Rejoin => [[NoLeader::ALL, CannotRejoin::ALL, CannotEnter::ALL, NoRoom::ALL], joining].concat(),
        Way::Restart => [&restart::REASONS[..], &[NoLogin::ALL]].concat(),
        Way::Remove => vec![NoLeader::ALL, CannotRemove::ALL, NoLogin::ALL],
        Way::Readdress => {
            vec![CannotRun::ALL, CannotRestart::ALL, Unplaced::ALL, NoRoom::ALL, NoLogin::ALL, WouldNotStart::ALL]
        }
        Way::Force => [&force::REASONS[..], &[CannotRun::ALL, CannotRestart::ALL, NoLogin::ALL]].concat(),
        Way::Fence => vec![NeedsItsVote::ALL, CannotFence::ALL, CannotLeave::ALL],
        Way::Restore => {
            vec![
                CannotRestore::ALL,
                StrangerMayJoin::ALL,
                CannotRun::ALL,
                Unplaced::ALL,
                Partition::ALL,
                CannotEnter::ALL,
                WouldNotStart::ALL,
            ]
        }
    };
    [own, vec![CannotChange::ALL, Unsupported::ALL]].concat()
}

pub(super) fn advise_force(servers: &Servers, params: &Params) -> Advice {
    quorum::advise(&quorum::ClusterReading { lost: Some(params.force.lost.clone()), ..servers.cluster(&PRODUCT) })
}

/// The picture, without the outputs of each server.
pub(super) fn plan(
    Read { servers: all, region, answers }: &Read,
    way: Option<Way>,
    params: &Params,
    context: &InspectionContext,
    earlier: &EarlierInspection,
) -> Inspection<Nomad> {
    let mut found = Cluster { region: region.clone(), ..Cluster::default() };
    let mut refuse = Refusals::default();
    let paused = &earlier.targets.paused;
    let cluster = survey::cluster(all);
    match way {
        Some(Way::Settings) => {}
        Some(Way::Returned) => found.advice = Advice { lost: params.force.lost.clone(), ..quorum::advise(&cluster) },
        Some(Way::Force) => found.advice = advise_force(all, params),
        Some(Way::Fence) => {
            (found.advice, found.late) = fence::judge(&PRODUCT, cluster, &answers.fence, context, earlier, &mut refuse);
        }
        Some(Way::Start) => {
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
    let guide = if matches!(way, None | Some(Way::Restore)) { leading.or(founder) } else { advice.newest.as_ref() };
    let (awaited, following) = (params.named.clone(), advice.are.with_leader.clone());
    let targets = Targets { guide: guide.cloned(), awaited, following, ..Targets::default() };

    let mut plan = Plan { all, params, advice, targets, refuse };
    if !matches!(way, None | Some(Way::Settings | Way::Fence)) {
        plan.can_change(&own, way != Some(Way::Restore));
    }
    let entering = match way {
        Some(Way::Add | Way::Rejoin) => &params.named[..],
        Some(Way::Restore) if leading.is_none() => &own,
        _ => &[],
    };
    plan.refuse.append(&compare::refusals(all.iter().map(|it| &it.reading), entering));
    match way {
        Some(Way::Settings) => {
            plan.refuse.when(!params.mixed && all.iter().any(|it| it.own.other_region.is_some()), WrongCluster::Mixed);
        }
        Some(Way::Force) => {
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
        Some(Way::Fence) if found.late.due => {
            plan.refuse.extend(answers.unhealthy.clone().filter(|_| plan.refuse.is_empty()));
            if let Some(back) = all.named(context.subject.as_ref()) {
                can_leave(&mut plan, back);
                found.late.name.clone_from(&back.own.node_name);
            }
            found.late.commands = outputs::commands(all.named(earlier.newest()), &found.late);
        }
        Some(Way::Returned) => {
            (found.forced, plan.targets.force) = given_up::recall(all, &params.force.lost);
        }
        None | Some(Way::Fence) => {}
        Some(Way::Restore) => {
            let mut with_data = HostSet::new();
            if let Some(leader) = leading {
                plan.targets.awaited = advice.are.with_leader.clone();
                plan.targets.restore = seed::RestoreTargets::through(leader, advice.are.with_leader.clone());
            } else {
                with_data = plan.restore();
                plan.refuse.append(&answers.joins.refusals);
            }
            found.forced.note = given_up::after_restore(all, &plan.targets.restore.restored);
            found.more = answers
                .left
                .as_ref()
                .map(|left| More::Restore(snapshot::judge(&mut plan, &with_data, left, &answers.joins, context)));
        }
        Some(Way::Restart) => {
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
    let restarted = targets.awaited.only_if(matches!(way, Some(Way::Readdress | Way::Force)));
    let work = safety_copy::RoomNeeds {
        product: &PRODUCT,
        params: &params.force.copy,
        restarted: &restarted,
        run: &context.run,
    };
    found.safety_copies = answers.sizes.plan(all, &work, &targets.force.to_back_up, &mut refusals);
    found.forced.kib = answers.sizes.kib(targets.force.newest.as_ref());
    found.client = outputs::client(all.named(targets.guide.as_ref()));
    let needs = targets.awaited.only_if(way == Some(Way::Force)).union(&params.only.only_if(way == Some(Way::Restart)));
    Inspection { servers: Vec::new(), cluster: found, targets, refusals, needs, ..Inspection::default() }
}

/// Refuses unless a returned server can be stopped, and taken out of Raft.
fn can_leave(plan: &mut Plan<'_>, back: &Server) {
    plan.refuse.when(plan.advice.members.is_empty(), CannotLeave::MembersUnread);
    plan.can_change(std::slice::from_ref(&back.name), false);
    let unread = back.settings_error.clone().filter(|_| !back.own.is_server);
    plan.refuse.extend(unread.map(|why| CannotLeave::SettingsUnread { host: back.name.clone(), why }));
    plan.refuse.of_host(
        &back.name,
        back.own.id_error.clone().filter(|_| !back.running).map(|why| CannotChange::IdUnknown { why }),
    );
}
