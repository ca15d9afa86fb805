//! Reads one server, running or stopped.

use std::pin::pin;
use std::time::Duration;

use serde_json::{Map, Value as Json, json};

use super::ask::{BLOCKED, CRASHES, FILES, HOST, LIVE, LOGIN, REPMGR, ScriptLines, UNBOUND, ask};
use super::{hints, locate, log, patroni, start, wal};
use crate::cause::Cause;
use crate::examine::{self, ApiState, ExaminedServer, ProductObservations, ServerSigns};
use crate::host::{HostAnswer, InspectedHost, ask_if, typed};
use crate::postgres::inputs::PostgresParams;
use crate::postgres::model::{PostgresManager, PostgresRole, PostgresServer};
use crate::settings::SettingSources;
use crate::text::{distinct, mentions};
use crate::trouble::with_limits;
use refloat_facts::LogState;
use refloat_facts::last_exit::LastExit;
use refloat_quorum::ProcessState;

/// The settings that name servers. Each setting costs a start of `postgres`.
const NAMING: &str = "cluster_name primary_slot_name synchronous_standby_names refloat.synchronous_standby_names";
const SETTINGS: &str = "port unix_socket_directories listen_addresses ssl ssl_cert_file logging_collector \
    log_directory recovery_min_apply_delay default_transaction_read_only";
/// A standby pauses if it has one of these lower than its primary.
pub const LIMITS: &str =
    "max_connections max_worker_processes max_wal_senders max_prepared_transactions max_locks_per_transaction";

