//! Reads how Consul is set up on each host: from its process, service and files, and from its API where that answers.

use serde::Deserialize;

use super::authority;
use super::config::{ConsulConfig, sources};
use super::inputs::{ConsulParams, ConsulVars};
use super::model::{ConsulDetails, ConsulLogStore, ConsulServer, ConsulTokenKind, KeyPresence, SerfMember};
use super::token::TokenUse;
use crate::address::{ip, place};
use crate::checks::{ReadingResult, RequestLogin};
use crate::examine;
use crate::host::{
    HostAnswer, HttpAnswer, HttpQuestion, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ServiceActivity,
    ask_if, typed,
};
use crate::settings::{DeclaredSettings, SettingKind};
use crate::text::{distinct, mentions};
use refloat_base::address::HostPort;
use refloat_base::task::join_all;
use refloat_facts::settings::FoundSettings;

const HOLDS: ReadOnlyScript = ReadOnlyScript { name: "holds.sh", text: include_str!("holds.sh") };
const PATH: ReadOnlyScript =
    ReadOnlyScript { name: "path.sh", text: r#"command -v consul >/dev/null || echo "$PATH:${1%/*}""# };
/// Without a token, or after a restart, only what gossip has saved tells the addresses.
const GOSSIP: ReadOnlyScript = ReadOnlyScript {
    name: "gossip.sh",
    text: r#"{ grep -s '^alive: ' "$1/serf/local.snapshot" || :; timeout 5 consul members -detailed | grep role=consul; } | grep ."#,
};

/// The checks that a survey or a recovery wants, beside the settings.
#[derive(Clone, Copy)]
pub(super) struct ConsulChecks {
    /// Whether the servers must know the token, and let it write.
    pub token: bool,
    /// The work for which they must give it the rights.
    pub uses: &'static [TokenUse],
    /// Whether their data must have `canary_key`, if that is given.
    pub canary: bool,
    /// Whether a host with a client's settings is one although it has Raft data.
    pub client_with_data: bool,
}

impl ConsulChecks {
    pub const FOR_READS: Self = Self { token: false, uses: &[], canary: true, client_with_data: false };
    /// The checks of a way that starts servers, joins them, and ends with the proof.
    pub const FOR_WRITES: Self = Self::for_uses(&[TokenUse::Raft, TokenUse::Proof, TokenUse::Join]);

    pub const fn for_uses(uses: &'static [TokenUse]) -> Self {
        Self { token: true, uses, ..Self::FOR_READS }
    }

    /// The uses of the token. `will_write` stands for those of the runbooks that have no way of their own.
    pub fn token_uses(self, params: &ConsulParams) -> &'static [TokenUse] {
        if self.token || !params.will_write {
            self.uses
        } else if params.agents.is_empty() {
            &[TokenUse::Raft, TokenUse::Proof, TokenUse::Key("refloat/try-write")]
        } else {
            &[TokenUse::Deregister]
        }
    }
}

/// The configuration of one host.
struct Own<'a> {
    host: &'a InspectedHost<'a>,
    vars: &'a ConsulVars,
    settings: FoundSettings,
    config: ConsulConfig,
}

/// The answer of `/v1/agent/self`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Agent {
    config: Running,
    member: Option<SerfMember>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Running {
    datacenter: Option<String>,
    version: Option<String>,
}

#[derive(Default, Deserialize)]
struct Zone {
    zone: Option<String>,
}

impl DeclaredSettings for Zone {}

async fn holds(host: &InspectedHost<'_>, args: &[&str]) -> Option<KeyPresence> {
    typed(host.within(120).script(HOLDS, args).await.and_then(ScriptOutput::text).ok()?.into()).ok()
}

/// A server as gossip knows it.
pub(super) struct Peer {
    pub name: String,
    pub ip: String,
    serf_port: String,
    rpc_port: Option<String>,
}

