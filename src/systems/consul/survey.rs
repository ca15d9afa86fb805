//! The causes that only Consul has, and the params that its survey proposes for each runbook.

use serde_json::{Value as Json, json};

use super::model::{Cluster, PRODUCT, Params, Server, cluster, nodes, those};
use super::ways::at_stake;
use crate::raft::force::is_outsider;
use crate::raft::{causes, copies};
use crate::words::{Messages, both, minus, union};
use refloat_quorum::{self as quorum, Advice, State, Way};

pub(super) fn judge(servers: &[Server], params: &Params, found: &mut Cluster) {
    let is_down = |it: &Server| it.outsider.is_some() && it.reading.leader.is_none() && it.has_data == Some(true);
    let down = those(servers, |it| params.datacenter.is_none() && is_down(it));
    let mut cluster = quorum::Cluster { can_ask: true, other_is_down: !down.is_empty(), ..cluster(servers) };
    // each new pod has a new address. No peer dials the old one, and mending it would stop the only server
    if let ([it], [reading]) = (servers, &mut cluster.servers[..])
        && let [entry] = &mut reading.log.servers[..]
        && it.pod.pod_state.is_some()
        && it.node_id.as_ref() == Some(&entry.id)
    {
        entry.address.clone_from(&it.rpc_address);
    }
    found.advice = quorum::advise(&cluster);
    let best = servers.iter().find(|it| it.is_in(found.advice.newest.as_slice()));
    found.messages = messages(servers, best, &found.advice, &down);
    found.survey = proposals(servers, best, &found.advice);
}

fn messages(servers: &[Server], best: Option<&Server>, advice: &Advice, down: &[String]) -> Messages {
    let (mut all, are) = (causes::messages(&PRODUCT, &nodes(servers), advice), &advice.are);
    let (failing, leader) = (advice.cause("requests_fail"), advice.leader.as_slice());
    let join = format!("`consul join {}`", best.map_or("LEADER", |it| &it.serf_address));
    let sentence = format!("Requests to HOSTS do not reach the leader. If this lasts, run {join} there.");
    all.say("no_forwarding", minus(&minus(failing, leader), &are.cut), sentence);
    all.when("requests_fail", both(failing, leader).is_empty(), "");
    let points = union(&[&servers.iter().filter_map(|it| it.unmounted.clone()).collect::<Vec<_>>()]).join(", ");
    let sentence = format!(
        "The volume for Consul's data is not mounted on HOSTS, and may have the newest data. Stop Consul there if it runs, \
         and mount {points}."
    );
    all.say("not_mounted", advice.cause("not_mounted"), sentence);
    for server in servers.iter().filter(|it| it.is_in(advice.cause("crash")) && it.node_id.as_deref() == Some("")) {
        if let Some(entry) = server.reading.log.servers.iter().find(|entry| entry.address == server.rpc_address) {
            let file = format!("On {}, {}/node-id is empty.", server.name(), server.data_dir);
            all.append("crash", &format!("{file} Write its ID in Raft, {}, into that file.", entry.id));
        }
    }
    copies::diverged(&mut all, advice, "consul snapshot");
    let sentence = "Consul would ignore the log in raft/wal on HOSTS, and start without its last writes. Set \
        `raft_logstore.backend` to \"wal\" there.";
    all.say("log_store", advice.cause("log_store"), sentence);
    let is_unplaced = |it: &Server| are.led.is_empty() && it.is_in(&are.moved) && it.reading.address_guessed;
    all.say(
        "address",
        those(servers, |it| it.is_in(advice.newest.as_slice()) && is_unplaced(it)),
        "The address of HOSTS cannot be read while Consul is stopped. Start it there, or set `consul_address` in the \
         inventory.",
    );
    let sentence = "The Raft log of HOSTS is behind, and has not grown for 8 seconds. Check the disk there.";
    all.say("requests_hang", those(servers, |it| it.seen.lags && it.reading.obstacle.is_none()), sentence);
    all.say(
        "requests_hang",
        those(servers, |it| it.cause.as_deref() == Some("requests_hang")),
        "Consul has waited for its disk for 5 seconds on HOSTS. Check that disk. If the other servers are a majority, \
         stop Consul there.",
    );
    let site = servers.iter().filter(|it| it.is_in(down)).find_map(|it| it.datacenter.clone()).unwrap_or_default();
    let sentence = format!(
        "HOSTS knows no leader, and is of another datacenter. To look at that one, add `-p datacenter={site}`."
    );
    all.say("other_cluster", down, sentence);
    let troubles: Vec<_> = servers.iter().map(|it| (&it.reading, &it.seen.profile.trouble)).collect();
    causes::complete(&mut all, &PRODUCT, advice, &troubles);
    all
}

