//! Finds a drill and its runbook.

use std::path::{Path, PathBuf};

use super::{Case, Drill, LabAccess, Part, Ready, inventory_text, moves, prepare};
use crate::base::diag::{Diagnostic, Diagnostics};
use crate::base::span::{SourceId, Sources};
use crate::lab::{Lab, LabError};
use crate::project;
use crate::runbook::Runbook;

/// A drill, and the source of its runbook.
pub struct LoadedDrill {
    /// The drill.
    pub drill: Drill,
    /// The file.
    pub path: PathBuf,
    runbook: SourceId,
    runbook_path: PathBuf,
    /// Every file that was read.
    pub files: Vec<PathBuf>,
}

/// Reads a drill and finds its runbook. `None` if it cannot be parsed.
pub fn load_drill(path: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<LoadedDrill> {
    let path = project::find(path, ".drill.yaml");
    let source = project::read(&path, sources, diags)?;
    let drill = Drill::parse(source, sources, diags)?;
    let runbook_path = project::find_runbook(&path, &drill.runbook, "the drill", diags)?;
    let runbook = project::read(&runbook_path, sources, diags)?;
    let files = vec![path.clone(), runbook_path.clone()];
    Some(LoadedDrill { drill, path, runbook, runbook_path, files })
}

impl LoadedDrill {
    /// Prepares a case, with the inventory of its lab, or with the one that the lab would write.
    pub fn prepare(
        &mut self,
        case: &Case,
        lab: Option<&Lab>,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<Ready> {
        let from_lab = if let Some(lab) = lab {
            let failed = |error: LabError| diags.push(Diagnostic::placeless("lab", error.to_string()));
            let env = lab.env().map_err(failed).ok()?;
            let inventory = project::read(&lab.inventory_path(), sources, diags)?;
            LabAccess { inventory, folder: lab.dir().to_owned(), env }
        } else {
            let spec = case.lab.as_ref()?;
            let name = format!("{} (its lab)", self.path.display());
            let env = spec.kit.variables().iter().map(|name| (*name, format!("{name} of the lab"))).collect();
            LabAccess { inventory: sources.add(name, inventory_text(spec)), folder: PathBuf::new(), env }
        };
        let LabAccess { inventory, folder, env } = from_lab;
        let access = |inventory| LabAccess { inventory, folder: folder.clone(), env: env.clone() };
        let mut ready = self.plans(case, access(inventory), sources, diags)?;
        let first = sources.get(inventory).text.to_string();
        let failed = |error: LabError| diags.push(Diagnostic::error("lab", case.name.span, error.to_string()));
        let moved = moves::settle(case.lab.as_ref()?, &first, &mut ready.faults).map_err(failed).ok()?;
        // only addresses differ, so there are no new findings
        let mut with = |text: String| {
            let inventory = sources.add(format!("{} (its lab)", self.path.display()), text);
            self.plans(case, access(inventory), sources, &Diagnostics::new())
        };
        if moved.at_run != first {
            ready.recover = with(moved.at_run)?.recover;
        }
        if moved.at_end != first {
            ready.verify = with(moved.at_end)?.verify;
        }
        Some(ready)
    }

    fn plans(&mut self, case: &Case, from_lab: LabAccess, sources: &mut Sources, diags: &Diagnostics) -> Option<Ready> {
        let (path, runbook_path, files) = (&self.path, &self.runbook_path, &mut self.files);
        let mut complete = |part, book: &mut Runbook, sources: &mut Sources| {
            let from = if part == Part::Recover { runbook_path } else { path };
            project::complete(from, book, files, sources, diags)
        };
        prepare(&self.drill, case, self.runbook, from_lab, &mut complete, sources, diags)
    }
}
