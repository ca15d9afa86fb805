//! Gets the advice for the servers that a person has named, and makes its hosts the targets of Consul's runbooks.

use super::model::{ConsulParams, ConsulServer, ConsulServers, ConsulTargets, cluster};
use crate::address::split_place;
use crate::cause::Cause;
use crate::consul::outputs::ConsulOutputs;
use crate::consul::refusals::{CannotRejoinConsul, CannotStartConsul, ConsulWouldLead, GossipUnread, NoDatacenter};
use crate::raft::earlier::EarlierTargets;
use crate::raft::{compare, entries, those};
use crate::refusal::Refusals;
use refloat_quorum::{self as quorum, Advice, CauseCode as _, HostSet, ProcessState};

/// The copies that a start, a join or a replacement may overrule, unless the newest log is shown to have their entries. It
/// shows that only as far back as its snapshot.
pub(super) fn at_stake(servers: &ConsulServers, Advice { start, join, replace, newest, .. }: &Advice) -> HostSet {
    let newest = servers.iter().find(|it| it.is_in(newest.as_slice())).map(|it| &it.reading.log);
    let is_unproven =
        |it: &ConsulServer| newest.is_some_and(|log| log.terms.is_empty() && log.term != it.reading.log.term);
    let backup = start.backup.union(&join.backup).union(&replace.backup);
    let loses = start.loses.union(&join.loses).union(&replace.loses);
    those(servers, |it| {
        it.reading.state != ProcessState::Silent && it.is_in(&backup) && (it.is_in(&loses) || is_unproven(it))
    })
}

pub(super) fn advise_force(servers: &ConsulServers, params: &ConsulParams) -> Advice {
    // a survivor whose peers.json still waits cannot be compared, and need not be: of two, the newer one wins
    let are_two = servers.len() == params.force.lost.len() + 2;
    let lost = those(servers, |it| it.is_in(&params.force.lost) || are_two && it.has_peers_json == Some(true));
    quorum::advise(&quorum::ClusterReading { lost: Some(lost), ..cluster(servers) })
}

/// The cluster for a start of these servers. Only the next start tells whether the reason of a crash is gone.
fn starting(servers: &ConsulServers, only: HostSet) -> quorum::ClusterReading {
    let mut cluster = quorum::ClusterReading { only: Some(only), ..cluster(servers) };
    for reading in &mut cluster.servers {
        reading.obstacle.take_if(|code| code == Cause::CRASH.code());
    }
    cluster
}

pub(super) fn ask(
    servers: &ConsulServers,
    params: &ConsulParams,
    found: &mut ConsulOutputs,
    targets: &mut ConsulTargets,
) {
    found.advice = quorum::advise(&quorum::ClusterReading { can_ask: true, ..starting(servers, params.left.clone()) });
    let Advice { are, ask, .. } = &found.advice;
    targets.following = are.with_leader.clone();
    targets.paused = ask.stop.clone();
    targets.to_ask = ask.hosts.clone();
    // Consul refuses old data lest it meet a newer cluster, and without a leader there is none
    targets.too_old = those(servers, |it| it.is_in(&params.left) && it.reading.too_old && are.with_leader.is_empty());
}

pub(super) fn start(
    servers: &ConsulServers,
    params: &ConsulParams,
    EarlierTargets { paused, to_ask: asked, .. }: &EarlierTargets,
    found: &mut ConsulOutputs,
    targets: &mut ConsulTargets,
    refusals: &mut Refusals,
) {
    let left = &params.left;
    let mut now = servers.clone();
    for ConsulServer { reading, .. } in &mut now.all {
        *reading = params.answers.iter().find(|it| it.name == reading.name).unwrap_or(reading).clone();
        reading.state = if paused.contains(&reading.name) { ProcessState::Stopped } else { reading.state };
    }
    found.advice = quorum::advise(&starting(&now, left.union(paused)));
    let advice @ Advice { are, start, join, readdress, .. } = &found.advice;
    let in_state = |state: ProcessState| those(&now, |it| it.reading.state == state);
    let is_led = !are.with_leader.is_empty();
    let misplaced = left.intersection(&readdress.hosts);
    // copies that are still unknown may do
    let may_do =
        !are.unknown.is_empty() && start.hosts.union(&in_state(ProcessState::Running)).len() >= advice.majority;
    let may_elect = !are.electors.is_empty() || !misplaced.is_empty() || may_do;
    if let Some(difference) = entries::difference(&now) {
        return refusals.add(CannotStartConsul::EntriesDiffer { difference });
    }
    refusals.on(those(servers, |it| it.is_in(&are.with_leader) && it.own.datacenter.is_none()), NoDatacenter::NotTold);
    refusals.on(
        those(servers, |it| it.is_in(left) && it.own.store.is_none() && !it.is_in(asked)),
        CannotStartConsul::NoData,
    );
    let is_placed = |it: &ConsulServer| it.is_in(&are.with_leader) || it.is_in(&start.hosts) || it.is_in(&join.hosts);
    refusals.on(
        those(servers, |it| is_led && it.is_in(left) && it.is_in(&are.read) && !is_placed(it)),
        CannotStartConsul::NeedsRepair,
    );
    let are_strays = !is_led && start.hosts.is_empty() && may_elect && left.intersection(&are.members).is_empty();
    refusals.when(are_strays || !advice.cause(Cause::TWO_HISTORIES).is_empty(), CannotStartConsul::NoMembers);
    let is_idle = |it: &ConsulServer| {
        !is_led && !it.is_in(left) && it.reading.state == ProcessState::Stopped && it.is_in(&are.operable)
    };
    refusals.on(
        those(servers, |it| is_idle(it) && (it.is_in(&start.gives_up) || !may_elect && it.own.store.is_some())),
        CannotStartConsul::AnotherIsStopped,
    );
    refusals.when(!is_led && !may_elect, CannotStartConsul::TooFew);
    // the runbook first starts that copy again, and then refuses
    targets.to_keep_running = asked.union(paused).intersection(advice.newest.as_slice()).only_if(!may_elect);

    if !targets.to_keep_running.is_empty() {
        found.hopeless = std::mem::take(refusals);
    }
    let overruled = left.intersection(&join.backup.union(&are.unknown.intersection(&in_state(ProcessState::Stopped))));
    targets.force.to_back_up = start.backup.union(&readdress.backup).union(&overruled);
    let given_up = at_stake(servers, advice).intersection(left).union(&readdress.loses);
    targets.given_up = given_up.without(&start.loses.union(&are.silent));
    // consul/failed-server-rejoin adds those without data
    let others = are.empty.union(&are.ahead).without(&start.first);
    targets.returning = left.union(&start.later).union(paused).without(&others);
    targets.to_readmit = those(servers, |it| it.is_in(&targets.returning) && is_passed_over(it, servers));
    targets.first = start.first.union(&misplaced);
    targets.to_stop = start.stop.clone();
    targets.electors = are.electors.without(&are.silent);
}

