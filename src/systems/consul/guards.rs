//! The refusals that follow from how Consul is set up, and not from the rules of Raft.

use futures_util::future::join_all;
use serde_json::{Value as Json, json};

use super::model::{Cluster, Params, Server, Targets, Way, those};
use super::ways::{BOOTSTRAPS, NO_DATACENTER, NO_LEADER};
use crate::host::{Host, typed};
use crate::raft::{fence, read, seed};
use crate::system::{Context, Refusals};
use crate::words::{mentions, minus, union};
use refloat_quorum::{Advice, State};

/// Refuses hosts of another datacenter, a key or token that no server has, and a change of a host that is no server.
pub(super) fn settings(servers: &[Server], params: &Params, way: Option<Way>, refusals: &mut Refusals) {
    if matches!(way, Some(Way::Answer | Way::Start | Way::Fence)) {
        return;
    }
    let sites = union(&[&servers.iter().filter_map(|it| it.datacenter.clone()).collect::<Vec<_>>()]);
    let all = sites.join(" and ");
    let why = format!("these are servers of datacenter {all}; name those of one of them: `-p servers=GROUP`");
    refusals.when(sites.len() > 1 && !params.mixed && way.is_some(), why);
    refusals.on(
        those(servers, |it| it.seen.datacenter.is_some() && it.seen.datacenter != it.datacenter),
        "the server is in another datacenter than `consul_datacenter` in the inventory says: correct or remove that var",
    );
    if let Some(named) =
        params.datacenter.as_ref().filter(|it| !sites.is_empty() && !sites.contains(&it.to_lowercase()))
    {
        let next = "use another inventory, or leave out `-p datacenter`";
        refusals.0.push(format!("these servers are not in datacenter {named}, but in {all}: {next}"));
    }
    let (with_data, key) = (those(servers, |it| it.has_data == Some(true)), params.canary_key.as_deref().unwrap_or(""));
    refusals.when(
        !with_data.is_empty() && servers.iter().all(|it| !it.is_in(&with_data) || it.canary.as_deref() == Some("no")),
        format!("no reachable server has the key {key}: correct `canary_key`, or leave it out"),
    );
    let with_acls: Vec<&Server> = servers.iter().filter(|it| params.will_write(way) && it.acls == Some(true)).collect();
    refusals.when(
        with_acls.iter().any(|it| it.acls_deny && it.token.as_deref() == Some("none")),
        "ACLs are on: export a management token as CONSUL_HTTP_TOKEN",
    );
    refusals.when(
        with_acls.iter().any(|it| it.token.as_deref() == Some("recovery")),
        "`token` is the agent's recovery token, which cannot write: export it as CONSUL_RECOVERY_TOKEN, and a management \
         token as CONSUL_HTTP_TOKEN",
    );
    refusals.when(
        !with_acls.is_empty() && with_acls.iter().all(|it| it.seen.lacks_token),
        "no reachable server knows `token`: export a management token of this cluster as CONSUL_HTTP_TOKEN. If their \
         data is gone, so are their tokens: see consul/snapshot-restore, or configure it as acl.tokens.initial_management",
    );
    let failed = if way == Some(Way::Rejoin) { &params.failed[..] } else { &[] };
    let changed = union(&[&params.changed, &params.new, &params.left, failed]);
    for server in servers.iter().filter(|it| it.is_in(&changed)) {
        let name = server.name();
        refusals.0.extend(
            server.outsider.as_ref().map(|what| format!("{name}: it is {what}, and no server here: leave it out")),
        );
        let why = "the volume for its data is not mounted: mount it first, or take it out of /etc/fstab if it is gone";
        refusals.when(server.unmounted.is_some(), format!("{name}: {why}"));
    }
}

/// The numbers of a version.
fn version(server: &Server) -> Vec<u32> {
    server.version.iter().flat_map(|it| it.split(|c: char| !c.is_ascii_digit())).take(3).flat_map(str::parse).collect()
}

pub(super) fn add(servers: &[Server], params: &Params, targets: &Targets, refusals: &mut Refusals) {
    if params.new.len() == servers.len() {
        return;
    }
    let guide = servers.iter().find(|it| it.is_in(targets.guide.as_slice()));
    refusals.when(guide.is_none(), format!("new servers could form a cluster of their own, since {NO_LEADER}"));
    refusals.on(those(servers, |it| it.is_in(&targets.following) && it.datacenter.is_none()), NO_DATACENTER);
    refusals.on(those(servers, |it| it.is_in(&params.new) && it.bootstraps), BOOTSTRAPS);
    refusals.on(
        those(servers, |it| it.is_in(&params.new) && Some(version(it)) < guide.map(version)),
        "a new server has no Consul, or an older version of Consul than the cluster, whose data it may not read",
    );
}

