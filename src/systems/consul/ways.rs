//! Gets the advice for the servers that a person has named, and makes its hosts the targets of Consul's runbooks.

use super::model::{Cluster, Params, Server, Targets, cluster, nodes, those};
use crate::host::typed;
use crate::raft::fence::{self, Late};
use crate::raft::seed::{Joins, Seed};
use crate::raft::{compare, entries};
use crate::system::{Context, Refusals};
use crate::words::{both, minus, split_place, union};
use refloat_quorum::{self as quorum, Advice, State};

pub(super) const NO_DATACENTER: &str =
    "it does not report its datacenter: with ACLs, check `token`; or set `consul_datacenter` in the inventory";
pub(super) const NO_LEADER: &str = "the other servers have no leader: start those that are stopped and have their data \
    with consul/rejoin-after-leave; if most are lost for good, see consul/quorum-loss";
pub(super) const BOOTSTRAPS: &str = "without data it would elect itself and start a second cluster: remove `bootstrap` or \
    `bootstrap_expect = 1` from its configuration";

/// The copies that a start, a join or a replacement may overrule, unless the newest log is shown to have their entries. It
/// shows that only as far back as its snapshot.
pub(super) fn at_stake(servers: &[Server], Advice { start, join, replace, newest, .. }: &Advice) -> Vec<String> {
    let newest = servers.iter().find(|it| it.is_in(newest.as_slice())).map(|it| &it.reading.log);
    let is_unproven = |it: &Server| newest.is_some_and(|log| log.terms.is_empty() && log.term != it.reading.log.term);
    let (backup, loses) =
        (union(&[&start.backup, &join.backup, &replace.backup]), union(&[&start.loses, &join.loses, &replace.loses]));
    those(servers, |it| it.reading.state != State::Silent && it.is_in(&backup) && (it.is_in(&loses) || is_unproven(it)))
}

pub(super) fn advise_force(servers: &[Server], params: &Params) -> Advice {
    // a survivor whose peers.json still waits cannot be compared, and need not be: of two, the newer one wins
    let are_two = servers.len() == params.force.lost.len() + 2;
    let lost = those(servers, |it| it.is_in(&params.force.lost) || are_two && it.seen.pending);
    quorum::advise(&quorum::Cluster { lost: Some(lost), ..cluster(servers) })
}

/// The cluster for a start of these servers. Only the next start tells whether the reason of a crash is gone.
fn starting(servers: &[Server], only: Vec<String>) -> quorum::Cluster {
    let mut cluster = quorum::Cluster { only: Some(only), ..cluster(servers) };
    for reading in &mut cluster.servers {
        reading.obstacle.take_if(|code| code == "crash");
    }
    cluster
}

pub(super) fn ask(servers: &[Server], params: &Params, found: &mut Cluster, targets: &mut Targets) {
    found.advice = quorum::advise(&quorum::Cluster { can_ask: true, ..starting(servers, params.left.clone()) });
    let Advice { are, ask, .. } = &found.advice;
    (targets.following, targets.paused, targets.to_ask) = (are.led.clone(), ask.stop.clone(), ask.hosts.clone());
    // Consul refuses old data lest it meet a newer cluster, and without a leader there is none
    targets.too_old = those(servers, |it| it.is_in(&params.left) && it.reading.too_old && are.led.is_empty());
}

