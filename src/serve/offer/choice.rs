//! Finds the files of the runbooks that a server offers.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{fs, io};

use serde::{Deserialize, Serialize};

use super::listing::warning;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::health::area;
use refloat_project::{self as project, FileKind};
use refloat_text as text;

/// The built-in runbooks but for the examples, each with its name.
static BUILT_IN: LazyLock<Vec<(String, PathBuf)>> = LazyLock::new(|| {
    let files = project::built_in_files().filter(|file| !project::is_example(file));
    files.map(|file| (project::runbook_name(&file), file)).collect()
});

/// The settings that decide which runbooks are offered.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RunbookChoice {
    /// Files, folders, names and areas; none for the default.
    pub named: Vec<PathBuf>,
    /// The areas that rules and schedules speak of.
    pub areas: BTreeSet<String>,
}

impl RunbookChoice {
    /// Whether built-in runbooks join the project's own unasked. A folder that cannot be read may have such.
    pub fn is_beside_own(&self) -> bool {
        self.named.is_empty() && (project::has_own_runbooks() || self.unreadable().is_some())
    }

    /// A warning if the folder `runbooks`, or one in it, is there and cannot be read.
    pub fn unreadable(&self) -> Option<Diagnostic> {
        // the project takes a link that leads nowhere for no folder
        let folders = [PathBuf::from("runbooks"), project::runbooks_folder()];
        if !self.named.is_empty() {
            return None;
        }
        let (folder, error) = folders.into_iter().find_map(first_unreadable)?;
        let message = format!("cannot read the folder {}: {error}", folder.display());
        Some(
            warning("runbooks-unreadable", message)
                .help("correct its link or its permissions; the server lacks its runbooks"),
        )
    }

    /// The files to offer if the inventories have these systems, and [`Self::is_beside_own`] as it was for them.
    pub fn files(&self, systems: &BTreeSet<String>) -> (Vec<PathBuf>, bool) {
        let files = project::files_of(FileKind::Runbook, &self.named, &Diagnostics::new());
        if !self.named.is_empty() {
            let of_name = |file: &PathBuf| of_area(file).unwrap_or_else(|| vec![project::find(file, ".yaml")]);
            return (files.iter().flat_map(of_name).collect(), false);
        }
        let taken: Vec<String> = files.iter().map(|file| project::runbook_name(file)).collect();
        let is_beside_own = self.is_beside_own();
        // a rule for an area that has runbooks of the project may mean only those
        let is_spoken_of = |system: &str| self.areas.contains(system) && taken.iter().all(|name| area(name) != system);
        let is_wanted = |name: &str| !is_beside_own || systems.contains(area(name)) || is_spoken_of(area(name));
        let free = BUILT_IN.iter().filter(|(name, _)| is_wanted(name) && !taken.contains(name));
        (free.map(|(_, file)| file.clone()).chain(files).collect(), is_beside_own)
    }

    /// Whether an entry of `runbooks` stands for a folder, a runbook or an area.
    pub fn can_find(named: &Path) -> bool {
        let found = project::find(named, ".yaml");
        found.is_dir() || text::is_file(&found) || of_area(named).is_some()
    }
}

fn first_unreadable(path: PathBuf) -> Option<(PathBuf, io::Error)> {
    let is_dangling = path.is_symlink() && !path.exists() && path.extension().is_none();
    if !path.is_dir() && !is_dangling {
        return None;
    }
    match fs::read_dir(&path) {
        Ok(entries) => entries.flatten().find_map(|entry| first_unreadable(entry.path())),
        Err(error) => Some((path, error)),
    }
}

/// The name and the file of each built-in runbook of a system.
pub(super) fn built_in() -> impl Iterator<Item = &'static (String, PathBuf)> {
    BUILT_IN.iter()
}

/// The runbooks of an area, such as `consul`. A file, folder or runbook of that name comes first.
fn of_area(named: &Path) -> Option<Vec<PathBuf>> {
    let is_free = !named.exists() && !text::is_file(&project::find(named, ".yaml"));
    if !is_free {
        return None;
    }
    Some(project::area_files(named.to_str()?)).filter(|files| !files.is_empty())
}
