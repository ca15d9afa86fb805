//! Finds for `validate` what a server would warn of in this folder.

use std::path::{Path, PathBuf};

use super::folder;
use crate::args::load;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Sources;
use refloat_discovery::RefreshPolicy;
use refloat_serve::folder::entries;
use refloat_serve::offer::{InventorySystems, OfferTerms, restriction};
use refloat_serve::settings::ServeSettings;

#[derive(Default)]
pub struct ServerWarnings {
    pub found: Vec<Diagnostic>,
    /// The inventories that are invalid, or dynamic without a cached answer.
    pub unread: Vec<String>,
}

impl ServerWarnings {
    /// `given` stands in for the default inventory. Invalid settings have no warnings.
    pub fn of(file: &Path, given: &[PathBuf], sources: &mut Sources) -> Self {
        let mut all = Self::default();
        let mut systems = Vec::new();
        let diags = Diagnostics::new();
        let Some(settings) = ServeSettings::read(file, &mut Sources::default(), &diags) else {
            return all;
        };
        if diags.has_errors() {
            return all;
        }
        let given = if settings.inventories.is_some() { &[] } else { given };
        let inventories =
            folder::written(given, &settings).unwrap_or_else(|_| vec![("default".to_owned(), Vec::new())]);
        for (name, paths) in inventories {
            let diags = Diagnostics::new();
            let inventory = load::inventory(&paths, RefreshPolicy::Never, &mut Sources::default(), &diags);
            if let Some(inventory) = inventory
                && !diags.has_errors()
            {
                let (found, warnings) = OfferTerms::new(&settings, &name).validate(&inventory, sources);
                all.found.extend(warnings);
                systems.push((name, found));
            } else {
                all.unread.push(name.clone());
                systems.push((name, InventorySystems::of(None)));
            }
        }
        let known = systems.iter().flat_map(|(_, found)| found.known()).collect();
        all.found.extend(settings.runbook_choice().unreadable());
        all.found.extend(restriction::summary(&settings, &entries(&settings.runbook_choice(), &known), &systems));
        all
    }
}
