//! Reads how each server is doing: from its API where Nomad answers, and else from its disk.

use super::Nomad;
use super::inputs::NomadParams;
use super::model::{NomadDetails, NomadServer};
use crate::cause::Cause;
use crate::examine::{self, ApiState, ExaminedServer, ExitMeaning, ProductObservations};
use crate::host::{HttpAnswer, InspectedHost, NoAnswer, ServiceActivity, ask_if};
use crate::raft::ApiStatus;
use crate::raft::read::{self, RaftStats};
use crate::raft::sequence::RaftProduct;
use crate::text::mentions;
use refloat_base::task::join_all;
use refloat_facts::LogState;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;
use refloat_quorum::{HostSet, ProcessState, ServerRole, ServingState, TriedPorts};

pub(super) const INFO: &str = r#"timeout 15 "$PROGRAM" agent-info"#;

/// The meaning of an error with which Nomad has ended.
fn ending(error: &str, server: &NomadServer) -> ExitMeaning {
    let folder = error.split_once("mkdir ").and_then(|(_, rest)| rest.split(':').next());
    let is_mounted =
        server.has_data == Some(true) && folder.is_some_and(|top| server.raft_dir.starts_with(&format!("{top}/")));
    match error {
        _ if is_mounted || error.contains("peers.json") => ExitMeaning::ReadAnew,
        _ if server.has_data == Some(false) && !server.own.torn.is_empty() => ExitMeaning::ReadAnew,
        // raft.db has no checksums, so only Nomad finds a changed byte
        _ if read::is_bad_entry(error) || mentions(error, &["failed to decode request", "failed to get log"]) => {
            ExitMeaning::Damage
        }
        _ if !server.running && error.to_lowercase().contains("start raft") => ExitMeaning::Storage,
        _ => ExitMeaning::Other,
    }
}

/// The database of a client in the same process, if that has ended on it.
fn broken_client_state(server: &NomadServer) -> Option<String> {
    let (_, why) = server.signs.failure()?.split_once("failed to open state database")?;
    let folder = server.own.config.client_folder()?;
    mentions(why, &["invalid database", "checksum error", "file size too small"]).then(|| format!("{folder}/state.db"))
}

/// Asks as a client. The leader answers this without a token, and only if it can decrypt its keyring.
async fn request(host: &InspectedHost<'_>, server: &mut NomadServer) -> Result<ServingState, NoAnswer> {
    let HttpAnswer { status, body: keys } = host.get("nomad", "/.well-known/jwks.json").await?;
    if keys.starts_with(r#"{"keys":"#) {
        return Ok(ServingState::Ok);
    }
    // before 1.7, that path is unknown
    let leader = host.get("nomad", "/v1/status/leader").await?;
    let is_led = leader.body::<String>().is_ok_and(|at| !at.is_empty());
    server.own.lacks_keys = is_led && mentions(&keys, &["root key", "keyring"]);
    let has_failed = server.own.lacks_keys || is_led && status >= 500;
    let Some(why) = has_failed.then_some(keys).or((!is_led).then_some(leader.body)) else {
        return Ok(ServingState::Ok);
    };
    server.reading.why = server.reading.why.take().or(why.lines().next().map(Into::into));
    Ok(ServingState::Refused)
}

async fn read_service(host: &InspectedHost<'_>, server: &mut NomadServer) {
    let (volume, service) =
        tokio::join!(examine::volume(host, &server.data_dir, Some(&server.user)), host.service(&server.service));
    server.volume = Volume { unmounted: server.disk.unmounted.clone().or(volume.unmounted), ..volume };
    let state = service.unwrap_or_default().state;
    server.has_service = state != ServiceActivity::Absent;
    server.running |= server.settings_error.is_some()
        && server.own.settings.launch.running.is_none()
        && state == ServiceActivity::Running;
}

async fn try_request(host: &InspectedHost<'_>, server: &mut NomadServer) {
    let failed = |why| if matches!(why, NoAnswer::Absent(_)) { ServingState::Refused } else { ServingState::Hung };
    let answer = request(&host.within(12), server).await;
    server.profile.trouble.request = answer.as_ref().err().map(ToString::to_string);
    server.reading.serves = Some(answer.unwrap_or_else(failed));
}

