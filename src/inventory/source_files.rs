//! Which files the argument of `-i` stands for.

use std::path::{Path, PathBuf};

use super::ansible::ini;
use super::folder::{unreadable, walk};
use super::format::Format;
use crate::base::diag::{Diagnostic, Diagnostics, Severity};
use crate::text;

/// What Ansible skips in a folder, and Kubespray's `*.creds`, whose secrets would pass for hosts.
const SKIPPED_NAMES: [&str; 3] = ["group_vars", "host_vars", "vars_plugins"];
const SKIPPED_ENDINGS: [&str; 13] =
    ["~", ".bak", ".cfg", ".creds", ".md", ".orig", ".pyc", ".pyo", ".retry", ".rpm", ".rst", ".swp", ".txt"];

/// The file itself, or the sources in a folder in the order of their names. `given` are all arguments.
pub(super) fn of(path: &Path, given: &[impl AsRef<Path>], diags: &Diagnostics) -> Vec<PathBuf> {
    if !path.is_dir() {
        return vec![path.to_path_buf()];
    }
    let (yaml, others): (Vec<_>, Vec<_>) = (walk(path, &Path::is_file).unwrap_or_default().into_iter())
        .partition(|file| file.extension().is_some_and(|extension| extension == "yaml"));
    if is_own_inventory(&yaml) {
        let is_ansible = |file: &&PathBuf| is_source(file) && format(file).is_some_and(Format::is_ansible);
        for file in others.iter().filter(is_ansible).filter(|file| given.iter().all(|other| other.as_ref() != *file)) {
            let help = format!("to read it too, add: -i {}", file.display());
            diags.push(skipped(file, "in a folder of refloat's own files, only *.yaml counts").help(help));
        }
        return yaml;
    }
    match walk(path, &is_source) {
        Ok(files) if !files.is_empty() => return files,
        Ok(_) => diags.push(none_in(path)),
        Err(error) => diags.push(unreadable(path, &error)),
    }
    Vec::new()
}

/// The folder in which `group_vars` and `host_vars` of a source are. A list of hosts has none.
pub(super) fn vars_folder(path: &Path) -> Option<PathBuf> {
    if path.is_dir() { Some(path) } else { path.parent().filter(|_| path.exists()) }.map(Path::to_path_buf)
}

pub(super) fn format(file: &Path) -> Option<Format> {
    text::read(file).ok().map(|text| Format::of(&text))
}

/// Whether these files are a whole inventory in refloat's format.
fn is_own_inventory(files: &[PathBuf]) -> bool {
    let texts: Vec<String> = files.iter().filter_map(|file| text::read(file).ok()).collect();
    texts.iter().any(|text| Format::has_name(text))
        && texts.iter().all(|text| matches!(Format::of(text), Format::Own | Format::Empty))
}

fn is_source(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_configuration = || {
        path.extension().is_some_and(|extension| extension == "ini")
            && text::read(path).is_ok_and(|text| ini::is_configuration(&text))
    };
    !(name.starts_with('.')
        || SKIPPED_NAMES.contains(&&*name)
        || SKIPPED_ENDINGS.iter().any(|ending| name.ends_with(ending))
        || is_configuration())
}

pub(super) fn none_in(folder: &Path) -> Diagnostic {
    let message = format!("there is no *.yaml in the folder {}", folder.display());
    Diagnostic::placeless("inventory-unreadable", message).help("it has no inventory of another format either")
}

pub(super) fn skipped(file: &Path, why: &str) -> Diagnostic {
    let message = format!("{} is skipped: {why}", file.display());
    Diagnostic { severity: Severity::Warning, ..Diagnostic::placeless("inventory-ignored", message) }
}
