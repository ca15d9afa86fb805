//! Finds the runbooks that the arguments of `check` name: files, names, folders, and areas such as `consul`.

use std::path::{Path, PathBuf};

use refloat_base::diag::Diagnostics;
use refloat_base::health;
use refloat_inventory::Inventory;
use refloat_project::{self as project, CatalogEntry, FileKind};
use refloat_text as text;

/// The files to check. Without an argument, they are those of the libraries, and of the folder `runbooks` or else the built-in ones
/// but for the examples.
pub fn runbooks(named: &[PathBuf], params: &[(String, String)], diags: &Diagnostics) -> Vec<PathBuf> {
    if named.is_empty() {
        return if has_own() {
            project::files_of(FileKind::Runbook, &[], diags)
        } else {
            usable(project::catalog().into_iter().filter(|one| !project::is_example(&one.file)).collect(), params)
        };
    }
    let files = named.iter().flat_map(|one| match area(one) {
        Some(runbooks) => usable(runbooks, params),
        None => project::files_of(FileKind::Runbook, std::slice::from_ref(one), diags),
    });
    files.collect()
}

/// Whether the project has runbooks of its own.
pub fn has_own() -> bool {
    project::runbooks_folder().exists()
}

/// The built-in runbooks of the systems whose group an inventory has.
pub(super) fn of_systems(inventory: &Inventory, params: &[(String, String)]) -> Vec<PathBuf> {
    let surveys = project::searching_surveys().into_iter().filter(|survey| survey.unmet(inventory, &[]).is_none());
    surveys.flat_map(|survey| built_in_of(health::area(&survey.name), params)).collect()
}

/// The built-in runbooks of an area that the project has not replaced.
pub(super) fn built_in_of(area: &str, params: &[(String, String)]) -> Vec<PathBuf> {
    usable(project::area(area).into_iter().filter(CatalogEntry::is_built_in).collect(), params)
}

/// Whether an argument names one runbook.
pub fn is_one(named: &Path) -> bool {
    !named.is_dir() && area(named).is_none()
}

/// The runbooks of an area. A file, folder or runbook of that name comes first.
fn area(named: &Path) -> Option<Vec<CatalogEntry>> {
    if named.exists() || text::is_file(&project::find(named, ".yaml")) {
        return None;
    }
    let all: Vec<CatalogEntry> = project::area_files(named.to_str()?).into_iter().map(CatalogEntry::read).collect();
    (!all.is_empty()).then_some(all)
}

/// Leaves out the built-in runbooks that lack a param: the user cannot give them a `rehearse`.
fn usable(runbooks: Vec<CatalogEntry>, params: &[(String, String)]) -> Vec<PathBuf> {
    runbooks.into_iter().filter(|one| !(one.is_built_in() && one.lacks_param(params))).map(|one| one.file).collect()
}
