//! Reads how Vault runs on each host: from its process or service, its settings, its API and its Raft data.

use serde_json::Value as Json;

use super::config::is_literal;
use super::inputs::VaultVars;
use super::server::{VaultDetails, VaultLeaderStatus, VaultSealStatus, VaultServer, VaultServers};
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
use refloat_base::task::join_all;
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
    let mut server = VaultServer::on(host, vars.pod.clone());
    server.own = VaultDetails { vars: vars.clone(), settings, config, told, ..server.own };
    [server.own.near, server.own.outer] = server.own.config.listeners();
    let VaultDetails { ref settings, ref config, ref near, ref outer, .. } = server.own;
    let launch = &settings.launch;
    let agent = LaunchOf { program: &["vault agent", "vault proxy", "bao agent", "bao proxy"] };
    server.own.client = launch.found == Some(false) && host.fact(agent).await.found == Some(true);

    server.own.manager = launch.supervisor.clone().filter(|name| name != "s6");
    server.own.foreign = launch.container.as_deref().map(|kind| match kind {
        "kubernetes" => "a kubelet",
        "nomad" => "Nomad",
        _ => "a container",
    });
    let scheme = if near.tls_disable { "http" } else { "https" };
    let at = near.place("127.0.0.1", host.address);
    server.own.http_addr = vars.vault_http_addr.clone().unwrap_or(format!("{scheme}://{at}"));
    server.own.tls_place = outer.place("127.0.0.1", host.address);
    server.own.certificate = if outer.tls_disable { None } else { outer.tls_cert_file.clone() };
    server.own.cert = vars.vault_client_cert.clone();
    server.own.key = vars.vault_client_key.clone();
    if let Some(mutual) = config.listeners.iter().find(|listener| listener.tls_require_and_verify_client_cert) {
        server.own.cert = server.own.cert.or(config.join_cert.clone()).or(mutual.tls_cert_file.clone());
        server.own.key = server.own.key.or(config.join_key.clone()).or(mutual.tls_key_file.clone());
    }
    server.own_rpc_address = server.own.told.raft_place().filter(|at| is_literal(at));
    server.own.seal = config.seal_type();
    let storage = config
        .storages
        .iter()
        .rfind(|storage| storage.label == "raft" || settings.error.is_none() && !settings.defaults);
    server.own.storage = storage.map(|storage| storage.label.clone());
    server.own.consul = storage.filter(|storage| storage.label == "consul").cloned();
    let seal = ask_if(server.own.seal == "transit", super::seal::check(host, &sources, launch)).await;
    (server.own.seal_checked, server.own.seal_trouble) = seal.flatten().unwrap_or_default();
    if host.is_up() && launch.running != Some(false) {
        read_api(host, &mut server).await;
    }
    server
}

async fn read_api(host: &InspectedHost<'_>, server: &mut VaultServer) {
    let hasty = host.within(if server.own.manager.as_deref() == Some("kubernetes") { 20 } else { 5 });
    let served = ask_if(server.own.certificate.is_some(), hasty.fact(CertificateAt { port: &server.own.tls_place }));
    let (status, leader, served) =
        tokio::join!(server.get(host, 5, "seal-status"), server.get(host, 5, "leader"), served);
    server.own.tls.own = served.unwrap_or_default();
    // a host with curl and without openssl cannot fetch it
    if server.own.tls.own.error.as_ref().is_some_and(|why| why.contains("has no openssl")) {
        server.own.tls.own = examine::certificate(&hasty, server.own.certificate.as_deref()).await.unwrap_or_default();
    }
    let is_limited = |answer: &&HostAnswer<HttpAnswer>| matches!(answer, Ok(HttpAnswer { status: 429, .. }));
    let reply = FailedReply::of(Some(&leader).filter(is_limited).unwrap_or(&status));
    // 400: the listener takes requests only from a proxy
    let body = |answer: HostAnswer<HttpAnswer>, usual: &[u16]| -> HostAnswer<Json> {
        answer.and_then(|answer| if usual.contains(&answer.status) { answer.body() } else { answer.json() })
    };
    let all =
        body(status, &[400]).and_then(|raw| Ok((typed(raw.clone())?, typed(body(leader, &[400, 500, 503])?)?, raw)));
    let (status, leader, raw): (VaultSealStatus, VaultLeaderStatus, Json) = match all {
        Ok(all) => all,
        Err(why) => {
            let at = [server.own.http_addr.split('/').nth(2).unwrap_or_default().to_owned()];
            server.own.listens = !at[0].contains(':') || read::ports(host, "5", &at).await.not_down.contains(&at[0]);
            server.profile.trouble.request = Some(why.to_string());
            server.profile.trouble.reply = reply;
            return server.unknowns.push(format!("its seal is unknown: {why}"));
        }
    };
    server.own.refusal = status.errors.iter().flatten().next().cloned();
    server.own.raw_status = server.own.refusal.is_none().then_some(raw);
    server.own.listens = true;
    server.own.unsealed = status.sealed == Some(false);
    // storage such as `file` has no elections
    server.own.active = leader.is_self || server.own.unsealed && leader.ha_enabled == Some(false);
    server.own.follows = leader.leader_cluster_address.rsplit("://").next().filter(|at| !at.is_empty()).map(Into::into);
    server.own.storage = status.storage_type.clone().or(server.own.storage.take());
    server.own.seal = status.r#type.clone().unwrap_or(server.own.seal.clone());
    server.own.seal_status = status;
    server.own.committed = leader.raft_committed_index;
}

