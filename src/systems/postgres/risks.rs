//! The risks of PostgreSQL.

use super::Postgres;
use super::model::{PostgresRole, PostgresServer};
use super::read::ask::{RISKS, ScriptLines, ask};
use super::read::server::LIMITS;
use crate::host::InspectedHost;
use crate::refusal::Refusals;
use crate::risks::backups::BackupPlaces;
use crate::risks::certificates::CertificateFiles;
use crate::risks::cluster::{SharedSetting, VERSION};
use crate::risks::server::SECONDS;
use crate::risks::words::{RiskEvidence, UnjudgedReason};
use crate::risks::{self, RiskCode, RiskFindings, next_start};
use crate::system::InspectionRequest;
use refloat_base::task::join_all;
use refloat_facts::settings::FoundSettings;

/// A slot that holds less may only wait for a reader that restarts.
const MUCH_WAL: u64 = 100 << 20;

type Said = Result<ScriptLines, UnjudgedReason>;

async fn said(host: &InspectedHost<'_>, server: &PostgresServer) -> Said {
    match (server.reachable, server.running, server.answers) {
        (false, ..) => Err(UnjudgedReason::Silent),
        (.., true) => ask(&host.within(SECONDS), server, RISKS, &[]).await.map_err(|why| (&why).into()),
        _ if !server.problem.is_empty() => Err(UnjudgedReason::Failed(server.problem.clone())),
        (_, true, _) => Err(UnjudgedReason::Untold("its settings")),
        _ => Err(UnjudgedReason::Stopped),
    }
}

fn describe<'a>(host: &InspectedHost<'a>, server: &PostgresServer, said: &Said) -> risks::RiskSubject<'a> {
    let none = ScriptLines::default();
    let lines = said.as_ref().unwrap_or(&none);
    let file = |name| {
        if !lines.has("ssl", "on") {
            return None;
        }
        let file = lines.get::<String>(name)?;
        Some(std::path::Path::new(&server.data).join(file).display().to_string())
    };
    let value = |name| Some(SharedSetting::now(name, lines.get::<String>(name)?));
    let version =
        lines.text("server_version").split_whitespace().next().map(|version| SharedSetting::now(VERSION, version));
    // `always` differs from `on` only while it is a standby
    let archives = lines
        .get::<String>("archive_mode")
        .map(|mode| SharedSetting::now("archive_mode", mode.replace("always", "on")));
    let shared = LIMITS.split(' ').chain(["wal_level", "wal_log_hints"]).filter_map(value);
    // Debian's clusters start with their group
    let units = [server.unit.clone()].into_iter().chain(server.start_conf.as_ref().map(|_| "postgresql".to_owned()));
    risks::RiskSubject {
        runs: server.running,
        unread: said.as_ref().err().map(ToString::to_string),
        malformed: server.malformed.clone().or(lines.get("hba")),
        services: units.filter(|unit| !unit.is_empty() && server.manager.is_empty()).collect(),
        data: Some((server.data.clone(), server.volume.clone())),
        copies: server.copies.clone(),
        tls: vec![CertificateFiles {
            cert: server.certificate.clone(),
            key: file("ssl_key_file"),
            ca: file("ssl_ca_file"),
        }],
        compared: version.into_iter().chain(archives).chain(shared).collect(),
        ..risks::RiskSubject::new(host, &FoundSettings::default())
    }
}

fn of_wal(server: &PostgresServer, said: &Said, has_peers: bool, risks: &mut RiskFindings) {
    let name = [server.name.as_str()];
    let lines = match said {
        Ok(lines) => lines,
        Err(why) => {
            return risks.doubt(&[RiskCode::SlotHoldsWal, RiskCode::ArchiveDiscards, RiskCode::NoRewind], name, why);
        }
    };
    for line in lines.all("slot") {
        if let Some((slot, held)) = line.split_once(' ')
            && let Ok(held @ MUCH_WAL..) = held.parse()
        {
            risks.add(name, RiskEvidence::Slot { slot: slot.to_owned(), held });
        }
    }
    if lines.has("archive_discards", "t") {
        risks.add(name, RiskEvidence::ArchiveDiscards);
    }
    if has_peers && !server.rewindable {
        risks.add(name, RiskEvidence::NoRewind);
    }
}

/// The reasons why those of the servers that a run `may_restart` would not start again.
pub(super) async fn next_starts(
    request: &InspectionRequest<'_, Postgres>,
    all: &[PostgresServer],
    may_restart: impl Fn(&PostgresServer) -> bool,
) -> Refusals {
    let meant = request.hosts.iter().zip(all).filter(|(_, server)| may_restart(server));
    let each = meant.map(|((host, _), server)| async move { describe(host, server, &said(host, server).await) });
    next_start::refusals(join_all(each.collect::<Vec<_>>()).await).await
}

pub(super) async fn read(request: &InspectionRequest<'_, Postgres>, all: &[PostgresServer]) -> RiskFindings {
    let own = request.hosts.iter().map(|(host, _)| host).zip(all);
    let own: Vec<_> = own.filter(|(_, server)| server.role != PostgresRole::Absent || server.present).collect();
    let said = join_all(own.iter().map(|(host, server)| said(host, server)).collect::<Vec<_>>()).await;
    let servers: Vec<_> = own.iter().zip(&said).map(|((host, server), said)| describe(host, server, said)).collect();
    let mut risks = risks::read(&servers, &BackupPlaces::of(request, None)).await;
    for ((_, server), said) in own.iter().zip(&said) {
        of_wal(server, said, own.len() > 1, &mut risks);
    }
    risks
}