/// With `only_names`, it reads neither the WAL nor the condition.
pub async fn read(
    host: &InspectedHost<'_>,
    server: &mut PostgresServer,
    params: &PostgresParams,
    only_names: bool,
) -> HostAnswer<()> {
    let unit = SettingSources {
        service: server.given.pg_service.clone(),
        program: &["postgres", "postmaster", "pg_ctl"],
        next_start: true,
        ..SettingSources::default()
    };
    let (machine, unit) = tokio::join!(ask(host, server, HOST, &[]), host.settings(&unit));
    let machine = machine?;
    let name = params.cluster.as_deref().unwrap_or("main");
    server.addresses = distinct([&server.addresses[..], &machine.all("address")].concat());
    server.own = machine.all("address");
    let by_patroni = locate::patroni(host, server, &machine, only_names).await.is_some();
    let unit = if by_patroni { None } else { locate::cluster(server, &machine, unit, name) }.unwrap_or_default();
    server.present |= server.conf.is_some() || ["pid", "patroni"].iter().any(|key| !machine.all(key).is_empty());
    let is_found = server.conf.is_some() && server.problem.is_empty();
    let names = format!("{NAMING} {}", if only_names { "" } else { SETTINGS });
    let env = [("FORCED", unit.port.as_deref()), ("PGPORT", unit.pgport.as_deref()), ("SETTINGS", Some(&names))];
    let mut files =
        ask_if(is_found, ask(&host.with_env(&env), server, FILES, &[])).await.transpose()?.unwrap_or_default();
    if let Some(manager) = locate::manager(server, &machine, &files) {
        server.manager = manager.to_string();
        server.manages_for_good =
            !matches!(manager, PostgresManager::Restore | PostgresManager::Unit(_) | PostgresManager::PatroniFile(_));
        server.hidden = !by_patroni && manager != PostgresManager::Repmgr;
    }
    if let needs @ [.., last] = &files.all("needs")[..] {
        let hint = if last == "pg_waldump" { ". Red Hat has pg_waldump in postgresql-contrib" } else { "" };
        server.problem = format!("{} lacks {}: install that{hint}", files.text("bin"), needs.join(" "));
    }
    if !is_found || !server.problem.is_empty() {
        server.role = PostgresRole::Absent;
        return Ok(());
    }
    let runs = files.get::<u32>("pid").is_some();
    // a primary that stops waits a minute for a standby that is cut off
    server.running = runs && !files.has("ActiveState", "deactivating");
    server.user = files.text("user");
    server.data = files.text("data");
    server.bin = files.get("bin");
    server.lacks = files.all("lacks");
    server.kept_wal = files.all("kept_wal");
    let open_port = if runs { files.get("open_port") } else { None };
    server.port = open_port.or(files.get("port")).or(server.given.pg_port).unwrap_or(5432);
    let sockets = if runs { files.get::<String>("open_socket") } else { None };
    let sockets = sockets.or(files.get("unix_socket_directories"));
    server.socket = sockets.as_deref().unwrap_or("localhost").split(',').next().map(Into::into);
    server.version = files.get("version").unwrap_or(0);
    server.manager_paused |= by_patroni && files.has("patroni", "paused");
    if let Some(patroni) = &mut server.patroni {
        patroni.rules.settings_age = files.seconds_since("written");
    }
    // each of these may wait, so they do it together
    let host = &host.with_env(&[("ONLY_NAMES", only_names.then_some("yes"))]);
    let (live, upstream, volume) = tokio::join!(
        ask_if(runs, live(host, server, if only_names { None } else { files.get("pid") })),
        ask_if(files.has("has", "standby.signal"), ask(host, server, LOGIN, &["upstream"])),
        ask_if(!only_names, examine::volume(host, &server.data, Some(&server.user))),
    );
    let (live, blocked) = live.transpose()?.unwrap_or_default();
    if only_names {
        server.role = role(server, &files, &live, runs);
        server.system = files.text("Database system identifier");
    } else {
        copy(host, server, &files, &live, runs).await?;
    }
    let login = match upstream {
        _ if server.role == PostgresRole::Primary => ask(host, server, LOGIN, &["name"]).await?,
        Some(login) => login?,
        None => ask(host, server, LOGIN, &["upstream"]).await?,
    };
    answers(server, &files, &live)?;
    server.stalled |= server.hung && blocked;
    let leads = server.answers && server.role == PostgresRole::Primary;
    if !only_names && leads && files.has("has", "repmgr") {
        let records = ask(host, server, REPMGR, &[]).await.unwrap_or_default().all("record");
        server.repmgr = records.iter().filter_map(|record| serde_json::from_str(record).ok()).collect();
    }
    if !only_names && !server.answers && matches!(server.role, PostgresRole::Standby | PostgresRole::Fenced) {
        let ScriptLines(more) = ask(&host.with_env(&[("SETTINGS", Some(LIMITS))]), server, FILES, &[]).await?;
        files.0.extend(more.lines().filter(|line| line.starts_with("max_")).flat_map(|line| ["\n", line]));
    }
    settings(server, &files, &live, &login);
    let listens = live.text("listen_addresses");
    let names: Vec<&str> = listens.split(',').map(str::trim).filter(|at| !is_local(at)).collect();
    if !only_names && !names.is_empty() && !names.iter().any(|at| matches!(*at, "*" | "0.0.0.0" | "::")) {
        server.unbound = ask(host, server, UNBOUND, &names).await.unwrap_or_default().all("unbound");
    }
    hints::collect(server, &machine, &files, &live, &login);
    if let Some(volume) = volume {
        condition(
            host,
            server,
            &files,
            ExaminedServer { volume, installed: true, needs_bytes: 16 << 20, ..ExaminedServer::default() },
        )
        .await;
        server.start = start::progress(host, server, &files).await;
        patroni::ask_leader(host, server).await;
    }
    Ok(())
}

/// Asks a server that runs. While an answer is late, it also finds out whether this process waits for its disk.
async fn live(
    host: &InspectedHost<'_>,
    server: &PostgresServer,
    pid: Option<String>,
) -> HostAnswer<(ScriptLines, bool)> {
    let mut answer = pin!(ask(host, server, LIVE, &[]));
    tokio::select! {
        biased;
        lines = &mut answer => return Ok((lines?, false)),
        () = async { tokio::time::sleep(Duration::from_millis(500)).await }, if pid.is_some() => {}
    }
    let process = [pid.as_deref().unwrap_or_default(), &server.data];
    let (lines, blocked) = tokio::join!(answer, ask(host, server, BLOCKED, &process));
    Ok((lines?, blocked.is_ok_and(|said| said.0 == "true")))
}

