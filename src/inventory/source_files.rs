//! Expands an argument of `-i` into files.

use std::path::{Path, PathBuf};

use super::ansible::ini;
use super::ansible::project::AnsibleProject;
use super::folder::{skipped, unreadable, walk};
use super::format::Format;
use super::reader::ReaderEnvironment;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_text as text;

/// The names that Ansible skips in a folder, and Kubespray's `*.creds`, whose secrets would pass for hosts.
const SKIPPED_NAMES: [&str; 3] = ["group_vars", "host_vars", "vars_plugins"];
const SKIPPED_ENDINGS: [&str; 13] =
    ["~", ".bak", ".cfg", ".creds", ".md", ".orig", ".pyc", ".pyo", ".retry", ".rpm", ".rst", ".swp", ".txt"];

/// The file itself, or the sources in a folder in the order of their names. `given` are all arguments.
pub(super) fn of(
    path: &Path,
    given: &[impl AsRef<Path>],
    env: &ReaderEnvironment,
    diags: &Diagnostics,
) -> Vec<PathBuf> {
    if !path.is_dir() {
        return vec![path.to_path_buf()];
    }
    let (yaml, others): (Vec<_>, Vec<_>) =
        (walk(path, &|file| file.is_file() && !is_settings(file)).unwrap_or_default().into_iter())
            .partition(|file| file.extension().is_some_and(|extension| extension == "yaml"));
    if is_own_inventory(&yaml) {
        let is_ansible = |file: &&PathBuf| is_source(file) && format(file).is_some_and(Format::is_ansible);
        for file in others.iter().filter(is_ansible).filter(|file| given.iter().all(|other| other.as_ref() != *file)) {
            let help = format!("to read it too, add: -i {}", file.display());
            diags.push(skipped(file, "in a folder of refloat's own files, only *.yaml counts").help(help));
        }
        return yaml;
    }
    let config = AnsibleProject::of(given, env).config;
    let wanted = walk(path, &|path| is_source(path) && !config.ignores(path));
    // a named folder must yield some files
    match wanted.and_then(|files| if files.is_empty() { walk(path, &is_source) } else { Ok(files) }) {
        Ok(files) if !files.is_empty() => return files,
        Ok(_) => diags.push(none_in(path)),
        Err(error) => diags.push(unreadable(path, &error)),
    }
    Vec::new()
}

/// Whether a file is `refloat.yaml` with nothing but settings. Its `inventory` is a path, not the name of one.
pub(super) fn is_settings(file: &Path) -> bool {
    let keys = ["hosts:", "groups:", "vars:", "connect:", "source:", "all:", "runbook:", "steps:", "test:", "drill:"];
    let has_key = |text: &str, keys: &[&str]| text.lines().any(|line| keys.iter().any(|key| line.starts_with(key)));
    file.ends_with("refloat.yaml")
        && text::read(file).is_ok_and(|text| {
            has_key(&text, &["inventory:", "notify:", "hooks:", "libraries:"]) && !has_key(&text, &keys)
        })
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

pub(super) fn is_source(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_configuration = || {
        path.extension().is_some_and(|extension| extension == "ini")
            && text::read(path).is_ok_and(|text| ini::is_configuration(&text))
    };
    !(name.starts_with('.')
        || SKIPPED_NAMES.contains(&&*name)
        || SKIPPED_ENDINGS.iter().any(|ending| name.ends_with(ending))
        || is_settings(path)
        || is_configuration())
}

pub(super) fn none_in(folder: &Path) -> Diagnostic {
    let message = format!("there is no *.yaml in the folder {}", folder.display());
    Diagnostic::placeless("inventory-unreadable", message).help("it has no inventory of another format either")
}
