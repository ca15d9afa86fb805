//! Each runbook on each inventory.

use std::collections::HashMap;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use crate::base::clock::{Clock as _, SystemClock};
use crate::report::readiness;
use crate::serve::app::App;
use crate::serve::caller::{Caller, Role, Scope, area};
use crate::serve::problem::Problem;
use crate::view::ReadinessRow;

/// What would work, as of the last checks.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Board {
    #[schemars(with = "String")]
    pub at: Timestamp,
    pub rows: Vec<BoardRow>,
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
    /// Null if no schedule checks it.
    #[schemars(with = "Option<String>")]
    pub next_check: Option<Timestamp>,
}

impl App {
    pub async fn board(&self, caller: &Caller) -> Result<Board, Problem> {
        let at = SystemClock::default().now().into();
        let known = readiness::load(&self.journal, at, readiness::MAX_AGE).await?.runbooks;
        let known: HashMap<_, _> = known.iter().map(|row| ((&row.runbook, &row.inventory), row)).collect();
        let mut rows = Vec::new();
        for entry in self.folder.runbooks().await?.iter() {
            rows.extend(self.folder.inventories.iter().map(|(inventory, sources)| BoardRow {
                runbook: entry.name.clone(),
                title: entry.title.clone(),
                area: area(&entry.name).to_owned(),
                team: entry.owner.clone(),
                inventory: inventory.clone(),
                last: known.get(&(&entry.name, sources)).copied().cloned(),
                next_check: self.jobs.next_check(&entry.name, inventory, at),
            }));
        }
        rows.retain(|row| caller.may(Role::View, &Scope::on(&row.runbook, &row.inventory)));
        Ok(Board { at, rows })
    }
}