fn control_flaw(files: &ScriptLines) -> wal::CopyFlaw {
    let silent =
        files.all("Database system identifier").is_empty().then(|| "pg_controldata names no cluster".to_owned());
    let error = files.get("control_error").or(silent)?;
    let bin = files.text("bin");
    let corrupt = ["CRC", "byte order", "segment size", "\": read ", "pg_control\" for reading: No such file"];
    Some(match files.get::<String>("made_by").filter(|version| !files.has("version", version)) {
        _ if !mentions(&error, &corrupt) => (PostgresRole::Unknown, error),
        Some(other) => {
            (PostgresRole::Unknown, format!("the data is of PostgreSQL {other}, and {bin} has another version"))
        }
        None => (PostgresRole::Damaged, error),
    })
}

fn role(server: &PostgresServer, files: &ScriptLines, live: &ScriptLines, runs: bool) -> PostgresRole {
    let has = |file| files.has("has", file);
    let recovers = mentions(&files.text("Database cluster state"), &["archive recovery", "in recovery"]);
    match live.get::<char>("recovery") {
        Some('t') => PostgresRole::Standby,
        None if !has("base") && !has("global") => PostgresRole::Blank,
        None if has("standby.signal") && (runs || has("backup_label") || recovers) => PostgresRole::Standby,
        None if has("standby.signal") || server.disabled && !runs => PostgresRole::Fenced,
        _ => PostgresRole::Primary,
    }
}

/// Sets the role, and reads the WAL.
async fn copy(
    host: &InspectedHost<'_>,
    server: &mut PostgresServer,
    files: &ScriptLines,
    live: &ScriptLines,
    runs: bool,
) -> HostAnswer<()> {
    let has = |file| files.has("has", file);
    let signal = has("standby.signal");
    let label = has("backup_label");
    let is_blank = !has("base") && !has("global");
    let unsound = files.all("unsound").pop().map(|place| format!("PostgreSQL cannot read its settings: {place}"));
    let asked = live.get::<char>("recovery");
    let mut flaw = control_flaw(files);
    if asked.is_none() && is_blank {
        // the settings may name another folder
        let may_be_elsewhere = has("settings") && locate::folder(server.conf.as_ref()).as_ref() == Some(&server.data);
        flaw = if may_be_elsewhere { unsound.clone().map(|why| (PostgresRole::Unknown, why)) } else { None };
    } else if asked.is_none() && (has(".rewinding") || label && !signal && !runs) {
        flaw.get_or_insert((PostgresRole::Damaged, "a copy or a rewind was interrupted".to_owned()));
    }
    let role = role(server, files, live, runs);
    let reads = flaw.is_none() && role != PostgresRole::Blank;
    server.role = role;
    match if reads { wal::read(host, server, files, live).await? } else { flaw } {
        Some((_, why)) if runs && (reads || asked.is_some()) => server.problem = why,
        Some((PostgresRole::Damaged, why)) => (server.role, server.why) = (PostgresRole::Damaged, why),
        Some((role, why)) => {
            server.role = role;
            server.problem = if runs { why.clone() } else { String::new() };
            server.unread = why;
        }
        None => server.problem.extend(if reads { unsound } else { None }),
    }
    server.was_primary = server.role == PostgresRole::Primary;
    Ok(())
}

fn answers(server: &mut PostgresServer, files: &ScriptLines, live: &ScriptLines) -> HostAnswer<()> {
    server.read_only = files.has("default_transaction_read_only", "on");
    if !server.running {
        let ready = files.all("ready");
        server.unarchived.extend(ready.first().map(|name| name.trim_end_matches(".ready")));
        server.archive_kept_up = ready.len() <= 2;
        server.idle_slots = files.all("slot");
    } else if let Some(answer) = live.get::<String>("live") {
        let mut fields: Map<String, Json> = typed(json!(server))?;
        fields.append(&mut serde_json::from_str(&answer)?);
        *server = PostgresServer { answers: true, patroni: server.patroni.take(), ..typed(fields.into())? };
    } else {
        server.hung = live.has("exit", "124") || live.0.contains("timeout expired");
        server.crowded = log::is_crowded(&live.0);
        server.denied = !server.hung && !server.crowded && live.has("ready", "yes");
        server.why =
            live.0.lines().find_map(|line| line.rsplit_once("failed: ")).map_or(&*server.why, |said| said.1).to_owned();
    }
    Ok(())
}

