//! Reads how etcd is set up on a host, and whether refloat may work on it.

use serde_json::{Value as Json, json};

use super::model::{Server, Setup, Vars};
use crate::examine::{self, Condition, Subject};
use crate::host::{Host, NoAnswer, Printed, Script, ask_if};
use crate::raft::compare::Profile;
use crate::system::Refusals;
use crate::words::{mentions, table};
use refloat_facts::certificate::Certificate;
use refloat_facts::launch::Launch;
use refloat_facts::settings::Settings;
use refloat_facts::volume::Volume;

const TOOLS: Script = Script { name: "tools.sh", text: include_str!("tools.sh") };
/// Words of processes that are no member. offline.sh starts the last.
pub(super) const NO_MEMBERS: [&str; 3] = ["grpc-proxy", "gateway start", "unix://refloat:"];
const KEYS: &str = "name initial_advertise_peer_urls listen_peer_urls advertise_client_urls listen_client_urls \
    quota_backend_bytes max_request_bytes heartbeat_interval election_timeout peer_cert_allowed_cn \
    peer_cert_allowed_hostname";
const SWITCHES: &str = "force_new_cluster client_cert_auth peer_client_cert_auth peer_auto_tls \
    peer_skip_client_san_verification experimental_peer_skip_client_san_verification";
const PATHS: &str = "data_dir wal_dir cert_file key_file trusted_ca_file peer_cert_file peer_key_file \
    peer_trusted_ca_file peer_client_cert_file peer_client_key_file";

/// The flag, the variable and the key in a file that give a setting.
pub(super) fn sources(name: &str) -> Json {
    let flag = name.replace('_', "-");
    let key = match flag.strip_prefix("peer-") {
        Some(rest) => format!("peer-transport-security.{rest}"),
        None if mentions(name, &["_file", "_auth"]) => format!("client-transport-security.{flag}"),
        None => flag.clone(),
    };
    json!([format!("-{flag}"), format!("$ETCD_{}", name.to_uppercase()), key])
}

pub(super) fn probe(service: Option<&str>, mut probe: Json) -> Json {
    (probe["program"], probe["service"]) = (json!("etcd"), json!(service));
    (probe["files"], probe["files_only"]) = (json!(["-config-file", "$ETCD_CONFIG_FILE"]), json!(true));
    probe
}

async fn ask(host: &Host<'_>, service: Option<&str>, keys: Json) -> Settings {
    host.fact(json!({ "settings": probe(service, keys) })).await
}

fn value(found: &Settings, name: &str) -> Option<String> {
    let value = found.values.get(name).filter(|it| !it.is_null() && found.error.is_none())?;
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    Some(if name.ends_with("_urls") { text.split_whitespace().collect() } else { text })
}

/// The volumes of its data and its WAL as one, with the faults of both.
async fn volume(host: &Host<'_>, member: &str, wal: &str, user: &str) -> Volume {
    let mut all = examine::volume(host, member, Some(user)).await;
    if let Some(wal) = ask_if(!wal.is_empty(), examine::volume(host, wal, Some(user))).await {
        (all.error, all.denied) = (all.error.or(wal.error), all.denied.or(wal.denied));
        (all.unmounted, all.broken_link) = (all.unmounted.or(wal.unmounted), all.broken_link.or(wal.broken_link));
        (all.full, all.free_bytes) = (all.full.max(wal.full), all.free_bytes.min(wal.free_bytes));
        all.writable = all.writable.min(wal.writable);
    }
    all
}

/// The reason against its service. Of several, it must be the only one that runs, or else that is enabled.
async fn unfit(host: &Host<'_>, found @ Settings { launch, .. }: &Settings, wanted: Option<&str>) -> Option<String> {
    let (runs, keeper, service) =
        (launch.running == Some(true), launch.supervisor.as_deref(), launch.service.as_deref());
    let unread = |why: &String| format!("its settings cannot be read: {why}");
    if let Some(why) = &launch.error {
        return Some(unread(why));
    } else if launch.container.is_some() && keeper != Some("kubelet") {
        return Some("it runs in a container, or in a pod of a kubelet".into());
    } else if runs && !matches!(keeper, Some("systemd" | "runit" | "openrc" | "kubelet")) {
        let (keeper, pid) = (keeper.or(launch.parent.as_deref()).unwrap_or("no service"), launch.pid.unwrap_or(0));
        return Some(format!("{keeper} is in charge of its process {pid}, and not systemd or runit"));
    } else if launch.found != Some(true) || wanted.is_some_and(|it| Some(it.trim_end_matches(".service")) != service) {
        let (name, way) = (wanted.unwrap_or("etcd"), "install or unmask it, or set etcd_service");
        return Some(format!("it has no service {name} of systemd or runit that starts etcd: {way}"));
    }
    for name in launch.others.iter().chain(&launch.service).filter(|_| wanted.is_none() && !launch.others.is_empty()) {
        let is_on =
            host.service(name).await.map(|it| if runs { it.state == "running" } else { it.enabled == Some(true) });
        if name.is_empty() || matches!(is_on, Err(NoAnswer::Unknown(_))) || is_on == Ok(service != Some(name)) {
            return Some("it has several members: name the service of one as etcd_service in the inventory".into());
        }
    }
    if let Some(why) = &found.error {
        let late = "its service works out its settings when it starts: start it, and try again";
        return Some(if why.contains("only worked out") { late.into() } else { unread(why) });
    }
    let next = ask(host, service, json!({ "next_start": true, "switches": { "force": sources("force_new_cluster") } }));
    let next = ask_if(runs && service.is_some(), next).await.filter(|next| next.error.is_none());
    let forces = next.map_or(value(found, "force_new_cluster"), |next| value(&next, "force"))? == "true";
    forces
        .then(|| "its settings have force-new-cluster, which splits a cluster at the next start: take that out".into())
}

