//! Reads how each server is doing, and makes its reading. A sealed server counts as stopped.

use serde::Deserialize;

use super::Vault;
use super::inputs::VaultWay;
use super::server::{VaultDetails, VaultLeaderStatus, VaultServer};
use crate::cause::Cause;
use crate::examine::{self, ApiState, ExaminedServer, ExitMeaning, ProductObservations};
use crate::host::{HostAnswer, HttpAnswer, InspectedHost, ask_if};
use crate::raft::sequence::RaftProduct;
use crate::raft::{ApiStatus, read};
use crate::text::{distinct, mentions};
use crate::tls::{self, CertificateName, ServerTls};
use crate::trouble;
use refloat_facts::LogState;
use refloat_facts::last_exit::ErrorGroup;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::{LogReading, RaftMember, ServerReading, ServerRole, ServingState, TriedPorts};

/// The meaning of an error with which Vault ends. Its databases have no checksums.
pub fn ending(error: &str, seal: &str) -> ExitMeaning {
    let damage = ["decryption failed", "corrupt", "Page expected", "invalid page", "freepages", "last log"];
    match error.split_once("initializing storage") {
        _ if mentions(error, &damage) && !error.contains("API request") => ExitMeaning::Damage,
        _ if error.contains("invalid database") || seal == "transit" && mentions(error, &["seal", "Seal"]) => {
            ExitMeaning::ReadAnew
        }
        Some((_, rest)) if mentions(rest, &["bolt", "wal", "fsm"]) => ExitMeaning::Storage,
        _ => ExitMeaning::Other,
    }
}

fn cut_off() -> HttpAnswer {
    HttpAnswer { status: 503, body: "it does not reach the active server".into() }
}

/// Asks as a client. With a blocked audit device Vault fails this, and still calls itself healthy.
async fn try_request(host: &InspectedHost<'_>, server: &VaultServer, seconds: u64) -> HostAnswer<HttpAnswer> {
    if !server.is_openbao() || server.own.active {
        return server.get(host, seconds, "internal/ui/mounts").await;
    }
    // since 2.5, OpenBao's standby answers reads itself. It passes an unknown token on, and redirects if it cannot
    server.get(host, seconds, "mounts").await.map(|answer| match answer.status {
        403 => HttpAnswer { status: 200, ..answer },
        307 => cut_off(),
        _ => answer,
    })
}

async fn ask(host: &InspectedHost<'_>, server: &mut VaultServer, all: &[VaultServer]) {
    let leads = all.iter().any(|other| other.own.active);
    let members =
        server.own.copy.servers.iter().filter(|member| member.voter || leads).map(|member| member.address.clone());
    let mut places: Vec<String> = all.iter().map(|other| other.rpc_address.clone()).chain(members).collect();
    places.extend(all.iter().filter(|other| !other.is_up).flat_map(|other| other.own.api_places.clone()));
    places.extend(all.iter().filter(|other| other.own.unsealed).filter_map(VaultServer::client_place));
    let places = distinct(places);
    let away = all.iter().filter(|other| !other.is_up);
    let away = away.flat_map(|other| other.own.api_places.iter().chain([&other.rpc_address]).cloned());
    let caller = read::expecting_silence(host, away);
    let file = [server.own.certificate.as_deref()];
    let hasty = host.within(5);
    let ca = if file[0].is_some() { server.own.config.join_ca.as_deref() } else { None };
    // a standby passes requests on to a dead leader, and they hang. The ports tell sooner whether that is so
    let may_hang = !leads && all.iter().any(|old| !old.is_up && server.own.follows.as_ref() == Some(&old.rpc_address));
    let (ports, file, ca, mut request) = tokio::join!(
        read::ports(&caller, "3", &places),
        examine::expired(host, &file),
        examine::certificate(&hasty, ca),
        ask_if(server.own.unsealed, try_request(host, server, if may_hang { 1 } else { 10 })),
    );
    let own = std::mem::take(&mut server.own.tls.own);
    server.own.expiries = [file, tls::expiry(&own).map(|expiry| format!("it serves a certificate that {expiry}"))];
    let advertised =
        server.own.told.api_addr.as_ref().and_then(|url| Some(url::Url::parse(url).ok()?.host()?.to_string()));
    let name = server
        .own
        .vars
        .vault_tls_server_name
        .clone()
        .or(advertised)
        .map_or(CertificateName::Any, CertificateName::Likely);
    server.own.tls = ServerTls { own, trusted: ca.unwrap_or_default().chain, name };
    // a standby that cannot pass a request on redirects the client, also to a server that is gone
    let mut hidden = all.iter().filter(|other| !other.is_up).flat_map(|other| &other.own.api_places);
    let is_down = |at: &String| ports.silent.contains(at) || ports.refused.contains(at);
    let is_gone =
        !leads && server.own.follows.as_ref().is_some_and(is_down) && !hidden.any(|at| ports.open.contains(at));
    if may_hang && !is_gone && matches!(request, Some(Err(_))) {
        request = Some(try_request(host, server, 10).await);
    }
    let request = request.map(|answer| match answer {
        Ok(HttpAnswer { status: 300..400, .. }) if is_gone => Ok(cut_off()),
        other => other,
    });
    if let Some(answer) = &request {
        server.profile.trouble.request = trouble::error(answer);
    }
    // Vault answers every read from its memory, also while no write ends
    server.own.request = request.map(|answer| match answer {
        _ if server.signs.disk_hangs() => ServingState::Hung,
        Ok(HttpAnswer { status: ..400, .. }) => ServingState::Ok,
        Ok(_) => ServingState::Refused,
        Err(_) => ServingState::Hung,
    });
    server.own.tried = ports;
}

