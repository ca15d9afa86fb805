//! The verdict and the targets of a way. A run and a survey both call [`plan`].

use super::model::{PRODUCT, Params, Targets, Way};
use super::server::{Servers, cluster};
use super::{Vault, ways};
use crate::proposal;
use crate::raft::earlier::EarlierInspection;
use crate::raft::refusals::{CannotEnter, CannotFence, NeedsItsVote, NoRoom, NotGivenUp, WouldNotStart};
use crate::raft::{fence, force, given_up, restart, safety_copy};
use crate::refusal::{ListedReason, Refusals};
use crate::system::{Inspection, InspectionContext};
use crate::vault::outputs::Cluster;
use crate::vault::refusals::{
    CannotGiveUp, CannotRejoin, CannotRemove, CannotRestart, CannotRestore, CannotStart, Migrating, NeedsNoJoin,
    NeedsNoMove, NoCopy, OutOfReach, Unsupported, WouldLead,
};
use refloat_quorum::{self as quorum, Advice};

/// The answers that only the run of a way asks for.
#[derive(Default)]
pub struct Answers {
    pub force: force::ForceAnswers,
    pub sizes: safety_copy::DataSizes,
    pub fence: fence::FenceAnswers,
    /// Whether the source of a restore is a kept copy, which no running Vault takes.
    pub is_copy: bool,
    /// The reasons against a stop of the servers.
    pub next_start: Refusals,
}

pub(super) fn reasons(way: Way) -> Vec<&'static [ListedReason]> {
    let own = match way {
        Way::Fence => {
            return vec![
                NeedsItsVote::ALL,
                CannotFence::ALL,
                crate::raft::refusals::RecoveryOverrun::ALL,
                OutOfReach::ALL,
            ];
        }
        Way::Settings => Vec::new(),
        Way::Returned => vec![NotGivenUp::ALL],
        Way::Start => vec![CannotStart::ALL, NoRoom::ALL],
        Way::Restart => [&restart::REASONS[..], &[CannotRestart::ALL]].concat(),
        Way::Readdress => vec![NeedsNoMove::ALL, CannotRestart::ALL, NoRoom::ALL, WouldNotStart::ALL],
        Way::Rejoin => vec![NeedsNoJoin::ALL, CannotRejoin::ALL, CannotRestart::ALL, CannotEnter::ALL, WouldLead::ALL],
        Way::Remove => vec![CannotRemove::ALL],
        Way::Force => [&force::REASONS[..], &[CannotGiveUp::ALL, CannotRestart::ALL, NoCopy::ALL]].concat(),
        Way::Restore => {
            vec![
                CannotRestore::ALL,
                CannotGiveUp::ALL,
                CannotRestart::ALL,
                CannotEnter::ALL,
                WouldLead::ALL,
                WouldNotStart::ALL,
            ]
        }
    };
    [own, vec![Unsupported::ALL, Migrating::ALL]].concat()
}

pub(super) fn advise(servers: &Servers, way: Option<Way>, params: &Params) -> Advice {
    let only = Some(params.only.clone()).filter(|only| !only.is_empty() && way != Some(Way::Restart));
    let lost = (way == Some(Way::Force)).then(|| params.force.lost.clone());
    quorum::advise(&quorum::ClusterReading { only, lost, ..cluster(servers) })
}

/// The picture, without the outputs of each server.
pub(super) fn plan(
    servers: &Servers,
    answers: &Answers,
    way: Option<Way>,
    params: &Params,
    context: &InspectionContext,
    earlier: &EarlierInspection,
) -> Inspection<Vault> {
    let advice = if way == Some(Way::Settings) { Advice::default() } else { advise(servers, way, params) };
    let threshold = servers.iter().find_map(|it| it.own.seal_status.t.filter(|keys| *keys > 0));
    let found = Cluster {
        advice: advice.clone(),
        overview: crate::vault::words::overview(servers),
        threshold,
        ..Cluster::default()
    };
    let targets = Targets { up: servers.reachable(), ..Targets::default() };
    let mut plan = ways::Plan { servers, params, advice: &advice, found, targets, refusals: Refusals::default() };
    match way {
        Some(Way::Settings) if params.will_change => plan.supported(params.needs_raft),
        None | Some(Way::Settings | Way::Fence) => {}
        Some(way) => plan.supported(way != Way::Start),
    }
    match way {
        None | Some(Way::Settings) => {}
        Some(Way::Force) => plan.force(&answers.force, &context.run),
        Some(Way::Restore) => {
            plan.restore(answers.is_copy);
            plan.found.forced.note = given_up::after_restore(servers, &plan.targets.restore.restored);
        }
        Some(Way::Returned) => {
            plan.found.advice.lost.clone_from(&params.force.lost);
            (plan.found.forced, plan.targets.force) = given_up::recall(servers, &params.force.lost);
        }
        Some(Way::Fence) => plan.fence(&answers.fence, context, earlier),
        Some(_) if !plan.refusals.is_empty() => plan.found.needless = proposal::unjudged(advice.state, &plan.refusals),
        Some(Way::Start) => plan.start(),
        Some(Way::Restart) => plan.roll(context),
        Some(Way::Readdress) => plan.readdress(),
        Some(Way::Rejoin) => plan.rejoin(),
        Some(Way::Remove) => plan.remove(),
    }
    let ways::Plan { mut found, targets, mut refusals, .. } = plan;
    refusals.append(&answers.next_start.among(&targets.waking.union(&targets.restore.restored)));
    let restarted = targets.waking.only_if(!matches!(way, Some(Way::Start | Way::Restart)));
    let work = safety_copy::RoomNeeds {
        product: &PRODUCT,
        params: &params.force.copy,
        restarted: &restarted,
        run: &context.run,
    };
    found.safety_copies = answers.sizes.plan(servers, &work, &targets.force.to_back_up, &mut refusals);
    found.forced.kib = answers.sizes.kib(targets.force.newest.as_ref());
    let needs = targets.waking.only_if(way == Some(Way::Force)).union(&params.only.only_if(way == Some(Way::Restart)));
    let mut deferred = found.needless.clone();
    deferred.append(&found.forced.needless);
    deferred.append(&found.late.hidden);
    Inspection { servers: Vec::new(), cluster: found, targets, refusals, deferred, needs, ..Inspection::default() }
}
