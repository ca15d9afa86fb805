//! The verdict and the targets of a way. A run and a survey both call [`plan`].

use super::model::{Details, PRODUCT, Params, Servers, Targets, Way, cluster};
use super::{Consul, guards, restore, ways};
use crate::consul::outputs::{self, Cluster};
use crate::consul::refusals::{
    CannotAdd, CannotChange, CannotJoin, CannotRejoin, CannotRemove, CannotRestart, CannotRestore, CannotStart, Mute,
    NoDatacenter, NoLogin, NoMembers, NotRead, WouldLead, WrongCluster,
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

pub(super) fn reasons(way: Way) -> Vec<&'static [ListedReason]> {
    let own = match way {
        Way::Answer => return vec![NotRead::ALL],
        Way::Start => return vec![CannotStart::ALL, NoDatacenter::ALL, NoRoom::ALL, NotRead::ALL],
        Way::Fence => return vec![NeedsItsVote::ALL, CannotFence::ALL],
        Way::Settings | Way::Ask => vec![CannotChange::ALL],
        Way::Change => vec![CannotChange::ALL, NoRoom::ALL, WouldNotStart::ALL],
        Way::Add => vec![CannotAdd::ALL, WouldLead::ALL, CannotChange::ALL, NoDatacenter::ALL],
        Way::Join => vec![CannotJoin::ALL],
        Way::Returned => vec![NotGivenUp::ALL],
        Way::Restart => restart::REASONS.into(),
        Way::Remove => vec![CannotRemove::ALL, NoMembers::ALL, NoDatacenter::ALL],
        Way::Restore => {
            vec![
                CannotRestore::ALL,
                StrangerMayJoin::ALL,
                WouldLead::ALL,
                Mute::ALL,
                CannotChange::ALL,
                NoDatacenter::ALL,
                WouldNotStart::ALL,
            ]
        }
        Way::Rejoin => vec![
            CannotRejoin::ALL,
            WouldLead::ALL,
            CannotEnter::ALL,
            CannotChange::ALL,
            NoRoom::ALL,
            NoMembers::ALL,
            NoDatacenter::ALL,
        ],
        Way::Force => [&force::REASONS[..], &[CannotRestart::ALL, Mute::ALL, NoDatacenter::ALL]].concat(),
    };
    [own, vec![WrongCluster::ALL, NoLogin::ALL]].concat()
}

/// The picture, without the outputs of each server.
pub(super) fn plan(
    servers: &Servers,
    answers: &Answers,
    way: Option<Way>,
    params: &Params,
    context: &InspectionContext,
    earlier: &EarlierInspection<Details>,
) -> Inspection<Consul> {
    let mut found = Cluster::of(servers, params);
    let mut targets = Targets::of(servers, params);
    let mut refusals = Refusals::default();
    let mut needs = params.changed.union(&params.new).union(&params.left);
    let mut restarted = HostSet::new();
    guards::settings(servers, params, way, &mut refusals);
    match way {
        None | Some(Way::Settings) => {}
        Some(Way::Change) => {
            restarted = servers.names();
            targets.force.to_back_up = servers.names();
        }
        Some(Way::Add) => guards::add(servers, params, &targets, &mut refusals),
        Some(Way::Join) => {
            needs.clone_from(&params.agents);
            guards::join(servers, params, &targets, &mut refusals);
        }
        Some(Way::Restart) => {
            found.advice = quorum::advise(&cluster(servers));
            let only = restart::chosen(&params.only, context);
            targets.restart = restart::plan(&PRODUCT, servers, &found.advice, &only, &mut refusals);
            needs.clone_from(&params.only);
        }
        Some(Way::Remove) => guards::remove(servers, params, &targets, &mut found, &mut refusals),
        Some(Way::Restore) => {
            found.seed = restore::plan(servers, answers, params, context, &mut targets, &mut refusals);
            needs.clone_from(&targets.restore.restored);
            found.forced.note = given_up::after_restore(servers, &needs);
        }
        Some(Way::Ask) => ways::ask(servers, params, &mut found, &mut targets),
        Some(Way::Answer) => found.answer = servers.named(context.subject.as_ref()).map(|it| it.reading.clone()),
        Some(Way::Start) => ways::start(servers, params, &earlier.targets, &mut found, &mut targets, &mut refusals),
        Some(Way::Rejoin) => {
            needs.clone_from(&params.failed);
            ways::rejoin(servers, params, &mut found, &mut targets, &mut refusals);
        }
        Some(Way::Force) => {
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
        Some(Way::Returned) => {
            needs.clone_from(&params.force.lost);
            found.advice = quorum::Advice { lost: needs.clone(), ..quorum::advise(&cluster(servers)) };
            (found.forced, targets.force) = given_up::recall(servers, &needs);
        }
        Some(Way::Fence) => {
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