/// The answer to `sys/seal-backend-status`, which has the result of Vault's own tests of its seal.
#[derive(Deserialize)]
struct SealHealth {
    healthy: bool,
    unhealthy_since: Option<String>,
}

/// Asks about a seal that refloat cannot try itself, such as a cloud's key service.
async fn seal_health(host: &InspectedHost<'_>, server: &VaultServer) -> Option<SealHealth> {
    let VaultDetails { unsealed, seal, seal_checked, seal_trouble, .. } = &server.own;
    let is_open = *unsealed && seal != "shamir" && !seal_checked && seal_trouble.is_none();
    ask_if(is_open, server.get(host, 5, "seal-backend-status")).await?.and_then(HttpAnswer::json).ok()
}

/// Asks what only a survey needs.
async fn ask_for_survey(host: &InspectedHost<'_>, server: &mut VaultServer, all: &[VaultServer]) {
    if let Some(SealHealth { healthy, unhealthy_since }) = seal_health(host, server).await {
        let since = unhealthy_since.map(|time| format!(" since {time}")).unwrap_or_default();
        server.own.seal_checked = healthy;
        server.own.seal_trouble = (!healthy).then(|| format!("Vault's own test of its seal has failed{since}"));
    }
    // Vault opens no listener until it has read its storage, and tries that every two seconds
    let is_retry =
        |group: &&ErrorGroup| group.text.contains("storage migration check error") && group.last_seconds < 30;
    let mut groups = server.signs.exit.iter().flat_map(|exit| &exit.groups);
    let retry = groups.find(is_retry);
    let retry = if server.running && !server.own.listens { retry } else { None };
    server.own.storage_error = retry.map(|group| group.text.clone());
    if server.own.storage_error.is_some() {
        server.signs.api = ApiState::Idle;
    }
    let active = all.iter().find(|other| other.own.active);
    if let Some(active) = active
        && server.own.unsealed
        && !server.own.active
    {
        let (leader, health) = tokio::join!(server.get(host, 10, "leader"), server.get(host, 10, "health"));
        let index =
            leader.and_then(HttpAnswer::json::<VaultLeaderStatus>).ok().map(|status| status.raft_committed_index);
        server.own.lags =
            index < Some(active.own.committed) || !health.is_ok_and(|answer| matches!(answer.status, 429 | 473));
    } else if active.is_none() && server.own.request == Some(ServingState::Refused) {
        let mut lines = server.signs.exit.iter().flat_map(|exit| exit.errors.iter().chain(&exit.lines));
        server.own.setup_error = lines.rfind(|line| line.contains("post-unseal setup failed")).cloned();
    }
    // with a seal that works by itself, Vault tries again every five seconds
    if server.own.seal_status.sealed == Some(true) && server.own.seal != "shamir" && server.own.seal_trouble.is_none() {
        let mut errors = server.signs.exit.iter().flat_map(|exit| &exit.errors);
        let error = errors.find(|line| line.contains("failed to unseal core") && line.contains("decrypt"));
        server.own.seal_trouble = error.map(|line| format!("the seal does not decrypt the root key: {line}"));
    }
    if let Some(client) = server.consul(&host.within(10)) {
        let leader = client.get("consul", "/v1/status/leader").await.and_then(HttpAnswer::json::<String>);
        server.own.lacks_agent = matches!(leader, Err(crate::host::NoAnswer::Absent(_)));
        server.own.knows_consul_leader = leader.as_ref().is_ok_and(|leader| !leader.is_empty());
        server.own.waits = leader.map_or(server.own.request != Some(ServingState::Ok), |leader| leader.is_empty());
    }
}

