//! Finds the project from its folder, or from a folder below it.

use std::path::{Path, PathBuf};

use super::files::{CONFIG, FileKind};
use refloat_controller::trust::{self, DistrustReason};

const RUNBOOKS: &str = "runbooks";

/// A runbook or an inventory may have the name of the settings.
pub(super) fn is_config(file: &Path) -> bool {
    file.exists() && FileKind::of(file) == FileKind::Config
}

/// The nearest settings. Nobody has chosen those of a folder above, so they count only if others cannot write them.
fn nearest() -> Result<Option<PathBuf>, DistrustReason> {
    if is_config(Path::new(CONFIG)) {
        return Ok(Some(CONFIG.into()));
    }
    let found = refloat_controller::project::folders_above()
        .into_iter()
        .map(|folder| folder.join(CONFIG))
        .find(|file| is_config(file));
    trust::check(found.as_slice(), "refloat does not use that project from a subfolder")?;
    Ok(found)
}

/// The settings of the project.
pub fn config() -> Option<PathBuf> {
    nearest().ok().flatten()
}

/// Why the project above the working folder is not used.
pub fn untrusted() -> Option<DistrustReason> {
    nearest().err()
}

/// The project's folder; empty if it is the working folder, or if there is no project.
pub fn root() -> PathBuf {
    config().and_then(|file| file.parent().map(Path::to_owned)).unwrap_or_default()
}

/// The folder `runbooks`, there or not: of the working folder, else of the project.
pub fn runbooks_folder() -> PathBuf {
    if Path::new(RUNBOOKS).exists() { RUNBOOKS.into() } else { root().join(RUNBOOKS) }
}