pub(super) fn start(
    servers: &[Server],
    params: &Params,
    context: &Context,
    found: &mut Cluster,
    targets: &mut Targets,
    refusals: &mut Refusals,
) {
    let picked = |name: &str| typed::<Vec<String>>(context.before["targets"][name].clone()).unwrap_or_default();
    let (paused, asked, left, mut now) = (picked("paused"), picked("to_ask"), &params.left, servers.to_vec());
    for Server { reading, .. } in &mut now {
        *reading = params.answers.iter().find(|it| it.name == reading.name).unwrap_or(reading).clone();
        reading.state = if paused.contains(&reading.name) { State::Stopped } else { reading.state };
    }
    found.advice = quorum::advise(&starting(&now, union(&[left, &paused])));
    let advice @ Advice { are, start, join, readdress, .. } = &found.advice;
    let in_state = |state: State| those(&now, |it| it.reading.state == state);
    let (is_led, misplaced) = (!are.led.is_empty(), both(left, &readdress.hosts));
    // copies that are still unknown may do
    let may_do = !are.unknown.is_empty() && union(&[&start.hosts, &in_state(State::Running)]).len() >= advice.majority;
    let may_elect = !are.electors.is_empty() || !misplaced.is_empty() || may_do;
    if let Some(why) = entries::sentence(&nodes(&now)) {
        return refusals.0.push(why);
    }
    refusals.on(those(servers, |it| it.is_in(&are.led) && it.datacenter.is_none()), NO_DATACENTER);
    refusals.on(
        those(servers, |it| it.is_in(left) && it.store.is_none() && !it.is_in(&asked)),
        "a server has no data: see consul/add-servers if it is new, else consul/failed-server-rejoin",
    );
    let is_placed = |it: &Server| it.is_in(&are.led) || it.is_in(&start.hosts) || it.is_in(&join.hosts);
    refusals.on(
        those(servers, |it| is_led && it.is_in(left) && it.is_in(&are.read) && !is_placed(it)),
        "a server needs a repair, may have writes that the cluster lacks, or could lead a second one: see `refloat diagnose`",
    );
    let are_strays = !is_led && start.hosts.is_empty() && may_elect && both(left, &are.members).is_empty();
    refusals.when(
        are_strays || !advice.cause("two_histories").is_empty(),
        "the remaining servers have no leader and no longer count these, whose data may be from before a recovery: start \
         the servers that they count, or see consul/quorum-loss",
    );
    let is_idle = |it: &Server| !is_led && !it.is_in(left) && it.reading.state == State::Stopped && it.is_in(&are.able);
    refusals.on(
        those(servers, |it| is_idle(it) && (it.is_in(&start.gives_up) || !may_elect && it.store.is_some())),
        "there is no leader, and another server with data is stopped: name it in `left` too",
    );
    refusals.when(
        !is_led && !may_elect,
        "even with these, too few servers run to elect a leader: bring more of them back, or see consul/quorum-loss",
    );
    // the runbook first starts that copy again, and then refuses
    targets.to_keep_running = both(&union(&[&asked, &paused]), advice.newest.as_slice());
    targets.to_keep_running.retain(|_| !may_elect);
    if !targets.to_keep_running.is_empty() {
        found.hopeless = std::mem::take(&mut refusals.0).join("\n");
    }
    let overruled = both(left, &union(&[&join.backup, &both(&are.unknown, &in_state(State::Stopped))]));
    targets.force.to_back_up = union(&[&start.backup, &readdress.backup, &overruled]);
    let given_up = union(&[&both(&at_stake(servers, advice), left), &readdress.loses]);
    targets.given_up = minus(&given_up, &union(&[&start.loses, &are.silent]));
    // consul/failed-server-rejoin adds those without data
    let others = minus(&union(&[&are.empty, &are.ahead]), &start.first);
    targets.returning = minus(&union(&[left, &start.later, &paused]), &others);
    targets.first = union(&[&start.first, &misplaced]);
    (targets.to_stop, targets.electors) = (start.stop.clone(), minus(&are.electors, &are.silent));
}