/// Reads lines of `consul members -detailed`, or of Serf's snapshot. The last line of a name counts.
pub(super) fn peers(text: &str) -> Vec<Peer> {
    let peer = |line: &str| {
        let mut words = line.trim_start_matches("alive: ").split_whitespace();
        let name = words.next()?;
        let HostPort { host: ip, port } = HostPort::split(words.next()?);
        let rpc_port = line.split(',').find_map(|tag| tag.strip_prefix("port=")).map(|port| port.trim().to_owned());
        Some((name.to_owned(), Peer { name: name.into(), ip: ip.into(), serf_port: port.into(), rpc_port }))
    };
    text.lines().filter_map(peer).collect::<indexmap::IndexMap<_, _>>().into_values().collect()
}

/// The name by which to verify a certificate with these names: the guess if it fits, or else one of its own.
fn name_to_verify(names: &[String], guess: Option<String>, http_addr: &str) -> Option<String> {
    let address = HostPort::split(http_addr.trim_start_matches("https://")).host;
    let wanted = guess.as_deref().unwrap_or(address);
    if names.iter().any(|name| name.eq_ignore_ascii_case(wanted)) {
        return guess;
    }
    names.iter().find(|name| ip(name).is_none()).map(|name| name.replace('*', "consul")).or(guess)
}

/// The error of a request whose TLS settings do not fit the API. A certificate with wrong dates fails every client.
fn own_tls_fault(answer: &HostAnswer<HttpAnswer>) -> Option<String> {
    match ReadingResult::of_http(answer, RequestLogin::NotNeeded, "", |_| true) {
        ReadingResult::OwnFault(why) if !mentions(&why, &["expired", "not valid yet", "not valid before"]) => Some(why),
        _ => None,
    }
}

/// The first value that is given.
fn first<const N: usize>(values: [&Option<String>; N]) -> Option<String> {
    values.into_iter().flatten().next().cloned()
}

/// The first value of any server. It stands in where a host cannot be read, as for the fence of a lost one.
fn usual(all: &[Own<'_>], value: impl Fn(&Own<'_>) -> Option<String>, otherwise: &str) -> String {
    all.iter().find_map(value).unwrap_or_else(|| otherwise.to_owned())
}

