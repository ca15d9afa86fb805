//! Reads how each server is doing, and makes its reading. A sealed server counts as stopped.

use super::Vault;
use super::model::VaultWay;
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
async fn try_request(host: &InspectedHost<'_>, it: &VaultServer, seconds: u64) -> HostAnswer<HttpAnswer> {
    if !it.is_openbao() || it.own.active {
        return it.get(host, seconds, "internal/ui/mounts").await;
    }
    // since 2.5, OpenBao's standby answers reads itself. It passes an unknown token on, and redirects if it cannot
    it.get(host, seconds, "mounts").await.map(|answer| match answer.status {
        403 => HttpAnswer { status: 200, ..answer },
        307 => cut_off(),
        _ => answer,
    })
}

async fn ask(host: &InspectedHost<'_>, it: &mut VaultServer, all: &[VaultServer]) {
    let leads = all.iter().any(|it| it.own.active);
    let members =
        it.own.copy.servers.iter().filter(|member| member.voter || leads).map(|member| member.address.clone());
    let mut places: Vec<String> = all.iter().map(|it| it.rpc_address.clone()).chain(members).collect();
    places.extend(all.iter().filter(|it| !it.is_up).flat_map(|it| it.own.api_places.clone()));
    places.extend(all.iter().filter(|it| it.own.unsealed).filter_map(VaultServer::client_place));
    let places = distinct(places);
    let file = [it.own.certificate.as_deref()];
    let hasty = host.within(5);
    let ca = it.own.config.join_ca.as_deref().filter(|_| file[0].is_some());
    // a standby passes requests on to a dead leader, and they hang. The ports tell sooner whether that is so
    let may_hang = !leads && all.iter().any(|old| !old.is_up && it.own.follows.as_ref() == Some(&old.rpc_address));
    let (ports, file, ca, mut request) = tokio::join!(
        read::ports(host, "3", &places),
        examine::expired(host, &file),
        examine::certificate(&hasty, ca),
        ask_if(it.own.unsealed, try_request(host, it, if may_hang { 3 } else { 10 })),
    );
    let own = std::mem::take(&mut it.own.tls.own);
    it.own.expiries = [file, tls::expiry(&own).map(|expiry| format!("it serves a certificate that {expiry}"))];
    let advertised = it.own.told.api_addr.as_ref().and_then(|url| Some(url::Url::parse(url).ok()?.host()?.to_string()));
    let name =
        it.own.vars.vault_tls_server_name.clone().or(advertised).map_or(CertificateName::Any, CertificateName::Likely);
    it.own.tls = ServerTls { own, trusted: ca.unwrap_or_default().chain, name };
    // a standby that cannot pass a request on redirects the client, also to a server that is gone
    let mut hidden = all.iter().filter(|it| !it.is_up).flat_map(|it| &it.own.api_places);
    let is_down = |at: &String| ports.silent.contains(at) || ports.refused.contains(at);
    let is_gone = !leads && it.own.follows.as_ref().is_some_and(is_down) && !hidden.any(|at| ports.open.contains(at));
    if may_hang && !is_gone && matches!(request, Some(Err(_))) {
        request = Some(try_request(host, it, 10).await);
    }
    let request = request.map(|answer| match answer {
        Ok(HttpAnswer { status: 300..400, .. }) if is_gone => Ok(cut_off()),
        other => other,
    });
    if let Some(answer) = &request {
        it.profile.trouble.request = trouble::error(answer);
    }
    // Vault answers every read from its memory, also while no write ends
    it.own.request = request.map(|answer| match answer.ok().filter(|_| !it.signs.disk_hangs()) {
        Some(HttpAnswer { status: ..400, .. }) => ServingState::Ok,
        Some(_) => ServingState::Refused,
        None => ServingState::Hung,
    });
    it.own.tried = ports;
}

