//! Finds the project's folder, in which commands on the controller run.

use std::path::{Path, PathBuf};

use refloat_text::built_in;

/// The folder around the `runbooks` that a runbook lies in, else the folder of its file. A repository that is itself called
/// `runbooks` is the project. A built-in runbook has none.
pub fn folder_of(runbook: &str) -> Option<PathBuf> {
    if built_in::is_below(Path::new(runbook)) {
        return None;
    }
    let file = std::path::absolute(runbook).ok()?;
    let own = file.parent()?;
    let real = if own.iter().any(|part| part == "..") { own.canonicalize().ok() } else { None };
    let own = real.unwrap_or_else(|| own.to_owned());
    let folder = match own.ancestors().find(|folder| folder.ends_with("runbooks")) {
        Some(repository) if repository.join(".git").exists() => repository,
        Some(runbooks) => runbooks.parent()?,
        None => &own,
    };
    Some(folder.to_owned())
}

/// A project's folder on this machine. Where it is missing, as on another controller, the working folder stands for it.
pub fn here(folder: PathBuf) -> Option<String> {
    let folder = if folder.is_dir() { folder } else { std::env::current_dir().ok()? };
    folder.into_os_string().into_string().ok()
}

/// The folders above the working folder, the nearest first.
pub fn folders_above() -> Vec<PathBuf> {
    std::env::current_dir().unwrap_or_default().ancestors().skip(1).map(Path::to_owned).collect()
}
