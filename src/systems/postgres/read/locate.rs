//! Finds the cluster of a host, and the program that is in charge of it.

use super::ask::ScriptLines;
use super::hints;
use super::patroni::{PatroniAnswers, PatroniMember};
use crate::address::place;
use crate::fact::LastExitOf;
use crate::host::{InspectedHost, ask_if};
use crate::postgres::model::{HintSource, PatroniApi, PatroniReading, PostgresManager, PostgresServer, ServerHint};
use crate::postgres::words::sentences;
use crate::settings::SettingSources;
use crate::text::mentions;
use refloat_base::address::HostPort;
use refloat_facts::settings::FoundSettings;

crate::settings! {
    /// The arguments of a unit. `pg_ctl` passes `options` on.
    pub struct PostgresUnitKeys {
        folder: Option<String> = paths ["-D", "--pgdata", "$PGDATA"],
        file: Option<String> = paths ["-c config_file", "--config_file", "--config-file"],
        port: Option<String> = keys ["-p", "-c port", "--port"],
        pgport: Option<String> = keys "$PGPORT",
        options: String = keys "-o",
    }
}

crate::settings! {
    struct PatroniKeys {
        data: Option<String> = paths ["$PATRONI_POSTGRESQL_DATA_DIR", "postgresql.data_dir"],
        settings: Option<String> = paths ["$PATRONI_POSTGRESQL_CONFIG_DIR", "postgresql.config_dir"],
        bin: Option<String> = paths ["$PATRONI_POSTGRESQL_BIN_DIR", "postgresql.bin_dir"],
        log: Option<String> = paths ["$PATRONI_LOG_DIR", "log.dir"],
        api: Option<String> = keys ["$PATRONI_RESTAPI_LISTEN", "restapi.listen"],
        scope: String = keys ["$PATRONI_SCOPE", "scope"],
        name: String = keys ["$PATRONI_NAME", "name"],
        nofailover: Option<String> = keys "tags.nofailover",
        api_certificate: Option<String> = paths ["$PATRONI_RESTAPI_CERTFILE", "restapi.certfile"],
        api_key: Option<String> = paths ["$PATRONI_RESTAPI_KEYFILE", "restapi.keyfile"],
        verify_client: String = keys ["$PATRONI_RESTAPI_VERIFY_CLIENT", "restapi.verify_client"],
        client_certificate: Option<String> = paths ["$PATRONI_CTL_CERTFILE", "ctl.certfile"],
        client_key: Option<String> = paths ["$PATRONI_CTL_KEYFILE", "ctl.keyfile"],
        consul: Option<String> = keys ["$PATRONI_CONSUL_HOST", "$PATRONI_CONSUL_URL", "consul.host", "consul.url"],
        etcd: Vec<String> = lists [
            "$PATRONI_ETCD3_HOSTS", "$PATRONI_ETCD3_HOST", "$PATRONI_ETCD3_URL",
            "$PATRONI_ETCD_HOSTS", "$PATRONI_ETCD_HOST", "$PATRONI_ETCD_URL",
            "etcd3.hosts", "etcd3.host", "etcd3.url", "etcd.hosts", "etcd.host", "etcd.url"
        ],
        etcd_elsewhere: Option<String> = keys [
            "$PATRONI_ETCD3_PROXY", "$PATRONI_ETCD3_SRV", "$PATRONI_ETCD_PROXY", "$PATRONI_ETCD_SRV",
            "etcd3.proxy", "etcd3.srv", "etcd.proxy", "etcd.srv"
        ],
    }
}

pub fn folder(path: Option<&String>) -> Option<String> {
    Some(path?.rsplit_once('/')?.0.to_owned())
}

