//! The table at the end of `check`. The journal keeps its rows for `readiness`.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};

use super::by_hand::ByHand;
use super::checked::CheckedRunbook;
use super::coverage::{CheckCoverage, Last};
use super::planned::PlannedRunbook;
use super::select::RunbookPlans;
use super::ungrouped::StandInServers;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_base::reason::ReasonCode;
use refloat_controller as controller;
use refloat_discovery as discovery;
use refloat_journal::{Journal, JournalError, ListedRun};
use refloat_plan::Plan;
use refloat_project as project;
use refloat_report::readiness::{self, Revision};
use refloat_text as text;
use refloat_view::{Readiness, ReadinessRow, ReadinessView};

/// The rows of one call, each with the file of its runbook.
pub struct CheckTable {
    inventory: Vec<String>,
    rows: Vec<(PathBuf, ReadinessRow)>,
    /// By the file of each runbook.
    revisions: HashMap<PathBuf, Revision>,
}

/// The runbooks that were checked the last time and not now, each with the reason.
#[derive(Default)]
pub struct DroppedRunbooks {
    pub missing: Vec<(String, String)>,
    /// Those that are still there, and say why they do not apply.
    pub left_out: Vec<(String, String)>,
}

impl CheckTable {
    pub fn new(inventory: &[PathBuf]) -> Self {
        let located = inventory.iter().map(|source| discovery::locate(source).display().to_string());
        Self { inventory: located.collect(), rows: Vec::new(), revisions: HashMap::new() }
    }

    /// The sources of the inventory, with absolute paths.
    pub fn inventory(&self) -> &[String] {
        &self.inventory
    }

    /// Takes the revisions of runbooks before they are planned, so that an edit during the check counts as a later one.
    pub(super) fn take_revisions(&mut self, runbooks: &[PathBuf]) {
        let inventory = project::inventory_revision(&self.inventory, &controller::environment());
        for file in runbooks.iter().map(|runbook| project::find(runbook, ".yaml")) {
            let runbook = project::revision(&project::used_files(&file));
            self.revisions.insert(file, Revision { runbook, inventory });
        }
    }

    fn has(&self, runbook: &Path) -> bool {
        let wanted = project::find(runbook, ".yaml");
        self.rows.iter().any(|(file, _)| *file == wanted)
    }

    pub fn add_checked(&mut self, checked: &CheckedRunbook) {
        match &checked.state {
            Ok(state) => self.add(&checked.runbook, readiness::of_check(&ListedRun::of(state))),
            // it is invalid
            Err(_) if self.has(&checked.runbook) => {}
            Err(_) => {
                let why = if checked.is_left() { "the check was cancelled" } else { "the check could not start" };
                self.add_unchecked(&checked.runbook, &checked.name, Readiness::NotChecked, why);
            }
        }
    }

    /// Adds a row. A runbook that lacked a param is no longer invalid once a survey has found it.
    fn add(&mut self, runbook: &Path, row: ReadinessRow) {
        let file = project::find(runbook, ".yaml");
        self.rows.retain(|(own, old)| *own != file || old.state != Readiness::Invalid || row.run.is_none());
        self.rows.push((file, row));
    }

    /// Adds a runbook whose check did not start.
    pub(super) fn add_unchecked(
        &mut self,
        runbook: &Path,
        name: &str,
        state: Readiness,
        reason: &str,
    ) -> &mut ReadinessRow {
        let now = SystemClock::default().now().into();
        self.add(runbook, readiness::without_check(name, &self.inventory, state, reason, now));
        &mut self.rows.last_mut().expect("it was just added").1
    }

    /// Adds a runbook that cannot apply to the system that a survey has read.
    pub(super) fn leave_out(&mut self, runbook: &Path, name: &str, reason: &str) {
        self.add_unchecked(runbook, name, Readiness::LeftOut, reason);
    }

    /// Marks left-out runbooks as invalid if they once applied, adds them to `plans`, and returns the name and reason of each.
    /// A dynamic inventory that loses its dead hosts must not make the check pass.
    pub async fn no_longer_applying(
        &mut self,
        journal: &Journal,
        plans: &mut RunbookPlans,
        found: &StandInServers,
    ) -> Result<Vec<(String, String)>, JournalError> {
        let made = plans.iter().filter_map(|(_, planned)| Some(&*planned.as_ref().ok()?.plan));
        let meets = |plan: &&Plan| {
            let needs = &plan.runbook.applies_to;
            let has_groups =
                !needs.is_empty() && needs.iter().all(|needed| needed.unmet(&plan.inventory, None).is_none());
            has_groups || !found.params(&plan.runbook).is_empty()
        };
        let met: Vec<&str> = made.filter(meets).map(|plan| plan.runbook.name.value.as_str()).collect();
        let applied = readiness::applied(journal, &self.inventory, &met).await?;
        let mut lapsed = Vec::new();
        for (file, row) in &mut self.rows {
            if row.state == Readiness::LeftOut && applied.contains(&row.runbook) {
                let why = format!("no longer applies: {}", row.reason.take().unwrap_or_default());
                lapsed.push((row.runbook.clone(), why.clone()));
                (row.state, row.reason) = (Readiness::Invalid, Some(why));
                (row.code, row.subject) = (Some(ReasonCode::Invalid), Some("applies_to".to_owned()));
                plans.push((file.clone(), Err(Exit::Text)));
            }
        }
        Ok(lapsed)
    }