impl RaftProduct for Nomad {
    type Details = NomadDetails;
    type Depth = ();

    async fn status(host: &InspectedHost<'_>, server: &mut NomadServer) -> ApiStatus {
        read_service(host, server).await;
        // a server that was restarted without a leader may know no token, and then tells only this
        let ping = ask_if(server.running, host.within(5).get("nomad", "/v1/status/leader?stale")).await;
        if let Some(answer) = &ping {
            server.profile.trouble.note(answer);
        }
        let is_mute = matches!(ping, None | Some(Err(NoAnswer::Unknown(_))));
        let stats = ask_if(!is_mute, RaftStats::ask(host, INFO)).await.and_then(Result::ok);
        let told =
            stats.as_ref().map(|stats| Ok(stats.leader.clone())).or(ping.map(|ping| ping.and_then(HttpAnswer::json)));
        let leader =
            told.and_then(|told| told.inspect_err(|why| server.unknowns.push(format!("its API is mute: {why}"))).ok());
        // a log that clients keep changing cannot be read, and may be large
        server.has_read_disk |=
            server.own.spares_log && stats.is_none() && leader.as_ref().is_some_and(|at: &String| !at.is_empty());
        ApiStatus { api: if leader.is_some() { ApiState::Answers } else { ApiState::Silent }, stats, leader }
    }

    fn subject(server: &NomadServer) -> ExaminedServer {
        ExaminedServer {
            store: server.data_dir.clone(),
            pid: if server.running && server.own.other_region.is_none() { server.pid } else { None },
            ..server.subject()
        }
    }

    fn settings(server: &NomadServer) -> &FoundSettings {
        &server.own.settings
    }

    async fn ask_more(host: &InspectedHost<'_>, server: &mut NomadServer, _: &[NomadServer], (): ()) {
        if let Some(stats) = server.status.stats.as_ref()
            && !server.has_read_disk
        {
            server.disk.log = stats.told_log();
            server.has_data = super::settings::has_data(server, server.disk.state);
        }
        server.profile.expects = server.own.config.expect.as_ref().and_then(|count| count.parse().ok());
        if server.running && server.signs.failure().is_none() {
            return;
        }
        if let Some(file) = broken_client_state(server)
            && host.path(&file).await.is_ok_and(|found| found.exists)
        {
            server.broken_files.push(file);
        }
        for name in ["node-id", "serf.keyring"] {
            let file = host.path(&format!("{}/{name}", server.data_dir)).await;
            server.own.torn.extend(file.is_ok_and(|file| file.exists && file.size_bytes == 0).then_some(name));
        }
    }

    fn observe(server: &NomadServer, all: &[NomadServer], usual: ProductObservations) -> ProductObservations {
        let is_missing = server.own.in_charge.is_none() && !(server.own.is_server && server.has_service);
        let missing = is_missing.then(|| (Cause::NOT_INSTALLED, "no service runs a Nomad server".to_owned()));
        let setup =
            if server.own.is_server { None } else { server.settings_error.clone().map(|why| (Cause::SETTINGS, why)) };
        let setup = setup.or(missing);
        let mut observed =
            ProductObservations { ending: ending(server.signs.failure().unwrap_or_default(), server), setup, ..usual };
        if server.own.bootstraps
            && all.len() > 1
            && examine::examine(&Self::subject(server), &server.signs, &observed).copy != LogState::Read
        {
            observed.setup.get_or_insert((Cause::BOOTSTRAPS, "it has bootstrap_expect = 1".into()));
        }
        observed
    }

    fn complete(server: &mut NomadServer, _: &[NomadServer]) {
        let region = server.own.other_region.as_ref().map(|region| format!("of region {region}"));
        server.reading.role = if server.own.config.observer { ServerRole::Observer } else { ServerRole::Server };
        server.reading.why = region
            .or(server.reading.why.take())
            .or(server.settings_error.clone())
            .filter(|why| !server.own.is_client && !why.is_empty());
        server.profile.gossip = Some(server.own.serf_address.clone());
        server.reading.serves = server.expired.as_ref().map(|_| ServingState::Refused);
        server.unknowns.extend(server.own.id_error.as_ref().map(|why| format!("its node-id is unknown: {why}")));
    }