pub fn is_open(place: &String, all: &[VaultServer]) -> bool {
    all.iter().any(|server| server.own.tried.open.contains(place))
}

/// Whether only SSH does not reach it. A sealed server answers on its API alone.
pub fn is_alive(server: &VaultServer, all: &[VaultServer]) -> bool {
    !server.is_up && server.own.api_places.iter().chain([&server.rpc_address]).any(|place| is_open(place, all))
}

/// The place of its API, if other servers reach its Raft port and none of them reaches that.
pub fn blocked_api(server: &VaultServer, all: &[VaultServer]) -> Option<String> {
    let others = all.iter().filter(|other| other.reading != server.reading).map(|other| &other.own.tried.open);
    let near: Vec<_> = others.filter(|open| open.contains(&server.rpc_address)).collect();
    server
        .client_place()
        .filter(|api| server.own.unsealed && !near.is_empty() && !near.iter().any(|open| open.contains(api)))
}

fn role(server: &VaultServer, all: &[VaultServer]) -> ServerRole {
    let is = |server: &VaultServer, member: &RaftMember| {
        server.rpc_address == member.address || server.node_id.as_ref() == Some(&member.id)
    };
    let counts = |one: &VaultServer, other: &VaultServer| {
        one.reading != other.reading && one.own.copy.servers.iter().any(|member| is(other, member))
    };
    let is_linked = |one: &VaultServer| all.iter().any(|other| counts(one, other) || counts(other, one));
    let has_other_peers = server.own.copy.servers.len() > 1 && all.iter().any(is_linked);
    let is_client = server.own.client && server.has_data == Some(false);
    let own = if server.own.config.observer { ServerRole::Observer } else { ServerRole::Server };
    if (has_other_peers || is_client) && !is_linked(server) { ServerRole::Outsider } else { own }
}

/// A standby goes on naming a dead leader. So it follows one that counts it, or one that takes its requests.
fn leader(server: &VaultServer, all: &[VaultServer]) -> Option<String> {
    let is_it =
        |member: &RaftMember| server.node_id.as_ref() == Some(&member.id) && server.rpc_address == member.address;
    let counts =
        |active: &&VaultServer| active.own.copy.servers.is_empty() || active.own.copy.servers.iter().any(is_it);
    let address = |server: &VaultServer| server.rpc_address.clone();
    match server.own.request {
        _ if server.own.active => Some(address(server)),
        _ if !server.own.unsealed || server.disk.state == LogState::Damaged => None,
        _ if all.iter().any(|other| other.own.active) => {
            all.iter().filter(|other| other.own.active).find(counts).map(address)
        }
        // a server that has just stepped down still answers what is passed on to it
        _ if all.iter().any(|old| old.own.unsealed && server.own.follows.as_ref() == Some(&old.rpc_address)) => None,
        Some(ServingState::Ok) => {
            server.own.follows.clone().or(all.iter().find(|other| is_alive(other, all)).map(address))
        }
        _ => None,
    }
}

/// No write ends anywhere if it does not on the active server.
fn serves(server: &VaultServer, all: &[VaultServer]) -> Option<ServingState> {
    let any = |serves| {
        all.iter().filter(|other| other.own.active).chain([server]).any(|other| other.own.request == Some(serves))
    };
    let is_shut = any(ServingState::Refused) || server.own.expiries[1].is_some() || blocked_api(server, all).is_some();
    let answer = if is_shut { ServingState::Refused } else { ServingState::Ok };
    server
        .own
        .waits
        .then_some(ServingState::Refused)
        .or(server.own.unsealed.then(|| if any(ServingState::Hung) { ServingState::Hung } else { answer }))
}