/// The outputs on how a client on the host gets in.
async fn client(host: &Host<'_>, vars: &Vars, found: &Settings, advertised: &str) -> Json {
    let get = |name: &str| value(found, name);
    let read = |file: Option<String>| ask_if(file.is_some(), host.fact::<Certificate>(json!({ "certificate": file })));
    let (file, own) = (get("cert_file"), read(get("cert_file")).await.unwrap_or_default());
    let listens = get("listen_client_urls").unwrap_or("http://localhost:2379".into());
    let listens = listens.replace("//0.0.0.0:", "//127.0.0.1:").replace("//[::]:", "//[::1]:");
    // the certificate may be made for the advertised name alone
    let fits =
        |url: &str| own.names.iter().flatten().any(|it| url.replace(['[', ']'], "").contains(&format!("//{it}:")));
    let local = listens.split(',').filter(|url| url.starts_with("http:") || file.is_none() || fits(url)).min();
    let is_asked = get("trusted_ca_file").is_some() || get("client_cert_auth").is_some_and(|it| it == "true");
    let kinds: &[&str] = if own.for_clients == Some(false) { &["peer_client_", "peer_"] } else { &[""] };
    let shown = |name: &str| kinds.iter().find_map(|kind| get(&format!("{kind}{name}"))).filter(|_| is_asked);
    let (cert, key) = (vars.etcd_cert.clone().or(shown("cert_file")), vars.etcd_key.clone().or(shown("key_file")));
    let user = read(cert.clone()).await.and_then(|it| it.common_name);
    let url = vars.client_url.as_deref().or(local.or(advertised.split(',').next()).filter(|_| host.is_up()));
    json!({ "client_url": url, "ca": vars.etcd_ca.clone().or(file), "cert": cert, "key": key, "cert_user": user })
}

