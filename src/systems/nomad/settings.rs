//! Reads how Nomad is set up on each host. A host that does not tell is taken to be like the others.

use futures_util::future::join_all;

use super::model::{Config, Details, Server, Servers, Vars};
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
    values.iter().any(|it| it == "true" || it == "1")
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
        let own = settings.addresses.iter().find(|it| it.interface == name).map(|it| it.ip.clone());
        return if name == "lo" { Some("127.0.0.1".into()) } else { own };
    }
    let name = value.split(' ').next().map(|first| with_port(first).map_or(first, |(name, _)| name))?;
    let found = if ip(name).is_some() { name.into() } else { host.script(RESOLVE, &[name]).await.ok()?.stdout };
    Some(ip(&found)?.to_string())
}

/// Finds its address for Raft, which is that of gossip, and its API. Returns the URL of that.
async fn locate(host: &InspectedHost<'_>, vars: &Vars, it: &mut Server, suffix: &str) -> String {
    let Details { ref settings, ref config, ref mut gossip, ref node_name, .. } = it.own;
    let noted = host.script(GOSSIP, &[&it.data_dir]).await.and_then(ScriptOutput::text).unwrap_or_default();
    let noted = noted.lines().filter_map(|line| line.split_once(' ')).filter(|(name, _)| name.ends_with(suffix));
    gossip.extend(noted.map(|(name, at)| (name.to_owned(), HostPort::split(at).host.to_owned())));
    let own = settings.addresses.iter().map(|it| &it.ip);
    let last = gossip.iter().find(|(name, at)| name == node_name && own.clone().any(|own| own == at));
    let ipv4: Vec<&String> = own.filter(|it| !it.contains(':')).collect();
    let is_any = |at: &String| ip(at).is_some_and(|it| it.is_unspecified());
    let bound = resolve(host, settings, config.gossip.as_deref()).await.filter(|at| !is_any(at));
    it.own.ip = bound.or(last.map(|(_, at)| at).or((ipv4.len() == 1).then(|| ipv4[0])).cloned());
    let api = resolve(host, settings, config.api.as_deref()).await;
    let port = config.http_port.as_deref().unwrap_or("4646");
    if vars.nomad_addr.is_none() && api.as_ref().is_some_and(|at| is_any(at) || api == it.own.ip) {
        it.own.api_place =
            Some(place(vars.nomad_address.as_deref().or(it.own.ip.as_deref()).unwrap_or(host.address), port));
    }
    let at = api.as_deref().or(it.own.ip.as_deref()).filter(|at| *at != "0.0.0.0").unwrap_or("127.0.0.1");
    let scheme = if is_on(&config.https_on) { "https" } else { "http" };
    format!("{scheme}://{}", place(if at == "::" { "::1" } else { at }, port))
}

/// The places of a server's configuration. Its host may also run a client.
pub(super) fn sources(vars: &Vars) -> SettingSources {
    SettingSources {
        service: vars.nomad_service.clone().or(Some("nomad".into())),
        program: &["nomad agent"],
        prefer: Some("server"),
        files: &["-config"],
        ..SettingSources::default()
    }
}