/// Takes a cluster of Debian, or else that of the unit. Returns the unit's arguments if they count.
pub fn cluster(
    server: &mut PostgresServer,
    host: &ScriptLines,
    (settings, mut unit): (FoundSettings, PostgresUnitKeys),
    name: &str,
) -> Option<PostgresUnitKeys> {
    let launch = settings.launch;
    let named = server.given.pg_service.clone().unwrap_or_default();
    let several = named.is_empty() && !launch.others.is_empty();
    let named = named.trim_end_matches(".service");
    let unclear = settings.error.or(several.then(|| "several units start PostgreSQL: set pg_service".into()));
    let passed = unit.options.split(' ').rfind(|word| mentions(word, &["config_file=/", "config-file=/"]));
    unit.file = unit.file.or(passed.and_then(|word| word.rsplit('=').next()).map(Into::into));
    unit.port = unit.port.filter(|port| port.parse::<u16>().is_ok());
    let fields = [&launch.service, &launch.program, &unit.folder, &unit.file, &launch.user, &unit.port, &unit.pgport];
    let fields = fields.map(|field| if unclear.is_none() { field.clone().unwrap_or_default() } else { String::new() });
    server.launch = fields.iter().chain(&unclear).cloned().collect::<Vec<_>>().join("|");
    let [service, program, home, file, user, ..] = fields;
    // `postgresql` is Red Hat's real unit, or the group of Debian's
    let may_be_debian = matches!(named, "" | "postgresql") || named.starts_with("postgresql@");
    let is_red_hat = named == "postgresql" && service == named && !home.is_empty();
    if may_be_debian && !is_red_hat && debian(server, host, named, name).is_some() {
        return None;
    }
    let starts_cluster = !(program.is_empty() || home.is_empty() && file.is_empty());
    if starts_cluster && (named.is_empty() || named == service) {
        server.unit = service;
        server.user = user;
        server.bin = folder(Some(&program));
        server.home = unit.folder.take().or(folder(Some(&file)));
        server.conf = unit.file.take().or(Some(format!("{home}/postgresql.conf")));
        return Some(unit);
    }
    let needs_unit = !(may_be_debian && host.has("debian", "yes"));
    let problems = sentences! {
        needs_unit && unclear.is_some() => "{}", unclear.unwrap_or_default();
        needs_unit && !named.is_empty() => "the unit {named} names no programs and folder of PostgreSQL";
        !host.all("pid").is_empty() =>
            "PostgreSQL runs, but as no cluster in /etc/postgresql, and by no known unit: set pg_service";
    };
    server.present = launch.found == Some(true) && !problems.is_empty();
    server.problem.extend(problems.into_iter().next());
    None
}

/// Chooses among Debian's clusters. One that lets other hosts replicate counts more than the package's `main`.
fn debian(server: &mut PostgresServer, host: &ScriptLines, named: &str, name: &str) -> Option<()> {
    let unit = |id: &String| format!("postgresql@{}", id.replace('/', "-"));
    let port = server.port;
    let modes = |id: &str| host.all(&format!("{id} start"));
    let is_called = |id: &str, name: &str| id.ends_with(&format!("/{name}"));
    let rank = |id: &String| {
        let starts = modes(id).iter().any(|mode| mode.trim().starts_with("auto") || mode.contains("was auto"));
        let has_port = host.get(&format!("{id} port")) == Some(port);
        (has_port, name != "main" && is_called(id, name), host.has("replicated", id), is_called(id, "main"), starts)
    };
    let mut others = host.all("cluster");
    others.retain(|id| !named.contains('@') || unit(id) == named);
    others.sort_by_key(rank);
    let id = others.pop()?;
    // with one cluster, `name` may be any name for the lock
    let is_open = !others.is_empty() && !rank(&id).0;
    let problems = sentences! {
        is_open && name != "main" && !is_called(&id, name) => "none of its clusters is called {name}";
        is_open && port > 0 => "none of its clusters has the port {port}";
        others.last().map(rank) == Some(rank(&id)) =>
            "it has several clusters: name one with -p cluster, or set pg_service";
    };
    server.problem.extend(problems.into_iter().next());
    server.other_units = others.iter().filter(|id| host.has("replicated", id)).map(unit).collect();
    server.disabled = modes(&id).iter().any(|mode| mode.trim().starts_with("disabled"));
    server.unit = unit(&id);
    server.bin = Some(format!("/usr/lib/postgresql/{}/bin", folder(Some(&id))?));
    let path = |file| Some(format!("/etc/postgresql/{id}{file}"));
    [server.home, server.conf, server.start_conf] = ["", "/postgresql.conf", "/start.conf"].map(path);
    Some(())
}

impl PatroniKeys {
    fn api(&self) -> Option<PatroniApi> {
        let HostPort { host: address, port } = HostPort::split(self.api.as_ref()?);
        let address = if matches!(address, "" | "*" | "0.0.0.0" | "::") { "localhost" } else { address };
        let url = format!("http{}://{}", if self.api_certificate.is_some() { "s" } else { "" }, place(address, port));
        let (cert, key) = match self.client_certificate {
            _ if !self.verify_client.eq_ignore_ascii_case("required") => (None, None),
            Some(_) => (self.client_certificate.clone(), self.client_key.clone()),
            None => (self.api_certificate.clone(), self.api_key.clone()),
        };
        Some(PatroniApi { url, cert, key })
    }

    /// The kind of its store; empty if refloat cannot diagnose that.
    fn store(&self) -> &'static str {
        let has_etcd = !self.etcd.is_empty() || self.etcd_elsewhere.is_some();
        if has_etcd { "etcd" } else { self.consul.as_ref().map_or("", |_| "consul") }
    }

    /// The hosts of its etcd. A variable may have a list in YAML, and each place may be a URL.
    fn etcd_hosts(&self) -> impl Iterator<Item = &str> {
        let places = self.etcd.iter().flat_map(|list| list.split([',', ' ', '\'', '"']));
        let places = places.filter(|place| !matches!(*place, "" | "[" | "]"));
        places.map(|place| HostPort::split(place.rsplit("://").next().unwrap_or(place).trim_end_matches('/')).host)
    }
}

