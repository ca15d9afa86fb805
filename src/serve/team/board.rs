//! The data of the board: current findings, and each runbook on each inventory.

use std::cmp::Reverse;

use indexmap::IndexSet;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use super::attention::BoardRun;
use crate::base::clock::{Clock as _, SystemClock};
use crate::base::health::{Diagnosed, Health};
use crate::serve::app::App;
use crate::serve::caller::{Caller, Role, Scope, area};
use crate::serve::jobs::FiringAlerts;
use crate::serve::last_checks::{self, LastCheck};
use crate::serve::problem::Problem;
use crate::view::{ReadinessRow, diagnoses};

/// The readiness of runbooks, as of the last checks.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Board {
    #[schemars(with = "String")]
    pub at: Timestamp,
    /// The problems that surveys found at their last checks, the worst first.
    pub findings: Vec<Finding>,
    /// The alerts that fire, whatever the checks have found.
    pub alerts: Vec<FiringAlerts>,
    /// The runs with open duties, newest first.
    pub duties: Vec<BoardRun>,
    /// The runs that wait for a person, or have stopped halfway and were neither dismissed nor run again with success.
    pub attention: Vec<BoardRun>,
    pub rows: Vec<BoardRow>,
}

/// The finding of a survey on an inventory.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(rename = "BoardFinding")]
pub struct Finding {
    pub inventory: String,
    #[schemars(with = "String")]
    pub checked: Timestamp,
    /// The check that has it.
    pub run: Option<String>,
    pub found: Diagnosed,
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
}

impl App {
    pub async fn board(&self, caller: &Caller) -> Result<Board, Problem> {
        let at = SystemClock::default().now().into();
        let mut checks = last_checks::load(&self.journal, &self.folder, at).await?;
        checks.retain(|check| caller.may(Role::View, &Scope::on(&check.entry.name, &check.inventory)));
        let row = |LastCheck { entry, inventory, row, changed }| BoardRow {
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
        let mut alerts = self.jobs.firing_alerts().await?;
        alerts.retain(|one| one.runbooks.iter().any(|name| caller.may(Role::View, &Scope::on(name, &one.inventory))));
        Ok(Board { at, findings: findings(&rows), alerts, duties, attention, rows })
    }
}

fn findings(rows: &[BoardRow]) -> Vec<Finding> {
    let mut all = Vec::new();
    for inventory in rows.iter().map(|row| &row.inventory).collect::<IndexSet<_>>() {
        let checks = rows.iter().filter(|row| row.inventory == *inventory).filter_map(|row| row.last.as_ref());
        let wrong = diagnoses(checks).into_iter().filter(|(_, found)| found.state != Health::Healthy);
        all.extend(wrong.map(|(last, found)| Finding {
            inventory: inventory.clone(),
            checked: last.checked,
            run: last.run.clone(),
            found: found.clone(),
        }));
    }
    all.sort_by_key(|one| Reverse(one.found.state));
    all
}
