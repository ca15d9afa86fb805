//! The verdict and the targets of a way. A run and a survey both call [`plan`].

use super::model::{PRODUCT, VaultParams, VaultTargets, VaultWay};
use super::server::{VaultServers, cluster};
use super::{Vault, ways};
use crate::proposal;
use crate::raft::earlier::EarlierInspection;
use crate::raft::refusals::{CannotEnter, CannotFence, NeedsItsVote, NoRoom, NotGivenUp, WouldNotStart};
use crate::raft::{fence, force, given_up, restart, safety_copy};
use crate::refusal::{ListedReason, Refusals};
use crate::system::{Inspection, InspectionContext};
use crate::vault::outputs::VaultOutputs;
use crate::vault::refusals::{
    CannotForceVault, CannotGiveUpVault, CannotRejoinVault, CannotRemoveVault, CannotRestartVault, CannotRestoreVault,
    CannotUnsealVault, UnsupportedVault, VaultDataOutOfReach, VaultNeedsNoJoin, VaultNeedsNoMove, VaultSealMigrates,
    VaultWouldLead,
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

pub(super) fn reasons(way: VaultWay) -> Vec<&'static [ListedReason]> {
    let own = match way {
        VaultWay::Fence => {
            return vec![
                NeedsItsVote::ALL,
                CannotFence::ALL,
                crate::raft::refusals::RecoveryOverrun::ALL,
                VaultDataOutOfReach::ALL,
            ];
        }
        VaultWay::Settings => Vec::new(),
        VaultWay::Returned => vec![NotGivenUp::ALL],
        VaultWay::Start => vec![CannotUnsealVault::ALL, NoRoom::ALL],
        VaultWay::Restart => [&restart::REASONS[..], &[CannotRestartVault::ALL]].concat(),
        VaultWay::Readdress => vec![VaultNeedsNoMove::ALL, CannotRestartVault::ALL, NoRoom::ALL, WouldNotStart::ALL],
        VaultWay::Rejoin => vec![
            VaultNeedsNoJoin::ALL,
            CannotRejoinVault::ALL,
            CannotRestartVault::ALL,
            CannotEnter::ALL,
            VaultWouldLead::ALL,
        ],
        VaultWay::Remove => vec![CannotRemoveVault::ALL],
        VaultWay::Force => {
            [&force::REASONS[..], &[CannotGiveUpVault::ALL, CannotRestartVault::ALL, CannotForceVault::ALL]].concat()
        }
        VaultWay::Restore => {
            vec![
                CannotRestoreVault::ALL,
                CannotGiveUpVault::ALL,
                CannotRestartVault::ALL,
                CannotEnter::ALL,
                VaultWouldLead::ALL,
                WouldNotStart::ALL,
            ]
        }
    };
    [own, vec![UnsupportedVault::ALL, VaultSealMigrates::ALL]].concat()
}

pub(super) fn advise(servers: &VaultServers, way: Option<VaultWay>, params: &VaultParams) -> Advice {
    let only = Some(params.only.clone()).filter(|only| !only.is_empty() && way != Some(VaultWay::Restart));
    let lost = (way == Some(VaultWay::Force)).then(|| params.force.lost.clone());
    quorum::advise(&quorum::ClusterReading { only, lost, ..cluster(servers) })
}

/// The picture, without the outputs of each server.
pub(super) fn plan(
    servers: &VaultServers,
    answers: &Answers,
    way: Option<VaultWay>,
    params: &VaultParams,
    context: &InspectionContext,
    earlier: &EarlierInspection,
) -> Inspection<Vault> {
    let advice = if way == Some(VaultWay::Settings) { Advice::default() } else { advise(servers, way, params) };
    let threshold = servers.iter().find_map(|it| it.own.seal_status.t.filter(|keys| *keys > 0));
    let found = VaultOutputs {
        advice: advice.clone(),
        overview: crate::vault::words::overview(servers),
        threshold,
        ..VaultOutputs::default()
    };
    let targets = VaultTargets { up: servers.reachable(), ..VaultTargets::default() };
    let mut plan = ways::Plan { servers, params, advice: &advice, found, targets, refusals: Refusals::default() };
    match way {
        Some(VaultWay::Settings) if params.will_change => plan.supported(params.needs_raft),
        None | Some(VaultWay::Settings | VaultWay::Fence) => {}
        Some(way) => plan.supported(way != VaultWay::Start),
    }
    match way {
        None | Some(VaultWay::Settings) => {}
        Some(VaultWay::Force) => plan.force(&answers.force, &context.run),
        Some(VaultWay::Restore) => {
            plan.restore(answers.is_copy);
            plan.found.forced.note = given_up::after_restore(servers, &plan.targets.restore.restored);
        }
        Some(VaultWay::Returned) => {
            plan.found.advice.lost.clone_from(&params.force.lost);
            (plan.found.forced, plan.targets.force) = given_up::recall(servers, &params.force.lost);
        }
        Some(VaultWay::Fence) => plan.fence(&answers.fence, context, earlier),
        Some(_) if !plan.refusals.is_empty() => plan.found.needless = proposal::unjudged(advice.state, &plan.refusals),
        Some(VaultWay::Start) => plan.start(),
        Some(VaultWay::Restart) => plan.roll(context),
        Some(VaultWay::Readdress) => plan.readdress(),
        Some(VaultWay::Rejoin) => plan.rejoin(),
        Some(VaultWay::Remove) => plan.remove(),
    }
    let ways::Plan { mut found, targets, mut refusals, .. } = plan;
    refusals.append(&answers.next_start.among(&targets.waking.union(&targets.restore.restored)));
    let restarted = targets.waking.only_if(!matches!(way, Some(VaultWay::Start | VaultWay::Restart)));
    let work = safety_copy::RoomNeeds {
        product: &PRODUCT,
        params: &params.force.copy,
        restarted: &restarted,
        run: &context.run,
    };
    found.safety_copies = answers.sizes.plan(servers, &work, &targets.force.to_back_up, &mut refusals);
    found.forced.kib = answers.sizes.kib(targets.force.newest.as_ref());
    let needs = targets
        .waking
        .only_if(way == Some(VaultWay::Force))
        .union(&params.only.only_if(way == Some(VaultWay::Restart)));
    let mut deferred = found.needless.clone();
    deferred.append(&found.forced.needless);
    deferred.append(&found.late.hidden);
    Inspection { servers: Vec::new(), cluster: found, targets, refusals, deferred, needs, ..Inspection::default() }
}
