//! Finds a drill and its runbook.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::books::Shelf;
use super::file::{Drill, DrillCase};
use super::moves;
use super::prepare::{Checked, LabAccess, PreparedDrill, check};
use crate::kit::KitProducts;
use crate::record::Record;
use crate::{Isolation, Lab, LabEndpoint, LabError, LabSpec, access};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_inventory::Inventory;
use refloat_plan::Plan;
use refloat_project as project;
use refloat_template::Value;

/// A drill, and the source of its runbook.
pub struct LoadedDrill {
    pub drill: Drill,
    pub path: PathBuf,
    shelf: Shelf,
    /// Every file that was read.
    pub files: Vec<PathBuf>,
}

/// The stage of a drill, which decides the values that are known.
#[derive(Clone, Copy)]
pub enum DrillStage<'a> {
    /// It is only checked.
    Files,
    /// It is about to start, in this environment.
    Start,
    /// Its lab is running. The value is the outputs of `setup`, if that has run.
    Lab(&'a Lab, Option<&'a Value>),
}

/// Reads a drill and finds its runbook. `None` if it cannot be parsed.
pub fn load_drill(path: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<LoadedDrill> {
    let path = project::find(path, ".drill.yaml");
    let source = project::read(&path, sources, diags)?;
    let drill = Drill::parse(source, &path, sources, diags)?;
    let runbook_path = project::find_runbook(&path, &drill.runbook, "the drill", diags)?;
    let runbook = project::read(&runbook_path, sources, diags)?;
    let kits = drill.cases.iter().flat_map(|case| &case.lab).flat_map(|spec| spec.kit.files.clone());
    let files = [path.clone(), runbook_path.clone()].into_iter().chain(kits).collect();
    Some(LoadedDrill { drill, shelf: Shelf::new(runbook, runbook_path, path.clone()), path, files })
}

impl LoadedDrill {
    /// Reports the mistakes of a case. Returns the plan of its runbook, if there are none.
    pub fn check(
        &mut self,
        case: &DrillCase,
        stage: DrillStage<'_>,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<Arc<Plan>> {
        let spec = case.lab.as_ref()?;
        let failed = |error: LabError| diags.push(Diagnostic::error("lab", case.name.span, error.to_string()));
        let (lab, places) = self.access(spec, stage, sources).map_err(failed).ok()?;
        let Checked { recover, mut faults, .. } = self.checked(case, &lab, sources, diags)?;
        moves::settle(spec, places, &sources.get(lab.inventory).text, &mut faults).map_err(failed).ok()?;
        Some(recover)
    }

    /// Prepares a case, with the inventory of its lab, or with the one that the lab would write.
    pub fn prepare(
        &mut self,
        case: &DrillCase,
        stage: DrillStage<'_>,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<PreparedDrill> {
        let spec = case.lab.as_ref()?;
        let failed = |error: LabError| diags.push(Diagnostic::error("lab", case.name.span, error.to_string()));
        let (lab, places) = self.access(spec, stage, sources).map_err(failed).ok()?;
        let mut ready = self.checked(case, &lab, sources, diags)?.ready(sources)?;
        let first = sources.get(lab.inventory).text.to_string();
        let moved = moves::settle(spec, places, &first, &mut ready.faults).map_err(failed).ok()?;
        // only addresses differ, so there are no new findings
        let mut with = |text: String| {
            let inventory = sources.add(format!("{} (its lab)", self.path.display()), text);
            self.checked(case, &LabAccess { inventory, ..lab.clone() }, sources, &Diagnostics::new())?.ready(sources)
        };
        if moved.at_run != first {
            ready.recover = with(moved.at_run)?.recover;
        }
        if moved.at_end != first {
            ready.verify = with(moved.at_end)?.verify;
        }
        Some(ready)
    }

    /// The known values of the lab, and the addresses of its hosts.
    fn access(
        &self,
        spec: &LabSpec,
        stage: DrillStage<'_>,
        sources: &mut Sources,
    ) -> Result<(LabAccess, Vec<LabEndpoint>), LabError> {
        let variables = match stage {
            DrillStage::Files => Value::unknown("the drill"),
            DrillStage::Start | DrillStage::Lab(..) => {
                Value::map(controller::vars().map(|(name, value)| (name, Value::str(value))))
            }
        };
        if let DrillStage::Lab(lab, outputs) = stage {
            let KitProducts { values, env } = KitProducts::read(lab.dir())?;
            let path = lab.inventory_path();
            let values = Value::map(values.into_iter().map(|(name, value)| (name, value.value())));
            let inventory = sources.add(path.display().to_string(), crate::files::read(&path)?);
            let folder = lab.dir().to_owned();
            let outputs = outputs.cloned();
            return Ok((LabAccess { inventory, folder, env, variables, values, outputs }, lab.hosts().to_vec()));
        }
        let record = Record::new(spec.clone(), Isolation::Root, "ops".to_owned(), LabEndpoint::of(spec));
        let lab = LabAccess {
            inventory: sources.add(format!("{} (its lab)", self.path.display()), access::inventory(&record)?),
            folder: PathBuf::new(),
            env: spec.kit.variables().map(|name| (name.to_owned(), format!("{name} of the lab"))).collect(),
            variables,
            values: Value::map(spec.kit.values().map(|(name, _)| (name, Value::unknown("the lab")))),
            outputs: None,
        };
        Ok((lab, record.places))
    }

    fn checked<'a>(
        &mut self,
        case: &'a DrillCase,
        lab: &'a LabAccess,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<Checked<'a>> {
        let inventory = Inventory::from_sources(&[(lab.inventory, lab.folder.clone())], sources, diags)?;
        let books = self.shelf.books(&self.drill, case, &mut self.files, sources, diags)?;
        self.shelf.validate(&books, (lab.inventory, &inventory), sources, diags);
        check(case, books, (lab, inventory), sources, diags)
    }
}