    async fn relate(hosts: &[InspectedHost<'_>], servers: &mut [NomadServer], (): ()) {
        let led = hosts.iter().zip(&mut *servers).filter(|(_, server)| server.leader.is_some());
        join_all(led.map(|(host, server)| try_request(host, server)).collect::<Vec<_>>()).await;
        // the version of a server that has crashed may differ
        let has_crash = servers.iter().any(|server| server.has_obstacle(Cause::CRASH));
        let up = hosts.iter().zip(&mut *servers).filter(|(host, _)| has_crash && host.is_up());
        let versions =
            up.map(|(host, server)| async move { server.profile.version = super::risks::version(host, server).await });
        join_all(versions.collect::<Vec<_>>()).await;
        let all = servers.to_vec();
        let ports =
            join_all(hosts.iter().zip(&all).map(|(host, server)| read_ports(host, server, &all)).collect::<Vec<_>>())
                .await;
        for (server, own) in servers.iter_mut().zip(&ports) {
            server.reading.ports = own.clone();
            if server.own.other_region.is_some() || is_only_client(server, &all) {
                server.reading.role = ServerRole::Outsider;
            }
            // if no other server reaches its API, its own answer says nothing of clients
            let mut others = all.iter().zip(&ports).filter(|(other, _)| serves(other) && other.name != server.name);
            let misses = |ports: &TriedPorts| {
                ports.silent.iter().chain(&ports.refused).any(|at| server.own.api_place.as_ref() == Some(at))
            };
            if serves(server) && others.clone().count() > 0 && others.all(|(_, ports)| misses(ports)) {
                server.reading.serves = None;
            }
        }
    }

    async fn compare_data(hosts: &[InspectedHost<'_>], all: &mut [NomadServer], _: &NomadParams) {
        super::data::compare(hosts, all).await;
    }
}

/// Whether it is a client without Raft data, at an address that no log lists.
fn is_only_client(server: &NomadServer, all: &[NomadServer]) -> bool {
    let is_listed = all.iter().flat_map(|other| &other.log.servers).any(|entry| entry.address == server.rpc_address);
    server.own.is_client && server.disk.state == LogState::Empty && !is_listed
}

fn serves(server: &NomadServer) -> bool {
    server.reading.serves == Some(ServingState::Ok) && server.own.other_region.is_none()
}

/// Tries the ports of the others. Those that serve with the same leader need no proof.
async fn read_ports(
    host: &InspectedHost<'_>,
    NomadServer { reading: own, .. }: &NomadServer,
    all: &[NomadServer],
) -> TriedPorts {
    let up = all.iter().filter(|server| server.reading.state != ProcessState::Silent);
    let with_it = up.clone().filter(|server| own.leader.is_some() && server.reading.leader == own.leader);
    let mut places: Vec<String> = own.log.servers.iter().map(|member| member.address.clone()).collect();
    places.extend(all.iter().map(|server| server.rpc_address.clone()));
    places = HostSet::of(places).without(&with_it.map(|server| &server.rpc_address).collect::<HostSet>()).to_vec();
    places.extend(
        up.clone()
            .filter(|server| !serves(server) || own.serves != Some(ServingState::Ok))
            .map(|server| server.own.serf_address.clone()),
    );
    places.extend(up.clone().filter_map(|server| server.own.api_place.clone()));
    let away = all.iter().filter(|server| !server.is_up).map(|server| server.rpc_address.clone());
    let caller = read::expecting_silence(host, away);
    let mut ports = TriedPorts { open: Vec::new(), ..read::ports(&caller, "2", &places).await };
    // without gossip, the leader removes a server from Raft
    for server in up {
        let refuses = server.reading.state == ProcessState::Running && ports.refused.contains(&server.own.serf_address);
        ports
            .silent
            .extend((refuses || ports.silent.contains(&server.own.serf_address)).then(|| server.rpc_address.clone()));
    }
    ports
}