/// Whether a server waits in vain for a leader that knows it. After another server has had its ID, the leader goes on
/// sending its entries there, and may give it a vote for the answers. A join helps only if gossip lacks it.
fn is_passed_over(it: &ConsulServer, all: &[ConsulServer]) -> bool {
    let Some(id) = it.reading.id.as_deref() else { return false };
    let knows_it = |other: &ConsulServer| {
        let roster = other.own.roster.as_ref();
        let has_joined = roster.is_some_and(|roster| roster.is_alive(it));
        other.log.servers.iter().any(|member| member.id == id && (!member.voter || has_joined))
            || roster.is_some_and(|roster| roster.has_twice(id))
    };
    let waits = it.reading.state == ProcessState::Running && it.reading.leader.is_none();
    waits && all.iter().filter(|other| other.reading.leader.is_some()).any(knows_it)
}

pub(super) fn rejoin(
    servers: &ConsulServers,
    params: &ConsulParams,
    found: &mut ConsulOutputs,
    targets: &mut ConsulTargets,
    refusals: &mut Refusals,
) {
    let failed = &params.failed;
    let discard = params.force.discard_data;
    found.advice = quorum::advise(&quorum::ClusterReading { only: Some(failed.clone()), ..cluster(servers) });
    let advice @ Advice { are, start, join, replace, .. } = &found.advice;
    let failed_that = |holds: &dyn Fn(&ConsulServer) -> bool| those(servers, |it| it.is_in(failed) && holds(it));
    let is_unplaced = |it: &ConsulServer| {
        it.reading.state == ProcessState::Stopped && it.own.store.is_some() && !it.is_in(&start.hosts)
    };
    // such a copy may lead a second cluster, or overrule this one
    let is_unreadable =
        |it: &ConsulServer| it.disk.error.is_some() && it.is_in(&are.operable) && advice.newest.is_some();
    let unreadable = failed_that(&|it| !discard && is_unplaced(it) && is_unreadable(it));
    let mut given_up = failed.intersection(&join.loses.union(&replace.loses));
    if !discard {
        let doubted = failed_that(&|it| it.is_in(&join.backup) || is_unplaced(it) && !it.is_in(&join.hosts));
        targets.force.to_back_up = start.backup.union(&doubted).without(&unreadable);
        given_up = given_up.union(&start.loses).union(&failed.intersection(&are.read));
    }
    targets.given_up = at_stake(servers, advice).intersection(&given_up);
    targets.to_stop = failed_that(&|it| discard || it.is_in(&unreadable));
    targets.to_empty = failed_that(&|it| it.is_in(&targets.to_stop) || it.has_data == Some(false) && !it.running);
    targets.unreadable = unreadable;
    if failed.len() == servers.len() {
        return;
    }
    refusals.when(targets.guide.is_none(), CannotRejoinConsul::NoLeader);
    refusals.append(&compare::refusals(servers.iter().map(|it| &it.reading), failed));
    refusals
        .on(those(servers, |it| it.is_in(&targets.following) && it.own.datacenter.is_none()), NoDatacenter::NotTold);
    if let Some(guide) = servers.named(targets.guide.as_ref())
        && let Some(roster) = &guide.own.roster
    {
        // Consul follows a server that has really moved, a minute after it has failed
        let is_in_doubt =
            |it: &ConsulServer| it.node_id.is_some() && it.own_rpc_address.as_ref() != Some(&it.rpc_address);
        let is_elsewhere = |it: &ConsulServer| {
            let known = roster.members.iter().flatten().find(|member| member.tags.get("id") == it.node_id.as_ref());
            known.is_some_and(|member| member.addr.as_deref() != Some(split_place(&it.rpc_address).0))
        };
        refusals.on(failed_that(&|it| is_in_doubt(it) && is_elsewhere(it)), CannotRejoinConsul::OtherAddress);
        refusals.on(
            failed_that(&|it| is_in_doubt(it) && roster.members.is_none()),
            GossipUnread::NotCompared { guide: guide.name.clone() },
        );
    }
    refusals
        .on(failed_that(&|it| !discard && it.is_in(advice.cause(Cause::NEWER_DATA))), CannotRejoinConsul::NewerData);
    refusals.on(
        failed_that(&|it| it.own.bootstraps && (it.has_data != Some(true) || it.is_in(&targets.to_stop))),
        ConsulWouldLead::Bootstraps,
    );
}
