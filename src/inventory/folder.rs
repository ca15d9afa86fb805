//! Lists the files of a folder.

use std::io;
use std::path::{Path, PathBuf};

use refloat_base::diag::{Diagnostic, Severity};

/// The files below a folder, in the order of their names. `wanted` is asked of files and of folders.
pub(super) fn walk(folder: &Path, wanted: &dyn Fn(&Path) -> bool) -> io::Result<Vec<PathBuf>> {
    below(folder, wanted, &[])
}

fn below(folder: &Path, wanted: &dyn Fn(&Path) -> bool, above: &[PathBuf]) -> io::Result<Vec<PathBuf>> {
    let real = folder.canonicalize()?;
    // a link may lead back
    if above.contains(&real) {
        return Ok(Vec::new());
    }
    let above = [above, &[real]].concat();
    let mut paths = folder.read_dir()?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    let mut files = Vec::new();
    for path in paths.into_iter().filter(|path| wanted(path)) {
        if path.is_dir() {
            files.extend(below(&path, wanted, &above)?);
        } else if path.is_file() {
            files.push(path);
        }
    }
    Ok(files)
}

pub(super) fn unreadable(path: &Path, error: &dyn std::fmt::Display) -> Diagnostic {
    let message = format!("cannot read the inventory {}: {error}", path.display());
    // a name without an ending may be meant as a host
    let host = path.to_str().filter(|name| super::is_name(name) && !name.contains('.') && !path.exists());
    let help = host.map(|name| format!("for a host of that name, add a comma: -i {name},"));
    Diagnostic { help, ..Diagnostic::placeless("inventory-unreadable", message) }
}

pub(super) fn skipped(file: &Path, why: &str) -> Diagnostic {
    let message = format!("{} is skipped: {why}", file.display());
    Diagnostic { severity: Severity::Warning, ..Diagnostic::placeless("inventory-ignored", message) }
}