/// Fills in what a host does not tell, from a server whose settings were read.
fn settle(server: &mut VaultServer, usual: &VaultDetails) {
    let VaultDetails { ref vars, ref settings, ref config, .. } = server.own;
    let like = &usual.settings.launch;
    let first =
        |all: &[&Option<String>], last: &str| all.iter().find_map(|value| (*value).clone()).unwrap_or(last.into());
    let folders = [&vars.vault_data_dir, &config.data_dir, &settings.launch.data, &usual.config.data_dir];
    let data_dir = first(&folders, "/opt/vault/data");
    server.own.program = first(&[&settings.launch.program, &like.program], "vault");
    server.service = first(&[&settings.launch.service, &vars.vault_service, &like.service], "vault");
    server.service_log = Some(first(&[&vars.vault_log, &settings.launch.log], "/var/log/vault.log"));
    server.user = "vault".into();
    server.raft_dir = format!("{data_dir}/raft");
    server.state_file = Some(format!("{data_dir}/vault.db"));
    server.data_dir = data_dir;
    server.settings_paths = distinct(settings.files.iter().chain(&settings.folders));
    server.running = settings.launch.running.unwrap_or(server.own.listens);
    server.pid = settings.launch.pid;
    server.age_seconds = settings.launch.age_seconds;
    server.pod.pod_state = server.pod.pod_state.take().or(server.own.in_pod.then(|| "listed".into()));
}

/// Reads its log. While it works with all others, its state file tells enough.
async fn read_log(host: &InspectedHost<'_>, server: &mut VaultServer, all_work: bool) {
    if let Some(state) = ask_if(all_work, host.fact(server.log_at().applied())).await
        && state.state == LogState::Read
    {
        (server.disk, server.has_read_disk, server.own.is_glanced) = (state, true, true);
    }
    server.read_disk(host).await;
}

