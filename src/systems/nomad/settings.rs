//! Reads how Nomad is set up on each host. A host that does not tell is taken to be like the others.

use super::inputs::NomadVars;
use super::model::{NomadConfig, NomadDetails, NomadRegion, NomadServer, NomadServers};
use crate::address::{ip, place};
use crate::examine;
use crate::fact::CertificateIn;
use crate::host::{InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput};
use crate::raft::compare::{ServerProfile, digest};
use crate::raft::read;
use crate::settings::SettingSources;
use crate::text::distinct;
use crate::tls::CertificateName;
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::LogState;
use refloat_facts::launch::Launch;
use refloat_facts::settings::FoundSettings;

const RESOLVE: ReadOnlyScript = ReadOnlyScript { name: "getent", text: r#"getent ahostsv4 "$1" | sed 's/ .*//; q'"# };
const GOSSIP: ReadOnlyScript = ReadOnlyScript {
    name: "gossip.sh",
    text: r#"tac "$1/serf/snapshot" | awk '/^alive: / && !seen[$2]++ { print $2, $3 }'"#,
};

/// Nomad ignores a later `false`, so any `true` counts.
pub(super) fn is_on(values: &[String]) -> bool {
    values.iter().any(|value| value == "true" || value == "1")
}

/// The host and the port of an address that has both.
fn with_port(text: &str) -> Option<(&str, &str)> {
    Some(HostPort::split(text).pair()).filter(|(_, port)| ip(text).is_none() && port.parse::<u16>().is_ok())
}

/// The IP address of a setting, unless only Nomad can work it out.
async fn resolve(host: &InspectedHost<'_>, settings: &FoundSettings, value: Option<&str>) -> Option<String> {
    let value = value.unwrap_or("0.0.0.0").trim();
    if let Some(template) = value.strip_prefix("{{") {
        let name = template.split_once("}}")?.0.trim().strip_prefix("GetInterfaceIP ")?.trim_matches([' ', '"', '`']);
        let own = settings.addresses.iter().find(|address| address.interface == name).map(|address| address.ip.clone());
        return if name == "lo" { Some("127.0.0.1".into()) } else { own };
    }
    let name = value.split(' ').next().map(|first| with_port(first).map_or(first, |(name, _)| name))?;
    let found = if ip(name).is_some() { name.into() } else { host.script(RESOLVE, &[name]).await.ok()?.stdout };
    Some(ip(&found)?.to_string())
}

/// Finds its address for Raft, which is that of gossip, and its API. Returns the URL of that.
async fn locate(host: &InspectedHost<'_>, vars: &NomadVars, server: &mut NomadServer, suffix: &str) -> String {
    let NomadDetails { ref settings, ref config, ref mut gossip, ref node_name, .. } = server.own;
    let noted = host.script(GOSSIP, &[&server.data_dir]).await.and_then(ScriptOutput::text).unwrap_or_default();
    let noted = noted.lines().filter_map(|line| line.split_once(' ')).filter(|(name, _)| name.ends_with(suffix));
    gossip.extend(noted.map(|(name, at)| (name.to_owned(), HostPort::split(at).host.to_owned())));
    let own = settings.addresses.iter().map(|address| &address.ip);
    let last = gossip.iter().find(|(name, at)| name == node_name && own.clone().any(|own| own == at));
    let ipv4: Vec<&String> = own.filter(|server| !server.contains(':')).collect();
    let is_any = |at: &String| ip(at).is_some_and(|ip| ip.is_unspecified());
    let bound = resolve(host, settings, config.gossip.as_deref()).await.filter(|at| !is_any(at));
    server.own.ip = bound.or(last.map(|(_, at)| at).or((ipv4.len() == 1).then(|| ipv4[0])).cloned());
    let api = resolve(host, settings, config.api.as_deref()).await;
    let port = config.http_port.as_deref().unwrap_or("4646");
    if vars.nomad_addr.is_none() && api.as_ref().is_some_and(|at| is_any(at) || api == server.own.ip) {
        server.own.api_place =
            Some(place(vars.nomad_address.as_deref().or(server.own.ip.as_deref()).unwrap_or(host.address), port));
    }
    let at = api.as_deref().or(server.own.ip.as_deref()).filter(|at| *at != "0.0.0.0").unwrap_or("127.0.0.1");
    let scheme = if is_on(&config.https_on) { "https" } else { "http" };
    format!("{scheme}://{}", place(if at == "::" { "::1" } else { at }, port))
}

/// The places of a server's configuration. Its host may also run a client.
pub(super) fn sources(vars: &NomadVars) -> SettingSources {
    SettingSources {
        service: vars.nomad_service.clone().or(Some("nomad".into())),
        program: &["nomad agent"],
        prefer: Some("server"),
        files: &["-config"],
        ..SettingSources::default()
    }
}

async fn read_own(host: &InspectedHost<'_>, vars: &NomadVars) -> NomadServer {
    let service = vars.nomad_service.clone().unwrap_or("nomad".into());
    let mut sources = sources(vars);
    let (mut settings, mut config) = host.settings::<NomadConfig>(&sources).await;
    if settings.launch.found == Some(false) && settings.launch.error.is_none() {
        // Nomad itself has no default; this is the folder of its packages
        sources.default_files = vec!["/etc/nomad.d".into()];
        (settings, config) = host.settings(&sources).await;
    }
    settings.error.take_if(|_| !host.is_up());
    let serves = config.server == Some(true) || is_on(&config.server_on) || settings.launch.data.is_some();
    let is_whole = settings.error.is_none();
    let mut server = NomadServer { service, ..NomadServer::on(host, vars.pod.clone()) };
    let region = config.region.as_deref().unwrap_or("global");
    let folder = config.server_dir.clone().or(config.data_dir.as_ref().map(|top| format!("{top}/server")));
    let folder = folder.or(settings.launch.data.clone());
    server.own.is_server = serves && folder.is_some();
    server.own.is_client = !serves && is_whole && config.client == Some(true);
    server.own.acls = config.acls || is_on(&config.acls_on);
    server.own.bootstraps = config.expect.as_deref() == Some("1");
    server.own.uses_vault = config.keyrings.iter().any(|keyring| keyring.label.as_deref() == Some("transit"));
    server.data_dir = match folder {
        Some(folder) if serves => folder,
        _ => "/opt/nomad/data/server".into(),
    };
    let node_name = format!("{}.{region}", config.name.as_deref().or(settings.hostname.as_deref()).unwrap_or_default());
    server.settings_paths = distinct(settings.files.iter().chain(&settings.folders));
    server.settings_error.clone_from(&settings.error);
    server.service_log = settings.launch.log.clone().filter(|log| !log.starts_with("journal:"));
    server.pid = settings.launch.pid;
    server.age_seconds = settings.launch.age_seconds;
    server.own = NomadDetails { settings, config: config.clone(), node_name, ..server.own };
    let has_tls = is_on(&config.https_on) || is_on(&config.tls_rpc_on);
    let [ca, cert, key] = [config.ca, config.cert, config.key].map(|file| if has_tls { file } else { None });
    let mut name = (has_tls && is_on(&config.verify_name_on)).then(|| format!("server.{region}.nomad"));
    let mut url = "http://127.0.0.1:4646".to_owned();
    if server.own.is_server && is_whole {
        let [ca, cert] = [&ca, &cert].map(|file| if is_on(&config.tls_rpc_on) { file.clone() } else { None });
        let keyring = Some((format!("{}/serf.keyring", server.data_dir), digest(config.encrypt.as_deref())));
        let name = name.clone().map_or(CertificateName::Any, CertificateName::Required);
        server.profile =
            ServerProfile { listens: config.rpc.clone(), keyring, cert, ca, name, ..ServerProfile::default() };
    }
    if server.own.is_server {
        // settings that were read in part may lack the region
        server.own.region = (is_whole || config.region.is_some()).then(|| region.to_owned());
        url = locate(host, vars, &mut server, &format!(".{region}")).await;
        server.expired = examine::expired(host, &[cert.as_deref(), ca.as_deref()]).await;
        match host.read(&format!("{}/node-id", server.data_dir)).await {
            Err(NoAnswer::Unknown(why)) => server.own.id_error = Some(why),
            id => server.node_id = id.ok().filter(|id| !id.is_empty()).map(|id| id.to_lowercase()),
        }
        server.reading.id.clone_from(&server.node_id);
        if name.is_none()
            && let Some(cert) = &cert
        {
            let names = host.fact(CertificateIn(cert)).await.names;
            name = names.iter().flatten().find(|name| ip(name).is_none()).map(|name| name.replace('*', "server"));
        }
    }
    let names = ["NOMAD_ADDR", "NOMAD_CACERT", "NOMAD_CLIENT_CERT", "NOMAD_CLIENT_KEY", "NOMAD_TLS_SERVER_NAME"];
    server.own.env = names.into_iter().zip([vars.nomad_addr.clone().or(Some(url)), ca, cert, key, name]).collect();
    server.own.env.insert("PROGRAM", server.own.settings.launch.program.clone().or(Some("nomad".into())));
    server
}

fn in_charge(launch @ Launch { container, running, error, supervisor, parent, .. }: &Launch) -> Option<&str> {
    let other = supervisor.as_deref().or(parent.as_deref()).unwrap_or("no service manager");
    container
        .as_ref()
        .map(|_| "a container")
        .or((*running == Some(true) && error.is_none() && !launch.is_service()).then_some(other))
}

/// Fills in from a `usual` server what a host does not tell, and reads its Raft log.
async fn complete(
    (host, vars): &(InspectedHost<'_>, NomadVars),
    read: &NomadServer,
    usual: Option<&NomadServer>,
    logs: LogsToRead,
) -> NomadServer {
    let mut server = read.clone();
    let NomadDetails { settings, .. } = &read.own;
    let like = if read.own.is_server { read } else { usual.unwrap_or(read) };
    let is_whole = settings.error.is_none();
    let launch = if read.own.is_server || !is_whole { settings.launch.clone() } else { Launch::default() };
    let NomadDetails { settings: theirs, gossip, .. } = usual.map(|usual| usual.own.clone()).unwrap_or_default();
    server.own.in_charge = in_charge(&launch).map(Into::into);
    server.running = launch.running == Some(true);
    server.own.launch = launch.clone();
    server.service = launch.service.or(theirs.launch.service).unwrap_or(server.service);
    server.user = launch.user.or(theirs.launch.user).unwrap_or("root".into());
    server.data_dir = like.data_dir.clone();
    server.raft_dir = format!("{}/raft", like.data_dir);

    let noted = gossip.iter().find(|(name, _)| name.starts_with(&format!("{}.", host.name))).map(|(_, at)| at);
    let at = vars.nomad_address.as_ref().or(read.own.ip.as_ref()).or(noted).map_or(host.ssh_address(), String::as_str);
    let address = |advertised: &str, port: &str| place(at, with_port(advertised).map_or(port, |(_, port)| port));
    let ports = &like.own.config;
    server.rpc_address = address(&ports.advertised_rpc, ports.rpc_port.as_deref().unwrap_or("4647"));
    server.own.serf_address = address(&ports.advertised_serf, ports.serf_port.as_deref().unwrap_or("4648"));
    let is_placed = vars.nomad_address.is_some() || is_whole && read.own.ip.is_some();
    server.own_rpc_address = is_placed.then(|| server.rpc_address.clone());
    server.own.spares_log = logs == LogsToRead::OfLeaderless && server.own.acls;
    if logs == LogsToRead::All || !server.running {
        server.read_disk(host).await;
        server.has_data = has_data(&server, server.disk.state);
    }
    server
}

/// Whether a server with such a copy has data. `None` if that may be elsewhere.
pub(super) fn has_data(server: &NomadServer, copy: LogState) -> Option<bool> {
    let FoundSettings { launch, error, .. } = &server.own.settings;
    let is_bare = launch.found == Some(false) && launch.program.is_none();
    match copy {
        LogState::Read | LogState::Damaged => Some(true),
        LogState::Empty if error.is_none() && (server.own.is_server || is_bare) => Some(false),
        _ => None,
    }
}

/// The Raft logs to read with the settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LogsToRead {
    All,
    /// Those of stopped servers. One that runs is read later, if its API does not tell enough.
    OfStopped,
    /// As that, but not of a server that has a leader and wants a token.
    OfLeaderless,
}

/// Returns the servers and their region: the `known` one, or else that with most hosts, also silent ones.
pub(super) async fn read(
    hosts: &[(InspectedHost<'_>, NomadVars)],
    known: Option<&str>,
    logs: LogsToRead,
) -> NomadRegion {
    let all = join_all(hosts.iter().map(|(host, vars)| read_own(host, vars)).collect::<Vec<_>>()).await;
    let region = |server: &NomadServer| server.own.config.region.clone().unwrap_or("global".into());
    let usual = all.iter().rev().filter(|server| server.own.is_server).max_by_key(|server| {
        let has_met = |host: &InspectedHost<'_>| server.own.gossip.iter().any(|(_, at)| host.is_called(at));
        let silent = hosts.iter().filter(|(host, _)| !host.is_up() && has_met(host)).count();
        (silent + all.iter().filter(|other| other.own.region == Some(region(server))).count(), server.own.gossip.len())
    });
    let region = known.map(Into::into).or(usual.map(region));
    let mut all =
        join_all(hosts.iter().zip(&all).map(|(host, server)| complete(host, server, usual, logs)).collect::<Vec<_>>())
            .await;
    for server in all.iter_mut().filter(|server| server.own.region != region) {
        server.own.other_region = server.own.region.clone();
    }
    let members = read::members(all.iter().flat_map(|server| &server.disk.servers).flatten());
    let mut servers = NomadServers::new(all);
    servers.place_silent(hosts.iter().map(|(host, _)| host), &members);
    NomadRegion { name: region, servers }
}