impl Own<'_> {
    fn is_whole(&self) -> bool {
        self.settings.error.is_none()
    }

    /// A setting, or its default if all sources were read.
    fn or(&self, value: Option<&String>, default: &str) -> Option<String> {
        value.cloned().or_else(|| self.is_whole().then(|| default.to_owned()))
    }

    fn rpc_port(&self) -> Option<String> {
        self.or(self.config.rpc_port.as_ref(), "8300")
    }

    fn serf_port(&self) -> Option<String> {
        self.or(self.config.serf_port.as_ref(), "8301")
    }

    fn is_server(&self) -> Option<bool> {
        self.config.server.or(self.is_whole().then_some(false))
    }

    /// The outputs that follow from the configuration and the inventory.
    fn server(&self, all: &[Self], params: &ConsulParams) -> ConsulServer {
        let Self { host, vars, settings: settings @ FoundSettings { launch, .. }, config } = self;
        let datacenter =
            config.datacenter.clone().or(config.server.and(self.or(None, "dc1"))).map(|name| name.to_lowercase());
        let data_dir = first([&vars.data_dir, &config.data_dir, &launch.data]);
        let data_dir = data_dir.unwrap_or_else(|| usual(all, |own| own.config.data_dir.clone(), "/var/lib/consul"));
        let tls = |var: &Option<String>, own: &Option<String>, needed: bool| {
            var.clone().or(if needed && config.is_https() { own.clone() } else { None })
        };
        let needs_cert = [config.verify_incoming, config.verify_incoming_https].contains(&Some(true));
        let site = datacenter.as_deref().unwrap_or("dc1");
        let domain = config.domain.as_deref().unwrap_or("consul");
        let acls = config.acls == Some(true) || config.acl_datacenter.is_some();
        let is_secondary =
            config.primary_datacenter.as_ref().is_some_and(|name| Some(name.to_lowercase()) != datacenter);
        let in_pod = all.iter().any(|own| own.settings.launch.supervisor.as_deref() == Some("kubernetes"));
        let mut pod = vars.pod.clone();
        pod.pod_state = pod.pod_state.or(in_pod.then(|| "listed".to_owned()));
        let own = ConsulDetails {
            config_dir: first([&vars.config_dir, &settings.folders.first().cloned()]).unwrap_or("/etc/consul.d".into()),
            http_addr: first([&vars.http_addr, &config.api(host.address)]).unwrap_or("http://127.0.0.1:8500".into()),
            ca: tls(&vars.ca, &config.ca, true),
            ca_path: tls(&vars.ca_path, &config.ca_path, true),
            cert: tls(&vars.cert, &config.cert, needs_cert),
            key: tls(&vars.key, &config.key, needs_cert),
            tls_server_name: tls(
                &vars.tls_server_name,
                &Some(format!("server.{site}.{domain}")),
                config.verify_name == Some(true),
            ),
            unit_type: launch.unit_type.clone(),

            program: launch.program.clone(),

            settings_files: settings.files.clone(),

            observer: config.observer == Some(true),
            rejoin_seconds: config.rejoin_seconds(),
            log_level: config.log_level.as_deref().map(str::to_lowercase),
            rpc_cert: config.rpc_cert.clone(),
            rpc_ca: config.rpc_ca.clone(),
            acls: host.is_up().then_some(acls),
            acls_deny: config.acl_policy.as_deref() == Some("deny"),
            secondary: host.is_up().then_some(is_secondary),
            token: acls.then(|| config.token_kind(params.token.as_deref())),
            bootstraps: config.bootstrap == Some(true) || config.bootstrap_expect.as_deref() == Some("1"),
            stop_leaves: config.stop_leaves(launch, self.is_server()),
            datacenter,
            in_pod,
            settings: settings.clone(),
            config: config.clone(),
            ..ConsulDetails::default()
        };
        ConsulServer {
            service: first([&vars.consul_service, &launch.service])
                .unwrap_or_else(|| usual(all, |own| own.settings.launch.service.clone(), "consul")),
            user: first([&vars.consul_user, &launch.user])
                .unwrap_or_else(|| usual(all, |own| own.settings.launch.user.clone(), "consul")),
            service_log: Some(first([&vars.consul_log, &launch.log]).unwrap_or("journal:consul.service".into())),
            pid: launch.pid,
            age_seconds: launch.age_seconds,
            raft_dir: format!("{data_dir}/raft"),
            settings_paths: distinct([&own.config_dir].into_iter().chain(&settings.files)),
            settings_error: if host.is_up() { settings.error.clone() } else { None },
            data_dir,
            own,
            ..ConsulServer::on(host, pod)
        }
    }

    async fn read_program(&self, server: &mut ConsulServer) {
        let host = self.host;
        let launch = &self.settings.launch;
        let program = launch.program.as_deref().unwrap_or("consul");
        let words = [program, "version"];
        let (service, version, path) = tokio::join!(
            host.service(&server.service),
            host.program(&words),
            ask_if(launch.program.is_some(), host.script(PATH, &words[..1]))
        );
        server.own.may_run = launch.running.is_none() && service.is_err();
        server.own.may_be_installed = version.is_err();
        let service = service.unwrap_or_default();
        let version = version.and_then(ScriptOutput::text).unwrap_or_default();
        server.running = launch.running == Some(true) || service.state == ServiceActivity::Running;
        server.has_service = service.state != ServiceActivity::Absent;
        server.own.service_pid = service.pid;
        server.own.version =
            version.split_once("Consul v").and_then(|(_, rest)| rest.split_whitespace().next()).map(Into::into);
        server.own.path = path.and_then(|path| path.and_then(ScriptOutput::text).ok()).filter(|path| !path.is_empty());
        server.own.installed = first([&server.own.version, &launch.program, &launch.container]).is_some();
        server.own.authority = authority::file(host, &self.config).await;
        server.expired =
            examine::expired(host, &[server.own.rpc_cert.as_deref(), server.own.authority.as_deref()]).await;
        if let Some(tag) = &self.config.zone_tag {
            let keys = sources(self.vars.consul_service.as_deref()).with(
                SettingKind::Keys,
                "zone",
                &[format!("node_meta.{tag}")],
            );
            server.own.zone = host.settings::<Zone>(&keys).await.1.zone;
        }
    }

    /// Takes the name of an API with TLS from its certificate. That of a client agent lacks the name of a server.
    async fn read_api_name(&self, own: &mut ConsulDetails) {
        // the inventory may name a proxy, which has another certificate
        if !self.config.is_https() || first([&self.vars.tls_server_name, &self.vars.http_addr]).is_some() {
            return;
        }
        let names = examine::certificate(self.host, self.config.cert.as_deref()).await.and_then(|found| found.names);
        own.tls_server_name = name_to_verify(&names.unwrap_or_default(), own.tls_server_name.take(), &own.http_addr);
    }

    async fn read_data(&self, server: &mut ConsulServer) {
        let host = self.host;
        let folder = &server.data_dir;
        let path = async |name: &str| host.path(&format!("{folder}{name}")).await.ok();
        let id = format!("{folder}/node-id");
        let (id, volume, top, raft, bolt, wal) = tokio::join!(
            host.read(&id),
            examine::volume(host, folder, None),
            path(""),
            path("/raft"),
            path("/raft/raft.db"),
            path("/raft/wal/wal-meta.db")
        );
        let has_raft = raft.map(|raft| raft.exists);
        let stores = [(ConsulLogStore::Bolt, bolt), (ConsulLogStore::Wal, wal)];
        server.own.store = stores.into_iter().find_map(|(name, file)| (file?.size_bytes > 0).then_some(name));
        server.own.wants_bolt = self.config.log_store.as_deref() == Some("boltdb");
        server.own.segment_bytes =
            self.config.segment_mb.as_ref().and_then(|mb| mb.parse::<u64>().ok()?.checked_mul(1 << 20));
        server.node_id = self.config.node_id.as_deref().map(str::to_lowercase).or(id.ok());
        let is_its_folder = self.config.data_dir.is_some() && self.is_whole()
            || self.vars.data_dir.is_some()
            || server.own.version.is_none() && self.settings.launch.found == Some(false);
        let is_in_sight = first([&volume.unmounted, &volume.broken_link, &volume.error]).is_none();
        server.has_data = has_raft.filter(|has_raft| *has_raft || is_its_folder && is_in_sight);
        let broken_link = if has_raft == Some(true) { None } else { volume.broken_link.clone() };
        server.own.unmounted = first([&volume.unmounted, &broken_link]);
        server.own.has_folder = top.is_none_or(|folder| folder.exists);
        let is_mount = volume.mount.is_some() && volume.mount == volume.path;
        server.own.movable_data = if is_mount { server.raft_dir.clone() } else { folder.clone() };
        server.own.read_only = volume.writable == Some(false);
        server.own.disk_full = volume.full == Some(true);
        server.own.free_bytes = volume.free_bytes;
        server.volume = volume;
    }

    async fn read(
        &self,
        all: &[Self],
        params: &ConsulParams,
        checks: ConsulChecks,
    ) -> (ConsulServer, SerfMember, Vec<Peer>) {
        let mut server = self.server(all, params);
        let config = &self.config;

        self.read_program(&mut server).await;
        self.read_api_name(&mut server.own).await;
        let client = server.client(self.host, params);
        // other requests may take long just after an outage, so a server that hangs gets none of them
        let quick = client.within(5);
        let (leader, ()) = tokio::join!(quick.get("consul", "/v1/status/leader"), self.read_data(&mut server));
        server.own.mute = self.host.is_up() && matches!(leader, Err(NoAnswer::Unknown(_)));
        if server.own.mute {
            server.unknowns.extend(leader.as_ref().err().map(|why| format!("its API is mute: {why}")));
        }
        if self.is_whole() && config.data_dir.is_some() {
            server.profile = config.profile(&server.data_dir);
        }
        server.profile.version.clone_from(&server.own.version);
        server.profile.trouble.note(&leader);
        server.own.tls_fault = own_tls_fault(&leader);
        server.own.told_leader = leader.and_then(HttpAnswer::json).ok();
        let about = HttpQuestion {
            api: Some("consul"),
            path: "/v1/agent/self",
            keep: &["Config", "Member"],
            ..HttpQuestion::default()
        };
        let agent = ask_if(!server.own.mute, client.within(10).http(about))
            .await
            .and_then(|answer| answer.and_then(HttpAnswer::json).ok());
        let Agent { config: told, member } = agent.unwrap_or_default();
        server.own.snapshot_limits = config.snapshot_limits(first([&told.version, &server.own.version]).as_deref());
        server.own.running_version = told.version;
        let told = told.datacenter;
        server.own.told_datacenter = first([&config.datacenter.as_deref().map(str::to_lowercase), &told]);
        server.own.datacenter = first([&self.vars.consul_datacenter, &server.own.datacenter, &told]);
        let is_client = match &member {
            Some(member) => member.tags.get("role").is_some_and(|role| role == "node"),
            // a lost server may come back as a client, beside its old data
            None => {
                self.is_server() == Some(false)
                    && config.data_dir.is_some()
                    && (server.has_data == Some(false) || checks.client_with_data)
            }
        };
        server.own.outsider = is_client.then(|| "a client agent".to_owned());
        server.own.is_client = is_client;
        let member = member.unwrap_or_default();
        server.own.raft_protocol = config.raft_protocol.clone().or(member.tags.get("raft_vsn").cloned());
        server.own.bootstrap_expect = config.bootstrap_expect.as_ref().and_then(|text| text.parse().ok());
        server.profile.expects = server.own.bootstrap_expect;
        server.own.protocol =
            server.own.raft_protocol.as_ref().and_then(|text| text.parse().ok()).or(params.raft_protocol).unwrap_or(3);

        if let Some(key) = params.canary_key.as_ref()
            && checks.canary
        {
            server.own.canary = holds(&client, &[&server.raft_dir, "key", key]).await;
        }
        let will_write = checks.token || params.will_write;
        if will_write && server.own.token == Some(ConsulTokenKind::Other) && server.own.secondary != Some(true) {
            server.own.lacks_token = holds(&client, &[&server.raft_dir, "token"]).await == Some(KeyPresence::No);
        }
        let can_tell = self.settings.launch.running == Some(true) && !server.own.mute;
        let is_wanted = all.iter().any(|own| own.config.ip().is_none());
        let gossip = ask_if(can_tell && is_wanted, client.script(GOSSIP, &[&server.data_dir])).await;
        (server, member, peers(&gossip.and_then(|answer| answer.and_then(ScriptOutput::text).ok()).unwrap_or_default()))
    }

    /// Gives a server its name and addresses. The cluster tells those of a host that does not.
    fn place(&self, all: &[Self], server: &mut ConsulServer, member: &SerfMember, gossip: &[Peer]) {
        let Self { host, vars, config, settings } = self;
        let hostname = if config.data_dir.is_some() && self.is_whole() { settings.hostname.clone() } else { None };
        // Serf's snapshot has no Raft port, and does not tell servers from clients
        let there: Vec<&Peer> =
            gossip.iter().filter(|peer| host.is_called(&peer.ip) && peer.rpc_port.is_some()).collect();
        let guess = if let [only] = there[..] { &only.name } else { host.name };
        server.own.node_name =
            first([&vars.node_name, &config.node_name, &hostname, &member.name]).unwrap_or(guess.into());
        let peer = gossip.iter().find(|peer| peer.name == server.own.node_name);
        let own = first([&config.ip(), &member.addr]);
        let addresses = settings.addresses.iter().map(|address| &address.ip);
        let saved = addresses.clone().find(|ip| host.is_called(ip) && *ip != host.address).cloned();
        let ip = first([&vars.consul_address, &own, &peer.map(|peer| peer.ip.clone()), &saved]);
        let ip = ip.unwrap_or(host.ssh_address().into());
        let rpc = self.rpc_port().or(peer.and_then(|peer| peer.rpc_port.clone()));
        let serf = self.serf_port().or(peer.map(|peer| peer.serf_port.clone()));
        let rpc = rpc.or_else(|| all.iter().find_map(Self::rpc_port)).unwrap_or("8300".into());
        let serf = serf.or_else(|| all.iter().find_map(Self::serf_port)).unwrap_or("8301".into());
        server.rpc_address = vars.rpc_address.clone().unwrap_or_else(|| place(&ip, &rpc));
        server.own.serf_address = vars.serf_address.clone().unwrap_or_else(|| place(&ip, &serf));
        let is_guess = first([&vars.rpc_address, &vars.consul_address, &own]).is_none();
        server.own.rpc_places = if is_guess { addresses.map(|ip| place(ip, &rpc)).collect() } else { Vec::new() };
        server.own.rpc_places.push(server.rpc_address.clone());
        let port = self.rpc_port().or(member.tags.get("port").cloned());
        server.own_rpc_address =
            own.map(|ip| place(&ip, port.as_deref().unwrap_or(HostPort::split(&server.rpc_address).port)));
    }
}