/// Takes the cluster that Patroni's settings name, if there is one.
pub async fn patroni(
    host: &InspectedHost<'_>,
    server: &mut PostgresServer,
    machine: &ScriptLines,
    only_names: bool,
) -> Option<()> {
    let file: String = machine.get("patroni")?;
    let (found, keys) = host
        .settings::<PatroniKeys>(&SettingSources {
            program: &["patroni"],
            default_files: vec![file.clone()],
            ..SettingSources::default()
        })
        .await;
    let unit = found.launch.service.unwrap_or("patroni".into());
    let log = host.fact(LastExitOf { service: &unit, log: keys.log.as_deref() });
    let runs = found.launch.running == Some(true) || machine.has("program", "patroni");
    let api = keys.api().unwrap_or_default();
    let answers = ask_if(runs && keys.api.is_some(), PatroniAnswers::ask(host, &api, only_names));
    let (log, answers) = tokio::join!(ask_if(runs, log), answers);
    let shows_log = log.as_ref().is_some_and(|log| log.error.is_none());
    let log = log.unwrap_or_default();
    let answers = answers.unwrap_or_default();
    let status = answers.status.as_ref();
    server.manager_stopped = !runs && found.launch.running.is_some();
    server.manager_paused = status.is_some_and(|status| status.pause);
    let hint = |member: &PatroniMember| {
        Some(ServerHint { name: member.name.clone()?, ..hints::at(HintSource::Patroni, member.host.as_ref()?) })
    };
    server.hints = answers.members.iter().flatten().filter_map(hint).collect();
    // a store that runs on this server is likely to run on the others
    let store = keys.etcd_hosts().collect::<Vec<_>>();
    if store.iter().any(|address| server.own.iter().any(|own| own == address)) {
        server.hints.extend(store.into_iter().map(|address| hints::at(HintSource::Store, address)));
    }
    let store_refusal = answers.store_refusal(&log.groups);
    let waits = store_refusal.is_some() || answers.has_lost_store(machine.get("now"), &log.lines);
    server.waits_for = waits.then(|| keys.store().into());
    let reasons =
        ["exceeds maximum replication lag", "not allowed to promote", "is behind last known cluster timeline"];
    let passed_over = log.lines.iter().rev().take(20).find(|line| mentions(line, &reasons));
    server.patroni = Some(PatroniReading {
        settings: file,
        ctl: machine.get("patronictl").unwrap_or("patronictl".into()),
        scope: keys.scope,
        rules: answers.rules(&keys.name, keys.nofailover),
        other_leader: answers.other_leader(&keys.name, &api),
        name: keys.name,
        answers: status.is_some(),
        is_unlocked: status.is_some_and(|status| status.cluster_unlocked),
        leader: answers.leader().and_then(|leader| leader.name.clone()),
        is_copying: status.is_some_and(|status| status.state == "creating replica"),
        passed_over: passed_over.map(|line| line.rsplit("INFO: ").next().unwrap_or(line).to_owned()),
        errors: log.groups,
        exit: None,
        store_refusal,
        shows_log,
    });
    let Some(data) = keys.data else {
        server.patroni = None;
        return None;
    };
    let program = keys.bin.as_ref().map(|bin| format!("{bin}/postgres")).unwrap_or_default();
    let conf = format!("{}/postgresql.conf", keys.settings.as_ref().unwrap_or(&data));
    server.launch = format!("patroni:{unit}|{program}|{data}|{conf}");
    server.unit = unit;
    server.bin = keys.bin;
    server.home = Some(data);
    server.conf = Some(conf);
    Some(())
}

/// The program that is in charge of PostgreSQL, if that is not its own unit.
pub fn manager(server: &PostgresServer, host: &ScriptLines, files: &ScriptLines) -> Option<PostgresManager> {
    let process = if server.conf.is_some() { files } else { host };
    let has = |file| files.has("has", file);
    let group = process.text("cgroup");
    let unit = group.rsplit('/').next().and_then(|last| last.strip_suffix(".service"));
    let is_other_unit = unit.is_some_and(|unit| unit != server.unit && unit != "cron" && !unit.starts_with("ssh"));
    let in_container = mentions(&group, &["docker", "libpod", "kubepods"]) && process.has("namespace", "other");
    let all = [
        (!host.all("patroni").is_empty(), PostgresManager::Patroni),
        (has("patroni.dynamic.json"), PostgresManager::PatroniFile(files.text("data"))),
        (host.has("program", "repmgrd"), PostgresManager::Repmgr),
        (host.has("program", "pg_autoctl") || has("postgresql-auto-failover.conf"), PostgresManager::AutoFailover),
        (has("recovery.signal") && !has("standby.signal"), PostgresManager::Restore),
        (unit == Some("pacemaker"), PostgresManager::Pacemaker),
        (is_other_unit, PostgresManager::Unit(unit.unwrap_or_default().into())),
        (unit.is_none() && in_container, PostgresManager::Container),
    ];
    all.into_iter().find_map(|(holds, manager)| holds.then_some(manager))
}