async fn read_disk(host: &InspectedHost<'_>, server: &mut VaultServer, all_work: bool) {
    let [db, raft, id, failed, snap] =
        ["vault.db", "raft", "node-id", "raft/unseal-failed", "restoring.snap"].map(|name| server.file(name));
    let user = server.own.settings.launch.user.clone();
    let user = user.as_deref();
    let id = [&id, "200"];
    // not the whole folder, which may hold other files
    let [db, raft] = match &server.own.config.file_dir {
        Some(folder) => ["core", "sys"].map(|name| format!("{folder}/{name}")),
        None => [db, raft],
    };
    let db = volume(host, &db, user);
    let raft = volume(host, &raft, user);
    let ((), db, raft, id, failed, snap) = tokio::join!(
        read_log(host, server, all_work),
        db,
        raft,
        host.script(ID, &id),
        host.read(&failed),
        host.path(&snap)
    );
    for why in [failed.as_ref().err(), snap.as_ref().err()].into_iter().flatten() {
        server
            .unknowns
            .extend(matches!(why, NoAnswer::Unknown(_)).then(|| format!("a note of a run is unknown: {why}")));
    }
    server.own.unusable = [&db, &raft].iter().find_map(|volume| match (&volume.broken_link, &volume.denied) {
        (Some(link), _) => Some(format!("{link} is a link to nothing")),
        (_, Some(file)) => Some(format!("{} cannot read {file}", user.unwrap_or("its user"))),
        _ => (volume.writable == Some(false))
            .then(|| format!("{} is read-only", volume.mount.as_deref().unwrap_or("its volume"))),
    });
    let owner = if db.exists == Some(true) { db.owner.as_deref() } else { None };
    server.user = user.or(owner).unwrap_or("vault").into();
    let unmounted = server.disk.unmounted.clone().or(raft.unmounted);
    server.volume = Volume { unmounted, full: db.full.max(raft.full), error: db.error.or(raft.error), ..raft };
    let id = id.and_then(ScriptOutput::text).unwrap_or_default();
    server.own.broken_id = id.contains(['?', '\n']);
    server.node_id = server.own.config.node_id.clone().or((!id.is_empty() && !server.own.broken_id).then_some(id));
    server.own.restoring = snap.is_ok_and(|file| file.exists);
    judge_copy(server);
    let index = server.raft().and_then(|log| log.index);
    server.own.unseal_failed = failed.ok().and_then(|text| Some(text.strip_prefix(&format!("{} ", index?))?.into()));
}

fn judge_copy(server: &mut VaultServer) {
    let VaultDetails { ref vars, ref settings, ref config, seal_status: ref status, .. } = server.own;
    let disk = &server.disk;
    // the part of the settings that was not read may name another folder
    let error = if vars.vault_data_dir.is_none() { settings.error.clone() } else { None };
    let is_guess = vars.vault_data_dir.is_none() && config.data_dir.is_none() && settings.launch.data.is_none();
    let no_folder = is_guess.then(|| "its settings name no folder for Raft".to_owned());
    server.own.unread = match disk.state {
        state if error.is_some() && (is_guess || state != LogState::Read) => error.clone(),
        LogState::Unknown => disk.error.clone().or(Some("its log was not read".into())),
        LogState::Empty if settings.launch.found == Some(true) => no_folder.clone(),
        _ => None,
    };
    server.own.settings_trouble = error.or(if disk.state == LogState::Read { None } else { no_folder });
    server.has_data = server.own.unread.is_none().then_some(disk.state != LogState::Empty);
    let (state, error) = match disk.state {
        _ if server.stores_elsewhere() => (LogState::Unknown, None),
        _ if server.own.unread.is_some() => (LogState::Unknown, server.own.unread.as_deref()),
        LogState::Damaged => (LogState::Damaged, None),
        // a server that has only begun to join has no data yet
        _ if disk.index <= Some(1) || status.initialized == Some(false) => (LogState::Empty, None),
        _ if server.node_id.is_none() => (LogState::Unknown, Some("its node ID is not found")),
        _ if disk.servers.as_ref().is_none_or(Vec::is_empty) => (LogState::Unknown, Some("its log names no servers")),
        state => (state, None),
    };
    server.own.copy = read::log(state, None, disk);
    server.own.copy.applied = server.raft().and(disk.applied);
    if state == LogState::Empty {
        server.own.copy.term = Some(0);
        server.own.copy.index = Some(0);
        server.own.copy.terms = Vec::new();
    }
    server.own.copy_error = error.map(Into::into);
    server.disk.log.state = state;
}

/// The address that the log of a server has for this ID.
fn listed(server: &VaultServer, id: Option<&str>) -> Option<String> {
    if server.own.unread.is_some() {
        return None;
    }
    let members = server.disk.servers.as_ref()?;
    members.iter().find(|member| Some(member.id.as_str()) == id).map(|member| member.address.clone())
}

