//! Reads how each server is doing: from its API where Nomad answers, and else from its disk.

use futures_util::future::join_all;

use super::Nomad;
use super::model::{Details, Params, Server, Way};
use crate::cause::Cause;
use crate::examine::{self, ApiState, ExaminedServer, ExitMeaning, ProductObservations};
use crate::host::{HttpAnswer, InspectedHost, NoAnswer, ServiceActivity, ask_if};
use crate::raft::ApiStatus;
use crate::raft::read::{self, RaftStats};
use crate::raft::sequence::RaftProduct;
use crate::text::mentions;
use refloat_facts::LogState;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;
use refloat_quorum::{HostSet, ProcessState, ServerRole, ServingState, TriedPorts};

pub(super) const INFO: &str = r#"timeout 15 "$PROGRAM" agent-info"#;

/// The meaning of an error with which Nomad has ended.
fn ending(error: &str, it: &Server) -> ExitMeaning {
    let folder = error.split_once("mkdir ").and_then(|(_, rest)| rest.split(':').next());
    let is_mounted = it.has_data == Some(true) && folder.is_some_and(|top| it.raft_dir.starts_with(&format!("{top}/")));
    match error {
        _ if is_mounted || error.contains("peers.json") => ExitMeaning::ReadAnew,
        _ if it.has_data == Some(false) && !it.own.torn.is_empty() => ExitMeaning::ReadAnew,
        // raft.db has no checksums, so only Nomad finds a changed byte
        _ if read::is_bad_page(error) || mentions(error, &["failed to decode request", "failed to get log"]) => {
            ExitMeaning::Damage
        }
        _ if !it.running && error.to_lowercase().contains("start raft") => ExitMeaning::Storage,
        _ => ExitMeaning::Other,
    }
}

/// The database of a client in the same process, if that has ended on it.
fn broken_client_state(it: &Server) -> Option<String> {
    let (_, why) = it.signs.failure()?.split_once("failed to open state database")?;
    let folder = it.own.config.client_folder()?;
    mentions(why, &["invalid database", "checksum error", "file size too small"]).then(|| format!("{folder}/state.db"))
}

/// Asks as a client. The leader answers this without a token, and only if it can decrypt its keyring.
async fn request(host: &InspectedHost<'_>, it: &mut Server) -> Result<ServingState, NoAnswer> {
    let HttpAnswer { status, body: keys } = host.get("nomad", "/.well-known/jwks.json").await?;
    if keys.starts_with(r#"{"keys":"#) {
        return Ok(ServingState::Ok);
    }
    // before 1.7, that path is unknown
    let leader = host.get("nomad", "/v1/status/leader").await?;
    let is_led = leader.body::<String>().is_ok_and(|at| !at.is_empty());
    it.own.lacks_keys = is_led && mentions(&keys, &["root key", "keyring"]);
    let has_failed = it.own.lacks_keys || is_led && status >= 500;
    let Some(why) = has_failed.then_some(keys).or((!is_led).then_some(leader.body)) else {
        return Ok(ServingState::Ok);
    };
    it.reading.why = it.reading.why.take().or(why.lines().next().map(Into::into));
    Ok(ServingState::Refused)
}

async fn read_service(host: &InspectedHost<'_>, it: &mut Server) {
    let (volume, service) =
        tokio::join!(examine::volume(host, &it.data_dir, Some(&it.user)), host.service(&it.service));
    it.volume = Volume { unmounted: it.disk.unmounted.clone().or(volume.unmounted), ..volume };
    let state = service.unwrap_or_default().state;
    it.has_service = state != ServiceActivity::Absent;
    it.running |=
        it.settings_error.is_some() && it.own.settings.launch.running.is_none() && state == ServiceActivity::Running;
}

async fn try_request(host: &InspectedHost<'_>, it: &mut Server) {
    let failed = |why| if matches!(why, NoAnswer::Absent(_)) { ServingState::Refused } else { ServingState::Hung };
    let answer = request(&host.within(12), it).await;
    it.profile.trouble.request = answer.as_ref().err().map(ToString::to_string);
    it.reading.serves = Some(answer.unwrap_or_else(failed));
}

impl RaftProduct for Nomad {
    type Details = Details;
    type Depth = Option<Way>;

    async fn status(host: &InspectedHost<'_>, it: &mut Server) -> ApiStatus {
        read_service(host, it).await;
        // a server that was restarted without a leader may know no token, and then tells only this
        let ping = ask_if(it.running, host.within(5).get("nomad", "/v1/status/leader?stale")).await;
        if let Some(answer) = &ping {
            it.profile.trouble.note(answer);
        }
        let is_mute = matches!(ping, None | Some(Err(NoAnswer::Unknown(_))));
        let stats = ask_if(!is_mute, RaftStats::ask(host, INFO)).await.and_then(Result::ok);
        let told = stats.as_ref().map(|it| Ok(it.leader.clone())).or(ping.map(|it| it.and_then(HttpAnswer::json)));
        let leader =
            told.and_then(|told| told.inspect_err(|why| it.unknowns.push(format!("its API is mute: {why}"))).ok());
        ApiStatus { api: if leader.is_some() { ApiState::Answers } else { ApiState::Silent }, stats, leader }
    }

    fn subject(it: &Server) -> ExaminedServer {
        ExaminedServer {
            store: it.data_dir.clone(),
            pid: it.pid.filter(|_| it.running && it.own.other_region.is_none()),
            ..it.subject()
        }
    }

    fn settings(it: &Server) -> &FoundSettings {
        &it.own.settings
    }