pub(super) fn remove(
    servers: &[Server],
    params: &Params,
    targets: &Targets,
    found: &mut Cluster,
    refusals: &mut Refusals,
) {
    found.remaining = 1;
    let Some(guide) = servers.iter().find(|it| it.is_in(targets.guide.as_slice())) else {
        return refusals
            .when(params.failed.len() < servers.len(), format!("only a leader can remove a server, and {NO_LEADER}"));
    };
    refusals.on(those(servers, |it| it.is_in(&targets.following) && it.datacenter.is_none()), NO_DATACENTER);
    let (Some(members @ [_, ..]), Some(peers)) = (guide.seen.members.as_deref(), &guide.seen.peers) else {
        return refusals.0.push("Consul lists no members, not even itself: `token` may not read nodes".to_owned());
    };
    let others = |known: &dyn Fn(&Server) -> bool| {
        let known: Vec<String> = servers.iter().filter(|it| known(it)).map(|it| it.rpc_address.clone()).collect();
        minus(peers, &union(&[&known, &params.force.unlisted]))
    };
    // one that Raft has dropped already is fine, unless a server that nobody knows could be it
    let strangers = others(&|_| true).join(", ");
    refusals.on(
        those(servers, |it| it.is_in(&params.failed) && !peers.contains(&it.rpc_address) && !strangers.is_empty()),
        format!(
            "Raft has no server at this address, but has {strangers}, which the inventory lacks: if that is the failed \
             one, set its `rpc_address` in the inventory, or name it in `unlisted`"
        ),
    );
    let is_alive =
        |it: &Server| members.iter().any(|member| member.status == 1 && member.name.as_ref() == Some(&it.node_name));
    found.still_alive = those(servers, |it| it.is_in(&params.failed) && is_alive(it));
    found.remaining = others(&|it| it.is_in(&params.failed)).len();
}

const NO_ANSWER: &str = "Consul runs but does not say whether it has a leader: check `http_addr`, or stop it there";

pub(super) fn restore(servers: &[Server], params: &Params, refusals: &mut Refusals) {
    let why = "Consul runs, but its data was not found: set `data_dir: …` in the inventory";
    refusals.on(those(servers, |it| it.running && !it.has_folder), why);
    refusals.on(those(servers, |it| it.running && it.seen.leader.is_none()), NO_ANSWER);
    refusals.on(those(servers, |it| it.datacenter.is_none()), NO_DATACENTER);
    refusals.on(those(servers, |it| it.version.is_none()), "`consul version` fails: install Consul there");
    refusals.on(
        those(servers, |it| !params.data_is_useless && it.has_data != Some(false)),
        "a server still has data, or its folder is not known; that data may be newer than the snapshot: start the servers \
         with consul/rejoin-after-leave, or first try consul/quorum-loss. If the data is certain to be unusable, add \
         `-p data_is_useless=true`",
    );
    let bootstrapping = those(servers, |it| it.bootstraps);
    refusals.on(bootstrapping.get(1..).unwrap_or_default(), BOOTSTRAPS);
    let needed = |it: &Server| it.seen.bootstrap_expect.unwrap_or(0).max(if it.bootstraps { 1 } else { 2 });
    refusals.on(
        those(servers, |it| needed(it) > servers.len()),
        "its settings expect more servers, whose data the snapshot would replace: name all servers in `servers`, correct \
         `bootstrap_expect`, or see consul/failed-server-rejoin",
    );
}

/// Whether its service starts it again and again, so that its process comes and goes.
fn crashes(server: &Server) -> bool {
    server.reading.state == State::Stopped && server.cause.is_some()
}

