//! Reads and writes the files of a lab, and runs its programs.

use std::fs;
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use super::error::LabError;

/// Writes a file with exactly this mode, and the folders above it.
pub(super) fn write(path: &Path, mode: u32, text: &str) -> Result<(), LabError> {
    use std::io::Write as _;
    let attempt = || {
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder)?;
        }
        let mut file = fs::OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?;
        file.write_all(text.as_bytes())?;
        file.set_permissions(fs::Permissions::from_mode(mode))
    };
    attempt().map_err(at(path))
}

/// Writes a public file so that readers see all of the old text or all of the new.
pub(super) fn replace(path: &Path, text: &str) -> Result<(), LabError> {
    let new = path.with_extension("new");
    write(&new, 0o644, text)?;
    fs::rename(&new, path).map_err(at(path))
}

/// Makes a folder with exactly this mode.
pub(super) fn folder(path: &Path, mode: u32) -> Result<(), LabError> {
    fs::create_dir_all(path)
        .and_then(|()| fs::set_permissions(path, fs::Permissions::from_mode(mode)))
        .map_err(at(path))
}

/// Makes a symbolic link.
pub(super) fn link(target: &str, path: &Path) -> Result<(), LabError> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent).map_err(at(parent))?;
    }
    symlink(target, path).map_err(at(path))
}

/// Reads a text file.
pub(super) fn read(path: &Path) -> Result<String, LabError> {
    fs::read_to_string(path).map_err(at(path))
}

/// Adds the path to an error.
pub(super) fn at(path: &Path) -> impl FnOnce(std::io::Error) -> LabError + use<> {
    let path: PathBuf = path.to_owned();
    move |source| LabError::File { path, source }
}

/// Runs a program to its end. An error contains the end of its error output.
pub(super) fn run(command: &mut std::process::Command) -> Result<String, LabError> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command.output().map_err(|e| LabError::Program { program: program.clone(), stderr: e.to_string() })?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(LabError::Program { program, stderr: format!("{}: {}", output.status, tail(&output.stderr)) })
}

/// The last lines of a program's output.
pub(super) fn tail(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let lines: Vec<&str> = text.trim().lines().collect();
    lines[lines.len().saturating_sub(4)..].join(" | ")
}
