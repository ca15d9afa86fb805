//! Reads how each server is doing, and makes its reading. A sealed server counts as stopped.

use futures_util::future::join_all;
use serde_json::json;

use super::server::{Seen, Server, Standing};
use crate::examine::{self, Api, Ending, Findings};
use crate::host::{Answer, Host, Response, ask_if};
use crate::raft::compare::{self, Profile};
use crate::raft::read;
use crate::tls::{self, Name, Tls};
use crate::trouble;
use crate::words::{mentions, union};
use refloat_facts::LogState;
use refloat_facts::certificate::Certificate;
use refloat_quorum::{Member, Reading, Role, Serves};

/// The meaning of an error with which Vault ends. Its databases have no checksums.
pub fn ending(error: &str, seal: &str) -> Ending {
    let damage = ["decryption failed", "corrupt", "Page expected", "invalid page", "freepages", "last log"];
    match error.split_once("initializing storage") {
        _ if mentions(error, &damage) && !error.contains("API request") => Ending::Damage,
        _ if error.contains("invalid database") || seal == "transit" && mentions(error, &["seal", "Seal"]) => {
            Ending::ReadAnew
        }
        Some((_, rest)) if mentions(rest, &["bolt", "wal", "fsm"]) => Ending::Storage,
        _ => Ending::Other,
    }
}

fn cut_off() -> Response {
    Response { status: 503, body: "it does not reach the active server".into() }
}

/// Asks as a client. With a blocked audit device Vault fails this, and still calls itself healthy.
async fn request(host: &Host<'_>, it: &Server) -> Answer<Response> {
    if !it.is_openbao() || it.active {
        return it.get(host, 10, "internal/ui/mounts").await;
    }
    // since 2.5, OpenBao's standby answers reads itself. It passes an unknown token on, and redirects if it cannot
    it.get(host, 10, "mounts").await.map(|answer| match answer.status {
        403 => Response { status: 200, ..answer },
        307 => cut_off(),
        _ => answer,
    })
}

async fn ask(host: &Host<'_>, it: &mut Server, all: &[Server]) {
    let leads = all.iter().any(|it| it.active);
    let members = it.copy.servers.iter().filter(|member| member.voter || leads).map(|member| member.address.clone());
    let mut places: Vec<String> = all.iter().map(|it| it.rpc_address.clone()).chain(members).collect();
    places.extend(all.iter().filter(|it| !it.seen.is_up).flat_map(|it| it.api_places.clone()));
    places.extend(all.iter().filter(|it| it.unsealed).filter_map(Server::client_place));
    // Vault opens its listeners before it takes part in Raft
    let is_starting =
        it.seen.subject.running && !it.listens && it.seen.subject.age_seconds.is_some_and(|age| age <= 120);
    let api = if it.status.is_some() || is_starting { Api::Idle } else { Api::Silent };
    let (places, copies) = (union(&[&places]), it.copies_at());
    let (file, hasty) = ([it.certificate.as_deref()], host.within(5));
    let ca = it.seen.config.join_ca.as_ref().filter(|_| file[0].is_some());
    let (ports, noted, signs, file, ca, request) = tokio::join!(
        read::ports(host, "3", &places),
        read::note(host, &copies),
        examine::signs(host, &it.seen.subject, if it.unsealed { Api::Answers } else { api }),
        examine::expired(host, &file),
        ask_if(ca.is_some(), hasty.fact::<Certificate>(json!({ "certificate": ca }))),
        ask_if(it.unsealed, request(host, it)),
    );
    let own = std::mem::take(&mut it.seen.tls.own);
    it.seen.expired = [file, tls::expiry(&own).map(|expiry| format!("it serves a certificate that {expiry}"))];
    let advertised =
        it.seen.told.api_addr.as_ref().and_then(|url| Some(url::Url::parse(url).ok()?.host()?.to_string()));
    let name = it.seen.vars.vault_tls_server_name.clone().or(advertised).map_or(Name::Any, Name::Likely);
    it.seen.tls = Tls { own, trusted: ca.unwrap_or_default().chain, name };
    // a standby that cannot pass a request on redirects the client, also to a server that is gone
    let mut hidden = all.iter().filter(|it| !it.seen.is_up).flat_map(|it| &it.api_places);
    let is_down = |at: &String| ports.silent.contains(at) || ports.refused.contains(at);
    let is_gone = !leads && it.follows.as_ref().is_some_and(is_down) && !hidden.any(|at| ports.open.contains(at));
    let request = request.map(|answer| match answer {
        Ok(Response { status: 300..400, .. }) if is_gone => Ok(cut_off()),
        other => other,
    });
    it.seen.trouble = signs.trouble(request.as_ref().map_or(it.seen.trouble.request.take(), trouble::error));
    // Vault answers every read from its memory, also while no write ends
    it.seen.request = request.map(|answer| match answer.ok().filter(|_| !signs.disk_hangs()) {
        Some(Response { status: ..400, .. }) => Serves::Ok,
        Some(_) => Serves::Refused,
        None => Serves::Hung,
    });
    (it.seen.ports, it.reading.noted, it.seen.signs) = (ports, noted, signs);
}