/// `before` has the outputs of an earlier inspection, since a stopped service may not be found again.
pub(super) async fn read(host: &Host<'_>, vars: &Vars, before: &Json) -> Server {
    let earlier = |name: &str| before[name].as_str().filter(|it| !it.is_empty()).map(str::to_owned);
    let wanted = earlier("service").or(vars.etcd_service.clone());
    let all = |names: &str| names.split(' ').map(|name| (name, sources(name))).collect::<Json>();
    let probe = json!({ "except": NO_MEMBERS, "keys": all(KEYS), "switches": all(SWITCHES), "paths": all(PATHS) });
    let found = &ask(host, wanted.as_deref(), probe).await;
    let launch = if found.launch.error.is_none() { &found.launch } else { &Launch::default() };
    let (is_read, is_static) = (found.error.is_none(), launch.supervisor.as_deref() == Some("kubelet"));
    let or = |name: &str, default: &str| value(found, name).unwrap_or(default.to_owned());
    let local = |port: u16| if host.is_up() { format!("http://localhost:{port}") } else { String::new() };
    let folder =
        format!("{}/{}.etcd", launch.folder.as_deref().unwrap_or(""), or("name", "default")).replace("//", "/");
    let peer_url = format!("http://{}:2380", if is_read { "localhost" } else { host.ssh_address() });
    let quota = or("quota_backend_bytes", "0").parse().ok().filter(|bytes| is_read && *bytes >= 0);
    let data_dir = earlier("data_dir").or(vars.etcd_data.clone());
    let mut own = Setup {
        service: launch.service.clone().or(wanted.clone()).unwrap_or_default(),
        name: vars.etcd_name.clone().unwrap_or(or("name", if is_read { "default" } else { host.name })),
        data_dir: data_dir.unwrap_or(or("data_dir", if is_read { &folder } else { "" })),
        wal_dir: or("wal_dir", ""),
        quota: quota.map_or(-1, |bytes| if bytes == 0 { 2 << 30 } else { bytes }),
        peer_url: vars.peer_url.clone().unwrap_or(or("initial_advertise_peer_urls", &peer_url)),
        listens: or("listen_peer_urls", &local(2380)),
        advertised: or("advertise_client_urls", &local(2379)),
        ..Setup::default()
    };
    let user = launch.user.clone().unwrap_or(if launch.found.is_some() { "root" } else { "etcd" }.into());
    let (store, certs) = (format!("{}/member", own.data_dir), [or("cert_file", ""), or("peer_cert_file", "")]);
    let pod =
        launch.pid.map(|pid| pid.to_string()).or(launch.service.clone()).filter(|_| is_static).unwrap_or_default();
    let args = [launch.program.as_deref().filter(|_| launch.container.is_none() || is_static).unwrap_or(""), &pod];
    let files = certs.each_ref().map(|file| Some(file.as_str()).filter(|it| !it.is_empty()));
    let (tools, unfit) = (host.script(TOOLS, &args), unfit(host, found, wanted.as_deref()));
    let volume = ask_if(is_read && launch.found == Some(true), volume(host, &store, &own.wal_dir, &user));
    let (tools, unfit, volume, client, expired) =
        tokio::join!(tools, unfit, volume, client(host, vars, found, &own.advertised), examine::expired(host, &files));
    let proxy = host.fact::<Launch>(json!({ "launch": { "program": ["etcd grpc-proxy", "etcd gateway"] } }));
    let proxy = ask_if(launch.found == Some(false), proxy).await.is_some_and(|it| it.found == Some(true));
    let (tools, volume) = (tools.and_then(Printed::text), volume.unwrap_or_default());
    let tool =
        |name: &str| tools.as_ref().ok()?.lines().find_map(|it| it.strip_prefix(name)).filter(|it| !it.is_empty());
    let unmounted = " is not mounted, and may have its data: mount it, or take it out of fstab or its mount unit";
    let link = " is a link to nothing, and may lead to its data: repair it, or delete it";
    let unknown = tools.as_ref().err().filter(|_| host.is_up()).map(|why| format!("its programs are unknown: {why}"));
    let image =
        if is_static { ", and `ctr` does not find its image: put etcd, etcdctl and etcdutl in PATH" } else { "" };
    let problems = [
        tool("manifest=")
            .filter(|_| !is_static)
            .map(|file| format!("the kubelet runs it as a static pod, from {file}")),
        unknown.clone().or(unfit),
        volume.error.as_ref().map(|why| format!("its volume cannot be read: {why}")),
        volume.unmounted.clone().map(|path| path + unmounted).or(volume.broken_link.clone().map(|path| path + link)),
        tool("version=").is_none().then(|| format!("etcd or etcdctl is not installed{image}")),
    ];
    (own.problem, own.expired) = (problems.into_iter().flatten().find(|_| host.is_up()), expired);
    (own.client, own.free_bytes) = (client, volume.free_bytes.filter(|_| volume.full != Some(true)).unwrap_or(0));
    let joins =
        |name: &&String| mentions(name, &["peer_", "_bytes", "heartbeat", "election"]) && !name.contains("initial");
    let flag = |name: &String| Some(format!("--{}={}", name.replace('_', "-"), value(found, name)?));
    let (running, Launch { pid, age_seconds, log, .. }) = (launch.running == Some(true), launch.clone());
    own.settings = json!({
        "certificates": certs, "proxy": proxy, "running": running, "user": user, "unknown": unknown,
        "kept": own.problem.as_ref().is_some_and(|why| mentions(why, &["kubelet", "is in charge"])),
        "version": tool("version=").filter(|_| own.problem.is_none()), "path": tool("path="),
        "program": if is_static { tool("program=") } else { launch.program.as_deref() }.unwrap_or("etcd"),
        "addresses": found.addresses.iter().filter(|_| is_read).map(|it| &it.ip).collect::<Vec<_>>(),
        "peer_flags": found.values.keys().filter(joins).filter_map(flag).collect::<Vec<_>>().join("|"),
        "log": log.as_deref().unwrap_or(""), "volume": volume,
    });
    // no probe names the scripts and files of variables, so their usual places stand in
    let settings = [&found.files[..], &["/etc/default/etcd".into(), "/etc/etcd".into()]].concat();
    let mut subject = Subject { log, user, store, settings, running, pid, age_seconds, volume, ..Subject::default() };
    (subject.service, subject.data_dir, subject.installed) = (own.service.clone(), own.data_dir.clone(), true);
    let [cert, ca] = ["peer_cert_file", "peer_trusted_ca_file"].map(|name| value(found, name));
    let profile = Profile { cert, ca, ..Profile::default() };
    Server { own, subject, profile, reading: Condition::default().reading(host.name), ..Server::default() }
}

/// The table of `etcd/server`.
pub(super) fn overview(all: &[Server], refuse: &mut Refusals) -> Json {
    let row = |Server { own, subject, reading, .. }: &Server| {
        let [version, url, unknown] =
            [&own.settings["version"], &own.client["client_url"], &own.settings["unknown"]].map(Json::as_str);
        refuse.0.extend(unknown.map(|why| format!("{}: {why}", reading.name)));
        let state = version.map(|it| format!("{it} {}", if subject.running { "runs" } else { "is stopped" }));
        let (state, url) = (own.problem.clone().or(state).unwrap_or("no answer".into()), url.unwrap_or("").into());
        [&reading.name, &own.name, &own.service, &subject.user, &own.data_dir, &own.peer_url, &url, &state]
            .map(Clone::clone)
    };
    json!({ "table": table(["host", "member", "service", "user", "data", "peers", "clients", "etcd"], all.iter().map(row)) })
}