/// Asks what only a survey needs.
async fn ask_for_survey(host: &InspectedHost<'_>, it: &mut VaultServer, all: &[VaultServer]) {
    let active = all.iter().find(|it| it.own.active);
    if let Some(active) = active.filter(|_| it.own.unsealed && !it.own.active) {
        let (leader, health) = tokio::join!(it.get(host, 10, "leader"), it.get(host, 10, "health"));
        let index = leader.and_then(HttpAnswer::json::<VaultLeaderStatus>).ok().map(|it| it.raft_committed_index);
        it.own.lags = index < Some(active.own.committed) || !health.is_ok_and(|it| matches!(it.status, 429 | 473));
    } else if active.is_none() && it.own.request == Some(ServingState::Refused) {
        let mut lines = it.signs.exit.iter().flat_map(|exit| exit.errors.iter().chain(&exit.lines));
        it.own.setup_error = lines.rfind(|line| line.contains("post-unseal setup failed")).cloned();
    }
    // with a seal that works by itself, Vault tries again every five seconds
    if it.own.seal_status.sealed == Some(true) && it.own.seal != "shamir" && it.own.seal_trouble.is_none() {
        let mut errors = it.signs.exit.iter().flat_map(|exit| &exit.errors);
        let error = errors.find(|line| line.contains("failed to unseal core") && line.contains("decrypt"));
        it.own.seal_trouble = error.map(|line| format!("the seal does not decrypt the root key: {line}"));
    }
    if let Some(client) = it.consul(&host.within(10)) {
        let leader = client.get("consul", "/v1/status/leader").await.and_then(HttpAnswer::json::<String>);
        it.own.lacks_agent = matches!(leader, Err(crate::host::NoAnswer::Absent(_)));
        it.own.waits = leader.map_or(it.own.request != Some(ServingState::Ok), |leader| leader.is_empty());
    }
}

pub fn is_open(place: &String, all: &[VaultServer]) -> bool {
    all.iter().any(|it| it.own.tried.open.contains(place))
}

/// Whether only SSH does not reach it. A sealed server answers on its API alone.
pub fn is_alive(it: &VaultServer, all: &[VaultServer]) -> bool {
    !it.is_up && it.own.api_places.iter().chain([&it.rpc_address]).any(|place| is_open(place, all))
}

/// The place of its API, if other servers reach its Raft port and none of them reaches that.
pub fn blocked_api(it: &VaultServer, all: &[VaultServer]) -> Option<String> {
    let others = all.iter().filter(|other| other.reading != it.reading).map(|other| &other.own.tried.open);
    let near: Vec<_> = others.filter(|open| open.contains(&it.rpc_address)).collect();
    it.client_place().filter(|api| it.own.unsealed && !near.is_empty() && !near.iter().any(|open| open.contains(api)))
}

fn role(it: &VaultServer, all: &[VaultServer]) -> ServerRole {
    let is = |it: &VaultServer, member: &RaftMember| {
        it.rpc_address == member.address || it.node_id.as_ref() == Some(&member.id)
    };
    let counts = |one: &VaultServer, other: &VaultServer| {
        one.reading != other.reading && one.own.copy.servers.iter().any(|it| is(other, it))
    };
    let is_linked = |one: &VaultServer| all.iter().any(|other| counts(one, other) || counts(other, one));
    let is_other =
        it.own.copy.servers.len() > 1 && all.iter().any(is_linked) || it.own.client && it.has_data == Some(false);
    let own = if it.own.config.observer { ServerRole::Observer } else { ServerRole::Server };
    if is_other && !is_linked(it) { ServerRole::Outsider } else { own }
}

/// A standby goes on naming a dead leader. So it follows one that counts it, or one that takes its requests.
fn leader(it: &VaultServer, all: &[VaultServer]) -> Option<String> {
    let is_it = |member: &RaftMember| it.node_id.as_ref() == Some(&member.id) && it.rpc_address == member.address;
    let counts =
        |active: &&VaultServer| active.own.copy.servers.is_empty() || active.own.copy.servers.iter().any(is_it);
    let address = |it: &VaultServer| it.rpc_address.clone();
    match it.own.request {
        _ if it.own.active => Some(address(it)),
        _ if !it.own.unsealed || it.disk.state == LogState::Damaged => None,
        _ if all.iter().any(|it| it.own.active) => all.iter().filter(|it| it.own.active).find(counts).map(address),
        // a server that has just stepped down still answers what is passed on to it
        _ if all.iter().any(|old| old.own.unsealed && it.own.follows.as_ref() == Some(&old.rpc_address)) => None,
        Some(ServingState::Ok) => it.own.follows.clone().or(all.iter().find(|it| is_alive(it, all)).map(address)),
        _ => None,
    }
}

