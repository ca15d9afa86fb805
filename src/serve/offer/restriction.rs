//! Keeps a destructive built-in runbook beside the project's own from starting until the settings name it or ask for approval.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use axum::http::StatusCode;
use indexmap::IndexSet;

use super::listing::warning;
use super::systems::InventorySystems;
use crate::folder::{RunbookEntry, ServedFolder};
use crate::problem::HttpProblem;
use crate::settings::ServeSettings;
use refloat_base::diag::Diagnostic;
use refloat_base::health::area;
use refloat_project as project;

/// The lines for `serve.yaml`. Either one ends a restriction.
pub struct Restriction {
    /// The key `approvals`, or one more rule for it.
    pub approvals: String,
    /// Whether the settings have that key.
    pub has_approvals: bool,
    /// The key `runbooks`. It names all that is offered now, since it replaces the default.
    pub runbooks: String,
}

impl Restriction {
    /// None if a runbook may start on an inventory.
    pub fn of(entry: &RunbookEntry, inventory: &str, settings: &ServeSettings, folder: &ServedFolder) -> Option<Self> {
        let systems = || folder.systems().iter().flat_map(|(_, systems)| systems.known()).collect();
        is_restricted(entry, inventory, settings).then(|| Self::new(&[area(&entry.name)], settings, systems()))
    }

    fn new(areas: &[&str], settings: &ServeSettings, mut systems: BTreeSet<String>) -> Self {
        let rule = format!("{{ areas: [ {} ] }}", areas.join(", "));
        let has_approvals = settings.approvals.is_some();
        systems.extend(areas.iter().copied().map(str::to_owned));
        let libraries = project::libraries().into_iter().map(runbooks_of);
        let folders = std::iter::once(project::runbooks_folder()).chain(libraries).map(|folder| as_yaml(&folder));
        let all: Vec<String> = folders.chain(systems).collect();
        Self {
            approvals: if has_approvals { rule } else { format!("approvals: [ {rule} ]") },
            has_approvals,
            runbooks: format!("runbooks: [ {} ]", all.join(", ")),
        }
    }

    fn help(&self) -> String {
        let Self { approvals, runbooks, .. } = self;
        let key = if self.has_approvals { "`approvals` in " } else { "" };
        format!("to ask a second person, add `{approvals}` to {key}serve.yaml; if one is enough, add `{runbooks}`")
    }
}

/// Refuses to start a restricted runbook.
pub fn require_none(
    entry: &RunbookEntry,
    inventory: &str,
    settings: &ServeSettings,
    folder: &ServedFolder,
) -> Result<(), HttpProblem> {
    let Some(restriction) = Restriction::of(entry, inventory, settings, folder) else { return Ok(()) };
    let why = "it is destructive and built in, and the settings neither name it nor ask for approval";
    let message = format!("{} does not start on {inventory}: {why}; {}", entry.name, restriction.help());
    Err(HttpProblem::new(StatusCode::FORBIDDEN, message))
}

pub fn is_restricted(entry: &RunbookEntry, inventory: &str, settings: &ServeSettings) -> bool {
    let is_covered = || settings.approvers(inventory).iter().any(|rule| rule.covers(area(&entry.name)));
    entry.needs_rule() && !is_covered()
}

/// One warning for all systems whose destructive runbooks do not start. `found` has the systems of each inventory.
pub fn summary(
    settings: &ServeSettings,
    entries: &[RunbookEntry],
    found: &[(String, InventorySystems)],
) -> Option<Diagnostic> {
    let mut areas = IndexSet::new();
    let mut inventories = IndexSet::new();
    let mut all = BTreeSet::new();
    for (inventory, systems) in found {
        let known = systems.known();
        for entry in entries.iter().filter(|entry| known.contains(area(&entry.name))) {
            if is_restricted(entry, inventory, settings) {
                areas.insert(area(&entry.name));
                inventories.insert(inventory.as_str());
            }
        }
        all.extend(known);
    }
    let areas = Vec::from_iter(areas);
    let inventories = Vec::from_iter(inventories).join(", ");
    (!areas.is_empty()).then(|| {
        let message = format!(
            "the server does not start the destructive built-in runbooks of {} on {inventories}",
            areas.join(", ")
        );
        warning("needs-approval-rule", message).help(Restriction::new(&areas, settings, all).help())
    })
}

fn runbooks_of(library: PathBuf) -> PathBuf {
    Some(library.join("runbooks")).filter(|folder| folder.is_dir()).unwrap_or(library)
}

/// A path as an item of a list in YAML.
fn as_yaml(path: &Path) -> String {
    let path = path.display().to_string();
    let is_plain = path.chars().all(|c| c.is_ascii_alphanumeric() || "./_-".contains(c));
    if is_plain { path } else { serde_json::Value::from(path).to_string() }
}
