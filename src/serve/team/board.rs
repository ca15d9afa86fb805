//! The data of the board: the clusters, the alarms, and each runbook on each inventory.

use std::cmp::Reverse;

use indexmap::{IndexMap, IndexSet};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use super::alarms::Alarm;
use super::attention::BoardRun;
use super::clusters::ServedCluster;
use crate::alerts::RunbookAlert;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller, area};
use crate::jobs::FiringAlerts;
use crate::last_checks::{self, LastCheck};
use crate::offer::restriction::is_restricted;
use crate::problem::HttpProblem;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::health::{DiagnosedState, Health};
use refloat_runbook::RiskLevel;
use refloat_view::{Readiness, ReadinessRow, diagnoses};

/// The state of the clusters, and the readiness of runbooks as of the last checks.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Board {
    #[schemars(with = "String")]
    pub at: Timestamp,
    /// The worst first.
    pub clusters: Vec<ServedCluster>,
    pub alarms: Vec<Alarm>,
    /// The problems that the last surveys found, the worst first.
    pub findings: Vec<BoardFinding>,
    /// The firing alerts that have led to a diagnosis, whatever it has found.
    pub alerts: Vec<FiringAlerts>,
    /// The firing alerts that a runbook is for. Those that most need a person come first.
    pub runbook_alerts: Vec<RunbookAlert>,
    /// The runs with open duties, newest first.
    pub duties: Vec<BoardRun>,
    /// The runs that wait for a person, have stopped halfway or have left their symptom, until a dismissal or a later run ends that.
    pub attention: Vec<BoardRun>,
    pub rows: Vec<BoardRow>,
    /// The runbooks that the server would refuse to start, each with the inventory.
    #[serde(skip)]
    pub restricted: Vec<(String, String)>,
    /// The gaps in what the server offers, for a caller who may run everything.
    #[serde(skip)]
    pub warnings: Vec<String>,
}

/// The finding of a survey on an inventory.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BoardFinding {
    pub inventory: String,
    #[schemars(with = "String")]
    pub checked: Timestamp,
    /// The last check that has found the same state.
    pub run: Option<String>,
    pub found: DiagnosedState,
}

/// A runbook on an inventory.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BoardRow {
    pub runbook: String,
    pub title: Option<String>,
    pub area: String,
    /// The `owner` of the runbook.
    pub team: Option<String>,
    pub inventory: String,
    /// Null if it was never checked.
    pub last: Option<ReadinessRow>,
    /// Whether the runbook or the inventory has changed since that check, which is outdated then.
    pub changed: bool,
    /// Null if no schedule checks it.
    #[schemars(with = "Option<String>")]
    pub next_check: Option<Timestamp>,
    /// False if it is known not to apply to the inventory.
    pub applies: bool,
    /// Whether it only reads, so that "ready" says nothing about the hosts.
    pub read_only: bool,
}

impl App {
    pub async fn board(&self, caller: &Caller) -> Result<Board, HttpProblem> {
        let at = SystemClock::default().now().into();
        let mut checks = last_checks::load(&self.journal, &self.folder, at).await?;
        checks.retain(|check| caller.may(AccessRole::View, &AccessScope::on(&check.entry.name, &check.inventory)));
        // nobody has asked for it, so it must not count as unchecked
        checks.retain(|one| {
            !(one.entry.is_beside_own && one.row.is_none() && self.is_left_out(&one.entry.name, &one.inventory))
        });
        let settings = self.settings.current();
        let restricted = checks.iter().filter(|one| is_restricted(&one.entry, &one.inventory, &settings));
        let restricted = restricted.map(|one| (one.entry.name.clone(), one.inventory.clone())).collect();
        let row = |LastCheck { entry, inventory, row, changed }| BoardRow {
            applies: match &row {
                Some(last) if !changed => last.state != Readiness::LeftOut,
                _ => !self.is_left_out(&entry.name, &inventory),
            },
            read_only: entry.risk == Some(RiskLevel::ReadOnly),
            area: area(&entry.name).to_owned(),
            next_check: self.jobs.next_check(&entry.name, &inventory, at),
            runbook: entry.name,
            title: entry.title,
            team: entry.owner,
            inventory,
            last: row,
            changed,
        };
        let rows: Vec<BoardRow> = checks.into_iter().map(row).collect();
        let (duties, attention) = self.open_runs(caller).await?;
        let mut alerts: Vec<FiringAlerts> = self.jobs.asked().await?.into_iter().filter_map(|one| one.firing).collect();
        alerts.retain(|one| {
            one.runbooks.iter().any(|name| caller.may(AccessRole::View, &AccessScope::on(name, &one.inventory)))
        });
        let clusters = self.clusters(caller).await?;
        let alarms = self.alarms(caller, &clusters).await?;
        let findings = findings(&clusters, &rows);
        let runbook_alerts = self.runbook_alerts(caller).await?;
        let warnings = if caller.may(AccessRole::Run, &AccessScope::everywhere()) {
            self.offer_warnings(&self.folder.runbooks().await?)
        } else {
            Vec::new()
        };
        Ok(Board {
            at,
            clusters,
            alarms,
            findings,
            alerts,
            runbook_alerts,
            duties,
            attention,
            rows,
            restricted,
            warnings,
        })
    }
}

impl Board {
    pub fn cluster(&self, inventory: &str, survey: &str) -> Option<&ServedCluster> {
        self.clusters.iter().find(|one| one.inventory == inventory && one.survey == survey)
    }

    /// The firing alerts of a runbook on an inventory.
    pub fn alerts_of<'a>(&'a self, row: &'a BoardRow) -> impl Iterator<Item = &'a RunbookAlert> {
        self.runbook_alerts.iter().filter(|alert| alert.runbook == row.runbook && alert.inventory == row.inventory)
    }

    /// The cluster on whose page a runbook is listed.
    pub fn cluster_of(&self, row: &BoardRow) -> Option<&ServedCluster> {
        self.clusters.iter().find(|one| one.inventory == row.inventory && one.runbooks.contains(&row.runbook))
    }
}

/// The readings with trouble. A check counts only where there is no reading, as when its params name the servers.
fn findings(clusters: &[ServedCluster], rows: &[BoardRow]) -> Vec<BoardFinding> {
    let mut all: IndexMap<(&String, &String), BoardFinding> = IndexMap::new();
    for inventory in rows.iter().map(|row| &row.inventory).collect::<IndexSet<_>>() {
        let checks = rows.iter().filter(|row| row.inventory == *inventory).filter_map(|row| row.last.as_ref());
        for (last, found) in diagnoses(checks) {
            let finding = BoardFinding {
                inventory: inventory.clone(),
                checked: last.checked,
                run: last.run.clone(),
                found: found.clone(),
            };
            all.insert((inventory, &found.survey), finding);
        }
    }
    for ServedCluster { inventory, survey, found, read, .. } in clusters {
        let Some((found, checked)) = found.clone().zip(*read) else { continue };
        let check = all.shift_remove(&(inventory, survey)).filter(|check| check.found.state == found.state);
        all.insert(
            (inventory, survey),
            BoardFinding { inventory: inventory.clone(), checked, run: check.and_then(|check| check.run), found },
        );
    }
    let mut all: Vec<BoardFinding> = all.into_values().filter(|one| one.found.state != Health::Healthy).collect();
    all.sort_by_key(|one| Reverse(one.found.state));
    all
}
