//! Reads how Vault runs on each host: from its process or service, its settings, its API and its Raft data.

use futures_util::future::join_all;
use serde_json::{Value as Json, json};

use super::config::is_literal;
use super::server::{Seen, Server, Standing, Status, Vars};
use crate::examine::{Subject, volume};
use crate::host::{Answer, Host, NoAnswer, Printed, Response, Script, ask_if, typed};
use crate::raft::{census, read};
use crate::words::{place, split_place, union};
use refloat_facts::LogState;
use refloat_facts::launch::Launch;
use refloat_facts::volume::Volume;

const RESOLVE: Script = Script { name: "resolve.sh", text: include_str!("resolve.sh") };
/// `?` stands for a byte that no ID has.
const ID: Script = Script { name: "id.sh", text: r#"head -c "$2" "$1" 2>/dev/null | tr -c '\n0-9A-Za-z:._-' '?'"# };

/// The keys of the probe `settings` that find a server's configuration.
pub fn sources(vars: &Vars) -> Json {
    json!({ "service": vars.vault_service.as_deref().unwrap_or("vault"), "files": ["-config"],
        "program": ["vault server", "bao server"], "default_files": ["/etc/vault.hcl", "/etc/vault.d", "/etc/openbao"] })
}

async fn read_config(host: &Host<'_>, vars: &Vars) -> Server {
    let sources = sources(vars);
    let ((settings, config), (_, told)) = tokio::join!(host.settings(sources.clone()), host.settings(sources.clone()));
    let mut it = Server::default();
    it.seen = Seen { is_up: host.is_up(), vars: vars.clone(), settings, config, told, ..it.seen };
    [it.seen.near, it.seen.outer] = it.seen.config.listeners();
    let (Seen { settings, config, near, outer, .. }, launch) = (&it.seen, &it.seen.settings.launch);
    let agent = json!({ "launch": { "program": ["vault agent", "vault proxy", "bao agent", "bao proxy"] } });
    it.client = launch.found == Some(false) && host.fact::<Launch>(agent).await.found == Some(true);
    it.reading.name = host.name.into();
    it.manager = launch.supervisor.clone().filter(|name| name != "s6");
    it.foreign = launch.container.as_deref().map(|kind| match kind {
        "kubernetes" => "a kubelet",
        "nomad" => "Nomad",
        _ => "a container",
    });
    let (scheme, at) = (if near.tls_disable { "http" } else { "https" }, near.place("127.0.0.1", host.address));
    it.http_addr = vars.vault_http_addr.clone().unwrap_or(format!("{scheme}://{at}"));
    it.tls_place = outer.place("127.0.0.1", host.address);
    it.certificate = outer.tls_cert_file.clone().filter(|_| !outer.tls_disable);
    (it.cert, it.key) = (vars.vault_client_cert.clone(), vars.vault_client_key.clone());
    if let Some(mutual) = config.listeners.iter().find(|it| it.tls_require_and_verify_client_cert) {
        it.cert = it.cert.or(config.join_cert.clone()).or(mutual.tls_cert_file.clone());
        it.key = it.key.or(config.join_key.clone()).or(mutual.tls_key_file.clone());
    }
    it.own_rpc_address = it.seen.told.raft_place().filter(|at| is_literal(at));
    let block = config.seals.iter().rfind(|seal| seal.disabled != Some(true));
    it.seal = config.seal.clone().or(block.map(|seal| seal.label.clone())).unwrap_or("shamir".into());
    let storage =
        config.storages.iter().rfind(|it| it.label == "raft" || settings.error.is_none() && !settings.defaults);
    (it.storage, it.consul) = (storage.map(|it| it.label.clone()), storage.filter(|it| it.label == "consul").cloned());
    let seal = ask_if(it.seal == "transit", super::seal::check(host, &sources, launch)).await;
    (it.seal_checked, it.seal_trouble) = seal.flatten().unwrap_or_default();
    if host.is_up() && launch.running != Some(false) {
        read_api(host, &mut it).await;
    }
    it
}

async fn read_api(host: &Host<'_>, it: &mut Server) {
    let hasty = host.within(if it.manager.as_deref() == Some("kubernetes") { 20 } else { 5 });
    let served = ask_if(it.certificate.is_some(), hasty.fact(json!({ "certificate": { "port": it.tls_place } })));
    let (status, leader, served) = tokio::join!(it.get(host, 5, "seal-status"), it.get(host, 5, "leader"), served);
    it.seen.tls.own = served.unwrap_or_default();
    // a host with curl and without openssl cannot fetch it
    if it.seen.tls.own.error.as_ref().is_some_and(|why| why.contains("has no openssl")) {
        it.seen.tls.own = hasty.fact(json!({ "certificate": it.certificate })).await;
    }
    // 400: the listener takes requests only from a proxy
    let body = |answer: Answer<Response>, usual: &[u16]| -> Answer<Json> {
        answer.and_then(|it| if usual.contains(&it.status) { it.body() } else { it.json() })
    };
    let all =
        body(status, &[400]).and_then(|raw| Ok((typed(raw.clone())?, typed(body(leader, &[400, 500, 503])?)?, raw)));
    let (status, leader, raw): (Status, Standing, Json) = match all {
        Ok(all) => all,
        Err(why) => {
            let at = [it.http_addr.split('/').nth(2).unwrap_or_default().to_owned()];
            it.listens = !at[0].contains(':') || read::ports(host, "5", &at).await.not_down.contains(&at[0]);
            it.seen.trouble.request = Some(why.to_string());
            return it.unknowns.push(format!("its seal is unknown: {why}"));
        }
    };
    it.refusal = status.errors.iter().flatten().next().cloned();
    it.status = it.refusal.is_none().then_some(raw);
    (it.listens, it.unsealed) = (true, status.sealed == Some(false));
    // storage such as `file` has no elections
    it.active = leader.is_self || it.unsealed && leader.ha_enabled == Some(false);
    it.follows = leader.leader_cluster_address.rsplit("://").next().filter(|at| !at.is_empty()).map(Into::into);
    it.storage = status.storage_type.clone().or(it.storage.take());
    it.seal = status.r#type.clone().unwrap_or(it.seal.clone());
    (it.seen.status, it.seen.committed) = (status, leader.raft_committed_index);
}

/// Fills in what a host does not tell, from a server whose settings were read.
fn settle(it: &mut Server, usual: &Seen) {
    let (Seen { vars, settings, config, .. }, like) = (&it.seen, &usual.settings.launch);
    let first = |all: &[&Option<String>], last: &str| all.iter().find_map(|it| (*it).clone()).unwrap_or(last.into());
    let data_dir = first(&[&vars.vault_data_dir, &config.data_dir, &usual.config.data_dir], "/opt/vault/data");
    it.program = first(&[&settings.launch.program, &like.program], "vault");
    it.seen.subject = Subject {
        service: first(&[&settings.launch.service, &vars.vault_service, &like.service], "vault"),
        log: Some(first(&[&vars.vault_log, &settings.launch.log], "/var/log/vault.log")),
        user: "vault".into(),
        store: format!("{data_dir}/raft"),
        data_dir,
        settings: union(&[&settings.files, &settings.folders]),
        running: settings.launch.running.unwrap_or(it.listens),
        pid: settings.launch.pid,
        age_seconds: settings.launch.age_seconds,
        ..Subject::default()
    };
    it.seen.vars.pod.pod_state = it.seen.vars.pod.pod_state.take().or(it.in_pod.then(|| "listed".into()));
}

async fn read_disk(host: &Host<'_>, it: &mut Server) {
    let [db, raft, id, failed, snap] =
        ["vault.db", "raft", "node-id", "raft/unseal-failed", "restoring.snap"].map(|name| it.file(name));
    let (user, id) = (it.seen.settings.launch.user.as_deref(), [&id, "200"]);
    let log = host.fact::<Json>(json!({ "raft_log": it.node().raft_log }));
    // not the whole folder, which may hold other files
    let (db, raft) = (volume(host, &db, user), volume(host, &raft, user));
    let (log, db, raft, id, failed, snap) =
        tokio::join!(log, db, raft, host.script(ID, &id), host.read(&failed), host.path(&snap));
    for why in [failed.as_ref().err(), snap.as_ref().err()].into_iter().flatten() {
        it.unknowns.extend(matches!(why, NoAnswer::Unknown(_)).then(|| format!("a note of a run is unknown: {why}")));
    }
    it.unusable = [&db, &raft].iter().find_map(|it| match (&it.broken_link, &it.denied) {
        (Some(link), _) => Some(format!("{link} is a link to nothing")),
        (_, Some(file)) => Some(format!("{} cannot read {file}", user.unwrap_or("its user"))),
        _ => (it.writable == Some(false))
            .then(|| format!("{} is read-only", it.mount.as_deref().unwrap_or("its volume"))),
    });
    it.seen.subject.user = user.or(db.owner.as_deref().filter(|_| db.exists == Some(true))).unwrap_or("vault").into();
    let unmounted = log["unmounted"].as_str().map(Into::into).or(raft.unmounted);
    it.seen.subject.volume = Volume { unmounted, full: db.full.max(raft.full), error: db.error.or(raft.error), ..raft };
    let id = id.and_then(Printed::text).unwrap_or_default();
    it.broken_id = id.contains(['?', '\n']);
    it.node_id = it.seen.config.node_id.clone().or((!id.is_empty() && !it.broken_id).then_some(id));
    (it.seen.disk, it.restoring) = (typed(log).unwrap_or_default(), snap.is_ok_and(|file| file.exists));
    judge_copy(it);
    let index = it.raft().and_then(|log| log.index);
    it.unseal_failed = failed.ok().and_then(|text| Some(text.strip_prefix(&format!("{} ", index?))?.into()));
}

fn judge_copy(it: &mut Server) {
    let Seen { vars, settings, config, disk, status, .. } = &it.seen;
    // the part of the settings that was not read may name another folder
    let error = settings.error.clone().filter(|_| vars.vault_data_dir.is_none());
    let is_guess = vars.vault_data_dir.is_none() && config.data_dir.is_none();
    let no_folder = is_guess.then(|| "its settings name no folder for Raft".to_owned());
    it.unread = match disk.state {
        state if error.is_some() && (is_guess || state != LogState::Read) => error.clone(),
        LogState::Unknown => disk.error.clone().or(Some("its log was not read".into())),
        LogState::Empty if settings.launch.found == Some(true) => no_folder.clone(),
        _ => None,
    };
    it.settings_trouble = error.or(no_folder.filter(|_| disk.state != LogState::Read));
    it.has_data = it.unread.is_none().then_some(disk.state != LogState::Empty);
    let (state, error) = match disk.state {
        _ if it.stores_elsewhere() => (LogState::Unknown, None),
        _ if it.unread.is_some() => (LogState::Unknown, it.unread.as_deref()),
        LogState::Damaged => (LogState::Damaged, None),
        // a server that has only begun to join has no data yet
        _ if disk.index <= Some(1) || status.initialized == Some(false) => (LogState::Empty, None),
        _ if it.node_id.is_none() => (LogState::Unknown, Some("its node ID is not found")),
        _ if disk.servers.as_ref().is_none_or(Vec::is_empty) => (LogState::Unknown, Some("its log names no servers")),
        state => (state, None),
    };
    it.copy = read::log(state, None, disk);
    it.copy.applied = it.raft().and(disk.applied);
    if state == LogState::Empty {
        (it.copy.term, it.copy.index, it.copy.terms) = (Some(0), Some(0), Vec::new());
    }
    (it.seen.copy_error, it.seen.disk.state) = (error.map(Into::into), state);
    it.seen.subject.installed = it.manager.is_some() || it.unread.is_some();
}

/// The address that the log of a server has for this ID.
fn listed(it: &Server, id: Option<&str>) -> Option<String> {
    let members = it.seen.disk.servers.as_ref().filter(|_| it.unread.is_none())?;
    members.iter().find(|member| Some(member.id.as_str()) == id).map(|member| member.address.clone())
}

async fn resolve(host: &Host<'_>, it: &mut Server, all_are_up: bool) {
    let members = it.raft().and_then(|log| log.servers.as_ref()).into_iter().flatten();
    let places = members.map(|member| member.address.as_str()).collect::<Vec<_>>().join(" ");
    if !places.is_empty() && (!all_are_up || listed(it, it.node_id.as_deref()) != it.own_rpc_address) {
        let table = host.script(RESOLVE, &[it.own_rpc_address.as_deref().unwrap_or_default(), &places]).await;
        let row = |line: &str| line.split(' ').map(String::from).collect::<Vec<_>>().try_into().ok();
        match table.and_then(Printed::text) {
            Ok(table) => it.seen.names = table.lines().skip(1).filter_map(row).collect(),
            // without the names, it is neither called moved nor restarted
            Err(why) => (it.own_rpc_address, it.settings_trouble) = (None, Some(format!("resolving failed: {why}"))),
        }
    }
}

/// Finds its addresses. Raft's own spelling counts where it means the same place.
fn locate(host: &Host<'_>, it: &mut Server, newest: &Server, usual: &Seen) {
    let own = listed(it, it.node_id.as_deref());
    let same = own.clone().filter(|own| it.seen.names.iter().any(|[at, .., is_own]| at == own && is_own == "yes"));
    let is_it = |[_, name, short, ip, _]: &&[String; 5]| {
        host.destination.contains(ip)
            || ip == host.address
            || name == host.address
            || name == host.name
            || short == host.name
    };
    let named = newest.seen.names.iter().find(is_it).map(|[at, ..]| at.clone());
    let known = it.seen.vars.vault_rpc_address.clone().or(same).or(it.own_rpc_address.clone()).or(own).or(named);
    let like = it.seen.told.raft_place().or(usual.told.raft_place()).unwrap_or(":8201".into());
    let by_id = listed(newest, Some(host.name)).filter(|_| !host.is_up());
    it.rpc_address = known.or(by_id).unwrap_or(place(host.ssh_address(), split_place(&like).1));
}

fn locate_api(host: &Host<'_>, it: &mut Server, usual: &Seen) {
    let port = if it.seen.config.listeners.is_empty() { usual } else { &it.seen }.outer.bound().1;
    it.api_places = union(&[&[host.ssh_address(), split_place(&it.rpc_address).0].map(|at| place(at, port))]);
}

pub async fn read(hosts: &[(Host<'_>, Vars)]) -> Vec<Server> {
    let mut servers = join_all(hosts.iter().map(|(host, vars)| read_config(host, vars)).collect::<Vec<_>>()).await;
    let usual = &servers.iter().find(|it| it.seen.config.data_dir.is_some()).cloned().unwrap_or_default().seen;
    let in_pods = servers.iter().any(|it| it.manager.as_deref() == Some("kubernetes"));
    let all = hosts.iter().zip(&mut servers).map(|((host, _), it)| async move {
        (it.in_pod, it.copy.state) = (in_pods, Some(refloat_quorum::Kind::Unknown));
        settle(it, usual);
        ask_if(host.is_up(), read_disk(host, it)).await;
        resolve(host, it, hosts.iter().all(|(host, _)| host.is_up())).await;
    });
    join_all(all.collect::<Vec<_>>()).await;
    let informed = servers.iter().filter(|it| !it.seen.names.is_empty());
    let newest = informed.max_by_key(|it| (it.seen.disk.term, it.seen.disk.index)).cloned().unwrap_or_default();
    hosts.iter().zip(&mut servers).for_each(|((host, _), it)| locate(host, it, &newest, usual));
    let places = servers.iter_mut().map(|it| (it.node_id.as_ref(), &mut it.rpc_address)).collect();
    census::place_silent(hosts.iter().map(|(host, _)| host), places, &newest.copy.servers);
    hosts.iter().zip(&mut servers).for_each(|((host, _), it)| locate_api(host, it, usual));
    servers
}
