//! Compares the runbooks of a server with one inventory. `validate` does so itself, and a server in a process of its own.

use serde::{Deserialize, Serialize};

use super::choice::RunbookChoice;
use super::escapes::escapes;
use super::systems::{InventorySystems, has_hook};
use crate::approval_rule::RequiredApprovals;
use crate::settings::ServeSettings;
use refloat_base::diag::{Diagnostic, Severity};
use refloat_base::span::{Sources, Span};
use refloat_inventory::Inventory;
use refloat_project::{self as project, ApplicableSurveys, CatalogEntry};

/// The settings of a server that concern one inventory.
#[derive(Debug, Serialize, Deserialize)]
pub struct OfferTerms {
    inventory: String,
    choice: RunbookChoice,
    rules: Vec<RequiredApprovals>,
    /// Whether the server is expected to watch every cluster.
    watches_all: bool,
    /// The systems that the journal has seen there.
    pub on_record: InventorySystems,
}

/// The answer to [`OfferTerms`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct InventoryListing {
    pub applicable: ApplicableSurveys,
    pub systems: InventorySystems,
    /// Each with its help, in one line.
    pub warnings: Vec<String>,
}

impl OfferTerms {
    pub fn new(settings: &ServeSettings, inventory: &str) -> Self {
        Self {
            inventory: inventory.to_owned(),
            choice: settings.runbook_choice(),
            rules: settings.approvers(inventory),
            watches_all: settings.watches_all,
            on_record: InventorySystems::default(),
        }
    }

    /// Whether the inventory has to be read even if no runbook of the project has a survey.
    pub(crate) fn needs_inventory(&self) -> bool {
        self.choice.is_beside_own() || self.watches_all || !self.rules.is_empty() || project::hooks_alone().is_some()
    }

    pub fn list(&self, inventory: &Inventory) -> InventoryListing {
        let systems = self.systems(inventory);
        let runbooks = self.runbooks(&systems);
        let warnings = self.gaps(inventory, &systems, &runbooks, &mut Sources::default());
        let hooks: Vec<String> =
            runbooks.iter().map(CatalogEntry::name).filter(|name| project::is_hook(name)).collect();
        let mut applicable = ApplicableSurveys::of(inventory, runbooks);
        applicable.left_out.extend(hooks);
        InventoryListing { applicable, systems, warnings: warnings.iter().map(in_one_line).collect() }
    }

    /// The systems of the inventory, and the warnings about it.
    pub fn validate(&self, inventory: &Inventory, sources: &mut Sources) -> (InventorySystems, Vec<Diagnostic>) {
        let systems = self.systems(inventory);
        let warnings = self.gaps(inventory, &systems, &self.runbooks(&systems), sources);
        (systems, warnings)
    }

    fn systems(&self, inventory: &Inventory) -> InventorySystems {
        let mut systems = InventorySystems::of(Some(inventory));
        systems.add(self.on_record.clone());
        systems
    }

    fn runbooks(&self, systems: &InventorySystems) -> Vec<CatalogEntry> {
        self.choice.files(&systems.known()).0.into_iter().map(CatalogEntry::read).collect()
    }

    fn gaps(
        &self,
        inventory: &Inventory,
        systems: &InventorySystems,
        runbooks: &[CatalogEntry],
        sources: &mut Sources,
    ) -> Vec<Diagnostic> {
        // the restricted ones do not start without a rule
        let is_beside_own = self.choice.is_beside_own();
        let starts = |one: &CatalogEntry| !(is_beside_own && one.is_built_in());
        let mut all = escapes((&self.inventory, inventory), &self.rules, runbooks, starts, sources);
        all.extend(systems.known().iter().filter_map(|system| self.lacks_recovery(system, inventory, runbooks)));
        all
    }

    /// A warning if the team counts on the server for a system that it cannot recover.
    fn lacks_recovery(&self, system: &str, inventory: &Inventory, runbooks: &[CatalogEntry]) -> Option<Diagnostic> {
        let name = &self.inventory;
        let survey = format!("{system}/survey");
        let books = runbooks.iter().filter_map(|one| one.book.as_ref());
        let recoveries: Vec<_> =
            books.filter(|book| book.diagnose.iter().any(|proposal| proposal.survey.value == survey)).collect();
        if recoveries.is_empty() {
            let message = format!("the server has no recovery for {system} on {name}, and does not watch it");
            let help = format!("add `{system}` to `runbooks` in serve.yaml");
            return (self.watches_all || has_hook(system)).then(|| warning("no-recovery", message).help(help));
        }
        let unmet: Vec<String> =
            recoveries.iter().map(|book| project::unmet(book, inventory, &[])).collect::<Option<_>>()?;
        // a hook does not say on which inventory its system runs
        (self.watches_all && project::mentions(inventory, system)).then(|| {
            let message = format!("no recovery of {system} applies to {name}, which seems to have it: {}", unmet[0]);
            warning("no-recovery", message).help("the server watches a cluster only if its servers are in that group")
        })
    }
}

/// A warning about the project as a whole.
pub(super) fn warning(code: &'static str, message: String) -> Diagnostic {
    Diagnostic { span: None, severity: Severity::Warning, ..Diagnostic::error(code, Span::NOWHERE, message) }
}

pub(crate) fn in_one_line(warning: &Diagnostic) -> String {
    warning.help.as_ref().map_or_else(|| warning.message.clone(), |help| format!("{}; {help}", warning.message))
}