    /// Compares the runbooks of this call with those of the last one, and updates `coverage`. Those that are missing become
    /// invalid, and are added to `plans`.
    pub fn no_longer_checked(&mut self, coverage: &mut CheckCoverage, plans: &mut RunbookPlans) -> DroppedRunbooks {
        let mut dropped = DroppedRunbooks::default();
        let at = SystemClock::default().now().into();
        let today = |(file, planned): &(PathBuf, Result<PlannedRunbook, Exit>)| {
            let name = planned
                .as_ref()
                .map_or_else(|_| project::runbook_name(file), |planned| planned.plan.runbook.name.value.clone());
            (name, Last { file: project::find(file, ".yaml"), at })
        };
        let today: BTreeMap<String, Last> = plans.iter().map(today).collect();
        for (name, last) in std::mem::replace(&mut coverage.runbooks, today.clone()) {
            if today.contains_key(&name) || today.values().any(|own| own.file == last.file) {
                continue;
            }
            if let Some((_, row)) = self.rows.iter().find(|(_, row)| row.runbook == name) {
                dropped.left_out.push((name, row.reason.clone().unwrap_or_default()));
                continue;
            }
            if project::is_example(&last.file) {
                dropped.left_out.push((name, "it is an example; name it, or copy it".to_owned()));
                continue;
            }
            let why =
                if text::is_file(&last.file) { "the inventory has no servers for it" } else { "its file is gone" };
            let why = format!("is no longer checked: {why}");
            self.add_unchecked(&last.file, &name, Readiness::Invalid, &why).subject = Some("applies_to".to_owned());
            plans.push((last.file.clone(), Err(Exit::Text)));
            coverage.runbooks.insert(name.clone(), last);
            dropped.missing.push((name, why));
        }
        dropped
    }

    /// Removes the built-in runbooks that do not apply, since a team with its own has not asked for them.
    pub fn hide_built_in(&mut self) {
        self.rows.retain(|(file, row)| row.state != Readiness::LeftOut || !text::built_in::is_below(file));
    }

    pub fn into_view(self) -> ReadinessView {
        ReadinessView::new(SystemClock::default().now().into(), self.rows.into_iter().map(|(_, row)| row).collect())
    }

    /// Completes the rows from the journal. With `record`, the journal stores which runbooks were invalid or left out.
    pub async fn add_history(
        &mut self,
        journal: &Journal,
        record: bool,
        by_hand: Option<ByHand<'_>>,
    ) -> Result<(), JournalError> {
        let now = SystemClock::default().now().into();
        let load = || readiness::load(journal, now, readiness::MAX_AGE);
        // a mistyped path must not stay in the table
        let exists = self.inventory.iter().all(|source| Path::new(source).exists());
        if record && (exists || load().await?.runbooks.iter().any(|row| row.inventory == self.inventory)) {
            let whole =
                |file: &PathBuf| std::path::absolute(file).unwrap_or_else(|_| file.clone()).display().to_string();
            let mut kept = Vec::new();
            for (file, row) in &self.rows {
                match by_hand {
                    Some(typed) if typed.is_slip(file, row, journal).await? => {}
                    _ => kept.push((file, row)),
                }
            }
            let rows = kept.iter().copied().filter(|(file, _)| text::is_file(file));
            readiness::record(journal, &rows.map(|(file, row)| (whole(file), row)).collect::<Vec<_>>()).await?;
            for (file, row) in kept.into_iter().filter(|(_, row)| row.state != Readiness::NotChecked) {
                if let Some(revision) = self.revisions.get(file) {
                    readiness::record_revision(journal, row, *revision).await?;
                }
            }
        }
        for known in load().await?.runbooks {
            for (_, row) in self.rows.iter_mut().filter(|(_, row)| row.runbook == known.runbook) {
                row.drill.clone_from(&known.drill);
                if (&row.inventory, row.state, row.symptom) == (&known.inventory, known.state, known.symptom) {
                    row.since = known.since;
                }
            }
        }
        Ok(())
    }
}