async fn own<'a>((host, vars): &'a (InspectedHost<'a>, ConsulVars)) -> Own<'a> {
    let (settings, config) = host.settings(&sources(vars.consul_service.as_deref())).await;
    Own { host, vars, settings, config }
}

/// Servers of another datacenter than `datacenter`, or else than that of most, are outsiders.
pub(super) async fn read(
    hosts: &[(InspectedHost<'_>, ConsulVars)],
    params: &ConsulParams,
    checks: ConsulChecks,
    datacenter: Option<&str>,
) -> Vec<ConsulServer> {
    let all = join_all(hosts.iter().map(own).collect::<Vec<_>>()).await;
    let found = join_all(all.iter().map(|own| own.read(&all, params, checks)).collect::<Vec<_>>()).await;
    let gossip = found.iter().map(|(.., peers)| &peers[..]).find(|peers| !peers.is_empty()).unwrap_or_default();
    let sites = found.iter().filter_map(|(server, ..)| server.own.datacenter.as_ref());
    let is_named = |site: &str| datacenter.is_some_and(|named| named.eq_ignore_ascii_case(site));
    let main =
        sites.clone().rev().max_by_key(|site| (is_named(site), sites.clone().filter(|other| other == site).count()));
    let complete = |(own, (server, member, _)): (&Own<'_>, &(ConsulServer, SerfMember, Vec<Peer>))| {
        let mut server = server.clone();
        own.place(&all, &mut server, member, gossip);
        let other = server.own.datacenter.as_ref().filter(|site| Some(*site) != main);
        server.own.is_client &= other.is_none();
        server.own.outsider = other.map(|site| format!("of datacenter {site}")).or(server.own.outsider);
        let zone = &server.own.zone;
        server.own.shares_zone =
            zone.is_some() && found.iter().filter(|(other, ..)| other.own.zone == *zone).count() > 1;
        server
    };
    all.iter().zip(&found).map(complete).collect()
}