/// No write ends anywhere if it does not on the active server.
fn serves(it: &VaultServer, all: &[VaultServer]) -> Option<ServingState> {
    let any = |serves| all.iter().filter(|it| it.own.active).chain([it]).any(|it| it.own.request == Some(serves));
    let is_shut = any(ServingState::Refused) || it.own.expiries[1].is_some() || blocked_api(it, all).is_some();
    let answer = if is_shut { ServingState::Refused } else { ServingState::Ok };
    it.own
        .waits
        .then_some(ServingState::Refused)
        .or(it.own.unsealed.then(|| if any(ServingState::Hung) { ServingState::Hung } else { answer }))
}

impl RaftProduct for Vault {
    type Details = VaultDetails;
    type Depth = Option<VaultWay>;

    /// Its API was asked with its settings.
    fn status(_: &InspectedHost<'_>, it: &mut VaultServer) -> impl Future<Output = ApiStatus> + Send {
        // Vault opens its listeners before it takes part in Raft
        let is_starting = it.running && !it.own.listens && it.age_seconds.is_some_and(|age| age <= 120);
        let sealed = if it.own.raw_status.is_some() || is_starting { ApiState::Idle } else { ApiState::Silent };
        std::future::ready(ApiStatus {
            api: if it.own.unsealed { ApiState::Answers } else { sealed },
            ..ApiStatus::default()
        })
    }

    fn subject(it: &VaultServer) -> ExaminedServer {
        ExaminedServer { installed: it.own.manager.is_some() || it.own.unread.is_some(), ..it.subject() }
    }

    fn settings(it: &VaultServer) -> &FoundSettings {
        &it.own.settings
    }

    async fn ask_more(host: &InspectedHost<'_>, it: &mut VaultServer, all: &[VaultServer], way: Option<VaultWay>) {
        ask(host, it, all).await;
        ask_if(way.is_none(), ask_for_survey(host, it, all)).await;
    }

    /// Vault keeps its state beside the log, and reads a peers.json only when it is unsealed. So it judges its copy itself.
    fn observe(it: &VaultServer, all: &[VaultServer], usual: ProductObservations) -> ProductObservations {
        let corrupt = it.own.unseal_failed.clone().filter(|_| it.disk.state == LogState::Read && !it.own.unsealed);
        let copies = all.iter().filter(|it| it.disk.state == LogState::Read).count();
        let setup = [
            (Cause::FILE_ACCESS, it.own.unusable.as_deref()),
            (Cause::API_REFUSES, it.own.refusal.as_deref()),
            (Cause::SEAL, it.own.seal_trouble.as_deref()),
            (Cause::WAITS_FOR, it.own.waits.then_some("Consul shows it no leader")),
            (Cause::NO_DATA, it.finds_no_data().then_some("no data in its storage")),
        ];
        ProductObservations {
            copy: if corrupt.is_some() { LogState::Damaged } else { it.disk.state },
            copy_why: corrupt.or(it.own.copy_error.clone()).or(it.disk.damage.clone()),
            ending: ending(it.signs.failure().unwrap_or_default(), &it.own.seal),
            interrupted: it.is_pending() && copies > 1 && !all.iter().any(|it| it.own.active),
            setup: setup.into_iter().find_map(|(cause, why)| Some((cause, why?.into()))),
            ..usual
        }
    }

    fn complete(it: &mut VaultServer, all: &[VaultServer]) {
        let log = LogReading { state: it.log.state, servers: it.log.servers.clone(), ..it.own.copy.clone() };
        // an open port does not show that a standby would know the server behind it as its leader
        let mut ports = TriedPorts { open: Vec::new(), ..it.own.tried.clone() };
        ports.not_down.extend(all.iter().filter(|it| is_alive(it, all)).map(|it| it.rpc_address.clone()));
        let why = it.why.clone().or(it.signs.failure().map(|error| format!("its last start: {error}")));
        let why = why.or(it.own.expiries.iter().flatten().next().cloned()).or(it.certificate_fault(all));
        it.reading = ServerReading {
            role: role(it, all),
            leader: leader(it, all),
            serves: serves(it, all),
            since: it.disk.since.or(Some(0)),
            too_old: it.is_pending() || it.own.seal_status.removed_from_cluster == Some(true),
            why: why.or(it.is_pending().then(|| "a peers.json waits to be read".into())),
            log,
            ports,
            ..it.reading.clone()
        };
    }
}
