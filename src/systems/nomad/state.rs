//! Reads how each server is doing: from its API where Nomad answers, and else from its disk.

use futures_util::future::join_all;

use super::model::{Server, those};
use crate::examine::{self, Api, Ending, Findings, Subject};
use crate::host::{Host, NoAnswer, Response, ask_if, typed};
use crate::raft::read::{self, Stats};
use crate::trouble;
use crate::words::{mentions, minus, union};
use refloat_facts::{LogState, raft::RaftLog};
use refloat_quorum::{Ports, Reading, Role, Serves, State};

pub(super) const INFO: &str = r#"timeout 15 "$PROGRAM" agent-info"#;

/// The meaning of an error with which Nomad has ended.
fn ending(error: &str, it: &Server) -> Ending {
    let folder = error.split_once("mkdir ").and_then(|(_, rest)| rest.split(':').next());
    let is_mounted = it.has_data == Some(true) && folder.is_some_and(|top| it.raft_dir.starts_with(&format!("{top}/")));
    match error {
        _ if is_mounted || error.contains("peers.json") => Ending::ReadAnew,
        _ if it.has_data == Some(false) && !it.torn.is_empty() => Ending::ReadAnew,
        // raft.db has no checksums, so only Nomad finds a changed byte
        _ if read::is_bad_page(error) || mentions(error, &["failed to decode request", "failed to get log"]) => {
            Ending::Damage
        }
        _ if !it.running && error.to_lowercase().contains("start raft") => Ending::Storage,
        _ => Ending::Other,
    }
}

fn subject(it: &Server) -> Subject {
    let settings = &it.seen.settings;
    Subject {
        service: it.service.clone(),
        log: settings.launch.log.clone().filter(|log| !log.starts_with("journal:")),
        user: it.user.clone(),
        data_dir: it.data_dir.clone(),
        store: it.data_dir.clone(),
        settings: union(&[&settings.files, &settings.folders]),
        installed: true,
        running: it.running,
        pid: settings.launch.pid.filter(|_| it.running && it.other_region.is_none()),
        age_seconds: settings.launch.age_seconds,
        volume: it.volume.clone(),
        ..Subject::default()
    }
}

/// Asks as a client. The leader answers this without a token, and only if it can decrypt its keyring.
async fn request(host: &Host<'_>, it: &mut Server) -> Result<Serves, NoAnswer> {
    let keys = host.get("nomad", "/.well-known/jwks.json").await?.body;
    if keys.starts_with(r#"{"keys":"#) {
        return Ok(Serves::Ok);
    }
    // before 1.7, that path is unknown
    let leader = host.get("nomad", "/v1/status/leader").await?;
    let is_led = leader.body::<String>().is_ok_and(|at| !at.is_empty());
    it.seen.lacks_keys = is_led && mentions(&keys, &["root key", "keyring"]);
    let Some(why) = it.seen.lacks_keys.then_some(keys).or((!is_led).then_some(leader.body)) else {
        return Ok(Serves::Ok);
    };
    it.reading.why = it.reading.why.take().or(why.lines().next().map(Into::into));
    Ok(Serves::Refused)
}

async fn read_files(host: &Host<'_>, it: &mut Server) {
    let (peers, copies) = (format!("{}/peers.json", it.raft_dir), it.seen.pod.copies_at(&it.data_dir));
    let (volume, note) = (examine::volume(host, &it.data_dir, Some(&it.user)), read::note(host, &copies));
    let (volume, note, peers, service) = tokio::join!(volume, note, host.path(&peers), host.service(&it.service));
    (it.volume, it.reading.noted, it.seen.has_peers_json) = (volume, note, peers.ok().map(|file| file.exists));
    it.volume.unmounted = it.raft_log["unmounted"].as_str().map(Into::into).or(it.volume.unmounted.take());
    let state = service.unwrap_or_default().state;
    it.has_service = state != "absent";
    it.running |= it.seen.settings.error.is_some() && it.seen.settings.launch.running.is_none() && state == "running";
}