pub(super) fn rejoin(
    servers: &[Server],
    params: &Params,
    found: &mut Cluster,
    targets: &mut Targets,
    refusals: &mut Refusals,
) {
    let (failed, discard) = (&params.failed, params.force.discard_data);
    found.advice = quorum::advise(&quorum::Cluster { only: Some(failed.clone()), ..cluster(servers) });
    let advice @ Advice { are, start, join, replace, .. } = &found.advice;
    let failed_that = |holds: &dyn Fn(&Server) -> bool| those(servers, |it| it.is_in(failed) && holds(it));
    let is_unplaced = |it: &Server| it.reading.state == State::Stopped && it.store.is_some() && !it.is_in(&start.hosts);
    // such a copy may lead a second cluster, or overrule this one
    let is_unreadable = |it: &Server| it.seen.log_is_unread && it.is_in(&are.able) && advice.newest.is_some();
    let unreadable = failed_that(&|it| !discard && is_unplaced(it) && is_unreadable(it));
    let mut given_up = both(failed, &union(&[&join.loses, &replace.loses]));
    if !discard {
        let doubted = failed_that(&|it| it.is_in(&join.backup) || is_unplaced(it) && !it.is_in(&join.hosts));
        targets.force.to_back_up = minus(&union(&[&start.backup, &doubted]), &unreadable);
        given_up = union(&[&given_up, &start.loses, &both(failed, &are.read)]);
    }
    targets.given_up = both(&at_stake(servers, advice), &given_up);
    targets.to_stop = failed_that(&|it| discard || it.is_in(&unreadable));
    targets.to_empty = failed_that(&|it| it.is_in(&targets.to_stop) || it.has_data == Some(false) && !it.running);
    targets.unreadable = unreadable;
    if failed.len() == servers.len() {
        return;
    }
    refusals.when(targets.guide.is_none(), NO_LEADER);
    refusals.0.extend(compare::refusals(servers.iter().map(|it| &it.reading), failed));
    refusals.on(those(servers, |it| it.is_in(&targets.following) && it.datacenter.is_none()), NO_DATACENTER);
    if let Some(guide) = servers.iter().find(|it| it.is_in(targets.guide.as_slice())) {
        // Consul follows a server that has really moved, a minute after it has failed
        let is_in_doubt = |it: &Server| it.node_id.is_some() && it.own_rpc_address.as_ref() != Some(&it.rpc_address);
        let is_elsewhere = |it: &Server| {
            let known = guide.seen.members.iter().flatten().find(|member| member.tags.get("id") == it.node_id.as_ref());
            known.is_some_and(|member| member.addr.as_deref() != Some(split_place(&it.rpc_address).0))
        };
        refusals.on(
            failed_that(&|it| is_in_doubt(it) && is_elsewhere(it)),
            "the other servers know this server under another address: give it that address back, or first remove it \
             with consul/failed-server-remove",
        );
        let why = format!("its address cannot be compared, since {} lists no members: check `token`", guide.name());
        refusals.on(failed_that(&|it| is_in_doubt(it) && guide.seen.members.is_none()), why);
    }
    refusals.on(
        failed_that(&|it| !discard && it.is_in(advice.cause("newer_data"))),
        "a server may have writes that the cluster lacks: to give them up, add `-p discard_data=true`",
    );
    refusals
        .on(failed_that(&|it| it.bootstraps && (it.has_data != Some(true) || it.is_in(&targets.to_stop))), BOOTSTRAPS);
}

/// Says how the survivor takes a returned server out of Raft and gossip.
pub(super) fn leave(servers: &[Server], context: &Context, late: &mut Late) {
    let find = |name: Option<&str>| servers.iter().find(|it| Some(it.name().as_str()) == name);
    let (Some(kept), Some(back)) = (find(Some(fence::newest(context))), find(context.subject.as_deref())) else {
        return;
    };
    let env = kept.env().into_iter().chain(kept.path.as_deref().map(|path| ("PATH", Some(path))));
    late.client = env.map(|(name, value)| format!("{name}={}", value.unwrap_or(""))).chain(["consul".into()]).collect();
    late.remove = ["operator", "raft", "remove-peer", "-id", &late.id].map(Into::into).into();
    late.forget = vec!["force-leave".into(), back.node_name.clone()];
}

/// Chooses the founder and the scout of a restore. A server that bootstraps must not start empty.
pub(super) fn restore(servers: &[Server], joins: &Joins, context: &Context, targets: &mut Targets) -> Seed {
    let Some(it) = servers.iter().min_by_key(|it| (!it.bootstraps, it.observer)) else { return Seed::default() };
    targets.founder = Some(it.name().clone());
    targets.scout = servers.iter().map(Server::name).find(|name| *name != it.name()).cloned();
    // without an address in its settings, Consul takes a private one of its host. The last place is only a guess then
    let address = it.rpc_places.iter().rev().skip(1).max_by_key(|at| {
        let host = split_place(at).0;
        let ip = host.parse::<std::net::Ipv4Addr>().ok().filter(|ip| !ip.is_loopback());
        (joins.addresses.iter().any(|it| it == host), ip.map(|ip| ip.is_private()), **at == it.rpc_address)
    });
    Seed::of(it.node_id.as_deref(), address.unwrap_or(&it.rpc_address), it.seen.protocol, joins, context)
}