fn is_local(address: &str) -> bool {
    matches!(address, "" | "localhost" | "::1") || address.starts_with("127.")
}

fn settings(server: &mut PostgresServer, files: &ScriptLines, live: &ScriptLines, login: &ScriptLines) {
    let in_force = |name| live.all(name).pop().unwrap_or(files.text(name));
    server.local_only = in_force("listen_addresses").split([',', ' ']).all(is_local);
    server.slot = files.text("primary_slot_name");
    let name = login.get::<String>("name").or(files.get("cluster_name")).unwrap_or("walreceiver".into());
    server.standby_name.extend(login.all("name").pop().map(|_| name.to_lowercase()));
    server.upstream = distinct(login.all("upstream"));
    server.upstream_answers = login.has("answers", "yes");
    server.has_host_list = server.role != PostgresRole::Primary && login.text("hosts").contains(',');
    if server.role != PostgresRole::Primary {
        server.apply_delay = files.get("recovery_min_apply_delay").unwrap_or(0);
        server.has_archive = files.has("restore_command", "set");
        let too_low = LIMITS.split(' ').filter(|_| server.paused || !server.answers).filter_map(|name| {
            let wanted: u64 = files.get(&format!("{} setting", name.replace("transaction", "xact")))?;
            (in_force(name).parse::<u64>().ok()? < wanted).then(|| format!("{name} = {wanted}"))
        });
        server.too_low = too_low.collect();
    }
    let names = files.get::<String>("synchronous_standby_names");
    if let Some(all) = names.clone().or(files.get("refloat.synchronous_standby_names")) {
        let counted = all.trim().strip_suffix(')').and_then(|all| all.split_once('('));
        let (count, list) = counted.unwrap_or(("", &all));
        server.released = names.is_none();
        server.needed = count.trim_matches(|c: char| !c.is_numeric()).parse().unwrap_or(1);
        server.sync_names = list.split(',').map(|name| name.trim().trim_matches('"').to_lowercase()).collect();
    }
}

fn serves(server: &PostgresServer) -> bool {
    server.answers && (server.role != PostgresRole::Standby || server.streaming)
}

/// The shared signs, and the log of a server that does not serve.
async fn signs(
    host: &InspectedHost<'_>,
    server: &PostgresServer,
    subject: &ExaminedServer,
) -> (ServerSigns, Option<LastExit>) {
    let serves = serves(server);
    // the log of a server at work quotes the statements of its clients
    let host = if serves { &host.secretly() } else { host };
    let signs = examine::signs(host, subject, if server.answers { ApiState::Answers } else { ApiState::Silent }).await;
    let log = if !serves || signs.failure().is_some() { signs.exit.clone() } else { None };
    (signs, log)
}

