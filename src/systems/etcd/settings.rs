//! Reads how etcd is set up on a host, and whether refloat may work on it.

use super::config::EtcdConfig;
use super::earlier::EarlierEtcdMember;
use super::inputs::EtcdVars;
use super::model::{EtcdClient, EtcdInstallation, EtcdServer, EtcdSetup};
use super::{Etcd, config};
use crate::etcd::refusals::EtcdProblem;
use crate::examine::{self, ExaminedServer, ServerCondition};
use crate::fact::LaunchOf;
use crate::host::{InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ServiceActivity, ask_if};
use crate::raft::compare::ServerProfile;
use crate::system::InspectionRequest;
use refloat_base::task::join_all;
use refloat_facts::launch::Launch;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;

const TOOLS: ReadOnlyScript = ReadOnlyScript { name: "tools.sh", text: include_str!("tools.sh") };

/// The volumes of its data and its WAL as one, with the faults of both.
async fn volume(host: &InspectedHost<'_>, member: &str, wal: &str, user: &str) -> Volume {
    let mut all = examine::volume(host, member, Some(user)).await;
    if let Some(wal) = ask_if(!wal.is_empty(), examine::volume(host, wal, Some(user))).await {
        all.error = all.error.or(wal.error);
        all.denied = all.denied.or(wal.denied);
        all.unmounted = all.unmounted.or(wal.unmounted);
        all.broken_link = all.broken_link.or(wal.broken_link);
        all.full = all.full.max(wal.full);
        all.free_bytes = all.free_bytes.min(wal.free_bytes);
        all.free_percent = all.free_percent.min(wal.free_percent);
        all.free_inodes_percent = all.free_inodes_percent.into_iter().chain(wal.free_inodes_percent).min();
        all.writable = all.writable.min(wal.writable);
    }
    all
}

/// The reason against its service. Of several, it must be the only one that runs, or else that is enabled.
async fn unfit(
    host: &InspectedHost<'_>,
    found @ FoundSettings { launch, .. }: &FoundSettings,
    config: &EtcdConfig,
    wanted: Option<&str>,
) -> Option<EtcdProblem> {
    let runs = launch.running == Some(true);
    let keeper = launch.supervisor.as_deref();
    let service = launch.service.as_deref();
    let unread = |why: &String| EtcdProblem::Unread { what: "its settings", why: why.clone() };
    if let Some(why) = &launch.error {
        return Some(unread(why));
    } else if launch.container.is_some() && keeper != Some("kubelet") {
        return Some(EtcdProblem::Container);
    } else if runs && !launch.is_service() && keeper != Some("kubelet") {
        let keeper = keeper.or(launch.parent.as_deref()).unwrap_or("no service");
        let pid = launch.pid.unwrap_or(0);
        return Some(EtcdProblem::OtherSupervisor { keeper: keeper.into(), pid });
    } else if launch.found != Some(true)
        || wanted.is_some_and(|name| Some(name.trim_end_matches(".service")) != service)
    {
        return Some(EtcdProblem::NoService { name: wanted.unwrap_or("etcd").into() });
    }
    if wanted.is_none() && !launch.others.is_empty() {
        for name in launch.others.iter().chain(&launch.service) {
            let is_on = host
                .service(name)
                .await
                .map(|unit| if runs { unit.state == ServiceActivity::Running } else { unit.enabled == Some(true) });
            if name.is_empty() || matches!(is_on, Err(NoAnswer::Unknown(_))) || is_on == Ok(service != Some(name)) {
                return Some(EtcdProblem::SeveralMembers);
            }
        }
    }
    if let Some(why) = &found.error {
        return Some(if why.contains("only worked out") { EtcdProblem::ComputedSettings } else { unread(why) });
    }
    let next = ask_if(runs && service.is_some(), config::will_force(host, service)).await.flatten();
    next.or(config.force_new_cluster)?.then_some(EtcdProblem::Forces)
}