    async fn ask_more(host: &InspectedHost<'_>, it: &mut Server, _: &[Server], _: Option<Way>) {
        if let Some(stats) = it.status.stats.as_ref().filter(|_| !it.has_read_disk) {
            it.disk.log = stats.told_log();
            it.has_data = super::settings::has_data(it, it.disk.state);
        }
        it.profile.expects = it.own.config.expect.as_ref().and_then(|count| count.parse().ok());
        if it.running && it.signs.failure().is_none() {
            return;
        }
        if let Some(file) = broken_client_state(it)
            && host.path(&file).await.is_ok_and(|found| found.exists)
        {
            it.broken_files.push(file);
        }
        for name in ["node-id", "serf.keyring"] {
            let file = host.path(&format!("{}/{name}", it.data_dir)).await;
            it.own.torn.extend(file.is_ok_and(|file| file.exists && file.size_bytes == 0).then_some(name));
        }
    }

    fn observe(it: &Server, all: &[Server], usual: ProductObservations) -> ProductObservations {
        let is_missing = it.own.in_charge.is_none() && !(it.own.is_server && it.has_service);
        let missing = is_missing.then(|| (Cause::NOT_INSTALLED, "no service runs a Nomad server".to_owned()));
        let setup =
            it.settings_error.clone().filter(|_| !it.own.is_server).map(|why| (Cause::SETTINGS, why)).or(missing);
        let mut observed =
            ProductObservations { ending: ending(it.signs.failure().unwrap_or_default(), it), setup, ..usual };
        if it.own.bootstraps
            && all.len() > 1
            && examine::examine(&Self::subject(it), &it.signs, &observed).copy != LogState::Read
        {
            observed.setup.get_or_insert((Cause::BOOTSTRAPS, "it has bootstrap_expect = 1".into()));
        }
        observed
    }

    fn complete(it: &mut Server, _: &[Server]) {
        let region = it.own.other_region.as_ref().map(|region| format!("of region {region}"));
        it.reading.role = if it.own.config.observer { ServerRole::Observer } else { ServerRole::Server };
        it.reading.why = region.or(it.reading.why.take()).or(it.settings_error.clone()).filter(|_| !it.own.is_client);
        it.profile.gossip = Some(it.own.serf_address.clone());
        it.reading.serves = it.expired.as_ref().map(|_| ServingState::Refused);
        it.unknowns.extend(it.own.id_error.as_ref().map(|why| format!("its node-id is unknown: {why}")));
    }

    async fn relate(hosts: &[InspectedHost<'_>], servers: &mut [Server], _: Option<Way>) {
        let led = hosts.iter().zip(&mut *servers).filter(|(_, it)| it.leader.is_some());
        join_all(led.map(|(host, it)| try_request(host, it)).collect::<Vec<_>>()).await;
        // the version of a server that has crashed may differ
        let has_crash = servers.iter().any(|it| it.has_obstacle(Cause::CRASH));
        let up = hosts.iter().zip(&mut *servers).filter(|(host, _)| has_crash && host.is_up());
        let versions = up.map(|(host, it)| async move { it.profile.version = super::risks::version(host, it).await });
        join_all(versions.collect::<Vec<_>>()).await;
        let all = servers.to_vec();
        let ports =
            join_all(hosts.iter().zip(&all).map(|(host, it)| read_ports(host, it, &all)).collect::<Vec<_>>()).await;
        for (it, own) in servers.iter_mut().zip(&ports) {
            it.reading.ports = own.clone();
            let is_listed = all.iter().flat_map(|it| &it.log.servers).any(|entry| entry.address == it.rpc_address);
            if it.own.other_region.is_some() || it.own.is_client && it.disk.state == LogState::Empty && !is_listed {
                it.reading.role = ServerRole::Outsider;
            }
            // if no other server reaches its API, its own answer says nothing of clients
            let mut others = all.iter().zip(&ports).filter(|(other, _)| serves(other) && other.name != it.name);
            let misses = |ports: &TriedPorts| {
                ports.silent.iter().chain(&ports.refused).any(|at| it.own.api_place.as_ref() == Some(at))
            };
            if serves(it) && others.clone().count() > 0 && others.all(|(_, ports)| misses(ports)) {
                it.reading.serves = None;
            }
        }
    }

    async fn compare_data(hosts: &[InspectedHost<'_>], all: &mut [Server], _: &Params) {
        super::data::compare(hosts, all).await;
    }
}

fn serves(it: &Server) -> bool {
    it.reading.serves == Some(ServingState::Ok) && it.own.other_region.is_none()
}

/// Tries the ports of the others. Those that serve with the same leader need no proof.
async fn read_ports(host: &InspectedHost<'_>, Server { reading: own, .. }: &Server, all: &[Server]) -> TriedPorts {
    let up = all.iter().filter(|it| it.reading.state != ProcessState::Silent);
    let with_it = up.clone().filter(|it| own.leader.is_some() && it.reading.leader == own.leader);
    let mut places: Vec<String> = own.log.servers.iter().map(|it| it.address.clone()).collect();
    places.extend(all.iter().map(|it| it.rpc_address.clone()));
    places = HostSet::of(places).without(&with_it.map(|it| &it.rpc_address).collect::<HostSet>()).to_vec();
    places.extend(
        up.clone()
            .filter(|it| !serves(it) || own.serves != Some(ServingState::Ok))
            .map(|it| it.own.serf_address.clone()),
    );
    places.extend(up.clone().filter_map(|it| it.own.api_place.clone()));
    let mut ports = TriedPorts { open: Vec::new(), ..read::ports(host, "2", &places).await };
    // without gossip, the leader removes a server from Raft
    for it in up {
        let refuses = it.reading.state == ProcessState::Running && ports.refused.contains(&it.own.serf_address);
        ports.silent.extend((refuses || ports.silent.contains(&it.own.serf_address)).then(|| it.rpc_address.clone()));
    }
    ports
}