/// The servers to start without a leader. The run asks the unknown copies first, and then knows which of them it needs.
fn to_start(Advice { are, ask, start, readdress, .. }: &Advice) -> Vec<String> {
    if !are.led.is_empty() {
        Vec::new()
    } else if !ask.hosts.is_empty() {
        minus(&are.able, &union(&[&are.empty, &are.damaged]))
    } else if start.hosts.is_empty() {
        union(&[&are.electors, &readdress.hosts])
    } else {
        union(&[&start.hosts, &both(&start.gives_up, &are.able)])
    }
}

fn proposals(servers: &[Server], best: Option<&Server>, advice: &Advice) -> Json {
    let Advice { are, ask, start, join, force, leads, .. } = advice;
    let doubted = at_stake(servers, advice);
    let loses = |way: &Way| match both(&way.backup, &doubted) {
        more if more.is_empty() => way.warning.clone(),
        more if way.loses.is_empty() => {
            format!("writes that only {} may have, if the disks of the others went back in time", more.join(", "))
        }
        more => format!("writes that only {} may have", union(&[&way.loses, &more]).join(", ")),
    };
    // servers that have left, or have data from before a recovery, could elect one of their own
    let strays = both(&minus(&join.hosts, &are.members), &are.read);
    let one_by_one =
        those(servers, |it| it.is_in(&join.hosts) && (it.is_in(&are.empty) || it.is_in(&strays) && strays.len() > 1));
    let to_start = both(&those(servers, |it| it.seen.is_up), &to_start(advice));
    // Consul forgets only a server that has failed in its gossip
    let alive = best.iter().filter_map(|it| it.seen.members.as_ref()).flatten().filter(|member| member.status == 1);
    let is_alive = |it: &Server| alive.clone().any(|member| member.name.as_ref() == Some(&it.node_name));
    let own = those(servers, |it| it.outsider.is_none());
    let gone: Vec<String> = advice.gone.iter().map(|member| member.address.clone()).collect();
    let voting = union(&[&advice.survivors, &advice.lost]);
    let asked =
        format!("writes that only {} may have, if the copies disagree; the run asks you first", ask.hosts.join(", "));
    json!({
        "servers": (own.len() < servers.len()).then_some(&own),
        "best": advice.newest.as_slice(),
        "raft_protocol": best.map(|it| &it.raft_protocol),
        "gone": gone,
        "start_loses": if ask.hosts.is_empty() { loses(start) } else { asked },
        "doubted": doubted,
        "returning": if are.led.is_empty() { Vec::new() } else { minus(&union(&[&start.hosts, &join.hosts]), &one_by_one) },
        "one_by_one": one_by_one,
        "join_loses": loses(join),
        "replace_loses": loses(&advice.replace),
        "joining": those(servers, |it| *leads && advice.cause("settings").is_empty() && it.is_in(advice.cause("catching_up")) && it.is_in(&are.able)),
        "removable": those(servers, |it| it.is_in(&advice.remove.hosts) && !is_alive(it)),
        // with three servers, Consul mends the address by itself once they have joined
        "misplaced": *leads && !advice.readdress.hosts.is_empty() && advice.members.len() == 1 && own.len() < 3,
        "to_start": to_start,
        "stopped": servers.iter().any(|it| it.is_in(&to_start) && it.reading.state == State::Stopped),
        "in_pods": servers.iter().any(|it| it.in_pod),
        "discard": !are.damaged.is_empty() && minus(&force.gives_up, &are.damaged).is_empty(),
        "forced": (voting.len() < servers.len()).then_some(voting),
        "unknown_copies": minus(&union(&[&are.silent, &are.damaged, &gone]), &advice.survivors),
        "needs_token": servers.iter().any(|it| it.acls_deny && matches!(it.token.as_deref(), Some("none" | "recovery"))),
        "outsider": is_outsider(&nodes(servers), advice),
    })
}