/// The outputs on how a client on the host gets in.
async fn client(host: &InspectedHost<'_>, vars: &EtcdVars, config: &EtcdConfig, advertised: &str) -> EtcdClient {
    let file = config.cert_file.clone();
    let own = examine::certificate(host, file.as_deref()).await.unwrap_or_default();
    let listens = config.listen_client_urls.clone().unwrap_or("http://localhost:2379".into());
    let listens = listens.replace("//0.0.0.0:", "//127.0.0.1:").replace("//[::]:", "//[::1]:");
    // the certificate may be made for the advertised name alone
    let fits =
        |url: &str| own.names.iter().flatten().any(|name| url.replace(['[', ']'], "").contains(&format!("//{name}:")));
    let local = listens.split(',').filter(|url| url.starts_with("http:") || file.is_none() || fits(url)).min();
    let is_asked = config.trusted_ca_file.is_some() || config.client_cert_auth == Some(true);
    let shown = |[usual, as_peer, of_peer]: [&Option<String>; 3]| {
        let file = if own.for_clients == Some(false) { as_peer.as_ref().or(of_peer.as_ref()) } else { usual.as_ref() };
        if is_asked { file.cloned() } else { None }
    };
    let cert =
        vars.etcd_cert.clone().or(shown([&config.cert_file, &config.peer_client_cert_file, &config.peer_cert_file]));
    let key = vars.etcd_key.clone().or(shown([&config.key_file, &config.peer_client_key_file, &config.peer_key_file]));
    let cert_user = examine::certificate(host, cert.as_deref()).await.and_then(|certificate| certificate.common_name);
    let url = vars.client_url.as_deref().or(if host.is_up() { local.or(advertised.split(',').next()) } else { None });
    EtcdClient { url: url.map(Into::into), ca: vars.etcd_ca.clone().or(file), cert, key, cert_user }
}

pub(super) async fn read_all(request: &InspectionRequest<'_, Etcd>) -> Vec<EtcdServer> {
    let before = |name: &str| request.earlier.as_ref()?.each.get(name);
    join_all(request.hosts.iter().map(|(host, vars)| read(host, vars, before(host.name)))).await
}

fn non_empty(text: Option<&String>) -> Option<String> {
    text.filter(|text| !text.is_empty()).cloned()
}

/// The names and addresses of a member, with etcd's defaults. `wanted` is the service that was asked for.
fn setup(
    host: &InspectedHost<'_>,
    vars: &EtcdVars,
    before: Option<&EarlierEtcdMember>,
    wanted: Option<&str>,
    found: &FoundSettings,
    config: &EtcdConfig,
    launch: &Launch,
) -> EtcdSetup {
    let is_read = found.error.is_none();
    let or = |value: &Option<String>, default: &str| value.clone().unwrap_or(default.to_owned());
    let local = |port: u16| if host.is_up() { format!("http://localhost:{port}") } else { String::new() };
    let folder =
        format!("{}/{}.etcd", launch.folder.as_deref().unwrap_or(""), or(&config.name, "default")).replace("//", "/");
    let peer_url = format!("http://{}:2380", if is_read { "localhost" } else { host.ssh_address() });
    let quota = or(&config.quota_backend_bytes, "0").parse().ok().filter(|bytes| is_read && *bytes >= 0);
    let data_dir = non_empty(before.map(|member| &member.data_dir)).or(vars.etcd_data.clone());
    let data_dir = data_dir.or(config.data_dir.clone()).or(found.launch.data.clone());
    EtcdSetup {
        service: launch.service.as_deref().or(wanted).unwrap_or_default().to_owned(),
        name: vars.etcd_name.clone().unwrap_or(or(&config.name, if is_read { "default" } else { host.name })),
        data_dir: or(&data_dir, if is_read { &folder } else { "" }),
        wal_dir: or(&config.wal_dir, ""),
        quota: quota.map_or(-1, |bytes| if bytes == 0 { 2 << 30 } else { bytes }),
        peer_url: vars.peer_url.clone().unwrap_or(or(&config.initial_advertise_peer_urls, &peer_url)),
        listens: or(&config.listen_peer_urls, &local(2380)),
        advertised: or(&config.advertise_client_urls, &local(2379)),
        ..EtcdSetup::default()
    }
}

