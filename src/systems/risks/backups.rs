//! Looks for the newest backup where the inventory says that backups lie. One recent backup is enough for a cluster.

use std::time::Duration;

use jiff::Timestamp;

use super::server::SECONDS;
use super::{RiskCode, RiskFindings};
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput};
use crate::risks::words::{RiskEvidence, UnjudgedReason};
use crate::system::{InspectionRequest, System};
use crate::text::distinct;
use refloat_base::task::join_all;
use refloat_inspect::backups::{BackupVarError, BackupVars};
use refloat_quorum::HostSet;

const NEWEST: ReadOnlyScript = ReadOnlyScript { name: "backups.sh", text: include_str!("backups.sh") };
/// The seconds by which the clock of a file server may be ahead.
const MOST_SKEW: i64 = 3600;

struct Place<'a> {
    host: InspectedHost<'a>,
    path: String,
    max_age: Duration,
}

/// The places of a cluster's backups.
pub struct BackupPlaces<'a> {
    all: Vec<Place<'a>>,
    /// The runbook that needs a backup.
    restore: Option<&'static str>,
    mistake: Option<BackupVarError>,
}

/// The newest file of a place.
pub(super) struct Newest {
    file: String,
    at: Timestamp,
    age: Duration,
}

impl<'a> BackupPlaces<'a> {
    pub fn of<S: System>(request: &InspectionRequest<'a, S>, restore: Option<&'static str>) -> Self {
        Self::at(request, &request.backups, restore)
    }

    /// `vars` has an entry for each host.
    pub fn at<S: System>(
        request: &InspectionRequest<'a, S>,
        vars: &[BackupVars],
        restore: Option<&'static str>,
    ) -> Self {
        let mut all: Vec<Place<'a>> = Vec::new();
        for ((own, _), BackupVars { path, on_controller, max_age, .. }) in request.hosts.iter().zip(vars) {
            let host = if *on_controller { &request.controller } else { own };
            let is_new = |path: &&String| !all.iter().any(|place| place.host.name == host.name && place.path == **path);
            if let Some(path) = path.as_ref().filter(is_new) {
                all.push(Place { host: host.within(SECONDS), path: path.clone(), max_age: *max_age });
            }
        }
        Self { all, restore, mistake: vars.iter().find_map(|backups| backups.mistake.clone()) }
    }

    pub(super) async fn read(&self) -> Vec<HostAnswer<Option<Newest>>> {
        join_all(self.all.iter().map(Place::read).collect::<Vec<_>>()).await
    }

    pub(super) fn judge(&self, answers: &[HostAnswer<Option<Newest>>], servers: &HostSet, risks: &mut RiskFindings) {
        if let Some(mistake) = &self.mistake {
            let why = UnjudgedReason::Failed(mistake.to_string());
            return risks.doubt(&[RiskCode::BackupMissing, RiskCode::BackupOld], servers, &why);
        }
        let each = || self.all.iter().zip(answers);
        let found = || each().filter_map(|(place, answer)| Some((place, answer.as_ref().ok()?.as_ref()?)));
        if self.all.is_empty() || found().any(|(place, newest)| newest.age <= place.max_age) {
            return;
        }
        let restore = self.restore;
        // a place that was not read may have a recent one
        if let Some((place, why)) = each().find_map(|(place, answer)| Some((place, answer.as_ref().err()?))) {
            let why = UnjudgedReason::Backups { host: place.host.name.to_owned(), why: why.to_string() };
            risks.doubt(&[RiskCode::BackupMissing, RiskCode::BackupOld], servers, &why);
        } else if let Some((place, Newest { file, at, age })) = found().min_by_key(|(_, newest)| newest.age) {
            let file = file.clone();
            let host = place.host.name.to_owned();
            risks.add(
                servers,
                RiskEvidence::OldBackup { file, host, at: *at, age: *age, max_age: place.max_age, restore },
            );
        } else {
            let paths = distinct(self.all.iter().map(|place| &place.path));
            let hosts = self.all.iter().map(|place| place.host.name).collect();
            risks.add(servers, RiskEvidence::NoBackup { paths, hosts, restore });
        }
    }
}

impl Place<'_> {
    async fn read(&self) -> HostAnswer<Option<Newest>> {
        let text = self.host.script(NEWEST, &[&self.path]).await.and_then(ScriptOutput::text)?;
        let odd = || NoAnswer::Unknown("the answer has another format".to_owned());
        let mut lines = text.lines();
        let now = lines.next().and_then(|line| line.parse().ok()).ok_or_else(odd)?;
        match lines.next().map(|line| Newest::parse(line, now).ok_or_else(odd)).transpose()? {
            // it would hide the age of all others
            Some(Newest { file, at, .. }) if at.as_second() > now.saturating_add(MOST_SKEW) => {
                Err(NoAnswer::Unknown(format!("{file} has a date in the future")))
            }
            newest => Ok(newest),
        }
    }
}

impl Newest {
    fn parse(line: &str, now: i64) -> Option<Self> {
        let (changed, file) = line.split_once(' ')?;
        let at = Timestamp::from_second(changed.parse().ok()?).ok()?;
        let age = Duration::from_secs(now.saturating_sub(at.as_second()).try_into().unwrap_or(0));
        Some(Self { file: file.to_owned(), at, age })
    }
}