async fn resolve(host: &InspectedHost<'_>, server: &mut VaultServer, all_are_up: bool) {
    let members = server.raft().and_then(|log| log.servers.as_ref()).into_iter().flatten();
    let places = members.map(|member| member.address.as_str()).collect::<Vec<_>>().join(" ");
    if !places.is_empty() && (!all_are_up || listed(server, server.node_id.as_deref()) != server.own_rpc_address) {
        let table = host.script(RESOLVE, &[server.own_rpc_address.as_deref().unwrap_or_default(), &places]).await;
        let row = |line: &str| line.split(' ').map(String::from).collect::<Vec<_>>().try_into().ok();
        match table.and_then(ScriptOutput::text) {
            Ok(table) => server.own.names = table.lines().skip(1).filter_map(row).collect(),
            // without the names, it is neither called moved nor restarted
            Err(why) => {
                (server.own_rpc_address, server.own.settings_trouble) =
                    (None, Some(format!("resolving failed: {why}")));
            }
        }
    }
}

/// Whether a row of resolve.sh has an address or a name of this host.
fn names_host([_, name, short, ip, _]: &[String; 5], host: &InspectedHost<'_>) -> bool {
    let has_address = host.destination.contains(ip) || ip == host.address || name == host.address;
    has_address || name == host.name || short == host.name
}

/// Finds its addresses. Raft's own spelling counts where it means the same place.
fn locate(host: &InspectedHost<'_>, server: &mut VaultServer, newest: &VaultServer, usual: &VaultDetails) {
    let own = listed(server, server.node_id.as_deref());
    let same = own.clone().filter(|own| server.own.names.iter().any(|[at, .., is_own]| at == own && is_own == "yes"));
    let named = newest.own.names.iter().find(|row| names_host(row, host)).map(|[at, ..]| at.clone());
    let known = server.own.vars.vault_rpc_address.clone().or(same).or(server.own_rpc_address.clone()).or(own).or(named);
    let like = server.own.told.raft_place().or(usual.told.raft_place()).unwrap_or(":8201".into());
    let by_id = if host.is_up() { None } else { listed(newest, Some(host.name)) };
    server.rpc_address = known.or(by_id).unwrap_or(place(host.ssh_address(), HostPort::split(&like).port));
}

fn locate_api(host: &InspectedHost<'_>, server: &mut VaultServer, usual: &VaultDetails) {
    let port = if server.own.config.listeners.is_empty() { usual } else { &server.own }.outer.bound().1;
    server.own.api_places =
        distinct([host.ssh_address(), HostPort::split(&server.rpc_address).host].map(|at| place(at, port)));
}

/// With `may_glance`, it reads no log if all reachable servers follow one active server.
pub async fn read(hosts: &[(InspectedHost<'_>, VaultVars)], may_glance: bool) -> VaultServers {
    let mut servers = join_all(hosts.iter().map(|(host, vars)| read_config(host, vars)).collect::<Vec<_>>()).await;
    let usual = &servers.iter().find(|server| server.own.config.data_dir.is_some()).cloned().unwrap_or_default().own;
    let in_pods = servers.iter().any(|server| server.own.manager.as_deref() == Some("kubernetes"));
    let up = || servers.iter().filter(|server| server.is_up).map(|server| &server.own);
    let agree = up().all(|own| own.unsealed && up().all(|other| other.follows == own.follows));
    let all_work = may_glance && agree && up().filter(|own| own.active).count() == 1;
    let all = hosts.iter().zip(&mut servers).map(|((host, _), server)| async move {
        server.own.in_pod = in_pods;
        server.own.copy.state = Some(refloat_quorum::LogKind::Unknown);
        settle(server, usual);
        ask_if(host.is_up(), read_disk(host, server, all_work)).await;
        resolve(host, server, hosts.iter().all(|(host, _)| host.is_up())).await;
    });
    join_all(all.collect::<Vec<_>>()).await;
    let informed = servers.iter().filter(|server| !server.own.names.is_empty());
    let newest = informed.max_by_key(|server| (server.disk.term, server.disk.index)).cloned().unwrap_or_default();
    hosts.iter().zip(&mut servers).for_each(|((host, _), server)| locate(host, server, &newest, usual));
    let mut servers = VaultServers::new(servers);
    servers.place_silent(hosts.iter().map(|(host, _)| host), &newest.own.copy.servers);
    hosts.iter().zip(servers.iter_mut()).for_each(|((host, _), server)| locate_api(host, server, usual));
    servers
}