/// `before` has the outputs of an earlier inspection, since a stopped service may not be found again.
pub(super) async fn read(host: &InspectedHost<'_>, vars: &EtcdVars, before: Option<&EarlierEtcdMember>) -> EtcdServer {
    let wanted = non_empty(before.map(|member| &member.service)).or(vars.etcd_service.clone());
    let (found, config) = &EtcdConfig::read(host, wanted.as_deref()).await;
    let launch = if found.launch.error.is_none() { &found.launch } else { &Launch::default() };
    let is_read = found.error.is_none();
    let is_static = launch.supervisor.as_deref() == Some("kubelet");
    let mut own = setup(host, vars, before, wanted.as_deref(), found, config, launch);
    let user = launch.user.clone().unwrap_or(if launch.found.is_some() { "root" } else { "etcd" }.into());
    let store = format!("{}/member", own.data_dir);
    let certs = [&config.cert_file, &config.peer_cert_file].map(|file| file.clone().unwrap_or_default());
    let pod = if is_static { launch.pid.map(|pid| pid.to_string()).or(launch.service.clone()) } else { None };
    let pod = pod.unwrap_or_default();
    let args =
        [if launch.container.is_none() || is_static { launch.program.as_deref().unwrap_or("") } else { "" }, &pod];
    let files = certs.each_ref().map(|file| Some(file.as_str()).filter(|file| !file.is_empty()));
    let tools = host.script(TOOLS, &args);
    let unfit = unfit(host, found, config, wanted.as_deref());
    let volume = ask_if(is_read && launch.found == Some(true), volume(host, &store, &own.wal_dir, &user));
    let (tools, unfit, volume, client, expired) =
        tokio::join!(tools, unfit, volume, client(host, vars, config, &own.advertised), examine::expired(host, &files));
    let proxy = host.fact(LaunchOf { program: &["etcd grpc-proxy", "etcd gateway"] });
    let proxy = ask_if(launch.found == Some(false), proxy).await.is_some_and(|launch| launch.found == Some(true));
    let tools = tools.and_then(ScriptOutput::text);
    let volume = volume.unwrap_or_default();
    let tool = |name: &str| {
        tools.as_ref().ok()?.lines().find_map(|line| line.strip_prefix(name)).filter(|value| !value.is_empty())
    };
    let unknown = if host.is_up() {
        tools.as_ref().err().map(|why| EtcdProblem::ProgramsUnknown { why: why.clone() })
    } else {
        None
    };
    let problems = [
        if is_static { None } else { tool("manifest=").map(|file| EtcdProblem::StaticPod { file: file.into() }) },
        unknown.clone().or(unfit),
        volume.error.clone().map(|why| EtcdProblem::Unread { what: "its volume", why }),
        volume.unmounted.clone().map(|path| EtcdProblem::NotMounted { path }),
        volume.broken_link.clone().map(|path| EtcdProblem::BrokenLink { path }),
        tool("version=").is_none().then_some(EtcdProblem::NotInstalled { is_static }),
    ];
    own.problem = problems.into_iter().flatten().find(|_| host.is_up());
    own.expired = expired;
    own.client = client;
    own.free_bytes = if volume.full == Some(true) { 0 } else { volume.free_bytes.unwrap_or(0) };

    let running = launch.running == Some(true);
    let Launch { pid, age_seconds, log, .. } = launch.clone();
    own.settings = EtcdInstallation {
        certificates: certs,
        proxy,
        running,
        user: user.clone(),
        unknown,
        kept: own.problem.as_ref().is_some_and(EtcdProblem::is_kept),
        version: if own.problem.is_none() { tool("version=").map(Into::into) } else { None },
        path: tool("path=").map(Into::into),
        program: if is_static { tool("program=") } else { launch.program.as_deref() }.unwrap_or("etcd").into(),
        addresses: if is_read {
            found.addresses.iter().map(|address| address.ip.clone()).collect()
        } else {
            Vec::new()
        },
        peer_flags: config.peer_flags().join("|"),
        log: log.clone().unwrap_or_default(),
        volume: volume.clone(),
    };
    // no probe names the scripts and files of variables, so their usual places stand in
    let settings = [&found.files[..], &["/etc/default/etcd".into(), "/etc/etcd".into()]].concat();
    let mut subject =
        ExaminedServer { log, user, store, settings, running, pid, age_seconds, volume, ..ExaminedServer::default() };
    subject.service.clone_from(&own.service);
    subject.data_dir.clone_from(&own.data_dir);
    subject.installed = true;
    let profile = ServerProfile {
        cert: config.peer_cert_file.clone(),
        ca: config.peer_trusted_ca_file.clone(),
        ..ServerProfile::default()
    };
    let found = found.clone();
    let config = config.clone();
    EtcdServer {
        own,
        found,
        config,
        subject,
        profile,
        reading: ServerCondition::default().reading(host.name),
        ..EtcdServer::default()
    }
}
