//! Reads how Vault runs on each host: from its process or service, its settings, its API and its Raft data.

use futures_util::future::join_all;
use serde_json::Value as Json;

use super::config::is_literal;
use super::server::{VaultDetails, VaultLeaderStatus, VaultSealStatus, VaultServer, VaultServers, VaultVars};
use crate::address::place;
use crate::examine;
use crate::examine::volume;
use crate::fact::{CertificateAt, LaunchOf};
use crate::host::{HostAnswer, HttpAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ask_if, typed};
use crate::raft::read;
use crate::settings::SettingSources;
use crate::text::distinct;
use crate::trouble::FailedReply;
use refloat_base::address::HostPort;
use refloat_facts::LogState;
use refloat_facts::volume::Volume;

const RESOLVE: ReadOnlyScript = ReadOnlyScript { name: "resolve.sh", text: include_str!("resolve.sh") };
/// `?` stands for a byte that no ID has.
const ID: ReadOnlyScript =
    ReadOnlyScript { name: "id.sh", text: r#"head -c "$2" "$1" 2>/dev/null | tr -c '\n0-9A-Za-z:._-' '?'"# };

/// The places of a server's configuration.
pub fn sources(vars: &VaultVars) -> SettingSources {
    SettingSources {
        service: vars.vault_service.clone().or(Some("vault".into())),
        files: &["-config"],
        program: &["vault server", "bao server"],
        default_files: ["/etc/vault.hcl", "/etc/vault.d", "/etc/openbao"].map(Into::into).into(),
        ..SettingSources::default()
    }
}

async fn read_config(host: &InspectedHost<'_>, vars: &VaultVars) -> VaultServer {
    let sources = sources(vars);
    let ((settings, config), (_, told)) = tokio::join!(host.settings(&sources), host.settings(&sources));
    let mut it = VaultServer::on(host, vars.pod.clone());
    it.own = VaultDetails { vars: vars.clone(), settings, config, told, ..it.own };
    [it.own.near, it.own.outer] = it.own.config.listeners();
    let VaultDetails { ref settings, ref config, ref near, ref outer, .. } = it.own;
    let launch = &settings.launch;
    let agent = LaunchOf { program: &["vault agent", "vault proxy", "bao agent", "bao proxy"] };
    it.own.client = launch.found == Some(false) && host.fact(agent).await.found == Some(true);

    it.own.manager = launch.supervisor.clone().filter(|name| name != "s6");
    it.own.foreign = launch.container.as_deref().map(|kind| match kind {
        "kubernetes" => "a kubelet",
        "nomad" => "Nomad",
        _ => "a container",
    });
    let scheme = if near.tls_disable { "http" } else { "https" };
    let at = near.place("127.0.0.1", host.address);
    it.own.http_addr = vars.vault_http_addr.clone().unwrap_or(format!("{scheme}://{at}"));
    it.own.tls_place = outer.place("127.0.0.1", host.address);
    it.own.certificate = outer.tls_cert_file.clone().filter(|_| !outer.tls_disable);
    it.own.cert = vars.vault_client_cert.clone();
    it.own.key = vars.vault_client_key.clone();
    if let Some(mutual) = config.listeners.iter().find(|it| it.tls_require_and_verify_client_cert) {
        it.own.cert = it.own.cert.or(config.join_cert.clone()).or(mutual.tls_cert_file.clone());
        it.own.key = it.own.key.or(config.join_key.clone()).or(mutual.tls_key_file.clone());
    }
    it.own_rpc_address = it.own.told.raft_place().filter(|at| is_literal(at));
    it.own.seal = config.seal_type();
    let storage =
        config.storages.iter().rfind(|it| it.label == "raft" || settings.error.is_none() && !settings.defaults);
    it.own.storage = storage.map(|it| it.label.clone());
    it.own.consul = storage.filter(|it| it.label == "consul").cloned();
    let seal = ask_if(it.own.seal == "transit", super::seal::check(host, &sources, launch)).await;
    (it.own.seal_checked, it.own.seal_trouble) = seal.flatten().unwrap_or_default();
    if host.is_up() && launch.running != Some(false) {
        read_api(host, &mut it).await;
    }
    it
}

async fn read_api(host: &InspectedHost<'_>, it: &mut VaultServer) {
    let hasty = host.within(if it.own.manager.as_deref() == Some("kubernetes") { 20 } else { 5 });
    let served = ask_if(it.own.certificate.is_some(), hasty.fact(CertificateAt { port: &it.own.tls_place }));
    let (status, leader, served) = tokio::join!(it.get(host, 5, "seal-status"), it.get(host, 5, "leader"), served);
    it.own.tls.own = served.unwrap_or_default();
    // a host with curl and without openssl cannot fetch it
    if it.own.tls.own.error.as_ref().is_some_and(|why| why.contains("has no openssl")) {
        it.own.tls.own = examine::certificate(&hasty, it.own.certificate.as_deref()).await.unwrap_or_default();
    }
    let is_limited = |it: &&HostAnswer<HttpAnswer>| matches!(it, Ok(HttpAnswer { status: 429, .. }));
    let reply = FailedReply::of(Some(&leader).filter(is_limited).unwrap_or(&status));
    // 400: the listener takes requests only from a proxy
    let body = |answer: HostAnswer<HttpAnswer>, usual: &[u16]| -> HostAnswer<Json> {
        answer.and_then(|it| if usual.contains(&it.status) { it.body() } else { it.json() })
    };
    let all =
        body(status, &[400]).and_then(|raw| Ok((typed(raw.clone())?, typed(body(leader, &[400, 500, 503])?)?, raw)));
    let (status, leader, raw): (VaultSealStatus, VaultLeaderStatus, Json) = match all {
        Ok(all) => all,
        Err(why) => {
            let at = [it.own.http_addr.split('/').nth(2).unwrap_or_default().to_owned()];
            it.own.listens = !at[0].contains(':') || read::ports(host, "5", &at).await.not_down.contains(&at[0]);
            it.profile.trouble.request = Some(why.to_string());
            it.profile.trouble.reply = reply;
            return it.unknowns.push(format!("its seal is unknown: {why}"));
        }
    };
    it.own.refusal = status.errors.iter().flatten().next().cloned();
    it.own.raw_status = it.own.refusal.is_none().then_some(raw);
    it.own.listens = true;
    it.own.unsealed = status.sealed == Some(false);
    // storage such as `file` has no elections
    it.own.active = leader.is_self || it.own.unsealed && leader.ha_enabled == Some(false);
    it.own.follows = leader.leader_cluster_address.rsplit("://").next().filter(|at| !at.is_empty()).map(Into::into);
    it.own.storage = status.storage_type.clone().or(it.own.storage.take());
    it.own.seal = status.r#type.clone().unwrap_or(it.own.seal.clone());
    it.own.seal_status = status;
    it.own.committed = leader.raft_committed_index;
}

/// Fills in what a host does not tell, from a server whose settings were read.
fn settle(it: &mut VaultServer, usual: &VaultDetails) {
    let VaultDetails { ref vars, ref settings, ref config, .. } = it.own;
    let like = &usual.settings.launch;
    let first = |all: &[&Option<String>], last: &str| all.iter().find_map(|it| (*it).clone()).unwrap_or(last.into());
    let folders = [&vars.vault_data_dir, &config.data_dir, &settings.launch.data, &usual.config.data_dir];
    let data_dir = first(&folders, "/opt/vault/data");
    it.own.program = first(&[&settings.launch.program, &like.program], "vault");
    it.service = first(&[&settings.launch.service, &vars.vault_service, &like.service], "vault");
    it.service_log = Some(first(&[&vars.vault_log, &settings.launch.log], "/var/log/vault.log"));
    it.user = "vault".into();
    it.raft_dir = format!("{data_dir}/raft");
    it.state_file = Some(format!("{data_dir}/vault.db"));
    it.data_dir = data_dir;
    it.settings_paths = distinct(settings.files.iter().chain(&settings.folders));
    it.running = settings.launch.running.unwrap_or(it.own.listens);
    it.pid = settings.launch.pid;
    it.age_seconds = settings.launch.age_seconds;
    it.pod.pod_state = it.pod.pod_state.take().or(it.own.in_pod.then(|| "listed".into()));
}

/// Reads its log. While it works with all others, its state file tells enough.
async fn read_log(host: &InspectedHost<'_>, it: &mut VaultServer, all_work: bool) {
    if let Some(state) = ask_if(all_work, host.fact(it.log_at().applied())).await
        && state.state == LogState::Read
    {
        (it.disk, it.has_read_disk, it.own.is_glanced) = (state, true, true);
    }
    it.read_disk(host).await;
}

async fn read_disk(host: &InspectedHost<'_>, it: &mut VaultServer, all_work: bool) {
    let [db, raft, id, failed, snap] =
        ["vault.db", "raft", "node-id", "raft/unseal-failed", "restoring.snap"].map(|name| it.file(name));
    let user = it.own.settings.launch.user.clone();
    let user = user.as_deref();
    let id = [&id, "200"];
    // not the whole folder, which may hold other files
    let db = volume(host, &db, user);
    let raft = volume(host, &raft, user);
    let ((), db, raft, id, failed, snap) = tokio::join!(
        read_log(host, it, all_work),
        db,
        raft,
        host.script(ID, &id),
        host.read(&failed),
        host.path(&snap)
    );
    for why in [failed.as_ref().err(), snap.as_ref().err()].into_iter().flatten() {
        it.unknowns.extend(matches!(why, NoAnswer::Unknown(_)).then(|| format!("a note of a run is unknown: {why}")));
    }
    it.own.unusable = [&db, &raft].iter().find_map(|it| match (&it.broken_link, &it.denied) {
        (Some(link), _) => Some(format!("{link} is a link to nothing")),
        (_, Some(file)) => Some(format!("{} cannot read {file}", user.unwrap_or("its user"))),
        _ => (it.writable == Some(false))
            .then(|| format!("{} is read-only", it.mount.as_deref().unwrap_or("its volume"))),
    });
    it.user = user.or(db.owner.as_deref().filter(|_| db.exists == Some(true))).unwrap_or("vault").into();
    let unmounted = it.disk.unmounted.clone().or(raft.unmounted);
    it.volume = Volume { unmounted, full: db.full.max(raft.full), error: db.error.or(raft.error), ..raft };
    let id = id.and_then(ScriptOutput::text).unwrap_or_default();
    it.own.broken_id = id.contains(['?', '\n']);
    it.node_id = it.own.config.node_id.clone().or((!id.is_empty() && !it.own.broken_id).then_some(id));
    it.own.restoring = snap.is_ok_and(|file| file.exists);
    judge_copy(it);
    let index = it.raft().and_then(|log| log.index);
    it.own.unseal_failed = failed.ok().and_then(|text| Some(text.strip_prefix(&format!("{} ", index?))?.into()));
}

fn judge_copy(it: &mut VaultServer) {
    let VaultDetails { ref vars, ref settings, ref config, seal_status: ref status, .. } = it.own;
    let disk = &it.disk;
    // the part of the settings that was not read may name another folder
    let error = settings.error.clone().filter(|_| vars.vault_data_dir.is_none());
    let is_guess = vars.vault_data_dir.is_none() && config.data_dir.is_none() && settings.launch.data.is_none();
    let no_folder = is_guess.then(|| "its settings name no folder for Raft".to_owned());
    it.own.unread = match disk.state {
        state if error.is_some() && (is_guess || state != LogState::Read) => error.clone(),
        LogState::Unknown => disk.error.clone().or(Some("its log was not read".into())),
        LogState::Empty if settings.launch.found == Some(true) => no_folder.clone(),
        _ => None,
    };
    it.own.settings_trouble = error.or(no_folder.filter(|_| disk.state != LogState::Read));
    it.has_data = it.own.unread.is_none().then_some(disk.state != LogState::Empty);
    let (state, error) = match disk.state {
        _ if it.stores_elsewhere() => (LogState::Unknown, None),
        _ if it.own.unread.is_some() => (LogState::Unknown, it.own.unread.as_deref()),
        LogState::Damaged => (LogState::Damaged, None),
        // a server that has only begun to join has no data yet
        _ if disk.index <= Some(1) || status.initialized == Some(false) => (LogState::Empty, None),
        _ if it.node_id.is_none() => (LogState::Unknown, Some("its node ID is not found")),
        _ if disk.servers.as_ref().is_none_or(Vec::is_empty) => (LogState::Unknown, Some("its log names no servers")),
        state => (state, None),
    };
    it.own.copy = read::log(state, None, disk);
    it.own.copy.applied = it.raft().and(disk.applied);
    if state == LogState::Empty {
        it.own.copy.term = Some(0);
        it.own.copy.index = Some(0);
        it.own.copy.terms = Vec::new();
    }
    it.own.copy_error = error.map(Into::into);
    it.disk.log.state = state;
}

/// The address that the log of a server has for this ID.
fn listed(it: &VaultServer, id: Option<&str>) -> Option<String> {
    let members = it.disk.servers.as_ref().filter(|_| it.own.unread.is_none())?;
    members.iter().find(|member| Some(member.id.as_str()) == id).map(|member| member.address.clone())
}

async fn resolve(host: &InspectedHost<'_>, it: &mut VaultServer, all_are_up: bool) {
    let members = it.raft().and_then(|log| log.servers.as_ref()).into_iter().flatten();
    let places = members.map(|member| member.address.as_str()).collect::<Vec<_>>().join(" ");
    if !places.is_empty() && (!all_are_up || listed(it, it.node_id.as_deref()) != it.own_rpc_address) {
        let table = host.script(RESOLVE, &[it.own_rpc_address.as_deref().unwrap_or_default(), &places]).await;
        let row = |line: &str| line.split(' ').map(String::from).collect::<Vec<_>>().try_into().ok();
        match table.and_then(ScriptOutput::text) {
            Ok(table) => it.own.names = table.lines().skip(1).filter_map(row).collect(),
            // without the names, it is neither called moved nor restarted
            Err(why) => {
                (it.own_rpc_address, it.own.settings_trouble) = (None, Some(format!("resolving failed: {why}")));
            }
        }
    }
}

/// Finds its addresses. Raft's own spelling counts where it means the same place.
fn locate(host: &InspectedHost<'_>, it: &mut VaultServer, newest: &VaultServer, usual: &VaultDetails) {
    let own = listed(it, it.node_id.as_deref());
    let same = own.clone().filter(|own| it.own.names.iter().any(|[at, .., is_own]| at == own && is_own == "yes"));
    let is_it = |[_, name, short, ip, _]: &&[String; 5]| {
        host.destination.contains(ip)
            || ip == host.address
            || name == host.address
            || name == host.name
            || short == host.name
    };
    let named = newest.own.names.iter().find(is_it).map(|[at, ..]| at.clone());
    let known = it.own.vars.vault_rpc_address.clone().or(same).or(it.own_rpc_address.clone()).or(own).or(named);
    let like = it.own.told.raft_place().or(usual.told.raft_place()).unwrap_or(":8201".into());
    let by_id = listed(newest, Some(host.name)).filter(|_| !host.is_up());
    it.rpc_address = known.or(by_id).unwrap_or(place(host.ssh_address(), HostPort::split(&like).port));
}

fn locate_api(host: &InspectedHost<'_>, it: &mut VaultServer, usual: &VaultDetails) {
    let port = if it.own.config.listeners.is_empty() { usual } else { &it.own }.outer.bound().1;
    it.own.api_places = distinct([host.ssh_address(), HostPort::split(&it.rpc_address).host].map(|at| place(at, port)));
}

/// With `may_glance`, it reads no log if all reachable servers follow one active server.
pub async fn read(hosts: &[(InspectedHost<'_>, VaultVars)], may_glance: bool) -> VaultServers {
    let mut servers = join_all(hosts.iter().map(|(host, vars)| read_config(host, vars)).collect::<Vec<_>>()).await;
    let usual = &servers.iter().find(|it| it.own.config.data_dir.is_some()).cloned().unwrap_or_default().own;
    let in_pods = servers.iter().any(|it| it.own.manager.as_deref() == Some("kubernetes"));
    let up = || servers.iter().filter(|it| it.is_up).map(|it| &it.own);
    let agree = up().all(|it| it.unsealed && up().all(|other| other.follows == it.follows));
    let all_work = may_glance && agree && up().filter(|it| it.active).count() == 1;
    let all = hosts.iter().zip(&mut servers).map(|((host, _), it)| async move {
        it.own.in_pod = in_pods;
        it.own.copy.state = Some(refloat_quorum::LogKind::Unknown);
        settle(it, usual);
        ask_if(host.is_up(), read_disk(host, it, all_work)).await;
        resolve(host, it, hosts.iter().all(|(host, _)| host.is_up())).await;
    });
    join_all(all.collect::<Vec<_>>()).await;
    let informed = servers.iter().filter(|it| !it.own.names.is_empty());
    let newest = informed.max_by_key(|it| (it.disk.term, it.disk.index)).cloned().unwrap_or_default();
    hosts.iter().zip(&mut servers).for_each(|((host, _), it)| locate(host, it, &newest, usual));
    let mut servers = VaultServers::new(servers);
    servers.place_silent(hosts.iter().map(|(host, _)| host), &newest.own.copy.servers);
    hosts.iter().zip(servers.iter_mut()).for_each(|((host, _), it)| locate_api(host, it, usual));
    servers
}