async fn read_own(host: &InspectedHost<'_>, vars: &Vars) -> Server {
    let service = vars.nomad_service.clone().unwrap_or("nomad".into());
    let mut sources = sources(vars);
    let (mut settings, mut config) = host.settings::<Config>(&sources).await;
    if settings.launch.found == Some(false) && settings.launch.error.is_none() {
        // Nomad itself has no default; this is the folder of its packages
        sources.default_files = vec!["/etc/nomad.d".into()];
        (settings, config) = host.settings(&sources).await;
    }
    settings.error.take_if(|_| !host.is_up());
    let serves = config.server == Some(true) || is_on(&config.server_on) || settings.launch.data.is_some();
    let is_whole = settings.error.is_none();
    let mut it = Server { service, ..Server::on(host, vars.pod.clone()) };
    let region = config.region.as_deref().unwrap_or("global");
    let folder = config.server_dir.clone().or(config.data_dir.as_ref().map(|top| format!("{top}/server")));
    let folder = folder.or(settings.launch.data.clone());
    it.own.is_server = serves && folder.is_some();
    it.own.is_client = !serves && is_whole && config.client == Some(true);
    it.own.acls = config.acls || is_on(&config.acls_on);
    it.own.bootstraps = config.expect.as_deref() == Some("1");
    it.own.uses_vault = config.keyrings.iter().any(|keyring| keyring.label.as_deref() == Some("transit"));
    it.data_dir = folder.filter(|_| serves).unwrap_or("/opt/nomad/data/server".into());
    let node_name = format!("{}.{region}", config.name.as_deref().or(settings.hostname.as_deref()).unwrap_or_default());
    it.settings_paths = distinct(settings.files.iter().chain(&settings.folders));
    it.settings_error.clone_from(&settings.error);
    it.service_log = settings.launch.log.clone().filter(|log| !log.starts_with("journal:"));
    it.pid = settings.launch.pid;
    it.age_seconds = settings.launch.age_seconds;
    it.own = Details { settings, config: config.clone(), node_name, ..it.own };
    let has_tls = is_on(&config.https_on) || is_on(&config.tls_rpc_on);
    let [ca, cert, key] = [config.ca, config.cert, config.key].map(|file| file.filter(|_| has_tls));
    let mut name = (has_tls && is_on(&config.verify_name_on)).then(|| format!("server.{region}.nomad"));
    let mut url = "http://127.0.0.1:4646".to_owned();
    if it.own.is_server && is_whole {
        let [ca, cert] = [&ca, &cert].map(|file| file.clone().filter(|_| is_on(&config.tls_rpc_on)));
        let keyring = Some((format!("{}/serf.keyring", it.data_dir), digest(config.encrypt.as_deref())));
        let name = name.clone().map_or(CertificateName::Any, CertificateName::Required);
        it.profile = ServerProfile { listens: config.rpc.clone(), keyring, cert, ca, name, ..ServerProfile::default() };
    }
    if it.own.is_server {
        // settings that were read in part may lack the region
        it.own.region = (is_whole || config.region.is_some()).then(|| region.to_owned());
        url = locate(host, vars, &mut it, &format!(".{region}")).await;
        it.expired = examine::expired(host, &[cert.as_deref(), ca.as_deref()]).await;
        match host.read(&format!("{}/node-id", it.data_dir)).await {
            Err(NoAnswer::Unknown(why)) => it.own.id_error = Some(why),
            id => it.node_id = id.ok().filter(|id| !id.is_empty()).map(|id| id.to_lowercase()),
        }
        it.reading.id.clone_from(&it.node_id);
        if name.is_none()
            && let Some(cert) = &cert
        {
            let names = host.fact(CertificateIn(cert)).await.names;
            name = names.iter().flatten().find(|it| ip(it).is_none()).map(|it| it.replace('*', "server"));
        }
    }
    let names = ["NOMAD_ADDR", "NOMAD_CACERT", "NOMAD_CLIENT_CERT", "NOMAD_CLIENT_KEY", "NOMAD_TLS_SERVER_NAME"];
    it.own.env = names.into_iter().zip([vars.nomad_addr.clone().or(Some(url)), ca, cert, key, name]).collect();
    it.own.env.insert("PROGRAM", it.own.settings.launch.program.clone().or(Some("nomad".into())));
    it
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
    (host, vars): &(InspectedHost<'_>, Vars),
    read: &Server,
    usual: Option<&Server>,
    logs: Logs,
) -> Server {
    let mut it = read.clone();
    let Details { settings, .. } = &read.own;
    let like = usual.filter(|_| !read.own.is_server).unwrap_or(read);
    let is_whole = settings.error.is_none();
    let launch = if read.own.is_server || !is_whole { settings.launch.clone() } else { Launch::default() };
    let Details { settings: theirs, gossip, .. } = usual.map(|it| it.own.clone()).unwrap_or_default();
    it.own.in_charge = in_charge(&launch).map(Into::into);
    it.running = launch.running == Some(true);
    it.own.launch = launch.clone();
    it.service = launch.service.or(theirs.launch.service).unwrap_or(it.service);
    it.user = launch.user.or(theirs.launch.user).unwrap_or("root".into());
    it.data_dir = like.data_dir.clone();
    it.raft_dir = format!("{}/raft", like.data_dir);

    let noted = gossip.iter().find(|(name, _)| name.starts_with(&format!("{}.", host.name))).map(|(_, at)| at);
    let at = vars.nomad_address.as_ref().or(read.own.ip.as_ref()).or(noted).map_or(host.ssh_address(), String::as_str);
    let address = |advertised: &str, port: &str| place(at, with_port(advertised).map_or(port, |(_, port)| port));
    let ports = &like.own.config;
    it.rpc_address = address(&ports.advertised_rpc, ports.rpc_port.as_deref().unwrap_or("4647"));
    it.own.serf_address = address(&ports.advertised_serf, ports.serf_port.as_deref().unwrap_or("4648"));
    let is_placed = vars.nomad_address.is_some() || is_whole && read.own.ip.is_some();
    it.own_rpc_address = is_placed.then(|| it.rpc_address.clone());
    if logs == Logs::All || !it.running {
        it.read_disk(host).await;
        it.has_data = has_data(&it, it.disk.state);
    }
    it
}

/// Whether a server with such a copy has data. `None` if that may be elsewhere.
pub(super) fn has_data(it: &Server, copy: LogState) -> Option<bool> {
    let FoundSettings { launch, error, .. } = &it.own.settings;
    let is_bare = launch.found == Some(false) && launch.program.is_none();
    match copy {
        LogState::Read | LogState::Damaged => Some(true),
        LogState::Empty if error.is_none() && (it.own.is_server || is_bare) => Some(false),
        _ => None,
    }
}

/// The Raft logs to read with the settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Logs {
    All,
    /// Those of stopped servers. One that runs is read later, if its API does not tell enough.
    OfStopped,
}

/// Returns the servers and their region: the `known` one, or else that with most hosts, also silent ones.
pub(super) async fn read(
    hosts: &[(InspectedHost<'_>, Vars)],
    known: Option<&str>,
    logs: Logs,
) -> (Servers, Option<String>) {
    let all = join_all(hosts.iter().map(|(host, vars)| read_own(host, vars)).collect::<Vec<_>>()).await;
    let region = |it: &Server| it.own.config.region.clone().unwrap_or("global".into());
    let usual = all.iter().rev().filter(|it| it.own.is_server).max_by_key(|it| {
        let has_met = |host: &InspectedHost<'_>| it.own.gossip.iter().any(|(_, at)| host.is_called(at));
        let silent = hosts.iter().filter(|(host, _)| !host.is_up() && has_met(host)).count();
        (silent + all.iter().filter(|other| other.own.region == Some(region(it))).count(), it.own.gossip.len())
    });
    let region = known.map(Into::into).or(usual.map(region));
    let mut all =
        join_all(hosts.iter().zip(&all).map(|(host, it)| complete(host, it, usual, logs)).collect::<Vec<_>>()).await;
    for it in all.iter_mut().filter(|it| it.own.region != region) {
        it.own.other_region = it.own.region.clone();
    }
    let members = read::members(all.iter().flat_map(|it| &it.disk.servers).flatten());
    let mut servers = Servers::new(all);
    servers.place_silent(hosts.iter().map(|(host, _)| host), &members);
    (servers, region)
}