/// Refuses unless each server can be stopped, and each survivor would start again and read peers.json.
pub(super) async fn can_restart(hosts: &[Host<'_>], servers: &[Server], params: &Params) -> Refusals {
    let all = hosts.iter().zip(servers).filter(|(host, _)| host.is_up()).map(|(host, server)| async move {
        let (mut against, survives) = (Refusals::default(), !server.is_in(&params.force.lost));
        let mut refuse = |why: &str| against.0.push(format!("{}: {why}", host.name));
        let named: Json = host.probe(json!({ "process": "consul" })).await.unwrap_or_default();
        let named: Vec<u32> = typed(named["pids"].clone()).unwrap_or_default();
        let is_managed = |pid: u32| match server.seen.service_pid {
            _ if server.service.contains(':') => server.running,
            own => own.is_some_and(|own| own == pid || named.contains(&own)),
        };
        match read::processes(host, "consul agent", None).await.as_deref() {
            _ if crashes(server) => {}
            Ok(pids) if pids.len() <= 1 && pids.iter().copied().all(is_managed) => {}
            Ok(_) => refuse("a Consul runs outside the service manager, so `stop` would not stop it"),
            Err(why) => refuse(&format!("cannot tell whether a Consul runs outside the service manager: {why}")),
        }
        match host.path(&format!("{}/peers.info", server.raft_dir)).await {
            Ok(file) if survives && !file.exists => {
                refuse("peers.info is missing, so Consul would delete peers.json without reading it");
            }
            Err(why) if survives => refuse(&format!("cannot tell whether peers.info is there: {why}")),
            _ => {}
        }
        if let Some(program) =
            server.program.as_deref().filter(|_| survives && server.running && !server.settings_files.is_empty())
        {
            let words: Vec<&str> =
                [program, "validate"].into_iter().chain(server.settings_files.iter().map(String::as_str)).collect();
            // it may miss the flags of its start, so only what it cannot read counts
            match host.program(&words).await.map(|printed| printed.stdout + &printed.stderr) {
                Ok(said) if !mentions(&said, &["invalid config key", "Error parsing", "failed to parse"]) => {}
                Ok(_) => refuse(
                    "its settings have changed, and it would not start again; correct what `consul validate` says",
                ),
                Err(why) => refuse(&format!("cannot tell whether it would start again: {why}")),
            }
        }
        against.0
    });
    Refusals(join_all(all.collect::<Vec<_>>()).await.concat())
}

/// Refuses unless peers.json can name each survivor. Returns the Raft protocol, which decides its format.
pub(super) fn reads_peers(servers: &[Server], params: &Params, advice: &Advice, refusals: &mut Refusals) -> u8 {
    let survives = |it: &Server| !it.is_in(&params.force.lost);
    let survivors = |holds: &dyn Fn(&Server) -> bool| those(servers, |it| survives(it) && holds(it));
    let newest = servers.iter().filter(|it| survives(it)).min_by_key(|it| !it.is_in(advice.newest.as_slice()));
    let protocol = params.raft_protocol.or(newest.map(|it| it.seen.protocol)).unwrap_or(3);
    let needs_log = advice.force.from_snapshot.is_none();
    refusals.on(survivors(&|it| needs_log && it.store.is_none()), "a survivor has neither raft.db nor raft/wal");
    refusals.on(survivors(&|it| it.datacenter.is_none()), NO_DATACENTER);
    let why = format!("a survivor does not use Raft protocol {protocol}, which decides the format of peers.json");
    refusals.on(survivors(&|it| it.seen.protocol != protocol), why);
    let why = "peers.json needs the port of server RPC, found the gossip port 8301";
    refusals.on(those(servers, |it| it.rpc_address.ends_with(":8301")), why);
    refusals.on(those(servers, |it| it.running && !crashes(it) && it.seen.leader.is_none()), NO_ANSWER);
    let why = "a survivor has no valid node-id, so Raft would not know it; name it in `lost`";
    refusals.on(survivors(&|it| !it.node_id.as_deref().is_some_and(seed::is_node_id)), why);
    let why = "Consul has another address than the inventory says; remove `rpc_address` and `consul_address` there";
    refusals.on(survivors(&|it| it.own_rpc_address.as_ref().is_some_and(|own| *own != it.rpc_address)), why);
    let why = "Consul cannot start with the data of a survivor; name it in `lost`, and add `-p discard_data=true`";
    refusals.on(survivors(&|it| needs_log && it.cause.as_deref() == Some("damaged")), why);
    protocol
}

/// Refuses a fence unless the healthy voters that stay outnumber the unhealthy ones. Protocol 2 has no such health.
pub(super) async fn stays_healthy(
    hosts: &[Host<'_>],
    servers: &[Server],
    params: &Params,
    context: &Context,
) -> Refusals {
    if !servers.iter().any(|it| it.name() == fence::newest(context) && it.seen.protocol == 3) {
        return Refusals::default();
    }
    let is_lost = |at: &str| params.force.lost.iter().any(|name| context.before["each"][name]["rpc_address"] == at);
    Refusals(fence::unhealthy(hosts, "consul", is_lost, context).await.into_iter().collect())
}
