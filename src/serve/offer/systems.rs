//! Finds the systems with built-in runbooks that an inventory has, by the signs that `check` goes by.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::choice::built_in;
use refloat_base::health::area;
use refloat_inventory::Inventory;
use refloat_journal::SurveyReading;
use refloat_project::{self as project, Survey};
use refloat_view::{Readiness, ReadinessRow};

/// The systems of one inventory, by their areas.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct InventorySystems {
    /// Those that have their usual group, or a reading. The server lists and checks their runbooks.
    pub present: BTreeSet<String>,
    /// Those that may run in a group of another name. A person can open their runbooks, and name the servers.
    pub likely: BTreeSet<String>,
    /// False until the inventory has been read. It may have any other system then.
    pub is_complete: bool,
}

impl InventorySystems {
    /// Without an inventory, only the hooks are a sign.
    pub fn of(inventory: Option<&Inventory>) -> Self {
        let mut found = Self { is_complete: inventory.is_some(), ..Self::default() };
        if let Some(inventory) = inventory {
            let applies = |survey: &Survey| is_built_in(&survey.name) && survey.unmet(inventory, &[]).is_none();
            let surveys = project::searching_surveys().into_iter().filter(applies);
            found.present.extend(surveys.map(|survey| area(&survey.name).to_owned()));
        }
        if found.present.is_empty() {
            let is_mentioned = |system: &str| inventory.is_some_and(|inventory| project::mentions(inventory, system));
            found.likely.extend(all().into_iter().filter(|system| is_mentioned(system) || has_hook(system)));
        }
        found
    }

    /// The systems that the journal has seen on an inventory. A check counts unless its runbook `is_own`.
    pub fn on_record<'a>(
        readings: impl Iterator<Item = &'a SurveyReading>,
        checks: impl Iterator<Item = &'a ReadinessRow>,
        is_own: impl Fn(&str) -> bool,
    ) -> Self {
        let checks = checks.filter(|row| matches!(row.state, Readiness::Ready | Readiness::NotReady));
        let system = |name: &str| is_built_in(name).then(|| area(name).to_owned());
        Self {
            present: readings.filter_map(|reading| system(&reading.found.survey)).collect(),
            likely: checks.filter(|row| !is_own(&row.runbook)).filter_map(|row| system(&row.runbook)).collect(),
            is_complete: false,
        }
    }

    pub fn add(&mut self, other: Self) {
        self.present.extend(other.present);
        self.likely.extend(other.likely);
        self.is_complete |= other.is_complete;
    }

    /// Those of which there is a sign.
    pub fn known(&self) -> BTreeSet<String> {
        self.present.union(&self.likely).cloned().collect()
    }

    /// Those that nothing rules out.
    pub fn possible(&self) -> BTreeSet<String> {
        if self.is_complete { self.known() } else { all() }
    }
}

/// Whether the project has a hook around a runbook of a system.
pub(super) fn has_hook(system: &str) -> bool {
    built_in().any(|(name, file)| area(name) == system && project::has_hooks(file))
}

fn all() -> BTreeSet<String> {
    built_in().map(|(name, _)| area(name).to_owned()).collect()
}

fn is_built_in(runbook: &str) -> bool {
    built_in().any(|(name, _)| name == runbook)
}