/// Asks what only a survey needs.
async fn ask_more(host: &Host<'_>, it: &mut Server, all: &[Server]) {
    let active = all.iter().find(|it| it.active);
    if let Some(active) = active.filter(|_| it.unsealed && !it.active) {
        let (leader, health) = tokio::join!(it.get(host, 10, "leader"), it.get(host, 10, "health"));
        let index = leader.and_then(Response::json::<Standing>).ok().map(|it| it.raft_committed_index);
        it.seen.lags = index < Some(active.seen.committed) || !health.is_ok_and(|it| matches!(it.status, 429 | 473));
    } else if active.is_none() && it.seen.request == Some(Serves::Refused) {
        let mut lines = it.seen.signs.exit.iter().flat_map(|exit| exit.errors.iter().chain(&exit.lines));
        it.seen.setup_error = lines.rfind(|line| line.contains("post-unseal setup failed")).cloned();
    }
    if let Some(consul) = it.consul.as_ref().filter(|_| it.is_on_consul()) {
        let client = host.within(10).with_env(&[
            ("CONSUL_HTTP_ADDR", consul.address.as_deref().or(Some("127.0.0.1:8500"))),
            ("CONSUL_HTTP_SSL", Some(&(consul.scheme.as_deref() == Some("https")).to_string())),
            ("CONSUL_HTTP_SSL_VERIFY", Some("false")), // the request has no secret
            ("CONSUL_CLIENT_CERT", consul.tls_cert_file.as_deref()),
            ("CONSUL_CLIENT_KEY", consul.tls_key_file.as_deref()),
        ]);
        let leader = client.get("consul", "/v1/status/leader").await.and_then(Response::json::<String>);
        it.seen.waits = leader.map_or(it.seen.request != Some(Serves::Ok), |leader| leader.is_empty());
    }
}

pub fn is_open(place: &String, all: &[Server]) -> bool {
    all.iter().any(|it| it.seen.ports.open.contains(place))
}

/// Whether only SSH does not reach it. A sealed server answers on its API alone.
pub fn is_alive(it: &Server, all: &[Server]) -> bool {
    !it.seen.is_up && it.api_places.iter().chain([&it.rpc_address]).any(|place| is_open(place, all))
}

/// The place of its API, if other servers reach its Raft port and none of them reaches that.
pub fn blocked_api(it: &Server, all: &[Server]) -> Option<String> {
    let others = all.iter().filter(|other| other.reading != it.reading).map(|other| &other.seen.ports.open);
    let near: Vec<_> = others.filter(|open| open.contains(&it.rpc_address)).collect();
    it.client_place().filter(|api| it.unsealed && !near.is_empty() && !near.iter().any(|open| open.contains(api)))
}

fn role(it: &Server, all: &[Server]) -> Role {
    let is = |it: &Server, member: &Member| it.rpc_address == member.address || it.node_id.as_ref() == Some(&member.id);
    let counts =
        |one: &Server, other: &Server| one.reading != other.reading && one.copy.servers.iter().any(|it| is(other, it));
    let is_linked = |one: &Server| all.iter().any(|other| counts(one, other) || counts(other, one));
    let is_other = it.copy.servers.len() > 1 && all.iter().any(is_linked) || it.client && it.has_data == Some(false);
    let own = if it.seen.config.observer { Role::Observer } else { Role::Server };
    if is_other && !is_linked(it) { Role::Outsider } else { own }
}