/// Hands the readings to the shared examination, and takes its result.
async fn condition(
    host: &InspectedHost<'_>,
    server: &mut PostgresServer,
    files: &ScriptLines,
    mut subject: ExaminedServer,
) {
    let path = |name| std::path::Path::new(&server.data).join(files.text(name)).display().to_string();
    let certificate = files.has("ssl", "on").then(|| path("ssl_cert_file"));
    let debian =
        server.start_conf.as_ref().map(|_| format!("/var/log/postgresql/{}.log", server.unit.replacen('@', "-", 1)));
    [subject.service, subject.user, subject.data_dir, subject.store] =
        [&server.unit, &server.user, &server.data, &server.data].map(Into::into);
    subject.log = server.given.pg_log.clone().or(debian);
    subject.settings = Vec::from_iter(locate::folder(server.conf.as_ref()));
    subject.running = server.running;
    subject.age_seconds = files.seconds_since("started");
    let collected = files.has("logging_collector", "on").then(|| path("log_directory"));
    if serves(server) && collected.is_some() {
        subject.log.clone_from(&collected);
    }
    let (mut found, mut log) = signs(host, server, &subject).await;
    let goes_on = |log: &LastExit| log::goes_on(&log.lines) || log.lines.is_empty() || log.error.is_some();
    if collected.is_some() && !serves(server) && log.as_ref().is_some_and(|log| server.running || goes_on(log)) {
        subject.log.clone_from(&collected);
        (found, log) = signs(host, server, &subject).await;
    }
    if server.recovered {
        let place = collected.or(subject.log.clone()).unwrap_or_default();
        let said = ask(host, server, CRASHES, &[&place]).await.unwrap_or_default();
        if let Some(count @ 3..) = said.get::<u32>("crashes") {
            let why = format!("{count} crashes; the last: {}", said.text("last"));
            server.looping = true;
            server.why = with_limits(&why, found.exit.as_ref());
        }
    }
    let log = log.unwrap_or_default();
    let volume = &subject.volume;
    let is_read = !server.system.is_empty();
    let link =
        volume.broken_link.as_ref().filter(|to| !is_read || to.ends_with("/pg_wal") || to.contains("/pg_tblspc/"));
    let doubt = (volume.unmounted.as_ref().map(|path| format!("{path} is not mounted")))
        .or(link.map(|link| format!("{link} is a link to nothing")))
        .or(Some(server.unread.clone()).filter(|why| !why.is_empty()))
        .or(if !is_read || server.running { volume.error.clone() } else { None });
    let failed = found.failure().is_some();
    let copy = match server.role {
        _ if doubt.is_some() => LogState::Unknown,
        PostgresRole::Blank => LogState::Empty,
        PostgresRole::Damaged => LogState::Damaged,
        _ if failed && log.lines.concat().contains("could not locate a valid checkpoint") => LogState::Damaged,
        _ if failed && wal::lacks_checkpoint(host, server, files).await => LogState::Damaged,
        _ => LogState::Read,
    };
    let expired = examine::expired(host, &[certificate.as_deref()]).await;
    server.expired.extend(expired.as_ref().and(certificate.clone()));
    (server.certificate, server.malformed, server.volume) = (certificate, files.get("unsound"), volume.clone());
    let result = examine::examine(
        &subject,
        &found,
        &ProductObservations { copy, copy_why: doubt.clone(), expired, ..ProductObservations::default() },
    );
    match result.copy {
        LogState::Unknown if !server.running => server.role = PostgresRole::Unknown,
        LogState::Damaged if !server.running => server.role = PostgresRole::Damaged,
        _ => {}
    }
    server.answers = result.state == ProcessState::Running;
    server.crashed = failed && result.cause.is_some();
    server.disk_full = result.full;
    server.disk_read_only = volume.writable == Some(false);
    server.unknowns = result.unknowns;
    [server.unread, server.unmounted, server.closed] =
        [&doubt, &volume.unmounted, &volume.denied].map(|text| text.clone().unwrap_or_default());
    match &mut server.patroni {
        // the unit is Patroni's, and so are its exits
        Some(patroni) => patroni.exit.clone_from(&result.crash),
        None => server.looping |= !failed && result.crash.is_some(),
    }
    server.signs = found.clone();
    server.logged = log.errors.iter().find(|error| !log::is_routine(error)).cloned();
    let crash = if result.cause == Some(Cause::CRASH) && server.too_low.is_empty() { found.failure() } else { None };
    server.failure = crash.map(|reason| log::failure(reason, &log.lines));
    let quoted =
        if server.running || failed && log::is_translated(&log.lines) { log::last_error(&log.lines) } else { None };
    let quoted = if failed || !server.looping { quoted } else { None };
    let own = Some(&*server.why).filter(|why| !why.is_empty()).or(quoted).map(Into::into);
    server.why = doubt.or(own).or(result.crash).or(log.reason).or(log.error).unwrap_or_default();
}