async fn read_one(host: &Host<'_>, it: &mut Server, has_others: bool) {
    read_files(host, it).await;
    // a server that was restarted without a leader may know no token, and then tells only this
    let ping = ask_if(it.running, host.within(5).get("nomad", "/v1/status/leader?stale")).await;
    let error = ping.as_ref().and_then(trouble::error);
    let is_mute = matches!(ping, None | Some(Err(NoAnswer::Unknown(_))));
    let stats = ask_if(!is_mute, Stats::ask(host, INFO)).await.and_then(Result::ok);
    let leader = stats.as_ref().map(|it| Ok(it.leader.clone())).or(ping.map(|it| it.and_then(Response::json)));
    let leader =
        leader.and_then(|told| told.inspect_err(|why| it.unknowns.push(format!("its API is mute: {why}"))).ok());
    let subject = subject(it);
    let signs = examine::signs(host, &subject, if leader.is_some() { Api::Answers } else { Api::Silent }).await;
    let (stats, leader) = if signs.api == Api::Answers { (stats, leader) } else { (None, None) };
    for name in ["node-id", "serf.keyring"].into_iter().filter(|_| !it.running || signs.failure().is_some()) {
        let file = host.path(&format!("{}/{name}", it.data_dir)).await;
        it.torn.extend(file.is_ok_and(|file| file.exists && file.size_bytes == 0).then_some(name));
    }
    let (disk, unread) = (typed::<RaftLog>(it.raft_log.clone()).unwrap_or_default(), it.seen.settings.error.clone());
    let (copy, copy_why) = match (&stats, disk.state) {
        (Some(stats), _) => (stats.state(), None),
        (_, LogState::Damaged) => (LogState::Damaged, disk.damage.clone()),
        // a peers.json replaces the configuration at the next start
        (_, state) if it.has_data.is_some() && disk.pending != Some(true) => (state, None),
        _ => (LogState::Unknown, unread.clone().or(disk.error.clone())),
    };
    let is_missing = it.in_charge.is_none() && !(it.is_server && it.has_service);
    let missing = is_missing.then(|| ("not_installed", "no service runs a Nomad server".to_owned()));
    let setup = unread.clone().filter(|_| !it.is_server).map(|why| ("settings", why)).or(missing);
    let (ending, interrupted) = (ending(signs.failure().unwrap_or_default(), it), it.seen.has_peers_json == Some(true));
    let expired = it.expired.clone();
    let mut findings = Findings { copy, copy_why, ending, expired, interrupted, setup, ..Findings::default() };
    if it.bootstraps && has_others && examine::examine(&subject, &signs, &findings).copy != LogState::Read {
        findings.setup.get_or_insert(("bootstraps", "it has bootstrap_expect = 1".into()));
    }
    let condition = examine::examine(&subject, &signs, &findings);
    let region = it.other_region.as_ref().map(|region| format!("of region {region}"));
    it.reading = Reading {
        role: if it.seen.config.observer { Role::Observer } else { Role::Server },
        id: it.reading.id.take(),
        address: Some(it.rpc_address.clone()),
        address_guessed: it.own_rpc_address.is_none(),
        leader: leader.filter(|at| !at.is_empty()),
        log: read::log(condition.copy, stats.as_ref(), &disk),
        noted: it.reading.noted,
        why: region.or(condition.why.clone()).or(unread).filter(|_| !it.is_client),
        serves: it.expired.as_ref().map(|_| Serves::Refused),
        ..condition.reading(host.name)
    };
    it.seen.profile.copies_at = it.seen.pod.copies_at(&it.data_dir);
    it.seen.profile.raft_log = it.node().raft_log;
    (it.seen.tells_raft, it.seen.profile.trouble) = (stats.is_some(), signs.trouble(error));
    it.unknowns.extend(condition.unknowns.into_iter().chain(it.seen.id_error.clone()));
    if it.reading.leader.is_some() {
        let failed = |why| if matches!(why, NoAnswer::Absent(_)) { Serves::Refused } else { Serves::Hung };
        let answer = request(&host.within(12), it).await;
        it.seen.profile.trouble.request = answer.as_ref().err().map(ToString::to_string);
        it.reading.serves = Some(answer.unwrap_or_else(failed));
    }
}

fn serves(it: &Server) -> bool {
    it.reading.serves == Some(Serves::Ok) && it.other_region.is_none()
}

/// Tries the ports of the others. Those that serve with the same leader need no proof.
async fn read_ports(host: &Host<'_>, Server { reading: own, .. }: &Server, all: &[Server]) -> Ports {
    let up = all.iter().filter(|it| it.reading.state != State::Silent);
    let with_it = up.clone().filter(|it| own.leader.is_some() && it.reading.leader == own.leader);
    let mut places: Vec<String> = own.log.servers.iter().map(|it| it.address.clone()).collect();
    places.extend(all.iter().map(|it| it.rpc_address.clone()));
    places = minus(&union(&[&places]), &with_it.map(|it| it.rpc_address.clone()).collect::<Vec<_>>());
    places.extend(
        up.clone().filter(|it| !serves(it) || own.serves != Some(Serves::Ok)).map(|it| it.serf_address.clone()),
    );
    places.extend(up.clone().filter_map(|it| it.api_place.clone()));
    let mut ports = Ports { open: Vec::new(), ..read::ports(host, "2", &places).await };
    // without gossip, the leader removes a server from Raft
    for it in up {
        let refuses = it.reading.state == State::Running && ports.refused.contains(&it.serf_address);
        ports.silent.extend((refuses || ports.silent.contains(&it.serf_address)).then(|| it.rpc_address.clone()));
    }
    ports
}

pub(super) async fn read(hosts: &[Host<'_>], all: &mut [Server]) {
    join_all(hosts.iter().zip(&mut *all).map(|(host, it)| read_one(host, it, hosts.len() > 1)).collect::<Vec<_>>())
        .await;
    let ports = join_all(hosts.iter().zip(&*all).map(|(host, it)| read_ports(host, it, all)).collect::<Vec<_>>()).await;
    let mut readings: Vec<Reading> = all.iter().map(|it| it.reading.clone()).collect();
    for ((it, reading), own) in all.iter().zip(&mut readings).zip(&ports) {
        let is_listed = all.iter().flat_map(|it| &it.reading.log.servers).any(|entry| entry.address == it.rpc_address);
        let is_outsider = it.other_region.is_some() || it.is_client && it.raft_log["state"] == "empty" && !is_listed;
        (reading.role, reading.ports) = (if is_outsider { Role::Outsider } else { reading.role }, own.clone());
        // if no other server reaches its API, its own answer says nothing of clients
        let mut others = all.iter().zip(&ports).filter(|(other, _)| serves(other) && other.reading != it.reading);
        let misses =
            |ports: &Ports| ports.silent.iter().chain(&ports.refused).any(|at| it.api_place.as_ref() == Some(at));
        reading.serves.take_if(|_| serves(it) && others.clone().count() > 0 && others.all(|(_, ports)| misses(ports)));
    }
    read::spread_hangs(&mut readings, &those(all, |it| it.reading.obstacle.as_deref() == Some("requests_hang")));
    all.iter_mut().zip(readings).for_each(|(it, reading)| it.reading = reading);
}