/// A standby goes on naming a dead leader. So it follows one that counts it, or one that takes its requests.
fn leader(it: &Server, all: &[Server]) -> Option<String> {
    let is_it = |member: &Member| it.node_id.as_ref() == Some(&member.id) && it.rpc_address == member.address;
    let counts = |active: &&Server| active.copy.servers.is_empty() || active.copy.servers.iter().any(is_it);
    let address = |it: &Server| it.rpc_address.clone();
    match it.seen.request {
        _ if it.active => Some(address(it)),
        _ if !it.unsealed || it.seen.disk.state == LogState::Damaged => None,
        _ if all.iter().any(|it| it.active) => all.iter().filter(|it| it.active).find(counts).map(address),
        // a server that has just stepped down still answers what is passed on to it
        _ if all.iter().any(|old| old.unsealed && it.follows.as_ref() == Some(&old.rpc_address)) => None,
        Some(Serves::Ok) => it.follows.clone().or(all.iter().find(|it| is_alive(it, all)).map(address)),
        _ => None,
    }
}

/// No write ends anywhere if it does not on the active server.
fn serves(it: &Server, all: &[Server]) -> Option<Serves> {
    let any = |serves| all.iter().filter(|it| it.active).chain([it]).any(|it| it.seen.request == Some(serves));
    let is_shut = any(Serves::Refused) || it.seen.expired[1].is_some() || blocked_api(it, all).is_some();
    let answer = if is_shut { Serves::Refused } else { Serves::Ok };
    it.seen
        .waits
        .then_some(Serves::Refused)
        .or(it.unsealed.then(|| if any(Serves::Hung) { Serves::Hung } else { answer }))
}

fn judge(it: &mut Server, all: &[Server]) {
    let Seen { subject, signs, disk, status, .. } = &it.seen;
    let spoilt = it.unseal_failed.clone().filter(|_| disk.state == LogState::Read && !it.unsealed);
    let copies = all.iter().filter(|it| it.seen.disk.state == LogState::Read).count();
    let setup = [
        ("file_access", it.unusable.as_deref()),
        ("api_refuses", it.refusal.as_deref()),
        ("seal", it.seal_trouble.as_deref()),
        ("waits_for", it.seen.waits.then_some("Consul shows it no leader")),
        ("no_data", it.finds_no_data().then_some("no data in its storage")),
    ];
    let findings = Findings {
        copy: if spoilt.is_some() { LogState::Damaged } else { disk.state },
        copy_why: spoilt.or(it.seen.copy_error.clone()).or(disk.damage.clone()),
        ending: ending(signs.failure().unwrap_or_default(), &it.seal),
        interrupted: it.is_pending() && copies > 1 && !all.iter().any(|it| it.active),
        setup: setup.into_iter().find_map(|(code, why)| Some((code, why?.into()))),
        ..Findings::default()
    };
    let condition = examine::examine(subject, signs, &findings);
    let (mut log, mut ports) = (it.copy.clone(), it.seen.ports.clone());
    log.state = Some(read::kind(condition.copy));
    log.servers.retain(|_| condition.copy == LogState::Read);
    // an open port does not show that a standby would know the server behind it as its leader
    ports.open.clear();
    ports.not_down.extend(all.iter().filter(|it| is_alive(it, all)).map(|it| it.rpc_address.clone()));
    let why = condition.why.clone().or(signs.failure().map(|error| format!("its last start: {error}")));
    let why = why.or(it.seen.expired.iter().flatten().next().cloned()).or(it.certificate_fault(all));
    it.reading = Reading {
        id: it.node_id.clone(),
        address: Some(it.rpc_address.clone()),
        address_guessed: it.own_rpc_address.is_none(),
        role: role(it, all),
        leader: leader(it, all),
        serves: serves(it, all),
        since: disk.since.or(Some(0)),
        too_old: it.is_pending() || status.removed_from_cluster == Some(true),
        why: why.or(it.is_pending().then(|| "a peers.json waits to be read".into())),
        noted: it.reading.noted,
        log,
        ports,
        ..condition.reading(&it.reading.name)
    };
    it.unknowns.extend(condition.unknowns);
}

pub async fn read(hosts: &[Host<'_>], servers: &mut [Server], is_survey: bool) {
    let all = &servers.to_vec();
    let asked = hosts.iter().zip(&mut *servers).filter(|(host, _)| host.is_up()).map(|(host, it)| async move {
        ask(host, it, all).await;
        ask_if(is_survey, ask_more(host, it, all)).await;
    });
    join_all(asked.collect::<Vec<_>>()).await;
    let all = &servers.to_vec();
    for it in &mut *servers {
        judge(it, all);
    }
    let profile = |it: &Server| Profile {
        trouble: it.seen.trouble.clone(),
        raft_log: it.node().raft_log,
        copies_at: it.copies_at(),
        ..Profile::default()
    };
    let profiles = servers.iter_mut().map(|it| &mut it.reading).zip(all.iter().map(profile));
    compare::check(hosts, profiles.collect(), is_survey).await;
}