impl RaftProduct for Vault {
    type Details = VaultDetails;
    type Depth = Option<VaultWay>;

    /// Its API was asked with its settings.
    fn status(_: &InspectedHost<'_>, server: &mut VaultServer) -> impl Future<Output = ApiStatus> + Send {
        // Vault opens its listeners before it takes part in Raft
        let is_starting = server.running && !server.own.listens && server.age_seconds.is_some_and(|age| age <= 120);
        let sealed = if server.own.raw_status.is_some() || is_starting { ApiState::Idle } else { ApiState::Silent };
        std::future::ready(ApiStatus {
            api: if server.own.unsealed { ApiState::Answers } else { sealed },
            ..ApiStatus::default()
        })
    }

    fn subject(server: &VaultServer) -> ExaminedServer {
        ExaminedServer { installed: server.own.manager.is_some() || server.own.unread.is_some(), ..server.subject() }
    }

    fn settings(server: &VaultServer) -> &FoundSettings {
        &server.own.settings
    }

    async fn ask_more(host: &InspectedHost<'_>, server: &mut VaultServer, all: &[VaultServer], way: Option<VaultWay>) {
        ask(host, server, all).await;
        ask_if(way.is_none(), ask_for_survey(host, server, all)).await;
    }

    /// Vault keeps its state beside the log, and reads a peers.json only when it is unsealed. So it judges its copy
    /// itself.
    fn observe(server: &VaultServer, all: &[VaultServer], usual: ProductObservations) -> ProductObservations {
        let corrupt = if server.disk.state == LogState::Read && !server.own.unsealed {
            server.own.unseal_failed.clone()
        } else {
            None
        };
        let copies = all.iter().filter(|other| other.disk.state == LogState::Read).count();
        let setup = [
            (Cause::FILE_ACCESS, server.own.unusable.as_deref()),
            (Cause::API_REFUSES, server.own.refusal.as_deref()),
            (Cause::SEAL, server.own.seal_trouble.as_deref()),
            (Cause::WAITS_FOR, server.own.waits.then_some("Consul shows it no leader")),
            (Cause::WAITS_FOR, server.own.storage_error.as_ref().map(|_| "it cannot read its storage")),
            (Cause::NO_DATA, server.finds_no_data().then_some("no data in its storage")),
        ];
        ProductObservations {
            copy: if corrupt.is_some() { LogState::Damaged } else { server.disk.state },
            copy_why: corrupt.or(server.own.copy_error.clone()).or(server.disk.damage.clone()),
            ending: ending(server.signs.failure().unwrap_or_default(), &server.own.seal),
            interrupted: server.is_pending() && copies > 1 && !all.iter().any(|other| other.own.active),
            setup: setup.into_iter().find_map(|(cause, why)| Some((cause, why?.into()))),
            ..usual
        }
    }

    fn complete(server: &mut VaultServer, all: &[VaultServer]) {
        let log =
            LogReading { state: server.log.state, servers: server.log.servers.clone(), ..server.own.copy.clone() };
        // an open port does not show that a standby would know the server behind it as its leader
        let mut ports = TriedPorts { open: Vec::new(), ..server.own.tried.clone() };
        ports.not_down.extend(all.iter().filter(|other| is_alive(other, all)).map(|other| other.rpc_address.clone()));
        let why = server.why.clone().or(server.signs.failure().map(|error| format!("its last start: {error}")));
        let why = why.or(server.own.expiries.iter().flatten().next().cloned()).or(server.certificate_fault(all));
        server.reading = ServerReading {
            role: role(server, all),
            leader: leader(server, all),
            serves: serves(server, all),
            since: server.disk.since.or(Some(0)),
            too_old: server.is_pending() || server.own.seal_status.removed_from_cluster == Some(true),
            why: why.or(server.is_pending().then(|| "a peers.json waits to be read".into())),
            log,
            ports,
            ..server.reading.clone()
        };
    }
}
