//! Reads how each server is doing: from its API where Consul answers, and else from its disk.

use futures_util::future::join_all;
use serde_json::json;

use super::model::{Server, Way, those};
use crate::examine::{self, Api, Ending, Findings, SEGMENT_BYTES, Subject};
use crate::host::{Host, Printed, Response, Script, ask_if};
use crate::raft::read::{self, Stats};
use crate::raft::{census, compare};
use crate::system::Context;
use crate::trouble;
use crate::words::{mentions, minus, place, split_place, union};
use refloat_facts::LogState;
use refloat_facts::raft::RaftLog;
use refloat_quorum::{Reading, Role, Serves, State};

/// A server without a leader may know no other token than that for recovery. Just after an outage, this can take over 10 s.
pub(super) const INFO: &str = r#"[ -n "${CONSUL_RECOVERY_TOKEN-}" ] && CONSUL_HTTP_TOKEN=$CONSUL_RECOVERY_TOKEN timeout 12 consul info || timeout 12 consul info"#;
/// Succeeds if the last index stays the same for 8 seconds.
const LAG: Script = Script {
    name: "lag.sh",
    text: r#"for _ in 1 2 3 4 5 6 7 8; do sleep 1 && eval "$INFO" | grep -q "last_log_index = $1\$" || exit 1; done"#,
};
/// Prints the seconds since Consul has last noted that it runs.
const OFF: Script =
    Script { name: "off.sh", text: r#"seen=$(tr -cd 0-9 <"$1/server_metadata.json") && echo $(($(date +%s) - seen))"# };

/// The meaning of an error with which Consul ends.
pub fn ending(error: &str) -> Ending {
    if mentions(error, &["rejoin_age_max", "peers.json", "invalid database"]) {
        Ending::ReadAnew
    } else if error.contains("failed to decode request") || read::is_bad_page(error) {
        // raft.db has no checksums
        Ending::Damage
    } else if mentions(&error.to_lowercase(), &["raft", "bolt"]) {
        Ending::Storage
    } else {
        Ending::Other
    }
}

fn subject(server: &Server) -> Subject {
    Subject {
        service: server.service.clone(),
        log: Some(server.log.clone()),
        user: server.user.clone(),
        data_dir: server.data_dir.clone(),
        store: server.raft_dir.clone(),
        settings: union(&[std::slice::from_ref(&server.config_dir), &server.settings_files]),
        installed: server.installed || server.seen.may_be_installed,
        running: server.running || server.seen.may_run,
        pid: server.pid.filter(|_| server.outsider.is_none()),
        age_seconds: server.age_seconds,
        volume: server.seen.volume.clone(),
        needs_bytes: if server.store.as_deref() == Some("wal") {
            server.seen.segment_bytes.unwrap_or(SEGMENT_BYTES)
        } else {
            0
        },
    }
}

/// The state of a copy on the disk, and why it is damaged or unknown.
fn copy(server: &Server, disk: &RaftLog) -> (LogState, Option<String>) {
    let unknown = |why: String| (LogState::Unknown, Some(union(&[&[why], server.unread.as_slice()]).join("; ")));
    match disk.state {
        LogState::Unknown => unknown(disk.error.clone().unwrap_or_default()),
        LogState::Damaged => (LogState::Damaged, disk.damage.clone()),
        // snapshots without a log are not all that the server had
        LogState::Read if disk.store.is_none() => (LogState::Damaged, Some("its Raft log is missing".to_owned())),
        LogState::Empty if server.has_data.is_none() => {
            unknown(format!("{} has no data, and may not be its data folder", server.data_dir))
        }
        _ if server.seen.pending => unknown("a peers.json replaces its configuration at the next start".to_owned()),
        state => (state, None),
    }
}

async fn read_one(host: &Host<'_>, server: &mut Server, stats: Option<Stats>, others_lead: bool) {
    let (peers, copies) = (format!("{}/peers.json", server.raft_dir), server.pod.copies_at(&server.data_dir));
    let (peers, noted) = tokio::join!(host.path(&peers), read::note(host, &copies));
    server.seen.pending = peers.is_ok_and(|file| file.exists);
    let leader = server.seen.leader.clone().filter(|_| server.running);
    let (subject, api) =
        (subject(server), if stats.is_some() || leader.is_some() { Api::Answers } else { Api::Silent });
    let mut signs = examine::signs(host, &subject, api).await;
    server.seen.profile.copies_at = copies;
    server.seen.profile.raft_log = json!({ "path": server.raft_dir });
    server.seen.profile.trouble = signs.trouble(server.seen.profile.trouble.request.take());
    // since 1.15, a server that is too old runs for a minute without Raft or an API, and then ends
    if let Some(exit) = signs.exit.as_mut().filter(|_| api == Api::Silent)
        && let Some(error) = exit.errors.iter().find(|error| error.contains("rejoin_age_max"))
    {
        (exit.failed, exit.reason, server.running) = (Some(true), Some(error.clone()), false);
    }
    let (stats, leader) = if signs.api == Api::Answers { (stats, leader) } else { (None, None) };
    let (error, mut disk) = (signs.failure().unwrap_or_default(), RaftLog::default());
    let mut findings = Findings {
        ending: ending(error),
        expired: server.expired.clone(),
        interrupted: server.seen.pending,
        ..Findings::default()
    };
    if let Some(stats) = &stats {
        findings.copy = stats.state();
    } else {
        disk = host.within(120).fact(json!({ "raft_log": server.raft_dir })).await;
        server.seen.pending |= disk.pending == Some(true);
        findings.interrupted = server.seen.pending;
        (findings.copy, findings.copy_why) = copy(server, &disk);
        let off: u64 = host.script(OFF, &[&server.data_dir]).await.and_then(Printed::json).unwrap_or(0);
        let is_too_old = off >= server.rejoin_seconds && (!server.running || error.contains("rejoin_age_max"));
        findings.too_old = is_too_old.then(|| "it has been off for longer than server_rejoin_age_max".to_owned());
    }
    if server.seen.wants_bolt && disk.store.as_deref() == Some("wal") && disk.state != LogState::Empty {
        findings.setup = Some(("log_store", "its log is in raft/wal, and its backend is boltdb".to_owned()));
    }
    // Consul does not sync a new node-id. With a leader, the simplest repair is a new copy.
    let is_torn = error.contains("setup node ID") && !error.contains("failed to write");
    if is_torn && server.node_id.as_deref() == Some("") && others_lead {
        (findings.copy, findings.copy_why) = (LogState::Damaged, Some(error.to_owned()));
    }
    let condition = examine::examine(&subject, &signs, &findings);
    let log = read::log(condition.copy, stats.as_ref(), &disk);
    // a server has not moved while its host has the address from its log
    let entry = log.servers.iter().find(|it| Some(&it.id) == server.node_id.as_ref()).map(|it| &it.address);
    if let Some(address) = entry.filter(|at| **at != server.rpc_address && server.rpc_places.contains(at)) {
        server.serf_address = place(split_place(address).0, split_place(&server.serf_address).1);
        server.rpc_address.clone_from(address);
    }
    let stands_by =
        server.shares_zone && log.servers.iter().any(|it| Some(&it.id) == server.node_id.as_ref() && !it.voter);
    let id = if server.seen.protocol == 2 { Some(server.rpc_address.clone()) } else { server.node_id.clone() };
    server.reading = Reading {
        role: match server.outsider {
            Some(_) => Role::Outsider,
            None if server.observer || stands_by => Role::Observer,
            None => Role::Server,
        },
        id: id.filter(|id| !id.is_empty()),
        address: Some(server.rpc_address.clone()),
        address_guessed: server.own_rpc_address.is_none(),
        leader: [stats.map(|stats| stats.leader), leader].into_iter().flatten().find(|leader| !leader.is_empty()),
        why: server.outsider.clone().or(condition.why.clone()),
        log,
        noted,
        ..condition.reading(host.name)
    };
    (server.cause, server.seen.log_is_unread) = (condition.cause.map(Into::into), disk.error.is_some());
    server.unknowns.extend(condition.unknowns);
}

/// Reads where the terms of a running server's log begin, if another copy ends in an earlier term.
async fn read_terms(host: &Host<'_>, server: &mut Server, all: &[Server]) {
    let Reading { log, state, .. } = &mut server.reading;
    let is_earlier = |it: &Server| it.reading.log.index > Some(0) && it.reading.log.term < log.term;
    if *state == State::Running && log.terms.is_empty() && all.iter().any(is_earlier) {
        log.terms = read::log(LogState::Read, None, &host.fact(json!({ "raft_log": server.raft_dir })).await).terms;
    }
}

/// Tries the Raft ports of the others, and a consistent read. That needs a leader which confirms its quorum, and no token.
async fn read_links(host: &Host<'_>, server: &mut Server, all: &[Server], as_client: bool) {
    let places = |is_up: bool| {
        all.iter().filter(|it| it.seen.is_up == is_up).map(|it| it.rpc_address.clone()).collect::<Vec<_>>()
    };
    let Reading { log, leader, ports, serves, .. } = &mut server.reading;
    let members: Vec<String> = log.servers.iter().map(|member| member.address.clone()).collect();
    let (near, far) = (minus(&union(&[&places(true), &members]), &places(false)), places(false));
    // a server that does not reach the leader gives up after 7 s
    let client = host.with_env(&[("CONSUL_HTTP_TOKEN", Some(""))]).within(9);
    let request = ask_if(as_client && leader.is_some(), client.get("consul", "/v1/catalog/node/refloat?consistent"));
    let (near, far, request) = tokio::join!(read::ports(host, "3", &near), read::ports(host, "0.7", &far), request);
    *ports = read::joined(near, far);
    if let Some(answer) = &request {
        server.seen.profile.trouble.request = trouble::error(answer);
    }
    *serves = request.and_then(|answer| match answer.map(|response| response.status) {
        Ok(200) => Some(Serves::Ok),
        Ok(403) => None,
        Ok(_) => Some(Serves::Refused),
        Err(_) => Some(Serves::Hung),
    });
    // a follower whose disk hangs still confirms the leader
    let is_behind = all.iter().any(|it| it.reading.address == *leader && it.reading.log.index > log.index);
    if let Some(index) = log.index.filter(|_| as_client && is_behind) {
        let stays = host.with_env(&[("INFO", Some(INFO))]).within(120).script(LAG, &[&index.to_string()]).await;
        *serves = serves.filter(|serves| stays.is_ok() || *serves != Serves::Ok);
        server.seen.lags = stays.is_ok_and(|printed| printed.exit == 0);
    }
}

pub(super) async fn read(hosts: &[Host<'_>], servers: &mut [Server], way: Option<Way>) {
    let stats = join_all(
        hosts.iter().zip(&*servers).map(|(host, it)| ask_if(!it.mute, Stats::ask(host, INFO))).collect::<Vec<_>>(),
    );
    let stats: Vec<Option<Stats>> = stats.await.into_iter().map(|answer| answer?.ok()).collect();
    let leads = stats.iter().flatten().any(|it| !it.leader.is_empty());
    let each = hosts.iter().zip(&mut *servers).zip(stats).map(|((host, it), stats)| read_one(host, it, stats, leads));
    join_all(each.collect::<Vec<_>>()).await;
    let members: Vec<_> = servers.iter().flat_map(|it| it.reading.log.servers.clone()).collect();
    census::place_silent(
        hosts,
        servers.iter_mut().map(|it| (it.node_id.as_ref(), &mut it.rpc_address)).collect(),
        &members,
    );
    for it in servers.iter_mut().filter(|it| !it.seen.is_up) {
        it.reading.address = Some(it.rpc_address.clone());
    }
    let all = &servers.to_vec();
    let more =
        hosts.iter().zip(&mut *servers).filter(|(_, it)| it.outsider.is_none()).map(|(host, server)| async move {
            read_terms(host, server, all).await;
            let has_links = !matches!(way, Some(Way::Force | Way::Rejoin));
            ask_if(has_links, read_links(host, server, all, way != Some(Way::Fence))).await;
        });
    join_all(more.collect::<Vec<_>>()).await;
    let mut readings: Vec<Reading> = servers.iter().map(|it| it.reading.clone()).collect();
    read::spread_hangs(
        &mut readings,
        &those(servers, |it| it.seen.lags || it.cause.as_deref() == Some("requests_hang")),
    );
    servers.iter_mut().zip(readings).for_each(|(server, reading)| server.reading = reading);
    let profiles = servers.iter_mut().map(|it| (&mut it.reading, it.seen.profile.clone())).collect();
    compare::check(hosts, profiles, way.is_none()).await;
    if way == Some(Way::Rejoin) || way.is_none() && hosts.iter().any(|host| !host.is_up()) {
        read_gossip(hosts, servers).await;
    }
}

/// Asks the servers that know a leader for the members of gossip and of Raft.
pub(super) async fn read_gossip(hosts: &[Host<'_>], servers: &mut [Server]) {
    let is_led = |it: &Server| it.reading.leader.is_some() || it.seen.leader.as_ref().is_some_and(|at| !at.is_empty());
    let all = hosts.iter().zip(servers).filter(|(_, it)| is_led(it)).map(|(host, server)| async move {
        server.seen.members = host.get("consul", "/v1/agent/members").await.and_then(Response::json).ok();
        server.seen.peers = host.get("consul", "/v1/status/peers").await.and_then(Response::json).ok();
    });
    join_all(all.collect::<Vec<_>>()).await;
}

/// Asks the host of the step for its last entry. Without an answer, its copy stays unknown.
pub(super) async fn read_answer(hosts: &[Host<'_>], servers: &mut [Server], context: &Context) {
    for (host, server) in hosts.iter().zip(servers) {
        if context.subject.as_ref() == Some(server.name())
            && let Ok(stats) = Stats::ask(host, INFO).await
        {
            server.reading.log = read::log(stats.state(), Some(&stats), &RaftLog::default());
        }
    }
}
