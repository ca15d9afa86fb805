//! A restart of running servers, one by one: its order, its guards, and the findings that call for it. Pure.

use serde::Serialize;

use super::{ProductNames, RaftServer, compare, those};
use crate::cause::Cause;
use crate::findings::Findings;
use crate::raft::refusals::{CannotRoll, NeverRolls, WouldNotStart};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionContext;
use crate::trouble::VAGUE;
use refloat_quorum::{Advice, HostSet, LogKind, ProcessState, ServerRole, ServingState};

/// The age below which a server without an answer may still be starting.
const START_SECONDS: u64 = 600;

pub const REASONS: [&[ListedReason]; 3] = [CannotRoll::ALL, NeverRolls::ALL, WouldNotStart::ALL];

/// The servers of a restart, in its order.
#[derive(Clone, Debug, Default, Serialize)]
pub struct RestartTargets {
    /// The servers of a restart that the quorum does not count on. They go first.
    pub sick: HostSet,
    /// The others, without the leader.
    pub followers: HostSet,
    /// The leader, if it is restarted. It goes last.
    pub last: HostSet,
}

impl RestartTargets {
    pub fn all(&self) -> HostSet {
        self.sick.union(&self.followers).union(&self.last)
    }
}

/// Plans the restart of `only`, or of all servers if that is empty.
pub fn plan<D>(
    product: &'static ProductNames,
    servers: &[RaftServer<D>],
    advice: &Advice,
    only: &HostSet,
    refusals: &mut Refusals,
) -> RestartTargets {
    let are = &advice.are;
    let chosen =
        those(servers, |server| if only.is_empty() { !server.is_in(&are.outsiders) } else { server.is_in(only) });
    let such = |holds: &dyn Fn(&RaftServer<D>) -> bool| those(servers, |server| server.is_in(&chosen) && holds(server));
    refusals.on(chosen.intersection(&are.outsiders), CannotRoll::Outsider);
    refusals.on(such(&|server| server.pod.pod_state.is_some()), NeverRolls::InPods);
    refusals.on(chosen.intersection(&are.silent), CannotRoll::Silent);
    refusals.on(such(&|server| server.state == ProcessState::Stopped), CannotRoll::Stopped { product });
    refusals.on(such(&|server| server.profile.trouble.loading.is_some()), CannotRoll::Starting);
    let lacks_files = |server: &RaftServer<D>| {
        let has_fault = [Cause::NOT_MOUNTED, Cause::FILE_ACCESS, Cause::DAMAGED]
            .into_iter()
            .any(|cause| server.has_obstacle(cause));
        has_fault || server.full || server.has_data == Some(false) || server.log.state == Some(LogKind::Damaged)
    };
    refusals.on(such(&|server| server.state != ProcessState::Stopped && lacks_files(server)), CannotRoll::NoFiles);
    refusals.on(such(&|server| server.has_peers_json == Some(true)), CannotRoll::PeersFile);
    refusals.when(are.leaders.len() > 1, CannotRoll::TwoLeaders);

    let working = those(servers, |server| server.serves != Some(ServingState::Hung))
        .intersection(&are.working)
        .intersection(&are.voters);
    let last = chosen.intersection(&are.leaders);
    let targets = RestartTargets {
        sick: chosen.without(&working).without(&last),
        followers: chosen.intersection(&working).without(&last),
        last,
    };
    if !are.with_leader.is_empty() {
        let mut voters = advice.members.iter().filter(|member| member.voter).count();
        let meant_to_vote = those(servers, |server| server.role == ServerRole::Server);
        let mut voting = working;
        let mut needed = HostSet::new();
        for name in &targets.all() {
            if voting.iter().filter(|other| *other != name).count() <= voters / 2 {
                needed.insert(name.clone());
            }
            // it comes back with a vote, also if autopilot has taken that away
            if meant_to_vote.contains(name) {
                voters += usize::from(!are.voters.contains(name));
                voting.insert(name.clone());
            }
        }
        if (1..3).contains(&voters) {
            refusals.on(needed, NeverRolls::TooFew { voters });
        } else {
            refusals.on(needed, CannotRoll::Quorum);
        }
    }
    targets
}

/// The sick servers that a restart may mend, if no other way is advised: one has run out of files, has not read its
/// changed files, or has long run and hangs beside a leader.
pub fn due<D>(product: &'static ProductNames, servers: &[RaftServer<D>], advice: &Advice, found: &Findings) -> HostSet {
    let is_vague = |server: &RaftServer<D>| {
        let mut causes = VAGUE.into_iter().filter(|cause| *cause != Cause::REQUESTS_HANG);
        causes.any(|cause| server.is_in(&found.hosts(cause)) || cause == Cause::ELECTION && found.has(cause))
    };
    let may_help = |server: &RaftServer<D>| {
        let hangs =
            advice.leads && server.is_in(&found.hosts(Cause::NO_ANSWER)) && server.age_seconds > Some(START_SECONDS);
        hangs || server.profile.traits.full_limit().is_some() || server.profile.traits.unread_files().next().is_some()
    };
    let runs = |server: &RaftServer<D>| {
        compare::is_sick(server) && server.state != ProcessState::Stopped && server.obstacle.is_none()
    };
    let is_alone = [&advice.start, &advice.force, &advice.restore].iter().all(|way| way.hosts.is_empty());
    let due = those(servers, |server| is_alone && runs(server) && is_vague(server) && may_help(server));
    // a restart that would be refused is no finding of its own
    let mut refusals = Refusals::default();
    plan(product, servers, advice, &due, &mut refusals);
    due.only_if(refusals.is_empty())
}

/// The servers that an inspection is about: its own host in a step on each server, or else those that were named.
pub fn chosen(only: &HostSet, context: &InspectionContext) -> HostSet {
    context.subject.as_ref().map_or_else(|| only.clone(), |host| HostSet::of([host]))
}

/// Whether a way may stop this server and start it again. That is each but the `lost`, or for a restart the chosen.
pub fn may_restart(name: &str, only: Option<&HostSet>, lost: &HostSet, context: &InspectionContext) -> bool {
    let chosen = only.map(|only| chosen(only, context)).unwrap_or_default();
    let has = |hosts: &HostSet| hosts.iter().any(|host| host == name);
    !has(lost) && (chosen.is_empty() || has(&chosen))
}
